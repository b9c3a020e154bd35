add_compile_definitions(MSGPACK_NO_BOOST)
kvbus_library(wire SIMULATED
  SOURCES backup.cc cursor.cc log_record.cc log_runs.cc members.cc rules.cc snapshot.cc stored_chunk.cc tcp_url.cc
          batch.cc client_replies.cc client_requests.cc image_reader.cc image_writer.cc owned_command.cc peer_frames.cc
          pack.cc unpacker.cc
  DEPENDS kvbus_base kvbus_raft kvbus_machine)
