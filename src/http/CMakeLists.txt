# kvetcd needs only the first of these.
kvbus_library(listener SOURCES exposition.cc listener.cc same_origin.cc DEPENDS kvbus_wire PRIVATE_DEPENDS fmt::fmt)
kvbus_library(http SOURCES request_reader.cc server.cc DEPENDS kvbus_listener PRIVATE_DEPENDS fmt::fmt)
target_compile_options(kvbus_http PRIVATE ${quick_to_compile})

# kvbus_built_in_files(FILE...): writes the source built_in_files.cc, which defines the function of built_in_files.h.
function(kvbus_built_in_files)
  set(script ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/built_in_files.cmake)
  list(JOIN ARGN "|" joined)
  add_custom_command(OUTPUT built_in_files.cc DEPENDS ${script} ${ARGN} VERBATIM
    COMMAND ${CMAKE_COMMAND} -DOUTPUT=built_in_files.cc -DFILES=${joined} -P ${script})
  set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/built_in_files.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endfunction()
