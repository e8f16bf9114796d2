# SPDX-License-Identifier: BSD-3-Clause
find_package(troupe REQUIRED)
cmake_path(GET CMAKE_CURRENT_BINARY_DIR FILENAME name)
add_executable(${name} ../../main_test.cpp)
target_link_libraries(${name} PRIVATE troupe::test)
