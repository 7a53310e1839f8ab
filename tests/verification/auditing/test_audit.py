"""`zkp audit` passes what a policy demands, and names the rule that anything else breaks."""

from __future__ import annotations

import json
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.notebook.conftest import notebook as notebook
from tests.verification.auditing.conftest import PATIENTS
from zkp_nb.cli import run
from zkp_nb.errors import ReceiptError
from zkp_nb.ledger.keys import create_key

POLICY = """
name = "Model release"

[trust]
setups = ["{setup}"]
signers = ["{signer}"]
logs = ["{log}"]
sources = ["{patients}"]

[allow]
chosen_splits = true

[tables.test]
from = ["patients"]
min_rows = 20

[[claims]]
name = "No patient is in both splits"
kind = "disjoint-keys"
tables = ["train", "test"]
columns = ["patient"]

[[claims]]
name = "The model is accurate"
kind = "confusion"
tables = ["test"]
columns = ["ill", "guess"]
results.accuracy = {{ min = {accuracy} }}
"""

RELEASED = Path(__file__).parents[2] / "compatibility" / "v1" / "receipts"


@pytest.fixture
def policy(release, tmp_path):
    def write(**changes):
        values = vars(release) | release.ids | {"accuracy": "0.9"} | changes
        (tmp_path / "policy.toml").write_text(POLICY.format(**values), "utf-8")
        return tmp_path / "policy.toml"

    return write


def failed(audit):
    return [each.rule for each in audit.failures]


def lenient(**sections):
    return sections | {"allow": {"untrusted_setup": True, "chosen_splits": True, **sections.get("allow", {})}}


def test_a_release_that_meets_the_policy_passes(release, policy, capsys):
    assert run(["audit", str(release.receipts), "--policy", str(policy())]) == 0
    said = capsys.readouterr()
    assert "✗" not in said.out
    assert "`test.accuracy(ill, guess)` is 0.9, which is at least 0.9." in said.out
    assert said.out.endswith(
        "The audit passed under the policy 'Model release': 13 checks, 3 exceptions. Its metrics have 1 open risk.\n"
    )
    assert not said.err


def test_a_strangers_development_setup_is_not_confirmed(release, capsys, monkeypatch, tmp_path):
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "cache"))
    assert run(["verify", str(release.receipts)]) == 1
    verdict = zkp.verify(release.receipts / "model.zkp")
    assert (verdict.valid, verdict.ok, verdict.trusted) == (True, False, False)
    assert failed(zkp.audit(release.receipts / "model.zkp")) == ["setup"]
    capsys.readouterr()
    assert run(["audit", str(release.receipts / "model.zkp")]) == 1
    said = capsys.readouterr()
    assert "? setup      This is a development setup" in said.out
    assert said.out.startswith("• result ")
    assert "accuracy 90 %" in said.out
    assert said.err.startswith("Valid, but you have not confirmed the method or the setup.")


@pytest.mark.parametrize(
    "trust", [{"setups": ["public"]}, {"setups": ["0" * 64]}, {"contributions": "0" * 64}]
)
def test_a_development_setup_fails_under_a_policy_for_others(release, trust):
    assert failed(zkp.audit(release.receipts, {"trust": trust, "allow": {"chosen_splits": True}})) == [
        "setup"
    ]


def test_an_asserted_step_fails(release, policy):
    audit = zkp.audit([release.receipts, release.asserted], policy())
    assert failed(audit) == ["lineage"]
    assert "`mixed` is said to come from `patients`" in audit.failures[0].detail


def test_a_missing_claim_fails(release, policy):
    audit = zkp.audit([release.receipts / "split.zkp", release.receipts / "model.zkp"], policy())
    assert failed(audit) == ["claim"]
    assert audit.failures[0].detail.startswith("No patient is in both splits: No receipt proves")


def test_a_missed_threshold_fails(release, policy):
    # As a float this is 0.9.
    audit = zkp.audit(release.receipts, policy(accuracy="0.90000000000000000001"))
    assert failed(audit) == ["threshold"]
    assert "is 0.9, which is not at least 0.90000000000000000001." in audit.failures[0].detail


def test_a_wrong_signer_fails_even_under_the_same_name(release, policy):
    audit = zkp.audit(release.receipts, policy(signer=create_key("ada@example.org")))
    assert failed(audit) == ["signer"]
    assert "Other keys have signed" in audit.failures[0].detail
    assert [each.trusted for found in audit.endorsements.values() for each in found] == [False] * 3


