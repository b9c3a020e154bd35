# The sandbox. It links no simulator: each run is a kvsim of its own, which stands beside it.

file(GLOB built_in CONFIGURE_DEPENDS page/* lessons/*.story broken/*.story
     ${PROJECT_SOURCE_DIR}/src/admin/page/look.css ${PROJECT_SOURCE_DIR}/tests/sim/plans/*.plan)
kvbus_built_in_files(${built_in})

add_executable(kvlab EXCLUDE_FROM_ALL
  lab.cc live_cluster.cc main.cc simulator.cc built_in_files.cc)
target_link_libraries(kvlab PRIVATE kvbus_client kvbus_http kvbus_recording CLI11::CLI11 fmt::fmt)
# It only waits for others, so it is built as quickly as can be.
target_compile_options(kvlab PRIVATE -O0 -iquote${PROJECT_SOURCE_DIR}/tools)
add_dependencies(kvlab kvsim)
