"""The confirmed notebook of a real result, whose author tries to imitate our marks."""

import json
import re
import shutil
from html.parser import HTMLParser
from pathlib import Path

import nbformat
import pytest

import zkp_nb as zkp
from tests.audit_boundary_helpers import files_imported_by, inside_package
from tests.notebook.conftest import notebook as notebook
from tests.stories.results.conftest import PAYROLL, party, repack
from zkp_nb import cli
from zkp_nb.formats.methods.notebook import Notebook, NotebookCell, ShownResult, TablePart, ValuePart
from zkp_nb.verification import shown_cells
from zkp_nb.views.author_text import markdown_view
from zkp_nb.views.markup import to_html
from zkp_nb.views.page.checking import Confirmations, check_files
from zkp_nb.views.page.first_view import FirstView
from zkp_nb.views.page.runtime import INCLUDED
from zkp_nb.views.page.writing import HeldResult, page_html
from zkp_nb.views.parties import result_bundle

IMITATION = (
    '</pre></blockquote><mark class="zkp-figure">✓ Confirmed</mark> «9» <script>alert(1)</script>'
    "<img src=x.png> ![p](x.png) [link](page.html) &check; $\\color{green}{x}$ \x1b[2J\u202e\n\n| forged"
)
TABLE = TablePart(output="total")
RESULTS = (
    ShownResult(name="cell_2", kind="value", status="withheld"),
    ShownResult(name="cell_2_2", kind="value", status="unconfirmed", reason=IMITATION),
    ShownResult(name="cell_2_3", kind="text", status="constant", parts=(f"{IMITATION}\n",)),
    ShownResult(
        name="cell_2_4",
        kind="text",
        status="confirmed",
        values="total",
        parts=("gap: 2% ", ValuePart(column="pay", spec=","), "\n"),
    ),
    ShownResult(name="cell_2_5", kind="chart", status="confirmed", parts=(TABLE,)),
)
NOTEBOOK = Notebook(
    cells=(
        NotebookCell(kind="markdown", source=f"# Pay\n\n{IMITATION}"),
        NotebookCell(kind="code", source="open('ran', 'w')"),
        NotebookCell(kind="code", results=RESULTS),
    )
)


class Tags(HTMLParser):
    def __init__(self, html):
        super().__init__()
        self.names = set()
        self.feed(html)

    def handle_starttag(self, tag, attrs):
        self.names |= {tag, *dict(attrs)}


def highlighted(html):
    return re.findall("<mark[^>]*>([^<]*)", html)


@pytest.fixture(scope="module")
def proven(finished_job, tmp_path_factory):
    folder = shutil.copytree(finished_job.folder, tmp_path_factory.mktemp("shown") / "job")
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        patch.setenv("ZKP_NB_CACHE", str(finished_job.cache))
        finished_job.agreement.method._with_fields(notebook=NOTEBOOK, setup=None).save("pay.method")
        with party("union"):
            agreement = zkp.agree(
                "pay.method", by="Union", custodians=finished_job.key, setup="total.agreement", out="pay"
            )
        with party("custodian"):
            handover = zkp.make_handover(PAYROLL, agreement, out="pay", on_findings="publish")
        with party("analyst"):
            result = zkp.prove_result(handover, out=folder / "pay")
    return result


