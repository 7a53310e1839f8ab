"""Maps each kind of statement to its module, so that reading a receipt imports only the kinds in it."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

_MODULES: Final[Mapping[str, tuple[str, ...]]] = {
    "conjunctions": ("all",),
    "plans.statement": ("plan",),
    "partitions.statement": ("partitioned",),
    "partitions.parts": ("rows-checksum", "totals-checksum"),
    "partitions.buckets": ("exchange-checksum",),
    "columns.codes": ("codes",),
    "columns.parsing": ("parsed",),
    "facts.association": ("covariance", "correlation"),
    "facts.bounds": ("between",),
    "facts.dependency": ("functional-dependency",),
    "facts.distribution": ("value-counts", "histogram", "share"),
    "facts.extremes": ("minimum", "maximum", "min-max"),
    "facts.keys": ("unique", "in-key"),
    "facts.moments": ("skewness", "kurtosis"),
    "facts.opening": ("opening",),
    "facts.order": ("sorted",),
    "facts.presence": ("contains", "lacks"),
    "facts.quantiles": ("quantile",),
    "facts.schema": ("not-null", "conforms"),
    "facts.sums": ("sum", "mean", "null-count", "variance"),
    "facts.types": ("column-types",),
    "facts.weighted": ("weighted-mean",),
    "facts.aggregate_bounds": ("total-between",),
    "groups.extremes": ("group-extremes",),
    "groups.published": ("group-by",),
    "groups.rates": ("group-rates",),
    "groups.tables": ("group-table",),
    "groups.unstacking": ("unstack",),
    "rows.balance": ("class-balance",),
    "rows.concat": ("concat", "append"),
    "rows.filters": ("filter",),
    "rows.folds": ("folds",),
    "rows.labelled_concat": ("labelled-concat",),
    "rows.melting": ("melt",),
    "rows.nulls": ("drop-nulls",),
    "rows.sampling": ("sample",),
    "rows.hconcat": ("side-by-side",),
    "rows.stratified": ("stratified-split",),
    "rows.subsets": ("same-rows", "rows-of", "split"),
    "rows.anti_join_rows": ("rows-without",),
    "joins.asof": ("asof-join",),
    "joins.disjoint": ("disjoint-keys",),
    "joins.left": ("left-join", "inner-join"),
    "joins.outer": ("right-join", "outer-join"),
    "models.contingency": ("confusion", "chi-squared"),
    "models.regression": ("regression",),
    "models.residuals": ("prediction-errors",),
    "models.roc": ("auc",),
    "models.t_test": ("t-test",),
    "models.training": ("trained",),
}

_RETIRED: Final[Mapping[str, tuple[str, ...]]] = {
    "columns.abs": ("magnitude",),
    "columns.binning": ("cut",),
    "columns.case_when": ("choice",),
    "columns.clip_replace_cast": ("clip", "replace", "cast"),
    "columns.derive": ("derive",),
    "columns.flagged": ("flagged",),
    "columns.one_hot": ("one-hot",),
    "columns.quotients": ("quotient",),
    "columns.roots": ("root",),
    "columns.scaling": ("scaled",),
    "columns.time_floor": ("time-floor",),
    "columns.time_part": ("time-part",),
    "groups.pivoting": ("pivot",),
    "groups.window_aggregate": ("with-totals",),
    "joins.flags": ("key-flagged",),
    "joins.many_to_many": ("many-to-many-join",),
    "joins.semi": ("semi-join",),
    "rows.duplicates": ("drop-duplicates",),
    "rows.nulls": ("fill-nulls",),
    "rows.slicing": ("slice",),
    "windows.cummax": ("running-extreme",),
    "windows.partitioned": ("in-groups",),
    "windows.partitioned_cummax": ("extreme-in-groups",),
    "windows.partitioned_lag": ("place-lag",),
    "windows.ranking": ("rank",),
    "windows.shifting": ("shift", "running-sum", "fill-along"),
}
"""The circuits in `zkp_nb.legacy`. Each of these kinds is an operation too."""

MODULE_OF: Final = {
    kind: f"zkp_nb.{package}.{module}"
    for package, modules in (("circuits", _MODULES), ("legacy", _RETIRED))
    for module, kinds in modules.items()
    for kind in kinds
}
"""The module of each kind's own circuit."""

_OPERATIONS: Final[Mapping[str, tuple[str, ...]]] = {
    # Columns
    "columns": ("derive", "choice", "flagged", "magnitude", "clip", "replace", "cast", "cut", "fill-nulls"),

    # Conversions
    "conversions": ("scaled", "quotient", "root", "time-floor", "time-part", "one-hot"),

    # Windows and reshaping
    "reshaping": ("with-totals", "pivot"),
    "windows": (
        "shift", "running-sum", "fill-along", "rank", "running-extreme", "in-groups", "extreme-in-groups", "place-lag",
    ),

    # Joins and rows
    "joins": ("key-flagged", "many-to-many-join", "semi-join"),
    "rows": ("drop-duplicates", "slice"),

    # Facts
    "changes": ("changes",),
}  # fmt: skip

OPERATION_MODULE_OF: Final = {
    kind: f"{__package__}.operations.{module}" for module, kinds in _OPERATIONS.items() for kind in kinds
}
"""The module of each kind that is proven as a plan. Its circuit in `MODULE_OF` only verifies released receipts."""

KINDS: Final = frozenset(MODULE_OF.keys() | OPERATION_MODULE_OF.keys())
