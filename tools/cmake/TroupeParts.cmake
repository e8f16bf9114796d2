# SPDX-License-Identifier: BSD-3-Clause
# The sources are compiled once, in parts. A library is a choice of parts, so a program builds only the parts of the libraries
# that it links (docs/decisions/0042-one-library-for-each-service.md).

# What the headers of troupe need, and so every program that includes them.
add_library(troupe_interface INTERFACE)
target_compile_features(troupe_interface INTERFACE cxx_std_23)
# A GCC that was built for an old glibc, such as that of conda-forge, would wait by the wall clock. Then all timers would stall
# when that clock is set back, and a wait without an end would spin. Programs need the same choice, as these waits are inline.
target_compile_definitions(troupe_interface INTERFACE _GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1 _GLIBCXX_USE_PTHREAD_MUTEX_CLOCKLOCK=1)
target_include_directories(troupe_interface INTERFACE "$<BUILD_INTERFACE:${troupe_include_paths}>")
target_include_directories(troupe_interface SYSTEM INTERFACE $<BUILD_INTERFACE:${troupe_generated}>)
target_link_libraries(troupe_interface INTERFACE CAF::io CAF::core flatbuffers::flatbuffers tl::expected Boost::headers fmt::fmt)

# What only the sources need.
set(troupe_private_libraries OpenSSL::SSL OpenSSL::Crypto Threads::Threads Boost::json Boost::url tomlplusplus::tomlplusplus
  PkgConfig::troupe_sodium PkgConfig::troupe_isal PkgConfig::troupe_quic PkgConfig::troupe_lmdb PkgConfig::troupe_pq
  PkgConfig::troupe_prometheus PkgConfig::troupe_edit PkgConfig::troupe_rocksdb PkgConfig::troupe_jose PkgConfig::troupe_curl)

# troupe_sources(<variable> <folder>...): finds every .cpp below the folders. The build notices new ones.
function(troupe_sources out)
  list(TRANSFORM ARGN APPEND /*.cpp)
  file(GLOB_RECURSE found CONFIGURE_DEPENDS ${ARGN})
  set(${out} ${found} PARENT_SCOPE)
endfunction()

# troupe_take(<variable> <list> <pattern>...): moves those sources from the list to the variable whose path below the current
# folder begins with one of the regular expressions. A pattern that takes nothing is a mistake, such as a file that was renamed.
function(troupe_take out from)
  set(taken)
  foreach(pattern ${ARGN})
    set(count 0)
    foreach(source ${${from}})
      file(RELATIVE_PATH name ${CMAKE_CURRENT_SOURCE_DIR} ${source})
      if(name MATCHES "^${pattern}")
        list(APPEND taken ${source})
        math(EXPR count "${count} + 1")
      endif()
    endforeach()
    if(count EQUAL 0)
      message(FATAL_ERROR "No source in ${CMAKE_CURRENT_SOURCE_DIR} is left that begins with ${pattern}")
    endif()
    list(REMOVE_ITEM ${from} ${taken})
  endforeach()
  set(${out} ${taken} PARENT_SCOPE)
  set(${from} ${${from}} PARENT_SCOPE)
endfunction()

# Divides the sources into units of equal length, none above `most` files. A short last unit would cost nearly as much as a
# full one.
function(troupe_units name most)
  list(LENGTH ARGN count)
  math(EXPR units "(${count} + ${most} - 1) / ${most}")
  set(index 0)
  foreach(source ${ARGN})
    math(EXPR unit "${index} * ${units} / ${count}")
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${name}_${unit})
    math(EXPR index "${index} + 1")
  endforeach()
endfunction()

# troupe_part(<target> plain|actor <source>...): compiles the sources with that set of precompiled headers. The units of a part
# have only its own files, so a new file leaves the other parts, and what ccache has of them, as they are.
function(troupe_part target headers)
  add_library(${target} OBJECT ${ARGN})
  target_link_libraries(${target} PRIVATE troupe_interface ${troupe_private_libraries})
  troupe_precompile(${headers} ${target})
  set_target_properties(${target} PROPERTIES UNITY_BUILD_MODE GROUP)
  set(most 24)
  if(CMAKE_UNITY_BUILD_BATCH_SIZE GREATER 1)
    set(most ${CMAKE_UNITY_BUILD_BATCH_SIZE})
  endif()
  set(is_shell "/actors/.*(_(actor|service|console|facade|routes)\\.cpp|/shell/[^/]*)$")
  set(shells ${ARGN})
  list(FILTER shells INCLUDE REGEX ${is_shell})
  list(FILTER ARGN EXCLUDE REGEX ${is_shell})
  troupe_units(files ${most} ${ARGN})
  math(EXPR most "${most} * 2 / 3") # a larger unit of actors needs too much memory
  troupe_units(shells ${most} ${shells})
endfunction()

# troupe_library(<target> STATIC|SHARED <part>...): puts the objects of the parts into one library. Within one static library,
# the parts may call each other in any direction.
function(troupe_library target type)
  list(TRANSFORM ARGN REPLACE "(.+)" "$<TARGET_OBJECTS:\\1>")
  add_library(${target} ${type} ${ARGN})
  set_target_properties(${target} PROPERTIES LINKER_LANGUAGE CXX)
  target_link_libraries(${target} PUBLIC troupe_interface PRIVATE ${troupe_private_libraries})
endfunction()
