find_library(ZMQ_LIBRARY zmq REQUIRED)

# Also for the tests of the HTTP port and of whole nodes.
add_library(raw_connection STATIC support/raw_connection.cc ../system/harness/ports.cc ../system/harness/wait.cc)
target_link_libraries(raw_connection PUBLIC kvbus_base)
target_include_directories(raw_connection PUBLIC ${PROJECT_SOURCE_DIR}/tests)

# The process that tests attack, kill and start again.
add_executable(bus_child child.cc)
target_link_libraries(bus_child PRIVATE kvbus_bus)

kvbus_test(bus_tests
  SOURCES abuse_test.cc change_over_test.cc client_endpoint_test.cc connections_test.cc envelope_test.cc intake_test.cc loop_test.cc
          hang_ups_test.cc identity_filter_test.cc peer_mesh_test.cc peer_watch_test.cc
          ../child_process.cc support/client_socket.cc
          support/test_node.cc url_test.cc write_interest_test.cc zmtp_test.cc
  LINKS kvbus_bus raw_connection kvbus_spawn ${ZMQ_LIBRARY} THREADS)
target_compile_definitions(bus_tests PRIVATE BUS_CHILD="$<TARGET_FILE:bus_child>")
add_dependencies(bus_tests bus_child)
