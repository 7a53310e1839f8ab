"""A private cell stays private as a quantile, a shift, a window, a limit or a part of a column name."""

from __future__ import annotations

import json
import re

import pytest

pytestmark = pytest.mark.slow("workflows", one_in=4)

PEOPLE = """
import json
import numpy as np, pandas as pd, polars as pl
import zkp_nb as zkp
src = pd.DataFrame({
    "id": range(40),
    "age": [17 if i == 3 else 50 + i for i in range(40)],
    "pay": [41230 + 1117 * (i * 7 % 40) for i in range(40)],
    "share": [0.4447 if i == 3 else round(0.5 + i / 100, 2) for i in range(40)],
    "team": ["a", "b"] * 20,
})
pol = pl.from_pandas(src.drop(columns="team"))
record = json.loads(src.iloc[3].to_json())
json.record = json.dumps(record)
"""

# The cells of one row, taken from the frame, or from a source that the code analysis cannot see into.
SOURCES = {
    "picked": "age, pay, share = int(src.age.iloc[3]), int(src.pay.iloc[3]), float(src.share.iloc[3])\n",
    "read": "row = json.loads(json.record)\nage, pay, share = row['age'], row['pay'], row['share']\n",
}

PRIVATE = {
    "quantile": "out = src[src.pay > src.pay.quantile(share)]",
    "percentile": "out = src[src.pay > np.percentile(src.pay, age)]",
    "quantile of groups": "out = src.groupby('team').pay.quantile(share).reset_index()",
    "shift": "out = src.assign(before=src.pay.shift(age))",
    "shift ahead": "out = src.assign(after=src.pay.shift(-age))",
    "shift in groups": "out = src.assign(before=src.groupby('team').pay.shift(age))",
    "difference": "out = src.assign(rise=src.pay.diff(age))",
    "window": "out = src.assign(total=src.pay.rolling(age).sum())",
    "window without a minimum": "out = src.assign(top=src.pay.rolling(age, min_periods=1).max())",
    "limit": "out = src.nlargest(age, 'pay')",
    "head": "out = src.head(age)",
    "offset": "out = src.sort_values('pay').iloc[age:]",
    "polars shift": "out = pol.with_columns(before=pl.col('pay').shift(age))",
    "SQL limit": "out = zkp.sql(f'SELECT * FROM src ORDER BY pay LIMIT {age}')",
    "SQL frame": "out = zkp.sql(f'SELECT id, SUM(pay) OVER (ORDER BY id ROWS {age} PRECEDING) AS s FROM src')",
    "name": "out = src.assign(**{f'above_{pay}': src.pay > 50000})",
    "name with separators": "out = src.rename(columns={'pay': f'pay (mine is {pay:,})'})",
    "rounded name": "out = src.rename(columns={'pay': 'pay at %.3f' % share})",
    "percentage in a name": "out = src.rename(columns={'pay': 'pay at {:.1%}'.format(share)})",
    "suffix": "out = src.add_suffix('_' + str(age))",
    "intermediate name": "name = f'p{pay}'\nout = src.assign(**{name: src.pay + 1}).query(f'{name} > 50000')[['id']]",
    "string": "out = src.assign(note=f'more than {pay}')",
}

# The code, and an argument that is listed.
PUBLIC = {
    "shift()": ("out = src.assign(before=src.pay.shift())", "shift 1"),
    "shift": ("out = src.assign(before=src.pay.shift(-17))", "shift -17"),
    "median()": ("out = src[src.pay > src.pay.median()]", "quantile 0.5"),
    "describe()": ("out = src[['pay']].describe()", "quantile 0.75"),
    "percentile": ("out = src[src.pay > np.percentile(src.pay, 99.9)]", "quantile 0.999"),
    "qcut": ("out = src.assign(band=pd.qcut(src.pay, 5, labels=False))", "quantile 0.2"),
    "head()": ("out = src.sort_values('pay').head()", "limit 5"),
    "variable": ("n = 10 + 7\nout = src.nlargest(n, 'pay')", "limit 17"),
    "slice": ("out = src.sort_values('pay').iloc[8:25]", "limit 17"),
    "window": ("out = src.assign(total=src.pay.rolling(7).sum())", "window frame 6"),
    "centred window": ("out = src.assign(total=src.pay.rolling(7, center=True).sum())", "window frame 3"),
    "part of the rows": ("n = eval('int')(len(src) * 0.8)\nout = src.sort_values('pay').head(n)", "limit 32"),
}


@pytest.fixture
def people(notebook):
    return notebook.begin(PEOPLE, "src", "pol")


def dry_run(notebook, code):
    notebook.run(code)
    return notebook.run("out.zkp.prove(dry_run=True)")


@pytest.mark.parametrize(
    ("source", "case"),
    [*(("read", case) for case in PRIVATE), *(("picked", case) for case in ("shift", "SQL limit", "name"))],
)
def test_a_private_cell_is_not_published(people, source, case):
    public = dry_run(people, SOURCES[source] + PRIVATE[case]).to_json()
    # The number of rows of a result is public, whatever made it.
    shown = json.dumps([public["constants"], [table["columns"] for table in public["tables"]]])
    assert not re.search(r"(?<![\d.w])(0\.)?1[678](?!\d)|64,?687|0\.44[45]|44\.5", shown), public


@pytest.mark.slow("workflows", one_in=12)
@pytest.mark.parametrize(("code", "argument"), PUBLIC.values(), ids=PUBLIC)
def test_written_arguments_and_defaults_are_listed(people, code, argument):
    # A constant from outside the code makes the gate look at every argument of the step.
    disclosed = dry_run(people, code + "\nfloor = eval('0')\nout = out[out.pay >= floor]")
    listed = {f"{constant.used_as} {constant.value}": constant.basis for constant in disclosed.constants}
    assert listed.get(argument) == ("aggregate" if "len(" in code else "literal"), disclosed
    assert argument in str(disclosed)
    assert disclosed.steps == ("plan",)
    assert "not proven" not in str(disclosed)


def test_only_the_column_with_a_private_argument_is_unproven(people):
    code = "out = src.assign(before=src.pay.shift(age).abs() // 7, next=src.pay.shift(-2) % 7)"
    disclosed = dry_run(people, SOURCES["read"] + code)
    assert [constant.value for constant in disclosed.constants if constant.used_as] == [-2]
    assert "Column `before` is not proven. The shift is not written in the code" in disclosed.withheld[0]


def test_the_setting_publishes_an_argument(people):
    people.run("zkp.set_disclosure(publish=['values'])")
    try:
        disclosed = dry_run(people, SOURCES["read"] + PRIVATE["shift"])
    finally:
        people.run("zkp.set_disclosure()")
    assert (17, "setting") in [(constant.value, constant.basis) for constant in disclosed.constants]


@pytest.mark.parametrize(
    "code",
    [
        "out = src.assign(**{f'lag_{k}': src.pay.shift(k) for k in (7, 14)})",
        "out = src.assign(**{f'{name}_x{12}': src[name] * 12 for name in src.columns[1:3]})",
        "out = src.set_axis([f'c{k}' for k in range(src.shape[1])], axis=1)",
    ],
)
def test_written_and_counting_numbers_stay_in_names(people, code):
    disclosed = dry_run(people, code)
    (table,) = (table for table in disclosed.tables if table.name == "out")
    assert [name for name, _ in table.columns] == people.run("list(out.columns)")
