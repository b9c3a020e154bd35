kvbus_library(grpc
  SOURCES connection.cc transport.cc
  DEPENDS kvbus_certificates kvbus_net kvbus_wire
  PRIVATE_DEPENDS OpenSSL::SSL PkgConfig::NGHTTP2)
target_compile_options(kvbus_grpc PRIVATE ${quick_to_compile})
