# What a client decides, without I/O: the simulator's clients run it too.
kvbus_library(client_core SIMULATED
  SOURCES call_table.cc cluster_check.cc endpoints.cc failure.cc lease_keeper.cc paging/pager.cc sequence_window.cc
          session.cc session_holds.cc session_members.cc session_probe.cc session_retry.cc stored_operation.cc watch_place.cc
          operations.cc locks/claim.cc links/etcd_endpoints.cc
  DEPENDS kvbus_wire)

kvbus_library(client
  SOURCES backup.cc callbacks.cc client.cc client_impl.cc client_options.cc conditional_put.cc connection.cc election.cc
          endpoint_url.cc fork_detector.cc keep_alive.cc key_files.cc lock.cc lock_monitor.cc lock_state.cc loop.cc loop_gate.cc
          part_file.cc password.cc scan.cc watch_impl.cc watcher.cc
          cache.cc transaction.cc testing/node_process.cc testing/test_node.cc links/pipe_links.cc links/zmq_links.cc
  DEPENDS kvbus_client_core kvbus_spawn
  PRIVATE_DEPENDS kvbus_zmq)

if(NOT KVBUS_CLIENT_ONLY)
  kvbus_library(client_extensions SOURCES extensions.cc paging/page_reads.cc DEPENDS kvbus_client)
endif()

# A program that has no use for passwords need not link libsodium.
set_source_files_properties(password.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# What is installed for other programs: the client with all that it stands on in one archive, so that they need not
# know our folders. It does not log, so it does not need spdlog either.
add_library(kvbus STATIC)
add_library(kvbus::kvbus ALIAS kvbus)
set_target_properties(kvbus PROPERTIES LINKER_LANGUAGE CXX)
target_sources(kvbus PRIVATE $<FILTER:$<TARGET_OBJECTS:kvbus_base>,EXCLUDE,/escaping\.cc\.o$|/log\.cc\.o$|/log_writer\.cc\.o$>)
foreach(part raft machine wire zmq spawn client_core client)
  target_sources(kvbus PRIVATE $<TARGET_OBJECTS:kvbus_${part}>)
endforeach()
# Plugins and Python modules link the archive too. kvd shares these objects, and the two options keep its calls inlined.
foreach(part base raft machine wire zmq spawn client_core client)
  set_target_properties(kvbus_${part} PROPERTIES POSITION_INDEPENDENT_CODE ON)
  target_compile_options(kvbus_${part} PRIVATE -fno-semantic-interposition -fvisibility-inlines-hidden)
endforeach()
# A name look-up may outlast its client, so dlclose() must leave the code in place.
target_link_options(kvbus INTERFACE LINKER:-z,nodelete)
target_compile_features(kvbus INTERFACE cxx_std_20)
target_include_directories(kvbus INTERFACE $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>
                                           $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_link_libraries(kvbus INTERFACE "$<BUILD_INTERFACE:${ZMQ_LIBRARY};${SODIUM_LIBRARY}>"
                                      "$<INSTALL_INTERFACE:zmq;sodium>" Threads::Threads)
if(KVBUS_CLIENT_ONLY)
  return()
endif()

# The same as a shared library. SOVERSION rises with each release that a program linked with the one before could not
# use: tests/install/abi_test.sh tells.
add_library(kvbus_shared SHARED EXCLUDE_FROM_ALL)
get_target_property(objects kvbus SOURCES)
target_sources(kvbus_shared PRIVATE ${objects})
set_target_properties(kvbus_shared PROPERTIES LINKER_LANGUAGE CXX OUTPUT_NAME kvbus EXPORT_NAME shared
  SOVERSION 0
  VERSION 0.${PROJECT_VERSION_MINOR}.${PROJECT_VERSION_PATCH}
  LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib LINK_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/exported.map)
target_link_options(kvbus_shared PRIVATE LINKER:-z,nodelete,-z,defs,--version-script=${CMAKE_CURRENT_SOURCE_DIR}/exported.map)
target_compile_features(kvbus_shared INTERFACE cxx_std_20)
target_include_directories(kvbus_shared INTERFACE $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_link_libraries(kvbus_shared PRIVATE zmq sodium Threads::Threads)
