title Trying again is not always harmless
about A write to the disk fails. The node asks once more, hears "fine", and believes it.
mutant sync-retried-after-error
slow-motion
nodes 3
precautions 0
----
wait $a role=leader
wait all commit=2
wait $b role=follower
wait $c role=follower
do cut $a-$c
do fail-sync $b
do put x 1 at=$a
wait answer 1 done
say The second try succeeds, with nothing
| After a failed sync the kernel may drop the pages. The next sync has nothing left to do, and reports success. Node $b acknowledges x = 1.
> The block of node $b never reached its disk.
= A failed sync ends the process
do crash $a
do crash $b
after 200
do start $b
fails without the committed entry
say The write is lost
| After a restart nodes $b and $c are a majority, and neither has x = 1.
> The block x = 1 was full, and the new leader does not have it.
= Leader completeness · §5.4
