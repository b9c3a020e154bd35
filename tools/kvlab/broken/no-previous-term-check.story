title The same place, another past
about A follower checks that it has an entry before the new ones, but not which.
mutant no-previous-term-check
slow-motion
nodes 3
precautions 0
----
wait $a role=leader
wait all commit=2
wait $b role=follower
wait $c role=follower
do cut $a-*
do put x 1 at=$a
wait $b role=leader commit=3
say Two different third entries
| Node $a was cut off with x = 1 in its log. The others have committed an entry of term 2 in that place.
> The third column: two colors.
do lead $c
wait $c role=leader commit=4
do connect $a-*
say Entry 4 is on its way to node $a
| The message says: this follows entry 3 of term 2. Node $a has an entry 3 of term 1, and should refuse, so that the leader goes further back.
> Node $a still has its old block.
= The consistency check · §5.3
fails holds another entry
say Equal ends, different logs
| Node $a is about to put entry 4 behind its own entry 3. All would then believe that the logs are equal, and node $a would apply x = 1, which nobody else has.
> The third column, which would never heal.
= Log matching · §5.3
