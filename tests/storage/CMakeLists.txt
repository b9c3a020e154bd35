find_package(RocksDB REQUIRED)
find_package(fmt REQUIRED)

# The process that the crash and full-disk tests start, watch and kill.
add_executable(storage_child child.cc crowded_disk.cc snapshot_script.cc snapshot_support.cc support.cc sync_gate.cc write_script.cc)
target_link_libraries(storage_child PRIVATE kvbus_storage fmt::fmt)
target_include_directories(storage_child PRIVATE ${PROJECT_SOURCE_DIR}/tests)

kvbus_test(storage_tests
  SOURCES child_process.cc crash_test.cc crc32c_test.cc data_dir_test.cc disk_snapshot_test.cc disk_thread_test.cc full_disk_test.cc log_damage_test.cc mark_test.cc
          log_store_test.cc power_cut_test.cc reserve_test.cc restore_test.cc snapshot_damage_test.cc snapshot_script.cc snapshot_support.cc snapshot_test.cc support.cc sync_gate.cc write_script.cc
  LINKS kvbus_storage RocksDB::rocksdb-shared fmt::fmt THREADS)
target_compile_definitions(storage_tests PRIVATE STORAGE_CHILD="$<TARGET_FILE:storage_child>")
add_dependencies(storage_tests storage_child)
