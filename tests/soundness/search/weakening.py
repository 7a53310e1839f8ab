"""Programs that lack one constraint, sum, lookup or multiset equation, to measure what the search notices."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial

from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.program import Program

from .circuit import Weaken


def weakenings(programs: Sequence[Program]) -> dict[str, Weaken]:
    """Each way to leave out one thing, by its name."""
    return {
        f"program {at}, {what}": partial(_weakened, at, what)
        for at, program in enumerate(programs)
        for what, _ in _without_one(program)
    }


def _weakened(at: int, what: str, programs: tuple[Program, ...]) -> tuple[Program, ...]:
    """Programs of other declared types may have no such part; they stay as they are."""
    return tuple(
        dict(_without_one(program)).get(what, program) if number == at else program
        for number, program in enumerate(programs)
    )


def _without_one(program: Program) -> Iterator[tuple[str, Program]]:
    for at, constraint in enumerate(program.constraints):
        if all(leaf.kind != "h" for leaf in constraint.leaves):
            yield f"constraint {at}", replace(program, constraints=_without(program.constraints, at))
    balanced = any(helper.label.startswith("helper/") for helper in program.helpers)
    for at in range(len(program.sums) - balanced):
        yield f"sum {at}", replace(program, sums=_without(program.sums, at))
    fractions = [each for helper in program.helpers for each in helper.fractions]
    for number, label in enumerate(program.challenges):
        ours = [each for each in fractions if _has_challenge(each[1], number)]
        if label == "range/gamma":
            for at, lookup in enumerate(ours[:-1]):  # The last is the range table's side.
                yield f"lookup {at}", _without_fractions(program, [lookup])
        elif re.fullmatch(r"family/\d+/gamma", label):
            *sums, balance = program.sums
            sums.append(replace(balance, value=_without_terms(balance.value, number)))
            yield label.removesuffix("/gamma"), replace(_without_fractions(program, ours), sums=tuple(sums))


def _without_terms(total: Expr, challenge: int) -> Expr:
    """A sum of public fractions without those that have the challenge."""
    if total.kind in ("+", "-"):
        left, right = (_without_terms(term, challenge) for term in total.args)
        return left + right if total.kind == "+" else left - right
    return total.graph.lift(0) if _has_challenge(total, challenge) else total


def _has_challenge(expr: Expr, number: int) -> bool:
    return (expr.kind, expr.value) == ("ch", number) or any(
        _has_challenge(each, number) for each in expr.args
    )


def _without_fractions(program: Program, dropped: list[tuple[Expr, Expr]]) -> Program:
    helpers = [
        replace(helper, fractions=tuple(each for each in helper.fractions if each not in dropped))
        for helper in program.helpers
    ]
    return replace(program, helpers=tuple(helpers))


def _without(items: tuple, at: int) -> tuple:
    return items[:at] + items[at + 1 :]
