"""Makes dummy tables join. Each is often made up on its own, so a script's check that all rows match would fail."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from itertools import cycle, permutations

import pandas as pd

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import ZkpError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, walk
from zkp_nb.formats.plan.lineage import lineage_of
from zkp_nb.formats.plan.number_uses import SourceColumn
from zkp_nb.proving.evaluation.plans import ConditionFailed, bind_frames, evaluate_plan, instantiate
from zkp_nb.stories.compiler.compilation import Compilation
from zkp_nb.table.recorded.libraries import Frame


def with_matching_keys(compilation: Compilation) -> Compilation:
    """The compilation with other keys in its dummy data, if more outputs then meet their conditions."""
    if sum(file.reading is not None for file in compilation.sources.values()) < 2:
        return compilation
    matched = compilation
    for (source, column), (other, key) in dict.fromkeys(_joined_columns(compilation)):
        file = matched.sources[source]
        frame = _with_known_keys(file.frame, column, matched.sources[other].frame, key)
        if frame is not None:
            note = (
                f"Some dummy values of {fence(column)} in {fence(source)} are not in {fence(other)}, "
                "which fails a condition. The method was tried with matching values in their place."
            )
            sources = {**matched.sources, source: replace(file, frame=frame, is_edited=True)}
            matched = replace(matched, sources=sources, assumptions=(*matched.assumptions, note))
    if matched is compilation or not (failures := _count_failures(compilation)):
        return compilation
    return matched if _count_failures(matched) < failures else compilation


def _joined_columns(compilation: Compilation) -> Iterator[tuple[SourceColumn, ...]]:
    """Yields the pairs of columns of two sources that a join compares, in both orders."""
    schemas = {name: [*file.columns] for name, file in compilation.sources.items()}
    plans = (output.template.plan for output in compilation.outputs if output.template)
    for join in dict.fromkeys(
        step for plan in plans for step in op.operators_of(plan) if isinstance(step, op.Join)
    ):
        tests = [
            part
            for part in walk(join.on)
            if isinstance(part, Call) and part.function in ("=", "not_distinct")
        ]
        if not tests or len(op.tables_of(join)) < 2:
            continue
        lineage = lineage_of(op.Join(how="inner", left=join.left, right=join.right), schemas)
        for test in tests:
            origins = (origin for side in test.args for origin in lineage.origins(side))
            columns = [SourceColumn(*origin) for origin in origins if isinstance(origin, tuple)]
            if len(columns) == len({source for source, _ in columns}) == 2:
                yield from permutations(columns)


def _with_known_keys(frame: Frame | None, column: str, other: Frame | None, key: str) -> Frame | None:
    """The frame in which a column refers only to rows of the other. None if it already does, or cannot."""
    if frame is None or other is None or column not in frame.columns or key not in other.columns:
        return None
    values = pd.Series(frame[column].to_list()).dropna()
    keys = pd.Series(other[key].to_list()).dropna()
    strays = values[~values.isin(keys)].unique().tolist()
    if not (strays and len(keys) and keys.is_unique and keys.dtype == values.dtype):
        return None
    # Unused keys come first, so that a one-to-one join stays one.
    targets = [*keys[~keys.isin(values)], *keys[keys.isin(values)]]
    mapping = dict(zip(strays, cycle(targets)))
    if not isinstance(frame, pd.DataFrame):
        return frame.with_columns(frame[column].replace(mapping))
    return frame.assign(**{column: [mapping.get(value, value) for value in frame[column]]})


def _count_failures(compilation: Compilation) -> int:
    tables = bind_frames({name: file.frame for name, file in compilation.sources.items()})
    failures = 0
    for template in filter(None, (output.template for output in compilation.outputs)):
        try:
            evaluate_plan(instantiate(template, tables), tables)
        except ConditionFailed:
            failures += 1
        except ZkpError:
            continue  # The rehearsal reports it.
    return failures
