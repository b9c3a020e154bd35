title Free play
about Five nodes, a spare one and two clients. Nothing happens unless you do it.
slow-motion
nodes 5
spares 1
----
wait $a role=leader
wait all commit>1
after 100
say It is all yours
| Choose a node, a line or a message, and do something to it. The simulator plays the run again with your act in it. Slide back in time to undo, or to try something else.
> Node $a leads. Switch it off, or pull its cable, and write through another node.
= The checker watches every step, and speaks up if a promise is broken.
after 3000
