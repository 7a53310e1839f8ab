"""A claim whose receipt has an intermediate table, as those of `predicted` and of converted strings may have."""

from dataclasses import replace

from zkp_nb.proving.claim import Claim
from zkp_nb.proving.statements.conjunctions import conjunction


def in_two_steps(first, second):
    """`first` selects rows of the parent, and `second` adds columns to them."""

    def state(subject):
        rows = subject.table.select(subject.parents[0].table.names)
        between = replace(subject.commit(rows, f"{subject.name}, step 1"), commit=subject.commit)
        selected = first.state(replace(between, parents=subject.parents))
        return conjunction([selected, second.state(replace(subject, parents=(between,)))])

    return Claim(f"{first}, {second}", state)
