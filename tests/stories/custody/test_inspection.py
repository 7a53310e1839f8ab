"""The handover stops at a probable misreading of a file, and lets clean files through."""

from pathlib import Path

import openpyxl
import pandas as pd
import pyreadstat
import pytest
import xlsxwriter

from tests.table import opendocument
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method, MethodSource
from zkp_nb.formats.methods.reading import SourceReading
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal, call
from zkp_nb.signing.files.findings import DataRefused
from zkp_nb.stories.custody.inspection import Inspection
from zkp_nb.table import DataFile
from zkp_nb.table.files import read_file

HEADER = "name,sex,pay\n"
BODY = "Ada,F,310\nBo,M,295\nCy,M,200\nDi,F,120\n"
CLEAN = HEADER + BODY
ROWS = [["name", "sex", "pay"], ["Ada", "F", 3.125], ["Bo", "M", 295], ["Cy", "M", 200], ["Di", "F", 120]]
SEX = Column(name="sex")


@pytest.fixture(autouse=True)
def in_own_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def inspect(file, reader, label=SEX, accept=(), family="number", plan=None, **options):
    texts = {name: ascii(value) for name, value in options.items()}
    reading = SourceReading(file=file, reader=reader, options=texts, is_pattern="*" in file)
    columns = (op.Named(name="sex", expr=label), op.Named(name="pay", expr=Column(name="pay")))
    method = Method(
        name="job",
        sources={"staff": MethodSource(columns={"sex": "string", "pay": family}, reading=reading)},
        outputs={"out": Template(plan=plan or op.Project(input=op.Scan(table="staff"), columns=columns))},
    )
    inspection = Inspection(method, accept)
    try:
        inspection.add(DataFile(file), "staff")
        inspection.conclude(lambda _: [])
    except DataRefused as refusal:
        return refusal.findings
    assert not any("could be inspected" in note for note in inspection.sources["staff"].table.notes)
    return ()


def rows_by_finding(findings):
    return {
        finding.name if finding.kind else "bad": [row.row for row in finding.rows()] for finding in findings
    }


def inspect_text(text, reader="pandas.read_csv", **options):
    Path("staff.csv").write_text(text, "utf-8")
    return rows_by_finding(inspect("staff.csv", reader, **options))


def inspect_book(sheets, hidden="", merged="", **options):
    book = openpyxl.Workbook()
    for name, rows in sheets.items():
        sheet = book.create_sheet(name)
        sheet.sheet_state = "hidden" if name == hidden else "visible"
        for row in rows:
            sheet.append(row)
        if merged:
            sheet.merge_cells(merged)
    del book["Sheet"]
    book.save("staff.xlsx")
    return rows_by_finding(inspect("staff.xlsx", "pandas.read_excel", **options))


def is_label(text):
    return call("=", SEX, Literal(type="string", value=text))


