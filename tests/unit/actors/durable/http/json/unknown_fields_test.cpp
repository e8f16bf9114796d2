// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/http/json/unknown_fields.hpp"

#include "actors/durable/api/message.hpp"
#include "actors/durable/http/json/table_json.hpp"
#include "messages/types/bytes.hpp"
#include "probe_generated.h"

#include <catch2/catch.hpp>

namespace unknown_fields_test {

using namespace troupe::durable;

std::string everything(std::string_view json) {
  return table_from_text(find_table("probe.Everything").value(), json).value();
}

TEST_CASE("unknown fields: only a value counts, not a field that a later schema leaves at its default",
          "[unit][durable]") {
  CHECK(has_unknown_field("probe.Note", codec<probe::ExtendedT>::pack({"a", 1, 2})));
  CHECK_FALSE(has_unknown_field("probe.Note", codec<probe::ExtendedT>::pack({"a", 1, 0})));
  CHECK_FALSE(has_unknown_field("probe.Retired", codec<probe::NoteT>::pack({"a", 1})));
  CHECK_FALSE(has_unknown_field("probe.Missing", codec<probe::NoteT>::pack({"a", 1})));
}

TEST_CASE("unknown fields: they are found in nested tables, vectors and unions", "[unit][durable]") {
  const auto place = GENERATE(as<std::string>{}, "table", "vector", "union");
  const auto more = GENERATE(0, 2);
  flatbuffers::FlatBufferBuilder out;
  const flatbuffers::Offset<probe::Note> note{probe::CreateExtendedDirect(out, "a", 1, more).o};
  probe::EverythingBuilder inner{out};
  if (place == "union") {
    inner.add_payload_type(probe::Payload::Note);
    inner.add_payload(note.Union());
  } else {
    inner.add_note(note);
  }
  auto root = inner.Finish();
  if (place == "vector") {
    const auto children = out.CreateVector(&root, 1);
    probe::EverythingBuilder outer{out};
    outer.add_children(children);
    root = outer.Finish();
  }
  out.Finish(root);
  CHECK(has_unknown_field("probe.Everything", troupe::as_text({out.GetBufferPointer(), out.GetSize()})) ==
        (more != 0));
}

TEST_CASE("unknown fields: bytes that are cut short have none", "[unit][durable]") {
  const auto whole = everything(R"({"children":[{"note":{"text":"t"}}],"payload_type":"Job","payload":{}})");
  for (std::size_t size = 0; size <= whole.size(); ++size)
    REQUIRE_FALSE(has_unknown_field("probe.Everything", whole.substr(0, size)));
}

} // namespace unknown_fields_test
