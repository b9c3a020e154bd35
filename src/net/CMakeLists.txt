kvbus_library(net SOURCES sockets.cc DEPENDS kvbus_wire)
