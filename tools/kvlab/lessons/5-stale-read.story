title A read that would be stale
about Reading changes nothing, so any node could answer from its memory. Or could it?
slow-motion
nodes 5
----
wait $a role=leader
wait all commit>1
do put x old
wait answer 1 done
wait all keys=x=old
after 30
say Everybody has x = old
| Node $a leads. A client that reads x at any node should get the newest value that anybody was told of, whatever happens to the cluster.
> The values under the nodes.
= Linearizable reads · §8
do cut $a-*
do get x by=2 at=$a within=2500
wait $a confirming=1
after 3
say May node $a answer?
| It has just lost the others, and client 2 asks it for x. It holds x = old, and for all it knows it leads. So it first asks the others: do you still follow me?
> Questions leave node $a and get lost. The client waits.
= ReadIndex · thesis §6.4
wait $b role=leader
do put x new at=$b
wait answer 1 done
after 60
say Meanwhile x has changed
| The others elected node $b, and client 1 stored x = new there. Whoever asks from now on must not hear "old". Node $a cannot know that.
> Four nodes say new, one says old.
= A new leader, unseen by the old one · §8
wait answer 2
say No answer is better than a wrong one
| Nobody confirmed that node $a leads, so client 2 gets no value and may ask elsewhere. Its question came before the change, so "old" might even have passed; but node $a cannot tell on which side of the change it stands.
> What client 2 is told.
= ReadIndex · thesis §6.4
after 50
do local-get x by=2 at=$a
wait answer 2 x = old
say If you do not mind, you may have the old one
| Now client 2 says that any value will do. Node $a answers at once from its own memory: x = old. Such reads are called serializable, as with etcdctl's --consistency=s. They are quick, and only given to those who ask for them.
> No message between the nodes.
= Serializable reads
after 50
do get x by=2 at=$b
wait answer 2 x = new
say One round proves it
| Node $b is asked for the true value. It sends one short message to each node, a majority answers, and x = new goes to the client. No disk is involved and no clock is trusted.
> Messages went out and came back, and then the answer left.
= ReadIndex · thesis §6.4
after 400
