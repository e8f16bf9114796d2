# SPDX-License-Identifier: BSD-3-Clause
# Compiler settings shared by every target.
option(TROUPE_TESTS "Build the test binaries" ${PROJECT_IS_TOP_LEVEL})
option(TROUPE_FUZZ "Build the libFuzzer targets (needs clang)" OFF)
set(TROUPE_SANITIZE "" CACHE STRING "Sanitizers, comma separated, e.g. address,undefined")

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # troupe has none, and the scan would keep each source out of the unity build
set(CMAKE_POSITION_INDEPENDENT_CODE ON) # the static libraries can become part of shared ones
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
add_compile_definitions(BOOST_ASIO_NO_DEPRECATED BOOST_ASIO_DISABLE_BOOST_COROUTINE)
# Functions may be inlined although the code can be part of a shared library.
add_compile_options(-fno-semantic-interposition)
if(NOT PROJECT_IS_TOP_LEVEL)
  # The project around this one chooses the flags. It builds what it links, and nothing else.
  set_directory_properties(PROPERTIES EXCLUDE_FROM_ALL ON SYSTEM ON)
  if(NOT DEFINED CMAKE_UNITY_BUILD) # only for troupe's own targets
    set(CMAKE_UNITY_BUILD ON)
  endif()
  if(CMAKE_UNITY_BUILD)
    add_compile_options(-w) # files of one unit cause warnings in each other, and the project may have -Werror
  endif()
  # troupe is tested and measured with -O2. CMake's -O3 would only make the first build longer.
  string(REPLACE "-O3" "-O2" CMAKE_CXX_FLAGS_RELEASE "${CMAKE_CXX_FLAGS_RELEASE}")
  return()
endif()

set(CMAKE_CXX_FLAGS_RELEASE "-O2 -DNDEBUG")
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O1 -g1")
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g1")

find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM)
  # With the base directory, several checkouts share the cache. It needs the last setting for precompiled headers.
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1
    CCACHE_SLOPPINESS=pch_defines,time_macros ${CCACHE_PROGRAM})
endif()
find_program(MOLD_PROGRAM mold)
if(MOLD_PROGRAM)
  add_link_options(-fuse-ld=mold)
endif()

# Defined before the flags below, as a preloaded library must bring neither a sanitizer nor a runtime of C++.
add_library(huge_pages MODULE EXCLUDE_FROM_ALL ${CMAKE_CURRENT_LIST_DIR}/huge_pages.cpp)
target_link_options(huge_pages PRIVATE -nostdlib++ -static-libgcc)
set_target_properties(huge_pages PROPERTIES UNITY_BUILD OFF LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/preloaded)

# Source paths in the binary are relative to the checkout, so the same files always give the same objects.
add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}/=)
add_compile_options(-Wall -Wextra -Wpedantic -Wconversion -Wsign-conversion -Wshadow -Wold-style-cast
                    -Wnon-virtual-dtor -Woverloaded-virtual -Werror)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # The optimiser of g++ 12 sees overflows in inlined copies of std::vector and std::string that cannot happen
  # (GCC bugs 105329, 105651, 107852).
  foreach(doubtful array-bounds stringop-overflow stringop-overread restrict maybe-uninitialized)
    add_compile_options($<$<NOT:$<CONFIG:Debug>>:-Wno-${doubtful}>)
  endforeach()
  # g++ spends a tenth of its time collecting garbage. With this it begins at 1.5 GB.
  add_compile_options(--param=ggc-min-heapsize=1500000)
  # Also without optimisation, std::move and std::forward do not become functions.
  add_compile_options(-ffold-simple-inlines)
endif()
if(CMAKE_UNITY_BUILD)
  # In a unity build these warn about other files of the same unit. The dev preset compiles files alone, with them on.
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    add_compile_options(-Wno-shadow -Wshadow=local -Wno-subobject-linkage)
  else()
    add_compile_options(-Wno-shadow -Wno-unused-private-field)
  endif()
endif()
if(TROUPE_SANITIZE)
  # No "null": CAF 0.17.6 binds a null reference when it spawns a function without arguments, which is harmless.
  add_compile_options(-fsanitize=${TROUPE_SANITIZE} -fno-sanitize=null -fno-omit-frame-pointer -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${TROUPE_SANITIZE})
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    add_compile_options(-Wno-tsan) # about fences in Asio, which the sanitizer ignores
    # With two shared runtimes, the one for undefined behaviour does not write its reports to the files that tools/dev reads.
    add_link_options("$<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-static-libasan;-static-libubsan>")
    if(TROUPE_SANITIZE MATCHES address)
      # Relocating the sanitizers' tables costs each process about 200 MB, which takes a worker over the laboratory's limit.
      add_link_options("$<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-no-pie>")
    endif()
  endif()
endif()
if(TROUPE_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link,address,undefined -fno-sanitize=null -fno-sanitize-recover=all)
  add_link_options(-fsanitize=address,undefined)
endif()
