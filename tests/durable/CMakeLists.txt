# SPDX-License-Identifier: BSD-3-Clause
# Durable actors in real processes (docs/guides/durable-actors.md).
function(durable_program name source)
  add_executable(${name} ${source}.cpp)
  troupe_schema(${name} ${source}.fbs)
  target_link_libraries(${name} PRIVATE troupe::main)
  troupe_precompile(unoptimised ${name})
  add_dependencies(system_tests ${name}) # a run with a sanitizer builds only what that needs
endfunction()
durable_program(trouble trouble)
durable_program(counting_bank counting_bank)
durable_program(bank_with_all_services ${PROJECT_SOURCE_DIR}/examples/bank/bank)

foreach(name requests operated)
  add_executable(${name} ${name}.cpp)
  troupe_schema(${name} ${name}.fbs)
  target_link_libraries(${name} PRIVATE troupe::durable_main)
  troupe_precompile(unoptimised ${name})
  add_dependencies(system_tests ${name})
endforeach()

add_executable(global_node global_node.cpp)
troupe_schema(global_node operated.fbs)
target_link_libraries(global_node PRIVATE troupe::node)
troupe_precompile(unoptimised global_node)
add_dependencies(system_tests global_node)

foreach(program changed_shop public_desk)
  add_executable(${program} ${program}.cpp)
  troupe_schema(${program} ${PROJECT_SOURCE_DIR}/examples/shop/shop.fbs)
  target_link_libraries(${program} PRIVATE troupe::durable_main)
  troupe_precompile(unoptimised ${program})
  add_dependencies(system_tests ${program} shop)
endforeach()

add_executable(public_mirror public_mirror.cpp)
troupe_schema(public_mirror ../support/probe.fbs)
target_link_libraries(public_mirror PRIVATE troupe::durable_main)
troupe_precompile(unoptimised public_mirror)
add_dependencies(system_tests public_mirror)

add_library(faulty_disk MODULE faulty_disk.cpp)
set_target_properties(faulty_disk PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY $<TARGET_FILE_DIR:operated>)
# A preloaded library must not bring a second runtime of a sanitizer.
target_compile_options(faulty_disk PRIVATE -fno-sanitize=all)
target_link_options(faulty_disk PRIVATE -fno-sanitize=all)
add_dependencies(system_tests faulty_disk)

add_executable(only_topics only_topics.cpp)
troupe_schema(only_topics ${PROJECT_SOURCE_DIR}/examples/bank/bank.fbs)
target_link_libraries(only_topics PRIVATE troupe::durable_main troupe::pubsub)
troupe_precompile(unoptimised only_topics)
add_dependencies(system_tests only_topics)

