"""The pay gap job of the four steps and the examples of the guides run as they are printed."""

import os
import re
import shlex
import shutil
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.notebook.conftest import notebook as notebook
from tests.proving.distributed.conftest import client as client
from tests.stories.methods.guides import FOUR_STEPS, GUIDES, ROOT, code_blocks, guide_blocks, guide_text
from tests.stories.methods.manual_helpers import NEXT_STEP, run_pay_gap, run_shell
from tests.stories.results.conftest import repack
from tests.stories.results.step_output_helpers import MAX_LINES, beside_figures, beside_method
from tests.table.sources.conftest import catalog as catalog
from tests.verification.auditing.conftest import authority as authority
from zkp_nb import cli
from zkp_nb.notebook import session

NOT_RUN = re.compile(r"^pip install.*\n", re.M)
"""Lines that install packages."""


ENVIRONMENT = {
    "MLFLOW_ALLOW_FILE_STORE": "true",
    "MLFLOW_DISABLE_TELEMETRY": "true",
    "MLFLOW_TRACKING_URI": "mlruns",
    "OPENLINEAGE__TRANSPORT__TYPE": "console",
}


def run_commands(code):
    """A block of plain `zkp` commands runs in this process, which saves seconds for each."""
    lines = code.replace("\\\n", "").splitlines()
    # `zkp run` needs an interpreter without a notebook.
    if not all(re.fullmatch(r"zkp (?!run|.*\$\()[^*|&]*", line) for line in lines):
        run_shell(code, os.environ)
        return
    for line in lines:
        assert cli.run(shlex.split(os.path.expandvars(line), comments=True)[1:]) == 0, line


def with_local_addresses(code, timestamp_url):
    addresses = {
        "https://tsa.example.org": timestamp_url,
        "--url https://example.org": "--url http://127.0.0.1",
        'Client("tls://scheduler:8786")': "client",
        **dict.fromkeys(("s3://lake", "s3://bucket", "/shared"), str(Path.cwd())),
    }
    for printed, local in addresses.items():
        code = code.replace(printed, local)
    assert not re.search(r"://(?!127\.0\.0\.1|spdx\.org/licenses)", code), "An example would use the network."
    return code


@pytest.fixture(scope="module")
def pay_gap(tmp_path_factory):
    """The folders of the three parties after the four steps."""
    folder = tmp_path_factory.mktemp("pay_gap")
    run_pay_gap(folder)
    return folder


@pytest.mark.slow("methods")
def test_the_first_cell_of_the_readme_gives_a_proof(notebook):
    shutil.copy(ROOT / "notebooks/staff.csv", ".")
    receipt = notebook.run(next(code for language, code in code_blocks("README.md") if language == "python"))
    assert receipt.verify().status == "proven"
    notebook.run('counts.zkp.publish("counts.csv")')
    assert zkp.verify("counts.csv.zkp").tables["df"] == receipt.verify().tables["df"]


@pytest.mark.slow("methods")
def test_the_readme_works_in_its_order(notebook, tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / ".cache"))
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / ".data"))
    monkeypatch.delenv("ZKP_NB_SIGNING_KEY", raising=False)
    shutil.copy(ROOT / "notebooks/staff.csv", ".")
    _, _, prove, track, plain, ask, sign, check = (code for _, code in code_blocks("README.md"))
    for cell in (prove, track, ask):
        notebook.run(cell)
    run_shell(sign, os.environ)
    for cell in (prove, track):
        notebook.run(cell)
    run_shell(check, os.environ)
    editor = Path("editor.pub").read_text().strip()
    Path("plain.py").write_text(f"import pandas as pd\nimport zkp_nb as zkp\n{plain}")
    run_shell("python plain.py", os.environ)
    for folder in ("out", "counts"):
        assert zkp.check_result(folder, signers=editor).verdict == "confirmed"


@pytest.mark.quick
def test_the_pay_gap_passes_its_audit_until_it_is_edited(pay_gap, tmp_path, monkeypatch):
    assert "median pay gap" in (pay_gap / "printed.txt").read_text("utf-8")
    monkeypatch.chdir(shutil.copytree(pay_gap / "union", tmp_path / "union"))
    monkeypatch.setenv("ZKP_NB_DATA", str(Path(".data").resolve()))
    assert Path("report.html").exists()
    repack("pay_gap.result", {"files/out/gaps.csv": "measure,percent\nmean pay gap,0\nmedian pay gap,0\n"})
    audit = zkp.check_result("pay_gap.result", method="pay_gap.agreement")
    assert {finding.rule for finding in audit.failures} == {"file"}


@pytest.mark.quick
def test_the_four_steps_print_few_lines_and_the_manual_quotes_the_verdict(pay_gap):
    _, agreed, *others = (pay_gap / "printed.txt").read_text("utf-8").split(f"{NEXT_STEP}\n")
    assert len(beside_method(agreed)) <= MAX_LINES
    after_method = others[0][others[0].index("The method reads") :]
    assert [len(beside_figures(text)) <= MAX_LINES for text in (after_method, *others[1:])] == [True] * 3
    (quote,) = re.findall(r"```text\n(.*?)```", guide_text(FOUR_STEPS), re.DOTALL)
    for fragment in re.split(r"\n|\.\.\.", quote):
        assert fragment in others[-1]


@pytest.mark.slow("methods")
@pytest.mark.filterwarnings("ignore:codecs.open:DeprecationWarning:mlflow")
@pytest.mark.parametrize("name", GUIDES)
def test_the_examples_of_a_guide_run_in_order(name, notebook, authority, tmp_path, monkeypatch, request):
    guide = GUIDES[name]
    for variable, value in (ENVIRONMENT | {"ZKP_NB_DATA": str(tmp_path / ".data")}).items():
        monkeypatch.setenv(variable, value)
    notebook.set(
        ROOT=ROOT, Path=Path, session=session, fixture=request.getfixturevalue, setenv=monkeypatch.setenv
    )
    if guide.given:
        notebook.run("import shutil, pandas as pd, polars as pl, zkp_nb as zkp")
        for cell in guide.given.split("\n\n"):
            notebook.run(cell)
    for language, printed in guide_blocks(name):
        code = with_local_addresses(NOT_RUN.sub("", printed), authority.url)
        if language == "sh":
            run_commands(code)
        else:
            notebook.run(code)
    notebook.set(zkp=zkp)
    assert notebook.run(guide.outcome)
