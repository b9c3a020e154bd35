# Real kvd processes, killed, paused, starved and fed with nonsense. What is built here builds the programs
# under test too.
add_compile_options(${quick_to_compile})
find_package(CLI11 REQUIRED)

add_library(system_harness STATIC
  harness/cluster.cc harness/log_reader.cc harness/outcome.cc harness/process.cc harness/program.cc harness/small_disk.cc harness/steady_writes.cc harness/table.cc
  harness/test_dir.cc)
target_link_libraries(system_harness PUBLIC kvbus_client kvbus_base linearizability raw_connection)
target_include_directories(system_harness PUBLIC ${PROJECT_SOURCE_DIR}/tests)
target_compile_definitions(system_harness
  PRIVATE KVBUS_TEST_KVD="$<TARGET_FILE:kvd>" KVBUS_TEST_KVCTL="$<TARGET_FILE:kvctl>")
if(NOT KVBUS_SANITIZE)  # a sanitized test is given its kvd in KVBUS_TEST_KVD
  add_dependencies(system_harness kvd kvctl)
endif()

add_executable(crash_test
  crash/audit.cc crash/hot_keys.cc crash/load.cc crash/main.cc crash/rounds.cc crash/unique_keys.cc)
target_link_libraries(crash_test PRIVATE system_harness CLI11::CLI11)
add_executable(failover_test failover/main.cc)
target_link_libraries(failover_test PRIVATE system_harness CLI11::CLI11)
add_executable(watch_test
  watch/company.cc watch/fleet.cc watch/main.cc watch/reference.cc watch/stream.cc watch/writers.cc)
target_link_libraries(watch_test PRIVATE system_harness CLI11::CLI11)
add_executable(beside_etcd_test beside_etcd/main.cc beside_etcd/script.cc beside_etcd/tool.cc)
target_link_libraries(beside_etcd_test PRIVATE system_harness CLI11::CLI11)
add_executable(overwrite_test longevity/figures.cc longevity/overwrites.cc longevity/writes.cc)
target_link_libraries(overwrite_test PRIVATE system_harness CLI11::CLI11)
add_executable(restart_bench longevity/figures.cc longevity/restart.cc longevity/writes.cc)
target_link_libraries(restart_bench PRIVATE system_harness CLI11::CLI11)
add_executable(members_test members/main.cc members/machines.cc)
target_link_libraries(members_test PRIVATE system_harness CLI11::CLI11)
add_executable(join_bench longevity/figures.cc longevity/writes.cc members/join.cc members/slow_line.cc)
target_link_libraries(join_bench PRIVATE system_harness CLI11::CLI11)
# The library that its nodes load remembers what they made durable; so a cut can take the rest away.
add_library(powercut_remember MODULE powercut/remember.cc)
target_link_libraries(powercut_remember PRIVATE ${CMAKE_DL_LIBS})
add_executable(powercut_test
  powercut/audit.cc powercut/disk.cc powercut/kernel.cc powercut/kernel_lives.cc powercut/lives.cc powercut/load.cc
  powercut/main.cc powercut/promises.cc)
target_link_libraries(powercut_test PRIVATE system_harness CLI11::CLI11)
target_compile_definitions(powercut_test PRIVATE KVBUS_POWERCUT_REMEMBER="$<TARGET_FILE:powercut_remember>")
add_dependencies(powercut_test powercut_remember)
add_dependencies(tests_system-core product crash_test)
add_dependencies(tests_system product powercut_test failover_test watch_test members_test example_put_get example_users)
add_dependencies(tests_system-memory overwrite_test)

add_test(NAME fetch_etcd COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/beside_etcd/fetch_etcd.sh ${PROJECT_BINARY_DIR})
set_tests_properties(fetch_etcd PROPERTIES LABELS system FIXTURES_SETUP etcd SKIP_RETURN_CODE 77 TIMEOUT 600)

