// SPDX-License-Identifier: BSD-3-Clause
// Tells one build of a program from another by the ids that the linker has put into the program and its
// libraries.
#include "actors/durable/api/kind.hpp"

#include <algorithm>
#include <cstring>
#include <link.h>
#include <span>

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

/// An object without an id counts with its code and its constants, which takes longer.
int add_loaded_object(dl_phdr_info* object, std::size_t, void* sum) {
  if (std::string_view{object->dlpi_name}.starts_with("linux-vdso")) // This object changes with the kernel.
    return 0;
  const std::span segments{object->dlpi_phdr, object->dlpi_phnum};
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
      *static_cast<std::uint64_t*>(sum) += std::hash<std::string_view>{}(content(each));
  return 0;
}

} // namespace

std::uint64_t this_build() {
  static const auto build = [] {
    std::uint64_t sum = 0;
    ::dl_iterate_phdr(add_loaded_object, &sum);
    return sum | 1U;
  }();
  return build;
}

} // namespace troupe::durable
