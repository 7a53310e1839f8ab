from __future__ import annotations

import base64
import json
import re
from contextlib import closing
from dataclasses import replace
from html import unescape
from pathlib import Path
from typing import TYPE_CHECKING

import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.cli import run
from zkp_nb.formats.embedded import embedded_receipts
from zkp_nb.verification.auditing.conclusions import risks, setup_advice

if TYPE_CHECKING:
    from tests.notebook.conftest import Notebook

RELEASED = Path(__file__).parents[1] / "compatibility" / "v1" / "receipts"

WORK = """
adults = loans[loans.age >= 18]
adults.zkp.prove(zkp.filter("age >= 18"), parents=loans)
adults.zkp.prove(zkp.group_rates("grade", "age >= 40"))
odd = adults[["grade"]].map(repr)
odd.zkp.prove(parents=[adults])
unrelated = loans.head(20)[["income"]] * 7
unrelated.zkp.commit()
"""


def _section(path: Path, name: str) -> str:
    html = path.read_text("utf-8").partition(f'<section id="{name}">')[2].partition("</section>")[0]
    return unescape(re.sub("<[^>]*>", "", html))


def test_a_notebook_becomes_a_report(notebook: Notebook, loans: pd.DataFrame) -> None:
    notebook.set(loans=loans, zkp=zkp)
    with pytest.raises(zkp.ZkpError, match="Nothing is committed yet"):
        notebook.run("%zkp_report")
    notebook.run(WORK)
    whole = notebook.run('%zkp_report --title "Loans <b>"')
    html = whole.path.read_text("utf-8")
    assert whole.path.name == "report.html"
    assert "<h1>Loans &lt;b&gt;</h1>" in html
    assert 'zkp-banner-unconfirmed"' in html
    assert not re.search('<script|<link|src=|href="(?!#|data:)|`', html)
    assert "unrelated" in _section(whole.path, "lineage")
    assert "Rate of rows with age >= 40 by grade in adults" in _section(whole.path, "claims-and-results")
    gaps = _section(whole.path, "what-is-not-proven")
    assert "odd is said to come from adults" in gaps
    assert "Where loans and unrelated came from" in gaps.replace("unrelated and loans", "loans and unrelated")
    cheats = _section(whole.path, "what-this-relies-on")
    for words in ("its maker could forge", "could have made up or edited", "none is signed"):
        assert words in cheats
    assert "Rate of rows with age >= 40 by grade" in _section(whole.path, "results")
    assert "No signature and no timestamp" in _section(whole.path, "who-and-when")
    assert re.search("Constants[^A-Z]*18", _section(whole.path, "what-is-disclosed"))

    part = notebook.run("zkp.report(adults, 'adults', notes={'2b': 'From the <i>archive.'})")
    assert [each.name for each in part.audit.trace.tables] == ["loans", "adults"]
    governance = _section(part.path, "data-governance")
    assert "The author states, without proof: From the <i>archive." in governance
    assert "Rate of rows" in governance.partition("10(2)(f)")[2].partition("10(2)(g)")[0]
    assert zkp.trace(part).came_from("adults", "loans").exact
    assert "a verdict is about one" in zkp.verify(part).failure
    assert notebook.run("%zkp_report unrelated --out alone.html").audit.trace.tables[0].name == "unrelated"


