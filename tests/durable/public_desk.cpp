// SPDX-License-Identifier: BSD-3-Clause
// A program for public_test.py, with the tables of examples/shop. All callers share the key "common".
#include "shop_generated.h"

#include <troupe/actor.hpp>

#include <cstdlib>

struct desk {
  static constexpr auto kind = "desk";
  using takes =
    troupe::messages<shop::ShowT, shop::BuyT, shop::ReceiptT, shop::CountT, shop::RestockT, shop::ApproveT>;
  using opens = troupe::messages<shop::ShowT, shop::BuyT, shop::ReceiptT, shop::CountT, shop::RestockT>;
  static constexpr troupe::stored_log<shop::ReceiptT> news{"news", {.is_open = true}};
  static constexpr troupe::stored_log<shop::ReceiptT> audit{"audit"};
  using keeps = troupe::collections<news, audit>;
  shop::OrderT state;

  static bool allows(const troupe::caller& who, std::string_view key) {
    if (key == "broken")
      throw std::runtime_error{"the secret of allows"};
    return key == "common" || who.owns(key) || who.has("roles", "admin");
  }

  shop::ReceiptT on(const shop::ShowT&, troupe::turn& turn) const {
    return {.id = turn.caller().subject + turn.caller().claim("note")};
  }
  shop::StockT on(const shop::ReceiptT& text, troupe::turn& turn) {
    return {.free =
              static_cast<std::int64_t>(turn[news].append({.id = turn.caller().subject + ':' + text.id}))};
  }
  void on(const shop::RestockT&, troupe::turn& turn) {
    turn.send<desk>(turn.key(), shop::ReceiptT{.id = "sent"});
  }
  void on(const shop::CountT&, troupe::turn&) { throw std::runtime_error{"the secret of a handler"}; }
  void on(const shop::ApproveT&, troupe::turn&) { state.approved = true; }

  static troupe::waits<shop::ReceiptT> on(shop::BuyT, troupe::flow<desk>& flow) {
    auto approval = flow.until("approval", [](const desk& self) { return self.state.approved; });
    co_await approval;
    const auto note =
      flow.with("note", [](desk&, troupe::turn& turn) { return turn.caller().claim("note"); });
    co_return {.id = flow.caller().subject + note};
  }
};

struct secrets {
  explicit secrets(const troupe::section_values& values) : hook(values.text("secret")) {}
  std::string hook;
};

troupe::webhook_call payment(const troupe::webhook_request& request) {
  if (!troupe::has_signature(request.body, request.context<secrets>().hook, request.header("X-Signature")))
    throw troupe::refused{"wrong signature"};
  if (request.field("type") == "broken")
    throw std::runtime_error{"the secret of a webhook"};
  if (request.field("type") == "slow")
    return troupe::webhook_to<desk>("common", shop::BuyT{});
  if (request.field("type") != "paid")
    return {};
  return troupe::webhook_to<desk>(request.parameter("key"), shop::ReceiptT{.id = request.field("/data/sum")},
                                  request.field("id"));
}

void visitors(troupe::user& user) {
  for (const auto* subject : {"ada", "bob"}) {
    user.as({subject}).call<desk>(
      "ada", shop::ShowT{}, [](troupe::user& same, const auto&) { same.follow<desk>("ada", desk::news); });
  }
}

std::string only_ada_gets_in(const troupe::history& history) {
  const auto calls = history.calls<desk, shop::ShowT>();
  for (const auto& each : calls)
    if (each.subject == "ada" ? each.answer.value().id != "ada" : each.answer.has_value())
      return "a wrong answer for " + each.subject;
  return !calls.empty() && 2 * history.all_readers.size() == calls.size() ? "" : "a wrong number of readers";
}

int main(int argc, char** argv) {
  auto kinds = troupe::kinds<desk>.with_context<secrets>(
    "desk", {troupe::setting{"secret", "signs webhooks", std::string{}}.as_secret()});
  const std::string_view release = std::getenv("RELEASE") != nullptr ? std::getenv("RELEASE") : "";
  if (release == "closed")
    kinds[0].handlers[0].is_open = false;
  if (release == "unreadable") {
    kinds[0].version = 2;
    kinds[0].collections[0].migrated = [](std::string_view, std::uint32_t) -> std::string {
      throw std::runtime_error{"the secret of an entry"};
    };
  }
  return troupe::main(argc, argv,
                      {.kinds = kinds,
                       .workloads = {{"visitors", visitors}},
                       .checks = {{"only-ada", only_ada_gets_in}},
                       .webhooks = {{"payment", payment}}});
}
