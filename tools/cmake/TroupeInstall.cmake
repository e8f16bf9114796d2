# SPDX-License-Identifier: BSD-3-Clause
# What `cmake --install` installs, and how `tools/dev package` divides it into Debian packages.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

set(layers troupe_messages troupe_transport troupe_machines troupe_actors troupe_page troupe_node)
set(objects ${layers})
list(TRANSFORM objects REPLACE "(.+)" "$<TARGET_OBJECTS:\\1>")
add_library(troupe_shared SHARED ${objects})
# PRIVATE are the libraries of the objects; those that the headers include are PUBLIC.
target_link_libraries(troupe_shared PRIVATE troupe_node
  PUBLIC CAF::core CAF::io flatbuffers::flatbuffers tl::expected Boost::headers)
target_compile_features(troupe_shared PUBLIC cxx_std_20)
set_target_properties(troupe_shared PROPERTIES OUTPUT_NAME troupe SOVERSION 0)
set_target_properties(troupe_shared troupe_node PROPERTIES EXPORT_NAME node)

# The headers include each other by their paths in this repository.
set(internal ${CMAKE_INSTALL_INCLUDEDIR}/troupe/internal)
set(package ${CMAKE_INSTALL_LIBDIR}/cmake/troupe)
install(TARGETS troupe_wire ${layers} EXPORT troupe-static
  ARCHIVE COMPONENT development INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} ${internal})
install(TARGETS troupe_shared EXPORT troupe-shared
  LIBRARY COMPONENT library NAMELINK_COMPONENT development INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} ${internal})
set(exports troupe-static troupe-shared)
if(TARGET troupe_test)
  set_target_properties(troupe_test PROPERTIES EXPORT_NAME test)
  install(TARGETS troupe_test EXPORT troupe-test ARCHIVE COMPONENT development)
  list(APPEND exports troupe-test)
endif()
foreach(export IN LISTS exports)
  install(EXPORT ${export} NAMESPACE troupe:: DESTINATION ${package} COMPONENT development)
endforeach()

install(DIRECTORY include/troupe DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT development)
install(DIRECTORY messages transport actors node ${PROJECT_BINARY_DIR}/generated/wire
  DESTINATION ${internal} COMPONENT development FILES_MATCHING PATTERN "*.hpp" PATTERN "*_generated.h" PATTERN schema EXCLUDE)

write_basic_package_version_file(${PROJECT_BINARY_DIR}/troupe-config-version.cmake COMPATIBILITY SameMinorVersion)
set(cmake_files ${PROJECT_SOURCE_DIR}/tools/cmake)
install(FILES ${cmake_files}/troupe-config.cmake ${cmake_files}/FindTroupeLibraries.cmake ${cmake_files}/FindCAF.cmake
  ${PROJECT_BINARY_DIR}/troupe-config-version.cmake DESTINATION ${package} COMPONENT development)
file(RELATIVE_PATH to_prefix /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
configure_file(${cmake_files}/troupe.pc.in ${PROJECT_BINARY_DIR}/troupe.pc @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/troupe.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT development)
install(TARGETS troupe RUNTIME COMPONENT program)

# ---- Debian packages

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_CONTACT "The troupe maintainers")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_COMPONENTS_ALL library development program)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS ON)
set(CPACK_DEBIAN_LIBRARY_PACKAGE_NAME libtroupe0)
set(CPACK_DEBIAN_LIBRARY_PACKAGE_SECTION libs)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_NAME libtroupe-dev)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_NAME troupe)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_SECTION net)
foreach(component IN LISTS CPACK_COMPONENTS_ALL)
  string(TOUPPER ${component} upper)
  install(FILES LICENSE DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/doc/${CPACK_DEBIAN_${upper}_PACKAGE_NAME}
    RENAME copyright COMPONENT ${component})
endforeach()
if(EXISTS ${PROJECT_SOURCE_DIR}/tools/systemd/troupe.toml)
  # An upgrade keeps settings that were changed.
  file(WRITE ${PROJECT_BINARY_DIR}/conffiles "/etc/troupe/troupe.toml\n")
  set(CPACK_DEBIAN_PROGRAM_PACKAGE_CONTROL_EXTRA ${PROJECT_BINARY_DIR}/conffiles)
endif()
# Programs link the same libraries as troupe, and find some of them with pkg-config.
file(STRINGS tools/packages.txt needed REGEX "^build (pkg-config|.+-dev)$")
list(TRANSFORM needed REPLACE "^build " "")
list(JOIN needed ", " needed)
string(REPLACE "|" " | " needed "${needed}")
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_DEPENDS "libtroupe0 (= ${PROJECT_VERSION}), ${needed}")
include(CPack)
