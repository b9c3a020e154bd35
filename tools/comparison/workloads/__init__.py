"""`tools/compare --workloads`: what typical deployments cost."""