# The short forms; tests/README.md has the long ones. Their seeds are fixed, and only a hang exceeds their bounds.
add_test(NAME crash_test COMMAND crash_test --rounds 8 --everyone-every 4 --seed 1)
add_test(NAME powercut_test COMMAND powercut_test --cuts 40 --clusters 2 --seed 1)
add_test(NAME failover_test COMMAND failover_test --trials 3 --no-election-timeout)
add_test(NAME watch_test COMMAND watch_test --rounds 2 --slow-pairs 1 --slow-seconds 2 --slow-cost-max 100 --seed 1)
add_test(NAME overwrite_test
         COMMAND overwrite_test --writes 2000000 --keys 1000 --value-bytes 64 --disk-max 200
                 --kvd-flag=--history-bytes=1MiB --kvd-flag=--snapshot-log-bytes=4MiB)
add_test(NAME restart_bench COMMAND restart_bench --keys 20000 --trials 1)
add_test(NAME members_test COMMAND members_test --pause-max-ms 10000)
add_test(NAME machines_test COMMAND members_test --machines 8)
add_test(NAME join_bench COMMAND join_bench --keys 50000 --seconds 2)
add_test(NAME beside_etcd_test
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/beside_etcd/test.sh ${PROJECT_BINARY_DIR})
set_tests_properties(crash_test PROPERTIES LABELS system-core TIMEOUT 300)
set_tests_properties(overwrite_test PROPERTIES LABELS system-memory TIMEOUT 300 RUN_SERIAL ON)
set_tests_properties(powercut_test failover_test watch_test restart_bench members_test machines_test
                     join_bench PROPERTIES LABELS system TIMEOUT 300)
# COST: the one that takes longest begins first.
set_tests_properties(beside_etcd_test PROPERTIES LABELS system SKIP_RETURN_CODE 77 TIMEOUT 300 COST 30 FIXTURES_REQUIRED etcd)

kvbus_test(system_test
  SOURCES system_test.cc backup_test.cc command_line_test.cc cluster_test.cc damage_test.cc dev_test.cc disk_full_test.cc garbage_test.cc huge_pages_test.cc
          harness_test.cc kvctl_data_test.cc kvctl_history_test.cc kvctl_lease_test.cc kvctl_lock_test.cc kvctl_repl_test.cc kvctl_test.cc
          kvctl_watch_test.cc library_test.cc lost_disk_test.cc membership_test.cc memory_limit_test.cc quorum_test.cc raw_client_test.cc refusal_test.cc snapshot_test.cc verification_test.cc
          packages/overrides_test.cc
  LINKS system_harness kvbus_storage LABEL system-core)
target_compile_definitions(system_test
  PRIVATE KVBUS_TEST_PYTHON="${debian_python}" KVBUS_TEST_SCRIPTS="${CMAKE_CURRENT_SOURCE_DIR}"
          KVBUS_TEST_VARIANTS="${CMAKE_CURRENT_BINARY_DIR}")
