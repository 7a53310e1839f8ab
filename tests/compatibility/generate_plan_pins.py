"""Pins the programs that the installed build compiles for the cases of one version. It makes no proofs.

    python -m tests.compatibility.generate_plan_pins tests/compatibility/plan_pins/v5

Each version of the statement `plan` has its own folder. That of a released version is never written again.
"""

from __future__ import annotations

import json
import lzma
import sys
from concurrent.futures import ProcessPoolExecutor
from contextlib import nullcontext
from dataclasses import replace
from datetime import date, timedelta
from decimal import Context, Decimal
from fractions import Fraction
from multiprocessing import get_context
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import patch

import numpy as np
import pandas as pd

from tests.compatibility import fixtures, plan_cases_v4, plan_cases_v5, plan_features
from tests.compatibility.plan_cases import Case
from zkp_nb.circuits.plans import lowering
from zkp_nb.circuits.plans.circuit import LATEST, LEAN, LEAN_FORMAT, WIDTHS, Circuit, Version
from zkp_nb.circuits.plans.floats import reals
from zkp_nb.circuits.plans.floats.decoding import codes, floats_of
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.strings.encodings import memory_of
from zkp_nb.circuits.plans.terms import ONE, TooLarge
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.formats.datasets import PRESENT
from zkp_nb.formats.plan.expressions import columns_of
from zkp_nb.formats.plan.operators import expressions_of, names_of, operators_of, tables_of
from zkp_nb.formats.records import ColumnRecord, DatasetRecord
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.statements.plans import settings
from zkp_nb.proving.statements.plans import statement as prover
from zkp_nb.proving.statements.plans.strict_types import with_strict_types
from zkp_nb.srs import table_depth
from zkp_nb.table import Table, from_frame
from zkp_nb.table.padding import pad

CASES = {LATEST: plan_cases_v4.cases, LEAN: plan_cases_v5.cases}


def bound(table: Table, name: str) -> BoundTable:
    """With commitments of zeros: programs do not read them, and they compress well."""
    columns = tuple(
        ColumnRecord(
            name=column.name,
            type=column.type.to_json(),
            nullable=column.nullable,
            commitments={part.label: "00" * 32 for part in column.parts},
        )
        for column in table.columns
    )
    record = DatasetRecord(
        name=name,
        n_rows=table.n_rows,
        depth=table_depth(table.n_rows),
        srs_id="00" * 32,
        columns=columns,
        created="2026-01-01T00:00:00Z",
        **({"version": 6} if PRESENT in table.names else {}),
    )
    return BoundTable(record.id, record, table)


def read(frame: pd.DataFrame, case: Case, **declared: Any) -> Table:
    strings = [
        name for name in case.packed if name in frame and any(isinstance(cell, str) for cell in frame[name])
    ]
    return from_frame(frame, widths=dict.fromkeys(strings, case.width), **declared)


def cells(rows: Any, value: Any) -> pd.Series:
    """A value of the lowering on its live rows."""
    present = rows.where(value.present)
    index = np.flatnonzero(present.mask)
    if value.kind == "text":
        texts, places = memory_of(rows, value).texts_of(present, value)
        return pd.Series([texts[at].decode() for at in places], index, object)
    if value.kind == "float64":
        return pd.Series(floats_of(rows, codes(value))[index], index)
    if value.kind == "real" or (value.kind == "number" and value.divisor != ONE):
        return pd.Series(reals.nearest_floats(rows, value)[index], index)
    pairs = zip(*(rows.values(term)[index].tolist() for term in (value.number, value.divisor)), strict=True)
    numbers = [Fraction(number, divisor) * value.unit for number, divisor in pairs]
    if value.kind == "bool":
        return pd.Series([*map(bool, numbers)], index, "boolean")
    if value.kind == "number":
        if all(number.denominator == 1 and abs(number) < 2**63 for number in numbers):
            return pd.Series([*map(int, numbers)], index, "Int64")
        exact = Context(prec=80)
        return pd.Series([exact.divide(Decimal(n.numerator), n.denominator) for n in numbers], index, object)
    if value.kind == "time" and value.unit == 86_400:
        return pd.Series([date(1970, 1, 1) + timedelta(seconds=int(n)) for n in numbers], index, object)
    micros = np.array([int(number * 10**6) for number in numbers])
    found = pd.Series(micros.astype("m8[us]" if value.kind == "duration" else "M8[us]"), index)
    return found.dt.tz_localize("UTC").dt.tz_convert(value.zone) if value.kind == "zoned time" else found


