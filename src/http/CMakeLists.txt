find_package(fmt REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(MICROHTTPD REQUIRED IMPORTED_TARGET libmicrohttpd)

# kvetcd needs no libmicrohttpd.
kvbus_library(listener SOURCES exposition.cc listener.cc DEPENDS kvbus_base PRIVATE_DEPENDS fmt::fmt)
kvbus_library(http SOURCES server.cc DEPENDS kvbus_listener PRIVATE_DEPENDS PkgConfig::MICROHTTPD)
