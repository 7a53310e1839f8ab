"""Every public name has a `>>>` example, and each example runs in a new project with real proofs.

Examples assume `import pandas as pd` and `import zkp_nb as zkp`. Those of magics run in an IPython shell, and those of
`connect` get the `url` and `token` of a local server. Those of the four steps get the files of a finished job,
and those of publishing get the files of a signed story.
"""

from __future__ import annotations

import atexit
import doctest
import inspect
import sys
from collections.abc import Iterator
from pathlib import Path
from types import FunctionType, ModuleType
from typing import Any

import pandas as pd
import pytest
from IPython.core.interactiveshell import InteractiveShell
from traitlets.config import Config

import zkp_nb as zkp
from tests.signing.conftest import signed_story, story  # noqa: F401
from tests.stories.results.conftest import finished_job, job  # noqa: F401
from zkp_nb.ledger.keys import create_key
from zkp_nb.notebook import session, shell
from zkp_nb.notebook.accessors import ZkpAccessor
from zkp_nb.notebook.magics import ZkpMagics
from zkp_nb.proving import claims
from zkp_nb.verification.auditing import AuditPolicy
from zkp_nb.verification.auditing.claim_names import states_claim
from zkp_nb.verification.provenance import Answer

CLASSES = (ZkpAccessor, zkp.Project, zkp.Receipt, zkp.Dataset, zkp.Verdict, zkp.Trace, Answer)

PUBLIC = {
    **{name: getattr(zkp, name) for name in (*zkp.__all__, *claims.__all__)},
    **{cls.__name__: cls for cls in CLASSES},
    **{
        f"{cls.__name__}.{name}": getattr(cls, name)
        for cls in CLASSES
        for name, member in vars(cls).items()
        if not name.startswith("_") and isinstance(member, (FunctionType, classmethod))
    },
    **{f"%{name}": magic for name, magic in vars(ZkpMagics).items() if name.startswith("zkp_")},
}


@pytest.fixture
def python(monkeypatch: pytest.MonkeyPatch) -> dict[str, Any]:
    """The variables of a plain interpreter, after which datasets are named."""
    main = ModuleType("__main__")
    monkeypatch.setitem(sys.modules, "__main__", main)
    return vars(main)


@pytest.fixture
def ipython() -> Iterator[InteractiveShell]:
    config = Config()
    config.HistoryManager.enabled = False
    started = InteractiveShell.instance(config=config)
    started.run_line_magic("load_ext", "zkp_nb")
    yield started
    atexit.unregister(started.atexit_operations)
    InteractiveShell.clear_instance()


@pytest.fixture
def server(tmp_path: Path) -> Iterator[dict[str, str]]:
    from tests.server.conftest import JWT_SECRET, serving, token
    from zkp_nb.server import Settings, create_app

    settings = Settings(
        server={"data_folder": tmp_path / "node"},
        monitoring={"prometheus_port": 0},
        secrets={"jwt_secret": JWT_SECRET},
    )
    with serving(create_app(settings)) as url:
        yield {"url": url, "token": token()}


@pytest.fixture(autouse=True)
def new_session(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """An empty working directory, and no cells or tracker from an earlier test."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("ZKP_NB_PROJECT", raising=False)
    monkeypatch.setattr(shell, "_cells", [])
    monkeypatch.setattr(session, "tracking", None)
    InteractiveShell.clear_instance()
    yield
    session.close()


def assert_a_policy_finds(claim):
    """A policy that uses the claim's Python name matches a statement that its example proved."""
    (rule,) = AuditPolicy.read({"claims": [{"kind": claim, "tables": "any"}]}).claims
    project = session.project()
    proven = [project.receipt(line.index).results for line in project.log() if line.status == "proven"]
    assert any(
        states_claim(rule.kind, part, results.records)
        for results in proven
        for statement in results.statements
        for part in statement.parts
    ), f"{claim} needs an entry in claim_names.py"


@pytest.mark.standard(cases=["agree", "make_method", "make_handover", "prove_result", "check_result"])
@pytest.mark.slow("workflows", one_in=24)
@pytest.mark.parametrize("name", PUBLIC)
def test_example(name: str, request: pytest.FixtureRequest) -> None:
    test = doctest.DocTestParser().get_doctest(inspect.getdoc(PUBLIC[name]) or "", {}, name, None, 0)
    assert any(example.want for example in test.examples), f"{name} needs a >>> example that shows a result"

    if name.startswith("%") or name == "load_ipython_extension":
        ipython = request.getfixturevalue("ipython")
        test.globs = ipython.user_ns
        for example in test.examples:
            example.source = ipython.transform_cell(example.source)
    else:
        test.globs = request.getfixturevalue("python")
    test.globs.update(pd=pd, zkp=zkp)
    if any("zkp.handover" in example.source for example in test.examples):
        request.getfixturevalue("monkeypatch").setenv("ZKP_NB_SIGNING_KEY", "signing.key")
        create_key("payroll@example.org")
    if name in ("create_key", "public_key", "write_signer_list"):
        request.getfixturevalue("monkeypatch").setenv("ZKP_NB_SIGNING_KEY", "signing.key")
    if name in (
        "agree",
        "make_dummy_files",
        "make_method",
        "make_handover",
        "prove_result",
        "check_result",
        "write_confirmed_notebook",
        "file_result",
        "withdraw_handover",
        "unpublish_results",
    ):
        test.globs.update(vars(request.getfixturevalue("job")))
    if name in (
        "publish_notebook",
        "withdraw_story",
        "request_signature",
        "inspect_request",
        "sign_request",
        "adopt_signatures",
        "write_backup",
        "restore_backup",
    ):
        request.getfixturevalue("story")
    if name == "sign_request":
        request.getfixturevalue("monkeypatch").setenv("ZKP_NB_SIGNING_KEY", "editor/signing.key")
    if name.endswith("connect"):
        test.globs.update(request.getfixturevalue("server"))

    report: list[str] = []
    runner = doctest.DocTestRunner(verbose=False, optionflags=doctest.ELLIPSIS | doctest.NORMALIZE_WHITESPACE)
    failed, _ = runner.run(test, out=report.append, clear_globs=False)
    if name in claims.__all__ and not failed:
        assert_a_policy_finds(name)
    for value in test.globs.values():
        if isinstance(value, zkp.Project):
            value.close()
    assert not failed, "".join(report)
