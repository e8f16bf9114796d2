// SPDX-License-Identifier: BSD-3-Clause
// The class for embedders, and the console commands that use it.
#include "actors/pubsub/pubsub_interface.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/crypto/sha256.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <mutex>

namespace troupe::pubsub {
namespace {

constexpr std::chrono::seconds request_limit{5};

unexpected<explained> failure(std::string why) {
  return unexpected(explained{std::move(why)});
}

} // namespace

expected<void, explained> check_topic_name(std::string_view topic) {
  if (topic.empty() || topic.size() > topic_size_max)
    return failure(fmt::format("the name of a topic has 1 to {} bytes", topic_size_max));
  return {};
}

topics::topics(const service_host& on) : caller_(on.links().caller) {
  if (const auto* handles = on.handles_of("pubsub"))
    parts_ = std::any_cast<const running&>(*handles);
}

template <class Handler>
subscription topics::add(const std::string& topic, handler_list<Handler> topic_users::*to,
                         Handler what) const {
  if (!parts_.at)
    return {};
  if (const auto valid = check_topic_name(topic); !valid) {
    parts_.desk->context.line(log_level::error, "subscribe: " + valid.error().text);
    return {};
  }
  const auto users = parts_.users->of(topic);
  const auto id = ((*users).*to).add(std::move(what));
  post(parts_.at, look_at_users{topic});
  return subscription{[=, at = parts_.at] {
    ((*users).*to).remove(id);
    post(at, look_at_users{topic});
  }};
}

subscription topics::subscribe(std::string topic, message_handler on_message) const {
  return add(topic, &topic_users::subscribers, std::move(on_message));
}

subscription topics::validate(std::string topic, validator judge) const {
  // An exception must only concern its own message.
  return validate_batches(
    std::move(topic), [judge = std::move(judge), desk = parts_.desk](const auto& questions) {
      for (const validation& each : questions)
        try {
          judge(each.message, each.from, each.done);
        } catch (const std::exception& why) {
          desk->context.line(log_level::error, fmt::format("a validator has failed: {}", why.what()));
          each.done(verdict::ignore);
        }
    });
}

subscription topics::validate_batches(std::string topic, batch_validator judge) const {
  return add(topic, &topic_users::validators, std::move(judge));
}

subscription topics::rate_peers(peer_rating rating) const {
  if (!parts_.at)
    return {};
  return subscription{
    [users = parts_.users, id = parts_.users->ratings.add(std::move(rating))] { users->ratings.remove(id); }};
}

void topics::configure(std::string topic, bool with_signatures, const parameters& with) const {
  if (!parts_.at)
    return;
  if (const auto valid = with.check())
    parts_.users->choose(topic, {with_signatures, with});
  else
    parts_.desk->context.line(log_level::error,
                              printable(topic) + " keeps its options: " + valid.error().text);
}

void topics::publish(std::string topic, byte_view data, submission::answer done) const {
  submit(std::move(topic), data, false, std::move(done));
}

void topics::publish_valid(std::string topic, byte_view data, submission::answer done) const {
  submit(std::move(topic), data, true, std::move(done));
}

void topics::submit(std::string topic, byte_view data, bool is_valid, submission::answer done) const {
  const auto refuse = [&](std::string why) {
    if (done)
      done(failure(std::move(why)));
  };
  if (!parts_.at)
    return refuse("this node runs without pubsub");
  if (const auto why = why_given_up(parts_.at))
    return refuse(*why);
  if (const auto valid = check_topic_name(topic); !valid)
    return refuse(valid.error().text);
  if (data.size() > publish_size_max)
    return refuse(fmt::format("a message has at most {} bytes", publish_size_max));
  if (auto who = submission::begin(parts_.desk, data.size(), std::move(done)))
    post(parts_.at, publish_order{std::move(topic), to_bytes(data), std::move(who), is_valid});
}

void topics::list(std::function<void(topic_reports)> done,
                  std::function<void(const std::string&)> failed) const {
  if (!parts_.at)
    return done({});
  request_from<topic_reports>(
    caller_, parts_.at, request_limit, get_topics{}, [done](const topic_reports& all) { done(all); },
    [done, failed = std::move(failed)](const std::string& why) { failed ? failed(why) : done({}); });
}

void topics::scores(std::function<void(score_reports)> done,
                    std::function<void(const std::string&)> failed) const {
  if (!parts_.at)
    return done({});
  request_from<score_reports>(
    caller_, parts_.at, request_limit, get_scores{}, [done](const score_reports& all) { done(all); },
    [done, failed = std::move(failed)](const std::string& why) { failed ? failed(why) : done({}); });
}

bool topics::has_unsent() const {
  return parts_.at && (parts_.desk->load.waiting() > 0 || parts_.may_have_queued());
}

bool topics::has_room_for(const std::string& topic) const {
  if (!parts_.at)
    return false;
  if (parts_.users->size() < topics_max)
    return true;
  const auto used = parts_.users->used();
  return used.size() < topics_max || std::ranges::binary_search(used, topic);
}

// ---- console

namespace {

constexpr std::string_view subscription_prefix = "pubsub/subscription/";

/// The subscriptions of the console. Thread-safe.
class console_subscriptions {
public:
  console_subscriptions(const service_links& links, topics of, store::record_store* kept)
    : of_(std::move(of)), context_(links.context),
      store_(kept != nullptr ? links.store : store::orders_handle{}) {
    if (kept == nullptr)
      return;
    const auto until = std::string{subscription_prefix} + '~';
    const auto stored = kept->scan(as_bytes(subscription_prefix), as_bytes(until), SIZE_MAX);
    if (!stored || std::ranges::any_of(*stored, &store::record::damaged))
      context_.line(log_level::warn,
                    "stored subscriptions cannot be read (see `topics`, and subscribe again)");
    for (const auto& one : stored.value_or(std::vector<store::record>{}))
      if (!one.damaged)
        begin(std::string{as_text(one.value)});
  }

