// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/flows/flow_frame.hpp"
#include "actors/durable/flows/flow_ownership.hpp"
#include "actors/durable/shard/turn_draft.hpp"
#include "messages/crypto/sha256.hpp"
#include "messages/types/branching.hpp"

#include <fmt/format.h>

namespace troupe::durable {
namespace {

template <class Refusal>
std::exception_ptr exception_for(std::string_view body) {
  Refusal made{""};
  static_cast<refused&>(made) = refused_by(body);
  return std::make_exception_ptr(made);
}

} // namespace

const void* flow_slot::get() {
  if (!has_ended())
    throw std::logic_error{"get() was called for a step that has not ended (co_await the step first)"};
  if (refusal)
    std::rethrow_exception(refusal);
  return value.get();
}

// ---- coroutines

bool flow_frame::wait::is_met() const {
  return needs_all ? std::ranges::all_of(slots, &flow_slot::is_done)
                   : std::ranges::any_of(slots, &flow_slot::is_done);
}

bool flow_frame::wait::is_ready() const {
  // A wait for all steps first waits for its asks and tasks, so that a saga knows what to compensate.
  const auto may_be_left = [](const flow_slot* each) { return each->is_done || each->can_be_cut_short(); };
  return frame->is_running() &&
         (is_met() || (is_interruptible() && std::ranges::any_of(slots, &flow_slot::can_be_cut_short) &&
                       (!needs_all || std::ranges::all_of(slots, may_be_left))));
}

bool flow_frame::wait::await_ready() const {
  flow_ownership{*frame}.enter(*this);
  return is_ready();
}

void flow_frame::wait::await_suspend(std::coroutine_handle<> suspended) {
  coroutine = suspended;
  frame->waits_.push_back(this);
  frame->current_ = std::exchange(own->caller, frame->outer_);
  if (slots.empty())
    frame->fail("it waits for any() of no steps");
}

void flow_frame::wait::await_resume() const {
  flow_ownership{*frame}.leave(*this);
  if (needs_all)
    std::ranges::for_each(slots, &flow_slot::get);
}

flow_slot* flow_frame::begin_coroutine() {
  auto& begun = *coroutines_.emplace_back(add_slot());
  if (!begun.is_cleanup)
    std::tie(begun.must_cancel, begun.cancels_asks, begun.may_not_pause) =
      std::tie(current_->must_cancel, current_->cancels_asks, current_->may_not_pause);
  begun.caller = std::exchange(current_, &begun);
  return &begun;
}

void flow_frame::end_coroutine(flow_slot& own) {
  own.is_done = true;
  std::erase(coroutines_, &own);
  flow_ownership{*this}.release(own);
  current_ = own.caller != nullptr ? own.caller : outer_;
}

void flow_frame::take_exception(flow_slot& own) {
  own.refusal = std::current_exception();
  auto error = error_of_exception();
  error.code == call_errc::refused ? flow_ownership{*this}.note_refusal(own, error.text)
                                   : fail(std::move(error.text));
}

// ---- turns

flow_frame::flow_frame(const kind& of, const flow_record& record, bool is_strict)
  : self(record.start.to), sender(record.start.from), by(record.start.by), id(record.id),
    handler_(of.handler_for(record.start.table)), program_version_(of.version), is_strict_(is_strict),
    takes_other_values_(of.takes_other_values),
    origin_(record.start.task_id != 0 ? big_endian(record.start.task_id)
                                      : big_endian(record.id) + big_endian(record.start.time_ms)),
    next_step_(record.first_step) {
  if (handler_ == nullptr || handler_->begin_flow == nullptr || handler_->answer_table != record.answer_table)
    throw std::runtime_error{fmt::format(
      "this program has no flow for {} that answers with {} (keep that handler until its flows have ended)",
      record.start.table, record.answer_table)};
}

flow_frame::~flow_frame() {
  turn_ = nullptr;
  current_ = outer_; // A destructor of the user may still begin a step, which then has no effect.
  while (!waits_.empty()) {
    const auto coroutine = waits_.back()->coroutine;
    waits_.pop_back();
    coroutine.destroy();
  }
  for (auto& each : slots_) // A result may have handles of other steps.
    each.value = nullptr;
}

void flow_frame::replay(stored_flow& stored) {
  if (!stored.is_complete())
    throw std::runtime_error{"its journal is damaged: restore a backup"};
  for (std::size_t i = 0; i < stored.record.next_turn - stored.record.first_turn; ++i)
    play(stored.journal.at(i), nullptr);
}

void flow_frame::play(journal_turn& next, turn_draft* draft) {
  if (next.version > program_version_)
    throw std::runtime_error{fmt::format("its journal has version {}, but this program only knows {}",
                                         next.version, program_version_)};
  turn_ = &next;
  draft_ = draft;
  turn_steps_ = 0;
  cancelled_.clear();
  next.owns_steps = next.owns_steps || draft != nullptr;
  time_ms = next.time_ms;
  version = next.version;
  has_guard_ = has_guard_ && next.woken_by != 0;
  if (draft != nullptr && has_guard_ && guard_version_ != version)
    next.guard_version = guard_version_;
  guard_version_ = next.guard_version != 0 ? next.guard_version : version;
  // A branch of the laboratory draws other seeds for new turns. If it also changed the numbers that a seed
  // gives, the turns from before the branch would fail their replay.
  const same_in_all_branches replayable;
  rng = random_stream{next.seed};
  try {
    wake(next);
  } catch (...) { // The first failure says more than the exception that with() throws after it.
    if (trouble_)
      throw std::runtime_error{*trouble_};
    throw;
  }
  bool returns = false;
  for (;;) {
    if (root_->is_done && !outer_->is_done) {
      root_->is_seen = true;
      end_coroutine(*outer_);
      returns = true;
    }
    const auto ready = std::ranges::find_if(waits_, &wait::is_ready);
    if (ready == waits_.end())
      break;
    const auto coroutine = (*ready)->coroutine;
    current_ = (*ready)->own;
    waits_.erase(ready);
    coroutine.resume();
  }
  if (draft == nullptr) {
    compare_end(returns);
  } else {
    next.returns = returns;
    next.cancelled = cancelled_;
  }
  if ((!root_->is_done || has_coroutines()) && open_.empty())
    fail("it waits for nothing");
  turn_ = nullptr;
  if (trouble_)
    throw std::runtime_error{*trouble_};
  try {
    if (returns)
      outcome_ = next_message_ && !root_->refusal ? "" : encode_(*root_);
  } catch (const refused&) {
    next_message_.reset();
    outcome_ = unexpected(error_of_exception());
  }
}

void flow_frame::wake(journal_turn& next) {
  if (root_ == nullptr || next.woken_by == 0) {
    next_message_.reset();
    current_ = outer_ = coroutines_.emplace_back(&slots_.emplace_front(flow_slot{this, nullptr}));
    return handler_->begin_flow(*this, next.body);
  }
  if (next.woken_by == cancel_flow)
    flow_ownership{*this}.cancel_coroutines(nullptr);
  const auto ended = open_.extract(next.woken_by);
  if (!ended)
    return;
  const auto& [slot, step, answer, decode] = ended.mapped();
  conditions_.erase(next.woken_by);
  sleeps_.erase({step.due_ms, next.woken_by});
  slot->is_done = true;
  if (next.table == uncertain_table)
    slot->refusal = exception_for<uncertain>(next.body);
  else if (next.table == refusal_table && (slot->was_cancelled || (slot->is_cancelled && step.asks_flow)))
    slot->refusal = exception_for<cancelled>(next.body);
  else if (next.table == refusal_table)
    slot->refusal = exception_for<refused>(next.body);
  else if (next.table != answer)
    fail(fmt::format("step {}, `{}`, has got a {}, but needs a {}", next.woken_by, step.text(), next.table,
                     answer));
  else if (decode != nullptr)
    slot->value = decode(next.body);
  slot->was_cancelled = slot->was_cancelled && next.table == refusal_table;
  if (slot->refusal && (slot->is_cancelled || !slot->goes_on_alone()))
    next.body.resize(error_in(next.body).size()); // The journal need not keep the letter.
  flow_ownership{*this}.note_news(*slot, step, next);
}

/// A pause that ends earlier or later than in the journal is no difference by itself, as it has no effect.
void flow_frame::compare_end(bool returns) {
  if (turn_steps_ < turn_->steps.size())
    differ(next_step_, '`' + turn_->steps[turn_steps_].text() + '`', returns ? "its end" : "a wait");
  else if (returns != turn_->returns)
    differ(next_step_, returns ? "a wait" : "its end", returns ? "its end" : "a wait");
  auto stored = turn_->cancelled;
  std::ranges::sort(stored);
  std::ranges::sort(cancelled_);
  std::vector<std::uint64_t> different;
  std::ranges::set_symmetric_difference(stored, cancelled_, std::back_inserter(different));
  for (const auto number : different)
    if (const auto step = open_.find(number); step != open_.end() && !step->second.slot->is_pause) {
      const auto cancellation = "a cancellation of `" + step->second.step.text() + '`';
      step->second.slot->is_cancelled ? differ(number, "no cancellation", cancellation)
                                      : differ(number, cancellation, "none");
    }
}

void flow_frame::fail(std::string why) {
  if (!trouble_)
    trouble_ = std::move(why);
}

std::string flow_frame::difference(std::uint64_t step, const std::string& stored,
                                   const std::string& now) const {
  const auto guard = std::max(program_version_, version + 1);
  const auto raise =
    guard == program_version_
      ? ""
      : fmt::format("write `static constexpr unsigned version = {};` in the kind, and ", guard);
  return fmt::format("at step {}, the journal has {}, but the code has {} ({})", step, stored, now,
                     is_strict_
                       ? "a flow must not depend on anything but its message and its steps: use "
                         "flow.now(), flow.random() and flow.with()"
                       : fmt::format("{}make the change only `if (flow.version() >= {})`", raise, guard));
}

// ---- steps

/// Adds the step to a new turn, or compares it with the journal. Returns null if the step must not begin.
journal_step* flow_frame::note(journal_step step) {
  if (turn_steps_ >= turn_letters_max)
    fail(fmt::format("it has more than {} steps between two waits, which is the limit", turn_letters_max));
  if (!is_running())
    return nullptr;
  const auto number = next_step_++;
  const auto place = turn_steps_++;
  if (draft_ != nullptr) {
    compare_content(number, nullptr, step);
    return trouble_ ? nullptr : &turn_->steps.emplace_back(std::move(step));
  }

  auto* const stored = place < turn_->steps.size() ? &turn_->steps[place] : nullptr;
  if (stored == nullptr ||
      std::tie(stored->sort, stored->name, stored->subject) != std::tie(step.sort, step.name, step.subject))
    differ(number, stored == nullptr ? "a wait" : '`' + stored->text() + '`',
           stored != nullptr && stored->text() == step.text() ? "another type of result"
                                                              : '`' + step.text() + '`');
  else
    compare_content(number, stored, step);
  return trouble_ ? nullptr : stored;
}

/// With other values, the code may mean another step, which would then get this one's result. Only a sleep
/// may differ, and what the operator has accepted. Even those fail if the values of one step turn up in
/// another.
void flow_frame::compare_content(std::uint64_t number, const journal_step* stored, const journal_step& now) {
  const bool differs = stored != nullptr && !stored->content.matches(now.content);
  if (!differs && (stored != nullptr || only_stored_.empty() || now.sort == step_sort::sleep))
    return;
  const auto text = now.text();
  // Sleeps have no results, so only those of one turn can be mistaken for each other.
  const auto name =
    std::hash<std::string>{}(text) + (now.sort == step_sort::sleep ? number - turn_steps_ : 0);
  if (differs && (is_strict_ || (now.sort != step_sort::sleep && !takes_other_values_)))
    return differ(number, '`' + text + '`', "other values in it");
  if (only_stored_.contains({name, now.content.bytes}) ||
      (differs && only_in_code_.contains({name, stored->content.bytes})))
    return differ(number, "another order of the steps `" + text + '`', "swapped them");
  if (!differs)
    return;
  only_stored_.emplace(name, stored->content.bytes);
  only_in_code_.emplace(name, now.content.bytes);
  if (warning_.empty())
    warning_ =
      fmt::format("step {}, `{}`, has begun with other values than this code would give it", number, text);
}

flow_slot* flow_frame::add_slot() {
  auto& slot = slots_.emplace_front(flow_slot{this, current_});
  slot.is_cleanup = current_->cleans_up();
  current_->owned.push_back(&slot);
  return &slot;
}

flow_slot* flow_frame::open(const journal_step* noted, std::string_view answer, decoder decode) {
  auto* const slot = add_slot();
  slot->number = next_step_ - 1;
  slot->is_done = noted != nullptr && noted->result;
  slot->is_pause = noted != nullptr && (noted->sort == step_sort::sleep || noted->sort == step_sort::until);
  if (noted != nullptr && !slot->is_done)
    open_.emplace(slot->number, open_step{slot, *noted, answer, decode});
  return slot;
}

flow_slot* flow_frame::order(journal_step step, letter sent, std::string_view answer, decoder decode,
                             bool may_cancel) {
  const bool has_result = step.sort != step_sort::send;
  step.content = message_digest::of(sent.table, sent.body);
  const auto* const noted = note(std::move(step));
  if (noted != nullptr && draft_ != nullptr) {
    sent.waiter = has_result ? flow_step{id, next_step_ - 1} : flow_step{};
    // After a restore, the step runs again. Its outside service must be able to recognise the repeat. A
    // message passes this id on to the tasks of the flow that it begins.
    const auto place = origin_ + big_endian(next_step_);
    sent.task_id = number_in(as_text(sha256({as_bytes(place), as_bytes(sent.table), as_bytes(sent.body)})));
    draft_->order(std::move(sent));
  }
  if (!has_result)
    return nullptr;
  auto* const slot = open(noted, answer, decode);
  slot->asks_flow = noted != nullptr && noted->asks_flow;
  slot->may_cancel = may_cancel || slot->asks_flow;
  return slot;
}

void flow_frame::cancel(flow_slot& step) {
  flow_ownership{*this}.cancel(step);
}

flow_slot* flow_frame::begin_sleep(std::chrono::milliseconds length) {
  if (length > delay_max)
    fail("it sleeps for more than 100 years");
  const auto length_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(length.count(), 0));
  auto* const noted = note({.sort = step_sort::sleep, .content = {static_cast<std::uint32_t>(length_ms)}});
  if (noted != nullptr && draft_ != nullptr)
    noted->due_ms = draft_->shard_time_ms() + length_ms;
  if (noted != nullptr)
    sleeps_.emplace(noted->due_ms, next_step_ - 1);
  return open(noted);
}

