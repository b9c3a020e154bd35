# The baseline is that of the release preset on x86-64.
if(CMAKE_BUILD_TYPE STREQUAL Release AND CMAKE_UNITY_BUILD AND CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  add_executable(cost_workload workload.cc)
  target_link_libraries(cost_workload PRIVATE kvbus_node)
  add_dependencies(tests_cost cost_workload)
  add_test(NAME cost COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/cost_test.py $<TARGET_FILE:cost_workload>)
  set_tests_properties(cost PROPERTIES LABELS cost TIMEOUT 300 SKIP_RETURN_CODE 77)
endif()
