"""The operations that truncate times, take their parts, and make flags; and the hints of all conversions."""

import copy
from contextlib import closing
from decimal import Decimal

import numpy as np
import pandas as pd
import polars as pl
import pytest

import zkp_nb as zkp
from tests.circuits.statements.frames import Case, committed
from zkp_nb.circuits.exactness import Chain
from zkp_nb.circuits.plans.fixed_point import rowwise_plan
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.plan.expressions import Column
from zkp_nb.proving.statements.plans.statement import evaluation_of

TIMES = pd.to_datetime(
    [
        "1900-02-28 23:59:59.5",
        "1969-12-31 23:59:59.25",
        None,
        "2000-02-29 12:30:01.0",
        "2024-12-30 00:00:00.0",
    ]
)
EVENTS = pd.DataFrame({"id": range(5), "when": TIMES})


def case_of(claim, parent, child, **declared):
    return Case(claim, committed(child, "out", [committed(parent, "t", **declared)]))


def assert_exact(case, kind):
    statement = case.statement
    assert (statement.kind, statement.is_plan) == (kind, True)
    assert not Chain((), case.records, {}).freedoms(statement)
    assert statement.order_sources(case.records) == list(statement.inputs)
    assert case.holds()


@pytest.mark.parametrize("zone", [None, "UTC"])
@pytest.mark.parametrize(
    ("unit", "every"), [("month", "1mo"), ("week", "1w"), ("day", "1d"), ("hour", "1h"), ("second", "1s")]
)
def test_times_are_truncated(unit, every, zone):
    parent = pl.from_pandas(EVENTS).with_columns(pl.col("when").dt.replace_time_zone(zone))
    start, claim = pl.col("when").dt.truncate(every), zkp.time_floor("when", unit)
    kind = "time-part" if unit == "month" else "time-floor"
    assert_exact(case_of(claim, parent, parent.with_columns(start)), kind)
    with pytest.raises(StatementFalse):
        case_of(claim, parent, parent)
    dates = parent.with_columns(start.dt.date())
    if unit in ("hour", "second"):
        with pytest.raises(StatementError, match=f"holds no {unit}s"):
            case_of(claim, parent, dates)
    else:
        assert_exact(case_of(claim, parent, dates), kind)


@pytest.mark.parametrize(
    "part", ["year", "quarter", "month", "day", "yearday", "weekday", "hour", "minute", "second"]
)
def test_parts_of_times(part):
    values = getattr(
        EVENTS.when.dt, {"yearday": "day_of_year", "weekday": "day_of_week"}.get(part, part)
    ).astype("Int64")
    claim = zkp.time_part("when", part, into="part")
    assert_exact(case_of(claim, EVENTS, EVENTS.assign(part=values)), "time-part")
    for wrong in (values + 2, values.fillna(0)):
        with pytest.raises(StatementFalse):
            case_of(claim, EVENTS, EVENTS.assign(part=wrong))


def test_polars_numbers_monday_1():
    parent = pl.from_pandas(EVENTS).with_columns(pl.col("when").dt.date())
    case = case_of(zkp.time_part("when", "weekday"), parent, parent.with_columns(pl.col("when").dt.weekday()))
    assert case.sentence.endswith("with when = the day of the week (Monday is 1) of when.")
    assert_exact(case, "time-part")
    document = copy.deepcopy(case.statement.document())
    document["parameters"]["first"] = 0
    with pytest.raises(StatementError, match="not that of its operation"):
        parse(document).programs(case.records)


def test_times_that_lack_the_part_are_refused():
    child = EVENTS.assign(part=1)
    for when, why in (
        (EVENTS.when.dt.date, "has no hour"),
        (EVENTS.id, "has no hour"),
        (EVENTS.when.dt.tz_localize("Asia/Tokyo"), "has the zone Asia/Tokyo"),
    ):
        with pytest.raises(StatementError, match=why):
            case_of(zkp.time_part("when", "hour", into="part"), EVENTS.assign(when=when), child)


