# Not among the unit tests, whose sanitized build would then compile libprotobuf's headers too.
kvbus_test(etcd_test SOURCES watch_cursor_test.cc LINKS kvbus_etcd)
