title Off by one
about A leader counts one entry more than a follower has acknowledged.
mutant match-off-by-one
slow-motion
nodes 3
precautions 0
# No entry raises the level, or the bug would strike there.
upgrade_us 1000000000
----
wait $a role=leader
wait all commit=1
wait $b role=follower
wait $c role=follower
do cut $a-$c
do stall-disk $b
do put y 0 by=2 at=$a
wait $b last=2
do cut $a>$b
do put x 1 at=$a
wait $a durable=3
do repair-disk $b
wait answer 1 done
say Entry 2 is confirmed, entry 3 is counted
| Node $b has acknowledged y = 0, and never got x = 1. Node $a commits both.
> x = 1 is full, and stands on one disk.
= A leader counts what was acknowledged · Figure 2
do crash $a
fails without the committed entry
say The write is lost
| Nodes $b and $c are a majority, and neither has x = 1.
> The block x = 1 was full, and the new leader does not have it.
= Leader completeness · §5.4
