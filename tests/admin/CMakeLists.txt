# Also for the tests of whole nodes.
add_library(http_connection STATIC http_connection.cc)
target_link_libraries(http_connection PUBLIC kvbus_base)
target_include_directories(http_connection PUBLIC ${PROJECT_SOURCE_DIR}/tests)

kvbus_test(admin_tests
  SOURCES http_server_test.cc listener_test.cc pages_test.cc ${PROJECT_SOURCE_DIR}/tests/bus/support/reserved_port.cc
  LINKS kvbus_admin http_connection THREADS)
