find_package(PkgConfig REQUIRED)
pkg_check_modules(MICROHTTPD REQUIRED IMPORTED_TARGET libmicrohttpd)

kvbus_library(listener SOURCES listener.cc DEPENDS kvbus_base)  # kvetcd needs no libmicrohttpd
kvbus_library(http SOURCES server.cc DEPENDS kvbus_listener PRIVATE_DEPENDS PkgConfig::MICROHTTPD)
