find_package(OpenSSL 3 REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)

kvbus_library(grpc
  SOURCES connection.cc dial.cc transport.cc
  DEPENDS kvbus_certificates kvbus_interruption kvbus_wire
  PRIVATE_DEPENDS OpenSSL::SSL PkgConfig::NGHTTP2)
target_compile_options(kvbus_grpc PRIVATE ${quick_to_compile})
