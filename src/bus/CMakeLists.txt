kvbus_library(bus
  SOURCES client_endpoint.cc connect_probe.cc connections.cc interpose/accept_limiter.cc envelope.cc interpose/hang_ups.cc
          interpose/write_interest.cc
          interpose/identity_filter.cc intake.cc listener.cc loop.cc peer_link.cc peer_mesh.cc peer_port.cc url.cc
          zap_handler.cc interpose/self_test.cc links/crash_detector.cc local/local_port.cc
          bridge/bridged_link.cc bridge/bridged_port.cc bridge/join_relay.cc bridge/zmtp.cc bridge/zmtp_connection.cc
  DEPENDS kvbus_base kvbus_wire kvbus_zmq
  PRIVATE_DEPENDS fmt::fmt ${SODIUM_LIBRARY})
