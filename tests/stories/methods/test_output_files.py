"""The files of a method: what is recorded, what is written from the values, and what a check accepts."""

import json
import re
import runpy
from contextlib import chdir
from zipfile import ZipFile

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.methods.output_files_helpers import (
    make,  # noqa: F401
)
from tests.stories.methods.running import LENIENT, zkp_in
from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.files import FileTable, OutputFile
from zkp_nb.proving.bound_table import uncommitted
from zkp_nb.proving.evaluation.plans import bind_frames, evaluate_plan, instantiate
from zkp_nb.stories.methods.evaluation.comparison import compare
from zkp_nb.stories.methods.evaluation.output_files import path_in, write_output_file
from zkp_nb.stories.methods.evaluation.published import published_rows
from zkp_nb.stories.methods.running.capture import Capture
from zkp_nb.table import from_frame
from zkp_nb.verification.output_files.check import check_output_file

# ruff: noqa: F811

POLARS = "pl.read_parquet('staff.parquet').group_by('team').agg(pl.col('pay').mean().round(3)).sort('team')"
DAYS = "staff.groupby('team').day.max()"
BOOK = """with pd.ExcelWriter('out/book.xlsx') as book:
    t.to_excel(book, sheet_name='By team')
    staff.groupby('sex').size().to_frame('n').to_excel(book, sheet_name='Sexes', startrow=1)
"""
NESTED = "{'n': len(staff), 'pay': {'range': [int(staff.pay.min()), int(staff.pay.max())], 'unit': '€'}}"
WRITERS = [
    "t.reset_index().to_csv('out/t.csv')",
    "t.to_csv('out/t.csv', sep=';', decimal=',', float_format='%.1f', encoding='cp1252')",
    "t.to_csv('out/t.tsv', sep='\\t', header=False, encoding='utf-16', lineterminator='\\r\\n')",
    "t.to_csv('out/t.csv', float_format='${:,.2f}'.format, quoting=1, encoding='utf-8-sig')",
    "t.where(t.n > t.n.min()).to_csv('out/t.csv', na_rep='[REDACTED]')",
    "t.n.apply(lambda n: 'withheld' if n < 20 else n).to_csv('out/t.csv', quoting=2)",
    "staff.groupby(['team', 'sex']).agg({'pay': ['min', 'max']}).to_csv('out/t.csv')",
    "pd.crosstab(staff.team, staff.sex).to_csv('out/t.csv')",
    f"{DAYS}.to_csv('out/t.csv', date_format='%d %b %Y')",
    f"({DAYS} - staff.day.min()).to_csv('out/t.csv')",
    "with open('out/t.csv', 'w', encoding='latin-1', newline='') as f: t.to_csv(f)",
    f"{POLARS}.write_csv('out/t.csv', separator=';', float_precision=1, decimal_comma=True)",
    f"{POLARS}.write_json('out/t.json')",
    f"{POLARS}.write_ndjson('out/t.jsonl')",
    *(f"t.to_json('out/t.json', orient='{it}', indent=2)" for it in ("columns", "index", "split", "values")),
    "t.reset_index().to_json('out/t.jsonl', orient='records', lines=True, force_ascii=False)",
    f"{DAYS}.to_json('out/t.json', date_format='iso')",
    f"with open('out/t.json', 'w') as f: json.dump({NESTED}, f)",
    f"Path('out/t.json').write_text(json.dumps({NESTED}, indent=2, sort_keys=True) + '\\n')",
    "Path('out/t.json').write_text(json.dumps({'n': len(t), 'by': staff.groupby('grade').size().to_dict()}))",
    "Path('out/t.json').write_text(json.dumps(t.reset_index().to_dict('records')))",
    "Path('out/t.json').write_text(json.dumps({k: {'n': len(g)} for k, g in staff.groupby('sex')}))",
    "Path('t.tmp').write_text(json.dumps(t.n.tolist())); Path('t.tmp').rename('out/t.json')",
    "t.to_latex('out/t.tex')",
    "pd.crosstab(staff.team, staff.sex).to_latex('out/t.tex', caption='Staff', label='t:1', escape=True)",
    "with open('out/t.tex', 'w') as f: print(t.to_latex(index=False, float_format='%.1f'), file=f)",
    "t.to_markdown('out/t.md')",
    "Path('out/t.md').write_text(t.reset_index().to_markdown(index=False, floatfmt='.1f'), 'utf-8')",
    "t.n.apply(lambda n: 'withheld' if n < 20 else n).to_excel('out/t.xlsx')",
    f"{DAYS}.to_excel('out/t.xlsx')",
    BOOK,
]


