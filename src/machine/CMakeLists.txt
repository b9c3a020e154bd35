# The containers of abseil that are used here are headers only. But under a sanitizer abseil also
# checks its iterators, and then needs its logging to tell.
if(KVBUS_SANITIZE)
  find_package(absl REQUIRED)
  set(iterator_checks absl::raw_logging_internal)
endif()

# The files that a put passes fill the first batch of a unity build, so that gcc inlines between them.
set(write_path deadlines.cc history.cc history_bounds.cc keys.cc machine.cc sessions.cc writes.cc zone_map.cc)
kvbus_library(machine SIMULATED
  SOURCES ${write_path}
          answers.cc arrange.cc auth.cc auth_change.cc expiry.cc growth.cc image.cc image_builder.cc key_cover.cc
          key_reads.cc key_removals.cc leases.cc line.cc permissions.cc range_scan.cc skip_revisions.cc transaction.cc
          transaction_flaw.cc memory/footprint.cc retention/retained_events.cc tokens/tokens_in_use.cc
          memory/release.cc memory/value_heap.cc verification/digests.cc
  DEPENDS kvbus_base
  PRIVATE_DEPENDS ${iterator_checks})
