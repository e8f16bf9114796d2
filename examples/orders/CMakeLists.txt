# SPDX-License-Identifier: BSD-3-Clause
cmake_minimum_required(VERSION 4.4)
project(orders LANGUAGES CXX)
if(NOT TARGET troupe::durable_main)
  find_package(troupe REQUIRED)
endif()
add_executable(orders orders.cpp)
troupe_schema(orders orders.fbs)
target_link_libraries(orders PRIVATE troupe::durable_main)
