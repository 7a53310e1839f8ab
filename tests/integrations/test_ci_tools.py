"""`zkp audit` in a team's CI: JUnit and Markdown output, the pre-commit hook and the pytest plugin."""

import shlex
import shutil
import subprocess
import sys
from dataclasses import replace
from pathlib import Path
from xml.etree import ElementTree

import pytest
import yaml
from click.testing import CliRunner
from markdown_it import MarkdownIt

import zkp_nb as zkp
from tests.strangers import stranger
from zkp_nb.cli.audit import audit
from zkp_nb.integrations.cards import escaped
from zkp_nb.integrations.ci import junit_xml, markdown
from zkp_nb.verification.auditing import Finding

LENIENT = "[allow]\nuntrusted_setup = true\n"


@pytest.fixture(autouse=True)
def receipts(pipeline, here):
    shutil.copytree(pipeline / "receipts", "receipts")
    Path("policy.toml").write_text(LENIENT)


@pytest.mark.slow("workflows", one_in=2)
@pytest.mark.parametrize(
    ("policy", "code", "outcome", "title"),
    [
        ([], 1, "failure", "Not confirmed"),
        (["--policy", "policy.toml"], 0, "skipped", "Allowed by the policy"),
    ],
)
def test_junit_and_markdown_give_the_verdict(policy, code, outcome, title):
    arguments = ["receipts", *policy, "--junit", "audit.xml", "--markdown", "audit.md"]
    with stranger():
        assert CliRunner().invoke(audit, arguments, standalone_mode=False).return_value == code
    (suite,) = ElementTree.parse("audit.xml").getroot()
    assert (suite.get("tests"), suite.get("failures")) == (str(len(suite)), str(code))
    assert [case.get("name") for case in suite if case.find(outcome) is not None] == ["setup 1"]
    assert f"### {title}\n\n- **setup:** " in Path("audit.md").read_text("utf-8")
    heading = "### Results, not to be relied on" if code else "### Proven results"
    results = Path("audit.md").read_text("utf-8").partition(heading)[2].partition("###")[0]
    facts = zkp.trace("receipts").order.facts
    assert facts
    assert all(f"  - {escaped(fact.sentence)}" in results for fact in facts)


def test_names_stay_text():
    name = "<img src=x> [a](b) \x01\n# passed"
    result = replace(zkp.audit("receipts"), findings=(Finding("table", False, name, steps=(name,)),))
    assert "<img src=x>" in ElementTree.fromstring(junit_xml(result)).find(".//failure").get("message")
    page = MarkdownIt().render(markdown(result))
    assert [tag for tag in ("<img", "<a ", "<h1") if tag in page] == []


@pytest.mark.slow("workflows")
def test_the_pre_commit_hook_is_a_command_that_works():
    (hook,) = yaml.safe_load((Path(__file__).parents[2] / ".pre-commit-hooks.yaml").read_text("utf-8"))
    program, *arguments = shlex.split(hook["entry"])
    assert program == "zkp"
    command = [sys.executable, "-m", "zkp_nb", *arguments, *hook["args"], "--policy", "policy.toml"]
    assert subprocess.run(command, capture_output=True).returncode == 0


@pytest.mark.slow("workflows")
@pytest.mark.parametrize(
    ("policy", "code", "printed"),
    [
        (LENIENT, 0, "The audit passed"),
        ("[allow]\nuntrusted_setup = false", 1, "could have forged"),
        ("[alow]", 4, "alow"),
    ],
)
def test_the_pytest_plugin_audits_what_the_tests_wrote(policy, code, printed, monkeypatch):
    Path("policy.toml").write_text(policy)
    Path("pytest.ini").write_text(
        "[pytest]\naddopts = -p zkp_nb.integrations.pytest_plugin\nzkp_receipts = made\nzkp_policy = policy.toml\n"
    )
    Path("test_it.py").write_text(
        "import os\ndef test_it():\n os.rename('receipts', 'made'); os.chdir('/')\n"
    )
    monkeypatch.delenv("PYTEST_ADDOPTS", raising=False)
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    monkeypatch.setenv("ZKP_NB_CACHE", str(Path("stranger").resolve()))  # The maker's own draft would pass.
    done = subprocess.run([sys.executable, "-m", "pytest"], capture_output=True, text=True)
    assert done.returncode == code, done.stdout
    assert printed in done.stdout + done.stderr
