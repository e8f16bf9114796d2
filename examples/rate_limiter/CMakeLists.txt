# SPDX-License-Identifier: BSD-3-Clause
cmake_minimum_required(VERSION 4.4)
project(rate_limiter LANGUAGES CXX)
if(NOT TARGET troupe::durable_main)
  find_package(troupe REQUIRED)
endif()
add_executable(rate_limiter rate_limiter.cpp)
troupe_schema(rate_limiter rate_limiter.fbs)
target_link_libraries(rate_limiter PRIVATE troupe::durable_main)
