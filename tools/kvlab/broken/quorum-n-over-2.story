title Half is not a majority
about Two of four nodes pass for enough.
mutant quorum-n-over-2
slow-motion
nodes 4
precautions 0
----
do cut 1,2-3,4
wait $a role=leader term=1
say One half elects a leader
| The network is split in the middle. By the rule nobody could lead, since three votes are needed. Here two will do.
> Node $a leads, with one follower.
= Any two majorities have a node in common · §5.2
fails both lead term 1
say So does the other half
| The two halves have no node in common, so neither learns of the other. Both would commit writes: a split brain.
> A leader on each side.
= Election safety · §5.2
