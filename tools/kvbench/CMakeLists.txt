# The load generator, which `kvctl check perf` and tests/unit/kvbench use too.
kvbus_library(kvbench
  SOURCES closed_loop.cc connection.cc leases.cc load.cc meter.cc open_loop.cc schedule.cc timeline.cc watchers.cc
  DEPENDS kvbus_base kvbus_client)
# With -I, the script tools/compare would hide the standard header <compare>.
target_compile_options(kvbus_kvbench PUBLIC -iquote${PROJECT_SOURCE_DIR}/tools)

add_executable(kvbench main.cc chart.cc cluster.cc failover.cc local_cluster.cc options.cc plot.cc report.cc run.cc)
target_link_libraries(kvbench PRIVATE kvbus_kvbench fmt::fmt CLI11::CLI11)
target_compile_options(kvbench PRIVATE ${quick_to_compile})