def sources_of(method, folder):
    return dict.fromkeys(method.sources, pd.read_parquet(folder / "staff.parquet"))


def write_file(method, folder):
    """The method's only file, as the arguments of a check."""
    values, (file,), tables = {}, method.files, bind_frames(sources_of(method, folder))
    for name, template in method.outputs.items():
        table = from_frame(evaluate_plan(instantiate(template, tables), tables).table)
        values[name] = uncommitted(table, name).record, published_rows(table, name)
    write_output_file(folder / file.name, file, values)
    return folder / file.name, file, values


@pytest.mark.slow("methods", one_in=12)
@pytest.mark.parametrize("code", WRITERS)
def test_the_method_writes_what_the_script_does(make, tmp_path, code):
    method = Method.read(make(code).method.save(tmp_path / "job.method"))
    path, file, values = write_file(method, tmp_path)
    capture, own = Capture(files=method.files), tmp_path / file.path
    with chdir(tmp_path), capture.installed():
        runpy.run_path("job.py")
    for name, key in file.table_paths(own).items():
        assert (
            compare(method.outputs[name], sources_of(method, tmp_path), capture.frames.written[key]) is None
        )
    if file.format == "excel":
        for sheet, frame in pd.read_excel(own, None, engine="openpyxl").items():
            for engine in ("openpyxl", "calamine"):
                pd.testing.assert_frame_equal(pd.read_excel(path, sheet, engine=engine), frame)
    else:
        assert own.read_bytes() == path.read_bytes()
        for changed in (path.read_bytes() + b"7", re.sub(rb"[1-8]", b"9", path.read_bytes(), count=1)):
            own.write_bytes(changed)
            with pytest.raises(ZkpError):
                check_output_file(own, file, values, exact=False)


@pytest.mark.parametrize(
    ("writer", "name"), [("parquet", "t.parquet"), ("feather", "t.arrow"), ("csv", "t.csv.gz")]
)
def test_a_binary_file_reads_back(make, tmp_path, writer, name):
    code = f"staff.groupby('team').agg(day=('day', 'max'), n=('pay', 'size')).to_{writer}('out/{name}')"
    path, _, _ = write_file(make(code).method, tmp_path)
    frame = getattr(pd, f"read_{writer}")(path).reset_index()
    assert (frame.n.sum(), frame.team[0], str(frame.day.max())[:10]) == (60, "a", "2024-02-29")


def test_a_workbook_passes_only_with_its_own_bytes(make, tmp_path):
    """Programs disagree on which parts of an archive hold the cells."""
    path, file, values = write_file(make(BOOK).method, tmp_path)
    check_output_file(path, file, values, exact=False)
    with ZipFile(path, "a") as archive:
        archive.writestr("docProps/app.xml", "<sst><si><t>99</t></si></sst>")
    with pytest.raises(ZkpError, match="is not what"):
        check_output_file(path, file, values, exact=False)


@pytest.mark.parametrize(
    "path", ["../t.csv", "/t.csv", "C:/t.csv", "a\\..\\t.csv", ".zkp/t.csv", "job.py", "nul.csv"]
)
def test_a_path_stays_in_the_folder_and_names_no_program(path):
    with pytest.raises(MethodError):
        OutputFile(path=path, format="csv", tables=(FileTable(output="t"),))


