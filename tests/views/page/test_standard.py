"""A standard method goes from a workbook of 5,000 people to a confirmed page. With ZKP_NB_DEEP=1, all three do."""

import os
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.stories.methods.standard.jobs import SETTINGS, UK, people
from tests.stories.results.conftest import party
from tests.views.page.reader import check
from zkp_nb.cli import run
from zkp_nb.verification.standard.catalogue import STANDARDS


@pytest.mark.parametrize("name", SETTINGS if os.environ.get("ZKP_NB_DEEP") == "1" else [UK])
def test_from_a_workbook_to_a_confirmed_page(name, page, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    with party("custodian"):
        key = zkp.create_key("hr@example.org")
    with party("union"):
        settings = SETTINGS[name] | {"file": "people.xlsx", "sheet": "April"}
        agreement = zkp.agree(name, settings, by="Union", custodians=key, organisation="Acme", period="2026")
    people(5000).to_excel("people.xlsx", sheet_name="April", index=False)
    with party("custodian"):
        assert (
            run(["handover", "people.xlsx", "--method", str(agreement.path), "--on-findings", "publish"]) == 0
        )
    with party("analyst"):
        result = zkp.prove_result("people.handover").path.resolve()
    with party("reader"):
        capsys.readouterr()
        assert run(["check", str(result), "--method", agreement.id, "--report", "report.html"]) == 0
    printed = capsys.readouterr().out

    assert check(page, result, method_id=agreement.id) == ["confirmed"], page.inner_text("#verdict")
    page.screenshot(path=tmp_path / "page.png", full_page=True)
    shown = page.inner_text(".zkp-basis .zkp-standard")
    for text in (printed, shown, Path("report.html").read_text("utf-8")):
        assert f"the standard method {STANDARDS[name].title}, edition 2" in text
    for text in (printed.replace("`", ""), shown):
        assert "column Gender; men = M; women = F, Female" in text

    # The reader agreed on a standard method, but the result follows other labels.
    swapped = zkp.make_method(name, settings | {"men": ["F", "Female"], "women": "M"})
    audit = zkp.check_result(result, swapped)
    assert any("is not shown to follow the method" in finding.detail for finding in audit.failures)
    assert audit.standard is None
