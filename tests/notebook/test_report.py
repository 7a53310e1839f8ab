from __future__ import annotations

import base64
import json
import re
from html import unescape
from pathlib import Path
from typing import TYPE_CHECKING

import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.cli import run
from zkp_nb.formats.embedded import embedded_receipts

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
    assert 'zkp-banner-failed"' in html
    assert not re.search('<script|<link|src=|href="(?!#|data:)|`', html)
    assert "unrelated" in _section(whole.path, "lineage")
    assert "Rate of rows with age >= 40 by grade in adults" in _section(whole.path, "claims-and-results")
    gaps = _section(whole.path, "what-is-not-proven")
    for words in ("its maker could forge", "odd is said to come from adults", "loans"):
        assert words in gaps
    assert "No signature and no timestamp" in _section(whole.path, "who-and-when")
    assert "filter on age: 18" in _section(whole.path, "what-is-disclosed")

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
    assert run(["verify", str(report)]) == 0
    assert "not its text" in capsys.readouterr().out

    honest = given[0].read_bytes()
    forged = honest.replace(b"-18793841336", b"-18793841337")
    report.write_bytes(report.read_bytes().replace(base64.b64encode(honest), base64.b64encode(forged)))
    assert run(["verify", str(report), "--json"]) == 1
    assert [each["ok"] for each in json.loads(capsys.readouterr().out)] == [False, True]
    again = zkp.report(report, tmp_path / "again.html")
    assert "Not included: 1 receipt that did not verify" in _section(again.path, "receipts")
    assert zkp.verify(again).results["share"] == 0.81


def test_an_exception_in_the_policy_is_not_green(tmp_path: Path) -> None:
    policy = {"allow": {"untrusted_setup": True, "assumed_types": True}}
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
    for rule, is_folded in (("leakage", False), ("lineage", True)):
        (row,) = (row for row in rows if f">{rule}<" in row)
        assert "ill AS guess" in row
        assert "&lt;b&gt;age" in row
        assert ("<details" in row) == is_folded
    assert "<b>age" not in html
