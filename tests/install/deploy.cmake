# SPDX-License-Identifier: BSD-3-Clause
# For tests/CMakeLists.txt. The CMakeLists.txt of this folder is a project outside of troupe.
add_test(NAME "install: the files for production start rooms"
  COMMAND ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/tests/with_clients.py ${CMAKE_CURRENT_LIST_DIR}/deploy_test.py $<TARGET_FILE:rooms>)
set_tests_properties("install: the files for production start rooms" PROPERTIES LABELS install TIMEOUT 240)
