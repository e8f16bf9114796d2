# SPDX-License-Identifier: BSD-3-Clause
# Precompiled headers for the unity builds (docs/decisions/0022-build-time.md). A build without unity has none, so that it
# finds missing includes.
set(troupe_plain_headers <tools/cmake/library_templates.hpp>
  <algorithm> <array> <atomic> <charconv> <chrono> <deque> <filesystem> <fstream> <functional> <map> <memory> <mutex>
  <optional> <set> <span> <variant> <vector> <fmt/format.h> <flatbuffers/flatbuffers.h> <tl/expected.hpp>)
set(troupe_actor_headers ${troupe_plain_headers}
  <future> <iostream> <sstream> <thread> <boost/json.hpp> <caf/actor_system_config.hpp> <caf/scoped_actor.hpp>
  <actors/peer/lane_sink_interface.hpp> <actors/runtime/service_interface.hpp> <actors/runtime/shell/shell.hpp>)
# The same for code that is compiled without optimisation; the compiler cannot share them.
set(troupe_unoptimised_headers ${troupe_actor_headers} <node/node.hpp>)

# troupe_precompile(plain|actor|unoptimised <target>...): the targets use that set of headers. `unoptimised` is for tests
# that take longer to compile than to run.
function(troupe_precompile kind)
  if(kind STREQUAL unoptimised)
    set(options -O0)
  endif()
  # The compiler refuses precompiled headers if a macro that they look at has changed.
  set(macros $<TARGET_PROPERTY:Boost::json,INTERFACE_COMPILE_DEFINITIONS>)
  set(owner troupe_${kind}_headers)
  if(CMAKE_UNITY_BUILD AND NOT TARGET ${owner})
    file(CONFIGURE OUTPUT ${troupe_BINARY_DIR}/${owner}.cpp CONTENT "")
    add_library(${owner} OBJECT ${troupe_BINARY_DIR}/${owner}.cpp)
    set_target_properties(${owner} PROPERTIES UNITY_BUILD OFF)
    target_link_libraries(${owner} PRIVATE troupe_interface)
    target_compile_options(${owner} PRIVATE ${options})
    target_compile_definitions(${owner} PRIVATE ${macros})
    target_precompile_headers(${owner} PRIVATE ${${owner}})
    if(CCACHE_PROGRAM AND troupe_IS_TOP_LEVEL)
      set(stale ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${owner}.dir/cmake_pch.hxx.gch)
      set_target_properties(${owner} PROPERTIES CXX_COMPILER_LAUNCHER
        "sh;${troupe_SOURCE_DIR}/tools/cmake/without_stale_header;${stale};${CMAKE_CXX_COMPILER_LAUNCHER}")
    endif()
  endif()
  foreach(target ${ARGN})
    target_compile_options(${target} PRIVATE ${options})
    if(TARGET ${owner})
      target_precompile_headers(${target} REUSE_FROM ${owner})
      target_compile_definitions(${target} PRIVATE ${macros})
      # Programs get the flag of libraries, as the headers have it. The second flag lets ccache skip the headers.
      target_compile_options(${target} PRIVATE -fPIC $<$<CXX_COMPILER_ID:GNU>:-fpch-preprocess>)
    endif()
  endforeach()
endfunction()
