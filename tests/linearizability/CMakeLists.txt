# The checker of histories. It links nothing of src, so that both the simulator and programs with real processes can
# link it.
find_package(nlohmann_json REQUIRED)
add_library(linearizability STATIC
  checker.cc explanation.cc history_reader.cc history_writer.cc operation.cc placing.cc register.cc revisions.cc
  run_check.cc search.cc)
target_link_libraries(linearizability PUBLIC kvbus_options PRIVATE nlohmann_json::nlohmann_json)
target_include_directories(linearizability PUBLIC ${PROJECT_SOURCE_DIR}/tests)
if(NOT KVBUS_TESTS)
  return()
endif()

kvbus_test(linearizability_tests
  SOURCES checker_test.cc corruption_test.cc history_file_test.cc hard_test.cc notation.cc oracle.cc oracle_test.cc
          random_history.cc revisions_test.cc run_check_test.cc
  LINKS linearizability kvbus_base COMPUTES)

add_executable(linearizability_bench bench.cc random_history.cc)
target_link_libraries(linearizability_bench PRIVATE linearizability kvbus_base)
