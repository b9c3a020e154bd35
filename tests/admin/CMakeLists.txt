kvbus_test(admin_tests
  SOURCES http_server_test.cc listener_test.cc pages_test.cc
  LINKS kvbus_admin raw_connection THREADS)
