title One vote, counted twice
about The network repeats a message, and a candidate counts both copies.
mutant duplicate-votes
slow-motion
nodes 5
precautions 0
----
do cut 3,4,5-*
do repeat 2>1 pre-vote-reply
do repeat 2>1 vote-reply
wait 1 role=leader term=1
say Two of five pass for three
| Node 1 has its own vote and that of node 2, which arrived twice. Networks do that.
> Node 1 leads, with a single follower.
= A candidate counts voters, not messages · §5.2
do connect 3,4,5-3,4,5
fails both lead term 1
say Two leaders in one term
| The other three find each other. They are a true majority, and elect a leader of their own for term 1.
> Both were elected in the same color.
= Election safety · §5.2
