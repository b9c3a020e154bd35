title Two steps of a membership change
about Node 4 takes the place of node 1. At no moment may there be two majorities that do not know of each other.
slow-motion
nodes 3
spares 1
----
wait 3 role=leader
wait all commit>1
do put x 1
wait answer 1 done
after 100
say Why not simply change the list?
| The voters are 1, 2 and 3, and shall be 2, 3 and 4. Nodes hear of it one after the other. For a moment nodes 1 and 2 could elect a leader by the old list, and nodes 3 and 4 another one by the new list.
> The list of voters under each node.
= The problem · §6, Figure 10
do learn 4
wait 4 keys=x=1
after 40
say First node 4 only listens
| It is a learner: it gets all entries and has no vote. A newcomer with an empty log would otherwise count for majorities that it cannot help.
> Node 4 has filled its log.
= Learners · thesis §4.2.1
do replace 1 4
wait 3 voters=2,3,4 outgoing=1,2,3
after 4
say Step one: both lists
| An entry names the new and the old voters. A node goes by it as soon as it stands in its log. From here on, every decision needs two of 2, 3, 4 and also two of 1, 2, 3.
> "2 3 4 and 1 2 3" under one node after the other.
= Joint consensus · §6
wait 3 voters=2,3,4 outgoing=
after 4
say Step two: only the new one
| The first entry is committed, so most of the old voters know of the change, and most of the new ones. Now the leader writes the new list alone.
> The second entry follows the first within milliseconds.
= Joint consensus · §6
wait 1 role=off
after 60
say Node 1 may go
| Node 1 learns that it is no member any more, and its process ends. Nobody misses it: no majority needs it.
> Three voters again, and node 1 is gone.
= A node that is removed · §6
do put x 2 by=2
wait answer 2 done
after 400
