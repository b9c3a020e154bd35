# What is installed, and whether it is sound: no cluster is needed.
add_custom_target(packaged_for_tests ALL)
add_dependencies(packaged_for_tests packaged)
add_dependencies(tests_system-packaging packaged)
set(deploy_parts install package packages manuals units config)
get_target_property(kvctl_links_archives kvctl LINKS_ARCHIVES)
if(kvctl_links_archives)
  list(APPEND deploy_parts libraries)
endif()
foreach(part ${deploy_parts})
  add_test(NAME Deploy.${part}
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/deploy_test.sh ${part} ${PROJECT_BINARY_DIR} ${PROJECT_SOURCE_DIR}/deploy/kvd.toml)
  set_tests_properties(Deploy.${part} PROPERTIES LABELS system-packaging SKIP_RETURN_CODE 77 TIMEOUT 300)
endforeach()
set_tests_properties(Deploy.install Deploy.config PROPERTIES LABELS system)  # quick, and need no further tool
kvbus_python_test(Deploy.bundles system-packaging -m unittest packages.bundles_test)