def test_a_link_out_of_the_folder_is_refused(tmp_path):
    (tmp_path / "out").symlink_to(tmp_path.parent)
    with pytest.raises(MethodError, match="leads out"):
        path_in(tmp_path, OutputFile(path="out/t.csv", format="csv", tables=(FileTable(output="t"),)))


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize(
    ("code", "cause"),
    [
        ("t.to_json('side/u.json', orient='table')", "`orient`"),
        ("t.head(1).to_latex('side/t.tex')", "Two tables"),
        ("t.to_excel('side/staff.xlsx')", "Two tables"),
        (
            "with open('side/u.md', 'w') as f: f.write('# Pay'); f.write(t.to_markdown())",
            "more than its tables",
        ),
        ("import time; json.dump({'n': len(t), 'at': time.time()}, open('side/u.json', 'w'))", "time"),
        (
            "with pd.ExcelWriter('side/u.xlsx') as w:\n for k, g in staff.groupby('sex'): g.to_excel(w, sheet_name=k)",
            "sheet",
        ),
        ("t.set_axis([1, 1, 1]).rename_axis('k').to_json('side/u.json')", "same label"),
    ],
)
def test_a_side_file_is_left_out_unless_it_is_asked_for(make, code, cause):
    code = f"t.to_csv('out/t.csv')\n{code}"
    method, report, _ = make(code)
    assert [file.path for file in method.files] == ["out/t.csv"]
    assert any("is not part of the method" in line and cause in line for line in report)
    with pytest.raises(MethodError, match=cause):
        make(code, publish=["out", "side"])


def test_an_index_that_is_left_out_is_noted(make):
    assert "rename_axis" in make("t.set_axis([2021, 2022, 2023]).to_json('out/t.json')").report[0]
    assert not make("t.reset_index().to_json('out/t.json')").report


def test_a_date_format_must_not_hide_what_the_receipt_holds(make):
    with pytest.raises(MethodError, match="date_format"):
        make(f"{DAYS}.to_csv('out/t.csv', date_format='%Y-%m')")


@pytest.mark.slow("methods")
def test_variables_are_listed_chosen_and_checked(make):
    code = """import statsmodels.formula.api as smf, time
top, sizes, now = staff.pay.max(), t.n, time.time()
fit = smf.ols('pay ~ grade', staff).fit()"""
    with pytest.raises(MethodError, match="from `t`, `top`, `sizes` and `fit`"):
        make(code)
    with pytest.raises(MethodError, match="without a global variable `tops`"):
        make(code, ("tops",))
    method, report, _ = make(code, ("top", "sizes", "fit"), check=True)
    assert sum("agrees with the script" in line for line in report) == 3
    assert 'File out/top.csv (csv):\n  top, variable="top"' in str(method)


@pytest.mark.slow("methods")
def test_the_audit_checks_each_file_of_a_run(make, tmp_path):
    code = f"{BOOK}top = staff.pay.max()\nPath('out/n.json').write_text(json.dumps({{'n': len(staff)}}))"
    method, out = make(code, ("top",), check=True).method, tmp_path / "out"
    zkp_in(tmp_path, "run", "--method", method.save(tmp_path / "job.method"), "job.py")

    def failures():
        return " ".join(it.detail for it in zkp.audit(out, LENIENT, method=method).findings if not it.ok)

    for name in ("._top.csv", "._top.csv.zkp"):
        (out / name).write_bytes(b"\0\5\x16\7\0\2\0\0Mac OS X")
    assert not failures()
    assert "book.xlsx holds" in str(zkp.audit([*out.glob("[!.]*.zkp")], LENIENT, method=method))
    (out / "._top.csv").write_text("top\n1\n")
    (out / "n.json").write_text(json.dumps({"n": 61}))
    pd.DataFrame({"n": [1]}).to_excel(out / "book.xlsx")
    assert re.search(r"book.xlsx does not hold .*n.json does not hold .*\._top.csv", failures())
