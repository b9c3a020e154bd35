# The simulator: the production code of base to node, and of the client's retries, in the simulated build.
find_package(CLI11 REQUIRED)
find_package(fmt REQUIRED)
set(oracle ${PROJECT_SOURCE_DIR}/tests/oracle)
set(scenario ${PROJECT_SOURCE_DIR}/tests/scenario)
add_library(sim STATIC
  act.cc agreement.cc campaign.cc candidate.cc client.cc client_connections.cc cluster.cc committed.cc disk.cc draw_plan.cc faults.cc
  kept_plans.cc ledger.cc ledger_locks.cc ledger_reads.cc ledger_time.cc ledger_writes.cc liveness.cc lost_member.cc mutant_trial.cc network.cc options.cc perform.cc plan.cc progress.cc
  replica.cc report.cc run.cc shared_state.cc shrink.cc shrink_by_running.cc snapshot_store.cc step_checker.cc traps.cc users.cc watch_check.cc watcher.cc workers.cc workload.cc
  world.cc founding/old_copies.cc founding/second_founding.cc claimant.cc ${oracle}/describe.cc ${oracle}/difference.cc ${oracle}/random_auth.cc ${oracle}/random_commands.cc
  ${oracle}/reference_auth.cc ${oracle}/reference_machine.cc ${oracle}/reference_time.cc
  ${oracle}/reference_condition.cc ${oracle}/reference_permissions.cc ${oracle}/reference_range.cc ${scenario}/checker.cc ${scenario}/memory_disk.cc
  ${scenario}/witness_checker.cc witness_faults.cc promises/promises.cc promises/rollback.cc)
target_link_libraries(sim PUBLIC kvbus_node_simulated kvbus_client_core_simulated linearizability
                          PRIVATE CLI11::CLI11 fmt::fmt)
target_include_directories(sim PUBLIC ${PROJECT_SOURCE_DIR}/tests)

file(GLOB_RECURSE with_mutants RELATIVE ${PROJECT_SOURCE_DIR} CONFIGURE_DEPENDS
     ${PROJECT_SOURCE_DIR}/src/*.cc ${PROJECT_SOURCE_DIR}/src/*.h)
list(APPEND with_mutants tests/sim/disk.cc)
list(JOIN with_mutants "|" joined)
list(TRANSFORM with_mutants PREPEND ${PROJECT_SOURCE_DIR}/)
set(sites ${PROJECT_BINARY_DIR}/generated/sim/mutant_sites.cc)
add_custom_command(OUTPUT ${sites} DEPENDS mutant_sites.cmake ${with_mutants} VERBATIM
  COMMAND ${CMAKE_COMMAND} -DROOT=${PROJECT_SOURCE_DIR} -DOUTPUT=${sites} -DSOURCES=${joined}
          -P ${CMAKE_CURRENT_SOURCE_DIR}/mutant_sites.cmake)

set_source_files_properties(${sites} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
add_library(story STATIC
  story/act_sentences.cc story/apart.cc story/commands.cc story/condition.cc story/hunt.cc story/labels.cc
  story/node_view.cc story/recorder.cc story/script.cc story/small_plans.cc story/story.cc story/tell.cc ${sites})
target_link_libraries(story PUBLIC sim kvbus_recording PRIVATE fmt::fmt)
target_compile_options(story PRIVATE ${quick_to_compile})

add_executable(kvsim main.cc)
target_link_libraries(kvsim PRIVATE story)
if(NOT KVBUS_TESTS)
  return()
endif()
add_dependencies(tests_sim kvsim)
add_dependencies(tests_sim-self kvsim)

# Fresh seeds come with tools/test --full. These are the same each time: a few for the quick gate, and the plans of what was
# found and mended, each played with many seeds, since any change shifts what one of them decides. A plan must
# pass, and fail with the mutant in its line "# mutant NAME", which puts the bug back: else it proves nothing any more.
if(NOT KVBUS_SANITIZE)  # there tools/test runs them, and compares their traces
  add_test(NAME sim_seeds COMMAND kvsim --seeds 1..100)
  add_test(NAME sim_users COMMAND kvsim --seeds 1..20 --set users=4)
  add_test(NAME sim_witness COMMAND kvsim --seeds 1..20 --set witness=1 --set nodes=3)
  add_test(NAME sim_two_sites COMMAND kvsim --seeds 21..30 --set witness=1 --set nodes=5)
  set_tests_properties(sim_seeds sim_users sim_witness sim_two_sites PROPERTIES LABELS sim TIMEOUT 600)
  file(STRINGS ${PROJECT_SOURCE_DIR}/src/base/mutant.h witness_mutants REGEX "^ +[a-z_]*witness[a-z_]*,$")
  foreach(line ${witness_mutants})
    string(REGEX MATCH "[a-z_]+" name ${line})
    string(REPLACE _ - mutant ${name})
    add_test(NAME sim_${name}_bites COMMAND kvsim --seeds 1..1000 --set witness=1 --mutant ${mutant} --no-shrink)
    set_tests_properties(sim_${name}_bites PROPERTIES LABELS sim-self TIMEOUT 600)
  endforeach()
endif()
file(GLOB plans CONFIGURE_DEPENDS plans/*.plan)
foreach(plan ${plans})
  get_filename_component(name ${plan} NAME_WE)
  # Under a sanitizer a few seeds are enough: it looks for what any of them would show, and not at mutants.
  if(KVBUS_SANITIZE)
    add_test(NAME sim_${name} COMMAND kvsim --replay ${plan} --seeds 1..5)
    set_tests_properties(sim_${name} PROPERTIES LABELS sim TIMEOUT 600)
    continue()
  endif()
  add_test(NAME sim_${name} COMMAND kvsim --replay ${plan} --seeds 1..20)
  file(STRINGS ${plan} mutant REGEX "^# mutant ")
  string(REPLACE "# mutant " "" mutant "${mutant}")
  add_test(NAME sim_${name}_bites COMMAND kvsim --replay ${plan} --seeds 1..1000 --mutant "${mutant}")
  set_tests_properties(sim_${name} PROPERTIES LABELS sim TIMEOUT 300)
  set_tests_properties(sim_${name}_bites PROPERTIES LABELS sim-self TIMEOUT 300)
endforeach()
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${plans})

kvbus_test(sim_tests
  SOURCES act_test.cc agreement_test.cc campaign_test.cc committed_test.cc disk_test.cc kept_plans_test.cc ledger_leases_test.cc ledger_test.cc network_test.cc
          options_test.cc plan_test.cc report_test.cc run_test.cc shared_state_test.cc
          shrink_by_running_test.cc shrink_test.cc watch_check_test.cc story/story_test.cc
  LINKS story LABEL sim-self)
set_target_properties(sim_tests PROPERTIES UNITY_BUILD_BATCH_SIZE 8)  # Its files share local names.

# etcd's API is compiled only once, and a program can hold only one build of the libraries below it. So this one takes
# the simulator's archive alone, and the production libraries, which have no mutants.
kvbus_test(sim_etcd_tests
  SOURCES etcd/api_process.cc etcd/client_call.cc etcd/etcd_test.cc etcd/kv_calls.cc etcd/watch_call.cc
  LINKS $<TARGET_FILE:sim> kvbus_etcd kvbus_node linearizability $<LINK_ONLY:simulated_hooks> fmt::fmt)
add_dependencies(sim_etcd_tests sim)
