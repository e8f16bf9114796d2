# SPDX-License-Identifier: BSD-3-Clause
# The composition root: configuration, the supervision tree, the HTTP API, the embedding API.
troupe_sources(sources ${CMAKE_CURRENT_SOURCE_DIR})
add_library(troupe_node STATIC ${sources})
add_library(troupe::node ALIAS troupe_node) # as find_package(troupe) names it
add_subdirectory(page)
target_link_libraries(troupe_node PUBLIC troupe_actors CAF::io
  PRIVATE troupe_page tomlplusplus::tomlplusplus Boost::json PkgConfig::prometheus PkgConfig::edit)

set(revision_header ${CMAKE_CURRENT_BINARY_DIR}/revision.hpp)
add_custom_target(troupe_revision BYPRODUCTS ${revision_header}
  COMMAND ${CMAKE_COMMAND} -Dsource=${PROJECT_SOURCE_DIR} -Dout=${revision_header}
    -P ${PROJECT_SOURCE_DIR}/tools/cmake/write_revision.cmake VERBATIM)
add_dependencies(troupe_node troupe_revision)
target_include_directories(troupe_node PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
