"""A notebook has the sources that a build of 6dc56db gives it, so that programs hand over the same files."""

from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.methods.shown.notebooks import make, staff, statuses, write_notebook

IMPORTS = """import calendar, html, scipy.constants, scipy.stats
import altair as alt, matplotlib.pyplot as plt, plotly.express as px, seaborn as sns
len(df)"""

HAS_SOURCE = {
    "sns.countplot(ROWS, y='desk', log_scale=True);": True,
    "sns.barplot(ROWS, x='desk', y='pay', units='sex');": False,
    "sns.displot(ROWS, x='pay', hue='sex', multiple='fill');": False,
    "px.bar(ROWS, 'desk', color='sex').update_layout(barnorm='percent');": True,
    "px.histogram(ROWS, x='pay');": False,
    "px.bar(ROWS.groupby('desk')[['pay', 'age']].mean().reset_index(), x='desk', y=['pay', 'age']);": False,
    "ROWS[['age', 'pay']].plot.hist(table=True);": False,
    "ROWS[['sex', 'pay']].plot.hist(table=True);": True,
    "ROWS.pay.hist(density=True);": False,
    "alt.Chart(ROWS).mark_bar().encode(x='desk', y='count()')": False,
    "rows = ROWS\nprint(f'{len(rows)}\\n{np.fft.fft(df.pay)[0]}')": False,
    "ROWS.groupby('name').pay.sum()": False,
    "rows = ROWS\npd.DataFrame({'a': rows.pay, 'b': np.fft.fft(rows.pay)}).a.sum()": True,
    "np.outer(ROWS.groupby('desk').pay.sum(), [1, 2]).sum()": False,
    "len(ROWS) + np.outer([1, 2], [3, 4]).sum()": True,
    "ROWS.iloc[:-1, ].pay.sum()": False,
    "ROWS.groupby('desk').pay.sum().loc['city', ]": True,
    "(ROWS.age % 12).apply(lambda month: calendar.month_name[month]).nunique()": False,
    "ROWS.groupby('desk', sort=False)[['age', 'pay']].sum().T.stack()": False,
    "len(ROWS) * scipy.stats.chi2.ppf(0.99, 1)": False,
    "len(ROWS) * scipy.stats.norm.ppf(0.99)": True,
    "len(ROWS) * scipy.constants.mile": False,
    "ROWS.desk.apply(lambda desk: html.escape(desk)).count()": False,
    "ROWS.desk.str.replace(r'(a|c)+\\b', r'\\1x', regex=True).count()": False,
    "ROWS.merge(df, on='name', how='left', indicator=True)._merge.value_counts()": False,
    "out = pd.DataFrame()\nout['b'] = np.fft.fft(df.pay)\nout['a'] = ROWS.pay\nout.a.sum()": True,
    "rows = ROWS\ngroups = rows.groupby('desk')\nrows['twice'] = rows.pay * 2\ngroups.twice.sum()": False,
    "rows = ROWS\ngroups = rows.groupby('desk')\nrows['pay'] = np.fft.fft(rows.pay)\ngroups.pay.count()": True,
    "len(ROWS) + isinstance(df.index, pd.RangeIndex)": True,
    "len(ROWS) + isinstance(df.groupby('desk'), pd.DataFrame)": False,
    "rows = ROWS\nitems = df.pay.tolist()\nitems[0] = rows\nlen(rows)": True,
    "fig, axes = plt.subplots(1, 1, squeeze=False)\nlen(ROWS) + len(axes)": False,
    "pd.Period(ROWS.assign(day='2024-03-05').day.max(), 'Q').quarter": False,
    "%timeit 1 + 1\nlen(ROWS)": False,
}


def cells_with_own_files(folder, calls):
    for number, call in enumerate(calls):
        staff().to_csv(folder / f"s{number}.csv", index=False)
        yield call.replace("ROWS", f"pd.read_csv('s{number}.csv')")


@pytest.fixture
def key(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / "keys"))
    return zkp.create_key("custodian@example.org")


def test_each_kind_of_result_has_the_source_of_version_3(tmp_path, key):
    write_notebook(tmp_path, [IMPORTS, *cells_with_own_files(tmp_path, HAS_SOURCE)])
    sources = zkp.agree("job.ipynb", by="Reader", custodians=key, rows=200, check=False).method.sources
    assert {call: f"s{number}" in sources for number, call in enumerate(HAS_SOURCE)} == HAS_SOURCE


def test_the_options_on_results_apply(tmp_path):
    calls = ["ROWS.pay.plot.hist(table=True);", "ROWS.pay.plot(table=True);"]
    cells = cells_with_own_files(tmp_path, calls)
    made = make(tmp_path, "len(df)", *cells, without=("cell_3",), with_rows=("cell_4",))
    assert [*made.method.sources] == ["staff", "s1"]


def test_a_further_source_is_added_by_naming_it(tmp_path, key):
    write_notebook(tmp_path, ["len(df)", *cells_with_own_files(tmp_path, ["ROWS.pay.hist(density=True);"])])
    options = {"by": "Reader", "rows": 200, "check": False, "force": True}
    agreement = zkp.agree("job.ipynb", custodians=key, **options)
    assert statuses(agreement.method)["cell_3"] == "unconfirmed"
    assert "s0=KEY" in " ".join(agreement.notes)
    method = zkp.agree("job.ipynb", custodians=[key, f"s0={key}"], **options).method
    assert statuses(method)["cell_3"] == "confirmed"
    assert method.sources["s0"].signed_by == (key,)


