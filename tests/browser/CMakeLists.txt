# SPDX-License-Identifier: BSD-3-Clause
# The web page in Chromium, with a fake node. Where there is no Chromium it is skipped, or fails with CI=true.
add_test(NAME "browser: the page of a node" COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/page_test.py)
set_tests_properties("browser: the page of a node" PROPERTIES LABELS browser TIMEOUT 600 SKIP_RETURN_CODE 77)

add_test(NAME "browser: durable actors" COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/durable_test.py)
set_tests_properties("browser: durable actors" PROPERTIES LABELS browser TIMEOUT 600 SKIP_RETURN_CODE 77
  ENVIRONMENT BANK=$<TARGET_FILE:bank>)

add_test(NAME "browser: tables, collections and messages of durable actors"
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/durable_actor_test.py)
set_tests_properties("browser: tables, collections and messages of durable actors" PROPERTIES LABELS browser TIMEOUT 600
  SKIP_RETURN_CODE 77 ENVIRONMENT ROOMS=$<TARGET_FILE:rooms>)

add_test(NAME "browser: flows" COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/durable_flows_test.py)
set_tests_properties("browser: flows" PROPERTIES LABELS browser TIMEOUT 600 SKIP_RETURN_CODE 77
  ENVIRONMENT SHOP=$<TARGET_FILE:shop>)

add_test(NAME "browser: the chat, and troupe.js" COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/rooms_test.py)
set_tests_properties("browser: the chat, and troupe.js" PROPERTIES LABELS browser TIMEOUT 600 SKIP_RETURN_CODE 77
  ENVIRONMENT PROGRAMS=$<TARGET_FILE_DIR:rooms>)

add_test(NAME "browser: the values, readers and types of troupe.js"
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/module_test.py)
set_tests_properties("browser: the values, readers and types of troupe.js" PROPERTIES LABELS browser TIMEOUT 600
  SKIP_RETURN_CODE 77 ENVIRONMENT PROGRAMS=$<TARGET_FILE_DIR:rooms>)

add_test(NAME "browser: results of the laboratory"
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lab_test.py $<TARGET_FILE_DIR:planted>)
set_tests_properties("browser: results of the laboratory" PROPERTIES LABELS browser TIMEOUT 600 SKIP_RETURN_CODE 77)
add_test(NAME "browser: folders" COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/folders_test.py)
set_tests_properties("browser: folders" PROPERTIES LABELS browser TIMEOUT 600 SKIP_RETURN_CODE 77)

add_test(NAME "browser: insurance" COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/insurance_test.py)
set_tests_properties("browser: insurance" PROPERTIES LABELS browser TIMEOUT 600 SKIP_RETURN_CODE 77)

add_test(NAME "browser: the voting group"
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/group_test.py $<TARGET_FILE:troupe>)
set_tests_properties("browser: the voting group" PROPERTIES LABELS browser TIMEOUT 600 SKIP_RETURN_CODE 77)

add_test(NAME "browser: snapshots" COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/snapshots_test.py)
set_tests_properties("browser: snapshots" PROPERTIES LABELS browser TIMEOUT 600 SKIP_RETURN_CODE 77)

add_test(NAME "browser: a trace of many processes" COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/trace_test.py)
set_tests_properties("browser: a trace of many processes" PROPERTIES LABELS browser TIMEOUT 600 SKIP_RETURN_CODE 77)

add_test(NAME "browser: a skip is a failure in CI"
  COMMAND ${CMAKE_COMMAND} -DPYTHON=${Python3_EXECUTABLE} -P ${CMAKE_CURRENT_SOURCE_DIR}/without_chromium.cmake)
set_tests_properties("browser: a skip is a failure in CI" PROPERTIES LABELS browser TIMEOUT 60)
