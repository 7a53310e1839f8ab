"""The subject of a claim: a committed table with its data, and the tables that it may derive from."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any, Final

import numpy as np
import pyarrow as pa

from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.compare import hash_rows
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.errors import ParentMissing, StatementError
from zkp_nb.formats.cells import vectors
from zkp_nb.formats.records import ColumnRecord, DatasetRecord, canonical_json, utc_now
from zkp_nb.srs import table_depth
from zkp_nb.table import Table
from zkp_nb.table.categories import ordered_categories
from zkp_nb.table.frames import as_frame

_SAMPLED: Final = 2**16
"""Above this many rows, similarity is estimated from a sample."""


@dataclass(frozen=True, eq=False)
class BoundTable:
    """A committed table with its data.

    Attributes:
        dataset_id: id of its record.
        record: the record.
        table: the data, as the committed cells.
        parents: tables that it may derive from, the most likely first.
        resolve: returns the bound table of another frame that a claim names, such as the other part of a split.
        commit: commits a witness table under a name, and returns its bound table; a claim that is too large
            for one proof needs it.
        frame: the user's frame, if available: it holds the strings of which the table has only hashes.
        newest_format: the newest format version that the ledger and the prover of its project read, or 0.
    """

    dataset_id: str
    record: DatasetRecord
    table: Table = field(repr=False)
    parents: tuple[BoundTable, ...] = field(default=(), repr=False)
    resolve: Callable[[object], BoundTable] | None = field(default=None, repr=False)
    commit: Callable[[Table, str], BoundTable] | None = field(default=None, repr=False)
    frame: object = field(default=None, repr=False)
    newest_format: int = field(default=0, repr=False)

    @property
    def name(self) -> str:
        """The name in its record."""
        return self.record.name

    @property
    def data_names(self) -> tuple[str, ...]:
        """The schema of a scan: the column names without the marker of a padded table."""
        return self.table.names[:-1] if self.record.is_padded else self.table.names

    def parent(self) -> tuple[BoundTable, ...]:
        """The parents.

        Raises:
            StatementError: there is none, and the claim needs one.
        """
        if not self.parents:
            raise self.without_parent()
        return self.parents

    def without_parent(self) -> ParentMissing:
        """The error for a claim that needs a parent when none is left to compare with."""
        return ParentMissing(
            f"`{self.name}` has no parent to compare it with.",
            todo="Name the frame that it came from: prove(..., parents=loans).",
        )

    def check_order(self, names: Iterable[str]) -> None:
        """Refuses a claim that orders these columns by value, if the frame orders one of them in another way.

        Raises:
            StatementError: it does.
        """
        categories = ordered_categories(as_frame(self.frame))
        for name in names:
            labels: list[Any] = categories.get(name, [])
            if len({*map(type, labels)}) > 1 or labels != sorted(labels):
                raise StatementError(
                    f"Column {name!r} has ordered categories, whose order this claim cannot state.",
                    why="A committed column has their labels, but not their order.",
                    todo="Compute the result with zkp.sql or dataframe code, and prove that. "
                    "Or claim it of the codes of the categories.",
                )

    @cached_property
    def source(self) -> Source:
        """The table with its data, in the form that programs use."""
        return Source(self.dataset_id, self.record, self.table)

    @cached_property
    def _content(self) -> Hashable:
        """All that a plan's result and its witness depend on. It is the same before and after the commitment."""
        record = self.record
        columns = tuple(
            (column.name, canonical_json(column.type), column.nullable) for column in record.columns
        )
        float32 = tuple(column.was_float32 for column in self.table.columns)
        return self.table.digest, record.depth, record.is_padded, columns, float32

    @cached_property
    def likeness(self) -> dict[str, float]:
        """The similarity of each parent to this table, by dataset id: shared columns, values and whole rows.

        Used for error messages: of several possible parents, users mean the most similar one.
        """
        return {parent.dataset_id: _likeness(parent, self) for parent in self.parents}


@dataclass(frozen=True)
class KnownStrings:
    """Stands for the frame of a table that is given only as a dataset: the strings that its columns remember."""

    table: Table = field(repr=False)

    def __getitem__(self, name: str) -> pa.Array[Any]:
        column = self.table.column(name)
        texts = column.row_texts_if_known() if column.type.kind == "text" else None
        if texts is None:
            raise KeyError(name)
        return pa.array(texts, pa.large_string())


def records_of(*subjects: BoundTable) -> dict[str, DatasetRecord]:
    """Their records by id, from which programs are derived."""
    return {each.dataset_id: each.record for each in subjects}


def uncommitted(table: Table, name: str, like: BoundTable | None = None) -> BoundTable:
    """An uncommitted table for trying out statements; no proof can be made about it.

    Args:
        like: a committed table, whose trusted setup it takes.
    """
    record = DatasetRecord(
        name=name,
        n_rows=table.n_rows,
        depth=table_depth(table.n_rows),
        srs_id=like.record.srs_id if like else "00" * 32,
        columns=tuple(
            ColumnRecord(
                name=column.name,
                type=column.type.to_json(),
                nullable=column.nullable,
                commitments={part.label: "00" * 32 for part in column.parts},
            )
            for column in table.columns
        ),
        created=utc_now(),
    )
    return BoundTable(record.id, record, table)


def _likeness(parent: BoundTable, child: BoundTable) -> float:
    source, output = parent.source, child.source
    found, shared = 0.0, []
    for name in output.names:
        # Skip columns that the parent lacks or has with an incompatible type.
        with suppress(StatementError):
            found += 1 + _known(source, output, [name])
            shared.append(name)
    return found + _known(source, output, shared) if shared else found


def _known(source: Source, output: Source, names: list[str]) -> float:
    """The share of the output's rows, in these columns, that the source has."""
    theirs, ours = hash_rows([[each.column(name) for name in names] for each in (source, output)])
    if max(len(theirs), len(ours)) > _SAMPLED:
        # Sample by hash, so that both sides keep the same values.
        theirs, ours = (each[each % 64 == 0] for each in (theirs, ours))
    return float(np.mean(vectors.contains(theirs, ours))) if len(ours) else 0.0


def source_of(subject: BoundTable) -> Source:
    """The table of a subject, with its data."""
    return subject.source


def builder_of(*subjects: BoundTable) -> Builder:
    """A builder with the data of some tables, for inspecting the tables of a statement."""
    return Builder(records_of(*subjects), {each.dataset_id: each.table for each in subjects})
