title Just answer from memory
about A node answers a read without asking anybody.
mutant local-read
slow-motion
nodes 3
precautions 0
----
wait $a role=leader
wait all commit=2
wait $b role=follower
wait $c role=follower
do cut $c-*
do put x 1 at=$a
wait answer 1 done
after 20
say x = 1 is done
| Nodes $a and $b have it. Node $c is cut off, and has no idea that it is behind. Now client 2 asks node $c for x.
> The values under the nodes.
= ReadIndex · thesis §6.4
do get x by=2 at=$c
fails though someone was told of revision
say A read from the past
| Client 2 hears that there is no x, after client 1 was told that it is stored.
> What the two clients were told.
= Linearizability: a read sees every write that was done before it began
