"""Every transducer against Python, and its table against the claim that no other run gives another result."""

from __future__ import annotations

import re
from datetime import datetime, timedelta
from decimal import Decimal
from itertools import product

import duckdb
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.circuits.statements.plans.strings.transducers_helpers import all_runs, compiled, results
from zkp_nb.formats.plan.expressions import Unsupported

pytestmark = pytest.mark.slow("circuits")

TEXTS = st.lists(st.text("abA ,\0\n1é€😀Я", max_size=9), min_size=8, max_size=20)


def part(separator, number):
    def expected(text):
        parts = text.split(separator)
        return parts[number - (number > 0)] if abs(number) <= len(parts) else None

    return expected


def as_python(pattern):
    return re.compile(pattern.replace("$", r"\Z"), re.ASCII)


PATTERNS = [
    "a", "^a|b$", "a+b?", "(a|ab)(,|b,)?", "(a*?)b", r"\b(\w+)\b", r"\B(a)", r"([^a,]{2,3})", "(.)(.)$", "(?s)a(.+)",
    r"(\d|\s)\D", "([é-€]+)", r"(?:(a)|b)\x2c?", "(?i)(a[B-C]?)", r"([]\-a]+?),", r"(\W{2})", "^()$",
]  # fmt: skip
TESTS = [
    ("like", ("%a_",), re.compile("(?s).*a.").fullmatch),
    ("like", ("_%é%\0%",), re.compile("(?s)..*é.*\0.*").fullmatch),
    ("like", ("",), lambda text: not text),
    ("like", ("a,%", "a"), lambda text: text.startswith(",")),
    ("ilike", ("%A%я",), lambda text: re.fullmatch("(?s).*a.*я", text.lower())),
    ("ilike", ("%É%",), lambda text: "é" in text),
    ("starts_with", ("a",), lambda text: text.startswith("a")),
    ("ends_with", ("😀",), lambda text: text.endswith("😀")),
    ("contains", ("aa",), lambda text: "aa" in text),
    ("contains", ("",), lambda _: True),
    *(("regexp_matches", (each,), as_python(each).search) for each in PATTERNS),
    *(("regexp_full_match", (each,), as_python(each).fullmatch) for each in (".*a.*", "[^a]*", "(?:a|é)*.?")),
]
REWRITES = [
    ("lower", (), str.lower),
    ("upper", (), str.upper),
    ("title", (), str.title),
    ("trim", (), lambda text: text.strip(" ")),
    ("trim", ("aé\0",), lambda text: text.strip("aé\0")),
    ("ltrim", ("a€",), lambda text: text.lstrip("a€")),
    ("rtrim", ("a€",), lambda text: text.rstrip("a€")),
    ("trim", ("",), str),
    ("replace", ("a", "é€"), lambda text: text.replace("a", "é€")),
    ("replace", ("aa", ""), lambda text: text.replace("aa", "")),
    ("regexp_replace", (r"\s+|,", "_"), lambda text: as_python(r"\s+|,").sub("_", text)),
    ("regexp_replace", (r"^\s*|a*?b?", ""), lambda text: as_python(r"^\s*|a*?b?").sub("", text)),
    ("regexp_replace", (r"a(\w+)", r"<\1>"), lambda text: as_python(r"a(\w+)").sub(r"<\1>", text)),
    ("regexp_replace", (".{1,2}$", ""), lambda text: as_python(".{1,2}$").sub("", text)),
    ("regexp_extract", ("a.",), lambda text: (found := re.search("a.", text)) and found[0]),
    *(
        (
            "regexp_extract",
            (each, 1),
            lambda text, it=each: (found := as_python(it).search(text)) and found[1],
        )
        for each in PATTERNS[3:]
    ),
    *(("split_part", each, part(*each)) for each in [(",", 1), (",", 2), ("aa", 2), (",", -1), ("é", -2)]),
    ("substring", (2, 3), lambda text: text[1:4]),
    ("substring", (3,), lambda text: text[2:]),
    ("substring", (-2,), lambda text: text[-2:]),
    ("substring", (-5, 3), lambda text: text[-5:-2]),
]


