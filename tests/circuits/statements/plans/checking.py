"""Runs queries in DuckDB, and checks the prover's witness against every constraint without making proofs."""

from __future__ import annotations

from collections import Counter

import duckdb
import pandas as pd

from tests.circuits.statements.frames import committed
from zkp_nb.circuits.plans.constraints import Balance, IsZero, Nonnegative, Zero
from zkp_nb.formats.cells.encoding import FIELD_MODULUS
from zkp_nb.formats.plan.operators import tables_of
from zkp_nb.proving.planner.fitting import Planned
from zkp_nb.proving.statements.plans.statement import evaluated
from zkp_nb.table import from_frame


def run(query: str, frames: dict[str, pd.DataFrame]) -> pd.DataFrame:
    with duckdb.connect(config={"threads": 1}) as connection:
        for name, frame in frames.items():
            connection.register("frame", frame)
            connection.execute(f'CREATE TABLE "{name}" AS FROM frame')  # Only a table has row numbers.
            connection.unregister("frame")
        return connection.sql(query).df()


def cells_of(circuit, rows, term) -> list[int]:
    # A public table has a side of constants for each of its rows.
    return circuit.space(rows).values(term).tolist() if term.constant is None else [term.constant] * rows


def holds(circuit, constraint) -> bool:
    def values(rows, *terms):
        return zip(*(cells_of(circuit, rows, each) for each in terms), strict=True)

    def live_keys(side):
        return [row for row in values(side.rows, side.weight, *side.key) if row[0]]

    def totals(sides):
        found = Counter()
        for side in sides:
            for weight, *cells in values(side.rows, side.weight, *side.key, *side.amounts):
                for at, amount in enumerate(cells[len(side.key) :]):
                    found[at, *cells[: len(side.key)]] += weight * amount
        # Gates hold inverses, so only they need the field.
        return {key: total % FIELD_MODULUS for key, total in found.items()} if constraint.is_wiring else found

    match constraint:
        case Zero(rows, weight, terms):
            return not any(live and any(cells) for live, *cells in values(rows, weight, *terms))
        case Nonnegative(rows, weight, term, width):
            return all(
                live == 0 or (live == 1 and 0 <= x < 2**width) for live, x in values(rows, weight, term)
            )
        case IsZero(rows, weight, term, result):
            return all(not live or bit == (x == 0) for live, x, bit in values(rows, weight, term, result))
        case Balance((left,), (right,), is_ordered=True):
            return live_keys(left) == live_keys(right)
        case Balance(left, right):
            return totals(left) == totals(right)


def check(plan, frames: dict[str, pd.DataFrame], result: pd.DataFrame):
    """The circuit of a true claim; raises a `StatementError` for a false one."""
    planned = Planned(plan, {name: committed(frames[name], name) for name in tables_of(plan)})
    circuit, _ = evaluated(plan, planned.tables, committed(from_frame(result), "result"))
    assert [each for each in circuit.constraints if not holds(circuit, each)] == []
    return circuit
