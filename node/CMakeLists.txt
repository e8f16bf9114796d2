# SPDX-License-Identifier: BSD-3-Clause
# The composition root: configuration, the supervision tree, the HTTP API, the embedding API.
troupe_sources(sources ${CMAKE_CURRENT_SOURCE_DIR})
add_library(troupe_node STATIC ${sources})
add_subdirectory(page)
target_link_libraries(troupe_node PUBLIC troupe_actors CAF::io
  PRIVATE troupe_page tomlplusplus::tomlplusplus Boost::json PkgConfig::troupe_prometheus PkgConfig::troupe_edit)
troupe_precompile(actor troupe_node)
# The paths that headers had in earlier releases.
target_include_directories(troupe_node INTERFACE $<BUILD_INTERFACE:${troupe_internal}/node/deprecated/include>)

file(CONFIGURE OUTPUT project_version.hpp CONTENT "#define TROUPE_VERSION \"@PROJECT_VERSION@\"\n" @ONLY)
# What the OpenAPI document says about each route becomes a C++ constant, so that the binary needs no file beside it.
file(READ api/openapi.json openapi)
string(REGEX REPLACE "\n *" "" openapi "${openapi}") # compilers warn of a string of more than 64 KiB
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS api/openapi.json)
file(CONFIGURE OUTPUT openapi_source.hpp @ONLY
  CONTENT "#pragma once\nnamespace troupe {\nconstexpr const char* openapi_source = R\"json(@openapi@)json\";\n}\n")
set(revision_header ${CMAKE_CURRENT_BINARY_DIR}/revision.hpp)
add_custom_target(troupe_revision BYPRODUCTS ${revision_header}
  COMMAND ${CMAKE_COMMAND} -Dsource=${PROJECT_SOURCE_DIR} -Dout=${revision_header}
    -P ${PROJECT_SOURCE_DIR}/tools/cmake/write_revision.cmake VERBATIM)
add_dependencies(troupe_node troupe_revision)
target_include_directories(troupe_node PRIVATE ${CMAKE_CURRENT_BINARY_DIR})

# All layers as one shared library.
set(layers troupe_messages troupe_transport troupe_machines troupe_actors troupe_page troupe_node)
set(layers ${layers} PARENT_SCOPE)
set(objects ${layers})
list(TRANSFORM objects REPLACE "(.+)" "$<TARGET_OBJECTS:\\1>")
add_library(troupe_shared SHARED ${objects})
# PRIVATE are the libraries of the objects; those that the headers include are PUBLIC.
target_link_libraries(troupe_shared PRIVATE troupe_node
  PUBLIC CAF::core CAF::io flatbuffers::flatbuffers tl::expected Boost::headers fmt::fmt)
target_compile_features(troupe_shared PUBLIC cxx_std_20)
set_target_properties(troupe_shared PROPERTIES OUTPUT_NAME troupe SOVERSION 0)
target_include_directories(troupe_shared INTERFACE
  "$<BUILD_INTERFACE:$<TARGET_PROPERTY:troupe_node,INTERFACE_INCLUDE_DIRECTORIES>>")

# As find_package(troupe) names it.
if(BUILD_SHARED_LIBS AND NOT PROJECT_IS_TOP_LEVEL)
  add_library(troupe::node ALIAS troupe_shared)
else()
  add_library(troupe::node ALIAS troupe_node)
endif()