def each_of(cases):
    return pytest.mark.parametrize(
        ("name", "args", "expected"), cases, ids=[f"{it[0]}{it[1]}" for it in cases]
    )


@each_of(TESTS)
@settings(max_examples=10)
@given(texts=TEXTS)
def test_a_test(name, args, expected, texts):
    assert [bit for _, (bit,) in results(name, args, texts)] == [int(bool(expected(each))) for each in texts]


@each_of(REWRITES)
@settings(max_examples=10)
@given(texts=TEXTS)
def test_a_rewrite(name, args, expected, texts):
    found = [text if all(bits) else None for text, bits in results(name, args, texts)]
    assert found == [*map(expected, texts)]


@settings(max_examples=20)
@given(st.lists(st.text(max_size=9), min_size=1))
def test_length_counts_characters(texts):
    assert [count for _, (count,) in results("length", (), texts)] == [*map(len, texts)]


def test_substring_is_that_of_duckdb():
    texts, cases = ["", "é", "ab€", "a😀cde"], [(a, b) for a in (-6, -2, 0, 1, 4) for b in (-3, 0, 2)]
    calls = ", ".join(f"substring(s, {start}, {size})" for start, size in cases)
    with duckdb.connect(config={"threads": 1}) as connection:
        rows = connection.execute(f"SELECT {calls} FROM unnest(?) t(s)", [texts]).fetchall()
    assert [tuple(text for text, _ in results("substring", each, texts)) for each in cases] == [
        *zip(*rows, strict=True)
    ]


@pytest.mark.parametrize("name", ["lower", "upper"])
def test_a_character_is_mapped_as_in_python_or_refused(name):
    transducer = compiled(name)[0]
    codes = [*range(0x600), *range(0x600, 0xD800, 7), *range(0xE000, 0x20000, 11)]
    refused = {each for each in map(chr, codes) if not all_runs(name, (), each)}
    mapped = [each for each in map(chr, codes) if each not in refused]
    assert [text for text, _ in results(name, (), mapped)] == [getattr(each, name)() for each in mapped]
    assert refused.isdisjoint("aZéÉłŁωЖ\0")
    assert refused >= {*("İΣǅ" if name == "lower" else "ßſǅ")}
    assert transducer.run([b"a", "aǅ".encode()]) is None


def test_every_character_begins_continues_or_ends_a_word_as_in_python():
    codes = [
        *range(0x180),
        *range(0x386, 0x460, 3),
        *range(0x2070, 0x20B0),
        *range(0x1F128, 0x1F190, 7),
        0x1C5,
        0x3A3,
    ]
    texts = [text for each in map(chr, codes) for text in (f"{each}A", f"a{each}A")]
    refused = {each for each in texts if not all_runs("title", (), each)}
    mapped = [each for each in texts if each not in refused]
    assert [text for text, _ in results("title", (), mapped)] == [each.title() for each in mapped]
    assert refused.isdisjoint(["ΣA", "aßA", "éA", "a'A", "aĸA", "a€A"])
    assert refused >= {"aΣA", "ßA", "aªA", "aⁿA", "ǅA"}


@settings(max_examples=30)
@given(st.lists(st.text("0019.-+ x", max_size=6), min_size=20, max_size=40))
def test_numbers(texts):
    texts = [*texts, "9" * 18 + "." + "9" * 8 + "000", "0" * 30 + "1"]
    for text, (_, (read, negative, whole, fraction)) in zip(
        texts, results("number", (8,), texts), strict=True
    ):
        try:
            expected = Decimal(text)
        except ArithmeticError:
            assert not read
        else:
            assert (read, (1 - 2 * negative) * (whole + Decimal(fraction) / 10**8)) == (1, expected)


@pytest.mark.parametrize("text", ["1e5", "-inf", " Infinity", "1" * 19, "0.123456789"])
def test_other_numbers_are_neither_read_nor_null(text):
    assert all_runs("number", (8,), text) == []


def test_an_integer_has_one_string():
    assert [registers[1:] for _, registers in results("integer", (), ["0", "-10", "9" * 18])] == [
        (0, 0),
        (1, 10),
        (0, 10**18 - 1),
    ]
    assert not any(all_runs("integer", (), each) for each in ("", "-0", "01", "+1", "1 ", "1" * 19))


