# What the simulated build of the libraries (kvbus_library in /CMakeLists.txt) asks the tests for: which mutant is
# at work, and where rare states are counted. Whoever links a simulated library links this with it.
add_library(simulated_hooks STATIC EXCLUDE_FROM_ALL mutants.cc sometimes.cc)
target_link_libraries(simulated_hooks PUBLIC kvbus_options)
target_compile_definitions(simulated_hooks PUBLIC KVBUS_SIMULATED)
target_include_directories(simulated_hooks PUBLIC ${PROJECT_SOURCE_DIR}/tests)
get_target_property(aliased kvbus_base_simulated ALIASED_TARGET)
if(aliased)
  target_link_libraries(${aliased} INTERFACE simulated_hooks)
else()
  target_link_libraries(kvbus_base_simulated INTERFACE simulated_hooks)
endif()

# A program that is shipped has none of it. Without optimization the empty functions would remain.
if(KVBUS_TESTS AND CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT KVBUS_SANITIZE)
  add_library(simulated_sample OBJECT ${PROJECT_SOURCE_DIR}/src/raft/log.cc)
  target_link_libraries(simulated_sample PRIVATE kvbus_options)
  target_compile_definitions(simulated_sample PRIVATE KVBUS_SIMULATED)
  add_dependencies(tests_unit kvd kvctl kvbench kvbus simulated_sample)
  add_test(NAME NoHookInReleasePrograms
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/release_test.sh $<TARGET_OBJECTS:simulated_sample>
            $<TARGET_FILE:kvd> $<TARGET_FILE:kvctl> $<TARGET_FILE:kvbench> $<TARGET_FILE:kvbus>)
  set_tests_properties(NoHookInReleasePrograms PROPERTIES LABELS unit)
endif()
