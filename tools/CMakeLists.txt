# SPDX-License-Identifier: BSD-3-Clause
# The laboratory, the test kit, the command line and the benchmarks.
troupe_sources(sources .)
troupe_take(unused sources bench/cryptopp_addresses cmake/) # a benchmark compiles the first while it runs

# ---- the laboratory: its engine, and a plug-in for each service

troupe_take(kit sources testkit/ lab/services/all_plugins lab/cluster/peers_life)
troupe_part(troupe_testkit actor ${kit})
troupe_take(engine sources "lab/(branch|check|cluster|disk|nemesis|scenario|shrink|venue|workload)/" lab/services/services
  lab/report/timeline "lab/run/(drawn_time|observation|run_record)")
troupe_part(troupe_lab_engine actor ${engine})
file(GLOB folders CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/lab/services lab/services/*)
list(FILTER folders EXCLUDE REGEX "\\.")
foreach(service ${folders})
  troupe_take(plugin sources lab/services/${service}/)
  troupe_part(troupe_lab_${service} actor ${plugin})
endforeach()
troupe_schema(troupe_lab_durable lab/services/durable/ledger.fbs)
list(TRANSFORM folders PREPEND troupe_lab_ OUTPUT_VARIABLE plugins)

# The test kit for programs that embed troupe (docs/guides/testing.md). Its parts must not use the rest of this folder.
troupe_library(troupe_test STATIC troupe_testkit troupe_lab_engine ${plugins})
target_link_libraries(troupe_test PUBLIC troupe::node)
add_library(troupe::test ALIAS troupe_test)

# ---- the command line. It is a library, so that tests and the programs of users can have it, too.

troupe_take(program sources cli/troupe\\.)
troupe_take(bench_program sources bench/troupe_bench)
troupe_take(bench sources bench/)
troupe_take(durable_main sources cli/durable_main)
troupe_take(full_main sources cli/full_main)
troupe_take(network sources conform/ testbed/ lab/audit/ lab/command/audit_ lab/gossip/)
troupe_take(lab_commands sources lab/ process/)
troupe_take(commands sources "cli/(cluster_|durable_|lab_|node_api|node_command|config_|public_|snapshot_|trace_)"
  "cli/(main|complain|completion|flag_values|help|manual|progress_line|reload|store_wait)")
troupe_part(troupe_lab_commands actor ${lab_commands})
troupe_part(troupe_commands actor ${commands})
troupe_part(troupe_network_commands actor ${network} ${sources} ${full_main})
troupe_part(troupe_durable_lists actor ${durable_main})
troupe_part(troupe_benchmarks actor ${bench})
foreach(part troupe_commands troupe_network_commands)
  target_link_libraries(${part} PRIVATE CLI11::CLI11)
endforeach()
troupe_schema(troupe_network_commands bench/counter.fbs)
troupe_schema(troupe_benchmarks bench/counter.fbs)

file(READ process/postgres_server postgres_server)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS process/postgres_server)
file(CONFIGURE OUTPUT embedded/postgres_server_script.hpp @ONLY
  CONTENT "#pragma once\nconstexpr const char* postgres_server_script = R\"sh(@postgres_server@)sh\";\n")
target_include_directories(troupe_lab_commands PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/embedded)
set_source_files_properties(process/source_tree.cpp PROPERTIES COMPILE_DEFINITIONS TROUPE_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
set_source_files_properties(bench/rivals.cpp PROPERTIES COMPILE_DEFINITIONS
  TROUPE_GO_PEER="${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/go_peer")

troupe_library(troupe_tools STATIC troupe_network_commands troupe_commands troupe_lab_commands)
target_link_libraries(troupe_tools PUBLIC troupe_test)
add_library(troupe::main ALIAS troupe_tools)

troupe_library(troupe_durable_main STATIC troupe_durable_lists troupe_commands troupe_lab_commands troupe_lab_durable
  troupe_lab_engine)
target_link_libraries(troupe_durable_main PUBLIC troupe_core)
set_target_properties(troupe_durable_main PROPERTIES EXPORT_NAME durable_main
  COMPATIBLE_INTERFACE_STRING TROUPE_SERVICES INTERFACE_TROUPE_SERVICES only_durable_actors)
add_library(troupe::durable_main ALIAS troupe_durable_main)

# ---- the programs

add_library(troupe_main OBJECT ${program})
target_link_libraries(troupe_main PUBLIC troupe_tools)
add_executable(troupe)
target_link_libraries(troupe PRIVATE troupe_main)

troupe_library(troupe_bench STATIC troupe_benchmarks) # tests link it, too
target_link_libraries(troupe_bench PUBLIC troupe_tools)
add_executable(troupe-bench ${bench_program})
target_link_libraries(troupe-bench PRIVATE troupe_bench)
troupe_schema(troupe-bench bench/counter.fbs)
include(TroupeProgramFiles)
