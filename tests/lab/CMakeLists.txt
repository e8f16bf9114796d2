# SPDX-License-Identifier: BSD-3-Clause
# The shipped scenarios hold. Those that are expected to fail must do so.
set(folder ${PROJECT_SOURCE_DIR}/tools/lab/scenarios)
set(failures ${CMAKE_BINARY_DIR}/lab-failures)

file(GLOB scenarios CONFIGURE_DEPENDS ${folder}/*.toml)
add_test(NAME "lab: every scenario holds for the seeds of this commit"
  COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/sweep.py $<TARGET_FILE:troupe> ${failures} ${scenarios})
set_tests_properties("lab: every scenario holds for the seeds of this commit" PROPERTIES LABELS lab TIMEOUT 1200 RUN_SERIAL ON)

add_test(NAME "lab: every scenario holds for 50 seeds" COMMAND troupe lab sweep ${scenarios} --seeds 1..50 --out ${failures})
file(GLOB long_scenarios CONFIGURE_DEPENDS ${folder}/long/*.toml)
add_test(NAME "lab: every long scenario holds" COMMAND troupe lab sweep ${long_scenarios} --seeds 1..2 --out ${failures})
set_tests_properties("lab: every scenario holds for 50 seeds" "lab: every long scenario holds"
  PROPERTIES LABELS "lab;full" TIMEOUT 1800 RUN_SERIAL ON)
add_test(NAME "lab: no honest insurer is guilty in 1,000 runs"
  COMMAND troupe lab sweep ${folder}/insured-crashes.toml --seeds 1..1000 --out ${failures})
set_tests_properties("lab: no honest insurer is guilty in 1,000 runs" PROPERTIES LABELS "lab;full" TIMEOUT 1800 RUN_SERIAL ON)
foreach(name slow-handlers hanging-tasks clock-steps clock-jumps narrow-links slow-links guilty-crashes rollbacks)
  add_test(NAME "lab: durable-${name} holds for 10,000 seeds"
    COMMAND troupe lab sweep ${folder}/durable-${name}.toml --seeds 1..10000 --out ${failures})
  set_tests_properties("lab: durable-${name} holds for 10,000 seeds" PROPERTIES LABELS "lab;full" TIMEOUT 1800 RUN_SERIAL ON)
endforeach()
add_test(NAME "lab: no group is taken over in 10,000 runs"
  COMMAND troupe lab sweep ${folder}/takeover.toml --seeds 1..10000 --out ${failures})
set_tests_properties("lab: no group is taken over in 10,000 runs" PROPERTIES LABELS "lab;full" TIMEOUT 1800 RUN_SERIAL ON)

# On worker processes, in real time.
function(on_workers scenario)
  get_filename_component(name ${scenario} NAME_WE)
  add_test(NAME "lab: ${name} holds on worker processes" COMMAND troupe lab run ${scenario} --mode cluster --out ${failures})
  set_tests_properties("lab: ${name} holds on worker processes" PROPERTIES PROCESSORS ${whole_core} ${ARGN})
endfunction()
file(GLOB process_scenarios CONFIGURE_DEPENDS ${folder}/cluster/*.toml)
foreach(scenario ${process_scenarios})
  on_workers(${scenario} LABELS lab TIMEOUT 120)
endforeach()
file(GLOB long_process_scenarios CONFIGURE_DEPENDS ${folder}/long/cluster/*.toml)
set(long_runs)
foreach(scenario ${long_process_scenarios})
  on_workers(${scenario} LABELS full TIMEOUT 3600)
  list(APPEND long_runs COMMAND troupe lab run ${scenario} --mode cluster --out ${CMAKE_BINARY_DIR}/cluster-sweep)
endforeach()
add_custom_target(cluster_sweep ${long_runs} USES_TERMINAL)

# Branches (docs/guides/explain.md), in a user's program with planted bugs.
add_executable(planted planted/planted.cpp)
troupe_schema(planted planted/planted.fbs)
target_link_libraries(planted PRIVATE troupe::main)
troupe_precompile(unoptimised planted)
foreach(part Causes Commands Soundness Exploring Targets)
  add_test(NAME "lab: branches: ${part}"
    COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/branches_test.py $<TARGET_FILE_DIR:planted> ${part})
  set_tests_properties("lab: branches: ${part}" PROPERTIES LABELS lab TIMEOUT 300 PROCESSORS ${whole_core})
endforeach()
set_tests_properties("lab: branches: Targets" PROPERTIES LABELS "lab;full" TIMEOUT 3600 RUN_SERIAL ON)

# The workload "calls", in a user's program with careless handlers.
add_executable(careless careless/careless.cpp)
troupe_schema(careless careless/careless.fbs)
target_link_libraries(careless PRIVATE troupe::durable_main)
troupe_precompile(unoptimised careless)
foreach(part Random Crashes Answers Workers Links Clocks)
  add_test(NAME "lab: calls: ${part}" COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/calls_test.py $<TARGET_FILE:careless> ${part})
  set_tests_properties("lab: calls: ${part}" PROPERTIES LABELS lab TIMEOUT 300 PROCESSORS ${whole_core})
endforeach()
