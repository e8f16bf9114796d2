# SPDX-License-Identifier: BSD-3-Clause
# A protocol of your own, tested on simulated nodes while these fail: docs/guides/testing.md.
cmake_minimum_required(VERSION 4.4)
project(protocol_under_faults LANGUAGES CXX)
if(NOT TARGET troupe::test)
  find_package(troupe REQUIRED)
endif()
enable_testing()
add_executable(high_score_test high_score_test.cpp)
target_link_libraries(high_score_test PRIVATE troupe::test)
add_test(NAME "example: a protocol holds under faults" COMMAND high_score_test)
set_tests_properties("example: a protocol holds under faults" PROPERTIES LABELS sim TIMEOUT 240)
