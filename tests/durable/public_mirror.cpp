// SPDX-License-Identifier: BSD-3-Clause
// A program for providers_test.py and tests/browser/module_test.py. It returns the values that it gets, and
// has a webhook for each sender that troupe knows.
#include "probe_generated.h"

#include <troupe/actor.hpp>

#include <cmath>
#include <cstdlib>

struct mirror {
  static constexpr auto kind = "mirror";
  using takes = troupe::messages<probe::EverythingT, probe::ValuesT, probe::StampedT, probe::StrictT,
                                 probe::JobT, probe::PeekT>;
  using internal = troupe::messages<probe::NoteT>;
  using opens = takes;
  static constexpr troupe::stored_log<probe::ValuesT> seen{"seen", {.keep = 3, .is_open = true}};
  static constexpr troupe::stored_log<probe::NoteT> events{"events"};
  using keeps = troupe::collections<seen, events>;

  static bool allows(const troupe::caller& who, std::string_view key) {
    return key != "members" || !who.subject.empty();
  }

  probe::EverythingT on(const probe::EverythingT& all, troupe::turn&) const { return all; }
  probe::StampedT on(const probe::StampedT& stamped, troupe::turn&) const { return stamped; }
  probe::ValuesT on(const probe::ValuesT& values, troupe::turn& turn) {
    turn[seen].append(values);
    return values;
  }
  probe::ValuesT on(const probe::PeekT&, troupe::turn&) const { return {.precises = {NAN, -INFINITY}}; }

  /// Returns a claim of the caller, or refuses with the status that the name gives.
  probe::NoteT on(const probe::StrictT& asked, troupe::turn& turn) {
    if (const auto status = std::atoi(asked.name.c_str()); status != 0)
      throw troupe::refused{"no tea", "out_of_stock", static_cast<unsigned>(status)};
    const auto& who = turn.caller();
    return {asked.name == "subject" ? who.subject : who.claim(asked.name), who.has(asked.name, "7") ? 1 : 0};
  }
  static troupe::waits<> on(probe::JobT job, troupe::flow<mirror>& flow) {
    auto asked = flow.ask<mirror>("other", probe::StrictT{job.text});
    co_await asked;
  }

  void on(const probe::NoteT& event, troupe::turn& turn) {
    if (const auto* const bug = std::getenv("MIRROR_BUG"); bug != nullptr && event.text == "refused")
      throw troupe::refused{bug};
    else if (bug != nullptr)
      throw std::runtime_error{bug};
    turn[events].append(event);
  }
};

troupe::durable::webhook hook(const char* name, auto check) {
  return {name, [check](const troupe::webhook_request& request) {
            const auto id = check(request, "whsec_c2VjcmV0");
            auto text = request.field("/text");
            for (std::size_t i = 0; !request.field("/items/" + std::to_string(i)).empty(); ++i)
              text = request.field("/items/" + std::to_string(i));
            return troupe::webhook_to<mirror>("hooks", probe::NoteT{text}, id);
          }};
}

int main(int argc, char** argv) {
  return troupe::main(
    argc, argv,
    {.kinds = troupe::kinds<mirror>,
     .webhooks = {hook("stripe", troupe::check_stripe), hook("github", troupe::check_github),
                  hook("slack", troupe::check_slack), hook("standard", troupe::check_standard_webhook)}});
}
