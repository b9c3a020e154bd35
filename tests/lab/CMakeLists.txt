# kvlab as its page and a script meet it. The tests in a browser are among the long proofs of tools/test.
set_target_properties(kvlab PROPERTIES EXCLUDE_FROM_ALL OFF)
add_dependencies(tests_lab kvlab kvd kvctl)
foreach(name server stories acts)
  kvbus_python_test(lab_${name} lab ${name}_test.py)
endforeach()
