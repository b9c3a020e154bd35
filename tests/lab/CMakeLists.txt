# kvlab as its page and a script meet it. The tests in a browser are among the long proofs of tools/test.
find_program(debian_python python3 PATHS /usr/bin NO_DEFAULT_PATH REQUIRED)
set_target_properties(kvlab PROPERTIES EXCLUDE_FROM_ALL OFF)
add_dependencies(tests_lab kvlab kvd kvctl)
foreach(name server stories acts)
  add_test(NAME lab_${name} COMMAND ${debian_python} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
  set_tests_properties(lab_${name} PROPERTIES LABELS lab TIMEOUT 600 ENVIRONMENT KVBUS_TEST_BIN=$<TARGET_FILE_DIR:kvlab>)
endforeach()
