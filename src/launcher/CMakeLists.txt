find_package(PkgConfig REQUIRED)
pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)

kvbus_library(launcher
  SOURCES data_directory.cc log_output.cc plan.cc processes/child.cc processes/supervisor.cc
          settings/flag_table.cc settings/settings.cc settings/values.cc settings/yaml_file.cc
          tunnel/connection.cc tunnel/peer_tls.cc tunnel/relay.cc tunnel/tunnel.cc
  DEPENDS kvbus_config kvbus_etcd_tls kvbus_listener kvbus_net kvbus_node kvbus_process kvbus_storage_files
  PRIVATE_DEPENDS PkgConfig::SYSTEMD PkgConfig::YAML)
set_target_properties(kvbus_launcher PROPERTIES UNITY_BUILD_BATCH_SIZE 16)
target_compile_options(kvbus_launcher PRIVATE ${quick_to_compile})

add_executable(kvbus-etcd main.cc)
target_link_libraries(kvbus-etcd PRIVATE kvbus_launcher)
