# A member that is behind catches up.
kvbus_python_test(catch_up_join system -m unittest catch_up.join_test FIXTURES etcd)
kvbus_python_test(catch_up_learner system -m unittest catch_up.learner_test)
kvbus_python_test(catch_up_traffic system -m unittest catch_up.traffic_test FIXTURES etcd)
kvbus_python_test(catch_up_flood system-slow -m unittest catch_up.flood_test FIXTURES etcd)
kvbus_python_test(catch_up_distance system-slow -m unittest catch_up.distance_test.FarFollower FIXTURES etcd)
set_tests_properties(catch_up_flood catch_up_distance PROPERTIES RUN_SERIAL ON)
