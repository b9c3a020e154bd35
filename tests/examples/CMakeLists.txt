# The examples that the public headers show, as programs, and a test that runs them against a cluster.
foreach(example put_get txn watch lock election lease backup users coroutine cache transfer throwaway_node)
  add_executable(example_${example} ${example}.cc)
  target_link_libraries(example_${example} PRIVATE kvbus_client)
  target_include_directories(example_${example} PRIVATE ${PROJECT_SOURCE_DIR}/tests)
  list(APPEND examples example_${example})
endforeach()

kvbus_test(examples_test SOURCES examples_test.cc ../system/system_test.cc LINKS system_harness)
target_compile_definitions(examples_test
  PRIVATE KVBUS_TEST_EXAMPLES="$<TARGET_FILE_DIR:example_watch>" KVBUS_TEST_SOURCE="${PROJECT_SOURCE_DIR}")
add_dependencies(examples_test ${examples})
