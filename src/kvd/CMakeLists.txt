kvbus_library(kvd
  SOURCES audit_log.cc command_line.cc config.cc dev.cc environment.cc given_settings.cc
          huge_pages.cc join.cc keys.cc node_config.cc process_id.cc recover.cc
          reload.cc server.cc settings/table.cc supervision.cc process_heap.cc running/running_node.cc running/rebuild.cc
          api/api_settings.cc api/hosted_api.cc history/history_settings.cc history/hosted_history.cc
          peers/peer_port_client.cc witness/small_footprint.cc witness/witness_settings.cc
  DEPENDS kvbus_base kvbus_raft kvbus_machine kvbus_wire kvbus_node kvbus_storage kvbus_bus kvbus_admin
          kvbus_client_extensions kvbus_etcd kvbus_config kvbus_process
  PRIVATE_DEPENDS CLI11::CLI11 PkgConfig::SYSTEMD fmt::fmt nlohmann_json::nlohmann_json)
target_compile_options(kvbus_kvd PRIVATE ${quick_to_compile})

add_executable(kvd main.cc)
target_link_libraries(kvd PRIVATE kvbus_kvd)
kvbus_use_block_cache(kvd)
