"""Ordinary code around an aggregation keeps its result."""

import pandas as pd
import pytest

from tests.stories.methods.marks.authoring import READ, run_notebook, staff_table
from zkp_nb.stories.methods.marks.marking import Editing, mark_notebook

PROVEN = {
    "critical value": "from scipy import stats\n"
    "test = stats.chi2_contingency(pd.crosstab(staff.desk, staff.age > 40))\n"
    "print(f'{test.statistic:.3f} against {stats.chi2.ppf(0.95, test.dof):.3f}')",
    "groups side by side": "pd.concat([rows.desk.value_counts().rename(sex) "
    "for sex, rows in staff.groupby('sex')], axis=1)",
    "period as text": "days = staff.assign(day=pd.to_datetime(staff.age * 7, unit='h'))\n"
    "city = days.day[days.pay < 35_000]\n"
    "len(days.set_index('day').sort_index().loc[str(city.min()) : str(city.max())])",
    "shares by band": "banded = staff.assign(band=pd.cut(staff.age, [20, 40, 70]))\n"
    "heads = banded.groupby(['sex', 'band'], observed=False).pay.count()\n"
    "heads.groupby(level='band', group_keys=False, observed=False).apply(lambda band: band / band.sum()).head(3)",
}
PREPARED = {
    "summary of dates": "pd.to_datetime(staff.hired).iloc[1:].dt.as_unit('ns').describe()",
    "json": "import json\nflat = pd.json_normalize(json.loads(staff.to_json(orient='records')))\n"
    "flat.groupby('sex').pay.sum()",
    "text": "import io\nagain = pd.read_csv(io.StringIO(staff.to_csv()))\nagain.groupby('sex').pay.sum()",
    "decimal": "from decimal import Decimal\n"
    "exact = staff.assign(net=[Decimal(pay).scaleb(-2) for pay in staff.pay.tolist()])\nexact.groupby('sex').net.sum()",
    "arrow": "import pyarrow as pa, pyarrow.compute as pc\nreverse = pc.utf8_reverse(pa.array(staff.sex + 'x'))\n"
    "arrow = staff.assign(code=pd.array(reverse, pd.ArrowDtype(pa.string())))\narrow.groupby('code').pay.sum()",
}
CELLS = PROVEN | PREPARED


@pytest.fixture(scope="module")
def marks(tmp_path_factory, worker):
    path = run_notebook(tmp_path_factory.mktemp("notebook"), [READ, *CELLS.values()])
    marked = mark_notebook(path, editing=Editing(worker))
    return {name: [mark for mark in marked.marks if mark.cell == cell] for cell, name in enumerate(CELLS, 2)}


@pytest.mark.slow("methods")
@pytest.mark.filterwarnings("ignore::FutureWarning")
@pytest.mark.parametrize("name", CELLS)
def test_the_result_is_published(marks, name):
    (mark,) = marks[name]
    assert mark.state in (("prepared", "confirmable") if name in PREPARED else ("confirmable",)), mark.detail


@pytest.mark.filterwarnings("ignore:The default engine")
def test_one_odd_cell_does_not_cost_a_distinct_count(tmp_path, worker):
    numbers = [5000 + row if row != 9 else "5009b" for row in range(80)]
    staff_table().assign(number=numbers).to_excel(tmp_path / "staff.xlsx", index=False)
    cells = [
        "import pandas as pd\nstaff = pd.read_excel('staff.xlsx')",
        "staff.groupby('sex').number.nunique()",
    ]
    (mark,) = mark_notebook(run_notebook(tmp_path, cells), editing=Editing(worker)).marks
    assert mark.state == "confirmable", mark.detail


@pytest.mark.slow("methods")
def test_a_chart_that_was_not_compared_is_not_called_different(tmp_path, worker):
    chart = "alt.Chart(staff[['age']]).mark_bar().encode(alt.X('age', bin=alt.Bin(maxbins=20)), y='count()')"
    path = run_notebook(tmp_path, [READ, f"import altair as alt\n{chart}"])
    (mark,) = mark_notebook(path, editing=Editing(worker)).marks
    assert mark.state != "different", mark.detail


@pytest.mark.slow("methods")
def test_a_stopwatch_is_no_gap_in_the_article(tmp_path, worker):
    watch = "import time\nbegan = time.perf_counter()\nprint(f'{time.perf_counter() - began:.1f} seconds')"
    marked = mark_notebook(run_notebook(tmp_path, [READ, "len(staff)", watch]), editing=Editing(worker))
    assert [mark.state for mark in marked.marks] == ["confirmable", "withheld"]
    assert [result.name for result in marked.method.notebook.results()] == ["cell_2"]


@pytest.mark.slow("methods")
def test_a_list_of_labels_among_many_strings_is_no_mask(tmp_path, worker):
    branches = [f"Branch {chr(97 + row % 3)}" if row % 2 else f"Town {row**3:x}" for row in range(600)]
    pd.DataFrame({"branch": branches, "pay": range(600)}).to_csv(tmp_path / "staff.csv", index=False)
    cells = [
        "import pandas as pd\nstaff = pd.read_csv('staff.csv', dtype={'branch': object})",
        "sums = staff.groupby('branch').pay.sum()\nsums.loc[sums.nlargest(3).index.tolist()]",
    ]
    (mark,) = mark_notebook(run_notebook(tmp_path, cells), editing=Editing(worker)).marks
    assert mark.state == "confirmable", mark.detail


@pytest.mark.slow("methods")
def test_a_loop_over_a_file_of_column_names_is_told_to_make_it_public(tmp_path, worker):
    names = [f"skill_{letter}" for letter in "abcdefghijkl"]
    skills = {name: [row % (place + 2) for row in range(80)] for place, name in enumerate(names)}
    pd.DataFrame(skills).to_csv(tmp_path / "skills.csv", index=False)
    (tmp_path / "names.csv").write_text("\n".join(["key", *names]))
    cells = [
        "import csv, pandas as pd\nskills = pd.read_csv('skills.csv')",
        "rows = []\nwith open('names.csv') as file:\n    for row in csv.DictReader(file):\n"
        "        rows.append([row['key'], skills[row['key']].sum()])\n"
        "totals = pd.DataFrame(rows, columns=['skill', 'total'])\ntotals",
    ]
    path = run_notebook(tmp_path, cells)
    (mark,) = mark_notebook(path, editing=Editing(worker)).marks
    assert "add --public names.csv" in mark.detail
    (mark,) = mark_notebook(path, editing=Editing(worker), public=["names.csv"]).marks
    assert mark.state == "confirmable", mark.detail