@pytest.mark.parametrize(
    ("text", "options"),
    [
        (CLEAN, {}),
        (CLEAN, {"reader": "polars.read_csv"}),
        (CLEAN, {"usecols": ["sex", "pay"], "nrows": 2}),
        (CLEAN, {"index_col": "name"}),
        (HEADER, {}),
        (BODY, {"names": ["name", "sex", "pay"]}),
        (f"\ufeff{HEADER}\n{BODY}\n\n", {}),
        (f"Staff\n\n{CLEAN}Total,,925\n", {"skiprows": 2, "skipfooter": 1}),
        (f"# made today\n{CLEAN}# a, b, c, d\nEd,M,5\n", {"comment": "#"}),
        (f"{HEADER}Sum,F,7\nTotal Rewards,M,9\nada ,F,\n{BODY}", {}),
        (f"{CLEAN}Ed,M,1.125\n", {}),
        ("sex;pay;hours\nF;1.500;37.5\nM;800;40\n", {"sep": ";"}),
        ("sex;pay\nF;1.500\nM;800\n", {"sep": ";", "thousands": ".", "decimal": ","}),
        ("sex,pay,x,x\nF,1,1.500,3\nM,5,800,4\n", {}),
        (f"{CLEAN}Ed,f ,5\n", {"label": call("upper", call("trim", SEX))}),
        (f"{CLEAN}Ed,f,5\n", {"label": call("or", is_label("F"), is_label("f"))}),
        ("sex,pay\nF,1\nM,5\nTotal,6\n", {"label": is_label("Total")}),
    ],
)
def test_an_ordinary_file_has_no_finding(text, options):
    assert inspect_text(text, **options) == {}


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    ("text", "options", "expected"),
    [
        (f"{CLEAN}Total,,925\n", {}, {"totals-row": [6]}),
        (f"{CLEAN}\n,,925\n", {}, {"totals-row": [7]}),
        (f"{CLEAN},,925\n,,\n", {}, {"totals-row": [6], "empty-row": [7]}),
        (f"{CLEAN}Total,,925\n", {"usecols": ["sex", "pay"]}, {"totals-row": [6]}),
        (f"{CLEAN}Sales average,,231\n{BODY}", {"reader": "polars.read_csv"}, {"totals-row": [6]}),
        (f"{CLEAN}Source: payroll,,\n", {}, {"note-row": [6]}),
        (f"{HEADER}\n{BODY},,\n{BODY}", {}, {"empty-row": [7]}),
        (f"{CLEAN}Ed,M\n{BODY}", {}, {"irregular-lines": []}),
        (CLEAN, {"skipfooter": 1}, {"unread-rows": [5]}),
        ("sex,pay,pay\nF,1,2\nM,5,7\n", {}, {"repeated-heading:pay": []}),
        ("sex;pay\nF;1.500\nM;800\n", {"sep": ";"}, {"thousands:pay": [2]}),
        ("sex;pay;hours\nF;1.512;37,5\nM;800;40\n", {"sep": ";"}, {"thousands:pay": [2]}),
        (f'{CLEAN}Ed,M,"12,50"\nFe,F,"1,250"\n', {"thousands": ","}, {"thousands:pay": [6]}),
        (f"{CLEAN}Ed,m,5\nFe,F\xa0,6\n", {}, {"similar-labels:sex": [6, 7]}),
        (f"{CLEAN}Ed,\uff2d,5\nFe,F\u200b,6\n", {}, {"similar-labels:sex": [6, 7]}),
        (CLEAN, {"label": is_label("f")}, {"similar-labels:sex": [2, 5]}),
        (f"{CLEAN}Ed,m,5\nFe,F ,6\n", {"label": call("trim", SEX)}, {"similar-labels:sex": [6]}),
    ],
)
def test_a_misreading_stops_the_handover_until_it_is_accepted(text, options, expected):
    assert inspect_text(text, **options) == expected
    assert inspect_text(text, accept=expected, **options) == {}


@pytest.mark.parametrize("options", [{}, {"dtype": {"pay": "float64"}}, {"reader": "polars.read_csv"}])
def test_text_among_numbers_is_listed_and_cannot_be_accepted(options):
    text = f"{HEADER}{BODY * 30}Ed,M,-\nFe,F,\n{CLEAN}"
    assert inspect_text(text, **options) == {"bad": [122, 124], "heading-row": [124]}
    assert inspect_text(text, accept="heading-row", **options)["bad"] == [122, 124]


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    ("sheets", "options", "expected"),
    [
        ({"2026": ROWS, "Notes": [["Ask", "payroll"], ["sex", "as declared"]]}, {}, {}),
        ({"2025": ROWS, "2026": ROWS}, {"sheet_name": "2026"}, {}),
        ({"2025": ROWS, "2026": ROWS}, {"hidden": "2025"}, {"hidden-sheet": [], "unread-sheet": []}),
        ({"A": ROWS, "B": ROWS[1:]}, {}, {"unread-sheet": []}),
        ({"A": [["Title"], [], *ROWS, ["Total", None, 1]]}, {"header": 2}, {"totals-row": [8]}),
        ({"A": [*ROWS, ["Ed", "M", "1.500"]]}, {}, {"thousands:pay": [6]}),
        ({"A": [*ROWS, ["Ed", 7, 5]]}, {}, {"bad": [6]}),
        ({"A": ROWS}, {"merged": "B3:B4"}, {"merged-cells:sex": [4]}),
        ({"A": [*ROWS, ["Ed", "M", "#N/A"], ["Fe", "F", "=1+1"]]}, {}, {"bad": [6, 7]}),
    ],
)
def test_workbooks(sheets, options, expected):
    assert inspect_book(sheets, **options) == expected


