title Yesterday's vote
about A vote arrives a whole term late, and is counted.
mutant stale-term-votes
slow-motion
nodes 3
precautions 0
----
do cut 3-*
do hold 2>1 vote-reply
wait held
wait within 0 2 vote=1 term=1
say A vote is stuck
| Node 2 has voted for node 1 in term 1, and its answer is held back. Node 1 will give up, and try again.
> The message that waits between the two.
wait 1 role=candidate term=2
do cut 1>2
after 20
do release 2>1
wait 1 role=leader term=2
say It wins term 2 with a vote of term 1
| Node 2 has never heard of term 2, and still has its vote for it.
> The terms under nodes 1 and 2.
= A vote is for one term · §5.1
do cut 1-*
do connect 2-3
fails both lead term 2
say Two leaders in one term
| Nodes 2 and 3 hold a proper election for term 2, which node 1 has led already.
> The new leader has the color of node 1.
= Election safety · §5.2
