kvbus_library(bolt
  SOURCES reader.cc writer.cc
  DEPENDS kvbus_base)
