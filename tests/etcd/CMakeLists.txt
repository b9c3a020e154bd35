# Not among the unit tests, whose sanitized build would then compile libprotobuf's headers too.
kvbus_test(etcd_test SOURCES admission/load_test.cc admission/ticket_test.cc feeds_test.cc call_batcher_test.cc health_test.cc limits_test.cc
           renewal_batch_test.cc stall_tracker_test.cc watch_cursor_test.cc migration_users_test.cc
           connection_test.cc layout_test.cc start_queue_test.cc LINKS kvbus_etcd kvbus_migration)
# Whole calls, in front of a real node.
kvbus_test(etcd_calls_test
  SOURCES calls/api.cc calls/call_test.cc calls/metrics_test.cc calls/paged_model_test.cc calls/paged_replies_test.cc
          calls/services_test.cc calls/watch_stream_test.cc
  LINKS kvbus_etcd fake_ports)
