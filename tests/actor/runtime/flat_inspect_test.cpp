// SPDX-License-Identifier: BSD-3-Clause
// No bytes from another process may cause a crash or fill the memory. Uses CAF's own serialisers with valid,
// cut and changed bytes and with false lengths.
#include "actors/runtime/shell/flat_inspect.hpp"

#include "tests/support/stage.hpp"
#include "wire/session_generated.h"

#include <catch2/catch.hpp>

#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>

namespace flat_inspect_actor_test {

using namespace troupe;
using namespace troupe::test;

namespace {

using hello = flat<wire::SessionHello>;

hello sample(std::string_view network = "alpha") {
  flatbuffers::FlatBufferBuilder builder;
  const auto name = builder.CreateString(network.data(), network.size());
  builder.Finish(wire::CreateSessionHello(builder, name, 1, 2, 3, 4, 5));
  return hello::of(builder);
}

std::vector<char> saved(caf::actor_system& system, hello value) {
  std::vector<char> out;
  caf::binary_serializer to{system, out};
  REQUIRE_FALSE(failed(to(value)));
  return out;
}

struct outcome {
  bool good; ///< the deserialiser reported no error
  hello value;
};

outcome loaded(caf::actor_system& system, const std::vector<char>& in) {
  outcome result{false, sample("was there before")};
  caf::binary_deserializer from{system, in};
  result.good = !failed(from(result.value));
  return result;
}

} // namespace

TEST_CASE("flat inspect: saved values can be loaded again", "[actor][runtime]") {
  stage on;
  const auto [good, value] = loaded(on.system(), saved(on.system(), sample()));
  REQUIRE(good);
  REQUIRE(value);
  REQUIRE(value->network_id()->str() == "alpha");
  REQUIRE(value->remote_boot() == 5);
}

TEST_CASE("flat inspect: a null value stays null and replaces the previous one", "[actor][runtime]") {
  stage on;
  const auto [good, value] = loaded(on.system(), saved(on.system(), hello{}));
  REQUIRE(good);
  REQUIRE_FALSE(value);
}

TEST_CASE("flat inspect: data cut off anywhere gives an error and a null value", "[actor][runtime]") {
  stage on;
  const auto whole = saved(on.system(), sample());
  for (std::size_t size = 0; size < whole.size(); ++size) {
    const auto [good, value] =
      loaded(on.system(), {whole.begin(), whole.begin() + static_cast<std::ptrdiff_t>(size)});
    REQUIRE_FALSE(good);
    REQUIRE_FALSE(value);
  }
}

TEST_CASE("flat inspect: a flipped bit is refused or leaves a readable value", "[actor][runtime]") {
  stage on;
  const auto whole = saved(on.system(), sample());
  std::size_t refused = 0;
  for (std::size_t bit = 0; bit < whole.size() * 8; ++bit) {
    auto flipped = whole;
    flipped[bit / 8] = static_cast<char>(flipped[bit / 8] ^ (1 << bit % 8));
    const auto [good, value] = loaded(on.system(), flipped);
    if (!value)
      ++refused;
    else
      REQUIRE(value->network_id()->size() < whole.size());
  }
  REQUIRE(refused > whole.size());
}

TEST_CASE("flat inspect: a length above the limit is refused before memory is allocated",
          "[actor][runtime]") {
  stage on;
  for (const std::uint32_t length : {std::uint32_t{frame_length_max + 1}, 0xffffffffu}) {
    std::vector<char> in;
    caf::binary_serializer to{on.system(), in};
    REQUIRE_FALSE(failed(to(length)));
    in.resize(in.size() + 64);
    hello value;
    caf::binary_deserializer from{on.system(), in};
    REQUIRE(is(from(value), flat_errc::too_long));
    REQUIRE_FALSE(value);
  }
}

} // namespace flat_inspect_actor_test
