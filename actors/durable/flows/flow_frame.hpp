// SPDX-License-Identifier: BSD-3-Clause
// The coroutines of one flow, and the steps that they wait for (docs/protocols/durable.md, "Flows").
// api/flow.hpp adds the types of the user. One thread uses a frame at a time.
//
// A frame is only a cache. Running the turns of the journal again, in their order, makes an equal one. Such a
// replay compares each step with the journal, and has no effect.
#pragma once

#include "actors/durable/api/turn.hpp"
#include "actors/durable/flows/flow_records.hpp"

#include <coroutine>
#include <forward_list>

namespace troupe::durable {

class turn_draft;

class flow_frame;

/// Thrown from a wait after somebody has cancelled the flow, or the step.
class cancelled : public refused {
public:
  using refused::refused;
  cancelled() : refused{"the flow was cancelled"} {}
};

/// The state of a step or of a coroutine. Its frame owns it.
struct flow_slot {
  flow_frame* frame;
  flow_slot* owner; ///< The coroutine that has begun the step, or has taken it over from an ended one.
  std::uint64_t number = 0;                    ///< 0 for a coroutine.
  int exceptions = std::uncaught_exceptions(); ///< So many were under way when the step began.
  std::shared_ptr<void> value = nullptr;
  std::exception_ptr refusal = nullptr;
  std::unique_ptr<letter> news = nullptr; ///< A dead letter, in case that no code sees the end of the step.
  bool is_done = false;
  bool is_pause = false;   ///< The step is a sleep or a condition.
  bool is_cleanup = false; ///< It has begun in a cleanup_scope.
  bool may_cancel = false; ///< A cancellation of the flow reaches this task or ask.
  bool asks_flow = false;
  bool is_needed =
    false; ///< Code has waited for it, or an exception has unwound it, so it ends with its owner.
  bool is_seen = false; ///< Code has learnt of its end.
  bool is_cancelled = false;
  bool was_cancelled = false; ///< The cancellation of a coroutine has ended it.

  // The rest is for coroutines. Each has its own flags, or a sub-flow that nobody waits for could use up the
  // cancellation of the whole flow.
  bool must_cancel = false; ///< Its next wait for a pause throws.
  /// Its waits cancel the flows that it asks. That ends with the first refusal, as what follows a refusal may
  /// be a compensation.
  bool cancels_asks = false;
  bool may_not_pause = false; ///< It has got its cancellation.
  int cleanup_scopes = 0;
  flow_slot* caller = nullptr; ///< The coroutine that goes on when this one first waits.
  std::vector<flow_slot*> owned = {};

  /// Whether the step outlasts its owner, like a `send`.
  bool goes_on_alone() const { return !is_needed || is_cleanup; }
  bool owes_news() const { return news && !is_seen && (is_cancelled || goes_on_alone()); }
  bool knows_of_cancellation() const { return must_cancel || may_not_pause; }
  bool cleans_up() const { return is_cleanup || cleanup_scopes > 0; }
  bool can_be_cut_short() const { return is_pause && !is_done && !is_cleanup; }
  bool has_ended() { return is_seen = is_done; }
  /// Throws the refusal, or std::logic_error if there is no result yet.
  const void* get();
};

class flow_frame {
public:
  using decoder = std::shared_ptr<void> (*)(std::string_view body);
  using encoder = std::string (*)(flow_slot& result);
  using condition = std::function<bool(const void* actor)>;
  using access = std::function<std::string(void* actor, turn& current)>;

  /// The awaiter of one co_await. The static analyzer does not run the constructor of a coroutine's promise,
  /// so it takes the two pointers, which come from the promise, for uninitialised.
  struct wait { // NOLINT(clang-analyzer-core.uninitialized.Assign)
    flow_frame* frame;
    flow_slot* own;
    std::vector<flow_slot*> slots;
    bool needs_all;
    std::coroutine_handle<> coroutine = nullptr;

    bool is_met() const;
    bool is_interruptible() const { return own->must_cancel && !own->cleans_up(); }
    bool is_ready() const;
    bool await_ready() const;
    void await_suspend(std::coroutine_handle<> suspended);
    void await_resume() const;
  };

  /// With `is_strict`, even a sleep must have the same length in a replay as the first time.
  flow_frame(const kind& of, const flow_record& record, bool is_strict);
  ~flow_frame();
  flow_frame(const flow_frame&) = delete;
  flow_frame& operator=(const flow_frame&) = delete;

  // ---- for the runtime. After an exception, the frame is of no further use.

  /// Runs a new turn, and adds its steps to `next`. Throws if the flow fails in any other way than by a
  /// refusal.
  void run(journal_turn& next, turn_draft& draft) { play(next, &draft); }
  /// Replays the turns that have run. Throws if the code does not do what the journal says.
  void replay(stored_flow& stored);
  /// Returns the number of the first open condition that holds, or 0. Passes on what a condition throws.
  std::uint64_t fulfilled(const void* actor) const;
  bool has_condition() const { return !conditions_.empty(); }
  /// Returns the time and the number of the sleep that ends first, or zeros.
  std::pair<std::uint64_t, std::uint64_t> next_sleep() const;
  std::string waits_for() const;

