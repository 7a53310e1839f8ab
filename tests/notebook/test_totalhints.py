"""What code says about totals, and that it decides between those that the data allow."""

from __future__ import annotations

from dataclasses import replace
from decimal import Decimal
from typing import TYPE_CHECKING

import pandas as pd
import polars as pl
import pytest

from zkp_nb.notebook.code.hints import Hint, read_history
from zkp_nb.notebook.tracking import current
from zkp_nb.statements.groups.aggregates import Function
from zkp_nb.statements.inference.totals import Total

if TYPE_CHECKING:
    from tests.notebook.conftest import Notebook


def _groups(*totals: tuple[Function, str, str]) -> Hint:
    return Hint("groups", "", "", (("k",), tuple(Total(*each) for each in totals)))


X = Hint("totals", "", "", (Total("sum", "x", "x"),))
D = pd.DataFrame({"k": [1, 2], "x": [1, 2]})
VARIABLES = {"d": D, "pd": pd, "pl": pl, "g": D.groupby("k")}


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("t = d.groupby('k').x.max().reset_index()", [("max", "x")]),
        ("t = d.groupby('k')['x'].agg(['count', 'sum'])", [("count", "x"), ("sum", "x")]),
        ("t = g[['x']].sum()", [Total("sum")]),
        ("t = d.groupby('k').size().to_frame('n')", [Total("size")]),
        ("t = d['k'].value_counts().reset_index()", [Total("size")]),
        ("t = d.groupby('k').agg('min')", [Total("min")]),
        (
            "t = d.groupby('k').agg({'x': 'min', 'y': ['sum', max]})",
            [("min", "x"), ("sum", "y"), ("max", "y")],
        ),
        (
            "t = d.groupby('k').agg(n=('x', 'size'), m=('x', 'mean'))",
            [("size", "x", "n"), ("mean", "x", "m")],
        ),
        ("t = d.groupby('k').agg(m=pd.NamedAgg(column='x', aggfunc='max'))", [("max", "x", "m")]),
        ("t = d.group_by('k').agg(pl.col('x').max().alias('m'), pl.len())", [("max", "x", "m"), ("size",)]),
        ("t = d.group_by('k').agg(m=pl.sum('x'))", [("sum", "x", "m")]),
        ("t = d.group_by('k').agg(pl.col('x').median())", [("median", "x")]),
        ("t = d.groupby('k').x.median()", [("median", "x")]),
        (
            "t = d.pivot_table(index='k', columns='x', values='y', aggfunc='sum', fill_value=0)",
            [Total("sum", "y", across=True)],
        ),
        ("t = pd.pivot_table(d, 'y', 'k', aggfunc='max')", [Total("max", "y")]),
        ("t = d.pivot(index='k', columns='x', values='y')", [Total("sum", "y", across=True)]),
        ("t = pd.crosstab(d.k, d.x)", [Total("size", across=True)]),
        ("t = d.groupby('k').agg(lambda part: part.sum())", [Total("sum")]),
        ("t = d.groupby('k').x.apply(lambda part: part.mean().round(2))", [Total("mean", "x")]),
        (
            "t = d.groupby('k').apply(lambda g: pd.Series({'n': len(g), 'm': g.x.max()}))",
            [Total("size", "", "n"), Total("max", "x", "m")],
        ),
        # What no statement knows. The data are not asked then, which allow others by chance.
        ("t = d.groupby('k').agg(m=('x', 'skew'))", []),
        ("t = d.groupby('k').agg(m=('x', 'skew'), n=('x', 'size'))", []),
        ("t = d.groupby('k').apply(lambda part: other.x.sum())", []),
        ("t = d.groupby('k').x.skew()", []),
        ("t = d.pivot_table(index='k', columns='x', values='y', aggfunc='skew')", []),
        ("t = d.x.skew()", None),
    ],
)
def test_totals_are_read_from_every_spelling(code: str, expected: list[tuple[str, ...]] | None) -> None:
    hints = [] if expected is None else [Hint("totals", "", "", tuple(Total(*each) for each in expected))]  # type: ignore[arg-type]
    assert read_history("t", [code], VARIABLES) == hints


