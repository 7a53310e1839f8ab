"""Dummy files have the shape of the real ones, and nobody's values."""

from contextlib import chdir
from pathlib import Path
from zipfile import ZipFile

import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.cli import run
from zkp_nb.proving.evaluation.plans import evaluate
from zkp_nb.stories.custody.inspection import Inspection
from zkp_nb.table import DataFile

PEOPLE = range(80)
STAFF = pd.DataFrame(
    {
        "employee_id": [1 + row for row in PEOPLE],
        "name": [f"Secret{chr(97 + row % 26)} Secret{chr(97 + row // 26)}" for row in PEOPLE],
        "team": ["Secretariat" if row < 9 else ["Sales", "Küche", "=Yard"][row % 3] for row in PEOPLE],
        "pay": [9_876_543 if row == 0 else 20_011 + row * 613 for row in PEOPLE],
        "bonus": [None if row == 7 else 100.25 + row * 31 for row in PEOPLE],
        "is_remote": [row == 3 for row in PEOPLE],
        "hired": pd.date_range("2011-03-01", periods=80, freq="47D"),
        "remark": ["Secret 12" if row == 5 else None for row in PEOPLE],
    }
)


@pytest.fixture(autouse=True)
def in_own_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    ("file", "kind", "options"),
    [
        ("staff.csv", "csv", {}),
        ("staff.csv.gz", "csv", {"sep": ";", "decimal": ",", "encoding": "cp1252"}),
        ("staff.xlsx", "excel", {"engine": "openpyxl"}),
        ("staff.parquet", "parquet", {}),
        ("staff.feather", "feather", {}),
        ("staff.dta", "stata", {}),
    ],
)
def test_the_same_reader_gives_the_same_types_and_no_rare_value(file, kind, options):
    staff = STAFF.replace("=Yard", "Yard").astype({"team": "category", "employee_id": "int16"})
    staff.attrs["owner"] = "Secret"
    getattr(staff, f"to_{kind}")(file, **options)
    made = zkp.make_dummy_files(DataFile(file, encoding=options.get("encoding")))
    real, dummy = (getattr(pd, f"read_{kind}")(path, **options) for path in (file, f"dummy/{file}"))
    assert [*dummy.dtypes.astype(str).items()] == [*real.dtypes.astype(str).items()]
    assert dummy.isna().any().equals(real.isna().any())
    assert {*dummy.team} & {*real.team} == {"Sales", "Küche", "Yard"}
    for column in ("employee_id", "name"):
        assert {*dummy[column]}.isdisjoint(real[column])
    # Chance gives about four of the dates, and fewer of the amounts.
    for column in ("pay", "bonus", "hired"):
        assert len({*dummy[column].dropna()} & {*real[column]}) < 25
    assert dummy.employee_id.is_unique
    assert dummy.pay.between(20_000, 70_000).all()
    assert pd.to_datetime(dummy.hired).dt.year.between(2011, 2021).all()
    assert "Secret" not in f"{made}{dummy.to_csv()}{dummy.attrs}{made.paths[0].read_bytes()}"


def test_a_value_on_many_rows_of_one_person_is_no_category():
    months = pd.DataFrame({"month": [f"2026-{month:02}" for month in range(1, 13)]})
    # Few enough salaries to pass as categories, in a range wide enough that few are drawn by chance.
    staff = STAFF[:24][["name", "team", "pay"]].rename(columns={"name": "wer"})
    staff.merge(months, how="cross").to_csv("pay.csv", index=False)
    assert "`wer`" in str(zkp.make_dummy_files("pay.csv")).partition("Assumed")[2]
    dummy = pd.read_csv("dummy/pay.csv")
    assert "Secret" not in dummy.to_csv()
    assert len({*dummy.pay} & {*staff.pay}) < 8
    assert {*dummy.month} == {*months.month}
    assert not dummy.duplicated(["wer", "month"]).any()
    assert (dummy.groupby("wer").team.nunique() == 1).all()


