// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/types/simple_data_type.hpp"

#include "messages/codec/packed.hpp"
#include "messages/codec/utf8.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe {
namespace {

constexpr std::uint8_t command_mark = 'c';

bool fits(const command& what) {
  auto size = what.action.size();
  for (const auto& one : what.arguments)
    size += one.size();
  return what.arguments.size() <= simple_data_type::arguments_max && size <= simple_data_type::bytes_max;
}

bytes encode_command(const command& what) {
  packer into;
  into.u8(command_mark).u8(static_cast<std::uint8_t>(what.arguments.size())).text(as_bytes(what.action));
  for (const auto& one : what.arguments)
    into.text(as_bytes(one));
  return into.take();
}

std::optional<command> decode_command(byte_view operation) {
  unpacker from{operation};
  const auto mark = from.u8();
  const auto count = from.u8();
  command what{std::string{as_text(from.text())}};
  for (std::size_t i = 0; i < count && from.good(); ++i)
    what.arguments.emplace_back(as_text(from.text()));
  return from.done() && mark == command_mark && fits(what) ? std::optional{std::move(what)} : std::nullopt;
}

class simple_outlook final : public data_type::outlook {
public:
  explicit simple_outlook(const simple_data_type& of) : of_(of) {}

  expected<bytes, std::string> prepare(const command& what) const override {
    if (!fits(what))
      return unexpected(std::string{"CommandTooLong"});
    if (!of_.knows(what))
      return unexpected(std::string{"UnknownAction"});
    return encode_command(what);
  }
  std::optional<std::string> admit(byte_view operation) override {
    const auto what = decode_command(operation);
    return what && of_.knows(*what) ? std::nullopt : std::optional<std::string>{"Malformed"};
  }

private:
  const simple_data_type& of_;
};

} // namespace

std::unique_ptr<data_type::outlook> simple_data_type::look_ahead(const peer_id&) const {
  return std::make_unique<simple_outlook>(*this);
}

void simple_data_type::apply(const peer_id& source, byte_view operation) {
  if (const auto what = decode_command(operation); what && knows(*what))
    carry_out(source, *what);
}

command simple_data_type::command_of(byte_view operation) const {
  const auto what = decode_command(operation);
  return what ? *what : data_type::command_of(operation);
}

std::string describe_command(byte_view operation) {
  const auto what = decode_command(operation);
  return what ? printable(fmt::format("{}({})", what->action, fmt::join(what->arguments, ", ")), printed_max)
              : "Malformed";
}

} // namespace troupe
