kvbus_library(bolt
  SOURCES mapped_file.cc reader.cc writer.cc etcd/passwords.cc etcd/placeholder.cc etcd/protobuf.cc etcd/records.cc etcd/snapshot.cc etcd/users.cc
  DEPENDS kvbus_wire)