@pytest.mark.parametrize(
    "code",
    [
        "t = d.pivot_table(index='k', columns='x', values='y', aggfunc='sum')",
        "t = d.pivot_table('y', 'k', 'x', 'sum')",
        "t = d.groupby(['k', 'x']).y.sum().unstack()",
    ],
)
def test_cells_of_a_pivot_table_may_be_null(code: str) -> None:
    """Then they are those of groups, made wide."""
    groups = Hint("groups", "", "", (("k", "x"), (Total("sum", "y", "y"),)))
    assert read_history("t", [code], VARIABLES) == [
        Hint("totals", "", "", (Total("sum", "y", across=True),)),
        groups,
    ]


@pytest.mark.parametrize(
    ("table", "keys", "totals"),
    [
        ("d.groupby('k', as_index=False).x.mean().rename(columns={'x': 'm'})", "k", [("mean", "x", "m")]),
        ("d.groupby('k')['x'].sum().reset_index(name='t').round(2)", "k", [("sum", "x", "t")]),
        ("d.groupby(['k', 'y'])[['x', 'z']].max()", "ky", [("max", "x", "x"), ("max", "z", "z")]),
        ("d.groupby(by='k').x.agg(['min', 'max'])", "k", [("min", "x", "min"), ("max", "x", "max")]),
        ("d.groupby('k').agg(n=('x', 'size'))", "k", [("size", "", "n")]),
        ("d.groupby('k').size().to_frame('n')", "k", [("size", "", "n")]),
        ("d.k.value_counts().reset_index()", "k", [("size", "", "count")]),
        ("d.group_by('k').agg(pl.col('x').max().alias('m'))", "k", [("max", "x", "m")]),
        ("d.groupby('k').sum()", "", []),
        ("d.groupby('k').x.median()", "k", [("median", "x", "x")]),
        ("d.groupby('k').x.skew()", "", []),
        ("d.groupby('k').x.sum().reset_index().rename(columns={'k': 'id'})", "", []),
        ("d.groupby(d.k).x.sum()", "k", [("sum", "x", "x")]),
    ],
)
def test_a_table_of_groups_that_nothing_holds_is_read_with_its_keys(
    table: str, keys: str, totals: list[tuple[str, ...]]
) -> None:
    groups = Hint("groups", "", "", (tuple(keys), tuple(Total(*each) for each in totals)))  # type: ignore[arg-type]
    expected = (groups,) if totals else ()
    for code in (f"t = d.merge({table}, on='k')", f"other = {table}\nt = d.merge(other, on='k')"):
        (hint,) = read_history("t", [code], VARIABLES)
        assert hint.kind == "join"
        assert hint.beside == expected


@pytest.mark.parametrize(
    ("code", "name"),
    [
        ("t = d.groupby('k').x.nunique()", "x"),
        ("t = d.groupby('k')['x'].agg('nunique')", "x"),
        ("t = d.groupby('k').agg({'x': 'nunique'})", "x"),
        ("t = d.groupby('k').agg(n=('x', 'nunique'))", "n"),
        ("t = d.group_by('k').agg(pl.col('x').n_unique().alias('n'))", "n"),
    ],
)
def test_different_values_are_those_that_are_left_without_repeated_ones(code: str, name: str) -> None:
    steps = (
        Hint("groups", "", "", (("k",), (Total("count", "x", name),))),
        Hint("unique", "", "", ("k", "x")),
        Hint("complete", "", "", ("k", "x")),
    )
    assert read_history("t", [code], VARIABLES) == [*steps]
    # Beside other totals they are a table of their own, with which those are joined.
    both = "t = d.groupby('k').agg(n=('x', 'nunique'), m=('x', 'max'))"
    joined, groups = read_history("t", [both], VARIABLES)
    assert joined.beside == (replace(steps[0], values=(("k",), (Total("count", "x", "n"),))), *steps[1:])
    assert groups.values == (("k",), (Total("max", "x", "m"),))


