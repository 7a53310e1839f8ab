"""What cannot be compiled costs only the results that need it."""

import pandas as pd
import pytest

from tests.stories.methods.shown.notebooks import cell_texts, make, staff, statuses
from tests.stories.methods.shown.results_helpers import short_check  # noqa: F401
from zkp_nb.proving.evaluation.plans import ConditionFailed, evaluate
from zkp_nb.stories.compiler.compilation import OMITTED_LINE

REAL = staff(83, seed=2)
STOPPING = """flags = np.zeros(2)
rows = [1]
def work(table):
    if len(table) > 3:
        flags[0] = 1
    {}
done = work(df)"""


@pytest.mark.slow("methods")
@pytest.mark.usefixtures("short_check")
def test_a_text_keeps_its_other_lines(tmp_path):
    code = "print(f'Rows: {len(df)}\\nWave: {np.sin(df.pay).max():.1f}\\nAges: {df.age.sum()}')"
    made = make(tmp_path, "%zkp", code, check=True)
    assert cell_texts(made.method, REAL)[1] == f"Rows: 83\n{OMITTED_LINE}\nAges: {REAL.age.sum()}\n"
    assert any("A line of cell_3" in line and "`sin`" in line for line in made.report)


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    ("effect", "confirmed"),
    [
        ("return 1", ["cell_2", "cell_4", "cell_5"]),
        ("rows.append(2)", ["cell_2", "cell_4"]),
        ("table['pay'] = 0", ["cell_2"]),
        ("table.dropna(inplace=True)", ["cell_2"]),
        ("assert len(table) > 9", ["cell_2"]),
    ],
)
def test_results_after_a_skipped_statement_do_not_use_what_it_may_change(tmp_path, effect, confirmed):
    later = ["df.pay.sum()", "len(df) + len(rows)", "len(df) + flags[0]", "len(df) + done"]
    method = make(tmp_path, "len(df)", STOPPING.format(effect), *later).method
    assert [name for name, status in statuses(method).items() if status == "confirmed"] == confirmed
    assert statuses(method)["cell_3"] == "unconfirmed"


@pytest.mark.slow("methods")
@pytest.mark.usefixtures("short_check")
def test_dummy_tables_need_not_join(tmp_path):
    floors = pd.DataFrame({"desk": ["city", "arts"], "floor": [1, 2]})
    floors.to_csv(tmp_path / "floors.csv", index=False)
    code = (
        "both = df.merge(pd.read_csv('floors.csv'), on='desk', how='left')\nassert both.floor.notna().all()\n"
    )
    made = make(tmp_path, code + "both.floor.sum()", check=True)
    assert any("tried with matching values" in line for line in made.report)
    with pytest.raises(ConditionFailed):
        evaluate(made.method.outputs["cell_2"], {"staff": REAL, "floors": floors})


def confirmed_cells(method):
    return [int(name.split("_")[1]) for name, status in statuses(method).items() if status == "confirmed"]


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize(
    ("cell", "confirmed"),
    [
        ("print(misspelt)", [2, 4, 5, 6]),
        ("1 / 0\nrows.append(2)", [2, 4, 6]),
        ("misspelt\ndf = df[df.age > 30]", [2, 6]),
        ("_.dropna(inplace=True)", [2]),
        ("raise ValueError", [2]),
        ("df.pay.sum(", [2]),
        ("exec('rows = []')", [2, 4, 6]),
        ("exec('list.append(rows, 2)')", [2, 4, 6]),
        ("exec('rows' + ' = []')", [2]),
        ("exec('rows.append(df)')\nrows[1]['pay'] = 0", [2, 6]),
        ("exec('rows.append(df)')\nfor table in rows[1:]: table['pay'] = 0", [2, 6]),
        ("clean = eval('lambda table: table.dropna(inplace=True)')\nclean(df)", [2, 6]),
        ("%timeit -n 3 df.pay.sum()", [2, 4, 5, 6]),
        ("%%timeit\nrows.append(2)", [2, 4, 6]),
        ("!sort -o staff.csv staff.csv", [2, 4, 5]),
        ("rows = !ls", [2]),
        ("%run other.py", [2]),
        ("for _ in rows:\n    %run other.py\n    print(len(df))", [2]),
    ],
)
def test_an_error_a_magic_or_exec_costs_only_what_it_may_change(tmp_path, cell, confirmed):
    later = ["df.pay.sum()", "df.pay.sum() + len(rows)", "pd.read_csv('staff.csv').age.sum()"]
    assert confirmed_cells(make(tmp_path, "rows = [1]\nlen(df)", cell, *later).method) == confirmed


@pytest.mark.slow("methods")
@pytest.mark.usefixtures("short_check")
def test_the_self_check_goes_on_with_the_cell_after_an_error(tmp_path):
    cells = [
        "extra = 1\ntotal = misspelt",
        "bonus = df['bonus']\nextra = 2",
        "df.pay.sum()",
        "len(df) + extra",
    ]
    assert confirmed_cells(make(tmp_path, *cells, check=True).method) == [4]


@pytest.mark.parametrize(
    "change",
    ["top = df.iloc[:5]\nexec('top.iloc[0, 4] = 0')", "df['pay'].interpolate('cubic', inplace=True)"],
)
def test_an_unknown_change_of_a_view_does_not_reach_its_frame(tmp_path, change):
    method = make(tmp_path, "len(df)", f"{change};", "df.pay.sum()").method
    assert confirmed_cells(method) == [2, 4]


