title A leader cut off
about Somebody pulls the cable of the leader. It still runs, and it still has a client. Why does nothing get lost, and nothing get mixed up?
slow-motion
nodes 5
----
wait $a role=leader term=$t
wait all commit>1
do put x 1
wait answer 1 done
wait all keys=x=1
after 30
say All is well
| Node $a leads. Client 1 has stored x = 1. It was told "done" as soon as three of the five disks had the entry. An entry of the leader's own term is committed then; lesson 4 tells of older ones.
> The same full blocks in every log.
= Log replication · §5.3
do cut $a-*
do put x 2 at=$a within=2500
wait $a durable=4
say Node $a is alone, and does not know it
| Its cable is out, but client 1 still reaches it and writes x = 2. Node $a takes the write into its log and sends it to the others. Every message is lost, so there is no majority, and no "done".
> One log is longer than the others. Its last block stays light: stored, but not committed.
= No commit without a majority · §5.3
wait $a role=follower
wait answer 1 outcome unknown
say Node $a gives up by itself
| For half a second it has heard from no majority, so it stops leading. Client 1 learns the plain truth: the outcome is unknown. Its write may still be committed one day, or never.
> The answer at client 1.
= A leader needs to hear a majority · thesis §6.2
wait $b role=leader term=$u
say The others elect node $b
| The others heard nothing from their leader, and a majority has moved on to term $u. Node $a had given up before. A slower node might still believe that it leads, but never in the same term, and it could do no harm: it cannot get anything onto three disks.
> The new color. It means term $u, and spreads with each message.
= One leader in a term · §5.2
do put x 3 by=2 at=$b
wait answer 2 done
say Work goes on without node $a
| Client 2 stores x = 3. The logs of node $b and node $a now have different entries in the same place.
> The fourth column: two colors.
= Log matching · §5.3
after 150
do connect $a-*
wait $a term=$u last>4
say The cable is back
| Node $a hears of term $u and follows. Where its log differs from the leader's, the leader's counts: the entry x = 2 goes. Nobody was ever promised it.
> The block x = 2 disappears from node $a.
= The leader's log wins · §5.3
wait all keys=x=3
after 50
say One history again
| All five logs are equal, and x is 3 everywhere. What was acknowledged is there, and what was not is gone.
> The values under the nodes.
= State machine safety · §5.4.3
after 400
