// SPDX-License-Identifier: BSD-3-Clause
// A shard with an actor that runs the scripts of a test on its collections.
#pragma once

#include "tests/unit/actors/durable/shard/running_shard.hpp"

namespace collections_fixture {

using namespace shard_fixture;

inline constexpr stored_map<std::string, NoteT> notes{"notes"};
inline constexpr stored_log<NoteT> diary{"diary", {.keep = 100}};
using script = std::function<void(turn&)>;
inline std::vector<script> scripts;

/// Counts its turns, and runs the script with the note's number.
struct keeper {
  static constexpr auto kind = "adder";
  using takes = messages<NoteT>;
  using keeps = collections<notes, diary>;
  NoteT state;

  NoteT on(const NoteT& note, turn& current) {
    ++state.number;
    scripts.at(static_cast<std::size_t>(note.number))(current);
    return state;
  }
};

inline NoteT doing(script work) {
  scripts.push_back(std::move(work));
  return {"", std::ssize(scripts) - 1};
}

inline script filling(int from, int until, std::size_t size = 0) {
  return [=](turn& current) {
    for (int i = from; i < until; ++i)
      current[notes].put(std::to_string(i), {std::string(size, 'x'), i});
  };
}

inline script reading(int key) {
  return [key](turn& current) {
    if (current[notes].get(std::to_string(key)).value().number != key)
      throw refused{"wrong entry"};
  };
}

/// The actor "a" is loaded, and has had two turns. Its entries "0" to "99" are only in the store.
struct cold_shard {
  cold_shard() {
    REQUIRE(run(filling(0, 100)));
    one.grant();
    REQUIRE(run([](turn&) {}));
    one.turns = 0;
  }
  void begin(script work) { one.call(attempt_of(++calls, letter_with(doing(std::move(work))))); }
  call_outcome run(script work) {
    begin(std::move(work));
    one.settle();
    return one.answer();
  }
  void deliver(std::uint64_t serial, const std::string& key, script work) {
    one.feed(transfer{
      1, 0, {{serial, std::make_shared<const letter>(letter_with(doing(std::move(work)), {"adder", key}))}}});
  }
  std::size_t stored() const { return disk.scan({"e", "h", SIZE_MAX}).records.size(); }

  stored_shard disk;
  running_shard one{disk, 1, 0s, kinds<keeper>};
  std::uint64_t calls = 0;
};

} // namespace collections_fixture
