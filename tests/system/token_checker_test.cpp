// SPDX-License-Identifier: BSD-3-Clause
// The limits of the memory that tokens can take. tests/durable/public_test.py has the rules for tokens.
#include "node/public/token_checker.hpp"
#include "tests/support/scratch_folder.hpp"

#include <fmt/format.h>

#include <fstream>
#include <future>

namespace token_checker_test {

using namespace troupe;

struct checker_with_key {
  struct first_second final : node_clock {
    time_point now() const override { return {}; }
    std::uint64_t wall_ms() const override { return 1'000; }
  };

  test::scratch_folder folder;
  std::string file = [this] {
    std::ofstream{folder.path() / "keys"} << key_set::generate();
    return folder.path() / "keys";
  }();
  token_checker checker{
    {{"i", {"a"}}, file}, {std::make_shared<first_second>(), nullptr, random_stream{0}, {}}, ""};
};

TEST_CASE_METHOD(checker_with_key, "tokens: the cache keeps 32 MiB, and evicted tokens still work",
                 "[system][public]") {
  const auto keys = read_key_file(file).value();
  std::vector<std::string> tokens;
  for (int i = 0; i < 7'000; ++i) {
    tokens.push_back(
      keys.sign(fmt::format(R"({{"iss":"i","aud":"a","exp":9,"sub":"{}","note":"{:5600}"}})", i, ""))
        .value());
    REQUIRE(checker.verify(tokens.back()));
  }
  const auto known = std::erase_if(tokens, [&](const auto& each) { return checker.known(each) != nullptr; });
  CHECK(known * 5'600 > 28U << 20U);
  REQUIRE(known * 5'600 < 32U << 20U);
  CHECK(checker.verify(tokens.front()));
}

TEST_CASE("tokens: 1,024 requests can wait for keys, and all of them go on", "[system][public]") {
  std::promise<void> is_busy, may_go_on, is_done;
  int left = 1'024;
  checker_with_key with;
  REQUIRE(with.checker.refresh([&] {
    is_busy.set_value();
    may_go_on.get_future().wait();
  }));
  is_busy.get_future().wait();
  int admitted = 0;
  while (admitted < 2'000 && with.checker.refresh([&] { --left == 0 ? is_done.set_value() : void(); }))
    ++admitted;
  may_go_on.set_value();
  CHECK(admitted == 1'024);
  CHECK(is_done.get_future().wait_for(std::chrono::seconds{30}) == std::future_status::ready);
}

} // namespace token_checker_test
