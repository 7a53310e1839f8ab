"""What a signature records of its signer's comparison, and what a project keeps of a request."""

from contextlib import closing
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import party
from zkp_nb import cli
from zkp_nb.formats.signed_datasets import SignerStatement
from zkp_nb.ledger.keys import required_signer
from zkp_nb.verification.auditing.signed_data import DatasetSignature

STAFF = pd.DataFrame({"age": range(20, 44), "pay": range(3000, 3024)})


@pytest.fixture(autouse=True)
def author(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    STAFF.to_csv("export.csv", index=False)
    with party("author"):
        yield


def signed_by(signer, request, *files):
    with party(signer):
        inspected = zkp.inspect_request(request)
        for file in files:
            inspected.tables["staff"].compare(file)
        return zkp.sign_request(inspected, "Seen", name=signer, out=signer)


def copies():
    return [*Path("author project").rglob("*.parquet")]


@pytest.mark.slow("workflows")
def test_a_signature_says_whether_its_table_was_compared():
    STAFF.assign(pay=1).to_csv("other.csv", index=False)
    request = zkp.request_signature(STAFF, tables="staff")
    assert "--compare FILE" in repr(request)
    for files, sentence in (
        (["export.csv"], "It matched a file of their own."),
        (["export.csv", "other.csv"], "It did not match the file that they compared it with."),
        ([], "They did not compare it with a file of their own when they signed."),
    ):
        statement = signed_by("editor", request, *files).statements["staff"]
        assert DatasetSignature("staff", statement).sentence.endswith(sentence)

    assert not statement.model_copy(update={"comparison": "matched"}).is_signed()
    assert not statement.model_copy(update={"comparison": ""}).is_signed()
    with party("editor"):
        fields = statement.model_dump(exclude={"comparison", "date", "key", "signature"})
        older = SignerStatement.sign(required_signer(), **fields)
    assert "comparison" not in older.model_dump()
    assert DatasetSignature("staff", older).sentence.endswith("is not recorded.")


def test_the_copy_of_a_frame_goes_when_a_reply_is_adopted():
    request = zkp.request_signature(STAFF, tables="staff")
    reply = signed_by("editor", request)
    zkp.adopt_signatures(reply, dry_run=True)
    assert copies()
    key = zkp.adopt_signatures(reply).statements["staff"].key
    assert not copies()
    assert cli.run(["adopt", str(reply.path), "--signer", key]) == 0


@pytest.mark.slow("methods")
def test_a_second_signers_reply_needs_the_values_again():
    request = zkp.request_signature(STAFF, tables="staff")
    first, second = signed_by("editor", request), signed_by("auditor", request)
    zkp.adopt_signatures(first)
    with pytest.raises(zkp.ZkpError, match="Write a request for the same values again"):
        zkp.adopt_signatures(second)
    zkp.request_signature(STAFF, tables="staff")
    assert zkp.adopt_signatures(second).statements["staff"].key_name == "auditor"
    assert not copies()


@pytest.mark.slow("methods")
def test_a_signed_project_is_not_told_to_make_its_receipts_again(capsys):
    zkp.adopt_signatures(signed_by("editor", zkp.request_signature(STAFF, tables="staff")))
    with closing(zkp.Project("author project")) as project:
        project.prove(STAFF[STAFF.age > 30], name="older", parents=project.commit(STAFF, "staff"))
    capsys.readouterr()
    assert cli.run(["setup", "show"]) == 0
    said = capsys.readouterr().out
    assert "the steps from `staff` have their signer's setup" in said
    assert "redo" not in said
