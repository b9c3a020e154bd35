# The client library as others get it: installed into a prefix, and a program outside built with it. The programs under
# sanitizers are not installed, so neither is this built with them.
if(NOT KVBUS_SANITIZE)
  add_dependencies(tests_install kvbus)
  foreach(way cmake pkgconfig plugin readme)
    add_test(NAME Install.${way} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install_test.sh ${way} ${PROJECT_BINARY_DIR})
    set_tests_properties(Install.${way} PROPERTIES LABELS install SKIP_RETURN_CODE 77 TIMEOUT 300)
  endforeach()
endif()
add_dependencies(tests_install kvbus_shared)
add_test(NAME Install.abi COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/abi_test.sh ${PROJECT_BINARY_DIR})
set_tests_properties(Install.abi PROPERTIES LABELS install SKIP_RETURN_CODE 77 TIMEOUT 600)
kvbus_python_test(Install.embedded install-embedded embedded_test.py)
