// SPDX-License-Identifier: BSD-3-Clause
// Code that blocks::files and chunks::files share: it passes the calls of users to the store, and runs
// uploads. `Service` needs `links`, `store`, and `absent`, the error text for a node without the service.
#pragma once

#include "actors/runtime/service_interface.hpp"
#include "actors/store/files/check_report.hpp"
#include "actors/store/files/orders_interface.hpp"
#include "actors/store/files/packed_folder.hpp"
#include "actors/store/files/upload_table.hpp"
#include "messages/types/http.hpp"

namespace troupe::store {

/// Makes the callback run exactly once, and logs its exceptions. Returns false, after calling it, if the node
/// runs without the service, or its supervisor has given up.
template <class Service, class T, class Problem>
bool admit(const std::shared_ptr<const Service>& service, std::function<void(expected<T, Problem>)>& done) {
  if (service)
    done = guarded(service->links.context, std::move(done));
  const auto refusal = service ? why_given_up(service->store) : Service::absent;
  if (refusal)
    done(unexpected(Problem{503, *refusal}));
  return !refusal;
}

/// Whether the node has its files only in memory, although its user has not asked for that.
inline bool keeps_nothing(const service_links& links, const stored_state& state) {
  return !state.directory && !state.values && !links.may_forget;
}
constexpr const char* nothing_is_kept =
  "this node has no data directory, so it would lose this when it ends (start it with --data DIR, or with "
  "--in-memory to accept that; in a program, set node_config::data or in_memory)";

/// Like admit(), for a call that promises to keep something. `Service` also needs `keeps_nothing`.
template <class Service, class T, class Problem>
bool admit_to_keep(const std::shared_ptr<const Service>& service,
                   std::function<void(expected<T, Problem>)>& done) {
  if (!admit(service, done))
    return false;
  if (service->keeps_nothing)
    done(unexpected(Problem{409, nothing_is_kept}));
  return !service->keeps_nothing;
}

/// An error of the store goes to `done`, and a result to `then(done, result)`, on the node's caller.
template <auto Method, class Service, class T, class Problem, class Then>
void ask_for_user(const Service& service, arguments_of<Method> arguments,
                  std::function<void(expected<T, Problem>)> done, Then then) {
  if (admit(service, done))
    ask<Method>(service->store, std::move(arguments), service->links.caller, [done, then](auto result) {
      result ? then(done, std::move(result)) : done(unexpected(Problem::of(result.error())));
    });
}
/// The user gets the result as it is.
template <auto Method, class Service, class T, class Problem>
void ask_for_user(const Service& service, arguments_of<Method> arguments,
                  std::function<void(expected<T, Problem>)> done) {
  ask_for_user<Method>(service, std::move(arguments), std::move(done),
                       [](const auto& user, [[maybe_unused]] auto result) {
                         if constexpr (std::is_same_v<T, std::monostate>)
                           user(T{});
                         else
                           user(*std::move(result));
                       });
}

/// Repeats the order `Method`, which frees some space on the disk, until there is no more. Other orders get
/// their turn in between.
template <auto Method, class Service, class T, class Problem>
void free_space(const Service& service, bool thoroughly, std::function<void(expected<T, Problem>)> done,
                T result) {
  ask<Method>(service->store, {thoroughly}, service->links.caller, [=](const auto& has_more) {
    if (!has_more)
      return done(unexpected(Problem::of(has_more.error())));
    *has_more ? free_space<Method>(service, thoroughly, done, result) : done(result);
  });
}

/// Tries to get what a file lacks, and then calls `then` on the node's caller, whether it has succeeded or
/// not.
using file_repair = std::function<void(const digest& file, std::function<void()> then)>;

/// Repairs some files at a time, as each may have to wait long for peers. Calls `done` after the last one.
inline void repair_files(std::vector<digest> files, const file_repair& repair, std::function<bool()> goes_on,
                         std::function<void()> done) {
  struct repairs {
    std::vector<digest> left;
    file_repair repair;
    std::function<bool()> goes_on;
    std::function<void()> done;
    std::size_t lanes = 8;

    static void next(const std::shared_ptr<repairs>& all) {
      if (all->left.empty() || !all->goes_on())
        return --all->lanes == 0 ? all->done() : void();
      const auto file = all->left.back();
      all->left.pop_back();
      all->repair(file, [all] { next(all); });
    }
  };
  const auto all =
    std::make_shared<repairs>(repairs{std::move(files), repair, std::move(goes_on), std::move(done)});
  for (auto lanes = all->lanes; lanes > 0; --lanes)
    repairs::next(all);
}

/// Repeats the order `Method`, which verifies a part of the store, while `goes_on` returns true. Then repairs
/// the incomplete files, unless `repair` is null, and asks the store what they still lack.
template <auto Method, class Service, class Problem>
void check_store(const Service& service, const check_report& so_far,
                 std::function<bool(const check_report&)> goes_on, const file_repair& repair,
                 std::function<void(expected<check_report, Problem>)> done) {
  ask<Method>(service->store, {so_far}, service->links.caller, [=](const auto& report) {
    if (!report)
      return done(unexpected(Problem::of(report.error())));
    if (!report->is_complete && (!goes_on || goes_on(*report)))
      return check_store<Method>(service, *report, goes_on, repair, done);
    if (!report->is_complete || report->incomplete.empty() || !repair)
      return done(*report);
    const auto count_again = [=, before = *report] {
      check_store<Method, Service, Problem>(service, before, goes_on, nullptr, [=](auto after) {
        if (after)
          after->repaired = before.missing - std::min(before.missing, after->missing);
        done(std::move(after));
      });
    };
    repair_files(
      report->incomplete, repair, [=, before = *report] { return !goes_on || goes_on(before); }, count_again);
  });
}

/// For folders::file_source::run.
inline auto runner(const caller_handle& actor) {
  return [actor](std::function<void()> job) { post(actor, resume{std::move(job)}); };
}

/// Reads a body, and sends orders to a store for its pieces. The store undoes an upload that is abandoned
/// before it is finished (upload_table.hpp).
/// Derived classes cut the body. After start(), only the actor `on` uses the object. `Problem` has a status
/// of HTTP and a line for the user; `Problem::of` makes one from an error of the store.
template <class Handle, class Result, class Problem>
class upload : public std::enable_shared_from_this<upload<Handle, Result, Problem>> {
public:
  using outcome = expected<Result, Problem>;
  static constexpr std::size_t orders_max = 8; ///< while so many wait, the body is not read

