# SPDX-License-Identifier: BSD-3-Clause
# CAF with ThreadSanitizer (../build_caf). It takes the installed headers, so it fits programs that are compiled with them.
cmake_minimum_required(VERSION 4.4)
project(caf_with_sanitizer LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 14)
add_compile_options(-fsanitize=thread -Og -g1 -w)
add_link_options(-fsanitize=thread)
foreach(part core io)
  file(GLOB_RECURSE sources ${CAF_SOURCE}/libcaf_${part}/src/*.cpp)
  add_library(caf_${part} SHARED ${sources})
  target_precompile_headers(caf_${part} PRIVATE <limits> <caf/actor_system.hpp> <caf/scheduled_actor.hpp>)
endforeach()
target_link_libraries(caf_io PRIVATE caf_core)
