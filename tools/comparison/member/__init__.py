"""`tools/compare --member` and `--slow-disks`: kvbus-etcd and etcd with the same command line."""