# Each service links without the others, except for those that node/CMakeLists.txt says it needs. These programs never run.
add_library(without_additions OBJECT ${PROJECT_SOURCE_DIR}/tools/cli/troupe.cpp)
target_link_libraries(without_additions PUBLIC troupe::durable_main)
foreach(service ${troupe_services})
  add_executable(only_${service}_links)
  target_link_libraries(only_${service}_links PRIVATE without_additions troupe_${service}_service troupe::${service})
  target_link_options(only_${service}_links PRIVATE -s)
  set_target_properties(only_${service}_links PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
endforeach()

set(here ${CMAKE_CURRENT_SOURCE_DIR})
set(python ${Python3_EXECUTABLE} -B)

function(durable_test name script)
  add_test(NAME "durable: ${name}" COMMAND ${python} ${here}/${script} ${ARGN})
  set_tests_properties("durable: ${name}" PROPERTIES LABELS system TIMEOUT 900 SKIP_RETURN_CODE 77)
endfunction()

durable_test("the examples, over HTTP and from a shell" examples_test.py $<TARGET_FILE_DIR:bank>)
durable_test("maps and logs in real stores" collections_test.py $<TARGET_FILE_DIR:rooms>)
durable_test("events and queries over HTTP" events_test.py $<TARGET_FILE_DIR:rooms>)
durable_test("flows are called, operated and changed" flows_test.py $<TARGET_FILE_DIR:shop> Http Shell Stores Changes)
durable_test("flows survive kills and upgrades" flows_test.py $<TARGET_FILE_DIR:shop> Kills Cluster)
block()
  set(python /usr/bin/python3 -B) # Only the system's Python finds the packages of PyJWT and of the WebSocket client.
  durable_test("the public port checks tokens" public_test.py $<TARGET_FILE_DIR:shop> Tokens Provider Settings)
  durable_test("the public port serves only what is open" public_test.py $<TARGET_FILE_DIR:shop> Access Sockets Web Cluster)
  durable_test("the public port has limits" public_test.py $<TARGET_FILE_DIR:shop> Limits)
  durable_test("the public port works with providers, webhooks and proxies" providers_test.py $<TARGET_FILE_DIR:shop>)
endblock()
durable_test("the defaults for storing and access are safe" defaults_test.py $<TARGET_FILE_DIR:bank>)
durable_test("requests mean what they say" requests_test.py $<TARGET_FILE_DIR:bank>)
durable_test("actors that crash or block, and calls from C++" trouble_test.py $<TARGET_FILE_DIR:trouble>)
durable_test("stored work is seen and ended, and the context" operated_test.py $<TARGET_FILE_DIR:operated>)
durable_test("the store on a full disk, after a power cut, and from 0.3.0" storage_test.py $<TARGET_FILE_DIR:operated>)
durable_test("a program has only what it uses" programs_test.py $<TARGET_FILE_DIR:bank> OnlyDurableActors OneService)
durable_test("a program with all services" programs_test.py $<TARGET_FILE_DIR:bank> AllServices)
durable_test("a bank in PostgreSQL" postgres_test.py $<TARGET_FILE_DIR:bank>)
durable_test("a bank survives 15 kills" kills_test.py $<TARGET_FILE:bank> 15)
durable_test("a bank survives 500 kills" kills_test.py $<TARGET_FILE:bank> 500)
durable_test("shards move between workers" cluster_test.py $<TARGET_FILE_DIR:bank> Moves)
durable_test("shards move between workers with several routers" cluster_test.py $<TARGET_FILE_DIR:bank> MovesWithRouters)
durable_test("a cluster is upgraded" cluster_test.py $<TARGET_FILE_DIR:bank> Upgrades)
durable_test("workers stop, wait and run in containers" cluster_test.py $<TARGET_FILE_DIR:bank> Restarts)
durable_test("a database goes back in time" database_test.py $<TARGET_FILE_DIR:bank> Rollbacks)
durable_test("several connections commit" database_test.py $<TARGET_FILE_DIR:bank> Writers)
durable_test("a worker knows its store" database_test.py $<TARGET_FILE_DIR:bank> Identity)
durable_test("databases as they are run" database_test.py $<TARGET_FILE_DIR:bank> Servers)
durable_test("a database that can lose commits" database_test.py $<TARGET_FILE_DIR:bank> Risks)
durable_test("the tables of a database" database_test.py $<TARGET_FILE_DIR:bank> Tables)
durable_test("25 flipped bits in PostgreSQL" flipped_bits_test.py $<TARGET_FILE:bank> 25)
durable_test("1,000 flipped bits in PostgreSQL" flipped_bits_test.py $<TARGET_FILE:bank> 1000)
set_tests_properties("durable: 1,000 flipped bits in PostgreSQL" PROPERTIES LABELS full TIMEOUT 3600)
durable_test("a cluster is operated" cluster_test.py $<TARGET_FILE_DIR:bank> Operations)
durable_test("snapshots of a cluster and of a node" snapshot_test.py $<TARGET_FILE_DIR:bank> Clusters.test_local_store OneNode
             Clusters.test_workers_with_only_durable_actors SlowStore)
durable_test("snapshots of 100,000 actors, and in PostgreSQL" snapshot_test.py $<TARGET_FILE_DIR:bank> Large Clusters.test_postgres
             Clusters.test_a_frozen_worker_is_passed_over)
set_tests_properties("durable: snapshots of 100,000 actors, and in PostgreSQL" PROPERTIES LABELS full)
durable_test("one trace from all workers" traces_test.py $<TARGET_FILE_DIR:bank>)
durable_test("the nodes of a cluster may look into each other" colleagues_test.py $<TARGET_FILE:troupe>)
durable_test("three machines survive each fault" machines_test.py $<TARGET_FILE:bank> 0)
durable_test("three machines survive ten minutes of faults" machines_test.py $<TARGET_FILE:bank> 600)
set_tests_properties("durable: a bank survives 500 kills" "durable: three machines survive ten minutes of faults"
  PROPERTIES LABELS full TIMEOUT 3600 PROCESSORS ${whole_core})

if(NOT TROUPE_SANITIZE) # these two only compile, or link a program that is not instrumented
  durable_test("the compiler explains mistakes" compile_errors_test.py ${CMAKE_CXX_COMPILER}
    "$<TARGET_PROPERTY:bank,INCLUDE_DIRECTORIES>")
  durable_test("the tutorial finds its bug" tutorial_test.py ${CMAKE_BINARY_DIR})
  set_tests_properties("durable: the tutorial finds its bug" PROPERTIES LABELS install PROCESSORS ${whole_core} COST 50)
endif()

# These exit with 1 if a count is wrong after a kill.
add_test(NAME "durable: the demo of the bank" COMMAND ${PROJECT_SOURCE_DIR}/examples/bank/demo $<TARGET_FILE:bank>)
add_test(NAME "durable: the demo" COMMAND troupe demo)
add_test(NAME "durable: the benchmark verifies its sums" COMMAND troupe bench durable --seconds 0.1 --keys 100)
add_test(NAME "durable: the benchmark of trouble ends" COMMAND troupe bench durable --only trouble --seconds 0.1 --keys 10)
add_test(NAME "durable: the benchmark of collections ends"
  COMMAND troupe bench durable --only collections --seconds 0.1 --keys 30)
set_tests_properties("durable: the benchmark of collections ends"
  "durable: the benchmark of trouble ends" "durable: the demo of the bank" "durable: the demo" "durable: the benchmark verifies its sums"
  PROPERTIES LABELS system TIMEOUT ${case_seconds})

include(changes.cmake)
give_sanitized_tests_a_core()
