"""What a round may be made of, and how a seed draws from it. Pure.

To add a choice, add a row to its table. Each row has a random stream of its own, so a seed keeps its other choices.
"""
from itertools import combinations
from random import Random

SIZES = {"1 member": (1, False), "3 members": (3, False), "5 members": (5, False),
         "2 members and a witness": (2, True), "4 members and a witness": (4, True)}  # members with data, and whether there is a witness


def label_of(choice):
    return choice.__name__.strip("_").replace("_", " ")


def needs(condition):
    """Marks a choice that only some rounds can have. `condition` gets the Plan, with the choices of the earlier rows."""
    def mark(choice):
        choice.fits = condition
        return choice
    return mark


def has_peers(plan):
    return plan.members > 1


class Plan:
    """The choices of one round. A choice is a function, and `tables` is a list of lists of them."""

    def __init__(self, seed, tables, has_older=False, always=()):
        """With `always`, only those labels are chosen."""
        self.seed, self.has_older = seed, has_older
        self.size = next((size for size in SIZES if size in always), None) or self.random("size").choice(list(SIZES))
        self.members, self.has_witness = SIZES[self.size]
        self.choices = []
        for choice in (choice for table in tables for choice in table):
            is_drawn = label_of(choice) in always if always else self.random(f"{label_of(choice)}?").random() < 0.5
            if is_drawn and (not hasattr(choice, "fits") or choice.fits(self)):
                self.choices.append(choice)

    def random(self, purpose):
        return Random(f"{self.seed}/{purpose}")

    def chosen_from(self, table):
        """Returns pairs of a choice and the random stream for its parameters."""
        return [(choice, self.random(label_of(choice))) for choice in table if choice in self.choices]

    @property
    def labels(self):
        return [self.size, *map(label_of, self.choices)]

    @property
    def pairs(self):
        return set(combinations(self.labels, 2))


def possible_pairs(tables, has_older):
    labels = [label_of(choice) for table in tables for choice in table]
    # The older member excludes other choices.
    return {pair for size in SIZES for older in {False, has_older} for pair in Plan(0, tables, older, [size, *labels]).pairs}