flow_slot* flow_frame::until(std::string name, condition holds) {
  auto* const noted = note({step_sort::until, std::move(name)});
  try {
    if (noted != nullptr && draft_ != nullptr && holds(draft_->actor()))
      noted->result.emplace();
  } catch (...) { // The flow must not catch this exception, as a replay would not throw it.
    fail(error_of_exception().text);
  }
  if (noted != nullptr && !noted->result)
    conditions_.emplace(next_step_ - 1, std::move(holds));
  return open(noted);
}

std::optional<std::string> flow_frame::with(std::string name, std::string type, const access& use) {
  auto* const noted = note({step_sort::with, std::move(name), std::move(type)});
  try {
    if (noted != nullptr && draft_ != nullptr)
      noted->result = draft_->with({.to = self, .from = sender, .waiter = {id}, .by = by}, use);
  } catch (...) {
    fail(error_of_exception().text);
  }
  if (noted == nullptr || !noted->result)
    return std::nullopt;
  if (*noted->result)
    return **noted->result;
  if (!is_unwinding())
    throw refused_by(noted->result->error().stored());
  // A second exception that left the destructor would end the process.
  fail(fmt::format("`{}` has refused in a destructor, during another exception: {}", noted->text(),
                   noted->result->error().text));
  return std::nullopt;
}

