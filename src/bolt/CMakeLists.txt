# A node writes etcd's format itself, so this part does no I/O.
kvbus_library(bolt_writer SIMULATED
  SOURCES writer.cc etcd/database_writer.cc etcd/passwords.cc etcd/protobuf.cc etcd/user_buckets.cc
  DEPENDS kvbus_wire)

kvbus_library(bolt
  SOURCES mapped_file.cc reader.cc etcd/placeholder.cc etcd/records.cc etcd/snapshot.cc etcd/survey.cc etcd/users.cc
  DEPENDS kvbus_bolt_writer
  PRIVATE_DEPENDS fmt::fmt)
