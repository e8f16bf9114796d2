// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/frame_texts.hpp"

#include <fmt/format.h>

namespace troupe::brb {

namespace {

struct describer {
  const known_data_type& type;
  std::vector<std::string> texts = {};

  void add(std::string_view payload, const signature& seal) {
    texts.push_back(fmt::format("payload: {}, sig: {}", payload, short_name(seal)));
  }

  void operator()(const send_ptr& what) {
    add(fmt::format("BRB(RequestValidation {{ msg: {} }})",
                    message_text(what->gen, what->header, what->payload, type)),
        what->seal);
  }
  void operator()(const fragment_ptr& what) {
    add(fmt::format("BRB(RequestFragment {{ dot: {}.{}, index: {} }})", short_name(what->header.source),
                    what->header.sequence, what->index),
        what->seal);
  }
  void operator()(const echo_message& what) {
    add(fmt::format("BRB(SignedValidated {{ msg: {}, sig: {} }})",
                    message_text(what.gen, what.header, {}, type), short_name(what.seal)),
        what.seal);
  }
  /// Signers are named by their position among the members of the generation.
  void operator()(const certificate_packet& sent) {
    const auto& what = *sent.what;
    std::string proof;
    auto seal = what.seals.begin();
    for (std::size_t place = 0; place / 8 < what.signers.size() && seal != what.seals.end(); ++place)
      if ((what.signers[place / 8] >> (place % 8) & 1) != 0)
        proof += fmt::format("{}{}: {}", proof.empty() ? "" : ", ", place, short_name(*seal++));
    add(fmt::format("BRB(ProofOfAgreement {{ msg: {}, proof: {{{}}} }})",
                    message_text(what.gen, what.header, what.payload, type), proof),
        what.header_seal);
  }
  void operator()(const anti_entropy_request& what) {
    std::string dots;
    for (const auto& [source, sequence] : what.delivered)
      dots += fmt::format("{}{}: {}", dots.empty() ? "" : ", ", short_name(source), sequence);
    add(fmt::format("AntiEntropy {{ generation: {}, delivered: VClock {{ dots: {{{}}} }} }}",
                    what.gen.value(), dots),
        {});
  }
  void operator()(const anti_entropy_page& what) {
    for (const auto& vote : what.votes)
      (*this)(vote);
    for (const auto& proof : what.certificates)
      (*this)(certificate_packet{proof});
  }
  void operator()(const membership::signed_vote_ptr& vote) {
    add(fmt::format("Membership({})", membership::text(*vote)), vote->seal);
  }
  void operator()(const auto&) {}
};

std::string operations_text(const operation_header& header, byte_view payload, const known_data_type& type) {
  if (payload.empty())
    return ".."; // an echo, or a certificate without its payload
  const auto all = decode_batch(payload, header.operations);
  const auto first = type.describe(all ? all->front() : payload);
  return !all || all->size() == 1 ? first : fmt::format("{} and {} more", first, all->size() - 1);
}

} // namespace

std::string names_of(const std::set<peer_id>& all) {
  std::string list;
  for (const auto& one : all)
    list += (list.empty() ? "" : ", ") + short_name(one);
  return "{" + list + "}";
}

std::string message_text(generation gen, const operation_header& header, byte_view payload,
                         const known_data_type& type) {
  return fmt::format("Msg {{ gen: {}, op: {}, dot: {}.{} }}", gen.value(),
                     operations_text(header, payload, type), short_name(header.source), header.sequence);
}

std::vector<std::string> frame_texts(const frame_run& run, const frame_run::item& at,
                                     const agreement_options& options) {
  describer described{options.type};
  if (const auto verified = read_frame(run, at))
    if (const auto what = to_packet(*verified, options.network))
      std::visit(described, *what);
  return std::move(described.texts);
}

} // namespace troupe::brb
