title Two votes in one term
about A voter says yes to everybody who asks.
mutant double-vote
slow-motion
nodes 3
precautions 0
----
do cut 1-3
do hold 1,3>2 vote
wait 1 role=candidate term=1
wait 3 role=candidate term=1
wait within 0 2 vote=0
after 20
say Two candidates, one voter
| Nodes 1 and 3 cannot hear each other, and both stand in term 1. Each needs one more vote, and there is only node 2.
> Both requests wait on their way. Node 2 will find them at the same moment.
= One vote in a term · §5.2
do pause 2
do release 1,3>2
after 60
do resume 2
fails both lead term 1
say Two leaders in one term
| Both have a majority, and node 2 is in both. They can now write different entries with the same term and index.
> Two full discs of the same color.
= Election safety · §5.2