def test_a_method_from_joined_dummies_takes_the_real_files():
    Path("data").mkdir()
    STAFF.to_csv("data/staff.csv", index=False)
    pd.DataFrame({"employee_id": [*range(1, 41)] * 2, "days": range(3, 83)}).to_excel(
        "leave.xlsx", index=False
    )
    pd.DataFrame({"team": STAFF.team.unique(), "kind": ["a", "b", "b", "b"]}).to_csv("teams.csv", index=False)
    files = ["data/staff.csv", "leave.xlsx", "teams.csv"]
    assert run(["method", "dummy", *files]) == 0
    with chdir("dummy"):
        Path("job.py").write_text(
            "import pandas as pd\n"
            "rows = pd.read_excel('leave.xlsx').merge(pd.read_csv('data/staff.csv'), on='employee_id', how='left')\n"
            "rows = rows.merge(pd.read_csv('teams.csv'), on='team', how='left', validate='m:1')\n"
            "assert rows.kind.notna().all()\n"
            "rows.groupby('kind').days.sum().to_csv('out.csv')\n"
        )
        method = zkp.make_method("job.py", check=False)
    inspection = Inspection(method)
    for file in files:
        inspection.add(DataFile(file), None)
    tables = {name: source.cells for name, source in inspection.sources.items()}
    assert evaluate(method.outputs["out"], tables).days.sum() == sum(range(3, 83))


def test_spellings_and_markers_are_kept():
    rows = [
        f'"${1_000 + row * 97:,}.50",{13 + row % 15}/03/{1970 + row},00{100 + row},{row * 7}'
        for row in range(40)
    ]
    Path("odd.csv").write_text("\n".join(["Secret title", "", "pay,born,zip,n", *rows, "NA,, ,?"]))
    zkp.make_dummy_files("odd.csv")
    assert "Secret" not in Path("dummy/odd.csv").read_text()
    dummy = pd.read_csv("dummy/odd.csv", skiprows=2, dtype=str, keep_default_na=False)
    assert [*dummy.iloc[100]] == ["NA", "", " ", "?"]
    dummy = dummy.drop(index=100)
    assert dummy.pay.str.fullmatch(r"\$\d,\d{3}\.\d\d").all()
    assert dummy.zip.str.fullmatch(r"00\d{3}").all()
    assert pd.to_datetime(dummy.born, format="%d/%m/%Y").notna().all()


def test_notes_in_a_workbook_are_left_out_and_labels_stay_text():
    options = {"options": {"strings_to_formulas": False}}
    with pd.ExcelWriter("staff.xlsx", engine="xlsxwriter", engine_kwargs=options) as book:
        pd.DataFrame({"Made by": ["Ask", "Copy"], "Secret": ["x", "y"]}).to_excel(
            book, sheet_name="Cover", index=False
        )
        STAFF.to_excel(book, sheet_name="Staff", index=False)
    zkp.make_dummy_files("staff.xlsx")
    with ZipFile("dummy/staff.xlsx") as archive:
        assert not any(b"Secret" in archive.read(name) for name in archive.namelist())
    assert "=Yard" in {*pd.read_excel("dummy/staff.xlsx", sheet_name=1, engine="openpyxl").team}


@pytest.mark.parametrize("columns", [["name", "pay"], ["name", "team"]])
def test_a_first_row_of_data_is_not_copied(columns):
    STAFF[columns].to_csv("staff.csv", index=False, header=False)
    with pytest.raises(zkp.ZkpError, match="header_rows=0"):
        zkp.make_dummy_files("staff.csv")
    assert "Secret" not in zkp.make_dummy_files(DataFile("staff.csv", header_rows=0)).paths[0].read_text(
        "utf-8"
    )


def write_without_header(row):
    firsts, lasts = ["Ada", "Bo", "Cy", "Di"], ["Ames", "Bell", "Cole", "Dunn", "Eyre"]
    rows = [row.format(chr(97 + n), n, firsts[n % 4], lasts[n % 5]) for n in range(20)]
    Path("staff.csv").write_text("\n".join(rows))


def test_a_first_row_with_an_address_is_not_copied():
    write_without_header("Secret{0},s{0}@example.org")
    with pytest.raises(zkp.ZkpError, match="header_rows=0"):
        zkp.make_dummy_files("staff.csv")


@pytest.mark.parametrize("row", ["Secret{0},E10{1:02}", "{2} {3},Secret{0}"], ids=["id", "name"])
def test_a_first_row_that_may_also_be_a_header_is_made_up(row):
    write_without_header(row)
    assert "--header-rows 1" in str(zkp.make_dummy_files("staff.csv"))
    assert "Secret" not in Path("dummy/staff.csv").read_text()


