# The disk of the test beds, also used by the unit tests of the core.
add_library(raft_memory_disk STATIC memory_disk.cc)
target_link_libraries(raft_memory_disk PUBLIC kvbus_raft)
target_include_directories(raft_memory_disk PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/..)

kvbus_test(scenario
  SOURCES checker.cc witness_checker.cc cluster.cc network.cc random_test.cc transcript.cc transcript_test.cc
  LINKS raft_memory_disk COMPUTES)
target_compile_definitions(scenario PRIVATE KVBUS_TRANSCRIPTS="${CMAKE_CURRENT_SOURCE_DIR}/transcripts")
