// SPDX-License-Identifier: BSD-3-Clause
// The role that uses signatures from another network. They are valid there but not here, and
// usually name the other group.
#include "tests/unit/tools/lab/services/agreement/role/role_table.hpp"

#include "actors/agreement/broadcast/certificate_check.hpp"

#include <catch2/catch.hpp>

namespace other_network_test {

using namespace troupe;
using namespace troupe::lab;

TEST_CASE("other-network: its certificates are valid only in the other network", "[unit][lab][role]") {
  role_table at{"other-network", 4, 4};
  std::size_t shown = 0;
  for (const auto& [to, what] : only<brb::certificate_packet>(at.said_after(100))) {
    ++shown;
    const auto& proof = *what.what;
    CHECK(to != role_table::id(0));
    CHECK(proof.header.source != role_table::id(0));
    CHECK(proof.header.sequence == 1);
    REQUIRE(proof.seals.size() == 3);
    for (std::size_t signer = 0; signer < 3; ++signer) {
      const auto& by = proof.seals[signer];
      CHECK(at.options.keys.verify(role_table::id(signer),
                                   brb::echo_digest("elsewhere", proof.gen, proof.header), by));
      CHECK_FALSE(at.options.keys.verify(role_table::id(signer),
                                         brb::echo_digest(at.network, proof.gen, proof.header), by));
    }
    CHECK_FALSE(at.options.keys.verify(proof.header.source, brb::header_digest(at.network, proof.header),
                                       proof.header_seal));
  }
  CHECK(shown > 0);
}

TEST_CASE("other-network: few certificates name our group, and they are for the next slot",
          "[unit][lab][role]") {
  role_table at{"other-network", 4, 4};
  at.tell(1, at.certificate(1, 1, "a", {1, 2, 3}));
  at.said();
  std::size_t ours = 0;
  std::size_t theirs = 0;
  for (const auto& [to, what] : only<brb::certificate_packet>(at.said_after(400))) {
    const auto& header = what.what->header;
    ++(header.group == at.group ? ours : theirs);
    CHECK(header.sequence == (header.source == role_table::id(1) ? 2 : 1));
  }
  CHECK(theirs == 40 * 3 * 3);
  CHECK(ours == 10 * 3);
}

} // namespace other_network_test