@pytest.mark.parametrize(
    "values",
    [
        ["CA", "NY", "TX"],
        [0, 1, -5],
        [Decimal("0.5"), Decimal("1.25"), Decimal(0)],
        [np.pi, 0.0, -1 / 3],
        [*pd.to_datetime(["2024-01-01", "1970-01-01", "1950-06-30"])],
    ],
    ids=lambda values: type(values[0]).__name__,
)
def test_flags(values):
    first, second, other = values
    parent = pd.DataFrame({"id": range(5), "x": [first, None, second, other, first]})
    child = parent.assign(a=parent.x == first, b=(parent.x == second).astype(int))
    claim = zkp.one_hot("x", {first: "a", second: "b"}, others=[other])
    assert_exact(case_of(claim, parent, child), "one-hot")
    assert_exact(case_of(claim, parent, child.drop(columns="x")), "one-hot")
    for wrong in (child.assign(a=child.a | parent.x.isna()), child.assign(b=child.b * 2), child[::-1]):
        with pytest.raises(StatementFalse):
            case_of(claim, parent, wrong)
    with pytest.raises(StatementFalse, match="name it in `others`"):
        case_of(zkp.one_hot("x", {first: "a", second: "b"}), parent, child)


def test_a_row_of_an_unnamed_value_cannot_be_dropped():
    parent = pd.DataFrame({"x": ["a", "b", "c"]})
    with pytest.raises(StatementError, match="row by row"):
        case_of(zkp.one_hot("x"), parent, pd.get_dummies(parent.head(2)))


@pytest.mark.slow("circuits")
def test_the_most_flags_fit_a_receipt(tmp_path):
    parent = pd.DataFrame({"occupation": [f"occupation number {at}" for at in range(120)]})
    with closing(zkp.Project.open(tmp_path / "project")) as project:
        table = project.commit(parent, "t")
        receipt = project.prove(
            pd.get_dummies(parent), [zkp.one_hot("occupation")], name="out", parents=table
        )
        assert receipt.exact
        assert zkp.verify(receipt).ok


NUMBERS = EVENTS.assign(x=[-17, 0, 25, 35, 1234], y=[3, 7, 2, 8, 1], price=[1.26, -2.71, 0.25, 3.0, None])


@pytest.mark.parametrize(
    ("claim", "values"),
    [
        (zkp.scaled("x", divide=10, rule="down", into="z"), NUMBERS.x // 10),
        (zkp.scaled("x", multiply=0.5, add=-1, digits=-1, rule="up", into="z"), [0, 0, 20, 20, 620]),
        (zkp.remainder("x", 10, into="z"), NUMBERS.x % 10),
        (zkp.rounded("price", digits=1), NUMBERS.price.round(1)),
        (zkp.quotient("x", "y", into="z", multiply=100, digits=1), (NUMBERS.x / NUMBERS.y * 100).round(1)),
        (zkp.root("y", into="z", digits=2), np.sqrt(NUMBERS.y).round(2)),
        (zkp.time_floor("when", "day", into="z"), NUMBERS.when.dt.floor("D")),
        (zkp.time_part("when", "yearday", into="z"), NUMBERS.when.dt.day_of_year),
        (zkp.one_hot("y", {7: "z"}), NUMBERS.y == 7),
    ],
    ids=lambda given: getattr(given, "text", "")[:12],
)
def test_a_hint_gives_the_expression_of_its_column(claim, values):
    ((name, expr),) = claim.sets().items()
    parent = committed(NUMBERS, "t")
    plan = rowwise_plan({"id": Column(name="id"), name: expr}, parent.table.names)
    child = committed(NUMBERS[["id"]].assign(**{name: values}), "out")
    assert evaluation_of(plan, {"t": parent}, child).fields["floats"] is None
