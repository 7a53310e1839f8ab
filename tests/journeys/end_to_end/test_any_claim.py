"""Any claim about any table ends in a receipt that verifies, or in sentences: in no traceback, and in no falsehood."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from datetime import date
from decimal import Decimal
from itertools import cycle, islice
from types import NoneType, UnionType
from typing import Annotated, Any, Final, Literal, Union, get_args, get_origin

import numpy as np
import pandas as pd
import pytest
from hypothesis import HealthCheck, assume, given, settings
from hypothesis import strategies as st

from zkp_nb.circuits.arguments import col
from zkp_nb.circuits.statement import DocumentModel
from zkp_nb.errors import ZkpError
from zkp_nb.proving import claims
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.project import Project

pytestmark = pytest.mark.slow("workflows")


def cycled(*values: Any, dtype: Any = None) -> Callable[[int], pd.Series]:
    """A column of so many rows."""
    return lambda rows: pd.Series(list(islice(cycle(values), rows)), dtype=dtype)


COLUMNS: Final = {
    "ids": lambda rows: pd.Series(range(rows)),
    "whole": cycled(3, 1, 2, 3),
    "cents": cycled(1.25, -0.5, 100.1),
    "gaps": cycled(1.0, np.nan, 2.5, 1.0),
    "text": cycled("x", "y", "", "x"),
    "flags": cycled(True, False, True),
    "times": cycled(pd.Timestamp("2024-02-29 13:05"), pd.Timestamp("1969-12-31 23:59:59")),
    "dates": cycled(date(2024, 2, 29), date(2023, 12, 31), dtype=object),
    "prices": cycled("$1.50", "$2.00"),
    "days": cycled("2024-02-29", "2024-03-01"),
    "nulls": cycled(None, dtype=object),
    "flags with gaps": cycled(True, None, False, dtype="boolean"),
    "with a zone": cycled(pd.Timestamp("2024-03-31 03:00", tz="Europe/Berlin"), pd.NaT),
    "durations": cycled(pd.Timedelta("1h"), pd.Timedelta("-1s")),
    "categories": cycled("x", "y", dtype=pd.CategoricalDtype(["y", "x", "z"], ordered=True)),
    "one byte": cycled(-128, 127, dtype="int8"),
    "ends": cycled(2**63 - 1, -(2**63), 0),
    "unsigned": cycled(2**64 - 1, 0, dtype="uint64"),
    "huge": cycled(Decimal("1e30"), Decimal(1), dtype=object),
    "infinite": cycled(np.inf, -np.inf, 1.5),
    "tiny": cycled(5e-324, -0.0, 1e308),
    "far days": cycled(date(1, 1, 1), date(9999, 12, 31), dtype=object),
    "lists": cycled([1, 2], [], dtype=object),
    "mixed": cycled(1, "x", None, dtype=object),
    "complex": cycled(1j),
}  # fmt: skip

ODD_NAMES: Final = (1, None, ("x", 1), "", "a b", "`", "everything", "a", "é\n", True)


@st.composite
def frames(draw: st.DrawFn) -> pd.DataFrame:
    """Tables of few rows, mostly of usual columns under usual names."""
    rows = draw(st.sampled_from((8, 12, 5, 1, 2, 0)))
    usual = st.sampled_from([*COLUMNS][:10])
    kinds = draw(st.lists(usual | usual | st.sampled_from([*COLUMNS]), min_size=1, max_size=4))
    names: list[Any] = [*"abcd"[: len(kinds)]]
    if draw(st.integers(0, 9)) == 9:
        names[-1] = draw(st.sampled_from(ODD_NAMES))
    frame = pd.concat([COLUMNS[kind](rows) for kind in kinds], axis=1)
    frame.columns = pd.Index(names, dtype=object, tupleize_cols=False)
    return frame


@pytest.fixture(scope="module")
def shared(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Project]:
    project = Project(tmp_path_factory.mktemp("any"))
    yield project
    project.close()


def proven(
    project: Project, frame: pd.DataFrame, make: Callable[[], Claim], parent: pd.DataFrame, verifier: Any
) -> bool:
    """Whether there is a receipt, which verifies; where there is none, somebody is told why."""
    try:
        project.commit(parent)
        receipt = project.prove(frame, [make()], parents=[parent])
    except ZkpError:
        return False
    verdict = receipt.verify(verifier=verifier)
    assert verdict.ok, str(verdict)
    return True


settled = settings(
    max_examples=120, deadline=None, derandomize=True, database=None, suppress_health_check=[*HealthCheck]
)
verifiers = st.sampled_from(["native"] * 19 + ["both"])


# -- arguments of all kinds -------------------------------------------------------------------------

CONSTANTS: Final = (
    0, 1, 2, -1, 0.5, "x", None, True, 10**30, -(2**63), np.nan, np.inf, "", "2024-02-29", "\ud800", 1j, b"x",
    date(2024, 2, 29), pd.Timestamp("2024-02-29", tz="UTC"), pd.Timedelta("1h"), pd.NaT, pd.NA, np.int64(3),
    Decimal("1.5"), Decimal("NaN"), Decimal("1e999"), [], {}, (1, 2), object,
)  # fmt: skip

FORMULAS: Final = (
    "a", "a >= 1", "a > b", "a == 'x'", "a is null or b < 2.5", "a in [1, 2]", "a >= '2024-01-01'", "a + b * 2",
    "a - b", "seconds(a - b) > 5", "a / 0", "", "a ==", "1 < 2", "a > " + "9" * 400, "(" * 300 + "a" + ")" * 300,
)  # fmt: skip


def values(kind: Any, columns: Sequence[Any], tables: Sequence[pd.DataFrame]) -> st.SearchStrategy[Any]:
    """What a signature allows, as users mean it, or nearly."""
    origin, inner = get_origin(kind) or kind, get_args(kind)
    constants = st.sampled_from(CONSTANTS)
    if origin in (Union, UnionType):
        return st.one_of(*(values(each, columns, tables) for each in inner))
    if origin is Annotated:
        return values(inner[0], columns, tables)
    if origin is Literal:
        return st.sampled_from(inner)
    if origin is str:
        return st.sampled_from([*columns, *columns, *columns, "new", 1])
    if origin in (int, float, bool, NoneType):
        return st.sampled_from([each for each in CONSTANTS if type(each) in (origin, int)])
    if origin is Mapping:
        return st.dictionaries(
            st.sampled_from([*columns, 1, "x"]), values(inner[1], columns, tables), max_size=3
        )
    if origin in (Sequence, Iterable, tuple):
        return st.lists(values(inner[0], columns, tables), max_size=3).map(tuple if origin is tuple else list)
    if isinstance(origin, type) and issubclass(origin, DocumentModel):
        return st.sampled_from(FORMULAS)
    return constants | st.integers(0, len(tables) - 1).map(tables.__getitem__)


@settled
@given(st.data(), frames(), frames(), verifiers)
def test_any_arguments(
    shared: Project, data: st.DataObject, parent: pd.DataFrame, other: pd.DataFrame, verifier: Any
) -> None:
    function = getattr(claims, data.draw(st.sampled_from(claims.__all__)))
    positional, named = [], {}
    for each in inspect.signature(function.__wrapped__, eval_str=True).parameters.values():
        value = values(each.annotation, [*parent.columns], [parent, other])
        if each.name in ("predicate", "outcome", "formulas"):
            value = st.sampled_from(FORMULAS)
        if each.kind is each.VAR_POSITIONAL:
            positional += data.draw(st.lists(value, max_size=3))
        elif each.kind is each.VAR_KEYWORD:
            named |= data.draw(st.dictionaries(st.sampled_from(["new", "a"]), value, max_size=2))
        elif each.default is each.empty or data.draw(st.booleans()):
            if each.kind is each.KEYWORD_ONLY:
                named[each.name] = data.draw(value)
            else:
                positional.append(data.draw(value))
    child = data.draw(st.sampled_from([parent, parent, other, parent.head(2)]))
    proven(shared, child, lambda: function(*positional, **named), parent, verifier)


# -- what pandas made -------------------------------------------------------------------------------

Made = tuple[Any, Callable[[], Claim]]

REFUSALS: Final = (TypeError, ValueError, AttributeError, ArithmeticError, NotImplementedError, Warning)
"""What pandas says where there is no such column."""


def changes(table: pd.DataFrame, a: Any, b: Any) -> dict[str, Callable[[], Made]]:
    """Columns of pandas, each with the claim that says the same."""
    by, x = table.groupby(a), table[b]
    return {
        "lag": lambda: (x.shift(1), lambda: claims.lag(b, into="new")),
        "lag within": lambda: (by[b].shift(1), lambda: claims.lag(b, into="new", within=a)),
        "rank": lambda: (x.rank(), lambda: claims.rank(b, into="new")),
        "rank within": lambda: (by[b].rank("first"), lambda: claims.rank(b, into="new", method="first", within=a)),
        "sum": lambda: (x.cumsum(), lambda: claims.running_sum(b, into="new")),
        "least": lambda: (x.cummin(), lambda: claims.running_min(b, into="new")),
        "greatest": lambda: (by[b].cummax(), lambda: claims.running_max(b, into="new", within=a)),
        "median": lambda: (by[b].transform("median"), lambda: claims.with_totals(a, new=(b, "median"))),
        "variance": lambda: (by[b].transform("var"), lambda: claims.with_totals(a, new=(b, "var"))),
        "absolute": lambda: (x.abs(), lambda: claims.absolute(b, into="new")),
        "ffill": lambda: (x.ffill(), lambda: claims.ffill(b, into="new")),
        "difference": lambda: (table[a] - x, lambda: claims.derive("new", col(a) - col(b))),
        "quotient": lambda: ((table[a] / x).round(2), lambda: claims.quotient(a, b, into="new", digits=2)),
        "larger": lambda: (
            x.where(x > table[a], table[a]),
            lambda: claims.choose("new", (col(b) > col(a), col(b)), otherwise=col(a)),
        ),
        "compared": lambda: (x >= table[a], lambda: claims.flag("new", col(b) >= col(a))),
        "month": lambda: (x.dt.month, lambda: claims.time_part(b, "month", into="new")),
        "read": lambda: (pd.to_datetime(x), lambda: claims.parsed(b, into="new")),
        "price": lambda: (x.str.strip("$").astype(float), lambda: claims.parsed(b, into="new")),
    }  # fmt: skip


@settled
@given(st.data(), frames(), verifiers)
def test_what_pandas_made(shared: Project, data: st.DataObject, parent: pd.DataFrame, verifier: Any) -> None:
    """Where one value is another one there is no proof."""
    assume(parent.columns.is_unique)
    a, b = (data.draw(st.sampled_from([*parent.columns])) for _ in range(2))
    try:
        found, claim = data.draw(st.sampled_from([*changes(parent, a, b).values()]))()
    except REFUSALS:
        assume(False)
    wrong = data.draw(st.integers(0, 3)) == 0
    if wrong:
        assume(len(found) and not isinstance(found.iloc[-1], list))
        other = found[found != found.iloc[-1]].dropna()
        assume(len(other) and found.notna().iloc[-1])
        found = found.where(found.index < len(found) - 1, other.iloc[0])
    holds = proven(shared, parent.assign(new=found), claim, parent, verifier)
    assert not (wrong and holds)
