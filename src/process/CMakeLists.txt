kvbus_library(process SOURCES open_files.cc DEPENDS kvbus_base)
