# SPDX-License-Identifier: BSD-3-Clause
# What `cmake --install` installs, and how `tools/dev package` divides it into Debian packages.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

set_target_properties(troupe_shared troupe_node PROPERTIES EXPORT_NAME node)

# Programs may include the internal headers by their paths in this repository.
set(internal ${CMAKE_INSTALL_INCLUDEDIR}/troupe/internal)
set(include_paths ${CMAKE_INSTALL_INCLUDEDIR} ${internal})
set(package ${CMAKE_INSTALL_LIBDIR}/cmake/troupe)
list(TRANSFORM troupe_services PREPEND troupe_ OUTPUT_VARIABLE single_services)
install(TARGETS troupe_interface troupe_durable_main troupe_core troupe_peers ${single_services} EXPORT troupe-parts
  ARCHIVE COMPONENT development INCLUDES DESTINATION ${include_paths})
install(TARGETS troupe_node EXPORT troupe-static
  ARCHIVE COMPONENT development INCLUDES DESTINATION ${include_paths})
install(TARGETS troupe_shared EXPORT troupe-shared
  LIBRARY COMPONENT library NAMELINK_COMPONENT development INCLUDES DESTINATION ${include_paths})
install(TARGETS troupe_test troupe_tools ARCHIVE COMPONENT development) # troupe-config.cmake makes their targets
foreach(export troupe-parts troupe-static troupe-shared)
  install(EXPORT ${export} NAMESPACE troupe:: DESTINATION ${package} COMPONENT development)
endforeach()

install(DIRECTORY ${troupe_header_copy}/troupe DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT development)
install(DIRECTORY ${troupe_generated}/wire DESTINATION ${internal} COMPONENT development FILES_MATCHING PATTERN "*_generated.h")

# find_package(troupe 0.4) also takes a later release, so that an upgrade needs no change of that line.
write_basic_package_version_file(${PROJECT_BINARY_DIR}/troupe-config-version.cmake COMPATIBILITY AnyNewerVersion)
set(cmake_files ${PROJECT_SOURCE_DIR}/tools/cmake)
install(FILES ${cmake_files}/troupe-config.cmake ${cmake_files}/FindTroupeLibraries.cmake ${cmake_files}/FindCAF.cmake
  ${cmake_files}/TroupeSchema.cmake ${cmake_files}/TroupeFlows.cmake ${PROJECT_BINARY_DIR}/troupe-config-version.cmake
  DESTINATION ${package} COMPONENT development)
# The paths in these files are relative, so that an installation can move. CMAKE_INSTALL_LIBDIR itself may be absolute.
file(RELATIVE_PATH to_prefix ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig ${CMAKE_INSTALL_PREFIX})
file(RELATIVE_PATH to_libraries ${CMAKE_INSTALL_PREFIX} ${CMAKE_INSTALL_FULL_LIBDIR})
file(RELATIVE_PATH to_headers ${CMAKE_INSTALL_PREFIX} ${CMAKE_INSTALL_FULL_INCLUDEDIR})
foreach(name troupe troupe-static troupe-test)
  configure_file(${cmake_files}/${name}.pc.in ${PROJECT_BINARY_DIR}/${name}.pc @ONLY)
  install(FILES ${PROJECT_BINARY_DIR}/${name}.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT development)
endforeach()
install(TARGETS troupe troupe-bench RUNTIME COMPONENT program)

# Debian's runtime of C++ is older than the compiler. So the programs bring the compiler's, and run where that is absent.
set(own_runtime ${CMAKE_INSTALL_LIBDIR}/troupe)
foreach(name libstdc++.so.6 libgcc_s.so.1)
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=${name} OUTPUT_VARIABLE file OUTPUT_STRIP_TRAILING_WHITESPACE)
  file(REAL_PATH ${file} file)
  install(FILES ${file} DESTINATION ${own_runtime} RENAME ${name} COMPONENT program)
endforeach()
file(RELATIVE_PATH to_runtime ${CMAKE_INSTALL_FULL_BINDIR} ${CMAKE_INSTALL_FULL_LIBDIR}/troupe)
set_target_properties(troupe troupe-bench PROPERTIES INSTALL_RPATH $ORIGIN/${to_runtime})
set_target_properties(troupe troupe-bench troupe_shared PROPERTIES INSTALL_REMOVE_ENVIRONMENT_RPATH ON)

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
# An upgrade keeps settings that were changed.
file(WRITE ${PROJECT_BINARY_DIR}/conffiles "/etc/troupe/troupe.toml\n")
set(CPACK_DEBIAN_PROGRAM_PACKAGE_CONTROL_EXTRA ${PROJECT_BINARY_DIR}/conffiles
  ${PROJECT_SOURCE_DIR}/tools/systemd/postinst ${PROJECT_SOURCE_DIR}/tools/systemd/prerm)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_DEPENDS procps) # kill, for `systemctl reload`
# Programs link the same libraries as troupe, and find some of them with pkg-config.
file(STRINGS tools/packages.txt needed REGEX "^build (pkg-config|flatbuffers-compiler|.+-dev)$")
list(TRANSFORM needed REPLACE "^build " "")
list(JOIN needed ", " needed)
string(REPLACE "|" " | " needed "${needed}")
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_DEPENDS "libtroupe0 (= ${PROJECT_VERSION}), ${needed}")
include(CPack)
