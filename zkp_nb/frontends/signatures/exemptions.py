"""Where a stand-in may differ from the real signature. Entries are `function.parameter`, with `*` for any function."""

from __future__ import annotations

from typing import Final

HARMLESS: Final = frozenset(
    {
        # They decide only how a result is computed or stored.
        "*.copy", "*.multithreaded", "*.parallel", "*.rechunk", "*.cache", "*.infer_datetime_format", "copy.order",
        "get_dummies.sparse", "eval.engine", "query.engine", "itertuples.name", "SQLContext.eager", "execute.eager",
        "sql.eager", "SQLContext.register_globals", "set_sorted.descending", "set_sorted.nulls_last",
        "int_range.dtype", "sql.alias", "query.alias", "connect.read_only", "*.engine_kwargs", "fit.disp",
        # The stand-in always does what the other value asks for.
        "unique.maintain_order", "partition_by.maintain_order", "*.ordered", "insert.allow_duplicates",
        "to_numeric.errors", "drop.strict", "rename.strict", "contains.strict", "join_asof.check_sortedness",
    }
)  # fmt: skip
"""Arguments that a stand-in need not read."""

BY_POSITION: Final = frozenset(
    {
        "arange.stop", "arange.step", "clip.a_min", "clip.a_max", "vectorize.pyfunc", "corr.other", "cov.other",
        "to_period.freq",
    }
)  # fmt: skip
"""Optional parameters that a stand-in has in the same place, but not under the same name."""

_IN_PLACE: Final = ("nan_to_num.copy",)


def is_harmless(function: str, parameter: str) -> bool:
    """See `HARMLESS`."""
    entry = f"{function}.{parameter}"
    return entry not in _IN_PLACE and not HARMLESS.isdisjoint({entry, f"*.{parameter}"})
