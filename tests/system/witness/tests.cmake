kvbus_python_test(witness_failures system -m unittest witness.failures_test)
kvbus_python_test(witness_members system -m unittest witness.members_test.KvbusEtcd witness.members_test.Kvd witness.members_test.Restore
                  witness.members_test.Settings FIXTURES etcd)
kvbus_python_test(witness_secrecy system -m unittest witness.secrecy_test)
kvbus_python_test(witness_latency system -m unittest witness.distance_test.Latency)
kvbus_python_test(witness_older_release system-previous -m unittest witness.members_test.OlderRelease FIXTURES soaked_release)
kvbus_python_test(preferred_leader_moves system -m unittest witness.preferred_test.Moves)
kvbus_python_test(preferred_leader_restarts system-slow -m unittest witness.preferred_test.Restarts)
add_test(NAME blackbox_witness COMMAND ${debian_python} -B -m blackbox.run --seed 1 --witness --programs $<TARGET_FILE_DIR:kvd>
         WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(blackbox_witness PROPERTIES LABELS system-slow SKIP_RETURN_CODE 77 TIMEOUT 600)
