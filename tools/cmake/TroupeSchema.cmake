# SPDX-License-Identifier: BSD-3-Clause
# troupe_schema(<target> <name.fbs>... [INCLUDE_DIRECTORIES <folder>...]): the target can include "name_generated.h", which has a
# struct for each table. The header also puts the schema itself into the program, which makes JSON from it
# (docs/reference/cpp.md, "Schemas").
#
# Two schemas may have the same name, so each header is made in a folder of its own. What programs include are small files
# that lead there.
cmake_policy(VERSION 4.4)

# Gives the path of a schema's header below the target's folder. The path depends only on the schema's place in the project
# `root`, so a header can name the header of an included schema, whichever target makes that.
function(troupe_schema_header result schema root)
  file(REAL_PATH ${schema} real_schema)
  file(REAL_PATH ${root} real_root)
  file(RELATIVE_PATH place ${real_root} ${real_schema})
  string(SHA256 id ${place})
  string(SUBSTRING ${id} 0 12 id)
  get_filename_component(name ${schema} NAME_WLE)
  set(${result} ${id}/${name}_generated.h PARENT_SCOPE)
endfunction()

# flatc gives the struct that reads a table's bytes the table's own name, which may clash with the functions that flatc makes. Users
# only need the struct with T, so the other one gets an underscore. Names that cannot be saved in this way stop the build.
function(troupe_schema_rename_clashes result header sources)
  set(tables "")
  set(enums "")
  foreach(source IN LISTS sources)
    file(READ "${source}" text)
    string(REGEX REPLACE "//[^\n]*" "" text "${text}")
    string(REGEX MATCHALL "namespace[ \t\r\n]+[A-Za-z0-9_.]+|(table|enum|union)[ \t\r\n]+[A-Za-z0-9_]+[ \t\r\n]*[:({]" words "${text}")
    set(space "")
    foreach(word IN LISTS words)
      if(word MATCHES "^namespace[ \t\r\n]+(.*)")
        set(space "${CMAKE_MATCH_1}")
      elseif(word MATCHES "^table[ \t\r\n]+([A-Za-z0-9_]+)")
        list(APPEND tables "${space} ${CMAKE_MATCH_1}")
      elseif(word MATCHES "[ \t\r\n]([A-Za-z0-9_]+)")
        string(APPEND enums "|[^A-Za-z0-9_]${CMAKE_MATCH_1}::")
      endif()
    endforeach()
  endforeach()
  foreach(table IN LISTS tables)
    string(REGEX REPLACE ".* " "" name "${table}")
    string(REGEX REPLACE " Create([A-Za-z0-9_]+)$" " \\1" made "${table}")
    string(REGEX REPLACE " Create([A-Za-z0-9_]+)Direct$" " \\1" made_directly "${table}")
    string(REGEX REPLACE "(T|Builder)$" "" stem "${table}")
    if(name MATCHES "^(Traits|TableType|NativeTableType)$" OR (NOT stem STREQUAL table AND stem IN_LIST tables))
      message(FATAL_ERROR "troupe: the table ${name} needs another name, as the generated code uses that one")
    elseif(name MATCHES "^(Verify|Pack|UnPack|UnPackTo|Finish|Create|Builder|Table)$" OR (NOT made STREQUAL table AND made IN_LIST tables)
           OR (NOT made_directly STREQUAL table AND made_directly IN_LIST tables))
      string(REGEX REPLACE "([^A-Za-z0-9_.\"])${name}([^A-Za-z0-9_(\"])" "\\1${name}_\\2" header "${header}")
      # These places mean a name of FlatBuffers, a member of a generated struct or of an enum, or a function.
      set(before "flatbuffers::|constexpr |constexpr Create_? = |typedef [A-Za-z0-9_]+ |  MIN = |  MAX = ${enums}")
      string(REGEX REPLACE "(${before})${name}_([^A-Za-z0-9_])" "\\1${name}\\2" header "${header}")
      string(REGEX REPLACE "(\n  ${name})_( = -?[0-9])" "\\1\\2" header "${header}")
    endif()
  endforeach()
  set(${result} "${header}" PARENT_SCOPE)
endfunction()

