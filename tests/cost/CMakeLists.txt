# Every build defines the program, so that the linter knows its flags.
add_executable(cost_workload EXCLUDE_FROM_ALL etcd_workload.cc workload.cc)
target_link_libraries(cost_workload PRIVATE kvbus_node kvbus_etcd fleet_connections)
target_include_directories(cost_workload PRIVATE ${PROJECT_SOURCE_DIR}/tests)

# The baseline is that of the release preset with gcc 12 on x86-64.
if(CMAKE_BUILD_TYPE STREQUAL Release AND CMAKE_UNITY_BUILD AND CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  set_target_properties(cost_workload PROPERTIES EXCLUDE_FROM_ALL OFF)
  add_dependencies(tests_cost cost_workload)
  add_test(NAME cost COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/cost_test.py $<TARGET_FILE:cost_workload>)
  set_tests_properties(cost PROPERTIES LABELS cost TIMEOUT 300 SKIP_RETURN_CODE 77)
  if(NOT CMAKE_CXX_COMPILER_ID STREQUAL GNU OR NOT CMAKE_CXX_COMPILER_VERSION MATCHES "^12\\.")
    set_tests_properties(cost PROPERTIES DISABLED ON)
  endif()
endif()
