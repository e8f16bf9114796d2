# SPDX-License-Identifier: BSD-3-Clause
find_package(TroupeLibraries REQUIRED)
# Only the build itself and the command line need these.
find_package(CLI11 CONFIG REQUIRED)
find_program(FLATC flatc REQUIRED)

# troupe_sources(<target> <folder>...): adds every .cpp below the folders. The build notices new ones.
function(troupe_sources out)
  set(found)
  foreach(folder ${ARGN})
    file(GLOB_RECURSE part CONFIGURE_DEPENDS ${folder}/*.cpp)
    list(APPEND found ${part})
  endforeach()
  set(${out} ${found} PARENT_SCOPE)
endfunction()
