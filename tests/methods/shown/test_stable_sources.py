"""A notebook has the sources that a build of 6dc56db gives it, so that programs hand over the same files."""

from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.methods.shown.notebooks import make, staff, statuses, write_notebook

IMPORTS = "import altair as alt, plotly.express as px, seaborn as sns\nlen(df)"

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
