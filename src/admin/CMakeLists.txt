find_package(PkgConfig REQUIRED)
pkg_check_modules(MICROHTTPD REQUIRED IMPORTED_TARGET libmicrohttpd)

kvbus_library(admin
  SOURCES connections.cc http_server.cc listener.cc pages.cc
  DEPENDS kvbus_base
  PRIVATE_DEPENDS PkgConfig::MICROHTTPD)
