"""Recognises a table among a project's datasets, by its values and types."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

from zkp_nb.table import ColumnType, Table
from zkp_nb.table.padding import coarsen_scales


@dataclass(frozen=True)
class SourceValues:
    """What recognises a source among a project's datasets.

    Attributes:
        file: the absolute path that it was read from.
        digest: the content digest of its table.
        types, padded_types: the type that each column gets in a new dataset, without and with padding.
    """

    file: str
    digest: bytes = field(repr=False)
    types: Mapping[str, ColumnType]
    padded_types: Mapping[str, ColumnType]

    @classmethod
    def of(cls, file: Path, table: Table) -> SourceValues:
        """Describes the table that a handover would sign for a file."""
        return cls(str(file.absolute()), table.digest, table.types(), coarsen_scales(table, ()).types())


def has_usual_type(recorded: ColumnType, own: ColumnType) -> bool:
    """Whether a dataset has a column as a new one would. A declared scale could change a figure, or disclose more."""
    return recorded == own or recorded.kind == own.kind == "text"
