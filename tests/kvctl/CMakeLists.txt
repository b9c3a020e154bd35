kvbus_test(kvctl_nodes_test THREADS
  SOURCES served_nodes.cc action_search_test.cc bucket_store_test.cc old_state_test.cc uploader_test.cc ../storage/support.cc
  LINKS kvbus_kvctl kvbus_storage fake_ports)
