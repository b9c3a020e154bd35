kvbus_library(process SOURCES cgroups.cc machine_memory.cc open_files.cc DEPENDS kvbus_base)
