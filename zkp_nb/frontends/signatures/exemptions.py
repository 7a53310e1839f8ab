"""Where a stand-in may differ from the real signature. Entries are `function.parameter`, with `*` for any function."""

from __future__ import annotations

from typing import Final

HARMLESS: Final = frozenset(
    {
        # They decide only how a result is computed or stored.
        "*.copy", "*.multithreaded", "*.parallel", "*.rechunk", "*.cache", "*.infer_datetime_format", "copy.order",
        "get_dummies.sparse", "eval.engine", "query.engine", "itertuples.name", "SQLContext.eager", "execute.eager",
        "sql.eager", "SQLContext.register_globals", "set_sorted.descending", "set_sorted.nulls_last",
        # The stand-in always does what the other value asks for.
        "unique.maintain_order", "partition_by.maintain_order", "*.ordered", "insert.allow_duplicates",
        "to_numeric.errors", "drop.strict", "rename.strict", "contains.strict", "join_asof.check_sortedness",
    }
)  # fmt: skip
"""Arguments that a stand-in need not read."""

RENAMED: Final[dict[str, str]] = {}
"""The stand-in's name for an optional parameter."""


def is_harmless(function: str, parameter: str) -> bool:
    """See `HARMLESS`."""
    return not HARMLESS.isdisjoint({f"{function}.{parameter}", f"*.{parameter}"})
