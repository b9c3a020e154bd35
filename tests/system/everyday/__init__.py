"""kvctl as people and scripts use it every day. tests/README.md says how to run these."""
