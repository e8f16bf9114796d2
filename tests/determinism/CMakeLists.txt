# SPDX-License-Identifier: BSD-3-Clause
# One seed, one trace: in three processes of different surroundings, and in builds by g++ and clang.
find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
set(same_hash ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/same_hash.py ${CMAKE_SOURCE_DIR}/tools/lab/scenarios)

add_test(NAME "determinism: three processes give one hash" COMMAND ${same_hash} $<TARGET_FILE:troupe>)
set_tests_properties("determinism: three processes give one hash" PROPERTIES LABELS determinism TIMEOUT 600
  PROCESSORS ${whole_core} COST 100)

find_program(TROUPE_OTHER_COMPILER NAMES clang++-22 clang++)
set(other ${CMAKE_BINARY_DIR}/other-compiler)
if(TROUPE_OTHER_COMPILER AND NOT CMAKE_CXX_COMPILER_ID MATCHES Clang)
  add_test(NAME "determinism: build with the other compiler"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/build_other ${CMAKE_SOURCE_DIR} ${other} ${TROUPE_OTHER_COMPILER})
  add_test(NAME "determinism: two compilers give one hash" COMMAND ${same_hash} $<TARGET_FILE:troupe> ${other}/bin/troupe)
  set_tests_properties("determinism: build with the other compiler" PROPERTIES LABELS "determinism;full" TIMEOUT 3600
    RUN_SERIAL ON FIXTURES_SETUP other_compiler)
  set_tests_properties("determinism: two compilers give one hash" PROPERTIES LABELS "determinism;full" TIMEOUT 600
    PROCESSORS ${whole_core} FIXTURES_REQUIRED other_compiler SKIP_RETURN_CODE 77)
else()
  add_test(NAME "determinism: two compilers give one hash"
    COMMAND ${CMAKE_COMMAND} -E echo "no second compiler found: install clang to compare")
  set_tests_properties("determinism: two compilers give one hash" PROPERTIES LABELS "determinism;full"
    SKIP_REGULAR_EXPRESSION "no second compiler")
endif()
