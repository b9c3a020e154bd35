title Confirmed, but not stored
about A follower says "I have it" while the entry is still on its way to the disk.
mutant append-ack-before-sync
slow-motion
nodes 3
precautions 0
----
wait $a role=leader
wait all commit=2
wait $b role=follower
wait $c role=follower
do cut $a-$c
do stall-disk $b
do put x 1 at=$a
wait answer 1 done
say "Done", with one copy
| Node $b has acknowledged x = 1, though its disk has not finished. Node $a counts two of three, and tells the client that the write is safe.
> The block of node $b is still dashed.
= On disk before it is said · Figure 2
do crash $a
do crash $b
wait within 0 $b durable=2
after 200
do start $b
say The power fails
| Nodes $a and $b go down, and only node $b comes back. What was in its memory is gone.
> The log of node $b is one entry shorter.
fails without the committed entry
say The write is lost
| Nodes $b and $c are a majority, and neither has x = 1. The client was told "done" for a write that nobody will find again.
> The block x = 1 was full, and the new leader does not have it.
= Leader completeness · §5.4
