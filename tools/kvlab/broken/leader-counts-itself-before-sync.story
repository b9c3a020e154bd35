title The leader trusts its memory
about A leader counts itself as a copy before its own disk has the entry.
mutant leader-counts-itself-before-sync
slow-motion
nodes 3
precautions 0
----
wait $a role=leader
wait all commit=2
wait $b role=follower
wait $c role=follower
do cut $a-$c
do stall-disk $a
do put x 1 at=$a
wait answer 1 done
say "Done", with one copy
| Node $b has x = 1 on its disk. The disk of node $a hangs, but node $a counts two of three.
> Only one block is really on a disk.
= The leader's disk counts like any other · thesis §10.2.1
do crash $a
do crash $b
wait within 0 $a durable=2
after 200
do start $a
do connect $a-$c
say The power fails
| Node $a comes back without x = 1. Node $b, which has the only copy, stays off.
> The logs of nodes $a and $c are equal again.
fails without the committed entry
say The write is lost
| Nodes $a and $c are a majority, and neither has x = 1. The client was told "done" for it.
> The block x = 1 was full, and the new leader does not have it.
= Leader completeness · §5.4
