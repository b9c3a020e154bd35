find_package(CLI11 REQUIRED)
find_package(tomlplusplus REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)

kvbus_library(setting_values SOURCES setting_values.cc DEPENDS kvbus_wire)

# What kvetcd shares with kvd.
kvbus_library(daemon
  SOURCES config_file.cc config_text.cc credential.cc etcd_urls.cc open_files.cc settings_file.cc
  DEPENDS kvbus_setting_values
  PRIVATE_DEPENDS tomlplusplus::tomlplusplus)

kvbus_library(kvd
  SOURCES audit_log.cc command_line.cc config.cc dev.cc environment.cc freed_memory.cc given_settings.cc
          heap_prefault.cc huge_pages.cc join.cc keys.cc machine_memory.cc machine_name.cc node_config.cc process_id.cc recover.cc
          reload.cc server.cc supervision.cc
  DEPENDS kvbus_base kvbus_raft kvbus_machine kvbus_wire kvbus_node kvbus_storage kvbus_bus kvbus_admin
          kvbus_client kvbus_daemon
  PRIVATE_DEPENDS CLI11::CLI11 PkgConfig::SYSTEMD fmt::fmt nlohmann_json::nlohmann_json)

add_executable(kvd main.cc)
target_link_libraries(kvd PRIVATE kvbus_kvd)
