# SPDX-License-Identifier: BSD-3-Clause
# For find_package(troupe): defines troupe::node and troupe::test. The libraries are static unless BUILD_SHARED_LIBS is on.
include(CMakeFindDependencyMacro)
list(PREPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_LIST_DIR})
find_dependency(TroupeLibraries)
list(POP_FRONT CMAKE_MODULE_PATH)
if(TARGET troupe::node)
  return() # found before
elseif(BUILD_SHARED_LIBS)
  include(${CMAKE_CURRENT_LIST_DIR}/troupe-shared.cmake)
else()
  include(${CMAKE_CURRENT_LIST_DIR}/troupe-static.cmake)
endif()
# One static library fits both kinds of troupe::node, which an exported target cannot express.
add_library(troupe::test STATIC IMPORTED)
set_target_properties(troupe::test PROPERTIES IMPORTED_LOCATION ${CMAKE_CURRENT_LIST_DIR}/../../libtroupe_test.a
  INTERFACE_LINK_LIBRARIES "troupe::node;tomlplusplus::tomlplusplus")
