"""True claims about tables of eight rows: every statement kind, and the options that change its program.

Each example has three variants: `plain` (64-bit columns without nulls), `nullable` and `narrow` (declared widths).
The receipts in `v1/` prove them, and the search in `tests/soundness` tries to forge them.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from types import ModuleType

import numpy as np
import pandas as pd

from zkp_nb.circuits.arguments import col
from zkp_nb.circuits.rows.sampling import sample_rows
from zkp_nb.proving import claims
from zkp_nb.proving.claim import Claim

VARIANTS = ("plain", "nullable", "narrow")

_COLUMNS = {
    "id": [3, 0, 6, 1, 7, 4, 2, 5],
    "g": [1, 2, 1, 3, 2, 1, 3, 2],
    "h": [0, 0, 1, 0, 1, 1, 1, 1],
    "x": [17, -4, 30, 30, 0, 65, 18, 9],
    "y": [2, 5, 1, 4, 4, 3, 7, 2],
    "price": [2.5, 1.0, 2.5, 0.3, 7.1, 2.5, 4.0, 1.2],
    "score": [1 / 3, -np.pi, 2 / 7, np.e, 1 / 3, 0.0, 5 / 9, -1 / 7],
    "state": ["CA", "NY", "CA", "TX", "NY", "CA", "TX", "NY"],
    "flag": [True, False, True, True, False, False, True, False],
    "when": pd.to_datetime([1_700_000_000 + 3_333_333 * at for at in (0, 5, 2, 9, 1, 7, 4, 3)], unit="s"),
}
_NULLS = {"g": [7], "x": [1, 6], "y": [4], "price": [3], "score": [5], "state": [2], "flag": [0], "when": [6]}


@dataclass(frozen=True)
class Frames:
    """The frame that a claim is about, the frame that it came from, and others that the claim names."""

    child: pd.DataFrame
    claims: Sequence[Claim]
    parent: pd.DataFrame | None
    others: Sequence[pd.DataFrame]
    narrow: bool
    packed: bool = False

    def widths(self, frame: pd.DataFrame) -> dict[str, str | int]:
        """The widths to declare when one of the frames is committed."""
        numbers = frame.select_dtypes("number").drop(columns="score", errors="ignore") if self.narrow else {}
        strings = [name for name, column in frame.items() if self.packed and _has_strings(column)]
        return {name: _width(column) for name, column in numbers.items()} | dict.fromkeys(strings, 40)


@dataclass(frozen=True)
class Example:
    """A claim, and how its frames are made from some of the columns above.

    Attributes:
        columns: their names; one that ends in `!` never has nulls, as the statement takes none.
        claim: the claim or a list of claims, or a function that makes it from the other frames.
        child: makes the frame from its parent and the other frames; None for a fact about the parent.
        parent: makes the parent from the columns.
        others: makes the other frames from the columns.
    """

    columns: str
    claim: Claim | list[Claim] | Callable[..., Claim]
    child: Callable[..., pd.DataFrame] | None = None
    parent: Callable[[pd.DataFrame], pd.DataFrame] = field(default=lambda frame: frame, kw_only=True)
    others: Callable[[pd.DataFrame], Sequence[pd.DataFrame]] = field(default=lambda frame: (), kw_only=True)

    def frames(self, variant: str) -> Frames:
        """The frames and claims of a variant."""
        source = pd.DataFrame({name.rstrip("!"): _column(name, variant) for name in self.columns.split()})
        parent, others = self.parent(source), self.others(source)
        child = parent if self.child is None else self.child(parent, *others)
        child, parent, *others = (_typed(frame) for frame in (child, parent, *others))
        claim = self.claim(*others) if callable(self.claim) else self.claim
        claims = claim if isinstance(claim, list) else [claim]
        return Frames(child, claims, None if self.child is None else parent, others, variant == "narrow")


def _column(name: str, variant: str) -> pd.Series:
    column = pd.Series(_COLUMNS[name.rstrip("!")])
    if variant != "nullable" or name not in _NULLS:
        return column
    return (column.astype("boolean") if name == "flag" else column).mask(column.index.isin(_NULLS[name]))


def _typed(frame: pd.DataFrame) -> pd.DataFrame:
    """Columns of whole numbers as integers: pandas makes floats of those with nulls."""
    frame = frame.reset_index(drop=True).rename(columns=str).rename_axis(columns=None)
    for name, column in frame.items():
        if column.dtype.kind in "iuf" and (column.dropna() % 1 == 0).all():
            frame[name] = column.astype("Int64")
    return frame


def _has_strings(column: pd.Series) -> bool:
    return any(isinstance(each, str) for each in column)


def _width(column: pd.Series) -> str:
    if column.dtype.kind == "f":
        return "int32"
    if column.max() > 127:
        return "int16"
    return "int8" if column.min() < 0 else "uint8"


def _with(name: str, values: Callable[[pd.DataFrame], object]) -> Callable[..., pd.DataFrame]:
    """Sets one column."""
    return lambda frame, *others: frame.assign(**{name: values(frame)})


def _head(frame: pd.DataFrame, *others: pd.DataFrame) -> pd.DataFrame:
    return frame.iloc[:5]


def _tail(frame: pd.DataFrame) -> list[pd.DataFrame]:
    return [frame.iloc[5:]]


def _halves(frame: pd.DataFrame) -> list[pd.DataFrame]:
    return [frame.iloc[:5], frame.iloc[5:]]


def _levels(frame: pd.DataFrame, keys: Sequence[int] = (1, 2, 4)) -> list[pd.DataFrame]:
    """A right table without key 3 and with a key that the left table lacks; it has a null where that has some."""
    levels = [10, None if frame.isna().any(axis=None) else 20, 40, 50]
    return [pd.DataFrame({"g": keys, "level": levels[: len(keys)]})]


def _repeated_levels(frame: pd.DataFrame) -> list[pd.DataFrame]:
    return _levels(frame, (1, 2, 4, 1))


def _regions(frame: pd.DataFrame) -> list[pd.DataFrame]:
    return [pd.DataFrame({"state": ["CA", "NY", "WA"], "region": ["west", "east", "west"]})]


def _quotes(frame: pd.DataFrame) -> list[pd.DataFrame]:
    return [pd.DataFrame({"id": [1, 2, 4, 6], "h": [0, 1, 1, 0], "bid": frame.x[:4]})]


def _join(claim: Callable[..., Claim], how: str, right=_levels, on: str = "g") -> Example:
    return Example(
        f"{on} x",
        lambda other: claim(other, on),
        lambda left, other: left.merge(other, on=on, how=how),
        others=right,
    )


def _asof(zkp: ModuleType, by: str | None = None, **options: object) -> Example:
    return Example(
        "id h x",
        lambda quotes: zkp.asof_join(quotes, "id", by or (), **options),
        lambda trades, quotes: pd.merge_asof(trades, quotes, on="id", by=by, **options),
        parent=lambda frame: frame.sort_values("id"),
        others=lambda frame: [each if by else each.drop(columns="h") for each in _quotes(frame)],
    )


def _grouped(zkp: ModuleType, function: str | float, columns: str = "g x") -> Example:
    def child(frame: pd.DataFrame) -> pd.DataFrame:
        groups = frame.groupby(columns.split()[0].rstrip("!")).x
        values = groups.quantile(function) if isinstance(function, float) else groups.agg(function)
        return values.round(2).rename("value").reset_index()

    return Example(columns, zkp.grouped(columns.split()[0].rstrip("!"), value=("x", function)), child)


def _rank(zkp: ModuleType, method: str, within: str | None = None, descending: bool = False) -> Example:
    def ranks(frame: pd.DataFrame) -> pd.Series:
        return (frame.groupby(within) if within else frame).x.rank(method=method, ascending=not descending)

    claim = zkp.rank("x", into="place", method=method, within=within or (), descending=descending)
    return Example(f"{within or ''} x", claim, _with("place", ranks))


def _time_part(zkp: ModuleType, part: str, attribute: str) -> Example:
    claim = zkp.time_part("when", part, into="part")
    return Example("when y", claim, _with("part", lambda f: getattr(f.when.dt, attribute)))


def _filter(zkp: ModuleType, columns: str, predicate: str) -> Example:
    return Example(columns, zkp.filter(predicate), lambda frame: frame.query(predicate))


def _gaps(frame: pd.DataFrame) -> pd.DataFrame:
    """With nulls in every variant."""
    return frame.assign(x=frame.x.mask(frame.index.isin([1, 6])))


def _twice(frame: pd.DataFrame) -> pd.DataFrame:
    return pd.concat([frame.iloc[:5], frame.iloc[:3]])


def _counted(frame: pd.DataFrame) -> pd.DataFrame:
    return frame.assign(nth=frame.groupby("h").cumcount())


def _by_id(frame: pd.DataFrame) -> pd.DataFrame:
    return frame.assign(person=frame.id // 3, question=frame.id % 3).drop(columns="id")


def examples_of(zkp: ModuleType) -> dict[str, Example]:
    """The examples, made with the claims of a module. Each has the name of its claim, up to a hyphen."""
    return {
        # facts
        "sum": Example("x price", zkp.sum("x", "price")),
        "mean": Example("y", zkp.mean("y")),
        "mean-several": Example("x price flag", zkp.mean("x", "price", "flag")),
        "variance": Example("x", zkp.variance("x")),
        "weighted_mean": Example("x y", zkp.weighted_mean("y", "x")),
        "skewness": Example("x", zkp.skewness("x")),
        "kurtosis": Example("x", zkp.kurtosis("x")),
        "covariance": Example("x y", zkp.covariance("x", "y")),
        "correlation": Example("x y", zkp.correlation("x", "y")),
        "sum_between": Example("x", zkp.sum_between("x", 150, 166)),
        "mean_between": Example("x! y", zkp.mean_between("x", 20, 21)),
        "nulls": Example("x state", zkp.nulls("x", "state")),
        "not_null": Example("x id", zkp.not_null("id")),
        "between": Example("x", zkp.between("x", -4, 65)),
        "between-float": Example("score y", zkp.between("score", -3.5, 3)),
        "conforms": Example(
            "x y state flag",
            zkp.conforms({"x": (-4, 65), "y": None, "state": ["CA", "NY", "TX"], "flag": None}),
        ),
        "minimum": Example("x", zkp.minimum("x")),
        "maximum": Example("x", zkp.maximum("x")),
        "min_max": Example("x y", zkp.min_max("x", "y")),
        "median": Example("x", zkp.median("x")),
        "quantile-nearest": Example("y", zkp.quantile("y", 0.25, 0.75, method="nearest-rank")),
        "value_counts": Example("g", zkp.value_counts("g")),
        "value_counts-string": Example("state y", zkp.value_counts("state", ["CA", "NY", "TX"])),
        "histogram": Example("x", zkp.histogram("x", [0, 18, 40])),
        "share": Example("x", zkp.share("x >= 18")),
        "share-equal": Example("y", zkp.share("y == 4")),
        "share-fraction": Example("y", zkp.share("y == 2.5")),
        "group_by": Example("g x", zkp.group_by("g", "x")),
        "group_extremes": Example("g x", zkp.group_extremes("g", "x")),
        "group_rates": Example("g x", zkp.group_rates("g", "x >= 18")),
        "confusion": Example("g y", zkp.confusion("g", "y")),
        "prediction_errors": Example("x y", zkp.prediction_errors("x", "y")),
        "prediction_errors-absolute": Example("x y", zkp.prediction_errors("x", "y", absolute=True)),
        "regression": Example("x y id", zkp.regression("x", ["y", "id"])),
        "auc": Example("flag! x", zkp.auc("flag", "x")),
        "t_test": Example("h x", zkp.t_test("x", by="h")),
        "chi_squared": Example("g h", zkp.chi_squared("g", "h")),
        "unique": Example("x", zkp.unique("x"), parent=lambda f: f.drop(index=3)),
        "unique-several": Example("g! y! x", zkp.unique("g", "y")),
        "determines": Example("g x", zkp.determines("g", "x"), parent=_with("x", lambda f: f.g // 2)),
        "sorted_by": Example("x", zkp.sorted_by("x"), parent=lambda f: f.sort_values("x")),
        "sorted_by-several": Example(
            "g! x",
            zkp.sorted_by("g", "x", descending=[False, True]),
            parent=lambda f: f.sort_values(["g", "x"], ascending=[True, False]),
        ),
        "contains": Example("x state", zkp.contains(x=0, state="NY")),
        "lacks": Example("x y", zkp.lacks({"x": 31, "y": 4}, {"x": 0, "y": 0})),
        "opening": Example("x price", zkp.opening([1, 7])),
        "all": Example("x y", [zkp.mean("x"), zkp.maximum("y"), zkp.nulls("x")]),
        "in_key": Example("g", lambda other: zkp.in_key("g", other), others=lambda f: _levels(f, (1, 2, 3))),
        "disjoint_keys": Example("x", lambda test: zkp.disjoint_keys(test, "x"), parent=_head, others=_tail),
        "class_balance": Example("g", lambda test: zkp.class_balance("g", test), _head, others=_tail),
        # rows of one table
        "same_rows": Example("x state", zkp.same_rows(), lambda f: f.iloc[::-1]),
        "filter": _filter(zkp, "x y", "x >= 18"),
        "filter-string": _filter(zkp, "state x", "state in ['CA', 'TX']"),
        "filter-columns": _filter(zkp, "x y", "x * y > 40 or x < y"),
        "filter-large": _filter(zkp, "x y id", "0 <= x < 40 and y > 1 and id < 6"),
        "rows_of": Example("x y", zkp.rows_of(), _head),
        "sample": Example("x y", zkp.sample("beacon 7"), lambda f: f.iloc[sample_rows(8, 3, "beacon 7")]),
        "drop_nulls": Example("x y", zkp.drop_nulls(), lambda f: f.dropna(), parent=_gaps),
        "drop_duplicates": Example(
            "id x", zkp.drop_duplicates(), lambda f: f.drop_duplicates(), parent=_twice
        ),
        "drop_duplicates-key": Example("h x", zkp.drop_duplicates("h"), lambda f: f.drop_duplicates("h")),
        "split": Example("x y", zkp.split, _head, others=_tail),
        "folds": Example("id x", lambda test: zkp.folds(test, key="id"), _head, others=_tail),
        "stratified_split": Example(
            "g! x", lambda test: zkp.stratified_split("g", test, tolerance=0.3), _head, others=_tail
        ),
        "rows_without": Example("id x", zkp.rows_without, _head, others=_tail),
        "slice": Example("x y", zkp.slice(2, 6), lambda f: f.iloc[2:6]),
        "append": Example("x y", zkp.append(), lambda f: pd.concat([f, f.iloc[:2]])),
        # columns
        "select": Example("x y state", zkp.select(), lambda f: f[["state", "x"]]),
        "derive": Example("x y", zkp.derive(total="x * y + 1"), _with("total", lambda f: f.x * f.y + 1)),
        "derive-decimal": Example(
            "price y", zkp.derive(total="price - y"), _with("total", lambda f: (f.price - f.y).round(1))
        ),
        "fill_nulls": Example("x y", zkp.fill_nulls(x=7), lambda f: f.fillna({"x": 7}), parent=_gaps),
        "replace": Example(
            "y", zkp.replace("y", {4: 9, 2: 0}), _with("y", lambda f: f.y.replace({4: 9, 2: 0}))
        ),
        "replace-map": Example(
            "state y",
            zkp.replace("state", {"CA": "west", "NY": "east"}, others="null"),
            _with("state", lambda f: f.state.map({"CA": "west", "NY": "east"})),
        ),
        "clip": Example("x", zkp.clip("x", 5, 30), _with("x", lambda f: f.x.clip(5, 30))),
        "cast": Example("flag y", zkp.cast("flag"), _with("flag", lambda f: f.flag.astype("Int64"))),
        "parsed": Example(
            "y",
            zkp.parsed("y", formats="{} years", low=0, high=9),
            _with("y", lambda f: f.y.str[0].astype(float)),
            parent=_with("y", lambda f: f.y.map("{:.0f} years".format, na_action="ignore")),
        ),
        "cut": Example(
            "x",
            zkp.cut("x", [-5, 18, 65], [1, 2], into="bin"),
            _with("bin", lambda f: pd.cut(f.x, [-5, 18, 65], labels=False) + 1),
        ),
        "scaled": Example(
            "x", zkp.scaled("x", divide=10, rule="down", into="tens"), _with("tens", lambda f: f.x // 10)
        ),
        "rounded": Example("price y", zkp.rounded("price"), _with("price", lambda f: f.price.round())),
        "remainder": Example("x", zkp.remainder("x", 7, into="rest"), _with("rest", lambda f: f.x % 7)),
        "quotient": Example(
            "x y",
            zkp.quotient("x", "y", into="rate", digits=2),
            _with("rate", lambda f: (f.x / f.y).round(2)),
        ),
        "flag": Example("x y", zkp.flag("low", "x < y"), _with("low", lambda f: f.x < f.y)),
        "choose": Example(
            "x y",
            zkp.choose("most", ("x >= y", col("x")), otherwise=col("y")),
            _with("most", lambda f: f.x.where(f.x >= f.y, f.y)),
        ),
        "one_hot": Example("g", zkp.one_hot("g"), lambda f: pd.get_dummies(f.astype("Int64"), columns=["g"])),
        "absolute": Example("x", zkp.absolute("x", into="size"), _with("size", lambda f: f.x.abs())),
        "root": Example(
            "y", zkp.root("y", into="side", digits=2), _with("side", lambda f: np.sqrt(f.y).round(2))
        ),
        "time_floor": Example(
            "when y", zkp.time_floor("when", "day", into="day"), _with("day", lambda f: f.when.dt.floor("D"))
        ),
        "time_part": _time_part(zkp, "hour", "hour"),
        "time_part-month": _time_part(zkp, "month", "month"),
        "time_part-weekday": _time_part(zkp, "weekday", "day_of_week"),
        "codes": Example("h x", zkp.codes("h", into="code"), _with("code", lambda f: 1 - f.h)),
        # windows
        "lag": Example("x", zkp.lag("x", into="last"), _with("last", lambda f: f.x.shift())),
        "difference": Example(
            "x! y", zkp.difference("x", -2, into="step"), _with("step", lambda f: f.x.diff(-2))
        ),
        "ffill": Example("x y", zkp.ffill("x"), _with("x", lambda f: f.x.ffill()), parent=_gaps),
        "running_sum": Example(
            "x! y", zkp.running_sum("x", into="sum"), _with("sum", lambda f: f.x.cumsum())
        ),
        "rolling_sum": Example(
            "x! y", zkp.rolling_sum("x", 3, into="sum"), _with("sum", lambda f: f.x.rolling(3).sum())
        ),
        "running_max": Example("x", zkp.running_max("x", into="peak"), _with("peak", lambda f: f.x.cummax())),
        "running_min-groups": Example(
            "h x! y",
            zkp.running_min("x", within="h", into="low"),
            _with("low", lambda f: f.groupby("h").x.cummin()),
        ),
        "running_count": Example("h x", zkp.running_count("h", into="nth"), _counted),
        "lag-groups": Example(
            "h x", zkp.lag("x", within="h", into="last"), _with("last", lambda f: f.groupby("h").x.shift())
        ),
        "running_sum-groups": Example(
            "h x! y",
            zkp.running_sum("x", within="h", into="sum"),
            _with("sum", lambda f: f.groupby("h").x.cumsum()),
        ),
        "ffill-groups": Example(
            "h x", zkp.ffill("x", within="h"), _with("x", lambda f: f.groupby("h").x.ffill()), parent=_gaps
        ),
        "place_lag": Example(
            "h x",
            zkp.place_lag("x", 2, within="h", place="nth", into="before"),
            _with("before", lambda f: f.groupby("h").x.shift(2)),
            parent=_counted,
        ),
        "rank": _rank(zkp, "average"),
        "rank-groups": _rank(zkp, "min", "h"),
        "rank-dense": _rank(zkp, "dense", descending=True),
        "rank-first": _rank(zkp, "first"),
        # groups
        "with_totals": Example(
            "g x",
            zkp.with_totals("g", total=("x", "sum")),
            _with("total", lambda f: f.groupby("g").x.transform("sum")),
        ),
        "grouped": _grouped(zkp, "sum"),
        "grouped-string": _grouped(zkp, "count", "state x"),
        "grouped-mean": _grouped(zkp, "mean"),
        "grouped-max": _grouped(zkp, "max", "h x"),
        "grouped-median": _grouped(zkp, "median", "h x"),
        "grouped-quantile": _grouped(zkp, 0.25, "h x"),
        "grouped-variance": _grouped(zkp, "var", "h x"),
        "melt": Example("id x y", zkp.melt(), lambda f: f.melt("id"), parent=_head),
        "pivot": Example(
            "g h x",
            zkp.pivot("g", "h", "x"),
            lambda f: f.pivot_table(
                index="g", columns="h", values="x", aggfunc="sum", fill_value=0
            ).reset_index(),
        ),
        "unstack": Example(
            "id x! y",
            zkp.unstack("person", "question", "x"),
            lambda f: f.pivot(index="person", columns="question", values="x").reset_index(),
            parent=_by_id,
        ),
        # several tables
        "concat": Example(
            "x y", zkp.concat, lambda _, *parts: pd.concat(parts), parent=_head, others=_halves
        ),
        "labelled_concat": Example(
            "x y",
            lambda *parts: zkp.labelled_concat(*parts, into="part"),
            lambda _, *parts: pd.concat([part.assign(part=number) for number, part in enumerate(parts)]),
            parent=_head,
            others=_halves,
        ),
        "side_by_side": Example(
            "x y",
            zkp.side_by_side,
            lambda _, *parts: pd.concat(parts, axis=1),
            parent=lambda f: f[["x"]],
            others=lambda f: [f[["x"]], f[["y"]]],
        ),
        "left_join": _join(zkp.left_join, "left"),
        "left_join-string": _join(zkp.left_join, "left", _regions, "state"),
        "left_join-many": _join(zkp.left_join, "left", _repeated_levels),
        "inner_join": _join(zkp.inner_join, "inner"),
        "inner_join-many": _join(zkp.inner_join, "inner", _repeated_levels),
        "right_join": _join(zkp.right_join, "right"),
        "outer_join": _join(zkp.outer_join, "outer"),
        "asof_join": _asof(zkp, "h"),
        "asof_join-forward": _asof(zkp, direction="forward", tolerance=1, allow_exact_matches=False),
        "semi_join": Example(
            "g x",
            lambda other: zkp.semi_join(other, "g"),
            lambda f, other: f[f.g.isin(other.g)],
            others=_levels,
        ),
        "anti_join": Example(
            "g x",
            lambda other: zkp.anti_join(other, "g"),
            lambda f, other: f[~f.g.isin(other.g)],
            others=_levels,
        ),
        "flag_known": Example(
            "g x",
            lambda other: zkp.flag_known("known", other, "g"),
            lambda f, other: f.assign(known=f.g.isin(other.g)),
            others=_levels,
        ),
    }


EXAMPLES = examples_of(claims)

_OPERATION_CLAIMS = """absolute anti_join bfill cast choose clip cut derive difference drop_duplicates ffill
fill_nulls flag flag_known inner_join lag left_join one_hot pivot place_lag quotient rank remainder replace rolling_sum
root rounded running_count running_max running_min running_sum scaled select semi_join slice
time_floor time_part with_totals""".split()  # noqa: SIM905
OPERATIONS = [name for name in EXAMPLES if name.partition("-")[0] in _OPERATION_CLAIMS]
"""The examples that are proven as plans. Their stored receipts have the retired circuits."""
