add_compile_definitions(MSGPACK_NO_BOOST)
kvbus_library(wire SIMULATED
  SOURCES auth.cc backup.cc cursor.cc key_file.cc log_record.cc log_runs.cc members.cc founding.cc rules.cc snapshot.cc stored_chunk.cc tcp_url.cc
          batch.cc client_replies.cc client_requests.cc image_reader.cc image_writer.cc owned_command.cc peer_frames.cc
          pack.cc unpacker.cc archive.cc history/block.cc portable_manifest.cc addresses/etcd_url.cc addresses/peer_address.cc
  DEPENDS kvbus_base kvbus_raft kvbus_machine)
target_compile_options(kvbus_wire PRIVATE ${inlines_small_functions})
