"""Which texts formats have, and which formats texts are written in."""

from __future__ import annotations

from datetime import date, datetime
from fractions import Fraction

import pytest

from zkp_nb.circuits.expressions.formats import MAX_LISTED, Rule, listing, read_format
from zkp_nb.errors import StatementError
from zkp_nb.proving.statements.columns.format_inference import Value, bounds_of, formats_of
from zkp_nb.table import ColumnType

CENTS, TIMES, DATES = ColumnType.decimal(2), ColumnType("timestamp", unit="us"), ColumnType("date")


def often(text: str) -> int:
    """How many rows hold it."""
    return 10


@pytest.mark.parametrize("text", ["{}", "{:,}", "{:.2f}", "{:,.2f}", "{:03}", "$ {:.1f} a month"])
def test_numbers_are_written_as_python_does(text: str) -> None:
    for cell in (-123456, -5, 0, 7, 12, 1234, 99999900):
        whole = cell // 100 * 100
        number = whole // 100 if text in ("{}", "{:,}", "{:03}") else whole / 100
        assert read_format(text).example(Fraction(whole, 100))[0] == text.format(number)


@pytest.mark.parametrize("text", ["%Y-%m-%d", "%d/%m/%y", "%d %B %Y", "%b %d, %Y", "%Y%m%d %H:00"])
def test_dates_are_written_as_strftime_does(text: str) -> None:
    written = Rule((text,), "2023-12-30", "2024-03-01").cells_by_text(TIMES)
    assert written
    for each, cell in written.items():
        assert cell is not None
        moment = datetime(1970, 1, 1) + (datetime.fromtimestamp(1) - datetime.fromtimestamp(0)) * (
            cell // 10**6
        )
        assert moment.strftime(text) == each
    assert len(written) == 63 * (24 if "%H" in text else 1)


def test_what_a_column_cannot_hold_is_not_among_the_texts() -> None:
    rule = Rule(("{:.2f}",), 0, 2)
    assert rule.cells_by_text(ColumnType.integer()) == {"0.00": 0, "1.00": 1, "2.00": 2}
    assert len(rule.cells_by_text(CENTS)) == 201
    assert Rule(("{}",), 0, 1).cells_by_text(ColumnType.decimal(1))["0.3"] == 3
    assert Rule(("{}",), 120, 130).cells_by_text(ColumnType.integer(8)).popitem() == ("127", 127)


def test_months_and_years_are_their_first_days() -> None:
    months = Rule(("%b-%Y",), "2020-01-01", "2021-12-31").cells_by_text(DATES)
    assert len(months) == 24
    assert months["Feb-2020"] == (date(2020, 2, 1) - date(1970, 1, 1)).days
    assert [*Rule(("%Y",), "2020-01-01", "2021-12-31").cells_by_text(DATES)] == ["2020", "2021"]


@pytest.mark.parametrize(
    ("format_", "low", "high", "example"),
    [
        # Day and month can be told apart, whichever bounds a prover picks.
        ("%d.%m.%Y", "2024-01-01", "2024-12-12", ("11.12.2024", "2024-12-11")),
        ("%m.%d.%Y", "2024-01-01", "2024-12-12", ("12.11.2024", "2024-12-11")),
        ("%d/%m/%y", "2012-12-01", "2012-12-31", ("31/12/12", "2012-12-31")),
        # What looks like a day, half an hour or a digit is none.
        ("%Y-%m-15", "2024-01-01", "2024-12-31", ("2024-12-15", "2024-12-01")),
        ("%Y-%m-%d %H:30", "2024-01-01", "2024-12-31", ("2024-12-31 23:30", "2024-12-31 23:00")),
        ("{:.0f}.5", 0, 9.5, ("9.5", "9")),
        ("{:.}", -1234567, 5, ("-1.234.567", "-1234567")),
    ],
)
def test_an_example_shows_how_texts_are_read(
    format_: str, low: object, high: object, example: tuple[str, str]
) -> None:
    assert Rule((format_,), low, high).examples() == [example]  # type: ignore[arg-type]


def test_a_text_has_one_meaning() -> None:
    with pytest.raises(StatementError, match="is ambiguous"):  # though one byte cannot hold 300
        Rule(("{}", "30{}"), 0, 300).cells_by_text(ColumnType.integer(8))
    assert len(Rule(("{}", "{:,}"), 999, 1001).cells_by_text(CENTS)) == 201 + 101
    for rule in (
        Rule(("%d/%m/%Y", "%m/%d/%Y"), "2020-01-01", "2020-12-31"),
        Rule(("%b %y",), "1950-01-01", "2060-12-31"),
        Rule(("%Y",), "2020-01-01", "2020-12-31", missing=("2020",)),
    ):
        with pytest.raises(StatementError, match="is ambiguous"):
            rule.cells_by_text(DATES)


def test_lists_have_a_limit() -> None:
    assert len(listing(Rule(("{}",), 1, MAX_LISTED), ColumnType.integer()).rows) == MAX_LISTED + 1
    # Also where the column holds none of them, or hardly any.
    for rule, type_ in (
        (Rule(("{}",), 0, MAX_LISTED), ColumnType.integer()),
        (Rule(("{}",), "-" + "9" * 100, 0), ColumnType.integer(8)),
        (Rule(("%Y-%m-%d",), "0001-01-01", "9999-12-31"), DATES),
    ):
        with pytest.raises(StatementError, match="More than 16,384 texts"):
            rule.cells_by_text(type_)


