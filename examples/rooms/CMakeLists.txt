# SPDX-License-Identifier: BSD-3-Clause
cmake_minimum_required(VERSION 4.4)
project(rooms LANGUAGES CXX)
if(NOT TARGET troupe::durable_main)
  find_package(troupe REQUIRED)
endif()
add_executable(rooms rooms.cpp)
troupe_schema(rooms rooms.fbs)
target_link_libraries(rooms PRIVATE troupe::durable_main)
