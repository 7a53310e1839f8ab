"""Stands for the module `zkp_nb`, of which only `sql` derives frames."""

from __future__ import annotations

from typing import Any

from zkp_nb.frontends.polars.frame import DataFrame
from zkp_nb.frontends.sql.running import run
from zkp_nb.frontends.sql.syntax import table_names
from zkp_nb.frontends.symbolic import CONTEXT

__all__ = ["sql"]


def sql(query: str, /, **tables: Any) -> Any:
    """The result, in the library of the first table."""
    result = DataFrame(*run(query, tables, "zkp"))
    name = table_names(query)[0]
    first = tables[name] if name in tables else CONTEXT.get().variable(name)
    return result if isinstance(first, DataFrame) else result.to_pandas()
