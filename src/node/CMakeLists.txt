kvbus_library(node SIMULATED
  SOURCES answers.cc apply.cc callers.cc frames.cc node.cc promises.cc status.cc
          auth/audit.cc auth/gate.cc auth/logins.cc auth/logged_restrictions.cc
          writes/writes.cc writes/dispatch.cc writes/forwarding.cc writes/proposals.cc writes/duplicate_filter.cc
          reads/reads.cc reads/range_reads.cc reads/lock_queues.cc reads/watches.cc reads/watch_set.cc
          reads/change_waits.cc reads/history_scan.cc reads/usage.cc
          health/alarms.cc health/full_disk.cc health/monitor.cc health/outage.cc health/foreign_peers.cc
          health/scrubber.cc health/verifier.cc health/resignation.cc health/succession.cc health/clean_stop.cc
          replication/catch_up_pace.cc replication/followers.cc
          history/revision_times.cc history/recorder.cc history/disk_history.cc clients/clients.cc clients/load_meter.cc clients/traffic.cc
          membership/membership.cc membership/member_changes.cc membership/member_plan.cc
          membership/members.cc membership/newcomer.cc membership/clone_detector.cc membership/founding_guard.cc
          snapshots/database_files.cc snapshots/snapshots.cc snapshots/holder.cc snapshots/receiver.cc snapshots/taker.cc membership/bootstrap.cc
          memory/budget.cc memory/governor.cc leases/delegated_leases.cc leases/lease_times.cc
          offsite/copies.cc offsite/log_reader.cc disk/governor.cc disk/purge.cc history/copier.cc preferred_leader.cc witnesses.cc
  DEPENDS kvbus_base kvbus_raft kvbus_machine kvbus_wire kvbus_compression kvbus_bolt_writer)
# kvctl replays an archive with it, and needs nothing else of a node.
set_source_files_properties(apply.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
target_compile_options(kvbus_node PRIVATE ${inlines_small_functions})