foreach(function accept4 recv crypto_box_open)
  file(CONFIGURE OUTPUT hiding_${function}.map CONTENT "{ local: ${function}; };\n")
  add_executable(kvd_hiding_${function} $<TARGET_OBJECTS:kvd>)
  target_link_libraries(kvd_hiding_${function} PRIVATE kvbus_kvd)
  target_link_options(kvd_hiding_${function} PRIVATE -s LINKER:--version-script=${CMAKE_CURRENT_BINARY_DIR}/hiding_${function}.map)
  set_target_properties(kvd_hiding_${function} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
  add_dependencies(system_test kvd_hiding_${function})
endforeach()
kvbus_test(recipes_test SOURCES system_test.cc recipes/cache_test.cc recipes/future_test.cc recipes/lock_test.cc recipes/transaction_test.cc
  LINKS system_harness THREADS)
kvbus_python_test(bundled_loader system-core -m unittest packages.loader_test)
kvbus_python_test(etcd_member_core system-core -m unittest etcd_member.core_test)
kvbus_python_test(dev_etcd system-core -m unittest etcd_api.dev_test)
kvbus_python_test(python_fixture system-core -m unittest harness.cluster_test)

# What stands around a node misbehaves. A library of environment_faults/preload takes the place of some system calls in the nodes
# that a test starts with it (environment_faults/preload.h).
file(GLOB environment_faults_tests CONFIGURE_DEPENDS environment_faults/*_test.cc)
file(GLOB preload_sources CONFIGURE_DEPENDS environment_faults/preload/*.cc)
kvbus_test(environment_faults_test
  SOURCES system_test.cc environment_faults/preload.cc ${environment_faults_tests} longevity/figures.cc
  LINKS system_harness)
foreach(source ${preload_sources})
  get_filename_component(name ${source} NAME_WE)
  add_library(preload_${name} MODULE ${source})
  target_link_libraries(preload_${name} PRIVATE ${CMAKE_DL_LIBS})
  add_dependencies(environment_faults_test preload_${name})
endforeach()
target_compile_definitions(environment_faults_test
  PRIVATE KVBUS_TEST_PYTHON="${debian_python}" KVBUS_TEST_SCRIPTS="${CMAKE_CURRENT_SOURCE_DIR}"
          KVBUS_TEST_PRELOADS="${CMAKE_CURRENT_BINARY_DIR}")

add_executable(endurance_test
  endurance/crowd.cc endurance/main.cc endurance/trouble.cc longevity/figures.cc environment_faults/preload.cc
  ${PROJECT_SOURCE_DIR}/src/process/open_files.cc)
target_link_libraries(endurance_test PRIVATE system_harness CLI11::CLI11)
target_compile_definitions(endurance_test PRIVATE KVBUS_TEST_PRELOADS="${CMAKE_CURRENT_BINARY_DIR}")
add_dependencies(endurance_test preload_names)
add_test(NAME endurance_test COMMAND endurance_test --seconds 4 --interval-us 5000 --wait-max-ms 10000)
set_tests_properties(endurance_test PROPERTIES LABELS system TIMEOUT 300)

# Two releases side by side. The older one is built from the repository's own history.
add_executable(releases_test releases/main.cc ../bus/support/client_socket.cc)
add_dependencies(releases_test kvbus)
target_link_libraries(releases_test PRIVATE system_harness CLI11::CLI11)
set(scripts ${CMAKE_CURRENT_SOURCE_DIR}/releases)
function(kvbus_build_release release label)
  add_test(NAME build_${release}_release COMMAND ${scripts}/build_older.sh ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
  set_tests_properties(build_${release}_release PROPERTIES LABELS ${label} FIXTURES_SETUP ${release}_release RUN_SERIAL ON
                       SKIP_RETURN_CODE 77 TIMEOUT 3600 ENVIRONMENT KVBUS_TEST_RELEASE=${release})
endfunction()
function(kvbus_upgrade_tests release label)
  add_dependencies(tests_${label} product releases_test)
  kvbus_build_release(${release} ${label})
  add_test(NAME upgrade_from_${release} COMMAND ${scripts}/test.sh ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR} --wait-max-ms 10000)
  set_tests_properties(upgrade_from_${release} PROPERTIES LABELS ${label} FIXTURES_REQUIRED ${release}_release
                       SKIP_RETURN_CODE 77 TIMEOUT 600 ENVIRONMENT KVBUS_TEST_RELEASE=${release})
endfunction()
kvbus_upgrade_tests(older system-upgrade)
kvbus_upgrade_tests(previous system-previous)
kvbus_upgrade_tests(recent system-previous)
kvbus_python_test(recent_rolling_upgrade system-previous -m unittest releases.rolling_test FIXTURES recent_release)
# CI builds only kvbus-etcd of the last release.
add_test(NAME build_last_kvbus_etcd COMMAND ${scripts}/build_older.sh ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR} kvbus-etcd)
set_tests_properties(build_last_kvbus_etcd PROPERTIES LABELS system-upgrade FIXTURES_SETUP last_kvbus_etcd RUN_SERIAL ON
                     SKIP_RETURN_CODE 77 TIMEOUT 3600 ENVIRONMENT KVBUS_TEST_RELEASE=first_witness)
kvbus_python_test(last_release_upgrade system-upgrade -m unittest releases.last_release_test FIXTURES last_kvbus_etcd)
kvbus_build_release(soaked system-previous)
kvbus_python_test(soaked_upgrade system-previous -m unittest releases.soak_test FIXTURES etcd soaked_release)
kvbus_python_test(older_backups system-upgrade -m unittest releases.backups_test.Oldest FIXTURES older_release)
kvbus_python_test(previous_backups system-previous -m unittest releases.backups_test.Previous FIXTURES previous_release)
kvbus_python_test(older_node system-upgrade -m unittest releases.older_node_test FIXTURES older_release)
kvbus_python_test(security_upgrade system-upgrade -m unittest security.renewal_test.TakingUpKeys FIXTURES older_release)

kvbus_python_test(manual_reference system -m unittest manual.reference_test)
kvbus_python_test(memory_quick system -m unittest memory.node_test.Quick)
kvbus_python_test(memory_large system-memory -m unittest memory.node_test.Large)
kvbus_python_test(manual_demo system-manual -m unittest manual.demo_test)
kvbus_python_test(manual_procedures system-manual -m unittest manual.procedures_test.Kvd FIXTURES etcd previous_release)
kvbus_python_test(manual_procedures_etcd system-manual -m unittest manual.procedures_test.KvbusEtcd FIXTURES etcd recent_release)

kvbus_python_test(kvbench_test system kvbench_test.py $<TARGET_FILE_DIR:kvbench>)
kvbus_python_test(kvctl_commands system -m unittest kvctl.data_test kvctl.scripts_test kvctl.terminal_test FIXTURES etcd)
foreach(part browse contexts)
  kvbus_python_test(kvctl_${part} system -m unittest kvctl.${part}_test)
endforeach()
foreach(part connections selection url_cluster url_commands)
  kvbus_python_test(kvctl_${part} system -m unittest kvctl.${part}_test FIXTURES etcd)
endforeach()
foreach(part longest_keys edges sharing console)
  kvbus_python_test(limits_${part} system -m unittest limits.${part}_test)
endforeach()
kvbus_python_test(limits_crowds system-memory -m unittest limits.crowds_test)
kvbus_python_test(console_server system -m unittest console.server_test)
kvbus_python_test(decoding_commands system -m unittest decoding.commands_test)
kvbus_python_test(security_renewal system -m unittest security.renewal_test.Renewal)
foreach(part keys strangers)
  kvbus_python_test(security_${part} system -m unittest security.${part}_test)
endforeach()
foreach(part access client_certificates lockout restart rules verifier)
  kvbus_python_test(security_${part} system -m unittest security.${part}_test FIXTURES etcd)
endforeach()
kvbus_python_test(security_verifier_control system-differential -m unittest security.verifier_control_test FIXTURES etcd)
foreach(part addresses api continuity crowd failures faulty_clients in_process inputs local_reads watch_creation watches)
  kvbus_python_test(etcd_${part} system -m unittest etcd_api.${part}_test FIXTURES etcd)
endforeach()
foreach(part lifecycle members peer_tls users metrics threads memory addresses settings locks timing revisions integrations)
  kvbus_python_test(etcd_member_${part} system -m unittest etcd_member.${part}_test FIXTURES etcd)
endforeach()
foreach(part live failures users members resets stopping snapshot takeover)
  kvbus_python_test(migration_${part} system -m unittest migration.${part}_test FIXTURES etcd)
endforeach()
kvbus_python_test(large_replies_api_budget system -m unittest large_replies.api_test.Budget)
set(large_replies Memory Ranges Writes Stop)
list(TRANSFORM large_replies PREPEND large_replies.api_test.)
kvbus_python_test(large_replies_api system -m unittest ${large_replies})
kvbus_python_test(large_replies_huge system-memory -m unittest large_replies.api_test.HugeReplies)
set_tests_properties(large_replies_huge PROPERTIES RUN_SERIAL ON)
foreach(part monitoring settings)
  kvbus_python_test(kvd_${part} system -m unittest kvd.${part}_test)
endforeach()
kvbus_python_test(settings_every_form system -m unittest settings.every_form_test)
kvbus_python_test(settings_of_release system-previous -m unittest settings.release_test FIXTURES first_witness_release)
foreach(part exports into_etcd restore)
  kvbus_python_test(backups_${part} system -m unittest backups.${part}_test FIXTURES etcd)
endforeach()
kvbus_python_test(offsite_directory system -m unittest offsite.directory_test)
kvbus_python_test(offsite_bucket system -m unittest offsite.bucket_test.Rclone offsite.bucket_test.Listing)
kvbus_python_test(offsite_command system -m unittest offsite.command_test)
kvbus_python_test(offsite_histories system -m unittest offsite.histories_test)
kvbus_python_test(backups_scheduled system -m unittest backups.scheduled_test)
kvbus_python_test(backups_memory system-memory -m unittest backups.memory_test FIXTURES etcd)
add_dependencies(tests_system-memory product)

kvbus_python_test(blackbox_checks system -m unittest blackbox.checks_test)
kvbus_python_test(promises_logic system -m unittest promises.logic_test)
add_test(NAME promises COMMAND ${debian_python} -B -m promises.run --seed 2965 4942 WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(promises PROPERTIES LABELS system SKIP_RETURN_CODE 77 TIMEOUT 1200 ENVIRONMENT KVBUS_TEST_BUILD=${PROJECT_BINARY_DIR})
add_dependencies(tests_system preload_slow_disk preload_clock)

# The central tests for one form of cluster, under a condition of harness/conditions.py.
function(kvbus_central_test condition form members label)
  set(name conditions_${condition}_${form}_${members})
  kvbus_python_test(${name} ${label} -m unittest conditions.central_test -k .${form}.)
  set_property(TEST ${name} APPEND PROPERTY ENVIRONMENT KVBUS_TEST_CONDITION=${condition} KVBUS_TEST_MEMBERS=${members})
  set_tests_properties(${name} PROPERTIES TIMEOUT 1200)
endfunction()
foreach(condition rtt1000 rtt300 rtt120 no_quorum slow_disk repeats memory ipv6 two_addresses unit_stop)
  kvbus_central_test(${condition} Kvd 3 system-conditions)
  kvbus_central_test(${condition} KvbusEtcd 3 system-conditions)
  if(condition MATCHES ^rtt)
    kvbus_central_test(${condition} Kvd 5 system-conditions)
    kvbus_central_test(${condition} KvbusEtcd 5 system-conditions)
  endif()
  kvbus_python_test(conditions_${condition}_fixture system-conditions -m unittest conditions.fixture_test)
  set_property(TEST conditions_${condition}_fixture APPEND PROPERTY ENVIRONMENT KVBUS_TEST_CONDITION=${condition})
endforeach()
set_tests_properties(conditions_rtt120_KvbusEtcd_3 PROPERTIES LABELS system)
kvbus_python_test(etcd_member_lock_outage system-conditions -m unittest etcd_member.lock_outage_test FIXTURES etcd)
add_custom_target(tests_system-conditions)
add_dependencies(tests_system-conditions product preload_slow_disk)

add_test(NAME fetch_reference COMMAND ${PROJECT_SOURCE_DIR}/tools/comparison/fetch_reference_etcd ${PROJECT_BINARY_DIR}/reference-etcd)
set_tests_properties(fetch_reference PROPERTIES LABELS system-differential FIXTURES_SETUP reference SKIP_RETURN_CODE 77 TIMEOUT 600)
kvbus_python_test(differential_test system-differential -m unittest differential.differential_test FIXTURES reference)
kvbus_python_test(migration_shutdown system-differential -m unittest migration.shutdown_test FIXTURES reference)
set_tests_properties(differential_test PROPERTIES TIMEOUT 3600)
add_dependencies(tests_system-differential product)
add_dependencies(tests_system-manual product)

# Each runs on kvbus-etcd, and on etcd 3.5 as the control.
kvbus_python_test(etcd_deployments_configurations system -m unittest etcd_deployments.configurations_test FIXTURES etcd)
foreach(part configurations guides bitnami kubespray statefulset)
  set(arguments system-deployments -m unittest etcd_deployments.${part}_test FIXTURES reference)
  if(NOT part STREQUAL configurations)
    kvbus_python_test(etcd_deployments_${part} ${arguments})
  endif()
  kvbus_python_test(etcd_deployments_${part}_control ${arguments})
  set_property(TEST etcd_deployments_${part}_control APPEND PROPERTY ENVIRONMENT KVBUS_TEST_SERVER=etcd)
endforeach()
kvbus_python_test(decoding_kubernetes system-deployments -m unittest decoding.kubernetes_test FIXTURES reference)
# The first of these installs kube-apiserver.
set_tests_properties(etcd_deployments_guides etcd_deployments_guides_control decoding_kubernetes PROPERTIES RESOURCE_LOCK kubernetes TIMEOUT 1800)
kvbus_python_test(etcd_member_compaction system-deployments -m unittest etcd_member.compaction_test FIXTURES etcd)
foreach(module backups.exports backups.into_etcd migration.takeover etcd_deployments.maintenance)
  string(REPLACE . _ name ${module}_etcd_3_5)
  kvbus_python_test(${name} system-deployments -m unittest ${module}_test FIXTURES reference)
  set_property(TEST ${name} APPEND PROPERTY ENVIRONMENT KVBUS_TEST_ETCD_TOOLS=reference)
endforeach()
add_custom_target(tests_system-deployments)
add_dependencies(tests_system-deployments product)

kvbus_python_test(undo_kubernetes system-kubernetes -m unittest undo.kubernetes_test FIXTURES etcd)
kvbus_python_test(undo_mistakes system-kubernetes -m unittest undo.mistakes_test FIXTURES etcd)
kvbus_python_test(offsite_seaweedfs system-kubernetes -m unittest offsite.bucket_test.SeaweedFs)
kvbus_python_test(offsite_kubernetes system-kubernetes -m unittest offsite.kubernetes_test)
set_tests_properties(undo_kubernetes undo_mistakes offsite_kubernetes PROPERTIES RESOURCE_LOCK kubernetes TIMEOUT 1800)
add_custom_target(tests_system-kubernetes)
add_dependencies(tests_system-kubernetes product)

# The table of limits is true.
add_test(NAME limits_table COMMAND ${debian_python} ${PROJECT_SOURCE_DIR}/tests/limits_table.py ${PROJECT_SOURCE_DIR})
set_tests_properties(limits_table PROPERTIES LABELS system TIMEOUT 60)

# These tests take too long to build or run for .ci/run, so this label replaces the label "system" that they got above.
set(slow_programs beside_etcd_test endurance_test join_bench restart_bench)
add_dependencies(tests_system-slow tests_system ${slow_programs})
set_tests_properties(${slow_programs} kvctl_url_cluster etcd_deployments_configurations large_replies_api
  migration_snapshot kvctl_commands kvbench_test limits_longest_keys migration_members migration_stopping
  security_renewal PROPERTIES LABELS system-slow)

include(deploy.cmake)
include(large_replies/tests.cmake)
include(overload/tests.cmake)
include(integrity/tests.cmake)
include(witness/tests.cmake)
include(catch_up/tests.cmake)
kvbus_python_test(undo_revert system -m unittest undo.revert_test)
foreach(part compression small_disk)
  kvbus_python_test(disk_${part} system -m unittest disk.${part}_test FIXTURES etcd)
endforeach()
foreach(part actions allocations changes checks clock disk_history erase objects random_history replacement)
  kvbus_python_test(undo_${part} system -m unittest undo.${part}_test FIXTURES etcd)
endforeach()
