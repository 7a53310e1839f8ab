"""Reviews the files of a delivery together with their trail, for what only the two together tell."""

from __future__ import annotations

import io
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from itertools import combinations
from typing import Final, NamedTuple

import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.errors import ZkpError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, columns_of
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.formats.trails import DATA_SUFFIX
from zkp_nb.notebook.class_sizes import stratified_steps
from zkp_nb.proving.disclosure.gate import Gate
from zkp_nb.proving.disclosure.plans import unnumbered
from zkp_nb.verification.provenance import Trace

_MAX_NAMED: Final = 4
_MAX_PARTS: Final = 12
"""Of more files with one column, only all together are tried as the parts of a split."""


class _File(NamedTuple):
    """A delivered file, and the ids of its dataset and of all that it comes from."""

    name: str
    dataset: str
    parquet: pq.ParquetFile
    lineage: frozenset[str]

    @property
    def rows(self) -> int:
        return int(self.parquet.metadata.num_rows)

    @property
    def columns(self) -> list[str]:
        return self.parquet.schema_arrow.names

    def values(self, column: str) -> pa.ChunkedArray:
        return self.parquet.read([column])[column]


class _Split(NamedTuple):
    """A stratified split: the table that it makes, the columns that it is stratified by, and the size of each class."""

    dataset: str
    labels: frozenset[str]
    classes: Sequence[int]


def review_delivery(
    gate: Gate, trace: Trace, records: Mapping[str, DatasetRecord], contents: Mapping[str, bytes]
) -> list[str]:
    """Returns the privacy warnings on a delivery, for its author.

    Args:
        records: of the frames, by their names.
        contents: of the files, by their names.

    Raises:
        ZkpError: it tells of something that it withholds, and the user has not consented.
    """
    files = [
        _File(
            name + DATA_SUFFIX,
            record.id,
            pq.ParquetFile(io.BytesIO(contents[name + DATA_SUFFIX])),
            frozenset(trace.above(record.id)),
        )
        for name, record in records.items()
    ]
    return [*_review_labels(gate, trace, files), *_review_names(gate, files)]


def _review_labels(gate: Gate, trace: Trace, files: Sequence[_File]) -> Iterator[str]:
    """A stratified split's seed and class sizes give the label of each row by its position."""
    aggregates = gate.aggregates_among(file.dataset for file in files)
    unlabelled: dict[str, None] = {}
    for split in _stratified_splits(trace):
        if _holds_all_labels(files, split.classes):
            continue
        labelled = {file.rows for file in files if not split.labels.isdisjoint(file.columns)}
        # The size of a label file does not say which of two equal halves it belongs to.
        labelled = {rows for rows in labelled if 2 * rows != sum(split.classes)}
        for file in files:
            is_part = split.dataset in file.lineage and file.dataset not in aggregates
            if is_part and file.rows not in labelled and split.labels.isdisjoint(file.columns):
                unlabelled[fence(file.name)] = None
    if not unlabelled:
        return
    finding = (
        f"The labels of {listed(first_few([*unlabelled], _MAX_NAMED))} are not delivered, but follow from the seed "
        "and the class sizes of a stratified split in the trail."
    )
    if "labels" not in gate.policy.publish:
        raise ZkpError(
            f"Nothing was written. {finding}",
            todo='Deliver the labels too, or split without stratify=. To accept it, add "labels" to publish= of '
            "zkp.set_disclosure, or to ZKP_NB_PUBLISH.",
        )
    yield finding


def _stratified_splits(trace: Trace) -> Iterator[_Split]:
    for statement, shuffle in stratified_steps(trace):
        yield from (_Split(table, _labels_of(statement.plan), shuffle.classes) for table in statement.outputs)


def _labels_of(plan: op.Plan) -> frozenset[str]:
    """The columns by which a plan ranks rows, as a stratified shuffle does, under all names that it gives them."""
    operators = [*op.operators_of(plan)]
    names: set[str] = set()
    for window in (operator for operator in operators if isinstance(operator, op.Window)):
        for measure in window.measures:
            if measure.function == "rank":
                names.update(columns_of(*(key.expr for key in measure.order)))
    projections = [operator for operator in operators if isinstance(operator, op.Project)]
    for projection in reversed(projections):
        copies = (column for column in projection.columns if column.name in names)
        names |= {column.expr.name for column in copies if isinstance(column.expr, Column)}
    return frozenset(map(unnumbered, names))


def _holds_all_labels(files: Sequence[_File], classes: Sequence[int]) -> bool:
    """Whether some column of some files has, all together, exactly these class sizes."""
    for column in dict.fromkeys(column for file in files for column in file.columns):
        holders = [file for file in files if column in file.columns]
        sizes = range(1, len(holders) + 1) if len(holders) <= _MAX_PARTS else [len(holders)]
        for parts in (parts for size in sizes for parts in combinations(holders, size)):
            if sum(file.rows for file in parts) != sum(classes):
                continue
            counts = Counter(str(value) for file in parts for value in file.values(column).to_pylist())
            if sorted(counts.values()) == sorted(classes):
                return True
    return False


def _review_names(gate: Gate, files: Sequence[_File]) -> Iterator[str]:
    """A file has the real names of the columns that the trail hides, also of those that none of its rows has."""
    is_used: dict[str, bool] = {}
    for file in files:
        for column in gate.naming_of(file.dataset).hidden.keys() & {*file.columns}:
            is_used[column] = is_used.get(column, False) or _has_a_value(file.values(column))
    unused = sorted(column for column, used in is_used.items() if not used)
    if unused and not gate.policy.names_people:
        raise ZkpError(
            f"Nothing was written. No delivered row has {listed(first_few([*map(fence, unused)], _MAX_NAMED))}, so "
            "the name of such a column tells of people who are not in the delivery.",
            todo='Drop those columns, or make the dummies after the filter. To accept it, add "people" to publish= of '
            "zkp.set_disclosure, or to ZKP_NB_PUBLISH.",
        )
    if is_used:
        names = listed(first_few([*map(fence, sorted(is_used))], _MAX_NAMED))
        yield f"The files have columns that are named after private values, which the trail hides: {names}."


def _has_a_value(values: pa.ChunkedArray) -> bool:
    """Whether a column of flags or of a pivot has anything but nulls and zeros."""
    kind = values.type
    if pa.types.is_boolean(kind) or pa.types.is_integer(kind) or pa.types.is_floating(kind):
        numbers = pc.cast(values, pa.float64(), safe=False)
        return bool(pc.any(pc.greater(pc.abs(numbers), pa.scalar(0.0))).as_py())
    return bool(values.null_count < len(values))
