title A split vote
about Two nodes stand for election at the same moment. Neither gets a majority. Chance decides the next round.
slow-motion
nodes 4
election_us 260000
heartbeat_us 60000
delay_us 25000
----
say Four nodes, so three votes are needed
| A majority of four is three, so four nodes survive the loss of one, just as three nodes do. And two candidates can get two votes each. That is why clusters have odd numbers of nodes.
> Two waiting times are almost equal. Watch their rings.
= Majority · §5.2
wait $a role=candidate term=$t
wait within 60 $b role=candidate term=$t
say Two candidates in term $t
| Nodes $a and $b stood up before either had heard from the other. Each has voted for itself, and each asks the remaining two.
> Messages in two directions at once. A node follows the question that reaches it first.
= One vote in a term · §5.2
wait within 200 $c vote=$b term=$t
wait within 200 $d vote=$a term=$t
after 60
say Two votes each
| Node $a has its own vote and that of node $d. Node $b has its own and that of node $c. All votes of term $t are spent, and nobody may vote again.
> The marks on the nodes: two and two.
= Split vote · §5.2
wait any role=leader node=$e term=$u
say A new term, and new luck
| Each node drew a new waiting time, and sooner or later one is far enough ahead of the others. Node $e has won term $u.
> Nobody negotiated. Random waiting times are all it takes.
= Randomized timeouts · §5.2
after 500
