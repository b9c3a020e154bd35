# A plain model of the state machine, written from the headers alone, and its comparison with the real one.
add_library(oracle STATIC describe.cc random_auth.cc random_commands.cc reference_auth.cc reference_condition.cc
             reference_machine.cc reference_permissions.cc reference_range.cc reference_time.cc)
target_link_libraries(oracle PUBLIC kvbus_base)
target_include_directories(oracle PUBLIC ${PROJECT_SOURCE_DIR}/tests)

kvbus_test(oracle_reference_tests
  SOURCES describe_test.cc random_commands_test.cc reference_machine_test.cc reference_time_test.cc
  LINKS oracle)
kvbus_test(oracle_comparison_tests
  SOURCES auth_test.cc comparison.cc comparison_test.cc difference.cc image_test.cc parts_test.cc
  LINKS oracle kvbus_machine COMPUTES)
