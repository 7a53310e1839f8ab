"""The notes on a folder of Parquet files, whose shards each library finds, orders and combines in its own way."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from zkp_nb.circuits.naming import fence
from zkp_nb.util.reasons import Reason
from zkp_nb.verification.loading.pandas_metadata import pandas_view
from zkp_nb.verification.loading.schemas import StoredSchema


def numeric_order(path: str) -> list[str | int]:
    """Returns a sort key by which `part.2` precedes `part.10`, as in Dask."""
    return [int(part) if index % 2 else part for index, part in enumerate(re.split("([0-9]+)", path))]


def shard_notes(
    shards: Sequence[str], others: Sequence[str], schemas: Sequence[StoredSchema]
) -> Iterator[str]:
    """Yields the notes on a folder that holds a table.

    Args:
        shards: the paths of the table's files within the folder, in the order of their rows.
        others: the paths of the folder's other files.
        schemas: of the shards.
    """
    if list(shards) != sorted(shards):
        yield Reason(
            "Its shards hold the rows in the order of their numbers, as Dask loads them. pandas, polars, pyarrow and "
            "DuckDB load `part.10` before `part.2`, so give them the list of files in that order.",
            code="other-order",
        )
    elif list(shards) != sorted(shards, key=numeric_order):
        yield Reason(
            "Its shards hold the rows in the alphabetical order of their names, and Dask loads them in another.",
            code="other-order",
        )
    if extra := next((path for path in others if path.endswith(".parquet")), None):
        sentence = (
            f"It also holds {fence(extra)}, which is no part of the table, but which a library may load."
        )
        yield Reason(sentence, code="loads-otherwise")
    has_suffix = {path.endswith(".parquet") for path in shards}
    if len(has_suffix) > 1:
        yield Reason(
            "DuckDB loads only those of its shards that end with `.parquet`.", code="loads-otherwise"
        )
    if not all(_fits(schema, schemas[0]) for schema in schemas[1:]):
        sentence = (
            "Its shards differ in their columns or types, and libraries convert all to those of the first."
        )
        yield Reason(sentence, code="loads-otherwise")


def _fits(schema: StoredSchema, first: StoredSchema) -> bool:
    if [field.name for field in schema.fields] != [field.name for field in first.fields]:
        return False
    for field, model in zip(schema.fields, first.fields, strict=True):
        if field.type.kind != "null" and (field.leaves, field.metadata) != (model.leaves, model.metadata):
            return False
    return pandas_view(schema).levels == pandas_view(first).levels