void flow_frame::again(std::string_view table, std::string body) {
  if (table != handler_->table)
    fail(fmt::format("again() needs the flow's own message {}, not {}", handler_->table, table));
  require_at_most(body.size(), message_max, short_name_of(table), "bytes");
  next_message_ = std::move(body);
}

void flow_frame::log(std::string_view text, log_level level) const {
  if (is_running() && draft_ != nullptr)
    draft_->log(text, level);
}

// ---- what the flow waits for

std::uint64_t flow_frame::fulfilled(const void* actor) const {
  for (const auto& [number, holds] : conditions_)
    if (holds(actor))
      return number;
  return 0;
}

std::pair<std::uint64_t, std::uint64_t> flow_frame::next_sleep() const {
  return sleeps_.empty() ? decltype(sleeps_)::value_type{} : *sleeps_.begin();
}

/// Only the latest steps are looked at, as a long flow may have thousands that have lost an any().
std::string flow_frame::waits_for() const {
  constexpr std::size_t named_max = 3;
  std::size_t left = 0;
  for (const auto* each : waits_)
    left += static_cast<std::size_t>(std::ranges::count(each->slots, false, &flow_slot::is_done));
  std::string text;
  std::size_t named = 0;
  for (auto at = open_.rbegin(); at != open_.rend() && named < left; ++at) {
    if (std::ranges::none_of(
          waits_, [&](const wait* each) { return std::ranges::count(each->slots, at->second.slot) > 0; }))
      continue;
    if (named++ == named_max)
      return text + ", and more";
    text.insert(0, at->second.step.text() + (text.empty() ? "" : ", "));
  }
  return text;
}

} // namespace troupe::durable
