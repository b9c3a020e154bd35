title Orders from a deposed leader
about A follower believes a message of an older term.
mutant append-from-lower-term
slow-motion
nodes 3
precautions 0
----
wait $a role=leader
wait all commit=2
wait $b role=follower
wait $c role=follower
do hold $a>$b append
do cut $a-$c
do put x 1 at=$a
wait held
do crash $a
say The last words of node $a
| Its entry x = 1 is held back on the way to node $b, and node $a is gone.
> The message that waits.
wait $c role=leader
wait $b durable=3
do cut $c>$b
wait $c commit=3
say Term 2 commits another entry there
| Node $c leads, and counts on the copy of node $b. Then node $b stops hearing it.
> The third column.
wait $b role=asking
do release $a>$b
fails drops the committed entry
say The old message wins
| Node $b is in term 2 and should have refused a message of term 1. It is about to replace a committed entry by one that never counted.
> The third block of node $b. The checker stops the run before it goes.
= A message of an older term is refused · §5.1
