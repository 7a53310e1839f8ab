"""Texts read as numbers, dates and times. Lists are short here, as the oracle looks at them in every cell."""

from __future__ import annotations

from typing import Any

import pandas as pd
import polars as pl
import pytest

from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.cells.packed import pack_scalar
from zkp_nb.proving import claims
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim

from ..forging import claimed, forged
from ..frames import Case, committed

RAW = pd.DataFrame(
    {
        "day": ["2020-01-05", "2020-01-07", None, "n/a"],
        "other": ["2020-01-06", "2020-01-07", "2020-01-05", "2020-01-05"],
        "price": ["$1,200", "$1,203", "$1,201", "$1,201"],
        "n": range(4),
    }
)
DAY = pd.to_datetime(RAW.day, errors="coerce")
DAYS = claims.parsed("day", low="2020-01-04", high="2020-01-09", into="when")
PRICES = claims.parsed("price", low=1199, high=1205)


def read(claim: Claim, raw: Any = RAW, **columns: Any) -> tuple[Case, BoundTable]:
    child = committed(raw.assign(**columns), "child", [committed(raw)], aligned=False)
    return Case(claim, child), child


def with_rule(case: Case, **changes: Any) -> list[str]:
    """What is refused where the statement has another rule."""
    return claimed(case, columns=(case.statement.columns[0].model_copy(update=changes),))  # type: ignore[attr-defined]


@pytest.mark.usefixtures("wide_limbs")
def test_dates() -> None:
    case, child = read(DAYS, when=DAY)
    assert case.sentence == (
        "`child` has the rows of `table` in the same order, with when = day read as a date, from 2020-01-04 to "
        "2020-01-09 and written like 2020-01-09, null for 'n/a'."
    )
    assert case.holds()
    assert case.sizes == [736]
    right = child.table.column("when").data[0].tolist()
    for row, other in ((0, right[1]), (1, right[1] + 1), (1, 0), (2, right[0]), (3, right[0])):
        assert forged(case, (child, "when", "value", row, other)), row
    assert forged(case, (child, "n", "value", 0, 7))


def test_numbers() -> None:
    case, child = read(PRICES, price=[1200, 1203, 1201, 1201])
    assert case.sentence.endswith(
        "with price read as a number, from 1199 to 1205 and written like '$1,205' for 1205."
    )
    assert case.holds()
    for row, other in ((0, 1201), (1, -1203), (3, 120100)):
        assert forged(case, (child, "price", "value", row, other)), row


def test_several_columns_and_what_is_found_out() -> None:
    case, _ = read(claims.parsed(), day=DAY, price=[1200, 1203, 1201, 1201])
    assert case.sentence.endswith(
        "with day read as a date, from 2020-01-01 to 2020-12-31 and written like 2020-12-31, null for 'n/a'; "
        "price read as a number, from 1200 to 1210 and written like '$1,210' for 1210."
    )
    assert max(case.sizes) <= 1024


def test_dates_of_polars_in_another_format() -> None:
    raw = pl.DataFrame({"day": ["05.03.2020", "03.05.2020"]})
    child = raw.with_columns(pl.col("day").str.to_date("%d.%m.%Y"))
    claim = claims.parsed("day", formats="%d.%m.%Y", low="2020-03-05", high="2020-05-03")
    case = Case(claim, committed(child, "child", [committed(raw)], aligned=False))
    assert case.holds()
    assert with_rule(case, formats=("%m.%d.%Y",))


def test_texts_that_mean_null() -> None:
    raw = pd.DataFrame({"x": ["?", "2.5", None, "1", " "]})
    case, child = read(claims.parsed("x", low=1, high=3), raw, x=[None, 2.5, None, 1, None])
    assert case.holds()
    assert case.sentence.endswith("from 1 to 3 and written like 3, null for ' ' or '?'.")
    # Neither is there a value where a text says nothing, nor a null where it says something.
    for row in (0, 2):
        assert forged(case, (child, "x", "null", row, False))
        assert forged(case, (child, "x", "null", row, False), (child, "x", "value", row, 10))
    assert forged(case, (child, "x", "null", 1, True), (child, "x", "value", 1, 0))
    assert forged(case, (child, "x", "null", 1, True))
    assert with_rule(case, missing=("?",))