def test_the_receipts_in_a_report_are_verified(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    given, report = [RELEASED / "mean.zkp", RELEASED / "share.zkp"], tmp_path / "report.html"
    assert run(["audit", *map(str, given), "--report", str(report)]) == 1
    assert embedded_receipts(report) == [(each.name, each.read_bytes()) for each in given]
    assert str(RELEASED) not in _section(report, "receipts")
    capsys.readouterr()
    assert run(["verify", str(report), "--allow=draft", "--allow=assumed-types"]) == 0
    assert report.name in capsys.readouterr().out

    honest = given[0].read_bytes()
    forged = honest.replace(b"-18793841336", b"-18793841337")
    report.write_bytes(report.read_bytes().replace(base64.b64encode(honest), base64.b64encode(forged)))
    assert run(["verify", str(report), "--json"]) == 1
    assert [each["valid"] for each in json.loads(capsys.readouterr().out)] == [False, True]
    again = zkp.report(report, tmp_path / "again.html")
    assert "Not included: 1 receipt that did not verify" in _section(again.path, "receipts")
    assert zkp.verify(again).results["share"] == 0.81


def test_an_exception_in_the_policy_is_not_green(tmp_path: Path) -> None:
    policy = {"allow": {"untrusted_setup": True, "assumed_types": True}}
    policy["tables"] = {zkp.trace(RELEASED / "mean.zkp").tables[0].name: {"min_rows": 1}}
    written = zkp.report(RELEASED / "mean.zkp", tmp_path / "r.html", policy=policy)
    assert written.audit.ok
    assert 'class="zkp-banner zkp-banner-waived"' in written.path.read_text("utf-8")


def test_bad_input_is_named(tmp_path: Path) -> None:
    with pytest.raises(zkp.ZkpError, match="no point '2z'"):
        zkp.report(RELEASED / "mean.zkp", tmp_path / "r.html", notes={"2z": "x"})
    with pytest.raises(zkp.ZkpError, match=r"cannot be saved as a \.pdf"):
        zkp.report(RELEASED / "mean.zkp", tmp_path / "r.pdf")
    (tmp_path / "other.html").write_text("<p>Hello</p>")
    assert "There are no receipts in" in zkp.verify(tmp_path / "other.html").failure


def test_the_checks_quote_their_steps_as_text(project, tmp_path: Path) -> None:
    patients = pd.DataFrame({"ill": [0, 1], "<b>age": [30, 40]})
    scored = patients.assign(guess=patients.ill)
    claim = zkp.query("SELECT *, ill AS guess FROM patients", patients=project.commit(patients, "patients"))
    receipts = [project.prove(scored, [it], name="scored") for it in (claim, zkp.confusion("ill", "guess"))]
    html = zkp.report(receipts, tmp_path / "r.html").path.read_text("utf-8")
    rows = html.partition('<section id="checks">')[2].partition("</section>")[0].split("<tr")
    for rule, is_printed in (("leakage", True), ("lineage", False)):
        (row,) = (row for row in rows if f">{rule}<" in row)
        printed, _, details = row.partition("<details")
        assert "ill AS guess" in details
        assert "&lt;b&gt;age" in details
        assert ("<li>" in printed) == is_printed
    assert "<b>age" not in html


def test_the_author_alone_gets_the_command_for_a_setup(project, tmp_path, monkeypatch) -> None:
    receipt = project.prove(pd.DataFrame({"age": range(20)}), [zkp.mean("age")], name="people")
    own = zkp.report(receipt, tmp_path / "own.html")
    assert (own.audit.ok, own.audit.is_draft) == (True, True)
    for text in (repr(own), own._repr_html_()):
        assert "Valid, but you have not confirmed" in text
        assert "zkp setup public --rows 31231" in text
        assert "13 MB" in text
    assert 'class="zkp-banner zkp-banner-unconfirmed"' in own.path.read_text("utf-8")
    assert not re.search("--rows|you have not|Article 10", own.path.read_text("utf-8"))
    assert "Mean of age: mean 9.5" in _section(own.path, "results")
    demanding = zkp.report(receipt, tmp_path / "r.html", policy={"tables": {"people": {"id": "0" * 64}}})
    assert 'class="zkp-banner zkp-banner-failed"' in demanding.path.read_text("utf-8")

    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "another machine"))
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / "reader data"))
    html = zkp.report(own, tmp_path / "mine.html")._repr_html_()
    assert 'class="zkp-banner zkp-banner-unconfirmed"' in html
    assert "Ask for receipts" in html
    assert "--rows" not in html


@pytest.mark.parametrize(
    ("rows", "download"), [(31_231, "13 MB"), (31_232, "201 MB"), (16_000_000, "3,221 MB")]
)
def test_the_download_fits_the_largest_table(rows, download) -> None:
    trace = zkp.trace(RELEASED / "mean.zkp")
    records = {table: record.model_copy(update={"n_rows": rows}) for table, record in trace.records.items()}
    advice = setup_advice(replace(trace, records=records))
    assert download in advice
    assert int(re.search(r"--rows (\d+)", advice)[1]) >= rows


