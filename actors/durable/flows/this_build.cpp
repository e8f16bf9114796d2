// SPDX-License-Identifier: BSD-3-Clause
// Tells one build of a program from another by the ids that the linker has put into its files.
#include "actors/durable/api/kind.hpp"

#include <algorithm>
#include <cstring>
#include <link.h>
#include <span>
#include <utility>

namespace troupe::durable {
namespace {

bool has_build_id(std::string_view notes, std::size_t alignment) {
  const auto padded = [&](std::size_t size) { return (size + alignment - 1) / alignment * alignment; };
  for (ElfW(Nhdr) note{}; notes.size() >= sizeof note;) {
    std::memcpy(&note, notes.data(), sizeof note);
    if (note.n_type == NT_GNU_BUILD_ID)
      return true;
    notes.remove_prefix(std::min(notes.size(), padded(sizeof note + note.n_namesz) + padded(note.n_descsz)));
  }
  return false;
}

struct build_search {
  std::uintptr_t code;
  std::uint64_t sum = 0;
  bool is_program = true; // The program comes before its libraries.
};

/// An object without an id counts with its code and its constants, which takes longer.
int add_loaded_object(dl_phdr_info* object, std::size_t, void* data) {
  auto& search = *static_cast<build_search*>(data);
  const std::span segments{object->dlpi_phdr, object->dlpi_phnum};
  const auto has_code = [&](const auto& each) {
    return each.p_type == PT_LOAD && search.code - (object->dlpi_addr + each.p_vaddr) < each.p_memsz;
  };
  if (!std::exchange(search.is_program, false) && std::ranges::none_of(segments, has_code))
    return 0;
  const auto content = [&](const ElfW(Phdr) & segment) {
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the loader gives addresses as numbers
    return std::string_view{reinterpret_cast<const char*>(object->dlpi_addr + segment.p_vaddr),
                            segment.p_filesz};
  };
  const bool has_id = std::ranges::any_of(segments, [&](const auto& each) {
    return each.p_type == PT_NOTE && has_build_id(content(each), std::max<std::size_t>(each.p_align, 4));
  });
  for (const auto& each : segments)
    if (has_id ? each.p_type == PT_NOTE : each.p_type == PT_LOAD && (each.p_flags & (PF_R | PF_W)) == PF_R)
      search.sum += std::hash<std::string_view>{}(content(each));
  return 0;
}

} // namespace

std::uint64_t this_build(const void* code) {
  build_search search{reinterpret_cast<std::uintptr_t>(code)};
  ::dl_iterate_phdr(add_loaded_object, &search);
  return search.sum | 1U;
}

} // namespace troupe::durable
