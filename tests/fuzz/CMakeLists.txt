# SPDX-License-Identifier: BSD-3-Clause
# One target per file NAME_fuzz.cpp. With TROUPE_FUZZ it is a libFuzzer binary. Otherwise all targets are linked into the one
# program fuzz_replays, which feeds a target the files of corpus/NAME; that is how CTest runs them.
file(GLOB targets CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_fuzz.cpp)
if(TROUPE_FUZZ)
  foreach(source ${targets})
    get_filename_component(name ${source} NAME_WE)
    add_executable(${name} ${source})
    target_link_options(${name} PRIVATE -fsanitize=fuzzer,address,undefined)
    if(name MATCHES "^(mplex|noise|quic|relay|socket_session|web_token)_fuzz$") # these build much sooner without the upper layers
      target_link_libraries(${name} PRIVATE troupe_peers)
    else()
      target_link_libraries(${name} PRIVATE troupe_tools)
    endif()
  endforeach()
  troupe_schema(table_json_fuzz ../support/probe.fbs)
  return()
endif()

add_executable(fuzz_replays replay.cpp)
target_link_libraries(fuzz_replays PRIVATE troupe_tools)
set_target_properties(fuzz_replays PROPERTIES UNITY_BUILD OFF)
troupe_precompile(unoptimised fuzz_replays)
troupe_schema(fuzz_replays ../support/probe.fbs)
# A unity build compiles the targets as one unit. They use the same names for different things, so each gets a namespace, and its headers
# come before that. libFuzzer also wants the same name for the function of each target.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${targets})
set(units)
foreach(source ${targets})
  get_filename_component(name ${source} NAME_WE)
  string(REGEX REPLACE "_fuzz$" "" subject ${name})
  file(STRINGS ${source} headers REGEX "^#include ")
  list(JOIN headers "\n" headers)
  string(CONFIGURE [[
@headers@
bool add_fuzz_target(const char*, int (*)(const std::uint8_t*, std::size_t));
namespace @name@ {
#define LLVMFuzzerTestOneInput fuzz_@subject@
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t*, std::size_t);
#include "@source@"
const bool is_added = add_fuzz_target("@subject@", LLVMFuzzerTestOneInput);
#undef LLVMFuzzerTestOneInput
}
]] wrapped @ONLY)
  set(unit ${name})
  if(CMAKE_UNITY_BUILD)
    set(unit all_targets)
  endif()
  list(APPEND units ${unit})
  string(APPEND text_of_${unit} "${wrapped}")
  add_test(NAME "fuzz: ${subject} corpus" COMMAND fuzz_replays ${subject} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${subject})
  set_tests_properties("fuzz: ${subject} corpus" PROPERTIES LABELS fuzz TIMEOUT 60)
endforeach()
list(REMOVE_DUPLICATES units)
foreach(unit ${units})
  file(CONFIGURE OUTPUT ${unit}.cpp CONTENT "${text_of_${unit}}" @ONLY)
  target_sources(fuzz_replays PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/${unit}.cpp)
endforeach()
