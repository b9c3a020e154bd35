title A promise from another time
about An acknowledgement waits for the disk for so long that a new leader replaces its entry.
mutant promise-of-older-term-kept
slow-motion
nodes 5
----
wait $a role=leader
wait all commit=2
wait $b role=follower
wait $c role=follower
do cut $a,$b-*
do connect $a-$b
do stall-disk $b
do put x 1 at=$a
wait $b last=3
do put y 2 by=2 at=$a
wait $b last=4
say Node $b owes two acknowledgements
| It has both entries from node $a, and will confirm them when its disk is done. The other three hear nothing of this.
> Two dashed blocks on node $b.
wait any role=leader term=2 commit=3
do connect $b-*
wait $b term=2 last=3
say A new leader replaces them
| Node $b follows term 2 and drops both entries. What it meant to say in term 1 is void now.
> The third column on node $b.
= The leader's log wins · §5.3
do repair-disk $b
fails acknowledges entry 4 of term 1
say It says so all the same
| Node $b confirms an entry that it does not hold any more. A leader of term 1 would count it as a copy.
> Node $b has no fourth entry.
= An acknowledgement must be true when it leaves
