"""The cases of `zkp bench`: one for each kind of statement, on synthetic data from a fixed seed.

A new statement adds one entry to `CASES`, under the name of its claim; a test counts the kinds.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final, cast

import numpy as np
import pandas as pd

from zkp_nb.circuits.arguments import col
from zkp_nb.circuits.rows.sampling import sample_rows
from zkp_nb.cli.benchmark.tables import SEED
from zkp_nb.proving import claims as zkp

if TYPE_CHECKING:
    from zkp_nb.proving.claim import Claim


@dataclass(frozen=True)
class Case:
    """A statement to measure.

    Attributes:
        child: what the claims are about.
        claims: proven together.
        others: further frames that they name.
        parent: where the child comes from; None for `numbers`.
        widths: declared for the parent.
    """

    child: pd.DataFrame
    claims: Sequence[Claim]
    others: Sequence[pd.DataFrame] = ()
    parent: pd.DataFrame | None = None
    widths: Mapping[str, int] | None = None


def numbers(rows: int) -> pd.DataFrame:
    """Three columns: an amount, an age, and a key."""
    draw = np.random.default_rng(SEED)
    return pd.DataFrame(
        {
            "amount": draw.integers(-(2**31), 2**31, rows),
            "age": draw.integers(0, 100, rows),
            "key": draw.permutation(rows),
        }
    )


CASES: Final[dict[str, Callable[[pd.DataFrame], Case]]] = {
    # facts
    "sum": lambda frame: Case(frame, [zkp.sum("amount")]),
    "mean": lambda frame: Case(frame, [zkp.mean("amount")]),
    "variance": lambda frame: Case(frame, [zkp.variance("age")]),
    "weighted_mean": lambda frame: Case(frame, [zkp.weighted_mean("age", "amount")]),
    "skewness": lambda frame: Case(frame, [zkp.skewness("age")]),
    "kurtosis": lambda frame: Case(frame, [zkp.kurtosis("amount")]),
    "covariance": lambda frame: Case(frame, [zkp.covariance("amount", "age")]),
    "correlation": lambda frame: Case(frame, [zkp.correlation("amount", "age")]),
    "sum_between": lambda frame: Case(frame, [zkp.sum_between("age", 0, 100 * len(frame))]),
    "nulls": lambda frame: Case(frame, [zkp.nulls("age")]),
    "not_null": lambda frame: _alone(_gaps(frame), zkp.not_null("key")),
    "between": lambda frame: Case(frame, [zkp.between("age", 0, 120)]),
    "conforms": lambda frame: Case(frame, [zkp.conforms({"age": (0, 120)})]),
    "minimum": lambda frame: Case(frame, [zkp.minimum("age")]),
    "maximum": lambda frame: Case(frame, [zkp.maximum("age")]),
    "min_max": lambda frame: Case(frame, [zkp.min_max("age")]),
    "median": lambda frame: Case(frame, [zkp.median("age")]),
    "value_counts": lambda frame: Case(frame, [zkp.value_counts("age")]),
    "histogram": lambda frame: Case(frame, [zkp.histogram("age", range(0, 101, 10))]),
    "share": lambda frame: Case(frame, [zkp.share("age >= 18")]),
    "group_by": lambda frame: Case(frame, [zkp.group_by("age", "amount")]),
    "group_extremes": lambda frame: Case(frame, [zkp.group_extremes("age", "amount")]),
    "group_rates": lambda frame: Case(frame, [zkp.group_rates("age", "amount >= 0")]),
    "confusion": lambda frame: _alone(_predicted(frame), zkp.confusion("quarter", "predicted")),
    "prediction_errors": lambda frame: _alone(_predicted(frame), zkp.prediction_errors("amount", "guess")),
    "regression": lambda frame: Case(frame, [zkp.regression("amount", ["age", "key"])]),
    "auc": lambda frame: _alone(frame.assign(label=frame.age >= 50), zkp.auc("label", "amount")),
    "t_test": lambda frame: _alone(frame.assign(adult=frame.age >= 18), zkp.t_test("amount", by="adult")),
    "chi_squared": lambda frame: _alone(_predicted(frame), zkp.chi_squared("quarter", "predicted")),
    "unique": lambda frame: Case(frame, [zkp.unique("key")]),
    "determines": lambda frame: _alone(_twice(frame), zkp.determines("key", "amount")),
    "sorted_by": lambda frame: _alone(frame.sort_values("age"), zkp.sorted_by("age")),
    "sorted_by:several": lambda frame: _alone(
        frame.sort_values(["age", "amount"]), zkp.sorted_by("age", "amount")
    ),
    "contains": lambda frame: Case(frame, [zkp.contains(key=0)]),
    "lacks": lambda frame: Case(frame, [zkp.lacks(key=-1)]),
    "opening": lambda frame: Case(frame, [zkp.opening([0, len(frame) - 1])]),
    "profile": lambda frame: Case(frame, [zkp.profile("age")]),
    "in_key": lambda frame: Case(_parts(frame)[0], [zkp.in_key("key", frame)]),
    "disjoint_keys": lambda frame: _by_entity(frame, lambda test: zkp.disjoint_keys(test, "entity")),
    "class_balance": lambda frame: _of_parts(frame, lambda test: zkp.class_balance("age", test)),
    # rows of one table
    "same_rows": lambda frame: Case(frame.sample(frac=1, random_state=SEED), [zkp.same_rows()]),
    "filter": lambda frame: Case(frame[frame.age >= 18], [zkp.filter("age >= 18")]),
    "rows_of": lambda frame: Case(_parts(frame)[0], [zkp.rows_of()]),
    "sample": lambda frame: Case(
        frame.iloc[sample_rows(len(frame), min(len(frame), 100), "beacon 7")], [zkp.sample("beacon 7")]
    ),
    "drop_nulls": lambda frame: Case(_gaps(frame).dropna(), [zkp.drop_nulls()], parent=_gaps(frame)),
    "drop_duplicates": lambda frame: Case(
        _twice(frame).drop_duplicates("key"), [zkp.drop_duplicates("key")], parent=_twice(frame)
    ),
    "split": lambda frame: _of_parts(frame, lambda test: zkp.split(test)),
    "folds": lambda frame: _by_entity(frame, lambda test: zkp.folds(test, key="entity")),
    "stratified_split": lambda frame: _of_parts(
        frame, lambda test: zkp.stratified_split("age", test, tolerance=1)
    ),
    "rows_without": lambda frame: _of_parts(frame, lambda test: zkp.rows_without(test)),
    # columns
    "select": lambda frame: Case(frame[["key", "age"]], [zkp.select()]),
    "derive": lambda frame: Case(
        frame.assign(total=frame.amount + frame.age), [zkp.derive("total", "amount + age")]
    ),
    "fill_nulls": lambda frame: Case(
        _gaps(frame).fillna({"age": 0}), [zkp.fill_nulls(age=0)], parent=_gaps(frame)
    ),
    "replace": lambda frame: Case(
        frame.assign(age=frame.age.replace({17: 18, 99: 98})), [zkp.replace("age", {17: 18, 99: 98})]
    ),
    "clip": lambda frame: Case(frame.assign(age=frame.age.clip(18, 65)), [zkp.clip("age", 18, 65)]),
    "cast": lambda frame: Case(
        frame.assign(adult=(frame.age >= 18).astype(int)),
        [zkp.cast("adult")],
        parent=frame.assign(adult=frame.age >= 18),
    ),
    "parsed": lambda frame: Case(
        frame, [zkp.parsed("age")], parent=frame.assign(age=frame.age.map("{} years".format))
    ),
    "cut": lambda frame: Case(
        frame.assign(decade=frame.age // 10),
        [zkp.cut("age", range(0, 101, 10), range(10), into="decade", right=False)],
    ),
    "scaled": lambda frame: Case(
        frame.assign(decade=frame.age // 10), [zkp.scaled("age", divide=10, rule="down", into="decade")]
    ),
    "quotient": lambda frame: Case(
        frame.assign(rate=(frame.age / (frame.key + 1)).round(2), key=frame.key + 1),
        [zkp.quotient("age", "key", into="rate", digits=2)],
        parent=frame.assign(key=frame.key + 1),
    ),
    "flag": lambda frame: Case(
        frame.assign(cheap=frame.amount < frame.age), [zkp.flag("cheap", "amount < age")]
    ),
    "choose": lambda frame: Case(
        frame.assign(most=np.maximum(frame.amount, frame.age)),
        [zkp.choose("most", ("amount >= age", col("amount")), otherwise=col("age"))],
    ),
    "one_hot": lambda frame: Case(
        pd.get_dummies(_quarters(frame), columns=["quarter"]),
        [zkp.one_hot("quarter")],
        parent=_quarters(frame),
    ),
    "lag": lambda frame: Case(frame.assign(last=frame.age.shift(1)), [zkp.lag("age", into="last")]),
    "ffill": lambda frame: Case(_gaps(frame).ffill(), [zkp.ffill("age")], parent=_gaps(frame)),
    "absolute": lambda frame: Case(
        frame.assign(size=frame.amount.abs()), [zkp.absolute("amount", into="size")]
    ),
    "root": lambda frame: Case(
        frame.assign(side=np.sqrt(frame.age).round(3)), [zkp.root("age", into="side", digits=3)]
    ),
    "time_floor": lambda frame: Case(
        _timed(frame).assign(day=lambda made: made.when.dt.floor("D")),
        [zkp.time_floor("when", "day", into="day")],
        parent=_timed(frame),
    ),
    "time_part": lambda frame: Case(
        _timed(frame).assign(hour=lambda made: made.when.dt.hour),
        [zkp.time_part("when", "hour", into="hour")],
        parent=_timed(frame),
    ),
    "running_sum": lambda frame: Case(
        frame.assign(so_far=frame.age.cumsum()), [zkp.running_sum("age", into="so_far")]
    ),
    "rolling_sum": lambda frame: Case(
        frame.assign(week=frame.age.rolling(7).sum()), [zkp.rolling_sum("age", 7, into="week")]
    ),
    "running_max": lambda frame: Case(
        frame.assign(peak=frame.amount.cummax()), [zkp.running_max("amount", into="peak")]
    ),
    "running_min": lambda frame: Case(
        frame.assign(low=frame.groupby("age").amount.cummin()),
        [zkp.running_min("amount", within="age", into="low")],
    ),
    "running_count": lambda frame: Case(
        frame.assign(nth=frame.groupby("age").cumcount()), [zkp.running_count("age", into="nth")]
    ),
    "place_lag": lambda frame: Case(
        _counted(frame).assign(week_ago=frame.groupby("age").amount.shift(7)),
        [zkp.place_lag("amount", 7, within="age", place="nth", into="week_ago")],
        parent=_counted(frame),
    ),
    "codes": lambda frame: Case(
        frame.assign(code=frame.groupby("age").ngroup()), [zkp.codes("age", into="code")]
    ),
    "rank": lambda frame: Case(
        frame.assign(place=frame.groupby("age").amount.rank(method="min")),
        [zkp.rank("amount", within="age", method="min", into="place")],
    ),
    "with_totals": lambda frame: Case(
        frame.assign(total=frame.groupby("age").amount.transform("sum")),
        [zkp.with_totals("age", total=("amount", "sum"))],
    ),
    # several tables
    "concat": lambda frame: Case(
        pd.concat(_parts(frame)), [zkp.concat(*_parts(frame))], _parts(frame), _parts(frame)[0]
    ),
    "labelled_concat": lambda frame: Case(
        pd.concat([part.assign(part=number) for number, part in enumerate(_parts(frame))]),
        [zkp.labelled_concat(*_parts(frame), into="part")],
        _parts(frame),
        _parts(frame)[0],
    ),
    "side_by_side": lambda frame: Case(
        frame, [zkp.side_by_side(*_columns(frame))], _columns(frame), _columns(frame)[0]
    ),
    "slice": lambda frame: Case(
        frame.iloc[len(frame) // 5 : len(frame) // 2],
        [zkp.slice(len(frame) // 5, len(frame) // 2)],
        parent=frame,
    ),
    "append": lambda frame: Case(frame, [zkp.append()], parent=frame.head(len(frame) * 4 // 5)),
    "grouped": lambda frame: Case(
        frame.groupby("age").agg(total=("amount", "sum"), people=("key", "size")).reset_index(),
        [zkp.grouped("age", total=("amount", "sum"), people="size")],
    ),
    "melt": lambda frame: Case(frame.melt("key"), [zkp.melt()]),
    "pivot": lambda frame: Case(
        _pivoted(frame), [zkp.pivot("age", "quarter", "key")], parent=_quarters(frame)
    ),
    "unstack": lambda frame: Case(
        _widened(frame), [zkp.unstack("person", "question", "amount")], parent=_answers(frame)
    ),
    "query": lambda frame: Case(
        pd.DataFrame({"total": [frame.amount[frame.age >= 18].sum()]}),
        [zkp.query("SELECT SUM(amount) AS total FROM t WHERE age >= 18", t=frame)],
        [frame],
        _groups(),
    ),
    "left_join": lambda frame: Case(
        frame.merge(_groups(), on="age", how="left"), [zkp.left_join(_groups(), "age")], [_groups()]
    ),
    "inner_join:many": lambda frame: _many(frame, lambda right: zkp.inner_join(right, "pair")),
    "asof_join": lambda frame: _of_quotes(frame, lambda quotes: zkp.asof_join(quotes, "key", "age")),
    "inner_join": lambda frame: Case(
        frame.merge(_groups(), on="age"), [zkp.inner_join(_groups(), "age")], [_groups()]
    ),
    "right_join": lambda frame: Case(
        frame.merge(_wider_groups(), on="age", how="right"),
        [zkp.right_join(_wider_groups(), "age")],
        [_wider_groups()],
    ),
    "outer_join": lambda frame: Case(
        frame.merge(_wider_groups(), on="age", how="outer"),
        [zkp.outer_join(_wider_groups(), "age")],
        [_wider_groups()],
    ),
    "semi_join": lambda frame: Case(
        frame[frame.age.isin(_groups().age)], [zkp.semi_join(_groups(), "age")], [_groups()]
    ),
    "flag_known": lambda frame: Case(
        frame.assign(known=frame.age.isin(_groups().age)),
        [zkp.flag_known("known", _groups(), "age")],
        [_groups()],
    ),
}
"""By the name of the claim, and behind a colon what tells several cases of one apart. The data are `numbers` or made
from them; every kind of statement occurs.
"""


def _alone(frame: pd.DataFrame, claim: Claim) -> Case:
    """A claim about a frame that comes from nowhere."""
    return Case(frame, [claim], parent=frame)


def _of_parts(frame: pd.DataFrame, claim: Callable[[pd.DataFrame], Claim]) -> Case:
    train, test = _parts(frame)
    return Case(train, [claim(test)], [test])


def _parts(frame: pd.DataFrame) -> tuple[pd.DataFrame, pd.DataFrame]:
    """Four fifths and one fifth of the rows, drawn at random."""
    keep = np.random.default_rng(SEED + 1).random(len(frame)) < 0.8
    return frame[keep], frame[~keep]


def _columns(frame: pd.DataFrame) -> tuple[pd.DataFrame, pd.DataFrame]:
    """All columns but the last, and the last one."""
    return frame.iloc[:, :-1], frame.iloc[:, -1:]


def _many(frame: pd.DataFrame, claim: Callable[[pd.DataFrame], Claim]) -> Case:
    """Two tables of half as many rows, with two rows for each key in both."""
    half = frame.head(len(frame) // 2).sort_values("key").assign(pair=lambda rows: np.arange(len(rows)) // 2)
    left, right = half[["pair", "key", "amount"]], half[["pair", "age"]]
    return Case(left.merge(right, on="pair"), [claim(right)], [right], left)


def _of_quotes(frame: pd.DataFrame, claim: Callable[[pd.DataFrame], Claim]) -> Case:
    """Each row with the last one of its age among every fifth row."""
    trades = frame.sort_values("key")
    quotes = trades.iloc[::5].rename(columns={"amount": "bid"})
    return Case(pd.merge_asof(trades, quotes, on="key", by="age"), [claim(quotes)], [quotes], trades)


def _by_entity(frame: pd.DataFrame, claim: Callable[[pd.DataFrame], Claim]) -> Case:
    """Four fifths and one fifth of entities of five rows each."""
    whole = frame.assign(entity=frame.key // 5)
    test = np.random.default_rng(SEED + 1).random(len(frame)) < 0.2
    inside = pd.Series(test[whole.entity], whole.index)
    parts = whole[~inside], whole[inside]
    return Case(parts[0], [claim(parts[1])], [parts[1]], whole)


def _timed(frame: pd.DataFrame) -> pd.DataFrame:
    """Seconds of some days, in place of the ages."""
    return frame.drop(columns="age").assign(when=pd.to_datetime(frame.amount.abs(), unit="s"))


def _like(frame: pd.DataFrame, *, packed: bool = True) -> Case:
    """Counts the matches among distinct strings of 40 bytes."""
    letters = np.random.default_rng(SEED).integers(97, 123, (len(frame), 40), np.uint8)
    strings = pd.DataFrame({"s": letters.view("S40").ravel().astype(str)})
    count = pd.DataFrame({"n": [strings.s.str.contains("x").sum()]})
    claim = zkp.query("SELECT COUNT(*) AS n FROM t WHERE s LIKE '%x%'", t=strings)
    return Case(count, [claim], parent=strings, widths={"s": 40 if packed else 0})


def _float_mean(frame: pd.DataFrame) -> Case:
    floats = _floats(frame)
    return Case(floats, [zkp.mean("x")], parent=floats)


def _logarithm(frame: pd.DataFrame) -> Case:
    floats = _floats(frame)
    claim = zkp.query("SELECT ln(x) AS y FROM t", t=floats)
    return Case(pd.DataFrame({"y": np.log(floats.x)}), [claim], parent=floats)


def _floats(frame: pd.DataFrame) -> pd.DataFrame:
    return pd.DataFrame({"x": np.random.default_rng(SEED).lognormal(size=len(frame))})


def _trees(frame: pd.DataFrame) -> Case:
    from zkp_nb.cli.benchmark.trees import predictions

    features, scores, claim = predictions(len(frame))
    return Case(scores, [claim], cast("list[pd.DataFrame]", [*claim.others]), features)


ON_REQUEST: Final[dict[str, Callable[[pd.DataFrame], Case]]] = {
    "mean:float": _float_mean,
    "predict:trees": _trees,
    "query:log": _logarithm,
    "query:like": _like,
    "query:like-hashed": lambda frame: _like(frame, packed=False),
}
"""Measured only if they are named. `query:like-hashed` takes minutes at 100,000 rows, and cannot have a million."""


def _gaps(frame: pd.DataFrame) -> pd.DataFrame:
    """With every tenth age missing."""
    return frame.assign(age=frame.age.where(frame.key % 10 != 0))


def _twice(frame: pd.DataFrame) -> pd.DataFrame:
    """The first half of the rows, twice."""
    half = frame.head(len(frame) // 2)
    return pd.concat([half, half])


def _counted(frame: pd.DataFrame) -> pd.DataFrame:
    """With the number of each row among those of its age."""
    return frame.assign(nth=frame.groupby("age").cumcount())


def _quarters(frame: pd.DataFrame) -> pd.DataFrame:
    return frame.assign(quarter=frame.key % 4 + 1)


def _predicted(frame: pd.DataFrame) -> pd.DataFrame:
    """With a class of four, a guess at it that is right for most, and one at the amount."""
    draw = np.random.default_rng(SEED + 2)
    quarter = frame.key % 4 + 1
    return frame.assign(
        quarter=quarter,
        predicted=quarter.where(draw.random(len(frame)) < 0.8, 1),
        guess=frame.amount + draw.integers(-1000, 1000, len(frame)),
    )


def _pivoted(frame: pd.DataFrame) -> pd.DataFrame:
    table = _quarters(frame).pivot_table(
        index="age", columns="quarter", values="key", aggfunc="sum", fill_value=0
    )
    pivoted = table.reset_index()
    pivoted.columns.name = None
    return pivoted.rename(columns=str)


def _answers(frame: pd.DataFrame) -> pd.DataFrame:
    """Four answers of each person, one below the other; every fifth is missing."""
    numbered = frame.assign(person=frame.key // 4, question=frame.key % 4 + 1)
    return numbered.loc[frame.key % 5 > 0, ["person", "question", "amount"]]


def _widened(frame: pd.DataFrame) -> pd.DataFrame:
    wide = _answers(frame).pivot(index="person", columns="question", values="amount").reset_index()
    wide.columns = pd.Index(map(str, wide.columns))
    return wide


def _groups() -> pd.DataFrame:
    """A small table with a row for each age below 90."""
    return pd.DataFrame({"age": range(90), "level": [age // 7 for age in range(90)]})


def _wider_groups() -> pd.DataFrame:
    """The same, and an age that nobody has."""
    return pd.concat([_groups(), pd.DataFrame({"age": [100], "level": [14]})])
