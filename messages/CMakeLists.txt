# SPDX-License-Identifier: BSD-3-Clause
# Schemas, basic types and codecs. Only this folder and transport/ use crypto libraries.
file(GLOB schemas CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/schema/*.fbs)
set(wire_dir ${troupe_generated}/wire)
set(wire_headers)
foreach(schema ${schemas})
  get_filename_component(name ${schema} NAME_WE)
  add_custom_command(OUTPUT ${wire_dir}/${name}_generated.h
    COMMAND ${FLATC} --cpp --scoped-enums --cpp-std c++17 --no-includes -o ${wire_dir} ${schema}
    DEPENDS ${schemas} VERBATIM)
  list(APPEND wire_headers ${wire_dir}/${name}_generated.h)
endforeach()
add_custom_target(troupe_wire_headers DEPENDS ${wire_headers})
add_dependencies(troupe_wire_headers troupe_headers)
add_library(troupe_wire INTERFACE)
target_include_directories(troupe_wire SYSTEM INTERFACE $<BUILD_INTERFACE:${troupe_generated}>)
target_link_libraries(troupe_wire INTERFACE flatbuffers::flatbuffers)
add_dependencies(troupe_wire troupe_wire_headers)

troupe_sources(sources ${CMAKE_CURRENT_SOURCE_DIR})
add_library(troupe_messages STATIC ${sources})
target_compile_features(troupe_messages PUBLIC cxx_std_20)
target_include_directories(troupe_messages PUBLIC "$<BUILD_INTERFACE:${troupe_include_paths}>")
target_link_libraries(troupe_messages PUBLIC troupe_wire tl::expected fmt::fmt
  PRIVATE OpenSSL::Crypto PkgConfig::troupe_sodium PkgConfig::troupe_isal)
add_dependencies(troupe_messages troupe_wire_headers)
troupe_precompile(plain troupe_messages)
