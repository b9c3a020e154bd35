find_package(CLI11 REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)

add_executable(fleetload fleetload/grpc.cc fleetload/main.cc fleetload/native.cc)
target_link_libraries(fleetload PRIVATE kvbus_process kvbus_wire CLI11::CLI11 OpenSSL::SSL PkgConfig::NGHTTP2)
target_compile_options(fleetload PRIVATE -O1 -iquote${PROJECT_SOURCE_DIR}/tools)

add_executable(workload workloads/workload.cc)
target_link_libraries(workload PRIVATE kvbus_client CLI11::CLI11)
target_compile_options(workload PRIVATE -O1)
