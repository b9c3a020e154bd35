# Prints figures and judges nothing. It is built with the unit tests, so that it keeps compiling.
add_executable(client_cpu_bench client_cpu.cc)
target_link_libraries(client_cpu_bench PRIVATE kvbus_client_core)
add_dependencies(tests_unit client_cpu_bench)
