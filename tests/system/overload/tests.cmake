# A call from its socket to the state machine: deadlines, overload, interruptions, and who calls.
add_executable(overload_load overload/load/etcd.cc overload/load/main.cc overload/load/native.cc)
target_include_directories(overload_load PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(overload_load PRIVATE kvbus_client kvbus_base PkgConfig::NGHTTP2)
add_dependencies(tests_system overload_load)
add_dependencies(tests_system-conditions overload_load)

foreach(part abandoned burst callers interruptions)
  kvbus_python_test(overload_${part} system -m unittest overload.${part}_test FIXTURES etcd)
endforeach()
foreach(resource Link Disk Processor Memory)
  kvbus_python_test(overload_recovery_${resource} system-conditions -m unittest overload.recovery_test.${resource} FIXTURES etcd)
  set_tests_properties(overload_recovery_${resource} PROPERTIES RUN_SERIAL ON)
endforeach()