  // These two say how the handler has ended, after a turn with `returns`.
  const call_outcome& outcome() const { return outcome_; }
  /// The message with which the flow begins anew, if it has ended without a refusal.
  const std::optional<std::string>& next_message() const { return next_message_; }
  bool has_returned() const { return outer_->is_done; }
  bool has_coroutines() const { return !waits_.empty(); }
  /// Returns the cancellations and the dead letters of the last run(). They do not count for its limits.
  std::vector<letter> take_orders() { return std::exchange(orders_, {}); }
  std::uint64_t next_step() const { return next_step_; }
  /// Names a step whose values differed in the replay.
  const std::string& warning() const { return warning_; }

  // ---- for api/flow.hpp. After a failure, and while the frame is destroyed, no step begins or ends.

  /// Begins an ask, a send, a task or a query, whose result has the table `answer`.
  flow_slot* order(journal_step step, letter sent, std::string_view answer, decoder decode,
                   bool may_cancel = false);
  void cancel(flow_slot& step);
  flow_slot* begin_sleep(std::chrono::milliseconds length);
  flow_slot* until(std::string name, condition holds);
  /// Throws the refusal of `use`. Returns nullopt after a failure, as a destructor may be the caller.
  std::optional<std::string> with(std::string name, std::string type, const access& use);
  /// Whether the caller is known to be a destructor.
  bool is_unwinding() const { return turn_ == nullptr || std::uncaught_exceptions() > 0; }
  /// Once a round has asked, its later turns keep the answer. Otherwise a step that has moved between two
  /// guards could happen at both places, or at neither.
  std::uint32_t guard_version() {
    has_guard_ = true;
    return guard_version_;
  }
  void again(std::string_view table, std::string body);
  void log(std::string_view text, log_level level) const;
  /// Makes the flow stuck, whatever its code catches.
  void fail(std::string why);

  flow_slot& current() const { return *current_; }
  flow_slot* begin_coroutine();
  void end_coroutine(flow_slot& own);
  /// Call this in a catch block.
  void take_exception(flow_slot& own);
  /// `handle` is the flow<Kind> to which the coroutines refer.
  void keep(std::shared_ptr<void> handle) { handles_.push_back(std::move(handle)); }
  void set_root(flow_slot* root, encoder encode) {
    root_ = root;
    encode_ = encode;
  }

  const actor_name self;
  const actor_name sender;
  const std::shared_ptr<const caller> by;
  const std::uint64_t id;
  // These three are those of the latest turn.
  std::uint64_t time_ms = 0;
  std::uint32_t version = 0;
  random_stream rng{0};

private:
  friend class flow_ownership;

  struct open_step {
    flow_slot* slot;
    journal_step step;
    std::string_view answer;
    decoder decode;
  };

  void play(journal_turn& next, turn_draft* draft);
  void wake(journal_turn& next);
  journal_step* note(journal_step step);
  void compare_content(std::uint64_t number, const journal_step* stored, const journal_step& now);
  flow_slot* add_slot();
  flow_slot* open(const journal_step* noted, std::string_view answer = {}, decoder decode = nullptr);
  void compare_end(bool returns);
  std::string difference(std::uint64_t step, const std::string& stored, const std::string& now) const;
  void differ(std::uint64_t step, const std::string& stored, const std::string& now) {
    fail(difference(step, stored, now));
  }

  bool is_running() const { return turn_ != nullptr && !trouble_; }

  const kind::handler* handler_;
  std::uint32_t program_version_;
  bool is_strict_;
  bool takes_other_values_;
  std::string origin_; // Tells this flow from all others, and is the same after a restore.
  std::uint32_t guard_version_ = 0;
  bool has_guard_ = false;
  std::vector<std::shared_ptr<void>> handles_;
  flow_slot* root_ = nullptr;
  /// Owns the root, and the steps that the handler begins if it is no coroutine itself.
  flow_slot* outer_ = nullptr;
  encoder encode_ = nullptr;

  std::forward_list<flow_slot> slots_;
  std::map<std::uint64_t, open_step> open_;
  std::map<std::uint64_t, condition> conditions_;
  std::set<std::pair<std::uint64_t, std::uint64_t>> sleeps_; // The time and the number of each open one.
  std::vector<wait*> waits_;                                 // One for each suspended coroutine.
  std::vector<flow_slot*> coroutines_;                       // Those that have not ended.
  std::uint64_t next_step_;
  /// The steps whose values differ from the journal: a hash of their text with the content that the journal
  /// has, and with the one that the code has.
  std::set<std::pair<std::size_t, std::uint32_t>> only_stored_, only_in_code_;

  journal_turn* turn_ = nullptr; // Null between turns.
  turn_draft* draft_ = nullptr;  // Null in a replay.
  std::size_t turn_steps_ = 0;
  flow_slot* current_ = nullptr;         // The coroutine that runs.
  std::vector<std::uint64_t> cancelled_; // The steps that this turn has cancelled.
  std::vector<letter> orders_;

  std::optional<std::string> trouble_; // No catch block of the user can clear this.
  std::string warning_;
  call_outcome outcome_;
  std::optional<std::string> next_message_;
};

} // namespace troupe::durable
