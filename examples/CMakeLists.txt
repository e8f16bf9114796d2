# SPDX-License-Identifier: BSD-3-Clause
# Each folder is a program of its own (README.md). To build them with an installed troupe: cmake -S examples -B build
cmake_minimum_required(VERSION 3.25)
project(troupe_examples LANGUAGES CXX)
if(NOT TARGET troupe::node)
  find_package(troupe REQUIRED)
endif()

add_custom_target(examples_built)
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/main.cpp)
foreach(source ${sources})
  get_filename_component(folder ${source} DIRECTORY)
  get_filename_component(name ${folder} NAME)
  add_executable(${name} ${source})
  target_link_libraries(${name} PRIVATE troupe::node)
  add_dependencies(examples_built ${name})
endforeach()
add_subdirectory(protocol_under_faults)
