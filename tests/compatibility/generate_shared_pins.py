"""Pins the circuits that receipts of version 9 add. It makes no proofs. Run it once, with the released build:

python -m tests.compatibility.generate_shared_pins tests/compatibility/plan_pins/shared.json.xz
"""

import json
import lzma
import sys
from contextlib import nullcontext
from dataclasses import replace
from pathlib import Path

from tests.compatibility.generate_plan_pins import bound, read, statement_pin
from tests.compatibility.plan_cases import (
    PACKED,
    RIGHT,
    Case,
    T,
    _measure,
    _window,
    aggregate,
    expr,
    select,
    sort,
    where,
)
from tests.compatibility.plan_cases_v4 import MANY, _fit
from tests.statements.plans.building import joined
from zkp_nb.formats.plan import operators as op
from zkp_nb.proving.evaluation.plans import evaluate_plan
from zkp_nb.proving.statements.conjunctions import conjunction
from zkp_nb.proving.statements.plans import settings
from zkp_nb.proving.statements.plans.shared import PlanResult, evaluate_shared
from zkp_nb.proving.statements.plans.statement import state_plan
from zkp_nb.proving.statements.plans.strict_types import with_strict_types
from zkp_nb.table.padding import pad

COLUMNS = ["id", "g", "k", "x", "y", "price", "pos", "s", "j", "v"]


def totals(rows, keys="", values=("x", "y")):
    """A plan for the sum of each value."""
    return [select(aggregate(rows, keys, _measure("sum", value)), f"{keys} out") for value in values]


def groups():
    """Yields a name, the plans that share a circuit, and the options of `Case`."""
    yield "filters", [*totals(where(T, "(> p 2)")), *totals(where(T, "(> y 2)"), "g")], {"nullable": True}
    yield "conditions", totals(where(T, "(checked (> k 0) true)"), "", ("x", "(checked (< k 9) y)")), {}
    yield "join", totals(joined(T, op.Scan(table="u"), expr("(= g j)"), "left"), "k", ("x", "v")), {}
    yield "self join", totals(joined(select(T, "g x"), select(T, "y", j="g"), expr("(= g j)"))), {}
    yield "windows", [_window("g", _measure(function)) for function in ("sum", "max")], {}
    yield "limit", [select(sort(T, "id", limit=3), columns) for columns in ("id x", "y")], {}
    yield "floats", totals(T, "g", ("x", "(/ x y)", "(sqrt pos)")), {}
    yield (
        "tie margin",
        [
            *totals(where(T, "(= (* (sqrt pos) (sqrt pos)) pos)")),
            *totals(select(T, "x y", z="(sqrt pos)"), "z"),
        ],
        {},
    )
    yield "compact floats", totals(T, "g", ("x", "(sqrt y)")), {"rows": 17_000}
    fits = {name: _fit(quantities=(name,)).plan for name in ("residual_squares", "degrees_of_freedom")}
    yield "regression", [select(fit, f"term coefficient {name}") for name, fit in fits.items()], {"rows": 48}
    for count in 3, 43:
        inputs = tuple(select(T, "y", x=f"(+ x {shift})") for shift in range(count))
        yield f"union of {count}", totals(op.Union(inputs=inputs)), {}
    labels = [select(sort(plan, "s"), "s out") for plan in totals(T, "s")]
    yield "labels", labels, {"packed": PACKED}
    yield "labels, withheld", labels, {"packed": PACKED, "withholds": True}
    for rows in 300, MANY, 70_000:
        yield f"groups, {rows} rows", totals(T, "g"), {"rows": rows}
    yield (
        "tight windows",
        totals(T, "g", ("x", f"(checked (<= (* x y) {2**63 - 1}) (* x y))")),
        {"rows": 32_000},
    )


def pin(plans, options):
    case = Case(plans[0], right=RIGHT["partial"], **options)
    records = {}

    def commit(table, name):
        committed = bound(table, name)
        records[committed.dataset_id] = committed.record
        return committed

    tables = {name: read(case.frames()[name].filter(COLUMNS), case) for name in op.tables_of(case.plan)}
    inputs = {
        name: commit(pad(table, 256) if case.withholds else table, name) for name, table in tables.items()
    }
    unpadded = {name: bound(table, name) for name, table in tables.items()}
    results = []
    for number, plan in enumerate(plans):
        table = with_strict_types(read(evaluate_plan(plan, unpadded).table.to_pandas(), case), plan, unpadded)
        results.append(PlanResult(plan, inputs, replace(commit(table, f"result {number}"), commit=commit)))
    with (
        settings.withholding_choices() if case.withholds else nullcontext(),
        settings.strict_plans(),
        settings.publishing_values(),
        settings.sharing_proofs(),
    ):
        evaluations = evaluate_shared(results)
        claims = [
            state_plan(*result, evaluation) for result, evaluation in zip(results, evaluations, strict=True)
        ]
    return statement_pin(conjunction(claims, publishes=True, shares_circuit=True), records)


def main(target):
    if target.exists():
        sys.exit(f"{target} exists. Released pins are never regenerated.")
    pins = {name: pin(plans, options) for name, plans, options in groups()}
    target.write_bytes(lzma.compress(json.dumps(pins).encode(), preset=9))


if __name__ == "__main__":
    main(Path(sys.argv[1]))
