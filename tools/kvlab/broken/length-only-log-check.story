title Longer is not newer
about Voters compare only the lengths of logs.
mutant length-only-log-check
slow-motion
nodes 3
precautions 0
----
wait $a role=leader
wait all commit=2
wait $b role=follower
wait $c role=follower
do cut $a-*
do put y 1 by=2 at=$a
wait $a last=3
do put y 2 by=2 at=$a
wait $a last=4
say A long log that counts for nothing
| Node $a is cut off, and takes two writes that it can never commit.
> Light blocks on node $a alone.
wait $b role=leader
do put x 1 at=$b
wait answer 1 done
say The others commit x = 1
| Their logs are no longer than that of node $a, but they end with a later term.
> The colors of the last blocks.
= The later last term is ahead · §5.4.1
do crash $b
do connect $a-*
do lose $c>$a pre-vote
do lose $c>$a pre-vote
wait $a role=candidate
fails without the committed entry
say The write is lost
| Node $c has voted for node $a, whose log is as long as its own, and older.
> The block x = 1 was full, and the new leader does not have it.
= Leader completeness · §5.4
