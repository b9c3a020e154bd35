title Figure 8, with the rule switched off
about The story of lesson 4, but the leader commits entries of older terms by counting copies.
mutant commit-old-term-by-counting
slow-motion
nodes 5
append_bytes_max 1
follower_window_bytes 1
----
do cut 2,3,4,5-2,3,4,5
wait 1 role=leader term=$t
wait all commit=2
do cut 1>3,4,5
do put x 1 at=1
wait 2 durable=3
say The same beginning
| Node 1 takes x = 1 from client 1, and only node 2 gets a copy before node 1 loses power.
> Two light blocks in the third column.
= Figure 8 (a)
do crash 1
do connect 5-*
wait 5 role=leader term=$u
do cut 5-*
wait 5 durable=3
say Node 5 writes in the same place
| It was elected by nodes 3 and 4 in term $u, and loses power as well.
> The third column: two colors.
= Figure 8 (b)
do crash 5
do connect 1-2,3,4
do start 1
wait 1 role=leader
do cut 1>4
wait 3 durable=3
do cut 1>3
wait 1 commit=3
say Counted, and called committed
| Node 1 is back and sees x = 1 on three of five disks. Without the rule that is enough for it: it applies the entry, and any client can read x = 1.
> The block of term $t is full now.
= Only entries of the leader's own term are committed by counting · §5.4.2
do crash 1
do connect 5-2,3,4
do start 5
fails without the committed entry
say The write is lost
| Node 5 was elected without x = 1, since its last entry is of a later term. It is about to overwrite a value that could be read.
> The block x = 1 was full, and the new leader does not have it.
= Leader completeness · §5.4
