# SPDX-License-Identifier: BSD-3-Clause
# A project outside of this repository: it uses an installed troupe, with -DTROUPE_SOURCE=FOLDER a checkout, or with
# -DTROUPE_GIT=URL a repository.
cmake_minimum_required(VERSION 4.4)
project(outside LANGUAGES CXX)
include_directories(own) # which troupe inherits if it is built here
if(TROUPE_SOURCE)
  add_subdirectory(${TROUPE_SOURCE} troupe)
elseif(TROUPE_GIT)
  include(FetchContent)
  FetchContent_Declare(troupe GIT_REPOSITORY ${TROUPE_GIT} GIT_TAG main)
  FetchContent_MakeAvailable(troupe)
else()
  find_package(troupe 0.1 REQUIRED)
endif()
add_executable(outside main.cpp own_headers.cpp)
target_link_libraries(outside PRIVATE troupe::node)
add_executable(outside_test main_test.cpp)
target_link_libraries(outside_test PRIVATE troupe::test)
get_filename_component(bank ../../examples/bank ABSOLUTE)
add_subdirectory(${bank} bank EXCLUDE_FROM_ALL)
add_executable(only_topics EXCLUDE_FROM_ALL ../durable/only_topics.cpp)
troupe_schema(only_topics ${bank}/bank.fbs)
target_link_libraries(only_topics PRIVATE troupe::durable_main troupe::pubsub ${ALSO_LINK})
