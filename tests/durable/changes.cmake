# SPDX-License-Identifier: BSD-3-Clause
# Changes of schemas, and `durable check`. The CMakeLists.txt of this folder includes this file.
troupe_schema(unit_tests changes.fbs)

add_executable(releases releases.cpp)
troupe_schema(releases changes.fbs)
target_link_libraries(releases PRIVATE troupe::durable_main)
troupe_precompile(unoptimised releases)
add_dependencies(system_tests releases)

durable_test("no change of a program loses data" releases_test.py $<TARGET_FILE_DIR:releases>)
if(NOT TROUPE_SANITIZE) # these link nothing of troupe
  durable_test("a build has the current schemas" schema_build_test.py ${CMAKE_COMMAND} ${CMAKE_CXX_COMPILER})
  durable_test("the build explains mistakes in flows" flow_mistakes_test.py ${CMAKE_COMMAND} ${CMAKE_CXX_COMPILER}
    "$<TARGET_PROPERTY:shop,INCLUDE_DIRECTORIES>")
endif()

durable_test("the operator's API has TLS and three tokens" operator_access_test.py $<TARGET_FILE_DIR:shop>)
