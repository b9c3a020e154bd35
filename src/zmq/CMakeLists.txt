# Part of the installed client library, so it neither logs nor uses fmt.
find_library(ZMQ_LIBRARY zmq REQUIRED)
kvbus_library(zmq SOURCES curve.cc socket.cc DEPENDS kvbus_base PRIVATE_DEPENDS ${ZMQ_LIBRARY})
