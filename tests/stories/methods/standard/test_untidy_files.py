"""A payroll as people keep it gives the table of a clean one, or a refusal that names its cause."""

import re
from pathlib import Path

import openpyxl
import pytest

from tests.stories.methods.standard.jobs import UK, people, rows_of, standard_method
from zkp_nb import Method
from zkp_nb.errors import MethodError, TableError
from zkp_nb.formats.methods.heading_rules import READER, HeadingRules
from zkp_nb.formats.methods.reading import SourceReading
from zkp_nb.proving.evaluation.plans import evaluate
from zkp_nb.signing.files.findings import DataRefused
from zkp_nb.stories.custody.decision import Decision
from zkp_nb.stories.custody.inspection import Inspection
from zkp_nb.stories.custody.preflight import Trial
from zkp_nb.stories.custody.preview import make_preview
from zkp_nb.table import DataFile
from zkp_nb.table.recorded.by_headings.frame import read_by_headings

RULES = {"labels": {"Sex": ["M", "Not given"]}, "amounts": ["Pay"], "currency": "GBP"}
HEADER = ["Sex", "Pay"]


@pytest.fixture
def read(tmp_path):
    def read_content(content, **rules):
        if isinstance(content, openpyxl.Workbook):
            content.save(path := tmp_path / "pay.xlsx")
        else:
            path = tmp_path / "pay.csv"
            path.write_bytes(content if isinstance(content, bytes) else content.encode())
        return read_by_headings(path, HeadingRules(**RULES | rules))

    return read_content


def workbook(**sheets):
    book = openpyxl.Workbook()
    for name, rows in sheets.items():
        sheet = book.create_sheet(name)
        for row in rows:
            sheet.append(row)
    return book


def with_pay(*cells):
    return "Sex;Pay\n" + "".join(f"M;{cell}\n" for cell in cells)


@pytest.mark.parametrize(
    "content",
    [
        "Sex,Pay\nM,1500\nNot given,12.5\n",
        "April payroll\nRun by;HR\n\n SEX ;pay\r\nm ;1.500\r\n;\r\nnot\xa0 GIVEN;12,50\r\n",
        'Sex, Pay\nM, "£1,500"\n   \nNot given, 12.5\n'.encode("cp1252"),
        "Pay\tSex\t\n1\u202f500 €\tM\u200b\t\n12,5 EUR\tNot given\t\n".encode("utf-16"),
        "sep=|\nSex|Pay\nM|1.5e3\nNot given|12.499999999999998",
    ],
)
def test_a_csv_file_in_any_style_gives_the_same_table(read, content):
    assert rows_of(read(content)[HEADER]) == [["M", 1500], ["Not given", 12.5]]


def test_the_visible_sheet_with_the_headings_is_read(read):
    rows = [["April"], [], [None, *HEADER, "Name"], [None, "m", "£1,500", "Al "], [], [None, "M", 12.5, 7]]
    book = workbook(Old=[HEADER, ["M", 1]], Notes=[["Pay"]], New=rows)
    book["Old"].sheet_state = "hidden"
    frame = read(book)
    assert rows_of(frame) == [["M", 1500, "Al "], ["M", 12.5, "7"]]
    assert [frame.attrs[name] for name in ("sheet", "header_row", "rows")] == ["New", 3, (4, 6)]
    assert "Skipped 2 rows above the header." in frame.attrs["notes"]
    assert rows_of(read(book, sheet_name="old")) == [["M", 1]]


@pytest.mark.parametrize(
    ("cells", "rules", "values"),
    [
        (["1.500", "800"], {"decimal": ","}, [1500, 800]),
        (["1.500", "800"], {"decimal": "."}, [1.5, 800]),
        (["12.345", "12.5"], {}, [12.345, 12.5]),
        (["1.500", "0.250"], {}, [1.5, 0.25]),
        (["1,500", "1,000,000"], {}, [1500, 1_000_000]),
        (["-£5", "£-5", "\u22125", " "], {}, [-5, -5, -5, None]),
        (["1'500 CHF", "0"], {}, [1500, 0]),
    ],
)
def test_amounts(read, cells, rules, values):
    assert [pay for _, pay in rows_of(read(with_pay(*cells), **rules))] == values


