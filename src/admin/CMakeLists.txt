find_package(PkgConfig REQUIRED)
pkg_check_modules(MICROHTTPD REQUIRED IMPORTED_TARGET libmicrohttpd)

kvbus_library(listener SOURCES listener.cc DEPENDS kvbus_base)  # kvetcd listens too

kvbus_library(admin
  SOURCES connections.cc http_server.cc pages.cc
  DEPENDS kvbus_listener
  PRIVATE_DEPENDS PkgConfig::MICROHTTPD)
