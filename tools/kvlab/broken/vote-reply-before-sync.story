title A vote that is forgotten
about A voter answers before its vote is on its disk, and then loses power.
mutant vote-reply-before-sync
slow-motion
nodes 3
precautions 0
----
do cut 3-*
do stall-disk 2
wait 1 role=leader term=1
do cut 1-*
say Elected by a vote in memory
| Node 2 has voted for node 1 and said so at once. Its disk is still busy with writing that down.
> Node 1 leads term 1. Node 3 has heard nothing.
= The vote is on disk before it is said · Figure 2
do crash 2
wait within 0 2 term=0
after 50
do start 2
do connect 2-3
say Node 2 remembers nothing
| After a power cut it is in term 0 again, with a vote to give.
> The term under node 2.
fails 3 and 1 both lead term 1
say Two leaders in one term
| Node 2 has voted twice in term 1. Nodes 1 and 3 can now write different entries with the same term and index, and no follower could tell them apart.
> Both were elected in the same color.
= Election safety · §5.2
