// SPDX-License-Identifier: BSD-3-Clause
// Values and collections that numbers stand for, for the tests of the value store.
#pragma once

#include "actors/store/segments/value_store.hpp"

#include <catch2/catch.hpp>

namespace troupe::test::numbered_values {

using store::value_store;

inline digest id(std::uint64_t number) {
  return sha256(as_bytes(std::to_string(number)));
}

/// The content that a key stands for.
inline std::string text_of(std::uint64_t number) {
  return std::string(500 + number % 700, static_cast<char>('a' + number % 26)) + std::to_string(number);
}

inline expected<void, store::store_errc> put(value_store& to, std::uint64_t collection, std::uint32_t number,
                                             const std::vector<std::uint64_t>& values,
                                             store::writer by = store::writer::peer) {
  std::vector<std::string> texts;
  for (const auto one : values)
    texts.push_back(text_of(one));
  std::vector<value_store::value> all;
  for (std::size_t i = 0; i < values.size(); ++i)
    all.push_back({id(values[i]), as_bytes(texts[i])});
  return to.put(id(collection), number, as_bytes("about " + std::to_string(number)), all, by);
}

/// Each part has all its values, with the right content, and no invariant is broken.
inline std::size_t check_all(value_store& of) {
  REQUIRE_THAT(of.broken_invariant(), Catch::Equals(""));
  std::size_t parts = 0;
  std::uint64_t used = 0;
  std::set<digest> seen;
  for (std::uint64_t collection = 0; collection < 20; ++collection) {
    const auto numbers = of.parts_of(id(collection)).value();
    for (const auto number : numbers) {
      ++parts;
      const auto found = of.part(id(collection), number).value();
      REQUIRE(found);
      const auto& part = *found;
      REQUIRE(as_text(part.about) == "about " + std::to_string(number));
      for (const auto& entry : part.entries) {
        const auto read = of.read(entry.key, 0, 10'000).value();
        REQUIRE(read);
        const auto& data = *read;
        std::uint64_t value = 0;
        while (id(value) != entry.key)
          ++value;
        REQUIRE(as_text(data) == text_of(value));
        if (seen.insert(entry.key).second)
          used += data.size();
      }
    }
  }
  REQUIRE(of.used() == used);
  return parts;
}

} // namespace troupe::test::numbered_values
