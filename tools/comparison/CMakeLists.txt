find_package(OpenSSL REQUIRED)

add_library(fleet_connections STATIC fleetload/grpc_session.cc fleetload/sockets.cc)
target_link_libraries(fleet_connections PUBLIC kvbus_bolt_writer CLI11::CLI11 OpenSSL::SSL PkgConfig::NGHTTP2)
target_compile_options(fleet_connections PUBLIC -O1 -iquote${PROJECT_SOURCE_DIR}/tools)

add_executable(fleetload fleetload/grpc.cc fleetload/main.cc fleetload/native.cc)
target_link_libraries(fleetload PRIVATE fleet_connections kvbus_process)

add_executable(kubeload fleetload/kubernetes.cc)
target_link_libraries(kubeload PRIVATE fleet_connections kvbus_etcd_messages)

add_executable(workload workloads/workload.cc)
target_link_libraries(workload PRIVATE kvbus_client CLI11::CLI11)
target_compile_options(workload PRIVATE -O1)