@pytest.mark.parametrize(("header", "is_doubted"), [("Full Name,Team", True), ("name,team", False)])
def test_a_header_that_looks_like_its_rows_is_pointed_out(header, is_doubted):
    Path("staff.csv").write_text("\n".join([header, *(f"{name},Sales" for name in STAFF.name)]))
    assert ("--header-rows 0" in str(zkp.make_dummy_files("staff.csv"))) == is_doubted


def test_words_beside_a_number_are_listed_or_left_out():
    notes = [f"Complained about Dr Secret, case {row}" if row < 12 else "" for row in PEOPLE]
    STAFF.assign(note=notes, rate=[f"{row}.50 per hour" for row in PEOPLE]).to_csv("staff.csv", index=False)
    said = str(zkp.make_dummy_files("staff.csv"))
    dummy = pd.read_csv("dummy/staff.csv")
    assert "Secret" not in said + dummy.to_csv()
    assert dummy.rate.str.endswith(" per hour").all()
    assert "`rate` has real words beside its numbers: … per hour" in said


def test_real_values_are_drawn_as_often_as_others():
    real = range(1_000, 3_000, 10)
    pd.DataFrame({"rate": [*real, *real]}).to_csv("staff.csv", index=False)
    zkp.make_dummy_files("staff.csv", rows=5_000)
    assert 0.06 < pd.read_csv("dummy/staff.csv").rate.isin(real).mean() < 0.14


@pytest.mark.parametrize(
    ("pattern", "kind"),
    [("%Y%m%d", str), ("%d%m%Y", str), ("%Y%m%d", int), ("%Y%m", int), ("%Y%m%d%H%M%S", str)],
)
def test_dates_without_separators_stay_dates(pattern, kind):
    STAFF.assign(hired=STAFF.hired.dt.strftime(pattern).astype(kind)).to_parquet("staff.parquet")
    zkp.make_dummy_files("staff.parquet")
    hired = pd.read_parquet("dummy/staff.parquet").hired
    assert type(hired.tolist()[0]) is kind
    assert pd.to_datetime(hired.astype(str), format=pattern).dt.year.between(2011, 2050).all()


@pytest.mark.parametrize("teams", [2, 4, 20])
@pytest.mark.parametrize("files", [["budgets.csv"], ["staff.csv", "budgets.csv"]])
def test_a_key_of_two_columns_stays_distinct_and_joins(teams, files):
    keys = {"team": [f"Team {chr(65 + row % teams)}" for row in PEOPLE], "year": [2023] * 40 + [2024] * 40}
    STAFF.assign(**keys).to_csv("staff.csv", index=False)
    pd.DataFrame(keys).drop_duplicates().assign(budget=range(2 * teams)).to_csv("budgets.csv", index=False)
    zkp.make_dummy_files(files)
    budgets = pd.read_csv("dummy/budgets.csv")
    assert budgets.pivot(index="team", columns="year", values="budget").notna().all(axis=None)
    assert budgets.year.nunique() == 2
    if "staff.csv" in files:
        staff = pd.read_csv("dummy/staff.csv")
        assert len(staff.merge(budgets, on=["team", "year"], validate="m:1")) == len(staff) == 200


def test_no_file_is_lost():
    STAFF.to_csv("staff.csv")
    with pytest.raises(zkp.ZkpError, match="would replace the real file"):
        zkp.make_dummy_files("staff.csv", ".", force=True)
    zkp.make_dummy_files("staff.csv")
    with pytest.raises(zkp.ZkpError, match="exists already"):
        zkp.make_dummy_files("staff.csv")
    assert len(pd.read_csv(zkp.make_dummy_files("staff.csv", rows=30, force=True).paths[0])) == 30


def test_without_dummy_files_the_columns_are_listed():
    Path("job.py").write_text(
        "import pandas as pd\n"
        "s = pd.read_csv('staff.csv').rename(columns={'Gender': 'sex'})\n"
        "s['rate'] = s.pay / s['hours']\n"
        "means = s[s.team.str.lower() == 'a'].groupby('sex').rate.mean()\n"
        "print(means['F'])\n"
    )
    with pytest.raises(zkp.ZkpError, match=r"(?s): `Gender`, `pay`, `hours` and `team`\..*zkp method dummy"):
        zkp.make_method("job.py")
