title Anybody can be elected
about Voters do not compare logs.
mutant no-log-check-on-vote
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
wait answer 1 done
say Committed without node $c
| Nodes $a and $b have x = 1, and the client hears "done". Node $c has missed it.
> One log is shorter.
= A majority commits · §5.3
do crash $a
wait $c role=candidate
say The one that is behind stands for election
| Node $b has the entry, and is part of every majority that is left. It should refuse. That refusal is all that protects x = 1.
> Node $c asks node $b.
= Election restriction · §5.4.1
fails without the committed entry
say The write is lost
| Node $c leads, and will make all logs equal to its own.
> The block x = 1 was full, and the new leader does not have it.
= Leader completeness · §5.4