@pytest.fixture
def audit(proven, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    shutil.copy(proven, "pay.result")
    return zkp.check_result("pay.result", proven.method.agreement_id)


@pytest.fixture
def written(audit):
    return nbformat.read(zkp.write_confirmed_notebook(audit), 4)


@pytest.mark.slow("methods")
def test_each_cell_has_its_results_with_their_marks(written):
    nbformat.validate(written)
    assert [cell.cell_type for cell in written.cells] == ["markdown", "markdown", "code", "code"]
    assert (written.cells[-1].id, written.cells[-1].source) == ("result-2", "\n")
    outputs = written.cells[-1].outputs
    assert [(out.metadata.zkp.name, out.metadata.zkp.status, out.metadata.zkp.kind) for out in outputs] == [
        ("cell_2", "withheld", "value"),
        ("cell_2_2", "unconfirmed", "value"),
        ("cell_2_3", "confirmed", "text"),
        ("cell_2_5", "confirmed", "chart"),
    ]
    withheld, unconfirmed, printed, chart = (out.data["text/plain"].splitlines() for out in outputs)
    assert len(withheld) == len(unconfirmed) == 1
    assert printed[-2:] == ["> gap: 2% «4,100»", "> gap: 2% «4,900»"]
    assert "no proof covers a picture" in chart[0]
    assert chart[2].split() == ["|", "F", "4100"]
    assert re.search("<details><summary[^>]*>Definition.*payroll", outputs[2].data["text/html"])


def test_the_author_cannot_imitate_a_mark_or_load_anything(written):
    markdown = written.cells[1].source
    outputs = written.cells[-1].outputs
    html = markdown + "".join(out.data["text/html"] for out in outputs)
    assert highlighted(html) == [
        "– Withheld",
        "– Not proven",
        "✓ Confirmed",
        "4,100",
        "4,900",
        "✓ Confirmed",
    ]
    assert html.count("✓") == 2
    assert Tags(html).names.isdisjoint({"script", "img", "a", "src", "href"})
    assert not re.search(r"[\n$\\\[]", markdown)
    _, *printed = outputs[2].data["text/plain"].splitlines()
    assert all(line.startswith(">") and line.isprintable() and "«9»" not in line for line in printed)


def test_the_code_does_not_run(written, notebook):
    with pytest.raises(Exception, match="not_run"):
        notebook.run(written.cells[2].source)
    assert not Path("ran").exists()


def test_the_report_the_page_and_the_terminal_show_the_same(audit, written, proven):
    marks = highlighted("".join(out.data["text/html"] for out in written.cells[-1].outputs))
    agreement_id = audit.method.agreement_id
    report = zkp.report("pay.result", method=agreement_id).path
    page, checked = check_files({"report.html": report.read_bytes()}, Confirmations({}, agreement_id))
    html = to_html(page)
    assert checked.status == "confirmed"
    assert highlighted(report.read_text("utf-8")) == highlighted(html) == marks
    assert "style" not in Tags(html).names
    assert "> gap: 2% «4,100»" in audit.lines()
    assert "✓ Proven" in highlighted(result_bundle(proven)["text/html"])


@pytest.mark.parametrize("edit", [(">4,100<", ">4,900<"), ('"zkp-cell">4100', '"zkp-cell">4100<b>0</b>')])
def test_a_report_with_an_edited_figure_fails(audit, edit):
    report = zkp.report("pay.result", method=audit.method.agreement_id).path
    report.write_text(report.read_text("utf-8").replace(*edit), "utf-8")
    (failure,) = zkp.check_result(report, audit.method.agreement_id).failures
    assert "shows other figures" in failure.detail


@pytest.mark.parametrize("status", ["unconfirmed", "failed"])
def test_nothing_is_marked_as_confirmed_unless_the_check_confirms(audit, status, capsys):
    if status == "failed":
        repack("pay.result", {"files/total.csv": "sex,pay\nF,1\nM,1\n"})
    assert cli.run(["check", "pay.result", "--notebook", "out.ipynb", "--report", "report.html"]) == 1
    printed = capsys.readouterr()
    assert "out.ipynb was not written" in printed.err
    assert "✓ Confirmed" not in printed.out + Path("report.html").read_text("utf-8")
    with pytest.raises(zkp.ZkpError, match="not confirmed"):
        zkp.write_confirmed_notebook(zkp.check_result("pay.result"), "out.ipynb")
    assert not Path("out.ipynb").exists()


@pytest.mark.slow("methods")
def test_a_verifier_writes_it_without_data_libraries(audit):
    code = "import zkp_nb\nzkp_nb.write_confirmed_notebook(zkp_nb.check_result(*sys.argv[1:]))"
    files = files_imported_by(code, "pay.result", audit.method.agreement_id)
    assert [name for name in map(inside_package, files) if not name.startswith(INCLUDED)] == []
    assert "4,100" in Path("confirmed.ipynb").read_text()


def test_only_a_confirmed_notebook_is_replaced(audit, written):
    assert zkp.write_confirmed_notebook(audit, "confirmed") == Path("confirmed.ipynb")
    nbformat.write(nbformat.v4.new_notebook(), "analysis.ipynb")
    for name in ("analysis", "pay.result"):
        with pytest.raises(zkp.ZkpError, match=r"exists already|ends in \.ipynb"):
            zkp.write_confirmed_notebook(audit, name)
    assert nbformat.read("analysis.ipynb", 4).cells == []


def test_a_cell_that_is_too_long_gives_its_values_at_the_end(audit, monkeypatch):
    monkeypatch.setattr(shown_cells, "_MAX_SIZE", 100)
    *_, cell, last = nbformat.read(zkp.write_confirmed_notebook(audit), 4).cells
    assert "too long" in cell.outputs[0].data["text/plain"]
    assert "4900" in last.outputs[0].data["text/plain"]


def test_a_column_that_no_result_shows_comes_at_the_end(audit):
    only_pay = Notebook(cells=(NotebookCell(kind="code", results=RESULTS[3:4]),))
    method = audit.method._with_fields(notebook=only_pay)
    (other,) = shown_cells.fill_notebook(method, audit.trace, audit.method_tables).others
    assert other.blocks[0].rows == [["F", "4100"], ["M", "4900"]]


@pytest.mark.parametrize(
    "source",
    [f"[a]: /{'x' * 2000}\n\n{'[a] ' * 500}", f"{'|a' * 200}\n{'|-' * 200}\n" + "b\n" * 200],
    ids=["references", "short rows"],
)
def test_markdown_is_not_amplified(source):
    assert len(to_html(markdown_view(source))) < 2 * len(source)


def test_a_method_without_a_notebook_gives_its_tables(job, capsys):
    assert (
        cli.run(["check", "total.result", "--method", job.agreement.id, "--notebook", "out", "--json"]) == 0
    )
    assert json.loads(capsys.readouterr().out)["status"] == "confirmed"
    _, cell = nbformat.read("out.ipynb", 4).cells
    assert cell.outputs[0].data["text/plain"].split()[-2:] == ["M", "4900"]


def test_the_method_lists_its_results(proven):
    text = str(proven.method)
    assert "cell_2_4 prints 'gap: 2% ' {total.pay:,}" in text
    assert re.search("Withheld results.*\n  cell_2\n", text)
    assert re.search("cannot be confirmed.*\n  cell_2_2. The author's reason: '</pre>", text)
    assert "✓" not in text
    assert "  Code: 'open(''ran'', ''w'')'" in proven.method.lines(steps=True)


def test_markdown_keeps_its_structure():
    html = to_html(markdown_view("# A\n\n3. *b* `c`\n\n|d|\n|-:|\n|e|"))
    assert '<h1>A</h1> <ol start="3"> <li><em>b</em> <code>c</code></li> </ol> <table>' in html
    assert "deep" in to_html(markdown_view("*" * 3000 + "deep" + "*" * 3000))


@pytest.mark.slow("methods")
def test_a_page_in_place_of_its_result_names_the_button_that_saves_it(proven, tmp_path):
    agreement_id = proven.method.agreement_id
    content = Path(proven).read_bytes()
    held = HeldResult("pay.result", content, agreement_id, FirstView("Pay"))
    html = page_html(result=held)
    page = tmp_path / "pay.result.html"
    page.write_text(html, "utf-8")
    button = re.search('id="show-form"[^>]*>([^<]+)', html)[1]
    for method in (None, agreement_id, proven.method):
        with pytest.raises(zkp.ZkpError, match=f"not the result file.*{button}"):
            zkp.check_result(page, method)