def test_a_skipped_change_of_a_frame_reaches_its_groups(tmp_path):
    cells = ["groups = df.groupby('sex')\ngroups.pay.sum()", "exec('df.pay = 0')", "groups.pay.sum()"]
    assert confirmed_cells(make(tmp_path, *cells).method) == [2]


def test_an_unknown_column_may_add_rows_to_a_new_frame(tmp_path):
    columns = "old = df.pay[df.age > 30]\ncolumns = {'old': old, 'drawn': df.pay.sample(9)}"
    cells = [
        "len(pd.DataFrame(columns))",
        "len(pd.DataFrame(columns, index=old.index))",
        "len(pd.DataFrame.from_dict(columns))",
    ]
    assert confirmed_cells(make(tmp_path, columns, *cells).method) == [4]


@pytest.mark.slow("methods")
def test_a_summary_fails_its_condition_if_an_empty_text_column_would_be_in_it(tmp_path):
    changed = [
        "df.describe()",
        "df[['desk', 'pay']].describe(include='all')",
        "df.mean(numeric_only=True)",
        "df.corr(numeric_only=True)",
        "df.groupby('sex').sum(numeric_only=True)",
        "pd.concat([df, df]).mean(numeric_only=True)",
    ]
    unchanged = [
        "df.describe().loc['mean', 'pay']",
        "df.describe()['pay']",
        "df[['sex', 'pay']].describe()",
        "df.groupby('sex').mean(numeric_only=True)['pay']",
    ]
    method = make(tmp_path, *changed, *unchanged).method
    refused = []
    for code, result in zip(changed + unchanged, method.notebook.results(), strict=True):
        try:
            evaluate(method.outputs[result.outputs[0]], {"staff": REAL.assign(desk=None)})
        except ConditionFailed:
            refused.append(code)
    assert refused == changed


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize(
    ("code", "is_confirmed"),
    [
        ("box.append(df); box[-1]['pay'] = 0", False),
        ("box[0] = df\nfor table in box: table['pay'] = 0", False),
        ("box.table = df; box.table.dropna(inplace=True)", False),
        ("same = box; box += [df]; same[-1].loc[0, 'pay'] = 0", False),
        ("tables = {box[0]: df}\nfor table in tables.values(): table['pay'] = 0", False),
        ("tables = {'a': df}; tables[box[0]] = 1; tables['a']['pay'] = 0", False),
        ("tables = []; tables.insert(box[0], df); tables[0]['pay'] = 0", False),
        ("tables = []\nfor _ in box: tables.append(df)\ntables[0]['pay'] = 0", False),
        ("tables = [df for _ in box]; tables[0]['pay'] = 0", False),
        ("for _, table in zip(box, [df]): table['pay'] = 0", False),
        ("from collections import deque; deque([df])[0]['pay'] = 0", False),
        ("ages = df.age.tolist(); ages[0] = df; ages[0]['pay'] = 0", False),
        ("box.append(df); box.append(df)", True),
        ("box[0] = df; box[1] = 2", True),
        ("box.append(df.copy()); box[-1]['pay'] = 0", True),
        ("drawn['pay'] = df.pay; drawn.loc[0, 'pay'] = 0", True),
        ("df.loc[box[0], 'age'] = 0", False),
        ("df.loc[np.sin(df.pay).max(), 'age'] = 0", False),
        ("for label in drawn.index: df.at[label, 'age'] = 0", False),
        ("df.loc[(drawn.age > 30) & (df.age < 50), 'age'] = 0", True),
        ("df.loc[drawn.age.isna(), 'age'] = 0", True),
        ("df.loc[df.age.isin(box), 'age'] = 0", True),
        ("df.loc[drawn.index, 'age'] = 0", True),
    ],
)
def test_an_unknown_container_or_label_may_change_a_frame(tmp_path, code, is_confirmed):
    start = "drawn = pd.DataFrame(df.copy().to_records())\nbox = drawn.age.tolist()\nlen(df)"
    method = make(tmp_path, start, code, "df.pay.sum() / len(df)").method
    assert confirmed_cells(method) == ([2, 4] if is_confirmed else [2])


def test_groups_that_may_have_kept_old_values_are_left_out(tmp_path):
    cells = [
        "groups = df.groupby('sex')\ngroups.count()",
        "df['pay'] = df.pay.where(df.age > 30)\ngroups.count()",
        "groups.pay.count()",
        "df.sort_values('age', inplace=True)\ngroups.pay.count()",
    ]
    assert confirmed_cells(make(tmp_path, *cells).method) == [2, 4]


@pytest.mark.slow("methods")
@pytest.mark.parametrize("groups", ["resample('D')", "groupby(pd.Grouper(freq='D'))"])
def test_intervals_of_a_changed_table_are_left_out(tmp_path, groups):
    start = f"df.index = pd.Timestamp('2024-01-01') + pd.to_timedelta(df.age, unit='D')\ndays = df.{groups}"
    cells = [f"df['{name}'] = 1\ndays.pay.sum().mean()" for name in ("extra", "pay")]
    assert confirmed_cells(make(tmp_path, start, *cells).method) == [3]


def test_a_skipped_change_reaches_a_constant_table_of_polars(tmp_path):
    read = "import io, polars as pl\nrates = pl.read_csv(io.StringIO('rate\\n2'))\n"
    result = "len(df) * rates['rate'].to_list()[0]"
    method = make(tmp_path, read + result, "exec('rates[0, 0] = 3')", result, "len(df)").method
    assert confirmed_cells(method) == [2, 5]