@pytest.mark.parametrize(
    ("rows", "expected"),
    [
        ([], {}),
        (
            [["Ed", opendocument.cell("M", rows_spanned=2), 5], ["Fe", opendocument.COVERED, 6]],
            {"merged-cells:sex": [7]},
        ),
        ([[opendocument.cell("Ed", rows_spanned=2), "M", 5], [opendocument.COVERED, "M", 6]], {}),
        ([["Ed", "M", opendocument.ERROR]], {"bad": [6]}),
        ([[opendocument.ERROR, "M", 5]], {}),
        ([["Ed", "M", opendocument.zero_shown_as("#N/A")]], {"bad": [6]}),
        ([["Ed", "M", opendocument.zero_shown_as("Err:502")]], {"bad": [6]}),
        ([["Ed", "M", opendocument.zero_shown_as("0")]], {}),
        ([["Ed", "M", '<table:table-cell table:formula="of:=1+1"/>']], {"bad": [6]}),
        ([["Ed", opendocument.cell("M", rows_spanned=2), 5], ["Fe", opendocument.covered("M"), 6]], {}),
        (
            [["Ed", opendocument.cell("M", rows_spanned=2), 5], ["Fe", opendocument.covered("F"), 6]],
            {"merged-cells:sex": [7]},
        ),
    ],
)
def test_opendocument_spreadsheets(rows, expected):
    opendocument.write("staff.ods", data=ROWS + rows)
    assert rows_by_finding(inspect("staff.ods", "pandas.read_excel", engine="calamine")) == expected


def test_bad_cells_of_other_types():
    assert inspect_text("sex,pay\nF,True\nM,yes\nF,\nM,False\n", family="bool") == {"bad": [3]}
    dates = "sex,pay\nF,2026-01-31\nM,2026-02-30\nF,\nM,2026-03-01\n"
    assert inspect_text(dates, family="time", parse_dates=["pay"]) == {"bad": [3]}


def test_the_fix_for_a_title_keeps_the_rows_that_the_script_skips():
    with pytest.raises(ZkpError, match="until it is in row 2"):
        inspect_text(f"Staff\nApril\nDraft\n{CLEAN}", skiprows=1)
    assert inspect_text(f"Staff\n{CLEAN}", skiprows=1) == {}


def test_a_missing_column_comes_with_its_cause():
    for text, cause in [
        (f"Staff\n\n{CLEAN}", "header is in row 3"),
        (CLEAN.replace(",", ", "), "A space follows"),
        (CLEAN.replace(",", ";"), "is a semicolon"),
        (CLEAN.replace("pay", "Pay "), "differs from `pay` in spaces or case"),
    ]:
        with pytest.raises(ZkpError, match=cause):
            inspect_text(text)
    with pytest.raises(ZkpError, match="The workbook has: `May`"):
        inspect_book({"May": ROWS}, sheet_name="April")
    with pytest.raises(ZkpError, match="its columns are in the sheet `May`"):
        inspect_book({"Cover": [["Staff"]], "May": ROWS})


def test_rows_are_placed_in_the_files_of_a_pattern():
    Path("staff-1.csv").write_text(CLEAN)
    Path("staff-2.csv").write_text(f"{HEADER}\nEd,m,5\n")
    (finding,) = inspect("staff-*.csv", "pandas.read_csv")
    assert [*map(str, finding.rows())] == ["staff-2.csv, row 3: `sex` is 'm'"]


def test_files_with_types():
    frame = pd.DataFrame([*ROWS[1:], ["Ed", "M", 0], ["Total", None, 1]], columns=ROWS[0])
    frame.to_parquet("staff.parquet")
    assert rows_by_finding(inspect("staff.parquet", "pandas.read_parquet")) == {"totals-row": [6]}
    pyreadstat.write_xport(frame[:5].assign(name="x" * 90), "staff.xpt", file_format_version=5)
    findings = inspect("staff.xpt", "pandas.read_sas", encoding="ascii")
    assert rows_by_finding(findings) == {"different-values:pay": [5]}


