kvbus_library(process SOURCES cgroups.cc machine_memory.cc open_files.cc DEPENDS kvbus_base)
kvbus_library(interruption SOURCES interruption.cc DEPENDS kvbus_base)
