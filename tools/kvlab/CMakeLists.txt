# The sandbox. It links no simulator: each run is a kvsim of its own, which stands beside it.
find_package(CLI11 REQUIRED)
find_package(fmt REQUIRED)

file(GLOB built_in CONFIGURE_DEPENDS page/* lessons/*.story broken/*.story
     ${PROJECT_SOURCE_DIR}/src/admin/page/look.css ${PROJECT_SOURCE_DIR}/tests/sim/plans/*.plan)
list(JOIN built_in "|" joined)
add_custom_command(OUTPUT built_in_files.cc DEPENDS built_in_files.cmake ${built_in} VERBATIM
  COMMAND ${CMAKE_COMMAND} -DOUTPUT=built_in_files.cc -DFILES=${joined} -P ${CMAKE_CURRENT_SOURCE_DIR}/built_in_files.cmake)
set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/built_in_files.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

add_executable(kvlab EXCLUDE_FROM_ALL
  lab.cc live_cluster.cc main.cc same_origin.cc simulator.cc built_in_files.cc)
target_link_libraries(kvlab PRIVATE kvbus_client kvbus_http kvbus_recording CLI11::CLI11 fmt::fmt)
# It only waits for others, so it is built as quickly as can be.
target_compile_options(kvlab PRIVATE -O0 -iquote${PROJECT_SOURCE_DIR}/tools)
add_dependencies(kvlab kvsim)
