# SPDX-License-Identifier: BSD-3-Clause
# One binary per tier; the folder below each tier mirrors the sources.
# tools/dev runs three tests for each core, as many of them mostly wait. A test that computes takes all three places.
# A test that keeps all cores busy runs alone (RUN_SERIAL), so that its time limit does not depend on the other tests.
set(whole_core 3)
# With a sanitizer, even the tests that mostly wait compute. Three on one core would run into the time limits of the nodes.
function(give_sanitized_tests_a_core)
  get_directory_property(tests TESTS)
  if(TROUPE_SANITIZE AND tests)
    set_tests_properties(${tests} PROPERTIES PROCESSORS ${whole_core})
  endif()
endfunction()
cmake_language(DEFER CALL give_sanitized_tests_a_core)
# Starting unit_tests takes longer than most of its cases, so the cases of one file share a process. Catch2 tags them with the
# name of that file. If it did not, the test would fail, and not pass without any case.
function(add_unit_tests)
  list(TRANSFORM ARGN REPLACE ".*/(.*)\\.cpp$" "\\1" OUTPUT_VARIABLE names)
  list(REMOVE_DUPLICATES names)
  list(REMOVE_ITEM names random_scenario) # It has no cases.
  foreach(name ${names})
    add_test(NAME "unit: ${name}" COMMAND unit_tests --filenames-as-tags "[#${name}]~[.]")
    set_tests_properties("unit: ${name}" PROPERTIES LABELS unit TIMEOUT ${case_seconds} PROCESSORS ${whole_core}
      FAIL_REGULAR_EXPRESSION "No tests ran")
  endforeach()
