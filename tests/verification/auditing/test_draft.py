"""`zkp policy init`."""

import re
import tomllib
from decimal import Decimal
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.notebook.conftest import notebook  # noqa: F401
from tests.verification.auditing.splits_helpers import sender  # noqa: F401
from zkp_nb.cli import run
from zkp_nb.notebook import session
from zkp_nb.verification.auditing.draft import draft_policy

STORED = Path(__file__).parents[2] / "compatibility"


def drafted(receipts):
    """The draft of a policy, which must not hold or trust an id or key, and the checks that it fails."""
    trace = zkp.trace(receipts)
    text = draft_policy(trace)
    policy = tomllib.loads(text, parse_float=Decimal)
    assert (policy["trust"], policy["allow"]) == ({"setups": ["public"]}, {})
    assert not re.search(r"^(id|seed|query|signed_by) =", text, re.MULTILINE)
    assert not any(table in text or record.srs_id in text for table, record in trace.records.items())
    return policy, zkp.audit(receipts, policy).failures


def test_the_draft_demands_the_results_and_trusts_nothing(release):
    policy, failures = drafted(release.receipts)
    assert {finding.rule for finding in failures} == {"setup", "lineage", "table", "split"}
    assert policy["tables"]["test"]["from"] == ["patients"]
    assert {
        "kind": "accuracy",
        "tables": ["test"],
        "columns": ["ill", "guess"],
        "results": {"accuracy": {"min": Decimal("0.9")}},
    } in policy["claims"]
    policy["allow"] = {"untrusted_setup": True, "chosen_splits": True}
    assert zkp.audit(release.receipts, policy).ok
    assert zkp.audit(release.receipts / "split.zkp", policy).status == "failed"


def test_the_command_overwrites_only_with_force(release, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    command, file = ["policy", "init", str(release.receipts)], Path("policy.toml")
    file.write_text("mine")
    assert run(command) == 1
    assert "--force" in capsys.readouterr().err
    assert file.read_text() == "mine"
    assert run([*command, "--force"]) == 0
    assert "# ASK: the id of this source" in file.read_text()
    assert release.signer not in file.read_text()
    assert run(["audit", str(release.receipts), "--policy", "policy.toml"]) == 1


def test_an_invalid_receipt_gives_no_draft(release, tmp_path, capsys):
    forged, out = tmp_path / "forged.zkp", tmp_path / "policy.toml"
    forged.write_bytes((release.receipts / "split.zkp").read_bytes().replace(b"patients", b"patience"))
    assert run(["policy", "init", str(forged), "--out", str(out)]) == 1
    assert "does not verify" in capsys.readouterr().err
    assert not out.exists()


def test_names_cannot_add_to_the_draft(project):
    table, columns = 'a"] # \\', ['x"\n[allow]\nweak = true\n#', "\u202e\x7f\r\U0001f600\\", "größe"]
    frame = pd.DataFrame({name: [1, 2, 4] for name in columns})
    parent = project.commit(frame, table)
    receipts = [
        project.prove(frame, [zkp.mean(*columns)]),
        project.prove(frame.head(2), [zkp.slice(0, 2)], name="first", parents=parent),
    ]
    policy, failures = drafted(receipts)
    assert [finding.rule for finding in failures] == ["setup"]
    assert [*policy["tables"]] == [table, "first"]
    assert [claim["columns"] for claim in policy["claims"]] == [[name] for name in columns]
    assert all(line.isprintable() for line in draft_policy(zkp.trace(receipts)).split("\n"))


@pytest.mark.parametrize("folder", ["v1/receipts", "v2", "partitions"])
def test_released_receipts_meet_their_own_draft(folder):
    policy, failures = drafted(STORED / folder)
    assert policy["claims"]
    assert [finding.detail for finding in failures if finding.rule in ("claim", "threshold")] == []


@pytest.mark.slow("workflows")
def test_models_and_splits(sender):  # noqa: F811
    sender.run(
        "from sklearn.linear_model import LinearRegression",
        "X_train, X_test, y_train, y_test = train_test_split(X, y, random_state=7)",
        "model = LinearRegression().fit(X_train, y_train)",
        "scored = X_test.assign(label=y_test, guess=model.predict(X_test))",
    )
    score = sender.shell.run("scored.zkp.prove(zkp.prediction_errors('label', 'guess'))")
    tracked = [version.receipt for version in session.tracking.versions() if version.receipt]
    policy, failures = drafted([score, *tracked, *sender.training("model")])
    assert [finding.rule for finding in failures] == ["setup"], failures
    assert [*policy["models"]] == ["model"]
    assert policy["models"]["model"]["trained_on"]
    (split,) = policy["splits"]
    assert (split["source"], split["test"], split["test_size"]) == ("patients", "scored", 6)
    assert "model" in split["train"]
    assert split["unchanged_columns"]["label"] == "ill"
    (claim,) = policy["claims"]
    assert (claim["tables"], [*claim["results"]["rmse"]]) == (["scored"], ["max"])
