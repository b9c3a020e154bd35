title The wrong acknowledgement leaves
about Two writes wait for a disk. When the first ends, the acknowledgement of the second is sent.
mutant promises-sent-out-of-order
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
do put y 0 by=2 at=$a
wait $b last=3
do put x 1 at=$a
wait $b last=4
say Two writes in a row
| Node $b has two entries on the way to its disk, each with an acknowledgement that waits for it.
> Two dashed blocks.
= Each promise waits for its own write
do repair-disk $b
wait $b durable=3
do stall-disk $b
wait answer 1 done
say One is stored, both are confirmed
| The first write has ended, and node $b has acknowledged the second. Client 1 hears "done".
> The block x = 1 of node $b is still dashed.
do crash $a
do crash $b
wait within 0 $b durable=3
after 200
do start $b
fails without the committed entry
say The write is lost
| After a power cut nodes $b and $c are a majority, and neither has x = 1.
> The block x = 1 was full, and the new leader does not have it.
= Leader completeness · §5.4