NO_FORMATS = (
    *("", "x", "{", "{}{}", "{0}", "{:d}", "{:,,2f}", "{:.f}", "{x}", "{:05.1f}"),
    *("%d.%m", "%Y-%d", "%H %Y", "%Y %y", "%Y %q", "%Y%"),
)


@pytest.mark.parametrize("text", NO_FORMATS)
def test_what_is_no_format(text: str) -> None:
    with pytest.raises(StatementError, match="There is no format"):
        read_format(text)


def test_rules_fit_their_columns() -> None:
    for rule, type_, why in (
        (Rule(("{}",), 0, 1), DATES, "read as numbers is not"),
        (Rule(("%Y",), "2020-01-01", "2021-01-01"), CENTS, "read as dates is not"),
        (Rule(("%Y%m%d%H",), "2020-01-01", "2020-01-01"), DATES, "format has hours"),
        (Rule(("%Y", "{}"), 1, 2), CENTS, "formats are mixed"),
        (Rule(("{}",), 2, 1), CENTS, "wrong order"),
        (Rule(("{}",), "x", 1), CENTS, "not written as"),
        (Rule(("{}",), 0, 1), ColumnType("text"), "is not text"),
        (Rule(("{}",), 0, 1), ColumnType.integer(64, signed=False), "read as numbers is not"),
        (Rule(("{}",), 0, 1), ColumnType.decimal(2, 128), "read as numbers is not"),
    ):
        with pytest.raises(StatementError, match=why):
            rule.cells_by_text(type_)


@pytest.mark.parametrize(
    ("meanings", "formats"),
    [
        ({"$1,200.00": "1200", "$85.50": "85.5"}, ("${:,.2f}",)),
        ({"12": "12", "12.5": "12.5"}, ("{}",)),
        ({"5.0": "5", "12.25": "12.25"}, ("{:.1f}", "{}")),
        ({"36 months": "36", " 60 months": "60"}, ("{} months", " {} months")),
        ({"05": "5", "10": "10"}, ("{:02}",)),
        ({"1.234,50 €": "1234.5"}, ("{:.,2f} €",)),
        ({"1.200": "1200", "85": "85"}, ("{:.}",)),
        ({"2 of 5": "2", "3 of 5": "3"}, ("{} of 5",)),
    ],
)
def test_formats_of_numbers_are_found(meanings: dict[str, str], formats: tuple[str, ...]) -> None:
    assert formats_of({text: Fraction(value) for text, value in meanings.items()}, often) == formats


OF_DATES = (
    *("%Y-%m-%d", "%d/%m/%Y", "%-m/%-d/%Y", "%-d.%-m.%y", "%b-%Y", "%Y%m%d", "%d-%^b-%y", "%B %-d, %Y"),
    *("%Y-%m-%d 00:00:00", "%Y-%m-%dT%H:00:00Z"),
)


@pytest.mark.parametrize("formats", OF_DATES)
def test_formats_of_dates_are_found(formats: str) -> None:
    read, hours = read_format(formats), "%H" in formats
    moments = [datetime(2021, 5, 5), datetime(2024, 12, 31, 13 * hours), datetime(2022, 6, 1, 7 * hours)]
    if "%b" in formats and "%d" not in formats:
        moments = [each.replace(day=1) for each in moments]
    meanings: dict[str, Value] = {read.example(each.date(), each.hour)[0]: each for each in moments}  # type: ignore[call-arg, arg-type]
    assert formats_of(meanings, often) == (formats,)


def test_texts_in_no_format_are_not_guessed() -> None:
    for text, value in (
        ("twelve", Fraction(12)),
        ("5", Fraction(6)),
        ("2020-01-05 12:35", datetime(2020, 1, 5, 12, 35)),
    ):
        with pytest.raises(StatementError, match="in no format that is known"):
            formats_of({text: value}, often)


def test_what_few_rows_have_is_not_told() -> None:
    for text in ("17 for Ann", "17/25", "Ann 17"):
        with pytest.raises(StatementError, match="few rows have") as caught:
            formats_of({text: Fraction(17)}, lambda text: 9)
        assert "17" not in str(caught.value)
        assert len(formats_of({text: Fraction(17)}, often)) == 1
    assert formats_of({"€ 17 *": Fraction(17)}, lambda text: 1) == ("€ {} *",)


@pytest.mark.parametrize(
    ("values", "bounds"),
    [
        (("36", "60"), ("0", "100")),
        (("5.42", "24.59"), ("0.00", "30.00")),
        (("1990", "2020"), ("1900", "2100")),
        (("500100", "509900"), ("500000", "510000")),
        (("-5", "100"), ("-10", "100")),
        (("0", "0"), ("0", "0")),
    ],
)
def test_bounds_tell_little(values: tuple[str, str], bounds: tuple[str, str]) -> None:
    digits = max(len(each.partition(".")[2]) for each in values)
    low, high = bounds_of(*map(Fraction, values), digits)
    assert (str(low), str(high)) == bounds


def test_bounds_of_dates_are_whole_years() -> None:
    assert bounds_of(date(2020, 3, 1), datetime(2021, 5, 5, 3), 0) == (date(2020, 1, 1), date(2021, 12, 31))
