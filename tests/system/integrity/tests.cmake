# Damaged memory, diverged histories, the lease clock, and the copies in a data directory.
add_executable(powercut_disk powercut/disk.cc powercut/disk_main.cc)
target_link_libraries(powercut_disk PRIVATE system_harness)
target_compile_definitions(powercut_disk PRIVATE KVBUS_POWERCUT_REMEMBER="$<TARGET_FILE:powercut_remember>")
add_dependencies(powercut_disk powercut_remember)
add_dependencies(tests_system powercut_disk)

foreach(part copies histories lease_clock memory power_cuts rollbacks)
  kvbus_python_test(integrity_${part} system -m unittest integrity.${part}_test FIXTURES etcd)
endforeach()