def test_a_notebook_without_a_method_in_version_3_has_all_its_sources(tmp_path):
    cells = cells_with_own_files(tmp_path, ["ROWS.pay.hist(density=True);"] * 2)
    assert [*make(tmp_path, *cells).method.sources] == ["s0", "s1"]


def test_a_chart_that_breaks_the_rule_gives_no_source(tmp_path):
    cells = cells_with_own_files(tmp_path, ["ROWS.groupby('desk').pay.max().plot.bar();"])
    assert [*make(tmp_path, "len(df)", *cells, rule="threshold=10").method.sources] == ["staff"]


def test_edited_dummy_keys_add_no_source(tmp_path):
    staff(seed=6).to_csv(tmp_path / "other.csv", index=False)
    joined = "pd.read_csv('other.csv').merge(df, on='name', how='left').pay_y.astype(int).sum()"
    assert [*make(tmp_path, "len(df)", joined).method.sources] == ["staff"]


def test_a_new_name_does_not_name_a_further_source(tmp_path, key):
    write_notebook(tmp_path, ["len(df)", *cells_with_own_files(tmp_path, ["ROWS.pay.hist(density=True);"])])
    method = zkp.make_method("job.ipynb", custodians=f"s0={key}", renames={"staff": "s0"}, check=False)
    assert method.sources["s0"].reading.file == "staff.csv"


@pytest.mark.parametrize(
    ("chart", "sources"), [("hist(density=True)", {"files"}), ("plot.hist(table=True)", {"a", "b"})]
)
def test_a_chart_of_each_file_does_not_cost_the_total_of_a_pattern(tmp_path, chart, sources):
    (tmp_path / "parts").mkdir()
    for seed, name in enumerate("ab"):
        staff(seed=seed).to_csv(tmp_path / f"parts/{name}.csv", index=False)
    total = "import glob\npd.concat([pd.read_csv(file) for file in glob.glob('parts/*.csv')]).pay.sum()"
    charts = f"for file in glob.glob('parts/*.csv'):\n    pd.read_csv(file).pay.{chart}"
    method = make(tmp_path, total, charts).method
    assert {*method.sources} == sources
    assert [name for name, status in statuses(method).items() if status == "confirmed"] == ["cell_2"]


@pytest.mark.slow("methods")
def test_a_result_that_version_3_gets_wrong_gives_no_source(tmp_path):
    late = "rows = ROWS\ngroups = rows.groupby('desk')\nrows['pay'] = rows.pay * 2\ngroups.pay.sum()"
    cells = cells_with_own_files(tmp_path, [late])
    assert [*make(tmp_path, "len(df)", *cells, check=True).method.sources] == ["staff"]


@pytest.mark.slow("methods")
def test_a_source_that_is_read_after_the_last_result_takes_no_other_file(tmp_path, key):
    write_notebook(
        tmp_path, ["len(df)", *cells_with_own_files(tmp_path, ["ROWS.pay.plot.hist(table=True);"])]
    )
    agreement = zkp.agree("job.ipynb", by="Reader", custodians=key, rows=200)
    staff(rows=40).to_csv("real.csv", index=False)
    handover = zkp.make_handover({"staff": "staff.csv", "s0": "real.csv"}, agreement)
    assert "60" in str(zkp.prove_result(handover, script="job.ipynb").tables["cell_2"].values)


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    ("chart", "files"),
    [
        ("pay.hist(density=True)", {"pay": "2025/pay.csv"}),
        ("pay.plot.hist(table=True)", {"pay 2025": "2025/pay.csv", "pay 2026": "2026/pay.csv"}),
    ],
    ids=["drawn", "left out"],
)
@pytest.mark.parametrize("by_name", [True, False])
def test_a_released_job_goes_on_with_its_files_and_their_names(key, chart, files, by_name):
    for year in (2025, 2026):
        Path(str(year)).mkdir()
        staff(seed=year).to_csv(f"{year}/pay.csv", index=False)
    cells = ["pd.read_csv('2025/pay.csv').pay.sum()", f"pd.read_csv('2026/pay.csv').{chart};"]
    write_notebook(Path(), cells)
    agreement = zkp.agree("job.ipynb", by="Reader", custodians=[f"{name}={key}" for name in files], rows=200)
    handover = zkp.make_handover(files if by_name else [*files.values()], agreement)
    result = zkp.prove_result(handover, script="job.ipynb")
    assert zkp.check_result(result, agreement.id).summary.startswith("Confirmed")
    assert str(staff(seed=2025).pay.sum()) in str(result.tables["cell_2"].values)


def test_a_source_stays_if_its_dummy_data_fail_a_new_condition(tmp_path):
    staff().assign(day=["today", "15/03/2024"] * 30).to_csv(tmp_path / "days.csv", index=False)
    cell = "pd.to_datetime(pd.read_csv('days.csv').day, format='%d/%m/%Y', errors='coerce').min()"
    assert [*make(tmp_path, "len(df)", cell).method.sources] == ["staff", "days"]


def test_a_report_adds_no_source_to_a_script(tmp_path):
    calls = [
        "ROWS.groupby('desk')[['pay']].sum().to_json('kept.json')",
        "ROWS.groupby('desk')[['pay']].sum().iloc[:-1, ].to_json('new.json')",
    ]
    cells = ["df.groupby('sex').pay.sum().to_csv('total.csv')", *cells_with_own_files(tmp_path, calls)]
    made = make(tmp_path, *cells)
    assert {*made.method.sources} == {"staff", "s0"}
    assert "new.json is not part of the method" in " ".join(made.report)
