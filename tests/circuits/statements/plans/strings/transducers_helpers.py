"""What test_transducers.py shares with other tests."""

from __future__ import annotations

from collections import defaultdict
from functools import cache

from zkp_nb.circuits.plans.strings import parsing, programs, time_dialects
from zkp_nb.circuits.plans.strings.runs import register_totals, written_strings


@cache
def compiled(name, *args):
    other = {
        "length": programs.length,
        "number": parsing.number,
        "time": parsing.time,
        "dialect": time_dialects.time_in_dialect,
        "integer": parsing.integer,
        "fixed_point": parsing.fixed_point,
        "shortest": parsing.float_repr_parser,
    }
    make = programs.TESTS.get(name) or other.get(name) or programs.REWRITES[name][0]
    transducer, leaving = make(*args), defaultdict(list)
    for each in transducer.automaton.transitions:
        leaving[each.state].append(each)
    return transducer, leaving


def all_runs(name, args, text):
    """What every accepting run of the table writes and sums. This is all that a proof lets a prover choose from."""
    transducer, leaving = compiled(name, *args)
    symbols, groups = [*(each + 1 for each in text.encode()), 0], transducer.automaton.groups
    found, waiting = [], [(0, 0, (), (0,) * transducer.registers)]
    while waiting:
        state, at, written, totals = waiting.pop()
        for step in leaving[state]:
            symbol = symbols[at] if step.reads else 0
            if step.group == groups[symbol]:
                more = (*written, step.copies * symbol + step.offset) if step.writes else written
                sums = tuple(map(sum, zip(totals, step.amounts, strict=True)))
                if step.last:
                    found.append((bytes(each - 1 for each in more[:-1]).decode(), sums))
                else:
                    waiting.append((step.following, at + step.reads, more, sums))
    return found


def results(name, args, texts):
    """The string and the registers of each text, which the prover's run and the only accepting one agree on."""
    transducer = compiled(name, *args)[0]
    steps, automaton = transducer.run([each.encode() for each in texts]), transducer.automaton
    registers = [register_totals(automaton, steps, at).tolist() for at in range(transducer.registers)]
    found = [
        (written.decode(), tuple(each[at] for each in registers))
        for at, written in enumerate(written_strings(automaton, steps))
    ]
    assert [all_runs(name, args, each) for each in texts] == [[each] for each in found]
    return found
