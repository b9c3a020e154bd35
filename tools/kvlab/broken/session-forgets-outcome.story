title Twice is not once
about A client sends a write again, and the nodes do not recognize it.
mutant session-forgets-outcome
slow-motion
nodes 3
precautions 0
----
wait $a role=leader
wait all commit=2
wait $b role=follower
wait $c role=follower
do incr x within=5000
wait $b durable=3
do crash $a
say Stored, and nobody says so
| "Add 1 to x" is on a majority of disks, and the leader dies before it can answer. The client cannot know what became of its write, so it sends it again, under the same number.
> The client still waits.
= Exactly once · §8
fails is at revision 3, not 2
say Added twice
| The nodes should have known the number, and given the first answer again.
> Two blocks x + 1.
= A retry is applied once · §8