@pytest.mark.parametrize(
    ("name", "args", "spell"),
    [
        ("fixed_point", (0, ","), "{:,.0f}".format),
        ("fixed_point", (2, ""), "{:.2f}".format),
        ("shortest", (0,), lambda number: str(float(number))),
        ("shortest", (5,), lambda number: str(float(number))),
    ],
)
def test_a_number_has_one_string(name, args, spell):
    """Among all short strings, and some long ones."""
    short = ("".join(each) for size in range(6) for each in product("-01.,", repeat=size))
    texts = [
        *short,
        "0.00001",
        "0.0001",
        "-0.00012",
        "1.10",
        "-1,000,001",
        "1,0000",
        "1000,000",
        "1" * 16 + ".0",
    ]
    step = Decimal(10) ** -args[0]
    for text in texts:
        try:
            number = Decimal(text.replace(",", "")) + 0
        except ArithmeticError:
            number = None
        is_printed = (
            number is not None and not number % step and abs(number) < 10**15 and spell(number) == text
        )
        runs = [
            (1 - 2 * minus) * (whole + part * step)
            for _, (_, minus, whole, part) in all_runs(name, args, text)
        ]
        assert runs == [number] * is_printed, text


@pytest.mark.parametrize("form", ["%Y-%m-%d %H:%M:%S.%f", "%a, %d %b %y %I%p", "%B %d%%", "%Y%m%d"])
@settings(max_examples=20)
@given(
    moment=st.datetimes(datetime(1000, 1, 1)),
    cut=st.integers(0, 25),
    put=st.sampled_from(["", "1", "9", " "]),
)
def test_times(form, moment, cut, put):
    text = moment.strftime(form)
    texts = [text, text.upper(), text[:cut] + put + text[cut + 1 :]]
    # Python refuses a day without a year, for which its default was 1900.
    added_year, added_form = ("", "") if "%y" in form.lower() else ("|1900", "|%Y")
    for each, (_, (read, year, day, spare, _, micros)) in zip(
        texts, results("time", (form,), texts), strict=True
    ):
        try:
            expected = datetime.strptime(each + added_year, form + added_form)
        except ValueError:
            assert not read or spare < 0 or not year
            continue
        if read and spare >= 0:
            assert expected == (datetime(2001, 1, 1) + timedelta(day, microseconds=micros)).replace(year)
        else:  # Python also takes a blank for a leading zero, and the seconds 60 and 61.
            assert (expected.month, expected.day) == (2, 29) or each == texts[2]


@pytest.mark.parametrize(
    ("name", "args", "message"),
    [
        *(("regexp_matches", (each,), "regular expression has") for each in (
            "(", ")", "[a", "a**", "*", r"(a)\1", "(?=a)", "a(?i)", "(a*)*", "a{3,2}", "[z-a]", "[[:alpha:]]", r"\pL",
            "(" * 30 + ")" * 30, "a{,2}", "\\",
        )),
        ("regexp_matches", ("(?:a{9999}){9999}",), "larger automaton"),
        ("regexp_matches", ("^[ab]{25}a",), "larger automaton"),
        ("regexp_matches", ("(?i)ǅ",), "case is not known"),
        ("regexp_extract", ("(a)+", 1), "repetition of the extracted group"),
        ("regexp_extract", ("(a)", 2), "lacks the group"),
        ("regexp_replace", ("a*", "x"), "empty string"),
        ("regexp_replace", ("(a)(b)", r"\2\1"), "one group"),
        ("like", ("a!", "!"), "escape"),
        ("split_part", ("--", -1), "overlap"),
        ("substring", (10**30,), "larger automaton"),
        ("time", ("%Y %z",), "unknown directive"),
        ("time", ("%d %d",), "twice"),
        ("fixed_point", (19, ""), "0 to 18 places"),
        ("fixed_point", (2, "1"), "between its thousands"),
    ],
)  # fmt: skip
def test_what_is_not_supported_is_refused(name, args, message):
    with pytest.raises(Unsupported, match=message):
        compiled(name, *args)
