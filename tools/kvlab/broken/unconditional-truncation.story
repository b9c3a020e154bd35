title An old message undoes a new one
about A follower cuts its log at every message, also when nothing conflicts.
mutant unconditional-truncation
slow-motion
nodes 3
precautions 0
----
wait $a role=leader
wait all commit=2
wait $b role=follower
wait $c role=follower
do cut $a-$c
do hold $a>$b append
do put y 0 by=2 at=$a
wait held
say A message is stuck
| The entry y = 0 is held back on its way to node $b. The leader will notice, and send it again.
> The message that waits.
do put x 1 at=$a
wait $b durable=4
do hold $a>$b heartbeat
wait answer 1 done
say Node $b has both entries
| It has acknowledged x = 1, and the client has heard "done". Now the old message arrives, with y = 0 alone.
> Two copies of x = 1.
= Entries go only where they conflict · Figure 2
do release $a>$b
fails drops the committed entry
say Committed entries are about to go
| Node $b cuts its log where the old message begins, and would put only y = 0 back. Node $a alone would have x = 1 then; if it fails, the write is lost.
> The last two blocks of node $b. The checker stops the run before they go.
= Committed entries stay · §5.4
