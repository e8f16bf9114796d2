# SPDX-License-Identifier: BSD-3-Clause
cmake_minimum_required(VERSION 4.4)
project(shop LANGUAGES CXX)
if(NOT TARGET troupe::durable_main)
  find_package(troupe REQUIRED)
endif()
add_executable(shop shop.cpp)
troupe_schema(shop shop.fbs)
target_link_libraries(shop PRIVATE troupe::durable_main)