if(CMAKE_SCRIPT_MODE_FILE) # the build runs this part, with flatc, schema, name, folder, root and includes
  if(NOT root)
    set(root /)
  endif()
  get_filename_component(schema ${schema} ABSOLUTE)
  set(output ${folder}/${name}_generated.h)
  set(draft ${folder}/${name}.draft)
  foreach(include IN LISTS includes)
    list(APPEND flatc -I ${include})
  endforeach()
  foreach(flags "--cpp;--cpp-std;c++17;--scoped-enums;--gen-object-api;--gen-name-strings"
                "--binary;--schema;--bfbs-comments;--bfbs-builtins")
    execute_process(COMMAND ${flatc} ${flags} -o ${draft} ${schema} COMMAND_ERROR_IS_FATAL ANY)
  endforeach()

  # The header depends on all files that flatc has read. In its list, flatc does not escape the spaces of a path, and even
  # breaks lines at them. But all paths are absolute.
  execute_process(COMMAND ${flatc} -M --cpp -o ${draft} ${schema} OUTPUT_VARIABLE sources COMMAND_ERROR_IS_FATAL ANY)
  string(REPLACE " \\\n " " " sources "${sources}")
  string(REGEX REPLACE "^.*_generated\\.h: |\n$" "" sources "${sources}")
  string(REPLACE " /" ";/" sources "${sources}")
  set(rule ${output}: ${sources})
  list(TRANSFORM rule REPLACE "([ #])" "\\\\\\1")
  list(JOIN rule " " rule)
  file(WRITE ${folder}/${name}.d "${rule}\n")

  file(READ ${draft}/${name}.bfbs digits HEX)
  string(REGEX REPLACE "(..)" "0x\\1," bytes ${digits})
  # The binary schema names its files relative to the first one. A name that begins with "//../" may show folders of this machine.
  string(REGEX MATCHALL "0x2f,0x2f,0x2e,0x2e,0x2f,(0x[2-9a-f].,)*0x00," paths ${bytes})
  foreach(path IN LISTS paths)
    string(REGEX REPLACE "0x.." "0x00" blank ${path})
    string(REPLACE ${path} ${blank} bytes ${bytes})
  endforeach()
  string(SHA256 id ${bytes})

  file(READ ${draft}/${name}_generated.h header)
  troupe_schema_rename_clashes(header "${header}" "${sources}")
  # Without their empty base class, the structs can be written as {.amount = 5} with no warning of the compiler.
  string(REGEX REPLACE " : public (::)?flatbuffers::NativeTable {" " {" header "${header}")
  # The runtime verifies what it encodes, and throws if a required field is missing. This assertion would end the process first.
  string(REGEX REPLACE "\n *fbb_\\.Required\\([^\n]*" "" header "${header}")
  # flatc leaves the folder out of the include guard and of each #include, so it confuses schemas of the same name.
  file(SHA256 ${schema} content)
  string(REGEX REPLACE "FLATBUFFERS_GENERATED_[A-Za-z0-9_]+_H_" "\\0${content}" header "${header}")
  troupe_schema_header(own ${schema} ${root})
  string(REGEX MATCHALL "#include \"[^\"/]+_generated\\.h\"" lines "${header}")
  list(REMOVE_DUPLICATES lines)
  foreach(line IN LISTS lines)
    set(exact "")
    foreach(source IN LISTS sources)
      troupe_schema_header(other ${source} ${root})
      get_filename_component(file ${other} NAME)
      if(line STREQUAL "#include \"${file}\"" AND NOT other STREQUAL own) # the #else is for a header that was made in another way
        string(APPEND exact "#if __has_include(\"${other}\")\n#include \"${other}\"\n#else\n${line}\n#endif\n")
      endif()
    endforeach()
    if(exact)
      string(REPLACE "${line}\n" "${exact}" header "${header}")
    endif()
  endforeach()

  # The builder leaves out a field that equals its default, and -0 equals 0. So a negative number is compared with 1.
  string(REGEX REPLACE "(AddElement<(float|double)>\\([^,\n]+, ([A-Za-z0-9_]+)), (0(\\.0*)?f?)\\)" "\\1, __builtin_signbit(\\3) ? 1 : \\4)" header "${header}")

  file(WRITE ${draft}/${name}_generated.h "${header}
#ifndef TROUPE_SCHEMA_${id}
#define TROUPE_SCHEMA_${id}
namespace troupe::durable {
bool add_schema(const unsigned char*, std::size_t);
alignas(16) inline constexpr unsigned char schema_${id}[] = {${bytes}};
inline const bool has_schema_${id} = add_schema(schema_${id}, sizeof schema_${id});
}
#endif
")
  file(RENAME ${draft}/${name}_generated.h ${output})
  file(REMOVE_RECURSE ${draft})
  return()
endif()

include(${CMAKE_CURRENT_LIST_DIR}/TroupeFlows.cmake)

# Writes the files that programs include. It runs at the end of a CMakeLists.txt, when all schemas of its targets are known.
function(troupe_schema_write_names)
  get_directory_property(folders troupe_schema_folders)
  foreach(folder IN LISTS folders)
    get_directory_property(headers "${folder} headers")
    get_directory_property(names "${folder} names")
    list(REMOVE_DUPLICATES names)
    foreach(name IN LISTS names)
      get_directory_property(meant "${folder} path ${name}")
      if(NOT meant)
        get_directory_property(meant "${folder} file ${name}")
      endif()
      list(REMOVE_DUPLICATES meant)
      set(line "#include <${meant}>")
      if(meant MATCHES ";")
        set(line "#error \"troupe: several schemas make ${name}. Include the one that you mean with its folder\"")
      endif()
      file(CONFIGURE OUTPUT ${folder}/${name} CONTENT "@line@\n" @ONLY) # leaves an unchanged file alone
    endforeach()
    # The header of a schema that is no longer listed would never be renewed, and programs would go on compiling with it.
    file(GLOB_RECURSE stale RELATIVE ${folder} ${folder}/*_generated.h)
    list(REMOVE_ITEM stale ${headers} ${names})
    foreach(file IN LISTS stale)
      file(REMOVE ${folder}/${file})
    endforeach()
  endforeach()
endfunction()

function(troupe_schema target)
  cmake_parse_arguments(given "" "" INCLUDE_DIRECTORIES ${ARGN})
  find_program(TROUPE_FLATC flatc REQUIRED)
  set(folder ${CMAKE_CURRENT_BINARY_DIR}/${target}_schemas)
  get_directory_property(folders troupe_schema_folders)
  if(NOT folders)
    cmake_language(DEFER CALL troupe_schema_write_names)
  endif()
  if(NOT folder IN_LIST folders)
    set_property(DIRECTORY APPEND PROPERTY troupe_schema_folders ${folder})
  endif()
  set(includes)
  foreach(include ${given_INCLUDE_DIRECTORIES})
    get_filename_component(include ${include} ABSOLUTE)
    list(APPEND includes ${include})
  endforeach()
  set(compiler)
  if(EXISTS ${TROUPE_FLATC}) # it may also be given as a bare name
    set(compiler ${TROUPE_FLATC})
  endif()

  foreach(schema ${given_UNPARSED_ARGUMENTS})
    get_filename_component(schema ${schema} ABSOLUTE)
    get_filename_component(name ${schema} NAME_WLE)
    troupe_schema_header(header ${schema} ${CMAKE_SOURCE_DIR})
    get_filename_component(id ${header} DIRECTORY)
    set_property(DIRECTORY APPEND PROPERTY "${folder} headers" ${header})
    set_property(DIRECTORY APPEND PROPERTY "${folder} names" ${name}_generated.h)
    set_property(DIRECTORY APPEND PROPERTY "${folder} file ${name}_generated.h" ${header})
    foreach(base ${CMAKE_CURRENT_SOURCE_DIR} ${includes})
      file(RELATIVE_PATH path ${base} ${schema})
      cmake_path(REPLACE_FILENAME path ${name}_generated.h)
      if(NOT path MATCHES "^\\.\\./")
        set_property(DIRECTORY APPEND PROPERTY "${folder} names" ${path})
        set_property(DIRECTORY APPEND PROPERTY "${folder} path ${path}" ${header})
      endif()
    endforeach()

    add_custom_command(OUTPUT ${folder}/${header}
      COMMAND ${CMAKE_COMMAND} -Dflatc=${TROUPE_FLATC} -Dschema=${schema} -Dname=${name} -Dfolder=${folder}/${id}
        -Droot=${CMAKE_SOURCE_DIR} "-Dincludes=${includes}" -P ${CMAKE_CURRENT_FUNCTION_LIST_FILE}
      DEPENDS ${schema} ${compiler} ${CMAKE_CURRENT_FUNCTION_LIST_FILE} DEPFILE ${folder}/${id}/${name}.d VERBATIM)
    set(step ${target}_${name}_schema)
    if(TARGET ${step})
      string(APPEND step _${id})
    endif()
    add_custom_target(${step} DEPENDS ${folder}/${header})
    add_dependencies(${target} ${step})
    if(troupe_IS_TOP_LEVEL) # for the linters
      add_dependencies(troupe_wire_headers ${step})
    endif()
  endforeach()
  target_include_directories(${target} SYSTEM PUBLIC $<BUILD_INTERFACE:${folder}>)
  if(NOT PROJECT_NAME STREQUAL "troupe") # a test scans troupe's own flows, so that builds need not read all its headers
    troupe_check_flows(${target})
  endif()
endfunction()
