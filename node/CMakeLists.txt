# SPDX-License-Identifier: BSD-3-Clause
# The composition root: configuration, the supervision tree, the HTTP API, the embedding API.
troupe_sources(sources .)
troupe_take(with_services sources all_services cluster/service_calls)
troupe_part(troupe_node_services actor ${with_services})
troupe_take(with_peers sources standard_peer_layer)
troupe_part(troupe_node_peers actor ${with_peers})
troupe_part(troupe_node_core actor ${sources})
add_subdirectory(page)

file(CONFIGURE OUTPUT project_version.hpp CONTENT "#define TROUPE_VERSION \"@PROJECT_VERSION@\"\n" @ONLY)
# What the OpenAPI document says about each route becomes a C++ constant, so that the binary needs no file beside it.
file(READ api/openapi.json openapi)
string(REGEX REPLACE "\n *" "" openapi "${openapi}")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS api/openapi.json)
# Clang warns of a string of more than 64 KiB, although it can compile one.
file(CONFIGURE OUTPUT openapi_source.hpp @ONLY CONTENT [[#pragma once
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Woverlength-strings"
namespace troupe {
constexpr const char* openapi_source = R"json(@openapi@)json";
}
#pragma GCC diagnostic pop
]])
# The same for the JavaScript module of the public port.
file(READ public/troupe.js module)
file(READ public/troupe.d.ts module_types)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS public/troupe.js public/troupe.d.ts)
file(CONFIGURE OUTPUT public_module.hpp @ONLY CONTENT [[#pragma once
namespace troupe {
constexpr const char* public_module = R"module(@module@)module";
constexpr const char* public_module_types = R"module(@module_types@)module";
}
]])
set(revision_header ${CMAKE_CURRENT_BINARY_DIR}/revision.hpp)
add_custom_target(troupe_revision BYPRODUCTS ${revision_header}
  COMMAND ${CMAKE_COMMAND} -Dsource=${PROJECT_SOURCE_DIR} -Dout=${revision_header}
    -P ${PROJECT_SOURCE_DIR}/tools/cmake/write_revision.cmake VERBATIM)
add_dependencies(troupe_node_core troupe_revision)
target_include_directories(troupe_node_core PRIVATE ${CMAKE_CURRENT_BINARY_DIR})

# A node without any peer-to-peer service. It lacks linked_catalog(), which troupe::durable_main adds.
set(core troupe_node_core troupe_page troupe_durable_service troupe_runtime troupe_transport troupe_messages)
troupe_library(troupe_core STATIC ${core})

# What all peer-to-peer services need. A program links it by itself for a service of its own.
set(p2p troupe_node_peers troupe_p2p_actors troupe_p2p_transport troupe_p2p_messages)
troupe_library(troupe_peers STATIC ${p2p})
target_link_libraries(troupe_peers PUBLIC troupe_core)
set_target_properties(troupe_peers PROPERTIES EXPORT_NAME peers)
add_library(troupe::peers ALIAS troupe_peers)

# Single services, such as troupe::pubsub, for programs that link troupe::durable_main. These call others:
set(blocks_needs agreement overlay)
set(broadcast_needs pubsub raintree)
set(chunks_needs overlay)
set(folders_needs blocks chunks)
set(everything troupe_node_services ${p2p} ${core})
foreach(service ${troupe_services})
  troupe_library(troupe_${service} STATIC troupe_${service}_service)
  add_library(troupe::${service} ALIAS troupe_${service})
  set_target_properties(troupe_${service} PROPERTIES EXPORT_NAME ${service})
  list(TRANSFORM ${service}_needs PREPEND troupe_ OUTPUT_VARIABLE needed)
  target_link_libraries(troupe_${service} PUBLIC ${needed} troupe_peers)
  list(APPEND everything troupe_${service}_service)
endforeach()

# A node with all services, static or shared.
troupe_library(troupe_node STATIC ${everything})
troupe_library(troupe_shared SHARED ${everything})
set_target_properties(troupe_shared PROPERTIES OUTPUT_NAME troupe SOVERSION 0)
foreach(target troupe_node troupe_shared)
  # With troupe::durable_main as well, the order of linking would decide which services run. So CMake refuses both together.
  set_target_properties(${target} PROPERTIES COMPATIBLE_INTERFACE_STRING TROUPE_SERVICES INTERFACE_TROUPE_SERVICES all)
endforeach()

# As find_package(troupe) names it.
if(BUILD_SHARED_LIBS AND NOT PROJECT_IS_TOP_LEVEL)
  add_library(troupe::node ALIAS troupe_shared)
else()
  add_library(troupe::node ALIAS troupe_node)
endif()
