title Committed, but which entry?
about A follower commits as far as the leader has, without knowing that its log is the same up to there.
mutant commit-beyond-verified-prefix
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
do fill-disk $a
after 200
do connect $a-*
say The leader says: 3 is committed
| The disk of node $a is full, so it takes no entry from the message. All that it knows is that the logs match up to entry 2.
> Node $a keeps its old block.
= Commit no further than the message proves · Figure 2
fails where another node applied
say Node $a applies its own entry 3
| It has x = 1 now, which was never committed and which no other node has.
> The value under node $a.
= State machine safety · §5.4.3
