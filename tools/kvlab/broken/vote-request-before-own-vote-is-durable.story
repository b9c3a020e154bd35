title Asking too early
about A candidate asks for votes while its new term and its own vote are not on its disk yet.
mutant vote-request-before-own-vote-is-durable
slow-motion
nodes 3
----
wait $a role=asking
do stall-disk $a
after 1
say A slow disk at a bad moment
| Node $a is about to stand for election. It must write down the new term and its own vote first, and its disk hangs.
> Node $a asks around.
= Term and vote are on disk before anything is said · Figure 2
fails its own vote is not durable
say The request leaves all the same
| If node $a lost power now, it would come back in the old term. It could then stand in the same term a second time, and take late votes of this campaign for that one.
> Node $a is a candidate, and its disk has finished nothing.
= One campaign in a term · §5.2
