# Line tables take long to generate, and a failed assertion names its line without them.
add_compile_options($<$<CONFIG:Release>:-g0>)

set(CMAKE_UNITY_BUILD_BATCH_SIZE 32)

# The simulator is a part of kvlab, so it can be built without the tests, and without GoogleTest.
if(NOT KVBUS_TESTS)
  foreach(part simulated linearizability sim)
    add_subdirectory(${part} EXCLUDE_FROM_ALL)
  endforeach()
  return()
endif()

find_package(GTest REQUIRED)
include(GoogleTest)

# The parts in the order of what they stand on. Each is a label of ctest, and tests_PART builds its programs.
set(parts unit scenario oracle linearizability model sim cost storage bus admin etcd kvctl system lab examples install tooling)
# Some tests have a longer label, since they belong to another shard (tools/testing/shards.sh).
foreach(part ${parts} threads sim-self system-core system-slow system-memory system-upgrade system-previous system-manual system-differential system-packaging install-embedded)
  add_custom_target(tests_${part})
endforeach()

# kvbus_test(NAME SOURCES... LINKS... [THREADS] [COMPUTES] [LABEL label]): one test program. It links the folder it tests and what that
# links, no more. THREADS: what it tests has threads, so it is also one of tests_threads, with a label of that name.
# COMPUTES: its own code works for long, and is worth optimizing.
function(kvbus_test name)
  cmake_parse_arguments(ARG "THREADS;COMPUTES" "LABEL" "SOURCES;LINKS" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE ${ARG_LINKS} GTest::gmock_main)
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR}/tests)
  target_compile_options(${name} PRIVATE $<IF:$<BOOL:${ARG_COMPUTES}>,-O1,-O0>)
  if(KVBUS_SANITIZE MATCHES undefined)
    # What is tested has all checks; in tests these four would cost half of the time that they take to compile.
    target_compile_options(${name} PRIVATE -fno-sanitize=null,alignment,object-size,vptr)
  endif()
  get_filename_component(part ${CMAKE_CURRENT_SOURCE_DIR} NAME)
  if(ARG_LABEL)
    set(part ${ARG_LABEL})
  endif()
  add_dependencies(tests_${part} ${name})
  set(labels ${part})
  if(ARG_THREADS)
    add_dependencies(tests_threads ${name})
    list(APPEND labels threads)
  endif()
  if(KVBUS_SANITIZE)
    # Starting a sanitized process takes longer than most tests do, so a program is a few tests.
    foreach(shard RANGE 3)
      add_test(NAME ${name}_${shard} COMMAND ${name})
      set_tests_properties(${name}_${shard} PROPERTIES LABELS "${labels}" TIMEOUT 600 ENVIRONMENT
        "GTEST_TOTAL_SHARDS=4;GTEST_SHARD_INDEX=${shard};TSAN_OPTIONS=suppressions=${PROJECT_SOURCE_DIR}/tests/tsan.supp")
    endforeach()
  else()
    gtest_discover_tests(${name} NO_PRETTY_VALUES DISCOVERY_TIMEOUT 60 PROPERTIES LABELS ${part} TIMEOUT 300)
  endif()
endfunction()

find_program(debian_python python3 PATHS /usr/bin NO_DEFAULT_PATH)  # the one that has Debian's zmq and msgpack
find_program(debian_python python3 REQUIRED)

# kvbus_python_test(NAME LABEL ARGUMENTS... [FIXTURES fixtures...]): runs Python in the current source directory.
# unittest exits with 0 when it has skipped tests or found none, so its output decides too.
function(kvbus_python_test name label)
  cmake_parse_arguments(ARG "" "" "FIXTURES" ${ARGN})
  add_test(NAME ${name} COMMAND ${debian_python} -B ${ARG_UNPARSED_ARGUMENTS} -v WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES LABELS ${label} TIMEOUT 600 FIXTURES_REQUIRED "${ARG_FIXTURES}"
    SKIP_REGULAR_EXPRESSION "\nOK \\(skipped=" FAIL_REGULAR_EXPRESSION "\nRan 0 tests"
    ENVIRONMENT "KVBUS_TEST_BUILD=${PROJECT_BINARY_DIR};KVBUS_TEST_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
endfunction()

add_subdirectory(simulated)
foreach(part ${parts})
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${part}/CMakeLists.txt)
    add_subdirectory(${part})
  endif()
endforeach()
add_subdirectory(bench)
add_subdirectory(fuzz)