def test_what_is_no_number_stays_text(read):
    cells = [
        "-",
        "£",
        "n/a",
        "NaN",
        "inf",
        "1e999",
        "5%",
        "12k",
        "12²",
        "37:30",
        "(5)",
        "1 5",
        "1,2,3",
        "--5",
    ]
    assert [*read(with_pay(*cells))["Pay"]] == cells
    book = workbook(Staff=[HEADER, ["M", 1], ["M", True], ["M", "#DIV/0!"], [None, "=B2"]])
    assert [*read(book)["Pay"]] == [1, "True", "#DIV/0!", "#a formula without a stored result"]


def test_the_workbook_of_the_guide_gives_the_printed_gaps():
    docs = Path(__file__).parents[4] / "docs"
    leave = {"pay_status": "Leave", "full_pay": "No", "reduced_pay": "Yes"}
    method = standard_method(UK, men="Male", hourly_pay="Hourly rate", **leave)
    frame = read_by_headings(
        docs / "examples/payroll.xlsx", method.sources["payroll"].reading.heading_rules()
    )
    gaps = rows_of(evaluate(method.outputs["gaps"], {"payroll": frame}))
    printed = "\n".join(f"| {measure:21} | {percent:7} |" for measure, percent in gaps)
    assert f"percent |\n{printed}\n\n" in (docs / "methods.md").read_text("utf-8")


def test_categories_and_ids_get_one_spelling(read):
    content = "Sex,Pay,Job,Id\nM,1,CLERK,007\nM,1,Clerk ,7.0\nM,1,Clerk,e1\nM,1,Clerks,E1 \nM,1, ,70\n"
    frame = read(content, categories=["Job"], ids=["Id"])
    assert rows_of(frame[["Job", "Id"]].T) == [
        ["Clerk", "Clerk", "Clerk", "Clerks", None],
        ["007", "007", "E1", "E1", "70"],
    ]


@pytest.mark.parametrize(
    ("content", "rules", "cause"),
    [
        (with_pay("800", "1.500"), {}, "row 3 of column 'Pay'.*thousands or decimals"),
        (with_pay("1,500"), {}, "comma may separate thousands"),
        (with_pay("12.5", "1.500"), {}, "point may separate thousands"),
        ("Sex,Pay,Hours\nM,41.255,37.5\n", {"amounts": ["Pay", "Hours"]}, "thousands"),
        (with_pay("12.5", "12,5"), {}, "a point in row 2.*a comma in row 3"),
        (with_pay("12.5"), {"decimal": ","}, "a comma in the agreed setting"),
        (with_pay("£5", "€5"), {}, "different currencies"),
        (with_pay("5", "$5"), {}, "no currency sign.*USD"),
        (with_pay("5"), {"sep": ","}, "separated by semicolons"),
        ("M,5\nSex,Pay\nM,6\n", {}, "Row 1 .* above the header"),
        ("Sex,Pay,PAY\nM,5,6\n", {}, "'Pay' is repeated in columns 2 and 3"),
        ("Title\nSex,Pays\nM,5\n", {}, "row 2 of pay.csv lacks 'Pay'"),
        ("Sex,Pay\nM,5\nM,1,500\n", {}, "line 3 has 3"),
        ("Sex,Pay\nM,5\nM,5\nM", {}, "line 4 has 1"),
        ("Sex,Pay,\nM,5,\nM,1,500\nM,5,\n", {}, "Row 3 .* beyond the last heading"),
        ('Sex,Pay\n"M,5\nM,6\n', {}, "quote in line 2"),
        ("Sex,Pay,Job\nM,5,#N/A\n", {"categories": ["Job"]}, "'Job'.*has an error.*row 2"),
        ("Sex,Pay\n", {}, "no rows"),
        ("M,5\n", {}, "No header"),
        ("", {}, "empty"),
    ],
)
def test_a_doubtful_csv_file_is_refused(read, content, rules, cause):
    with pytest.raises(TableError, match=cause):
        read(content, **rules)


