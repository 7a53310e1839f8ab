"""What test_packed_strings.py shares with other tests."""

from __future__ import annotations

import pandas as pd
import pyarrow as pa

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.checking import holds, run
from zkp_nb.circuits.plans.strings import (
    memory,
)
from zkp_nb.formats.plan.operators import tables_of
from zkp_nb.frontends.sql import plan_of
from zkp_nb.proving.statements.plans.statement import evaluated
from zkp_nb.table import from_frame

EDGES = ["", "\0", "a", "a\0", " a,é€😀 ", "x" * 31, "x" * 32, "x" * 30 + "é,b", "x" * 62, "a", None]
FRAMES = {
    "t": pd.DataFrame({"s": EDGES, "k": range(len(EDGES))}),
    "narrow": pd.DataFrame({"n": ["a", "x" * 31, "b", None], "j": [1, 2, 3, 4]}),
    "hashed": pd.DataFrame({"h": ["a", "x" * 32, "y" * 70, None], "j": [1, 2, 3, 4]}),
}
WIDTHS = {"s": 62, "n": 31, "r": 93}
"""In a query, the name of a column decides its encoding."""


def typed(frame, name):
    return committed(frame, name, widths={each: WIDTHS[each] for each in frame if each in WIDTHS})


def checked(sql, result=None):
    kinds = {
        name: {it.name: it.type.kind for it in from_frame(each).columns} for name, each in FRAMES.items()
    }
    plan = plan_of(sql, {name: tuple(each) for name, each in FRAMES.items()}, kinds)
    result = run(sql, FRAMES) if result is None else result
    circuit, _ = evaluated(plan, {it: typed(FRAMES[it], it) for it in tables_of(plan)}, typed(result, "out"))
    assert [each for each in circuit.constraints if not holds(circuit, each)] == []
    return circuit


def proves_hashes(circuit):
    return memory.HashedMemory in circuit._made


def strings(*texts, **others):
    return from_frame(pa.table({"s": texts, **others}), widths={"s": 62})
