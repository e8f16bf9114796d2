# SPDX-License-Identifier: BSD-3-Clause
cmake_minimum_required(VERSION 4.4)
project(bank LANGUAGES CXX)
if(NOT TARGET troupe::durable_main)
  find_package(troupe REQUIRED)
endif()
add_executable(bank bank.cpp)
troupe_schema(bank bank.fbs)
target_link_libraries(bank PRIVATE troupe::durable_main)
