"""The four steps in JupyterLab: their cards, their progress bars, and their files."""

import re

import httpx
import nbformat
from playwright.sync_api import expect

from tests.journeys.extension.conftest import TOKEN
from tests.journeys.extension.graph_panel_helpers import at_work, opened, written  # noqa: F401

CELLS = (
    "import os, zkp_nb as zkp\n%load_ext zkp_nb\n"
    "os.environ.update(ZKP_NB_DATA=os.path.abspath('data'), ZKP_NB_QUIET='0')\n"
    "key = zkp.public_key('payroll@example.org')\nkey",
    "zkp.Setup.begin('joint.powers', by='Union')",
    "%zkp_begin\nimport pandas as pd\ntotal = pd.read_csv('payroll.csv').groupby('sex').pay.sum()",
    "zkp.agree(by='Union', custodians=key, period='2026', variables=['total'], setup='joint.powers', check=False)",
    "handover = zkp.make_handover('real.csv', 'job.agreement')\nhandover",
    "zkp.prove_result(handover)",
    "zkp.make_slips('real.csv', by='id', only=[1])",
    "zkp.check_slip('slips/1.slip', custodian=key, receipts='job.result')",
)
WATCH = """() => new MutationObserver(() => (window.sawBar ||= !!document.querySelector('.jp-OutputArea progress')))
    .observe(document.body, { childList: true, subtree: true })"""


def test_a_job_from_cells_to_checked_files(page, jupyter, at_work, shot, dark):  # noqa: F811
    def open_file(name):
        path = str((at_work / name).relative_to(jupyter.folder))
        page.evaluate("path => void jupyterapp.commands.execute('docmanager:open', { path })", path)
        page.get_by_role("tab", name=name.rpartition("/")[2], selected=True).wait_for()

    def enter(method_id, status):
        viewer.get_by_label("Agreement id").fill(method_id)
        expect(viewer.locator("[data-status]")).to_have_count(0)
        page.keyboard.press("Enter")
        assert verdict.get_attribute("data-status") == status

    viewer = page.locator(".zkp-page:visible")
    verdict = viewer.locator("[data-status]").first
    (at_work / "payroll.csv").write_text("sex,pay\nF,1\nM,2\n")
    (at_work / "real.csv").write_text("id,name,sex,pay\n1,Lovelace,F,3100\n2,Bo,M,2900\n3,Cy,F,3200\n")
    page.set_viewport_size({"width": 1280, "height": 2600})
    opened(page, jupyter, written(at_work / "job.ipynb", CELLS))
    page.evaluate(WATCH)
    # The command's promise waits for the answer to the privacy review.
    page.evaluate("void jupyterapp.commands.execute('notebook:run-all-cells')")
    answer = page.locator(".jp-Stdin", has_text="[p] publish").locator("input")
    answer.fill("p")
    answer.press("Enter")
    errors = page.locator(".jp-OutputArea-output", has_text=re.compile(r"\wError\b|Traceback"))
    page.get_by_text("This row is in the signed table").or_(errors).first.wait_for()
    assert not errors.count(), errors.first.inner_text()
    assert page.evaluate("window.sawBar")
    agreement_id = page.locator("code", has_text="agreed-").inner_text()
    page.evaluate("jupyterapp.shell.currentWidget.context.save()")
    saved = str(nbformat.read(at_work / "job.ipynb", 4))
    assert agreement_id in saved
    assert "Lovelace" not in saved
    assert "<progress" not in saved
    shot("cards-light")

    page.set_viewport_size({"width": 1280, "height": 860})
    for name in ("job.agreement", "real.handover", "job.result"):
        open_file(name)
        assert verdict.get_attribute("data-status") == "unconfirmed"
        shot(f"{name}-light")
        enter("-".join(["aaaaaa"] * 5), "failed")
        enter(agreement_id, "confirmed")
    dark()
    shot("job.result-dark")
    open_file("slips/1.slip")
    viewer.get_by_text("Lovelace").wait_for()
    viewer.get_by_label("Result file").fill("../job.result")
    enter(agreement_id, "confirmed")
    shot("slip-dark")
    page.set_viewport_size({"width": 1280, "height": 2600})
    open_file("job.ipynb")
    shot("cards-dark")
    assert [path.name for path in at_work.rglob("*.handover")] == ["real.handover"]


def test_a_bad_request_is_refused_and_not_logged(jupyter):
    url, request = f"{jupyter.url}/zkp/view", {"kind": "Lovelace"}
    assert httpx.post(url, json=request).status_code == 403
    assert (
        httpx.post(url, json=request, headers={"Authorization": f"token {TOKEN}"}, timeout=60).status_code
        == 400
    )
    assert "Lovelace" not in jupyter.log.read_text()
