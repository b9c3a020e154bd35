# Replies and watch events that are larger than any buffer.
set(quick_large_replies SlowReaders Authentication)
list(TRANSFORM quick_large_replies PREPEND large_replies.member_test.)
kvbus_python_test(large_replies_member system -m unittest ${quick_large_replies} FIXTURES etcd)
kvbus_python_test(large_replies_completion system -m unittest large_replies.completion_test.Member
                  large_replies.completion_test.Kvetcd FIXTURES etcd)
kvbus_python_test(large_replies_budget system -m unittest large_replies.member_test.Budget FIXTURES etcd)
kvbus_python_test(large_replies_long system-memory -m unittest large_replies.member_test.Long
                  large_replies.completion_test.Long FIXTURES etcd)
kvbus_python_test(large_replies_kubernetes system-kubernetes -m unittest large_replies.kubernetes_test FIXTURES etcd)
set_tests_properties(large_replies_kubernetes PROPERTIES RESOURCE_LOCK kubernetes TIMEOUT 1800)
