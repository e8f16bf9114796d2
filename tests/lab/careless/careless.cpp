// SPDX-License-Identifier: BSD-3-Clause
// A user's program for tests/lab/calls_test.py. The variable KIND chooses its only kind, as the pattern
// `random` calls all kinds of a program.
#include "careless_generated.h"

#include <troupe/actor.hpp>
#include <troupe/marks.hpp>

#include <algorithm>
#include <cstdlib>
#include <limits>

namespace {

/// Says with marks what it was sent.
struct observer {
  static constexpr auto kind = "observer";
  static constexpr bool in_memory = true;
  using takes = troupe::messages<careless::MixedT>;

  void on(const careless::MixedT& mixed, troupe::turn&) const {
    const auto is_beyond_ascii = [](char letter) { return static_cast<unsigned char>(letter) > 127; };
    const std::map<std::string_view, bool> seen{
      {"no struct", !mixed.price},
      {"no table", !mixed.leaf},
      {"no union", mixed.tree.type == careless::Tree::NONE},
      {"empty string", mixed.name.empty()},
      {"long string", mixed.name.size() > 256},
      {"beyond ASCII", std::ranges::any_of(mixed.name, is_beyond_ascii)},
      {"empty vector", mixed.names.empty()},
      {"long vector", mixed.names.size() > 256},
      {"lowest byte", mixed.small == std::numeric_limits<std::int8_t>::lowest()},
      {"highest ulong", mixed.large == std::numeric_limits<std::uint64_t>::max()},
      {"huge float", mixed.real > 1e38F},
      {"lowest in a struct",
       mixed.price && mixed.price->cents() == std::numeric_limits<std::int64_t>::min()}};
    for (const auto& [name, is_seen] : seen)
      if (is_seen)
        troupe::hit_mark(name);
    if (mixed.large > 100 || !mixed.price || !mixed.name.starts_with('k'))
      throw troupe::refused{"unusual"};
  }
};

/// `Profile` is both an answer and a message, and its handler always fails. `Remind` is internal.
struct person {
  static constexpr auto kind = "person";
  using takes = troupe::messages<careless::ShowT, careless::ProfileT, careless::RemindT, troupe::refusal>;
  careless::ProfileT state;

  careless::ProfileT on(const careless::ShowT&, troupe::turn&) const { return state; }
  void on(const careless::ProfileT&, troupe::turn&) { throw std::logic_error{"it always fails"}; }
  void on(const careless::RemindT&, troupe::turn&) {}
  void on(const troupe::refusal&, troupe::turn&) {}
};

struct shop {
  static constexpr auto kind = "shop";
  static constexpr bool in_memory = true;
  using takes = troupe::messages<careless::PlaceT>;

  careless::TimeT on(const careless::PlaceT& place, troupe::turn&) { return {.ms = place.price->cents()}; }
};

struct abyss {
  static constexpr auto kind = "abyss";
  static constexpr bool in_memory = true;
  using takes = troupe::messages<careless::RecurseT>;

  /// The volatile variable keeps the compiler from turning the recursion into a loop.
  static std::int64_t descend(std::int64_t depth) {
    const volatile std::int64_t here = depth;
    const auto below = depth == std::numeric_limits<std::int64_t>::max() ? 0 : descend(depth + 1);
    return below ^ here;
  }
  careless::TimeT on(const careless::RecurseT& recurse, troupe::turn&) {
    return {.ms = descend(recurse.depth)};
  }
};

/// Issues secrets, and takes each of them back once. It also tells the time of its node.
struct vault {
  static constexpr auto kind = "vault";
  using takes = troupe::messages<careless::IssueT, careless::SecretT, careless::ShowT>;
  careless::VaultT state;

  careless::SecretT on(const careless::IssueT&, troupe::turn& turn) {
    return {.number = state.secrets.emplace_back(turn.random())};
  }
  void on(const careless::SecretT& secret, troupe::turn&) {
    if (std::erase(state.secrets, secret.number) == 0)
      throw troupe::refused{"no such secret"};
  }
  careless::TimeT on(const careless::ShowT&, troupe::turn& turn) const {
    return {.ms = turn.now().time_since_epoch().count()};
  }
};

/// Its flow waits for ever, beside a timer that never stops.
struct patient {
  static constexpr auto kind = "patient";
  using takes = troupe::messages<careless::IssueT, careless::RemindT>;
  careless::TimeT state;

  static troupe::waits<> on(careless::IssueT, troupe::flow<patient>& flow) {
    flow.with("remind", [](patient&, troupe::turn& turn) {
      turn.repeat_timer("remind", std::chrono::hours{1}, careless::RemindT{});
    });
    const auto never = flow.until("never", [](const patient&) { return false; });
    co_await never;
  }
  void on(const careless::RemindT&, troupe::turn&) {}
};

/// Makes three calls, of which the last is refused.
void redeem_twice(troupe::user& user) {
  const auto key = user.key();
  user.call<vault>(key, careless::IssueT{}, [key](troupe::user& owner, const auto& issued) {
    owner.call<vault>(key, issued.value(), [key, secret = *issued](troupe::user& thief, const auto& done) {
      if (done)
        thief.call<vault>(key, secret);
    });
  });
}

void show_for_ever(troupe::user& user) {
  user.call<vault>("k", careless::ShowT{}, [](troupe::user& again, const auto&) { show_for_ever(again); });
}

/// Makes two calls, whatever becomes of the first.
void try_then_show(troupe::user& user) {
  user.try_once<vault>("k", careless::IssueT{},
                       [](troupe::user& next, const auto&) { next.call<vault>("k", careless::ShowT{}); });
}

void show_time(troupe::user& user) {
  user.call<vault>("k", careless::ShowT{});
}

std::string nothing_refused(const troupe::history& history) {
  for (const auto& call : history.calls<vault, careless::SecretT>())
    if (!call.answer)
      return "a secret was refused";
  return {};
}

} // namespace

int main(int argc, char** argv) {
  const char* const chosen = std::getenv("KIND");
  const std::string_view name = chosen == nullptr ? vault::kind : chosen;
  std::vector<troupe::durable::kind> kinds = troupe::kinds<observer, person, shop, abyss, vault, patient>;
  std::erase_if(kinds, [&](const auto& each) { return each.name != name; });
  for (auto& handler : kinds.at(0).handlers)
    handler.is_internal = handler.table == "careless.Remind" || std::getenv("ALL_INTERNAL") != nullptr;
  return troupe::main(argc, argv,
                      {.kinds = kinds,
                       .workloads = {{"redeem", redeem_twice},
                                     {"endless", show_for_ever},
                                     {"once", try_then_show},
                                     {"time", show_time}},
                       .checks = {{"nothing-refused", nothing_refused}}});
}