  upload(Handle store, asker on, std::shared_ptr<http_body> body, reply_promise<outcome> done)
    : body_(std::move(body)), store_(std::move(store)), on_(std::move(on)), done_(std::move(done)) {}
  upload(const upload&) = delete;
  upload& operator=(const upload&) = delete;
  virtual ~upload() = default;

  /// From any thread.
  void start() {
    post(on_, resume{[self = this->shared_from_this()] { self->begin(); }});
  }

protected:
  /// Must lead to read() or end().
  virtual void begin() = 0;
  /// The next piece of the body; an empty one is the end.
  virtual void take(byte_view piece) = 0;
  virtual Problem unreadable(explained why) const { return {400, std::move(why.text)}; }
  /// Whether the store could not make room before the upload, as the user has not told its size.
  virtual bool lacks_size() const { return !body_->known_size(); }

  /// An error ends the upload. Otherwise `then` gets the result.
  template <auto Method>
  void order(arguments_of<Method> arguments, std::function<void(result_of<Method>)> then = nullptr) {
    ++orders_;
    ask<Method>(store_, std::move(arguments), on_,
                [this, self = this->shared_from_this(), then](auto result) {
                  --orders_;
                  if (!ticket_)
                    return;
                  if (!result)
                    return end(unexpected(refused(result.error())));
                  if (then)
                    then(std::move(result));
                  if (std::exchange(is_paused_, false))
                    read();
                });
  }
  void read() {
    is_paused_ = orders_ >= orders_max;
    if (is_paused_ || !ticket_)
      return;
    const auto came = [this, self = this->shared_from_this()](expected<std::string, explained> piece) {
      if (!ticket_)
        return;
      if (!piece)
        return end(unexpected(unreadable(piece.error())));
      const bool reads_ahead = !piece->empty() && orders_ + 1 < orders_max;
      if (reads_ahead) // the next piece arrives while this one is hashed
        read();
      take(as_bytes(*piece));
      if (!piece->empty() && !reads_ahead)
        read();
    };
    body_->next(reply_promise<expected<std::string, explained>>{on_, came});
  }
  void end(outcome result) {
    ticket_ = nullptr; // first, so that the user's next order finds the upload undone
    body_ = nullptr;
    done_(std::move(result));
  }

  upload_ticket ticket_ = make_upload_ticket(); ///< null after the end
  std::shared_ptr<http_body> body_;

private:
  template <class Errc>
  Problem refused(Errc why) const {
    auto problem = Problem::of(why);
    if (why == Errc::no_space && lacks_size())
      problem.text +=
        " (run `troupe gc` first, or put a file instead of a pipe: cached data only gives way to "
        "an upload whose size is known)";
    return problem;
  }

  const Handle store_;
  const asker on_;
  const reply_promise<outcome> done_;
  std::size_t orders_ = 0;
  bool is_paused_ = false;
};

} // namespace troupe::store
