// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/calls/packets.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/calls/transfer_window.hpp"

#include <array>

namespace troupe::durable {

using flatbuffers::GetString;

packet_writer::text packet_writer::add_text(std::string_view content) {
  return content.empty() ? text{} : out_.CreateString(content.data(), content.size());
}

packet_writer::text packet_writer::add_text(const std::string& content, repeated_text& last) {
  if (last.offset.IsNull() || last.content != content)
    last = {content, add_text(content)};
  return last.offset;
}

void packet_writer::add(shard_id shard, const attempt& call, time_point now) {
  const auto& [message, idempotency_key, asks, if_match, is_forced, is_detached, is_event] = *call.request;
  // The owner gives up a little earlier than the caller. Its answer can say that the call was never begun,
  // whereas the caller's own timeout would leave that unknown.
  const auto left = std::max(call.deadline - now, duration::zero());
  const auto timeout = left - std::min<duration>(left / 10, std::chrono::milliseconds{100});
  std::array<std::uint8_t, trace_context_size> trace{};
  if (message.trace.valid())
    write_trace(message.trace, trace.data());
  // The texts are added in a fixed order. As arguments of one function, each compiler would choose its own
  // order, and packets would differ between builds.
  const std::array parts{add_text(message.to.kind, kind_),
                         add_text(message.to.key),
                         add_text(message.table, table_),
                         add_text(message.body),
                         add_text(message.tag),
                         add_text(idempotency_key),
                         add_text(message.trace.valid() ? as_text(trace) : ""),
                         add_text(message.who().subject),
                         add_text(message.who().claims)};
  const auto conditions = if_match.empty() ? flatbuffers::Offset<flatbuffers::Vector<text>>{}
                                           : out_.CreateVectorOfStrings(if_match);
  calls_.push_back(
    wire::CreateWorkerCall(out_, shard, call.number, call.lowest_open, call.tries, call.is_doubtful,
                           static_cast<std::uint64_t>(timeout / std::chrono::microseconds{1}),
                           static_cast<std::uint8_t>(asks), parts[0], parts[1], parts[2], parts[3], parts[4],
                           parts[5], parts[6], conditions, is_forced, parts[7], parts[8], is_event));
}

void packet_writer::add(shard_id shard, const attempt_ended& answer) {
  const auto& outcome = answer.outcome;
  const bool is_error = outcome && !*outcome;
  const auto body = !outcome ? text{} : add_text(is_error ? outcome->error().stored() : **outcome);
  answers_.push_back(wire::CreateWorkerAnswer(out_, shard, answer.entry, answer.tries, answer.is_doubtful,
                                              !outcome,
                                              is_error ? static_cast<std::uint8_t>(outcome->error().code) : 0,
                                              body, !is_error || outcome->error().is_untouched));
}

void packet_writer::add(const transfer& messages) {
  std::vector<std::uint64_t> serials;
  std::vector<text> letters;
  for (const auto& [serial, content] : messages.letters) {
    serials.push_back(serial);
    letters.push_back(add_text(encode(*content)));
  }
  transfers_.push_back(wire::CreateWorkerTransferDirect(out_, messages.from, messages.to, &serials, &letters,
                                                        messages.probed_number, messages.probed_serial));
  transfer_bytes_ += transfer_bytes(messages);
}

void packet_writer::add(const receipt& received) {
  receipts_.emplace_back(received.serial, received.from, received.to);
  lost_transfers_.push_back(received.lost_transfer);
}

flat<wire::WorkerPacket> packet_writer::finish(const packet_header& header, std::span<const bookmark> marks) {
  std::vector<wire::WorkerBookmark> needed;
  if (!transfers_.empty() || !receipts_.empty())
    for (const auto& [writer, number] : marks)
      needed.emplace_back(writer, number);
  const auto covering = out_.CreateVectorOfStructs(needed);
  const auto calls = out_.CreateVector(calls_);
  const auto answers = out_.CreateVector(answers_);
  const auto transfers = out_.CreateVector(transfers_);
  const auto receipts = out_.CreateVectorOfStructs(receipts_);
  const auto lost = out_.CreateVector(lost_transfers_);
  out_.Finish(wire::CreateWorkerPacket(out_, header.session, header.run, header.build, header.plan_version,
                                       header.wants_plan, plan_, calls, answers, transfers, receipts, lost,
                                       transfer_bytes_, arrived_bytes_, covering));
  auto finished = flat<wire::WorkerPacket>::of(out_);
  *this = {};
  return finished;
}

attempt read_call(const wire::WorkerCall& call, std::uint64_t session, time_point now) {
  call_request request{{letter_role::message,
                        {GetString(call.kind()), GetString(call.key())},
                        GetString(call.table_name()),
                        GetString(call.body()),
                        GetString(call.tag())},
                       GetString(call.idempotency_key()),
                       static_cast<call_request::action>(call.action())};
  if (call.claims() != nullptr)
    request.message.by =
      std::make_shared<const caller>(caller{GetString(call.subject()), call.claims()->str()});
  request.is_forced = call.is_forced();
  request.is_event = call.is_event();
  if (call.if_match() != nullptr)
    for (const auto* tag : *call.if_match())
      request.if_match.push_back(tag->str());
  if (const auto* trace = call.trace(); trace != nullptr && trace->size() == trace_context_size)
    request.message.trace = read_trace(trace->Data());
  constexpr auto longest = static_cast<std::uint64_t>(std::chrono::microseconds{call_timeout_max}.count());
  return {std::make_shared<const call_request>(std::move(request)),
          session,
          call.number(),
          call.lowest_open(),
          now + std::chrono::microseconds{std::min(call.timeout_us(), longest)},
          call.is_doubtful(),
          0,
          call.tries()};
}

attempt_ended read_answer(const wire::WorkerAnswer& answer) {
  attempt_ended ended{answer.number(), answer.tries(), std::nullopt, answer.is_doubtful()};
  const auto code = static_cast<call_errc>(answer.error());
  if (answer.is_returned())
    return ended;
  if (answer.error() == 0)
    ended.outcome = GetString(answer.body());
  else if (code > call_errc::running) // An unknown code promises the caller nothing.
    ended.outcome = unexpected(call_error{call_errc::unavailable, GetString(answer.body())});
  else
    ended.outcome = unexpected(error_from(code, GetString(answer.body())));
  if (!*ended.outcome && ended.outcome->error().code == code)
    ended.outcome->error().is_untouched = answer.is_untouched() && !answer.is_doubtful();
  return ended;
}

std::optional<transfer> read_transfer(const wire::WorkerTransfer& messages) {
  if (messages.serials()->size() != messages.letters()->size())
    return std::nullopt;
  transfer read{messages.from(), messages.to(), {}, messages.probed_number(), messages.probed_serial()};
  for (flatbuffers::uoffset_t i = 0; i < messages.serials()->size(); ++i) {
    auto content = decode<letter>(messages.letters()->Get(i)->str());
    if (!content)
      return std::nullopt;
    read.letters.emplace_back(messages.serials()->Get(i),
                              std::make_shared<const letter>(*std::move(content)));
  }
  return read;
}

std::vector<receipt> read_receipts(const wire::WorkerPacket& content) {
  std::vector<receipt> receipts;
  const auto* const lost = content.lost_transfers();
  for (flatbuffers::uoffset_t i = 0; content.receipts() != nullptr && i < content.receipts()->size(); ++i) {
    const auto& each = *content.receipts()->Get(i);
    receipts.push_back(
      {each.from(), each.to(), each.serial(), lost != nullptr && i < lost->size() ? lost->Get(i) : 0});
  }
  return receipts;
}

std::vector<bookmark> read_bookmarks(const wire::WorkerPacket& content) {
  std::vector<bookmark> marks;
  if (content.bookmarks() != nullptr)
    for (const auto* each : *content.bookmarks())
      marks.push_back({each->writer(), each->number()});
  return marks;
}

} // namespace troupe::durable
