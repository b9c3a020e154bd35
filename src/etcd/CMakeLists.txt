find_path(BEAST_INCLUDE_DIR boost/beast/http/parser.hpp REQUIRED)
find_package(Protobuf REQUIRED)
pkg_check_modules(CRYPT REQUIRED IMPORTED_TARGET libcrypt)

# These parsers read untrusted bytes, and are a separate library so that they can be fuzzed alone.
kvbus_library(etcd_http
  SOURCES http/framing.cc http/http.cc http/http1.cc http/http2.cc http/http2_intake.cc http/websocket.cc
  PRIVATE_DEPENDS PkgConfig::NGHTTP2 OpenSSL::Crypto)
target_include_directories(kvbus_etcd_http SYSTEM PRIVATE ${BEAST_INCLUDE_DIR})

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

kvbus_library(etcd_native SOURCES native/relayed_frames.cc DEPENDS kvbus_wire)

# Shared with kvbus-etcd.
kvbus_library(etcd_tls
  SOURCES http/tls.cc certificates/expiry.cc
  DEPENDS kvbus_certificates
  PRIVATE_DEPENDS OpenSSL::SSL)

kvbus_library(etcd
  SOURCES admission/admission.cc cluster_view.cc gateway.cc options.cc pages.cc server.cc certificates/certificate_users.cc
          monitoring/client_table.cc monitoring/health.cc monitoring/metrics.cc http/connection.cc rpc/call.cc
          rpc/call_identity.cc rpc/call_log.cc rpc/call_output.cc
          rpc/codec.cc rpc/errors.cc rpc/methods.cc rpc/router.cc rpc/workers.cc services/auth.cc services/cluster.cc
          services/downgrade.cc services/hashes.cc services/election.cc services/kv.cc services/lease.cc services/login.cc services/maintenance.cc
          services/observer.cc services/translation.cc services/snapshot.cc
          watch/feeds.cc watch/relayed_watch.cc watch/watch_cursor.cc watch/watch_stream.cc
          watch/large_revision.cc replies/layout.cc replies/paged_reply.cc
          ranges/paged_calls.cc ranges/key_order_pages.cc ranges/range_stream.cc ranges/record_list.cc limits/request_shape.cc
          threads/api_loop.cc native/native_streams.cc compatibility/copied_database.cc
  DEPENDS kvbus_etcd_http kvbus_etcd_messages kvbus_etcd_tls kvbus_bolt kvbus_client_extensions kvbus_config kvbus_process
          kvbus_etcd_native kvbus_listener kvbus_net
  PRIVATE_DEPENDS fmt::fmt OpenSSL::SSL PkgConfig::CRYPT)
set_source_files_properties(main.cc PROPERTIES COMPILE_OPTIONS "${quick_to_compile}")

add_executable(kvetcd main.cc)
target_link_libraries(kvetcd PRIVATE kvbus_etcd CLI11::CLI11 PkgConfig::SYSTEMD)
kvbus_use_block_cache(kvetcd)
