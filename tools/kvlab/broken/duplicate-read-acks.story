title One answer for all
about A leader takes one follower's answer for those of a majority.
mutant duplicate-read-acks
slow-motion
nodes 5
precautions 0
----
wait $a role=leader
wait all commit=2
wait $b role=follower
wait $c role=follower
do lead $c
wait $c role=candidate
do cut $a,$b-*
do connect $a-$b
wait $c role=leader
do put x 1 at=$c
wait answer 1 done
wait within 0 $a role=leader
after 5
say Two nodes believe that they lead
| Node $c has won term 2 with three votes, and has stored x = 1. Nodes $a and $b were cut off just before. Now client 2 asks node $a for x.
> Two full discs, in two colors.
= A majority must confirm the leader · thesis §6.4
do get x by=2 at=$a
fails though someone was told of revision
say A read from the past
| Only node $b confirmed node $a, and that passed for a majority. Client 2 hears that there is no x.
> What the two clients were told.
= Linearizability: a read sees every write that was done before it began