def test_another_log_or_source_fails(release, policy):
    assert failed(zkp.audit(release.receipts, policy(log=release.signer))) == ["log"]
    assert failed(zkp.audit(release.receipts, policy(patients=release.ids["train"]))) == ["source"]


def test_a_made_up_parent_of_a_trusted_source_is_not_trusted(project):
    padded, known = project.commit(PATIENTS, "padded"), PATIENTS.head(10)
    receipt = project.prove(known, [zkp.slice(0, 10)], name="known", parents=padded)
    audit = zkp.audit(receipt, lenient(trust={"sources": project.dataset(known).id}))
    assert failed(audit) == ["source"]


def test_a_missing_step_fails(release, policy):
    audit = zkp.audit([release.receipts / "leakage.zkp", release.receipts / "model.zkp"], policy())
    assert failed(audit) == ["source", "source", "table"]


def test_a_damaged_receipt_fails_and_proves_nothing(release, policy, tmp_path):
    damaged = tmp_path / "model.zkp"
    damaged.write_bytes((release.receipts / "model.zkp").read_bytes()[:-40])
    others = [release.receipts / "split.zkp", release.receipts / "leakage.zkp"]
    assert failed(zkp.audit([*others, damaged], policy())) == ["receipt", "claim"]
    assert failed(zkp.audit(tmp_path / "missing.zkp")) == ["receipt"]
    with pytest.raises(ReceiptError, match="no receipts"):
        zkp.audit([])


@pytest.mark.parametrize(("name", "other"), [("weak", "asserted"), ("asserted", "weak")])
def test_an_exception_allows_only_what_it_names(release, name, other):
    receipt = getattr(release, name)
    assert failed(zkp.audit(receipt, lenient())) == ["lineage"]
    assert failed(zkp.audit(receipt, lenient(allow={other: True}))) == ["lineage"]
    audit = zkp.audit(receipt, lenient(allow={name: True}))
    assert audit
    assert [each.rule for each in audit.findings if each.waived] == ["setup", "lineage"]
    assert audit.summary.endswith("2 exceptions.")


def test_an_asserted_column_fails_also_if_it_is_dropped_later(notebook):
    notebook.run(
        "import pandas as pd, zlib, zkp_nb as zkp\n"
        "loans = pd.DataFrame({'age': range(10, 40)})\n"
        "%zkp_commit loans"
    )
    notebook.run(
        "scored = loans[loans.age >= 18].assign(risk=lambda df: df.age.map(lambda x: zlib.adler32(b'%d' % x)))"
    )
    notebook.run("first = scored.zkp.prove()")
    notebook.run("ages = scored.loc[scored.age < 30, ['age']]")
    notebook.run("second = ages.zkp.prove()")
    first, second = (notebook.shell.user_ns[name] for name in ("first", "second"))
    assert zkp.trace([first, second]).unbroken("scored") == ("age",)
    for receipts in ([first], [first, second]):
        for allow in ({}, {"weak": True}):
            audit = zkp.audit(receipts, lenient(allow=allow))
            assert failed(audit) == ["lineage"]
            assert "risk" in audit.failures[0].detail
        assert zkp.audit(receipts, lenient(allow={"asserted": True})).summary.endswith("2 exceptions.")


def test_a_report_of_a_failed_audit_fails_too(release, policy, tmp_path):
    report = tmp_path / "report.html"
    arguments = ["--policy", str(policy(accuracy=1))]
    assert run(["audit", str(release.receipts), *arguments, "--report", str(report)]) == 1
    assert "which is not at least 1" in report.read_text("utf-8")
    assert failed(zkp.audit(report, policy(accuracy=1))) == ["threshold"]
    assert zkp.audit(report, policy())


def test_a_weak_step_is_no_required_claim(release):
    claims = [{"kind": "rows-of", "tables": ["picked", "patients"]}]
    assert failed(zkp.audit(release.weak, lenient(claims=claims))) == ["lineage", "claim"]
    assert zkp.audit(release.weak, lenient(claims=claims, allow={"weak": True}))