def test_an_acceptance_covers_only_what_it_names():
    text = f"{CLEAN}Ed,m,5\n"
    assert inspect_text(text, accept=["totals-row", "similar-labels:name"]) == {"similar-labels:sex": [6]}
    assert inspect_text(text, accept="similar-labels") == {}
    with pytest.raises(ZkpError, match="no finding 'all'"):
        inspect_text(text, accept="all")


def test_our_reader_takes_no_error_for_zero():
    opendocument.write("staff.ods", data=[*ROWS, ["Ed", "M", opendocument.zero_shown_as("#DIV/0!")]])
    assert read_file("staff.ods")["pay"].null_count == 1


def write_formula(cell, formula, mode="auto"):
    """XlsxWriter stores 0 as its result."""
    with xlsxwriter.Workbook("staff.xlsx") as book:
        book.set_calc_mode(mode)
        sheet = book.add_worksheet()
        for number, row in enumerate(ROWS):
            sheet.write_row(number, 0, row)
        sheet.write_formula("C5", "=2*60", value=120)
        sheet.write_formula(cell, formula)


def womens_total():
    women = op.Filter(
        input=op.Scan(table="staff"), predicate=call("=", SEX, Literal(type="string", value="F"))
    )
    total = op.Aggregate(
        input=women, measures=(op.Measure(name="total", function="sum", arg=Column(name="pay")),)
    )
    return op.Project(input=total, columns=(op.Named(name="total", expr=Column(name="total")),))


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    ("cell", "formula", "mode", "rows"),
    [
        ("C2", "=C4*1.1", "auto", [2]),
        ("C2", "=C4*1.1", "manual", [2]),
        ("C2", "=1/0", "auto", [2]),
        ("C2", "=MAX(0,C4-C3)", "auto", []),
        ("C2", "=OWN_MACRO(C4)", "auto", []),
        ("C3", "=C4/7", "auto", []),
        ("C3", "=1/0", "auto", []),
        ("A2", "=C4", "auto", []),
    ],
)
def test_a_stored_zero_stops_the_handover_only_if_it_makes_a_figure_wrong(cell, formula, mode, rows):
    write_formula(cell, formula, mode)
    findings = inspect("staff.xlsx", "pandas.read_excel", plan=womens_total())
    assert rows_by_finding(findings) == ({"uncalculated:pay": rows} if rows else {})


def test_our_reader_takes_a_stored_zero():
    write_formula("C2", "=1-1")
    assert read_file("staff.xlsx")["pay"].to_pylist() == [0, 295, 200, 120]


@pytest.mark.parametrize(("sex", "expected"), [("F", {"bad": [6]}), ("M", {})])
def test_an_error_that_is_stored_as_zero_matters_only_in_a_figure(sex, expected):
    opendocument.write("staff.ods", data=[*ROWS, ["Ed", sex, opendocument.zero_shown_as("#N/A")]])
    findings = inspect("staff.ods", "pandas.read_excel", plan=womens_total(), engine="calamine")
    assert rows_by_finding(findings) == expected


def test_an_empty_cell_among_booleans_is_named():
    rows = [["sex", "pay"], ["F", True], ["M", None], ["F", False]]
    assert inspect_book({"A": rows}, family="bool") == {"bad": [3]}


@pytest.mark.parametrize(
    ("text", "function", "expected"),
    [
        (f"{CLEAN}Ed,m,5\n", "sum", {}),
        (f"{CLEAN}Ed,f,5\n", "sum", {"similar-labels:sex": [6]}),
        (f"{CLEAN}Total,,925\n", "sum", {}),
        (f"{CLEAN}Total,F,925\n", "sum", {"totals-row": [6]}),
        ("sex,pay,pay\nF,1,2\nM,5,7\n", "count", {}),
        ("sex,pay,pay\nF,1,2\nM,5,7\n", "sum", {"repeated-heading:pay": []}),
    ],
)
def test_a_finding_stops_the_handover_only_if_a_figure_depends_on_it(text, function, expected):
    women = op.Filter(input=op.Scan(table="staff"), predicate=is_label("F"))
    measure = op.Measure(name="n", function=function, arg=Column(name="pay") if function == "sum" else None)
    figure = op.Named(name="n", expr=Column(name="n"))
    plan = op.Project(input=op.Aggregate(input=women, measures=(measure,)), columns=(figure,))
    assert inspect_text(text, plan=plan) == expected
