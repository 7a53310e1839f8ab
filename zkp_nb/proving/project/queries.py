"""Proves the result of a SQL query as one plan."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from zkp_nb.proving.project.derivations import Inputs, Reading


@dataclass(frozen=True)
class Query:
    """The query that a frame may be the result of. Like every hint, it is checked against the data.

    Attributes:
        tables: the dataset id of each table that it names.
    """

    text: str
    tables: Mapping[str, str]

    def readings(self, inputs: Inputs) -> list[Reading]:
        """Its plan in the dialect of DuckDB, and in that of polars where it differs."""
        # Imported on first use: the SQL parser takes a second to load.
        from zkp_nb.frontends.sql import translated
        from zkp_nb.proving.project.derivations import Reading

        schemas = {name: inputs.committed(each, name)[1].table.names for name, each in self.tables.items()}
        kinds = {
            name: {it.name: it.type.kind for it in inputs.tables[name].table.columns} for name in schemas
        }
        plans = (
            translated(self.text, schemas, kinds, polars=it, nulls_largest=it)[0] for it in (False, True)
        )
        return [*map(Reading, dict.fromkeys(plans))]