def test_an_assumed_type_fails():
    (receipt,) = RELEASED.glob("mean.zkp")
    assert failed(zkp.audit(receipt, lenient())) == ["types"]
    assert zkp.audit(receipt, lenient(allow={"assumed_types": True}))


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize(
    ("claim", "rules"),
    [
        ({"results": {"mean": {"equals": 39.5}}, "columns": "age"}, []),
        ({"results": {"mean": {"min": 30, "max": 39.49}}}, ["threshold"]),
        ({"results": {"mean": {"min": 0}}, "columns": "ill"}, ["claim"]),
        ({"results": {"mean": {"min": 0}}, "columns": ["age", "ill"]}, ["claim"]),
        ({"results": {"mean": {"min": 0}}, "tables": "train"}, ["claim"]),
        ({"results": {"mean": {"equals": "39.5"}}}, ["threshold"]),
        ({"results": {"acuracy": {"min": 0}}}, ["claim"]),
        ({"results": {"accuracy": {"min": 0}}, "columns": ["guess", "ill"]}, ["claim"]),
        ({"results": {"recall": {"min": 0.9}}}, []),
        ({"results": {"recall": {"min": 0.91}}, "group": {"class": 1}}, ["threshold"]),
        ({"results": {"recall": {"min": 0}}, "group": {"class": 2}}, ["claim"]),
        ({"kind": "mean", "parameters": {"ddof": 1}}, ["claim"]),
        ({"kind": "confusion", "parameters": {"columns": ["ill", "guess"]}}, []),
        ({"kind": "disjoint_keys", "tables": ["test", "train"]}, []),
        ({"kind": "disjoint-keys", "tables": ["test", "patients"]}, ["claim"]),
        ({"kind": "disjoint-keys", "tables": ["test", "train"], "columns": "age"}, ["claim"]),
        ({"kind": "split", "tables": ["test", "train", "patients"]}, []),
        ({"kind": "split", "tables": ["patients", "test"]}, ["claim"]),
        ({"kind": "mean", "tables": "holdout"}, ["claim"]),
    ],
)
def test_a_claim_matches_only_what_it_describes(release, claim, rules):
    assert failed(zkp.audit(release.receipts, lenient(claims=[{"tables": "test"} | claim]))) == rules


def test_a_table_is_known_by_its_id(release):
    claims = [{"kind": "confusion", "tables": "holdout"}]
    tables = {"holdout": {"id": release.ids["test"], "signed_by": release.signer}}
    assert zkp.audit(release.receipts, lenient(tables=tables, claims=claims))
    assert failed(zkp.audit(release.receipts, lenient(tables={"test": {"id": "0" * 64}}))) == ["table"]
    assert failed(zkp.audit(release.receipts, lenient(tables={"test": {"min_rows": 21}}))) == ["table"]
    assert failed(zkp.audit(release.receipts, lenient(tables={"test": {"from": "train"}}))) == ["table"]


def test_a_second_table_of_the_same_name_satisfies_no_claim(release, project):
    other = project.prove(PATIENTS.head(4), [zkp.mean("age")], name="test")
    audit = zkp.audit([release.receipts, other], lenient(claims=[{"kind": "mean", "tables": "test"}]))
    assert failed(audit) == ["claim"]
    assert "ambiguous" in audit.failures[0].detail


def test_keys_that_are_disjoint_from_another_column_show_no_separation(project):
    train = project.commit(pd.DataFrame({"patient": [1, 2], "other": [7, 8]}), "train")
    test = pd.DataFrame({"patient": [1, 2]})
    receipt = project.prove(test, [zkp.disjoint_keys(train, "patient", "other")], name="test")
    claim = {"kind": "disjoint-keys", "tables": ["test", "train"], "columns": "patient"}
    assert failed(zkp.audit(receipt, lenient(claims=[claim]))) == ["claim"]
    assert zkp.audit(receipt, lenient(claims=[claim | {"parameters": {"other_on": ["other"]}}]))


def test_a_score_that_leaves_out_rows_needs_a_threshold_on_their_number(project):
    scored = pd.DataFrame({"ill": [0, 1, 1, 0], "guess": pd.array([0, 1, None, None], "Int64")})
    receipt = project.prove(scored, [zkp.confusion("ill", "guess")], name="test")

    def audit(**results):
        return zkp.audit(receipt, lenient(claims=[{"tables": "test", "results": results}]))

    assert "only on 2 of 4 rows" in audit(accuracy={"min": 1}).failures[0].detail
    assert audit(accuracy={"min": 1}, count={"min": 2})


def test_json_and_a_bad_policy(release, policy, capsys):
    assert run(["audit", str(release.receipts), "--policy", str(policy(accuracy=1)), "--json"]) == 1
    document = json.loads(capsys.readouterr().out)
    assert [each["rule"] for each in document["findings"] if not each["ok"]] == ["threshold"]
    assert document["tables"][0]["endorsements"][0]["key"] == release.signer
    assert run(["audit", str(release.receipts), "--policy", str(policy(accuracy='"high"'))]) == 2
    assert "claims #2.results.accuracy.min must be a number" in capsys.readouterr().err
