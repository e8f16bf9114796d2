# SPDX-License-Identifier: BSD-3-Clause
# A project outside of this repository: it uses an installed troupe, or with -DTROUPE_SOURCE=FOLDER a checkout.
cmake_minimum_required(VERSION 3.25)
project(outside LANGUAGES CXX)
if(TROUPE_SOURCE)
  add_subdirectory(${TROUPE_SOURCE} troupe)
else()
  find_package(troupe 0.1 REQUIRED)
endif()
add_executable(outside main.cpp)
target_link_libraries(outside PRIVATE troupe::node)
add_executable(outside_test main_test.cpp)
target_link_libraries(outside_test PRIVATE troupe::test)
