title An election
about Five nodes start with nothing: no leader, an empty log. Within a second they agree on one of them, though nobody is in charge.
slow-motion
nodes 5
----
say Nobody leads
| Every node starts as a follower and waits. Each has drawn its own waiting time at random, so they will not all run out of patience at once.
> The ring around each node empties as its waiting time runs out.
= Election timeout · Raft §5.2
wait $a role=asking
after 1
say Node $a has waited long enough
| No leader has spoken, so node $a asks the others: if I stood for election, would you vote for me? This question changes nothing yet, so a node with a bad connection cannot raise the term, and depose a leader that works.
> Four small messages leave node $a. Its term has not moved.
= PreVote · thesis §9.6
wait $a role=candidate term=$t
say Term $t begins
| A majority said yes. Node $a raises its term to $t, votes for itself, writes both to its disk, and only then asks for real votes. A term is a numbered try to find a leader, and lasts as long as that leader does.
> The term under node $a. Terms are Raft's clock: a node that sees a higher one follows it. etcdctl shows it as RAFT TERM.
= Terms only grow · §5.1
wait $b vote=$a term=$t
say Node $b gives its vote
| A node votes once in a term, for the first candidate whose log is not behind its own. The vote is on its disk before the answer leaves, so a restart cannot make it vote twice.
> A mark appears on each node that has voted for node $a.
= One vote in a term · §5.2
wait $a role=leader term=$t
say Three of five are enough
| Node $a has a majority, and any two majorities have a node in common. So nobody else can win term $t.
> Node $a turns into the leader. The last votes no longer matter.
= At most one leader in a term · §5.2
wait $a commit>0
say The leader makes itself known
| Node $a adds an empty entry of its own term to the log and sends it to all. Once three disks have it, it is committed: no later leader can be without it.
> The first block in each log: dashed on its way to the disk, full once it is committed. The block "level" is kvbus's own: it says which formats all nodes read.
= A leader's first entry · §8
after 400
say Silence is the only signal
| From now on short messages from the leader keep the others quiet: each one sets their waiting time back. We now switch node $a off.
> The rings refill with each heartbeat.
= Heartbeats · §5.2
do crash $a
wait $c role=leader term=$u
say The next one takes over
| Nobody told the others that node $a is gone. They noticed the silence, and the first to run out of patience was elected in term $u.
> How long the cluster had no leader: one waiting time and a few messages.
= Leader failure · §5.2
after 500