endfunction()
# Tests with the label `full` only run with `tools/dev test --full`.
if(TROUPE_TESTS)
  find_package(Catch2 CONFIG REQUIRED)
  if(Catch2_VERSION VERSION_GREATER_EQUAL 3)
    configure_file(support/catch3.hpp.in ${CMAKE_CURRENT_BINARY_DIR}/catch3/catch2/catch.hpp COPYONLY)
    target_include_directories(Catch2::Catch2 INTERFACE ${CMAKE_CURRENT_BINARY_DIR}/catch3)
    set(even_none --allow-running-no-tests)
  endif()
  set(case_seconds 240)
  if(TROUPE_SANITIZE)
    set(case_seconds 900)
  endif()
  find_package(rapidcheck CONFIG REQUIRED)
  # Below, SKIP_IS_FAILURE keeps Catch2 3 from taking four failed assertions for a skipped test; Catch2 2 ignores it.
  include(Catch)
  if(CMAKE_UNITY_BUILD)
    # No try block around each assertion: an exception fails and ends its case. The dev preset also shows its text.
    add_compile_definitions(CATCH_CONFIG_FAST_COMPILE)
  endif()
  file(GLOB_RECURSE support CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/support/*.cpp)
  list(FILTER support EXCLUDE REGEX "/fixtures/")
  foreach(tier unit actor sim system)
    file(GLOB_RECURSE tier_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${tier}/*.cpp)
    list(FILTER tier_sources EXCLUDE REGEX "/programs/")
    if(tier_sources)
      add_executable(${tier}_tests ${tier_sources})
      target_link_libraries(${tier}_tests PRIVATE troupe_test_support Catch2::Catch2WithMain)
      if(tier STREQUAL "sim")
        troupe_precompile(actor sim_tests)
      else()
        troupe_precompile(unoptimised ${tier}_tests)
      endif()
      if(tier STREQUAL "unit")
        target_compile_definitions(unit_tests PRIVATE TROUPE_FIXTURES="${CMAKE_CURRENT_SOURCE_DIR}/support/fixtures")
      endif()
      if(tier STREQUAL "system")
        add_dependencies(system_tests troupe troupe-bench)
        target_compile_definitions(system_tests PRIVATE TROUPE_BINARY="$<TARGET_FILE:troupe>")
        add_dependencies(system_tests examples_built)
        target_compile_definitions(system_tests PRIVATE TROUPE_PROGRAMS="${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
        foreach(program killed_node loaded_node)
          add_executable(${program} ${CMAKE_CURRENT_SOURCE_DIR}/system/programs/${program}.cpp)
          target_link_libraries(${program} PRIVATE troupe_node)
          troupe_precompile(unoptimised ${program})
          add_dependencies(system_tests ${program})
          string(TOUPPER ${program} name)
          target_compile_definitions(system_tests PRIVATE TROUPE_${name}="$<TARGET_FILE:${program}>")
        endforeach()
      endif()
      set(places ${whole_core})
      set(cases)
      if(tier STREQUAL "system" AND NOT TROUPE_SANITIZE) # with a sanitizer, they compute more than they wait
        set(places 1)
      endif()
      # A benchmark needs all cores and the disk, or its commands wait so long that they are refused. So the benchmarks
      # are a tier of their own, which does not run during the build.
      if(tier STREQUAL "system")
        set(cases TEST_SPEC "~[bench]~[.]")
        catch_discover_tests(system_tests SKIP_IS_FAILURE TEST_SPEC "[bench]~[.]" TEST_PREFIX "system: "
          PROPERTIES LABELS bench TIMEOUT ${case_seconds} RUN_SERIAL ON SKIP_REGULAR_EXPRESSION "TEST SKIPPED:")
      endif()
      if(tier STREQUAL "unit")
        add_unit_tests(${tier_sources})
      else()
        catch_discover_tests(${tier}_tests SKIP_IS_FAILURE ${cases} TEST_PREFIX "${tier}: "
          PROPERTIES LABELS ${tier} TIMEOUT ${case_seconds} PROCESSORS ${places} SKIP_REGULAR_EXPRESSION "TEST SKIPPED:")
      endif()
      add_test(NAME "${tier}: the hidden cases" COMMAND ${tier}_tests "[.]" ${even_none})
      set_tests_properties("${tier}: the hidden cases" PROPERTIES LABELS full TIMEOUT 3600 PROCESSORS ${whole_core})
    endif()
  endforeach()
  add_library(troupe_test_support INTERFACE)
  if(support)
    add_library(troupe_test_support_objects STATIC ${support})
    target_link_libraries(troupe_test_support_objects PUBLIC troupe_bench rapidcheck Catch2::Catch2)
    troupe_precompile(actor troupe_test_support_objects)
    troupe_schema(troupe_test_support_objects support/probe.fbs)
    target_link_libraries(troupe_test_support INTERFACE troupe_test_support_objects)
  endif()
  target_link_libraries(troupe_test_support INTERFACE troupe_bench rapidcheck rapidcheck_catch Catch2::Catch2)

  get_directory_property(examples DIRECTORY ${PROJECT_SOURCE_DIR}/examples BUILDSYSTEM_TARGETS)
  list(REMOVE_ITEM examples examples_built)
  list(APPEND examples high_score_test)
  get_directory_property(macros COMPILE_DEFINITIONS) # which the precompiled headers of the tests have
  set_property(TARGET ${examples} APPEND PROPERTY COMPILE_DEFINITIONS ${macros})
  troupe_precompile(unoptimised ${examples})

  add_test(NAME "system: tools/dev takes the packages that apt has" COMMAND system/tools/dev_packages_test
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties("system: tools/dev takes the packages that apt has" PROPERTIES LABELS system TIMEOUT 60)
  add_test(NAME "system: tools/dev counts each test once" COMMAND system/tools/dev_phases_test
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties("system: tools/dev counts each test once" PROPERTIES LABELS system TIMEOUT ${case_seconds})
  if(CCACHE_PROGRAM AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    add_test(NAME "system: a new comment renews the precompiled headers"
      COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/system/tools/precompiled_cache_test ${CMAKE_CXX_COMPILER})
    set_tests_properties("system: a new comment renews the precompiled headers" PROPERTIES LABELS system TIMEOUT 60)
  endif()

  if(TROUPE_SANITIZE)
    add_subdirectory(sanitizer)
  else() # a program that links instrumented libraries has to be instrumented, too
    add_test(NAME "install: projects outside of this one" COMMAND install/outside_projects ${CMAKE_BINARY_DIR}
      WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    set_tests_properties("install: projects outside of this one" PROPERTIES LABELS install TIMEOUT 900
      PROCESSORS ${whole_core} COST 100)
    add_test(NAME "install: FetchContent builds all of troupe" COMMAND install/outside_projects ${CMAKE_BINARY_DIR}
      WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    set_tests_properties("install: FetchContent builds all of troupe" PROPERTIES LABELS "install;full" TIMEOUT 5400
      RUN_SERIAL ON ENVIRONMENT TROUPE_WHOLE_BUILD=1)
  endif()

  # Interop: one fixture installs and builds the foreign peers, the tests drive them.
  set(go_peer ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/go_peer)
  file(GLOB interop_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/interop/*.cpp)
  add_executable(interop_tests ${interop_sources})
  target_link_libraries(interop_tests PRIVATE troupe_test_support Catch2::Catch2WithMain Boost::json OpenSSL::Crypto)
  target_compile_definitions(interop_tests PRIVATE TROUPE_GO_PEER="${go_peer}"
    TROUPE_RUST_FOLDER="${CMAKE_CURRENT_BINARY_DIR}/gossip_peers")
  troupe_precompile(unoptimised interop_tests)
  add_test(NAME "interop: prepare the peers" COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/interop/prepare ${go_peer})
  set_tests_properties("interop: prepare the peers" PROPERTIES LABELS interop TIMEOUT 900 FIXTURES_SETUP interop_peers
    PROCESSORS ${whole_core} COST 300)
  catch_discover_tests(interop_tests SKIP_IS_FAILURE TEST_PREFIX ""
    PROPERTIES LABELS interop TIMEOUT 240 FIXTURES_REQUIRED interop_peers SKIP_REGULAR_EXPRESSION "TEST SKIPPED:")
  # The cases with rust-libp2p are hidden, and build their peer themselves.
  add_test(NAME "interop rust: every transport" COMMAND interop_tests [rust])
  set_tests_properties("interop rust: every transport" PROPERTIES LABELS full TIMEOUT 5400 RUN_SERIAL ON
    SKIP_REGULAR_EXPRESSION "TEST SKIPPED:")
endif()
if(TROUPE_TESTS)
  find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
  set(check ${CMAKE_SOURCE_DIR}/tools/check)
  set(python ${Python3_EXECUTABLE} -B)
  add_test(NAME "check: style and layers" COMMAND ${python} ${check}/check.py)
  add_test(NAME "check: every rule fails its fixture" COMMAND ${python} ${check}/prove.py --compiler ${CMAKE_CXX_COMPILER})
  add_test(NAME "check: headers stand alone"
    COMMAND ${python} ${check}/headers.py --changed --build ${CMAKE_BINARY_DIR} --compiler ${CMAKE_CXX_COMPILER})
  set_tests_properties("check: style and layers" "check: every rule fails its fixture" "check: headers stand alone"
    PROPERTIES LABELS check TIMEOUT 240)
  set_tests_properties("check: headers stand alone" PROPERTIES TIMEOUT 1800 RUN_SERIAL ON)
endif()
if(TROUPE_TESTS)
  file(GLOB_RECURSE pages CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}
    ${PROJECT_SOURCE_DIR}/docs/*.md ${PROJECT_SOURCE_DIR}/examples/*.md)
  add_test(NAME "docs: index, anchors and C++ reference" COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/docs/manual_test.py)
  add_test(NAME "docs: the generated pages are up to date"
    COMMAND ${python} ${PROJECT_SOURCE_DIR}/tools/docs/reference.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} --check)
  set_tests_properties("docs: index, anchors and C++ reference" "docs: the generated pages are up to date"
    PROPERTIES LABELS docs TIMEOUT ${case_seconds})
  foreach(page README.md ${pages})
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${page}) # it may get its first block
    file(STRINGS ${PROJECT_SOURCE_DIR}/${page} blocks REGEX "^```sh$")
    if(blocks)
      add_test(NAME "docs: ${page}"
        COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/docs/run_commands.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${page})
      set_tests_properties("docs: ${page}" PROPERTIES LABELS docs TIMEOUT 900 COST 20)
    endif()
  endforeach()
  foreach(part Messages Agreement OpenApi Validator)
    add_test(NAME "system: HTTP API: ${part}" COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/system/api_test.py
      $<TARGET_FILE:troupe> $<TARGET_FILE:bank_with_all_services> ${part})
    set_tests_properties("system: HTTP API: ${part}" PROPERTIES LABELS system TIMEOUT ${case_seconds} SKIP_RETURN_CODE 77)
  endforeach()
  function(program_test name script)
    add_test(NAME "system: ${name}" COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/system/${script} ${ARGN})
    set_tests_properties("system: ${name}" PROPERTIES LABELS system TIMEOUT ${case_seconds})
  endfunction()
  foreach(program troupe bank bank_with_all_services)
    program_test("the help of ${program}" help_test.py $<TARGET_FILE:${program}>)
  endforeach()
  program_test("each request body has a schema" openapi_bodies_test.py $<TARGET_FILE:troupe> $<TARGET_FILE:bank>)
  program_test("the shipped scenarios are found" shipped_scenarios_test.py $<TARGET_FILE:troupe> $<TARGET_FILE:bank>)
  function(storage_tests subject)
    foreach(part ${ARGN})
      add_test(NAME "system: ${subject}: ${part}"
        COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/system/${subject}_test.py $<TARGET_FILE:troupe> ${part})
      set_tests_properties("system: ${subject}: ${part}" PROPERTIES LABELS system TIMEOUT ${case_seconds})
    endforeach()
  endfunction()
  storage_tests(folders Transfers Resuming Listings Keeping SmallFiles OverlayTransfers OverlayResuming OverlayListings
                OverlayKeeping)
  storage_tests(traces Line Gaps)
  storage_tests(payments Buying Refusals Credit Settling Rules)
  storage_tests(gateway Gateway OverlayGateway)
  storage_tests(public_gateway PublicGateway)
  storage_tests(private_files Private OverlayPrivate Topics)
  storage_tests(versions Versions SmallNetwork)
  storage_tests(publishing Links OverlayLinks Sites Damage)
  storage_tests(safe_files Secrets Keeping Credit)
  storage_tests(parity Parity)
  storage_tests(feeds Feeds Pins)
  storage_tests(custody Chain Policies Refusals)
  storage_tests(snapshots Line States Faults Observers)
  set_tests_properties("system: snapshots: Observers" PROPERTIES SKIP_RETURN_CODE 77)
  foreach(part Settings Quic Cuts Containers)
    add_test(NAME "system: networks: ${part}"
      COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/system/networks_test.py $<TARGET_FILE:troupe> ${part})
    set_tests_properties("system: networks: ${part}" PROPERTIES LABELS system TIMEOUT ${case_seconds} SKIP_RETURN_CODE 77)
  endforeach()
  storage_tests(groups Approval Years)
  foreach(part Routers Trouble Paths Probes Go)
    program_test("relays: ${part}" relays_test.py $<TARGET_FILE:troupe> ${part} ${go_peer})
    set_tests_properties("system: relays: ${part}" PROPERTIES SKIP_RETURN_CODE 77)
  endforeach()
  set_tests_properties("system: relays: Go" PROPERTIES FIXTURES_REQUIRED interop_peers)
  foreach(part Quick Commands Scripts)
    add_test(NAME "system: benchmarks: ${part}"
      COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/system/benchmarks_test.py $<TARGET_FILE:troupe> ${go_peer} ${part})
  endforeach()
  set_tests_properties("system: benchmarks: Quick" PROPERTIES LABELS system TIMEOUT ${case_seconds})
  set_tests_properties("system: benchmarks: Commands" "system: benchmarks: Scripts" PROPERTIES LABELS full TIMEOUT 3600
    RUN_SERIAL ON)
  set_tests_properties("system: benchmarks: Scripts" PROPERTIES FIXTURES_REQUIRED interop_peers
    SKIP_REGULAR_EXPRESSION "OK \\(skipped=") # a rival is missing
  # It builds its peers itself, so that an ordinary run needs no Rust.
  set(gossip_test "interop: gossipsub with rust, go and js loses nothing")
  add_test(NAME ${gossip_test} COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/interop/gossip_test.py
    $<TARGET_FILE:troupe> ${CMAKE_CURRENT_BINARY_DIR}/gossip_peers)
  set_tests_properties(${gossip_test} PROPERTIES LABELS full TIMEOUT 5400 RUN_SERIAL ON SKIP_RETURN_CODE 77)
  add_subdirectory(lab)
  add_subdirectory(mutation)
  add_subdirectory(determinism)
  add_subdirectory(browser)
  add_subdirectory(lint)
  add_subdirectory(compat)
  add_subdirectory(durable)
  include(install/deploy.cmake)
endif()
if(TROUPE_TESTS OR TROUPE_FUZZ)
  add_subdirectory(fuzz)
endif()

# The tiers system, docs, browser and interop mostly wait. tools/dev builds the target early_programs first, and runs those
# tiers while the rest compiles. The target has every program except those that only other tiers use.
function(add_early_programs folder)
  get_directory_property(targets DIRECTORY ${folder} BUILDSYSTEM_TARGETS)
  list(REMOVE_ITEM targets unit_tests actor_tests sim_tests)
  foreach(target ${targets})
    get_target_property(type ${target} TYPE)
    if(type STREQUAL EXECUTABLE)
      add_dependencies(early_programs ${target})
    endif()
  endforeach()
  get_directory_property(folders DIRECTORY ${folder} SUBDIRECTORIES)
  list(FILTER folders EXCLUDE REGEX "/tests/(compat|fuzz|mutation)$")
  foreach(folder ${folders})
    add_early_programs(${folder})
  endforeach()
endfunction()
if(TROUPE_TESTS)
  add_custom_target(early_programs)
  add_early_programs(${PROJECT_SOURCE_DIR})
endif()
