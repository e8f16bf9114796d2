# SPDX-License-Identifier: BSD-3-Clause
# Two libraries from one folder: the pure machines, which do not use CAF, and the shells that run them in actors.
troupe_sources(all_sources ${CMAKE_CURRENT_SOURCE_DIR})
set(shells ${all_sources})
list(FILTER shells INCLUDE REGEX "(_(actor|service|console|facade|routes)\\.cpp|/runtime/shell/.*)$")
set(machines ${all_sources})
list(FILTER machines EXCLUDE REGEX "(_(actor|service|console|facade|routes)\\.cpp|/runtime/shell/.*)$")

add_library(troupe_machines STATIC ${machines})
target_link_libraries(troupe_machines PUBLIC troupe_messages PRIVATE PkgConfig::troupe_lmdb PkgConfig::troupe_pq Boost::json)
add_library(troupe_actors STATIC ${shells})
target_link_libraries(troupe_actors PUBLIC troupe_machines troupe_transport CAF::core)
troupe_precompile(plain troupe_machines)
troupe_precompile(actor troupe_actors)
set_target_properties(troupe_actors PROPERTIES UNITY_BUILD_BATCH_SIZE 16) # a larger unit needs too much memory
