# SPDX-License-Identifier: BSD-3-Clause
# The layers, and who may include whom, are in docs/internals/architecture.md. TroupeParts.cmake says how they become libraries.
cmake_minimum_required(VERSION 4.4)
if(TROUPE_FUZZ)
  find_program(CMAKE_CXX_COMPILER NAMES clang++-22 clang++ REQUIRED)
endif()
project(troupe VERSION 0.5.0 LANGUAGES CXX DESCRIPTION "Actor-model distributed runtime")

list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/tools/cmake)
include(TroupeSettings)
include(TroupeDependencies)
include(TroupeHeaders)
include(TroupePrecompiled)
include(TroupeParts)
include(TroupeSchema)

add_subdirectory(messages)
add_subdirectory(transport)
add_subdirectory(actors)
add_subdirectory(node)
add_subdirectory(tools)

if(PROJECT_IS_TOP_LEVEL)
  include(TroupeInstall)
endif()

enable_testing()
if(PROJECT_IS_TOP_LEVEL OR TROUPE_TESTS)
  add_subdirectory(examples)
endif()
add_subdirectory(tests)