def test_the_first_page_says_who_could_have_cheated(notebook: Notebook) -> None:
    notebook.set(people=pd.DataFrame({"age": range(40), "ill": [0] * 20 + [1] * 20}), zkp=zkp)
    notebook.run("""
from sklearn.linear_model import LogisticRegression
source = people.zkp.commit()
model = LogisticRegression().fit([[3], [30]], [0, 1])
committed = zkp.commit_model(model, "model")
test = people.sample(20, random_state=7)
test.zkp.prove()
scored = test.assign(guess=model.predict(test[["age"]].to_numpy()))
scored.zkp.prove()
scored.zkp.prove(zkp.accuracy("ill", "guess"))
""")
    written = notebook.run("zkp.report(scored)")
    assert "from people (40 rows), with the linear model model" in _section(written.path, "results")
    assert "Article 10" in _section(written.path, "data-governance")
    assert "How model was trained" in _section(written.path, "what-is-not-proven")
    assert [risk.topic for risk in risks(written.audit) if risk.is_open] == [
        "Setup",
        "Data",
        "Method",
        "Model",
        "Rows",
        "Selection",
        "Seed",
        "Sender",
    ]
    disclosed = _section(written.path, "what-is-disclosed").partition("Properties of the data")[0]
    assert "model (linear model)" in disclosed
    assert not re.search("coef_0|individuals", disclosed)
    assert not notebook.run("committed.receipt.disclosed.warnings")

    source, model, setup = notebook.run("source.id, committed.id, source.record.srs_id")
    policy = {
        "trust": {"setups": [setup]},
        "tables": {"people": {"id": source}},
        "models": {"model": {"id": model, "fixed_before_test": True, "features": ["age"]}},
        "splits": [{"source": "people", "test": "scored", "seed": 7, "test_size": 20}],
    }
    assert [risk.topic for risk in risks(zkp.audit(written, policy)) if risk.is_open] == ["Method", "Sender"]


def test_a_report_tells_nothing_of_other_work_in_the_project(notebook: Notebook, loans: pd.DataFrame) -> None:
    with closing(zkp.Project.open()) as other:
        other.prove(other.commit(pd.DataFrame({"pay": [1, 41234]}), "salaries"), [zkp.maximum("pay")])
    with pytest.raises(zkp.ZkpError, match="Nothing is committed yet in this notebook"):
        notebook.run("%zkp_report")
    notebook.set(loans=loans, zkp=zkp)
    notebook.run("adults = loans[loans.age >= 18]\nadults.zkp.prove()")
    for line in "%zkp_report", "%zkp_report --history":
        written = notebook.run(line)
        assert [table.name for table in written.audit.trace.tables] == ["loans", "adults"]
        assert "salaries" not in written.path.read_text("utf-8")


@pytest.mark.slow("workflows")
def test_a_report_is_about_the_final_state(notebook: Notebook, loans: pd.DataFrame) -> None:
    def reported(line: str) -> list[str]:
        return sorted(table.name for table in notebook.run(line).audit.trace.tables)

    notebook.set(loans=loans, zkp=zkp)
    for age in (18, 21):
        notebook.run(f"adults = loans[loans.age >= {age}]\nadults.zkp.prove()")
    assert reported("%zkp_report") == ["adults, version 2", "loans"]
    assert reported("%zkp_report --history") == ["adults", "adults, version 2", "loans"]
    notebook.run("adults = loans[loans.age >= 18]")
    assert reported("%zkp_report") == ["adults", "loans"]


def test_unproven_columns_are_counted_and_shown_beside_the_results(notebook: Notebook) -> None:
    notebook.set(people=pd.DataFrame({"age": range(20)}), zkp=zkp)
    notebook.run("""
people.zkp.commit()
marked = people.drop_duplicates().assign(mark=lambda rows: rows.age.map(lambda age: hash(str(age)) % 7))
marked.zkp.prove()
marked.zkp.prove(zkp.mean("mark"))
""")
    written = notebook.run("zkp.report(marked)")
    assert "· 1 weak step ·" in written.path.read_text("utf-8")
    assert "The origin of mark is not proven" in _section(written.path, "results")
    assert "The origin of mark is not proven.\n             - The mean of mark in `marked`" in str(
        written.audit
    )
    assert not re.search(r"\bw\d+\b", _section(written.path, "what-is-disclosed"))


@pytest.mark.parametrize(
    ("kind", "line"),
    [("nulls", "Nulls of age: nulls 0."), ("group_by", "Totals of amount by age: mean")],
)
def test_the_first_page_has_the_figures_of_a_fact(kind, line, tmp_path: Path) -> None:
    assert line in _section(zkp.report(RELEASED / f"{kind}.zkp", tmp_path / "r.html").path, "results")
