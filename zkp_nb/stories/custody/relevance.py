"""Decides whether any figure depends on a finding. Only then does the finding stop a handover.

Where the correction is plain, as for a totals row or a label with a stray space, the method is evaluated with and
without it. For any other finding on a column, it is enough that an output or a condition reads that column.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import TypeAlias

import numpy as np
import pyarrow as pa

from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import conditions_of
from zkp_nb.formats.plan.expressions import columns_of
from zkp_nb.formats.plan.lineage import lineage_of
from zkp_nb.proving.evaluation.plans import Tables, bind_frames, evaluate_plan, instantiate
from zkp_nb.signing.files.findings import Finding
from zkp_nb.table import Table, from_frame
from zkp_nb.table.cell_texts import cell_texts

SourceFinding: TypeAlias = tuple[str, Finding]


def harmless_findings(
    method: Method, tables: Mapping[str, Table], findings: Sequence[SourceFinding]
) -> list[SourceFinding]:
    """Those on which no output depends. If that cannot be decided, a finding is not among them."""
    harmless = [(source, finding) for source, finding in findings if finding.column or finding.is_correctable]
    if not harmless:
        return []
    attempts = max(len(finding.replacements) or 1 for _, finding in harmless)
    try:
        given = bind_frames(tables)
        corrected = [
            bind_frames({name: _corrected(name, table, harmless, attempt) for name, table in tables.items()})
            for attempt in range(attempts)
        ]
    except ZkpError:
        return []
    for template in method.outputs.values():
        read = _read_columns(template, method.schemas)
        suspects = [
            (source, finding)
            for source, finding in harmless
            if ((source, finding.column) in read if finding.column else source in template.sources)
        ]
        uncorrected = [(source, finding) for source, finding in suspects if not finding.is_correctable]
        if uncorrected != suspects and _has_same_result(template, given, corrected):
            suspects = uncorrected
        harmless = [pair for pair in harmless if pair not in suspects]
    return harmless


def _read_columns(template: Template, schemas: op.Schemas) -> set[object]:
    """The pairs of a source and a column that its values, rows, order or conditions depend on."""
    read: set[object] = set()
    for plan in template.plans:
        lineage = lineage_of(plan, schemas)
        read.update(lineage.rows, lineage.order, *lineage.columns.values())
    for condition in conditions_of(*template.plans):
        for rows in op.inputs_of(condition.operator):
            origins = lineage_of(rows, schemas).columns
            read.update(*(origins.get(name, ()) for name in columns_of(condition.predicate)))
    return read


def _corrected(name: str, table: Table, findings: Sequence[SourceFinding], attempt: int) -> Table:
    columns = {column.name: column for column in table.columns}
    is_kept = np.ones(table.n_rows, np.bool_)
    for finding in (finding for source, finding in findings if source == name):
        if finding.surplus_rows is not None:
            is_kept[finding.surplus_rows] = False
        if finding.respelled is not None:
            labels = pa.array(
                finding.respelled.to_numpy(zero_copy_only=False), mask=columns[finding.column].null
            )
            (columns[finding.column],) = from_frame(pa.table({finding.column: labels})).columns
        if finding.replacements:
            rows, others = finding.replacements[attempt % len(finding.replacements)]
            numbers = np.array([float(text or "nan") for text in cell_texts(columns[finding.column])])
            numbers[rows] = others
            cells = pa.array(numbers, mask=np.isnan(numbers))
            (columns[finding.column],) = from_frame(pa.table({finding.column: cells})).columns
    respelled = replace(table, columns=tuple(columns.values()))
    return respelled if is_kept.all() else respelled.take(is_kept)


def _has_same_result(template: Template, given: Tables, corrected: Sequence[Tables]) -> bool:
    if not {*template.sources} <= given.keys():
        return False
    try:
        before = _figures(template, given)
        return all(_figures(template, tables) == before for tables in corrected)
    except ZkpError:
        return False


def _figures(template: Template, tables: Tables) -> object:
    """Without their types, since a corrected column may have more decimals."""
    return evaluate_plan(instantiate(template, tables), tables).table.to_pydict()
