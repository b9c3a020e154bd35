title A late write vouches for others
about Entries are replaced while the disk is still writing them.
mutant truncation-does-not-clip-in-flight
slow-motion
nodes 3
----
wait $a role=leader
wait all commit=2
wait $b role=follower
wait $c role=follower
do cut $a-*
do stall-disk $a
do put x 1 at=$a
do put y 2 by=2 at=$a
wait $a last=4
say Two entries wait for the disk
| Node $a is cut off, and its disk hangs. It has handed entries 3 and 4 to that disk.
> Two dashed blocks.
wait any role=leader term=2 commit=3
do connect $a-*
say Another leader has something else there
| Node $a is about to replace both entries. The write that is under way must then count for nothing.
> The third column: two colors.
= The leader's log wins · §5.3
fails no write in flight counts
say The old write still counts
| When that write ends, node $a will believe that its log is on disk up to entry 4. The disk holds the old entries then, and the node would acknowledge the new ones.
> Node $a has dropped both entries.
= On disk before it is said · Figure 2
