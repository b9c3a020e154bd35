title The right index, too early
about A follower asks the leader how far it must be, and answers without getting there.
mutant read-granted-before-applied
slow-motion
nodes 3
precautions 0
----
wait $a role=leader
wait all commit=2
wait $b role=follower
wait $c role=follower
do hold $a>$c append
do put x 1 at=$a
wait answer 1 done
after 1
do get x by=2 at=$c
say Node $c is one entry behind
| Client 2 asks it for x. The leader will tell node $c: answer when you have applied entry 3.
> The entry that is held back.
= A read waits for its index · thesis §6.4
fails though someone was told of revision
say A read from the past
| Node $c answers as soon as it hears from the leader, without x = 1.
> What the two clients were told.
= Linearizability: a read sees every write that was done before it began
