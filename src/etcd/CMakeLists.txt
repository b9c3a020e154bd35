find_package(OpenSSL 3 REQUIRED)
find_package(Protobuf REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)

# What reads the bytes of strangers, and can be fuzzed by itself.
kvbus_library(etcd_http
  SOURCES framing.cc http.cc http1.cc http2.cc
  PRIVATE_DEPENDS PkgConfig::NGHTTP2)

# Generated when the build is configured, since the linter needs the header and builds nothing.
set(generated ${PROJECT_BINARY_DIR}/generated_protobuf)
file(MAKE_DIRECTORY ${generated})
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS etcd.proto)
if(${CMAKE_CURRENT_SOURCE_DIR}/etcd.proto IS_NEWER_THAN ${generated}/etcd/etcd.pb.cc)
  execute_process(COMMAND ${Protobuf_PROTOC_EXECUTABLE} --cpp_out=${generated} etcd/etcd.proto
                  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}/src COMMAND_ERROR_IS_FATAL ANY)
endif()
add_library(kvbus_etcd_messages STATIC ${generated}/etcd/etcd.pb.cc)
target_include_directories(kvbus_etcd_messages SYSTEM PUBLIC ${generated})
target_link_libraries(kvbus_etcd_messages PUBLIC protobuf::libprotobuf)

kvbus_library(etcd
  SOURCES auth.cc call.cc certificate_users.cc cluster.cc cluster_view.cc codec.cc connection.cc election.cc errors.cc
          gateway.cc kv.cc lease.cc maintenance.cc methods.cc observer.cc options.cc pages.cc relayed_watch.cc router.cc
          server.cc snapshot_file.cc snapshot_stream.cc tls.cc translation.cc watch_cursor.cc watch_stream.cc workers.cc
          login.cc certificates/client_verifier.cc certificates/file_watch.cc
  DEPENDS kvbus_etcd_http kvbus_etcd_messages kvbus_bolt kvbus_client_extensions kvbus_daemon kvbus_listener
  PRIVATE_DEPENDS OpenSSL::SSL PkgConfig::SYSTEMD)
set_target_properties(kvbus_etcd PROPERTIES UNITY_BUILD_BATCH_SIZE 15)

add_executable(kvetcd main.cc)
target_link_libraries(kvetcd PRIVATE kvbus_etcd)
