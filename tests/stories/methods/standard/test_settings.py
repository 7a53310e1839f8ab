"""Making a standard method from a user's names and labels, and what it refuses."""

import re

import pytest

import zkp_nb as zkp
from tests.stories.methods.standard.jobs import EU, NYC, RACES, SETTINGS, UK, people, results, standard_method
from zkp_nb.cli import run
from zkp_nb.errors import MethodError
from zkp_nb.proving.project.source_files import read_tables
from zkp_nb.stories.custody.preflight import Trial
from zkp_nb.table import DataFile
from zkp_nb.table.recorded.libraries import read_source
from zkp_nb.verification.standard.recognition import recognise


def test_the_command_needs_no_file(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    assert run(["method", "make", NYC]) == 1
    assert "sex=COLUMN men=LABEL women=LABEL [unknown_sex=LABEL]" in capsys.readouterr().err
    settings = "file=in/a.xlsx sex=S men=1 women=2 women=3 race=R white=a=b unknown_race= score=Fit"
    assert run(["method", "make", NYC, *settings.split()]) == 0
    assert run(["method", "show", f"{NYC}.method"]) == 0
    printed = capsys.readouterr().out
    for phrase in (
        "(Local Law 144), edition 2",
        "women = `2`, `3`",
        "white = `a=b`",
        "`a.xlsx`; the visible sheet with these columns",
    ):
        assert printed.count(phrase) == 2


@pytest.mark.parametrize(
    ("name", "changes", "message"),
    [
        (UK, {"bonus": None, "men": []}, "needs: men, bonus"),
        (UK, {"hourly-pay": "x"}, "Did you mean 'hourly_pay'"),
        (UK, {"bonus": ["a", "b"]}, "exactly one value"),
        (UK, {"bonus": "Rate (£)"}, "two roles"),
        (UK, {"other": "M"}, "two meanings"),
        (UK, {"other": "\ud800"}, "must be text"),
        (UK, {"other": [*range(100)]}, "more than 100 labels"),
        (UK, {"file": "pay.parquet"}, ".csv or an .xlsx"),
        (UK, {"sheet": "April"}, "only for .xlsx"),
        (UK, {"other": " m"}, "two meanings"),
        (UK, {"other": " "}, "nothing but spaces"),
        (UK, {"edition": 9}, "edition=1 or edition=2"),
        (UK, {"hourly_pay": None}, "needs: hourly_pay or ordinary_pay"),
        (UK, {"ordinary_pay": "Pay"}, "exclude each other"),
        (UK, {"hourly_pay": None, "ordinary_pay": "Pay"}, "needs: pay_period, weekly_hours"),
        (UK, {"pay_period": "Paid", "every_pay_period": "weekly"}, "exclude each other"),
        (UK, {"pay_period_in": "weeks"}, "Use 'days'"),
        (EU, {"min_group": 0}, "from 1 to 100"),
        (NYC, {"min_percent": 3}, "from 0 to 2"),
        (NYC, {"outcome": None}, "needs: outcome"),
        (NYC, dict.fromkeys(["outcome", "selected", "not_selected", "score"]), "needs: outcome or score"),
        (NYC, dict.fromkeys([*RACES, "unknown_race"]), "the labels of race"),
    ],
)
def test_bad_settings_are_refused(name, changes, message):
    with pytest.raises(MethodError, match=re.escape(message)):
        standard_method(name, **changes)


@pytest.mark.parametrize(
    "options", [{"rule": "acro"}, {"publish": ["gaps.csv"]}, {"renames": {"payroll": "pay"}}]
)
def test_options_for_scripts_are_refused(options):
    with pytest.raises(MethodError, match="are fixed"):
        zkp.make_method(UK, SETTINGS[UK], **options)


def test_a_csv_file_is_read_with_its_settings(tmp_path):
    table, path = people(40), tmp_path / "export.csv"
    table.to_csv(path, sep=";", decimal=",", encoding="cp1252", index=False)
    layout = {"separator": ";", "encoding": "cp1252"}
    read = read_tables(DataFile(path), "payroll", standard_method(UK, decimal=",", **layout))
    assert read["payroll"].frame["Rate (£)"].equals(table["Rate (£)"])
    with pytest.raises(MethodError, match="agree on settings that fit it"):
        read_tables(DataFile(path), "payroll", standard_method(UK, edition=1, **layout))


def test_the_decimal_mark_can_be_agreed_for_text_in_a_workbook(tmp_path):
    people(16).assign(Bonus="1.500").to_excel(path := tmp_path / "people.xlsx", index=False)
    method = standard_method(UK, file=path.name, decimal=",")
    assert {*read_source(method.sources["payroll"].reading, path)["Bonus"]} == {1500}
    assert "the visible sheet with these columns; decimal `,`" in "".join(recognise(method).lines())


@pytest.mark.slow("methods")
def test_names_and_labels_stay_text():
    """Some are the script's own, in other roles."""
    code = "'\"]); raise SystemExit # {0} \\"
    table = people(40).replace({"M": "women", "F": code, "Female": "undeclared"})
    table = table.rename(columns={"Gender": code, "Rate (£)": "bonus", "Bonus": "hourly_pay", "Score": "sex"})
    method = standard_method(
        UK, sex=code, men="women", women=[code, "undeclared"], hourly_pay="bonus", bonus="hourly_pay"
    )
    assert results(method, table) == results(standard_method(UK), people(40))
    assert recognise(method).settings.values["sex"] == code


@pytest.mark.slow("methods", one_in=15)
@pytest.mark.parametrize(
    ("name", "changes", "column", "cell", "condition"),
    [
        (UK, {}, "Gender", "Secret", "every label of sex is declared"),
        (UK, {}, "Gender", "NULL", "every label of sex is declared"),
        (UK, {}, "Gender", "other", "every label of sex is declared"),
        (UK, {}, "On leave", None, "every label of pay_status is declared"),
        (UK, {}, "Rate (£)", None, "pay above 0"),
        (UK, {"empty_bonus": None}, "Bonus", None, "no bonus is negative or empty"),
        (EU, {}, "Gender", "F.", "every label of sex is declared"),
        (EU, {}, "Grade", None, "everyone has a category"),
        (EU, {}, "Salary", None, "no basic pay is negative or empty"),
        (EU, {}, "Bonus", -1, "no variable pay is negative"),
        (EU, {}, "Hours", 0, "everyone has hours above 0"),
        (NYC, {}, "Gender", "w", "every label of sex is declared"),
        (NYC, {}, "Ethnicity", "Secret", "every label of race is declared"),
        (NYC, {}, "Interview", 2, "every label of outcome is declared"),
        (NYC, {}, "Score", None, "everyone has a score"),
    ],
)
def test_one_undeclared_label_or_bad_amount_stops_the_handover(
    name, changes, column, cell, condition, tmp_path
):
    method, table = standard_method(name, **changes), people(40).astype(object)
    table.loc[0, ["Gender", "On leave"]] = "M", False
    table.loc[0, column] = cell
    table.to_csv(tmp_path / "people.csv", index=False)
    frames = {
        name: read_source(source.reading, tmp_path / "people.csv") for name, source in method.sources.items()
    }
    with pytest.raises(MethodError, match=f"(?s){condition}.*column `Gender`; men = `M`") as refusal:
        Trial(method).run(frames)
    assert "Secret" not in str(refusal.value)


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize("name", [UK, EU, NYC])
def test_a_totals_row_is_not_counted_as_a_person_of_unknown_sex(name, tmp_path):
    method, table = standard_method(name), people(40).astype(object)
    table.loc[39] = None
    table.loc[39, ["Rate (£)", "Bonus", "Salary", "Hours", "Score"]] = 9000
    table.to_csv(path := tmp_path / "people.csv", index=False)
    frames = {source: read.frame for source, read in read_tables(DataFile(path), None, method).items()}
    with pytest.raises(MethodError, match="nothing is signed"):
        Trial(method).run(frames)
