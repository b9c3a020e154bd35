title A lease through a change of leaders
about A client holds a lock for as long as it shows signs of life. Then the node that counts the seconds dies.
slow-motion
nodes 3
lease_ttl_us_min 1000000
----
wait $a role=leader
wait all commit>1
do grant 7 3000
wait answer 1 done
do put lock mine lease=7
wait answer 1 done
after 100
say A lock with three seconds to live
| Client 1 took a lease of 3 seconds and tied the key "lock" to it. If the client falls silent, the key goes by itself, and somebody else can have the lock. Lease and key are entries of the log, so every node knows both.
> Three nodes, each with the key "lock".
= Leases stand in the log
after 900
do keep-alive 7
wait answer 1 done
say A sign of life
| The client says "I am still here", and the 3 seconds begin anew. That is an entry of the log as well, and carries the time.
> One more block in each log.
= Keep-alive
after 500
do crash $a
after 60
say The node that counted is gone
| Node $a measured the time for everyone and wrote it into each entry. No node looks at a wall clock, which may be wrong, or jump.
> The key is still there on the other two.
= Cluster time
wait $b role=leader
do lease 7 by=2 at=$b
wait answer 2
say The next leader counts on
| Node $b goes on from the last time that it finds in the log. The time without a leader stands nowhere, so it does not count. A lease can end late, but never early.
> What client 2 hears about lease 7: more is left than a watch would say.
= Never early, at times late
wait $b keys=
say Silence ends it
| Client 1 has said nothing more. An entry of the log carries a time that is past the end of the lease, and every node removes the key at that very entry. Nobody needs to agree on what the time is.
> The key disappears on one node after the other, at the same block.
= The same entry, the same result
after 500
