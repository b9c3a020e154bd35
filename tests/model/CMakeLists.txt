kvbus_python_test(witness_model model witness_test.py)
set_tests_properties(witness_model PROPERTIES TIMEOUT 3600)
