kvbus_library(raft SIMULATED
  SOURCES
    core.cc
    dispatch.cc
    election.cc
    failure_detector.cc
    follower.cc
    handover.cc
    health.cc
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
    stand_in.cc
    trace.cc
    validate.cc
    witness.cc
  DEPENDS kvbus_base)
target_compile_options(kvbus_raft PRIVATE ${inlines_small_functions})
