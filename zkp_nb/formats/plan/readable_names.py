"""Readable names for the intermediate columns that front ends number, such as `quantile_price#2`."""

from __future__ import annotations

import re
from collections.abc import Collection
from functools import partial
from itertools import count
from typing import Final

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, distinct_nodes

_NUMBERED: Final = re.compile(r"(.*?)(?:#[0-9]+)+(?:_[0-9]+)*", re.DOTALL)
_STEMS: Final = {"": "value", "row": "row_position", "row_number": "row_rank"}
_NAMING: Final = (Column, op.Named, op.Measure, op.Prediction)


def with_readable_names(plan: op.Plan, columns: Collection[str]) -> op.Plan:
    """The same plan, in which numbered columns have names that nothing else has, even in another case.

    Args:
        columns: those of its tables and of its result, which keep their names.
    """
    scanned: set[str] = set()
    outputs = op.fold(plan, partial(_defined_columns, scanned))[plan]
    nodes = [node for node in distinct_nodes([plan]) if isinstance(node, _NAMING)]
    positions = [
        node.position for node in op.operators_of(plan) if isinstance(node, op.Scan) and node.position
    ]
    names = dict.fromkeys([*positions, *(node.name for node in nodes)])
    medians = {node.name for node in nodes if isinstance(node, op.Measure) and node.fraction == "0.5"}
    kept = scanned.union(columns or outputs)
    taken = {name.lower() for name in (*kept, *names, "rowid")}
    new = {}
    for name in names:
        if name not in kept and (numbered := _NUMBERED.fullmatch(name)):
            stem = _STEMS.get(numbered[1], numbered[1])
            stem = re.sub("^quantile", "median", stem) if name in medians else stem
            candidates = (f"{stem}_{at}" if at > 1 else stem for at in count(1))
            new[name] = next(candidate for candidate in candidates if candidate.lower() not in taken)
            taken.add(new[name].lower())
    result: op.Plan = op.with_renamed_columns(plan, new) if new else plan
    return result


def _defined_columns(scanned: set[str], plan: op.Plan, inputs: list[set[str]]) -> set[str]:
    """The output columns that the plan defines. Those that it reads without defining them are added to `scanned`."""
    known = set[str]().union(*inputs)
    scanned |= op.columns_read_by(plan) - known
    match plan:
        case op.Scan():
            return set() if plan.position is None else {plan.position}
        case op.Project():
            return {column.name for column in plan.columns}
        case op.Aggregate():
            return {key.name for key in plan.keys} | {measure.name for measure in plan.measures}
        case op.Window():
            return known | {measure.name for measure in plan.measures}
        case op.Regress():
            return {output.name for output in plan.outputs}
        case op.Predict():
            return known | {output.name for output in plan.outputs}
        case op.Union() | op.Join(how="semi" | "anti"):
            return inputs[0]
    return known
