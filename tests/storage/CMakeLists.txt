find_package(RocksDB REQUIRED)
find_package(fmt REQUIRED)

# The process that the crash and full-disk tests start, watch and kill.
add_executable(storage_child child.cc crowded_disk.cc snapshot_script.cc snapshot_support.cc support.cc sync_gate.cc write_script.cc)
target_link_libraries(storage_child PRIVATE kvbus_storage fmt::fmt)
target_include_directories(storage_child PRIVATE ${PROJECT_SOURCE_DIR}/tests)

kvbus_test(storage_tests
  SOURCES archive_test.cc ../child_process.cc crash_test.cc crc32c_test.cc data_dir_test.cc disk_snapshot_test.cc disk_thread_test.cc full_disk_test.cc log_damage_test.cc mark_test.cc
          log_store_test.cc power_cut_test.cc reserve_test.cc restore_test.cc snapshot_damage_test.cc snapshot_script.cc snapshot_support.cc snapshot_test.cc spare_table_test.cc support.cc sync_gate.cc wal_end_test.cc wal_test.cc write_script.cc format_test.cc history_files_test.cc history_test.cc history_rewrite_test.cc
  LINKS kvbus_spawn kvbus_storage RocksDB::rocksdb-shared fmt::fmt THREADS)
target_compile_definitions(storage_tests PRIVATE STORAGE_CHILD="$<TARGET_FILE:storage_child>")
add_dependencies(storage_tests storage_child)

kvbus_test(launcher_files_test SOURCES launcher_files_test.cc support.cc LINKS kvbus_launcher fake_ports)
kvbus_test(offsite_restore_test SOURCES offsite_restore_test.cc support.cc LINKS kvbus_kvctl kvbus_storage)

# The same tests on stores of level 5. Those left out change entries in the table `log`, or the file of a snapshot,
# which such a store does not have; wal_test.cc has their counterparts.
set(in_both *CrashTest.* Disk*)
if(NOT KVBUS_SANITIZE STREQUAL "thread")
  list(APPEND in_both LogStore* Snapshot*Test.* PowerCutTest.* FullDisk.* LogDamageTest.*)
endif()
set(left_out SnapshotDamageTest.* *.AHole *InEachOthersPlaces *InPlaceOfTheRightOne *.ARecordThatIsNone *.TermsThatFall)
list(JOIN in_both : in_both)
list(JOIN left_out : left_out)
add_test(NAME storage_tests_upgraded COMMAND storage_tests --gtest_filter=${in_both}-${left_out})
set_tests_properties(storage_tests_upgraded PROPERTIES LABELS "storage;threads" TIMEOUT 600 ENVIRONMENT
  "KVBUS_TEST_UPGRADED=1;TSAN_OPTIONS=suppressions=${PROJECT_SOURCE_DIR}/tests/tsan.supp")