def test_rare_texts_that_became_null_are_told_by_the_user_alone() -> None:
    raw = pd.DataFrame({"x": ["12", "call Ann", "7"]})
    with pytest.raises(StatementError, match="Few rows hold one") as caught:
        read(claims.parsed("x"), raw, x=[12, None, 7])
    assert "Ann" not in str(caught.value)
    told = read(claims.parsed("x", missing=["call Ann"]), raw, x=[12, None, 7])[0]
    assert "null for 'call Ann'" in told.sentence
    often = pd.DataFrame({"x": ["12", *["on request"] * 10]})
    assert "null for 'on request'" in read(claims.parsed("x"), often, x=[12, *[None] * 10])[0].sentence


def test_other_values_are_false() -> None:
    for wrong in ([1200, 1203, 1201, 1202], [1200, 1203, 1201, None], [1203, 1200, 1201, 1201]):
        with pytest.raises(StatementFalse, match="column 'price'"):
            read(claims.parsed("price", formats="${:,}", missing=()), price=wrong)
    with pytest.raises(StatementFalse, match="1 value of column 'price'"):
        read(claims.parsed("price", high=1202), price=[1200, 1203, 1201, 1201])


def test_what_cannot_be_read() -> None:
    with pytest.raises(StatementError, match="not a string column"):
        read(claims.parsed("n", into="m"), m=range(4))
    with pytest.raises(StatementError, match="No text of"):
        read(claims.parsed())
    with pytest.raises(StatementError, match="More than 16,384 texts"):
        read(claims.parsed("x"), pd.DataFrame({"x": ["1234.56", "7.00"]}), x=[1234.56, 7])
    with pytest.raises(StatementError, match="exactly one column"):
        claims.parsed("a", "b", formats="{}")


# -- cheating ---------------------------------------------------------------------------------------


def test_every_cell_of_a_packed_string_is_looked_up() -> None:
    raw = committed(pd.DataFrame({"s": ["7", "", None]}), widths={"s": 62})
    child = committed(pd.DataFrame({"s": pd.array([7, None, None])}), "child", [raw], aligned=False)
    case = Case(claims.parsed("s", formats="{}", low=5, high=9, missing=["", "x" * 63]), child)
    assert case.holds()
    head, word = pack_scalar(b"7", 1)
    for edit in (("head", 0, head + 1), ("word0", 0, word + 256**2), ("word1", 0, 1), ("null", 0, 1)):
        assert forged(case, (raw, "s", *edit)), edit
    for edit in (("value", 0, 8), ("null", 1, 0), ("null", 2, 0)):
        assert forged(case, (child, "s", *edit)), edit
    with pytest.raises(StatementError, match="whether its strings are packed"):
        claimed(case, packed=False)


def test_the_list_is_that_of_the_rule() -> None:
    """A prover lists that a text means something else, too, in place of a pair that nobody needs; or alone."""
    case, child = read(PRICES, price=[1200, 1203, 1201, 1201])
    wanted, spare = 1 + 1201 - 1199, 1 + 1205 - 1199

    def listed(aux: dict[str, list[int]], row: int) -> None:
        aux["head/0"][row], aux["tail/0"][row] = aux["head/0"][wanted], aux["tail/0"][wanted]
        aux["value/0"][row] = 1299
        aux["occurrences/0"][wanted] -= 1
        aux["occurrences/0"][row] += 1

    for row in (wanted, spare):
        found = case.cheated(lambda aux, row=row: listed(aux, row))  # type: ignore[misc]
        assert found
        assert all(each.startswith("sum") for each in found)
    assert forged(case, (child, "price", "value", 3, 1299))


def test_no_pair_is_counted_that_is_not_there() -> None:
    case, _ = read(PRICES, price=[1200, 1203, 1201, 1201])

    def counted(aux: dict[str, list[int]]) -> None:
        aux["occurrences/0"][2] -= 1
        aux["occurrences/0"][3] += 1

    assert case.cheated(counted)


def test_it_is_the_text_of_that_column() -> None:
    case, _ = read(DAYS, when=DAY)
    assert with_rule(case, column="other")
