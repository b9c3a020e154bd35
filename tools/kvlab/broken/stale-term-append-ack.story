title An acknowledgement from another reign
about A node leads twice, and counts an acknowledgement of its first term in the second.
mutant stale-term-append-ack
slow-motion
nodes 5
----
wait $a role=leader
wait all commit=2
wait $b role=follower
wait $c role=follower
do cut $a,$b-*
do connect $a-$b
do hold $b>$a append-reply
do put x 1 at=$a
wait held
do crash $b
say "I have entry 3" is stuck
| Node $b has x = 1 of term 1 and says so. The answer is held back, and node $b goes down.
> The message that waits.
wait any role=leader term=2 commit=3
do connect $a-*
wait $a commit=3
do lead $a
wait $a role=leader term=3
say Node $a leads again, with another entry 3
| The leader in between has replaced x = 1. Now the old answer arrives.
> The third column on nodes $a and $b.
= A reply of an older term is ignored · §5.1
do release $b>$a
fails takes entry 3 for replicated
say A copy that does not exist
| Node $a counts node $b as having its entry 3. With such counts it can commit what only a minority holds.
> Node $b has x = 1 there.
= A leader counts true copies · §5.3
