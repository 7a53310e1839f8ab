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


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    ("code", "warning"),
    [
        ("out = staff.groupby('sex')[['pay']].sum()", ""),
        ("out = staff.groupby('team')[['pay']].sum()", "a figure about 4 people"),
        ("out = staff.groupby('sex')[['pay']].max()", "maximum that is the value of one person"),
        ("out = staff[staff.team == 'board'][['pay']].reset_index(drop=True)", "the values of individuals"),
        ("out = pd.DataFrame({'rest': [len(staff) - len(staff[staff.team != 'board'])]})", "about 4 people"),
        (COUNTS + "out = counts", "2 figures about fewer than 10 people"),
        (COUNTS + "out = counts.where(counts > 9)", ""),
        (COUNTS + "out = counts.where(counts > 9, -1)", ""),
        (COUNTS + "out = counts.where(counts > 9).fillna(0)", "omit one small group"),
        (TOTALS + "out = totals[totals['size'] > 9]", "omit one small group"),
        (TOTALS + "out = totals.sort_values('sum').head(2)", "2 figures about fewer than 10 people"),
        (TOTALS + "out = totals[['size']] / totals['size'].sum()", "a figure about 4 people"),
        ("out = staff.groupby(['sex', 'team'])[['pay']].sum().groupby('sex').sum()", ""),
    ],
)
def test_only_the_owner_gets_the_review_of_a_published_table(analyst, staff, code, warning):
    receipt = analyst.publish(code, staff=staff)
    private = receipt.notes.review
    assert bool(receipt.disclosed.warnings) == bool(warning), private
    assert warning in " ".join(private)
    assert receipt.disclosed.warnings == (*zkp.Receipt.of(receipt.file).disclosed.warnings, *private)
    assert b"people" not in receipt.to_bytes()


@pytest.mark.slow("methods")
def test_a_table_is_compared_with_the_earlier_ones_from_its_source(analyst, staff):
    staff.loc[7, "team"] = "chair"
    assert not analyst.publish("out = staff.groupby('sex')[['pay']].sum()", staff=staff).notes.review
    others = "others = staff[staff.team != 'chair'].groupby('sex')[['pay']].sum()\n"
    second = analyst.notebook.run(others + "others.zkp.publish('sent/others.csv')")
    assert "`others` has a figure that differs from one in `out` by one person" in second.notes.review[0]


@pytest.mark.slow("methods")
def test_a_table_is_not_compared_with_the_one_that_it_replaces(analyst, staff):
    staff.loc[7, "team"] = "chair"
    analyst.publish("out = staff.groupby('sex')[['pay']].sum()", staff=staff)
    corrected = "out = staff[staff.team != 'chair'].groupby('sex')[['pay']].sum()\n"
    assert not analyst.notebook.run(corrected + "out.zkp.publish('sent/out.csv')").notes.review


@pytest.mark.slow("methods", one_in=3)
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


@pytest.mark.slow("methods")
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
