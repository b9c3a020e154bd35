title A disk that lies
about A disk confirms a write, and has not got it after a restart.
mutant last-entry-lost-on-restart
slow-motion
nodes 3
precautions 0
----
wait $a role=leader
wait all commit=2
wait $b role=follower
wait $c role=follower
do cut $a-$c
do put x 1 at=$a
wait $b durable=3
do cut $a>$b
wait answer 1 done
say All by the rules
| Nodes $a and $b have x = 1 on their disks, or so the disks said. The client hears "done".
> Two copies of three.
= A majority commits · §5.3
do crash $a
do crash $b
after 200
do start $b
say Node $b comes back with less
| Its disk had kept the last entry in a cache. Raft cannot know: it takes a disk at its word.
> The log of node $b.
fails without the committed entry
say The write is lost
| Nodes $b and $c are a majority, and neither has x = 1. No protocol is safer than its disks.
> The block x = 1 was full, and the new leader does not have it.
= Leader completeness · §5.4
