find_package(OpenSSL REQUIRED)

add_executable(fleetload fleetload/grpc.cc fleetload/main.cc fleetload/native.cc)
target_link_libraries(fleetload PRIVATE kvbus_process kvbus_wire CLI11::CLI11 OpenSSL::SSL PkgConfig::NGHTTP2)
target_compile_options(fleetload PRIVATE -O1 -iquote${PROJECT_SOURCE_DIR}/tools)

add_executable(workload workloads/workload.cc)
target_link_libraries(workload PRIVATE kvbus_client CLI11::CLI11)
target_compile_options(workload PRIVATE -O1)
