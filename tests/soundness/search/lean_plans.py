"""Targets for the circuits of version 5 of `plan`. Most read row numbers, which no query in `plans.py` can."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from unittest.mock import patch

import pandas as pd

from tests.circuits.statements.plans.building import (
    J,
    K,
    M,
    P,
    Q,
    S,
    T,
    U,
    X,
    by,
    joined,
    number,
    ordered,
    select,
    string,
    where,
)
from tests.circuits.statements.plans.lean.helpers import POSITIVE, SORTED, deduplicated
from tests.circuits.statements.plans.shuffles_helpers import FIRST_TWO, PLACE
from tests.compatibility.examples import Frames
from zkp_nb.circuits.plans import ascending_keys, one_hot, ordered_balances
from zkp_nb.circuits.plans.circuit import LEAN_FORMAT
from zkp_nb.formats.plan.expressions import Column, call
from zkp_nb.formats.plan.operators import Filter, Plan, Sort, tables_of
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.statements.plans import statement as prover

Y = Column(name="y")

_SOURCE = pd.DataFrame(
    {
        "k": [2, 0, 2, 1, 0],
        "x": [10, 11, 12, 13, 14],
        "y": pd.array([4, None, 4, 6, 7]),
        "s": ["a", "b", "a", "c", "b"],
    }
)
_LOOKUP = pd.DataFrame({"j": [0, 1, 2], "m": [7, 8, 9]})


@contextmanager
def as_lean(*, inlines: bool) -> Iterator[None]:
    """Lets the prover take all lean circuits and summed shuffles for tables of any size."""
    layout = prover.inline_layout if inlines else lambda _: None
    with (
        patch.multiple(
            prover, _allows_lean=lambda *_: True, _newest_format=lambda _: LEAN_FORMAT, inline_layout=layout
        ),
        patch.object(ascending_keys, "SMALL", 1),
        patch.object(one_hot, "SMALL", 1),
        patch.object(ordered_balances, "MAX_COUNTED_ROWS", 1),
    ):
        yield


def _target(plan: Plan, columns: str, **result: list[object]) -> Frames:
    """`columns` has the one-letter names of those that the plan reads, so that no attempt is spent on others."""
    frames = {name: {"t": _SOURCE[[*columns]], "u": _LOOKUP}[name] for name in tables_of(plan)}

    def state(output):
        return prover.state_plan(plan, {name: output.resolve(frames[name]) for name in frames}, output)

    child = pd.DataFrame({name: pd.array(cells) for name, cells in result.items()})
    return Frames(child, [Claim("plan", state)], None, [*frames.values()], narrow=True)


_BOUNDS = [call("<", K, number(bound)) for bound in (1, 2, 3)]
_BINS = call("case", _BOUNDS[0], number(5), _BOUNDS[1], number(7), _BOUNDS[2], number(9), number(4))
_LATER_PART = where(T, ">=", PLACE, number(2))

LEAN_PLANS = {
    "count": _target(POSITIVE, "kx", x=[10, 12, 13]),
    "ordered-balance": _target(select(ordered(where(T, "!=", K, number(1)), P), X), "kx", x=[10, 11, 12, 14]),
    "few-rows": _target(select(ordered(where(T, "=", K, number(1)), P), X), "kx", x=[13]),
    "packed-position": _target(SORTED, "kx", x=[11, 14, 13, 10, 12]),
    "key-in-place": _target(select(ordered(T, K), K), "k", k=[0, 0, 1, 2, 2]),
    "null-key-in-place": _target(select(ordered(T, Y, P), X, Y), "xy", x=[10, 12, 13, 14, 11], y=[4, 4, 6, 7, None]),
    "first-rows": _target(deduplicated(), "kx", x=[10, 11, 13]),
    "last-rows": _target(deduplicated(descending=True), "kx", x=[12, 13, 14]),
    "first-of-two-keys": _target(deduplicated(keys=[K, Y]), "kxy", x=[10, 11, 13, 14]),
    "first-of-texts": _target(deduplicated(keys=[S]), "sx", x=[10, 11, 13]),
    "shuffle": _target(select(ordered(T, PLACE), X), "x", x=[12, 10, 11, 13, 14]),
    "part": _target(FIRST_TWO, "x", x=[12, 10]),
    "unlisted-part": _target(select(Sort(input=_LATER_PART, keys=by(PLACE, descending=True)), X), "x", x=[14, 13, 11]),
    "null-test": _target(
        select(ordered(Filter(input=T, predicate=call("not", call("is_null", Y))), P), Y), "y", y=[4, 4, 6, 7]
    ),
    "sign-bits": _target(select(ordered(T, P), x=_BINS), "k", x=[9, 5, 9, 7, 5]),
    "ascending-keys": _target(select(ordered(joined(T, U, call("=", K, J)), P, Q), M), "k", m=[9, 7, 9, 8, 7]),
    "one-hot": _target(
        select(ordered(T, P), **{f"is{label}": call("=", K, number(label)) for label in range(3)}), "k",
        **{f"is{label}": (_SOURCE.k == label).tolist() for label in range(3)},
    ),
}  # fmt: skip
LEAN_PLANS["looked-up-keys"] = replace(LEAN_PLANS["ascending-keys"], narrow=False)
LEAN_PLANS["first-of-packed-texts"] = replace(LEAN_PLANS["first-of-texts"], packed=True)

INTERMEDIATE_STRINGS = _target(
    select(where(T, "=", call("replace", S, string("a"), string("xy")), string("xy")), X), "sx", x=[10, 12]
)