@pytest.mark.parametrize(
    ("taken", "made"),
    [
        (
            "agg(m=('x', lambda s: s.max() - s.min()))",
            [
                Hint("derive", "m - `m, part 2`", "m"),
                _groups(("max", "x", "m"), ("min", "x", "m, part 2")),
            ],
        ),
        ("agg(m=('x', lambda s: (s > 5).sum()))", [_groups(("sum", "m", "m")), Hint("flag", "x > 5", "m")]),
        ("agg(m=('x', lambda s: len(s[s > 5])))", [_groups(("sum", "m", "m")), Hint("flag", "x > 5", "m")]),
        ("x.mean() * 100", [Hint("derive", "x * 100", "x"), _groups(("mean", "x", "x"))]),
        (
            "apply(lambda g: np.average(g.x, weights=g.y)).reset_index(name='m')",
            [
                Hint("quotient", "m", "m", ("m, part 2", Decimal(1), None)),
                _groups(("sum", "0", "m"), ("sum", "y", "m, part 2")),
                Hint("derive", "x * y", "0"),
            ],
        ),
        (
            "agg(last=('x', lambda s: (pd.Timestamp('2024-06-01') - s.max()).days))",
            [
                Hint(
                    "steps",
                    "",
                    "last",
                    (
                        Hint("derive", "seconds('2024-06-01' - last)", "last"),
                        Hint("floor", "last", "last", (86400,)),
                    ),
                ),
                _groups(("max", "x", "last")),
            ],
        ),
        # What is made of a table of groups is made of that.
        (
            "x.sum().sort_values().head(3)",
            [
                Hint("filter", "chosen <= 3"),
                Hint("rank", "x", "chosen", ((), "first", False)),
                _groups(("sum", "x", "x")),
                X,
            ],
        ),
        ("x.sum().reset_index().query('x > 5')", [Hint("filter", "x > 5"), _groups(("sum", "x", "x")), X]),
        # Of these nothing is known.
        ("agg(m=('x', lambda s: (s > s.mean()).sum()))", [Hint("totals", "")]),
    ],
)
def test_what_is_calculated_of_groups_takes_several_steps(taken: str, made: list[Hint]) -> None:
    assert read_history("t", [f"t = d.groupby('k').{taken}"], VARIABLES) == made


def test_totals_of_chosen_rows_are_those_of_a_column_without_the_others() -> None:
    code = "t = d.group_by('k').agg(pl.col('x').filter(pl.col('y') > 2).sum())"
    groups, chosen = read_history("t", [code], VARIABLES)
    assert groups == _groups(("sum", "x, each", "x"))
    assert (chosen.kind, chosen.column, chosen.values[0][0][0]) == ("choose", "x, each", "y > 2")


@pytest.mark.parametrize(
    ("code", "predicate"),
    [
        ("t = d.groupby('k').head(2)", "`place in group` < 2"),
        ("t = d.groupby('k').nth(0)", "`place in group` < 1"),
        ("t = d.groupby('k').first()", "`place in group` < 1"),
        ("t = d.groupby('k').tail(1)", "`next in group` is null and k is not null"),
        ("t = d.groupby('k').last()", "`next in group` is null and k is not null"),
        ("t = d.groupby('k').tail(2)", None),
        ("t = d.groupby('k').head(-2)", None),
        ("t = d.groupby('k').nth([0, 1])", None),
        ("t = d.head(2)", None),
    ],
)
def test_the_ends_of_groups_are_chosen_by_their_places(code: str, predicate: str | None) -> None:
    hints = read_history("t", [code], VARIABLES)
    assert [each.text for each in hints if each.kind == "filter"] == (
        [] if predicate is None else [predicate]
    )


def test_a_standard_deviation_is_the_root_of_a_variance() -> None:
    groups = Hint("groups", "", "", (("k",), (Total("max", "x", "max"), Total("var", "x", "std", root=True))))
    expected = [Hint("root", "std", "std"), groups, Hint("filter", "x > 1")]
    code = "t = d[d.x > 1].groupby('k').x.agg(['max', 'std']).reset_index()"
    assert read_history("t", [code], VARIABLES) == expected


def test_what_is_grouped_may_be_rows_chosen_before() -> None:
    (hint,) = read_history("t", ["t = d.merge(d[d.x > 1].groupby('k').x.sum(), on='k')"], VARIABLES)
    assert hint.beside[1:] == (Hint("filter", "x > 1"),)


# In every group the greatest value is the sum, too.
SOURCE = "import pandas as pd\nloans = pd.DataFrame({'k': [1, 1, 2, 3, 4], 'x': [0, 5, 7, 8, 9], 'y': [0, 1, 2, 0, 3]})"