  void subscribe(const std::string& name, const console_answer& done) {
    const std::scoped_lock hold{guard_};
    begin(name);
    record(name, true, done);
  }

  void unsubscribe(const std::string& name, const console_answer& done) {
    const std::scoped_lock hold{guard_};
    if (all_.erase(name) == 0)
      return done(failure("unsubscribe: there is no subscription to " + printable(name)));
    record(name, false, done);
  }

private:
  void begin(const std::string& name) {
    const auto print = [context = context_](const message_ptr& what) {
      const auto author = what->author().empty() ? "" : short_name(what->author()) + ": ";
      context.line(log_level::info, fmt::format("[{}] {}{}", printable(what->topic()), author,
                                                printable(as_text(what->data()), printed_max)));
    };
    if (!all_.contains(name))
      all_.emplace(name, of_.subscribe(name, print));
  }

  void record(const std::string& name, bool is_subscribed, const console_answer& done) const {
    const auto text = (is_subscribed ? "subscribed to " : "unsubscribed from ") + printable(name);
    if (!store_)
      return done(text);
    // The name of a topic may be longer than a key.
    const auto key = to_bytes(as_bytes(std::string{subscription_prefix} + to_hex(sha256(as_bytes(name)))));
    post(store_,
         store::record_order{{{key, is_subscribed ? std::optional{to_bytes(as_bytes(name))} : std::nullopt}},
                             true,
                             [text, done](bool is_written) {
                               is_written
                                 ? done(text)
                                 : done(failure(text + " only until a restart, as the disk takes no writes"));
                             }});
  }

  const topics of_;
  const node_context context_;
  const store::orders_handle store_; ///< null if nothing is kept
  std::mutex guard_;
  std::map<std::string, subscription> all_;
};

} // namespace

std::vector<console_command> console_commands(const service_links& links, const topics& of,
                                              store::record_store* kept) {
  using argument = console_command::argument;
  const auto subscriptions = std::make_shared<console_subscriptions>(links, of, kept);
  console_command publish{"publish", "help: publish <topic> <text>",
                          "send a text to all subscribers of a topic"};
  publish.arguments = {argument::text, argument::rest};
  publish.arguments_min = 2;
  publish.run = [of](const std::vector<std::string>& given, const console_answer& done) {
    of.publish(given[0], as_bytes(given[1]), [done](const outcome& how) {
      done(how ? expected<std::string, explained>{"sent"} : failure("publish: " + how.error().text));
    });
  };
  console_command subscribe{"subscribe", "help: subscribe <topic>", "print the messages of a topic"};
  subscribe.arguments = {argument::text};
  subscribe.arguments_min = 1;
  subscribe.run = [of, subscriptions](const std::vector<std::string>& given, const console_answer& done) {
    const auto& name = given[0];
    if (const auto valid = check_topic_name(name); !valid)
      return done(failure("subscribe: " + valid.error().text));
    if (!of.has_room_for(name))
      return done(failure(fmt::format("subscribe: {} topics are in use: unsubscribe from one", topics_max)));
    subscriptions->subscribe(name, done);
  };
  console_command unsubscribe{"unsubscribe", "help: unsubscribe <topic>", "end `subscribe`"};
  unsubscribe.arguments = {argument::text};
  unsubscribe.arguments_min = 1;
  unsubscribe.run = [subscriptions](const std::vector<std::string>& given, const console_answer& done) {
    subscriptions->unsubscribe(given[0], done);
  };
  console_command list{"topics", "help: topics", "list the topics of this node and its peers"};
  list.run = [of](const auto&, const console_answer& done) {
    of.list(
      [done](const topic_reports& all) {
        std::string text;
        for (const auto& one : all)
          text += (text.empty() ? "" : "\n") + line_of(one);
        done(text.empty() ? "no topics yet" : text);
      },
      [done](const std::string& why) { done(failure("topics: " + why)); });
  };
  return {publish, subscribe, unsubscribe, list};
}

std::vector<console_condition> console_conditions(const topics& of) {
  const auto holds = [of](const std::string& name,
                          const std::function<void(expected<bool, explained>)>& done) {
    of.list([=](const topic_reports& all) {
      const auto known = std::ranges::find(all, name, &topic_report::name);
      done(known != all.end() && known->subscribers > 0);
    });
  };
  return {{"topic", "topic <name>", holds}};
}

} // namespace troupe::pubsub
