if(KVBUS_CLIENT_ONLY)
  set(log_sources "")
  set(log_libraries "")
else()
  find_package(spdlog REQUIRED)
  set(log_sources escaping.cc log.cc log_writer.cc)
  set(log_libraries spdlog::spdlog)
endif()
find_library(SODIUM_LIBRARY sodium REQUIRED)
kvbus_library(base SIMULATED
  SOURCES background.cc blob.cc check.cc clock.cc disk/plan.cc error.cc flag_words.cc hash.cc histogram.cc latencies.cc ${log_sources} random.cc resolver.cc
          nearest_name.cc own_program.cc saved_text.cc secrets.cc standard_files.cc wake.cc write_within.cc
  DEPENDS Threads::Threads
  PRIVATE_DEPENDS ${log_libraries} ${SODIUM_LIBRARY})
# Left out of what is installed (src/client/CMakeLists.txt), so they are objects of their own.
set_source_files_properties(escaping.cc log.cc log_writer.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# A program that has no use for passwords need not link libsodium.
set_source_files_properties(secrets.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

if(NOT KVBUS_CLIENT_ONLY)
  add_library(kvbus_cached_new OBJECT memory/cached_new.cc)
  target_link_libraries(kvbus_cached_new PRIVATE kvbus_options)
endif()
# Makes a server use base/memory/block_cache.h. A sanitizer brings its own allocator, and must see each release.
function(kvbus_use_block_cache program)
  if(NOT KVBUS_SANITIZE)
    target_link_libraries(${program} PRIVATE kvbus_cached_new)
  endif()
endfunction()