def test_the_function_in_the_code_is_the_one_that_is_proven(notebook: Notebook) -> None:
    notebook.run(SOURCE)
    notebook.run("%zkp_commit loans")
    for function in ("max", "sum"):
        notebook.run(f"tops = loans.groupby('k')[['x']].{function}().rename(columns={{'x': '{function}'}})")
        notebook.run("tops = tops.rename(columns=lambda name: 'best')")
        receipt = notebook.run("tops.zkp.prove()")
        assert receipt.sentence.endswith(f"best = {function} of x.")
        assert receipt.verify().ok


# The median of each shop is its rounded mean. The most stars are as many as there are different ones, in each channel.
STARS = """
import pandas as pd, zkp_nb as zkp
rated = pd.DataFrame({'shop': list('aaabbb') * 8, 'channel': (['web'] * 6 + ['store'] * 6) * 4})
rated['stars'] = [1, 2, 3, 1, 2, 2] * 8
rated['price'] = rated.stars + 40
def dearest(group):
    return group.price.max()
rated.zkp.commit()
"""


@pytest.mark.parametrize(
    ("code", "said"),
    [
        ("rated.groupby('shop').stars.median()", "stars = median of stars"),
        ("rated.groupby('shop').stars.quantile(0.5)", ""),
        (
            "rated.groupby('shop').agg(m=('stars', 'median'), n=('stars', 'size'))",
            "m = median of stars and n =",
        ),
        (
            "rated.groupby('shop').agg(m=('stars', 'nunique'), n=('stars', 'size'))",
            "m of the row that has its key",
        ),
        (
            "rated.groupby('shop').stars.apply(lambda s: s.max() - s.min())",
            "stars = stars - `stars, part 2`",
        ),
        (
            "rated.pivot_table(index='shop', columns='channel', values='stars', aggfunc='max')",
            "stars = max of stars",
        ),
        ("rated.groupby(['shop', 'channel']).stars.max().unstack()", "stars = max of stars"),
        ("rated.groupby('shop').stars.mean().round()", "stars = mean of stars rounded"),
        ("rated.groupby('shop').apply(lambda g: g.price.max()).to_frame('top')", "top = max of price"),
        ("rated.groupby('shop').apply(dearest).to_frame('top')", "top = max of price"),
        ("pd.DataFrame({'all': rated.groupby('shop').price.sum()})", "`all` = sum of price"),
        (
            "rated.groupby('shop')[['price']].sum().merge(rated.groupby('shop')[['stars']].max(), on='shop')",
            "price = sum of price and stars = max of stars",
        ),
        (
            "rated.pivot_table(index='shop', columns='channel', values='stars', aggfunc='sum')",
            "with the sum of stars for each channel",
        ),
    ],
)
def test_no_other_total_is_taken_for_the_one_in_the_code(notebook: Notebook, code: str, said: str) -> None:
    notebook.run(STARS)
    notebook.run(f"made = {code}.reset_index()")
    receipt = notebook.run("made.zkp.prove()")
    assert receipt.status == ("proven" if said else "asserted")
    assert said in receipt.sentence


def test_tracked_totals(notebook: Notebook) -> None:
    notebook.run("%zkp_track on")
    notebook.run(SOURCE)
    notebook.run("tops = loans.groupby('k').agg(best=('x', 'max'), all=('y', 'sum'))")
    notebook.run("shares = loans.k.value_counts(normalize=True).reset_index()")
    notebook.run("odd = loans.groupby('k').x.agg(lambda part: part.skew()).reset_index()")
    tracker = current()
    assert tracker is not None
    tracker.wait()
    _, tops, shares, odd = (each.receipt for each in tracker.versions())
    assert tops.sentence.endswith("best = max of x and `all` = sum of y.")
    assert shares.sentence.endswith("proportion = proportion * 0.2.")
    assert odd.status == "asserted"


def test_floats_that_were_divided_are_asserted_and_the_reason_says_so(notebook: Notebook) -> None:
    notebook.run(SOURCE)
    notebook.run("%zkp_commit loans")
    notebook.run("shares = loans.head(3).k.value_counts(normalize=True).reset_index()")
    receipt = notebook.run("shares.zkp.prove()")
    assert receipt.status == "asserted"
    assert "Floats with no last digit, as in 'proportion'" in receipt.file.entry.reason