def result_of(case: Case, inputs: dict[str, BoundTable], width: int) -> pd.DataFrame:
    """The result as the lowering computes it. A pin needs a true statement; other tests check the semantics."""
    case = replace(case, plan=case.like or case.plan)
    circuit = Circuit(
        width, tables={table.dataset_id: table.table for table in inputs.values()}, version=LATEST
    )
    circuit.is_strict, circuit.scans = case.strict, "none"
    leeway_of(circuit).follow("numpy" if case.floating else None)
    builder = Builder({table.dataset_id: table.record for table in inputs.values()})
    sources = {name: builder.table(table.dataset_id, may_be_empty=True) for name, table in inputs.items()}
    no_output = SimpleNamespace(dataset="", columns=(), names=(), extent=SimpleNamespace(rows=0))
    with (
        patch.object(lowering, "require_output") as output,
        patch.object(lowering.Lowering, "_copies", return_value={}),
        patch.object(circuit, "finish"),
    ):
        lowering.Lowering(circuit, case.plan, sources, no_output).run()
    placement, values = output.call_args.args[:2]
    rows, live = placement.rows, np.flatnonzero(placement.rows.mask)
    if placement.order.values:
        live = live[np.argsort(placement.order.ranks(rows)[live], kind="stable")]
    names = names_of(case.plan, {name: source.names for name, source in sources.items()})
    columns = {name: cells(rows, value).reindex(live) for name, value in zip(names, values, strict=True)}
    return pd.DataFrame(columns).reset_index(drop=True)


def pin(case: Case, version: Version = LATEST) -> dict[str, Any]:
    """What a verifier reads of the statement of a case, with the digests of its programs."""
    exprs = [expr for operator in operators_of(case.plan) for expr in expressions_of(operator)]
    frames, needed = case.frames(), {"id", "v", *columns_of(*exprs)}
    needed.update(() if case.model is None else case.model.columns)
    inputs = {
        name: bound(read(frames[name][[column for column in frames[name] if column in needed]], case), name)
        for name in tables_of(case.plan)
    }
    records = {table.dataset_id: table.record for table in inputs.values()}

    def commit(table: Table, name: str) -> BoundTable:
        made = bound(table, name)
        records[made.dataset_id] = made.record
        return made

    try:
        result = result_of(case, inputs, WIDTHS[-1])
    except TooLarge:  # Narrower range checks bound the factors of a product.
        result = result_of(case, inputs, WIDTHS[0])
    if case.scale is None:
        table = read(result, case)
    else:
        # Without more digits than the scale, the column would be read as an exact decimal.
        table = read(
            result.assign(out=result.out.astype(float) * (1 + np.pi * 1e-13)),
            case,
            scales={"out": case.scale},
        )
    if case.strict:
        table = with_strict_types(table, case.plan, inputs)
    if case.padded:
        size = max(256, 1 << case.rows.bit_length())
        inputs = {name: commit(pad(source.table, size), name) for name, source in inputs.items()}
    if version == LEAN:
        inputs = {name: replace(source, newest_format=LEAN_FORMAT) for name, source in inputs.items()}
    with (
        nullcontext() if case.inlines else patch.object(prover, "inline_layout", return_value=None),
        settings.withholding_choices() if case.withholds else nullcontext(),
        settings.strict_plans() if case.strict else nullcontext(),
        settings.publishing_values() if case.published else nullcontext(),
        # The prover would take the lowest version and the shortest proof, and a verifier accepts any.
        patch.object(prover, "version_for", return_value=version),
        patch.object(prover, "choose_scans", return_value=case.scans),
    ):
        statement = prover.state_plan(case.plan, inputs, replace(commit(table, "result"), commit=commit))
    with plan_features.recording(statement) as features:
        statement.circuit(Builder(records))
    return statement_pin(statement, records) | {"features": sorted(features)}


def statement_pin(statement: Any, records: dict[str, DatasetRecord]) -> dict[str, Any]:
    found = {
        "statement": statement.document(),
        "records": [record.model_dump(mode="json") for record in records.values()],
        "layouts": [layout.model_dump(mode="json") for layout in statement.layouts(records)],
    }
    return found | fixtures.compiled_pin(found)


def main(folder: Path) -> None:
    if folder.exists():
        sys.exit(f"{folder} exists. Released pins are never regenerated.")
    version = int(folder.name.removeprefix("v"))
    named = CASES[version]()
    with ProcessPoolExecutor(mp_context=get_context("spawn")) as pool:
        jobs = {name: pool.submit(pin, case, version) for name, case in named.items()}
    pins = {name: job.result() for name, job in jobs.items() if not job.exception()}
    folder.mkdir(parents=True)
    (folder / "pins.json.xz").write_bytes(lzma.compress(json.dumps(pins).encode(), preset=9))
    if failures := [f"{name}: {job.exception()!r}" for name, job in jobs.items() if name not in pins]:
        sys.exit("\n".join([f"These cases have no pin. Fix them, delete {folder} and run again:", *failures]))


if __name__ == "__main__":
    main(Path(sys.argv[1]))
