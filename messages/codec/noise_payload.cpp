// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/noise_payload.hpp"

#include "messages/codec/protobuf.hpp"

namespace troupe {
namespace {

namespace noise_field {
constexpr protozero::pbf_tag_type host_key = 1, signature = 2, extensions = 4;
constexpr protozero::pbf_tag_type muxer = 2; // within the extensions
} // namespace noise_field

bool is_bytes_field(const protozero::pbf_reader& reader, protozero::pbf_tag_type tag) {
  return reader.tag() == tag && reader.wire_type() == protozero::pbf_wire_type::length_delimited;
}

void read_noise_extensions(protozero::pbf_reader extensions, noise_payload& into) {
  while (extensions.next())
    if (is_bytes_field(extensions, noise_field::muxer) && into.muxers.size() < noise_muxers_max)
      into.muxers.push_back(extensions.get_string());
    else
      extensions.skip();
}

} // namespace

bytes serialize_noise_payload(const noise_payload& payload) {
  std::string encoded;
  protozero::pbf_writer writer{encoded};
  add_bytes(writer, noise_field::host_key, payload.host_key);
  add_bytes(writer, noise_field::signature, payload.signature);
  if (!payload.muxers.empty()) {
    protozero::pbf_writer extensions{writer, noise_field::extensions};
    for (const auto& muxer : payload.muxers)
      extensions.add_string(noise_field::muxer, muxer);
  }
  return to_bytes(as_bytes(encoded));
}

std::optional<noise_payload> parse_noise_payload(byte_view encoded) {
  noise_payload payload;
  const bool is_valid = for_each_field(encoded, [&](protozero::pbf_reader& reader) {
    if (is_bytes_field(reader, noise_field::host_key))
      payload.host_key = to_bytes(view_of(reader));
    else if (is_bytes_field(reader, noise_field::signature))
      payload.signature = to_bytes(view_of(reader));
    else if (is_bytes_field(reader, noise_field::extensions))
      read_noise_extensions(reader.get_message(), payload);
    else
      reader.skip();
  });
  return is_valid ? std::optional{std::move(payload)} : std::nullopt;
}

} // namespace troupe
