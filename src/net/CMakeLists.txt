kvbus_library(net SOURCES dial.cc sockets.cc DEPENDS kvbus_interruption kvbus_wire)
