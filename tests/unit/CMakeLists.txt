# Optimized, since tests let it run for simulated minutes.
add_library(fake_ports STATIC node/fake_ports.cc)
target_link_libraries(fake_ports PUBLIC kvbus_node GTest::gtest)
target_include_directories(fake_ports PUBLIC ${PROJECT_SOURCE_DIR}/tests)

# One program per folder of src, so that each is proved to link without what stands above it.
set(unit_node_bed fake_ports)
set(unit_raft_bed raft_memory_disk)  # tests/scenario
set(unit_etcd_http_bed kvbus_base)
set(unit_certificates_bed OpenSSL::Crypto)
set(unit_base_threads THREADS)
set(unit_client_threads THREADS)
foreach(part base raft machine wire compression node client kvd bolt certificates etcd_http etcd_native launcher kvctl kvbench)
  file(GLOB sources CONFIGURE_DEPENDS ${part}/*.cc)
  list(FILTER sources EXCLUDE REGEX /fake_ports.cc$)
  if(sources)
    kvbus_test(unit_${part} SOURCES ${sources} LINKS kvbus_${part} ${unit_${part}_bed}
               ${unit_${part}_threads})
  endif()
endforeach()
foreach(part wire launcher)
  target_compile_definitions(unit_${part} PRIVATE KVBUS_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
endforeach()
