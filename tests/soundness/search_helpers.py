"""What test_search.py shares with other tests."""

from __future__ import annotations

import os
import random
from decimal import Decimal

import numpy as np
import pandas as pd

from tests.circuits.statements import model
from tests.compatibility.examples import EXAMPLES
from tests.soundness.search.circuit import Circuit
from tests.soundness.search.declarations import with_null_flags
from tests.soundness.search.forger import Search
from tests.soundness.search.mutations import Mutations
from tests.soundness.search.system import RANGE_TABLE
from tests.soundness.search.target import Target
from zkp_nb.table import Table, from_frame

DEEP = os.environ.get("ZKP_NB_SEARCH") == "deep"
SEED = os.environ.get("ZKP_NB_SEARCH_SEED", "0")
ATTEMPTS, STEPS = (800, 24) if DEEP else (40, 12)

TYPED = {
    "uint8": ([0, 255, 7], {"widths": {"x": "uint8"}}),
    "int16": ([-32768, 32767, 7], {"widths": {"x": "int16"}}),
    "int64": ([-(2**63), 2**63 - 1, 7], {}),
    "uint64": ([0, 2**64 - 1, 7], {}),
    "int128": ([Decimal(-(10**37)), Decimal(10**37), Decimal(7)], {}),
    "bool": ([True, False, True], {}),
    "float64": ([-np.inf, -1 / 3, 0.0, 1e-300, np.pi, np.inf], {}),
    "timestamp": (list(pd.to_datetime(["1900-01-01", "2031-07-04"])), {}),
    "string": (["CA", "", "NY"], {}),
    "packed": (["CA", "", "NY" * 20], {"widths": {"x": 40}}),
}
"""Values of each branch of a type proof, and what is declared of them."""


def typed_table(name: str, *, nullable: bool) -> Table:
    values, declared = TYPED[name]
    return from_frame(pd.DataFrame({"x": pd.array([*values, *[None] * nullable])}), **declared)


def target_of(name: str, variant: str) -> Target:
    target = Target(EXAMPLES[name].frames(variant))
    if name not in ("nulls", "not_null"):
        return target
    # These read nothing but null flags, and a frame without nulls is committed without any.
    ((dataset, subject),) = target.subjects.items()
    columns = [each if each.nullable else with_null_flags(each) for each in subject.table.columns]
    return target.with_table(dataset, Table(subject.table.n_rows, tuple(columns)))


def assert_no_forgery(target: Target, name: str) -> None:
    search = Search(f"{SEED}/{name}", ATTEMPTS, steps=STEPS)
    forgery = search.run(target)
    assert forgery is None, f"A false statement satisfies its programs (seed {SEED}): {forgery}"
    assert search.outcomes["refused"] + search.outcomes["refused by a type proof"] > 0


def assert_agrees_with_model(target: Target, seed: str) -> None:
    """The model evaluates every helper and constraint as the specification says, and shares no code with the search."""
    rng = random.Random(seed)
    circuit = Circuit(target, target.statement, rng)
    system, mutations, seen = circuit.system, Mutations(target, circuit, rng), set()
    for turn in range(12):
        system.reset()
        circuit.write(mutations.draw() if turn else {})
        circuit.repair([key for key in system.cells if turn % 2 or key in circuit.aux], (), 12)
        rows = {
            key: circuit.aux[key].extent.rows if key in circuit.aux else len(target.honest[key])
            for key in system.cells
        }
        circuit.write(
            {(key, row): 0 for key in rows for row in range(rows[key], system.height)}
        )  # The model has none.
        refused = []
        for at, (program, equations) in enumerate(zip(circuit.programs, system.programs, strict=True)):
            aux = [system.cells[key][: rows[key]] for key in equations.aux]
            if program.aux and program.aux[-1].label == RANGE_TABLE:
                aux.append([0] * program.aux[-1].extent.rows)
                for row in system.rows[at]:
                    for each in equations.lookups:
                        if equations.in_table(row.denominators[each]):
                            aux[-1][equations.looked_up(row.denominators[each])] += row.numerators[each]
            refused += model.check(program, target.tables(system.cells), aux)
        assert bool(refused) == bool(system.violations)
        seen.add(bool(refused))
    assert seen == {True, False}
