"""Pure checks of a History. Each yields its violations as text. None has an upper bound on time, so a slow machine cannot fail them."""
from blackbox.checks import compaction, keys, leases, locks, watches

CHECKS = {"keys": keys.check, "watches": watches.check, "leases": leases.check, "locks": locks.check, "compaction": compaction.check}
