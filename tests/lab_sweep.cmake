# SPDX-License-Identifier: BSD-3-Clause
# The fixed part of the laboratory's work: every shipped scenario with 50 seeds, at least 2,000 schedules. Scenarios that
# are expected to fail must do so.
file(GLOB scenarios CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/tools/lab/scenarios/*.toml)
add_test(NAME "lab: every scenario holds for 50 seeds"
  COMMAND troupe lab sweep ${scenarios} --seeds 1..50 --jobs 2 --out ${CMAKE_BINARY_DIR}/lab-failures)
set_tests_properties("lab: every scenario holds for 50 seeds" PROPERTIES LABELS lab TIMEOUT 900 PROCESSORS 2)

# Those in the folder `long` take minutes.
file(GLOB long_scenarios CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/tools/lab/scenarios/long/*.toml)
add_test(NAME "lab: every long scenario holds"
  COMMAND troupe lab sweep ${long_scenarios} --seeds 1..2 --jobs 2 --out ${CMAKE_BINARY_DIR}/lab-failures)
set_tests_properties("lab: every long scenario holds" PROPERTIES LABELS lab TIMEOUT 900 PROCESSORS 2)

# On worker processes, in real time.
file(GLOB process_scenarios CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/tools/lab/scenarios/cluster/*.toml)
foreach(scenario ${process_scenarios})
  get_filename_component(name ${scenario} NAME_WE)
  add_test(NAME "lab: ${name} holds on worker processes"
    COMMAND troupe lab run ${scenario} --mode cluster --out ${CMAKE_BINARY_DIR}/lab-failures)
  set_tests_properties("lab: ${name} holds on worker processes" PROPERTIES LABELS lab TIMEOUT 120 PROCESSORS 2)
endforeach()

# The long ones take too much time for CTest.
file(GLOB long_process_scenarios CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/tools/lab/scenarios/long/cluster/*.toml)
set(long_runs)
foreach(scenario ${long_process_scenarios})
  list(APPEND long_runs COMMAND troupe lab run ${scenario} --mode cluster --out ${CMAKE_BINARY_DIR}/cluster-sweep)
endforeach()
add_custom_target(cluster_sweep ${long_runs} USES_TERMINAL)
