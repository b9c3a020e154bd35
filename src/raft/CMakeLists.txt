kvbus_library(raft SIMULATED
  SOURCES
    core.cc
    election.cc
    follower.cc
    handover.cc
    invariants.cc
    leadership.cc
    log.cc
    membership.cc
    pacing.cc
    persistence.cc
    progress.cc
    quorum.cc
    read_index.cc
    reconfiguration.cc
    replication.cc
    silence.cc
    snapshot.cc
    trace.cc
    validate.cc
  DEPENDS kvbus_base)
