kvbus_library(migration
  SOURCES comparison.cc cutover.cc fence.cc follower.cc leases.cc migration.cc options.cc
          preflight.cc stopping.cc target.cc users.cc
          members/client_urls.cc members/etcd_members.cc members/kvbus_members.cc members/v2_keys.cc
          snapshot/copy.cc snapshot/download.cc source.cc
  DEPENDS kvbus_bolt kvbus_client_extensions kvbus_config kvbus_etcd_messages kvbus_grpc kvbus_net
  PRIVATE_DEPENDS CLI11::CLI11 fmt::fmt)
target_compile_options(kvbus_migration PRIVATE ${quick_to_compile})

add_executable(kvbus-migrate main.cc)
target_link_libraries(kvbus-migrate PRIVATE kvbus_migration)
target_compile_options(kvbus-migrate PRIVATE ${quick_to_compile})
