"""Warnings appear where few source rows are exposed, and nowhere else (docs/disclosure.md)."""

import pytest

import zkp_nb as zkp
from tests.stories.methods.conftest import staff_table

COUNTS = "counts = pd.crosstab(staff.team, staff.sex)\n"
TOTALS = "totals = staff.groupby('team').pay.agg(['size', 'sum'])\n"


@pytest.fixture
def staff():
    table = staff_table(120)
    table.loc[:3, "team"] = "board"
    return table


@pytest.mark.parametrize(
    ("code", "cells"),
    [
        ("out = staff.groupby('sex')[['pay']].sum()", 0),
        ("out = staff.groupby('team')[['pay']].max()", 1),
        ("out = staff[staff.team == 'board'][['pay']].reset_index(drop=True)", 4),
        ("out = pd.DataFrame({'rest': [len(staff) - len(staff[staff.team != 'board'])]})", 1),
        (COUNTS + "out = counts", 2),
        (COUNTS + "out = counts.where(counts > 9)", 0),
        (COUNTS + "out = counts.where(counts > 9, -1)", 0),
        (COUNTS + "out = counts.where(counts > 9).fillna(0)", 0),
        (TOTALS + "out = totals[totals['size'] > 9]", 0),
        (TOTALS + "out = totals.sort_values('sum').head(2)", 2),
        (TOTALS + "out = totals[['size']] / totals['size'].sum()", 1),
        ("out = staff.groupby(['sex', 'team'])[['pay']].sum().groupby('sex').sum()", 0),
    ],
)
def test_only_the_owner_learns_of_small_published_cells(analyst, staff, code, cells):
    receipt = analyst.publish(code, staff=staff)
    private = receipt.notes.small_cells
    assert [f"publishes {cells} cell" in warning for warning in private] == [True] * bool(cells), private
    assert receipt.disclosed.warnings == (*zkp.Receipt.of(receipt.file).disclosed.warnings, *private)
    assert cells or not receipt.disclosed.warnings
    assert b"source rows" not in receipt.to_bytes()


@pytest.mark.parametrize(
    ("claim", "is_small"),
    [
        ("group_by('sex', ['pay'])", False),
        ("group_by('team', ['pay'])", True),
        ("group_rates('team', 'pay > 0')", True),
        ("value_counts('team')", True),
        ("value_counts('grade')", False),
        ("share(\"team == 'board'\")", True),
        ("share('pay < 0')", False),
    ],
)
def test_facts_about_small_groups(analyst, staff, claim, is_small):
    warnings = analyst.compute(f"out = staff.zkp.prove(zkp.{claim}, dry_run=True)", staff).warnings
    assert ["as small as 4 rows" in warning for warning in warnings] == [True] * is_small


def test_what_is_made_of_aggregates_is_no_small_table(analyst, staff):
    code = TOTALS + "totals.zkp.prove()\ntwice = totals * 2\nout = twice.zkp.prove()"
    assert not analyst.compute(code, staff).disclosed.warnings
    board = analyst.notebook.run("board = staff[staff.team == 'board']\nboard.zkp.prove(dry_run=True)")
    assert ["`board` has only 4 rows" in warning for warning in board.warnings] == [True]


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    "spread",
    [
        "pd.crosstab(staff.sex, staff.team)",
        "pl.from_pandas(staff).pivot('team', index='grade', values='pay', aggregate_function='sum')",
        "pl.from_pandas(staff[4:]).sort('team', descending=True)"
        ".pivot('team', index='grade', values='pay', aggregate_function='sum')",
    ],
)
def test_code_reads_columns_that_were_committed_in_another_order(analyst, staff, spread):
    code = f"staff.zkp.commit()\nwide = {spread}\nwide.zkp.prove()\ntwice = wide[['a', 'c']]\nout = twice.zkp.prove()"
    receipt = analyst.compute(code, staff)
    assert receipt.exact
    assert b"board" not in receipt.to_bytes()
