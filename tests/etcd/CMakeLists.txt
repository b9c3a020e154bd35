# Not among the unit tests, whose sanitized build would then compile libprotobuf's headers too.
kvbus_test(etcd_test SOURCES admission/load_test.cc admission/ticket_test.cc feeds_test.cc call_batcher_test.cc health_test.cc limits_test.cc
           renewal_batch_test.cc stall_tracker_test.cc watch_cursor_test.cc migration_users_test.cc
           connection_test.cc layout_test.cc start_queue_test.cc LINKS kvbus_etcd kvbus_migration)
