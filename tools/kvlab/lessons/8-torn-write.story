title A torn write after a power cut
about The lights go out in the whole building, in the middle of a write. What is on the disks, and what was the client told?
slow-motion
nodes 3
sync_us_min 30000
sync_us_max 40000
----
wait $a role=leader
wait all commit>1
do put x 1
wait answer 1 done
after 250
say x = 1 is safe
| "Done" was said when two of three disks had the entry, and not a moment earlier. Data in memory does not count.
> Full blocks: committed, and on a disk that has confirmed it.
= On disk before it is said · Figure 2
do put x 2 within=5000
do crash-in-sync 1
do crash-in-sync 2
do crash-in-sync 3
wait $c role=off durable=4
wait any role=off durable=3 node=$d
wait any role=off durable=3 node>$d
after 60
say The power fails while x = 2 is being written
| The disks were busy with the new entry. Node $c got all of it. On the others only a part was written. No client was told anything.
> Three dark nodes, and three logs: one is longer.
= Nothing was promised
after 300
do start 1
do start 2
do start 3
after 30
say A torn entry is no entry
| Each entry on disk carries a checksum. What does not match it at the end of a log was never finished, so the node starts as if it had not been there. It may do so because it had not confirmed it to anybody.
> Two logs end after x = 1.
= Recovery
wait $c role=leader term=2
say Node $c wins with the longer log
| The others compare the ends of the logs before they vote. Node $c has the most, and becomes the leader. So x = 2 survives, although it stood on one disk only. It could as well have been lost: both would be right.
> Node $c sends its entries to the others.
= Election restriction · §5.4.1
wait answer 1 done
wait $c last>5
say Written again, done once
| Client 1 heard nothing and had sent its write again. Now the log has it more than once. Each write has a number, so the nodes see that they know it already, and apply it only once.
> The blocks with x = 2.
= Exactly once · §8
after 500
