pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)

kvbus_library(launcher
  SOURCES etcd_host.cc plan.cc directory/data_directory.cc directory/database_export.cc directory/etcd_files.cc directory/etcd_wal.cc
          directory/homes.cc directory/layout.cc directory/refusals.cc directory/stopped_etcd.cc exports/export_file.cc exports/exporter.cc
          settings/flag_table.cc settings/settings.cc settings/shown_settings.cc settings/values.cc settings/yaml_file.cc
          peers/handshake.cc peers/peer_network.cc peers/peer_plan.cc peers/peer_stream.cc peers/peer_tls.cc peers/reverse_names.cc
  DEPENDS kvbus_kvd
  PRIVATE_DEPENDS PkgConfig::YAML nlohmann_json::nlohmann_json resolv)
target_compile_options(kvbus_launcher PRIVATE ${quick_to_compile})

add_executable(kvbus-etcd main.cc)
target_link_libraries(kvbus-etcd PRIVATE kvbus_launcher)
kvbus_use_block_cache(kvbus-etcd)
