kvbus_library(process SOURCES machine_memory.cc open_files.cc DEPENDS kvbus_base)