@pytest.mark.slow("methods")
def test_the_handover_lists_bad_amounts_and_repeated_ids_by_their_rows_in_the_file(tmp_path):
    staff = people(16).assign(Number=[*range(15), 14]).astype(object)
    staff.loc[:3, "Bonus"] = ["inf", "1e999", "#N/A", "£1,500"]
    (tmp_path / "people.csv").write_bytes(f"April\n\n{staff.to_csv(index=False)}".encode())
    method = standard_method(UK, id="Number")
    inspection = Inspection(method)
    inspection.add(DataFile(tmp_path / "people.csv"), None)
    with pytest.raises(DataRefused) as refusal:
        inspection.conclude(Trial(method).run)
    assert re.findall(r"row (\d+):", refusal.value.report(None)) == ["4", "5", "6", "18", "19"]


def test_a_doubtful_workbook_is_refused(read):
    rows = [HEADER, ["M", 1], ["M", 2]]
    book = workbook(North=rows, South=rows)
    book["South"].merge_cells("A2:A3")
    for sheet, cause in {
        None: "Several sheets",
        "East": "'North', 'South'",
        "South": "2 to 3.*merged",
    }.items():
        with pytest.raises(TableError, match=cause):
            read(book, sheet_name=sheet)


@pytest.mark.parametrize(
    "options", [{}, {"amounts": "3"}, {"amounts": "['a', 'A']"}, {"amounts": "['a']", "nrows": "5"}]
)
def test_a_method_with_invalid_rules_is_refused(options):
    with pytest.raises(MethodError, match=READER):
        SourceReading(file="pay.csv", reader=READER, options=options)


def test_the_rules_are_printed_and_need_version_3():
    method = standard_method(UK)
    assert "Case and extra spaces are ignored" in str(method)
    with pytest.raises(MethodError, match="version 2"):
        Method(name="old", sources=method.sources, outputs=method.outputs)


def preview_of(folder, rows):
    method = standard_method(UK, file="people.xlsx")
    header = ["Name", "Gender", "On leave", "Rate (£)", "Bonus"]
    workbook(Staff=[header, *rows]).save(folder / "people.xlsx")
    inspection = Inspection(method)
    inspection.add(DataFile(folder / "people.xlsx"), None)
    trial = Trial(method)
    notes = inspection.conclude(trial.run)
    return make_preview(
        method, inspection.sources, trial.review, Decision(method, trial.review.findings), notes
    )


def staff_rows(on_leave):
    return [[f"P{number}", "MF"[number % 2], number < on_leave, 12 + number, 50] for number in range(100)]


@pytest.mark.slow("methods", one_in=2)
@pytest.mark.parametrize(("on_leave", "marked"), [(1, [("men and women on reduced pay",)]), (7, [])])
def test_the_custodian_is_warned_of_a_small_headcount(tmp_path, on_leave, marked):
    preview = preview_of(tmp_path, staff_rows(on_leave))
    assert [figure.labels for figure in preview.small_figures] == marked
    assert any(
        f"has a figure about {'one person' if marked else '7 people'}" in note for note in preview.notes
    )


@pytest.mark.slow("methods")
def test_subheadings_footnotes_and_dashes_get_advice(tmp_path):
    rows = [["Al", "M", False, 12, "-"], ["Warehouse"], *staff_rows(0), ["* excludes contractors"]]
    with pytest.raises(DataRefused) as refusal:
        preview_of(tmp_path, rows)
    report = refusal.value.report()
    assert "Write 0 for no amount" in report
    assert re.search(r"subheadings.*\n.*row 3: .*Warehouse.*\n.*row 104: .*\n +Delete such rows", report)
    assert "do not meet a condition" not in report
