# What is installed, and whether it is sound: no cluster is needed.
add_dependencies(tests_system product)
set(deploy_parts install package units config settings)
get_target_property(kvctl_links_archives kvctl LINKS_ARCHIVES)
if(kvctl_links_archives)
  list(APPEND deploy_parts libraries)
endif()
foreach(part ${deploy_parts})
  add_test(NAME Deploy.${part}
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/deploy_test.sh ${part} ${PROJECT_BINARY_DIR} ${PROJECT_SOURCE_DIR}/deploy/kvd.toml)
  set_tests_properties(Deploy.${part} PROPERTIES LABELS system SKIP_RETURN_CODE 77 TIMEOUT 60)
endforeach()
