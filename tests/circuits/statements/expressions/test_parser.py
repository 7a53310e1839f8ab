"""Predicates and formulas from text."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from zkp_nb.circuits.arguments import col
from zkp_nb.circuits.expressions.formula import Predicate, formula_text, predicate_text
from zkp_nb.errors import StatementError
from zkp_nb.proving.statements.expressions.parser import read_formula, read_predicate

SAME = [
    ("age >= 18", col("age") >= 18),
    ("18 <= age", col("age") >= 18),
    ("18 <= age < 65", (col("age") >= 18) & (col("age") < 65)),
    ("(age >= 18) & (age < 65)", (col("age") >= 18) & (col("age") < 65)),
    ("a == 1 or b == -2.5 or c != 'x'", (col("a") == 1) | (col("b") == -2.5) | (col("c") != "x")),
    ("not a > 1", ~(col("a") > 1)),
    ("~(a > 1)", ~(col("a") > 1)),
    ("state in ('CA', 'NY')", col("state").isin(["CA", "NY"])),
    ("state.isin(['CA', 'NY'])", col("state").isin(["CA", "NY"])),
    ("age.between(1, 2)", col("age").between(1, 2)),
    ("x is null", col("x").is_null()),
    ("x is not None", col("x").not_null()),
    ("x.isna()", col("x").isna()),
    ("x.notna()", col("x").notna()),
    ("member", col("member") == True),  # noqa: E712
    ("not member", ~(col("member") == True)),  # noqa: E712
    ("`odd name` > 1 and `a b` is null", (col("odd name") > 1) & col("a b").is_null()),
    ("run == '`ls`' and `it's` > 1", (col("run") == "`ls`") & (col("it's") > 1)),
    ("run == '\\'`ls`'  # isn't it\n", col("run") == "'`ls`"),
    ("µg > 1 and μg > 2", (col("\N{MICRO SIGN}g") > 1) & (col("\N{GREEK SMALL LETTER MU}g") > 2)),
    ("ø0ø > 1 and `a b` > 2 and e\u0301 > 3", (col("ø0ø") > 1) & (col("a b") > 2) & (col("e\u0301") > 3)),
    ("x not in [1]", ~col("x").isin([1]) & col("x").not_null()),
]


@pytest.mark.parametrize(("text", "predicate"), SAME, ids=[text for text, _ in SAME])
def test_text_and_python_mean_the_same(text: str, predicate: Predicate) -> None:
    assert read_predicate(text) == predicate
    written = predicate_text(predicate)
    assert (
        read_predicate(written) == predicate or "\\u" in written
    )  # escapes of letters that could deceive people


@pytest.mark.parametrize(
    "text",
    [
        "",
        "age >=",
        "18",
        "age > 'x' + other",
        "(age > 1) + 1 > 2",
        "f(age)",
        "age.mean() > 2",
        "__import__('os').system('true')",
        "age is 5",
        "age in []",
        "age in other",
        "age > None",
        "lambda: 1",
        "age > 1 if x else y",
        "(" * 5000,
        "not " * 5000 + "x",
        "x" * 20_000,
        "[x for x in y]",
        "age := 5",
    ],
)
def test_what_is_no_predicate_gets_a_sentence(text: str) -> None:
    with pytest.raises(StatementError):
        read_predicate(text)


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("price > 50 & qty > 2", "Write and instead, or put each comparison in parentheses."),
        ("price > 50 | qty > 2", "Write or instead"),
        ("when.dt.month == 3", "'when.dt.month' is not understood here."),
    ],
)
def test_what_is_not_understood_is_named(text: str, said: str) -> None:
    with pytest.raises(StatementError) as caught:
        read_predicate(text)
    assert said in str(caught.value)


@pytest.mark.parametrize(
    ("text", "written"),
    [
        ("a*b", "a * b"),
        ("a - (b - c)", "a - (b - c)"),
        ("(a - b) - c", "a - b - c"),
        ("(a + b) * c", "(a + b) * c"),
        ("-a", "0 - a"),
        ("-1.5 * `odd name`", "-1.5 * `odd name`"),
    ],
)
def test_formulas(text: str, written: str) -> None:
    formula = read_formula(text)
    assert formula_text(formula) == written
    assert read_formula(written) == formula


@pytest.mark.parametrize("text", ["a / b", "a ** 2", "a > 1", "sum(a)", "'x' + a", "", "True + a"])
def test_what_is_no_formula_gets_a_sentence(text: str) -> None:
    with pytest.raises(StatementError):
        read_formula(text)


@pytest.mark.parametrize(
    ("made", "text"),
    [
        (lambda: col("a") / col("b") > 2, "a / b > 2"),
        (lambda: 1 / col("a") > 2, "1 / a > 2"),
        (lambda: col("a") % 2 == 0, "a % 2 == 0"),
        (lambda: (col("a") + 1) // 10 == 3, "(a + 1) // 10 == 3"),
        (lambda: col("a") ** 2 > 4, "a ** 2 > 4"),
        (lambda: abs(col("a")) > 2, "abs(a) > 2"),
    ],
)
def test_what_formulas_cannot_say_is_refused_alike(made: Callable[[], object], text: str) -> None:
    with pytest.raises(StatementError) as python:
        made()
    with pytest.raises(StatementError) as written:
        read_predicate(text)
    assert str(python.value) == str(written.value)


def test_python_expressions_refuse_what_a_predicate_cannot_say() -> None:
    with pytest.raises(StatementError, match="neither true nor false"):
        bool(col("a") > 1)
    with pytest.raises(StatementError, match="a \\+ 1` is not a column"):
        (col("a") + 1).isin([2])
    with pytest.raises(StatementError, match="is not a column"):
        (col("a") - col("b")).is_null()
    with pytest.raises(StatementError, match="`col` takes text as `name`, and was given a number"):
        col(0)  # type: ignore[arg-type]
