find_package(CLI11 REQUIRED)
find_package(tomlplusplus REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)

kvbus_library(kvd
  SOURCES audit_log.cc command_line.cc config.cc config_file.cc config_text.cc dev.cc environment.cc huge_pages.cc join.cc
          keys.cc machine_memory.cc machine_name.cc open_files.cc recover.cc server.cc
  DEPENDS kvbus_base kvbus_raft kvbus_machine kvbus_wire kvbus_node kvbus_storage kvbus_bus kvbus_admin
          kvbus_client
  PRIVATE_DEPENDS CLI11::CLI11 tomlplusplus::tomlplusplus PkgConfig::SYSTEMD fmt::fmt nlohmann_json::nlohmann_json)

add_executable(kvd main.cc)
target_link_libraries(kvd PRIVATE kvbus_kvd)
