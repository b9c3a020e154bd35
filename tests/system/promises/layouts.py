"""Choices of members, beyond their number. Each gets the cluster before its start, and a random stream."""
from promises.choices import has_peers, needs
from promises.cluster import successor_of


def learner(cluster, _):
    cluster.learners.append("l")


# The releases up to 0.28 break the promises about a witness, whatever the other members do.
@needs(lambda plan: plan.has_older and has_peers(plan) and not plan.has_witness)
def older_member(cluster, random):
    cluster.programs[random.choice(cluster.voters)] = cluster.older_programs


@needs(has_peers)
def priorities(cluster, random):
    for name in random.sample(cluster.voters_with_data, random.randint(1, 2)):
        priority = random.randint(1, 2)
        for machine in (name, successor_of(name)):
            cluster.flags[machine].append(f"--leader-priority={priority}")


LAYOUTS = [learner, older_member, priorities]
