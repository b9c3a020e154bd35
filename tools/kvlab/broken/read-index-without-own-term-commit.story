title A new leader does not know yet
about A leader grants reads before it has committed an entry of its own term.
mutant read-index-without-own-term-commit
slow-motion
nodes 3
precautions 0
----
wait $a role=leader
wait all commit=2
wait $b role=follower
wait $c role=follower
do cut $a-$c
do put x 1 at=$a
wait $b durable=3
do cut $a>$b
wait answer 1 done
do crash $a
say Only node $a knew
| x = 1 is committed, and the client has heard so. Node $b has the entry, but the news that it is committed went down with node $a.
> The block on node $b is light.
wait $b role=leader
do stall-disk $c
do get x by=2 at=$b
say Node $b is asked at once
| It leads, and a majority will confirm that. But it learns what is committed only by committing an entry of its own, and that takes a while.
> The no-op of node $b is not committed yet.
= A leader's first entry · §8
fails though someone was told of revision
say A read from the past
| Node $b answers from a state without x = 1.
> What the two clients were told.
= Linearizability: a read sees every write that was done before it began
