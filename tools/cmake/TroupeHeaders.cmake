# SPDX-License-Identifier: BSD-3-Clause
# The copy of the headers that other projects get (docs/decisions/0026-guest-in-other-programs.md). In it, the headers include
# each other as <troupe/internal/...>, so a project's own "node/runtime.hpp" is never taken for ours.
if(CMAKE_SCRIPT_MODE_FILE) # the build runs this part, with copy and list
  cmake_minimum_required(VERSION 4.4)
  include(${list})
  file(GLOB_RECURSE stale ${copy}/*.hpp)
  foreach(header target IN ZIP_LISTS headers copies)
    file(READ ${header} text)
    string(REGEX REPLACE "\n#include \"([^\"]+)\"" "\n#include <troupe/internal/\\1>" text "${text}")
    # The project's warnings are not meant for our headers. The line numbers stay.
    string(REPLACE "#pragma once\n\n" "#pragma once\n#pragma GCC system_header\n" text "${text}")
    file(CONFIGURE OUTPUT ${target} CONTENT "@text@" @ONLY) # leaves an unchanged file alone
    list(REMOVE_ITEM stale ${target})
  endforeach()
  if(stale)
    file(REMOVE ${stale})
  endif()
  return()
endif()

set(troupe_header_copy ${PROJECT_BINARY_DIR}/include)
block()
  file(GLOB_RECURSE headers CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}
    include/*.hpp messages/*.hpp transport/*.hpp actors/*.hpp node/*.hpp)
  list(TRANSFORM headers PREPEND troupe/internal/ OUTPUT_VARIABLE copies)
  list(TRANSFORM copies REPLACE "^troupe/internal/include/" "")
  list(TRANSFORM copies PREPEND ${troupe_header_copy}/)
  list(TRANSFORM headers PREPEND ${PROJECT_SOURCE_DIR}/)
  set(list ${PROJECT_BINARY_DIR}/headers.cmake)
  file(CONFIGURE OUTPUT ${list} CONTENT "set(headers [[@headers@]])\nset(copies [[@copies@]])\n" @ONLY)
  set(stamp ${PROJECT_BINARY_DIR}/headers.stamp)
  add_custom_command(OUTPUT ${stamp} BYPRODUCTS ${copies}
    COMMAND ${CMAKE_COMMAND} -Dcopy=${troupe_header_copy} -Dlist=${list} -P ${CMAKE_CURRENT_LIST_FILE}
    COMMAND ${CMAKE_COMMAND} -E touch ${stamp}
    DEPENDS ${headers} ${list} ${CMAKE_CURRENT_LIST_FILE} COMMENT "Copying troupe's headers" VERBATIM)
  add_custom_target(troupe_headers DEPENDS ${stamp})
endblock()

# The include paths, the folder that has node/ and its siblings, and the folder that gets wire/.
if(PROJECT_IS_TOP_LEVEL)
  set(troupe_internal ${PROJECT_SOURCE_DIR})
  set(troupe_generated ${PROJECT_BINARY_DIR}/generated)
  set(troupe_include_paths ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/include)
else()
  # Inside of another project, our own sources use the copy, too. So no file can meet both forms of a header.
  set(troupe_internal ${troupe_header_copy}/troupe/internal)
  set(troupe_generated ${troupe_internal})
  set(troupe_include_paths ${troupe_header_copy} ${troupe_internal} ${PROJECT_SOURCE_DIR})
  # The folders of that project's include_directories() must come after ours. Without SYSTEM, they would come first.
  get_directory_property(troupe_inherited_paths INCLUDE_DIRECTORIES)
  set_property(DIRECTORY PROPERTY INCLUDE_DIRECTORIES "")
  include_directories(AFTER SYSTEM ${troupe_include_paths} ${troupe_inherited_paths})
endif()
