title Figure 8
about The most famous picture of the Raft paper: an entry stands on a majority of disks, and is still lost. So counting disks is not enough. A missing line is a cut cable; the cables decide who can win.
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
say (a) An entry reaches two disks
| Node 1 leads term $t and takes x = 1 from a client. Only node 2 gets a copy before node 1 loses power.
> Two light blocks: on disk, not committed. Two of five is no majority.
= Figure 8 (a)
do crash 1
do connect 5-*
wait 5 role=leader term=$u
do cut 5-*
wait 5 durable=3
say (b) Node 5 knows nothing of it
| Nodes 3 and 4 have no copy either, so they elect node 5. It writes an entry of its own, of term $u, in the same place, and loses power before anybody else has it.
> The third column: two colors, one for each term.
= Figure 8 (b)
do crash 5
do connect 1-2,3,4
do start 1
wait 1 role=leader term=$v
do cut 1>4
wait 3 durable=3
do cut 1>3
after 80
say (c) Now it is on a majority
| Node 1 is back, leads term $v, and brings x = 1 to node 3. Three of five disks have it. Is it safe? Raft says no: a leader commits by counting only when the entry is of its own term.
> The block of term $t on three nodes, still light: not committed.
= Only entries of the leader's own term are committed by counting · §5.4.2
do crash 1
do connect 5-2,3,4
do start 5
wait 5 role=leader
wait 3 last=4
say (d) And here is why
| Node 1 dies again. Node 5 returns and asks for votes. Its last entry is of a later term than those of nodes 3 and 4, so both vote for it, and it writes its own entry where x = 1 was.
> A block that stood on three disks disappears. Had the client been told "done", its write would now be lost.
= Figure 8 (d) · §5.4.2
wait 5 commit=4
after 300
say What the rule buys
| Nobody was promised anything, so nothing was lost. Had node 1 first got an entry of term $v onto three disks, node 5 could not have won, and x = 1 would have been safe with it.
> "Break it" has the same story with this rule switched off, under Replication.
= Figure 8 (e)
after 300
