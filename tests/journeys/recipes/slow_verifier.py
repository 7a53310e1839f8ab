"""The verifier's wheel, installed into an empty environment."""

from __future__ import annotations

import sys
import venv
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.journeys.recipes.verifier_helpers import run
from tests.server.containers.pack_wheel import pack
from zkp_nb.verification.reservations import NAMES

ROOT = Path(__file__).parents[3]


def check_the_github_action(wheel, monkeypatch):
    Path("a policy.toml").write_text("[allow]\nuntrusted_setup = true\n")
    Path("zkp_nb.py").write_text("")  # a repository's own files must not stand in for the verifier
    variables = {"PYTHON": sys.executable, "PACKAGE": wheel, "POLICY": "a policy.toml", "JUNIT": "audit.xml"}
    with monkeypatch.context() as patch:
        for name, value in (variables | {"GITHUB_STEP_SUMMARY": "summary.md"}).items():
            patch.setenv(name, value)
        for receipts, code, verdict in (("receipts", 0, "passed"), ("receipts\nforged.zkp\n", 1, "FAILED")):
            patch.setenv("RECEIPTS", receipts)
            run(ROOT / ".github" / "actions" / "audit" / "audit.sh", code=code)
            assert f"The audit {verdict}" in Path("summary.md").read_text("utf-8")
            assert ("<failure" in Path("audit.xml").read_text("utf-8")) == bool(code)
    Path("zkp_nb.py").unlink()


def test_the_verifier_is_small_and_verifies(
    project: zkp.Project, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("PYTHONPATH", raising=False)
    pack(tmp_path)
    wheel = run(sys.executable, ROOT / "scripts" / "verifier_wheel.py", *tmp_path.glob("*.whl")).strip()
    venv.create("light", symlinks=True)
    python, program = Path("light/bin/python").absolute(), Path("light/bin/zkp").absolute()
    install = (sys.executable, "-m", "uv", "pip", "install", "--python", python, "--compile-bytecode")
    run(*install, wheel)
    size = sum(each.stat().st_size for each in Path("light/lib").rglob("*") if each.is_file())
    print(f"The verifier takes {size / 1e6:.1f} MB.")
    assert size < 90e6  # it leaves room for new releases of the dependencies, but not for a data library

    (package,) = Path("light/lib").glob("*/site-packages/zkp_nb")
    assert not (package / "proving").exists()

    loans = pd.DataFrame({"age": [17, 40, 65], "state": ["CA", "NY", "CA"]})
    query = "SELECT state, SUM(age) AS age FROM loans GROUP BY state"
    totals = loans.groupby("state", as_index=False).sum()
    project.commit(loans, "loans")
    Path("receipts").mkdir()
    project.prove(totals, [zkp.query(query, loans=loans)], name="totals").save("receipts/totals.zkp")
    project.prove(loans, [zkp.profile()]).save("receipts/profile.zkp")
    Path("forged.zkp").write_bytes(Path("receipts/profile.zkp").read_bytes().replace(b"loans", b"loams"))
    Path("query.sql").write_text(query)
    loans.to_csv("loans.csv")

    assert run(program, "--version").startswith("zkp 0.")
    assert '"metric": "mean"' in run(program, "verify", "receipts", "--json")
    run(program, "verify", "forged.zkp", code=1)
    run(program, "trace", "receipts", "--to", "totals", "--from", "loans")
    assert "Draft." in run(program, "audit", "receipts", "--report", "report.html")
    run(program, "verify", "report.html")
    run(program, "policy", "init", "receipts")
    # Receipts of every kind. None may need a missing library.
    stored = [ROOT / "tests" / "compatibility" / each for each in ("v1/receipts", "v2")]
    run(program, "verify", *stored, *(f"--allow={name}" for name in NAMES), "--json")
    assert run(python, "-c", "import zkp_nb; print(zkp_nb.trace('receipts').ok)") == "True\n"
    assert "install the full package in another" in run(program, "commit", "loans.csv", code=1)

    check_the_github_action(wheel, monkeypatch)

    both = ("verify", "receipts/totals.zkp", "--query", "query.sql", "--verifier", "both")
    assert 'pip install "' in run(program, *both, code=1)
    run(*install, f"{wheel}[query,reference]")
    run(program, *both)

    run(*install, "pandas")
    beside = (
        "import pandas, zkp_nb; pandas.DataFrame().zkp; dir(zkp_nb); "
        "print(len(zkp_nb.verify('receipts/profile.zkp').results.to_pandas()))"
    )
    assert int(run(python, "-c", beside)) > 0
