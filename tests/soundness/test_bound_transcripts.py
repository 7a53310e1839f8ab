"""From format 7 on, a transcript absorbs the programs and commitments, and a prover cannot leave them out."""

import json
from dataclasses import replace
from hashlib import sha256

import pandas as pd
import pytest

from tests.soundness.bound_transcripts_helpers import prove_total
from zkp_nb.circuits.facts.opening import Opened, Opening
from zkp_nb.circuits.facts.types import ColumnTypes
from zkp_nb.circuits.statement import Statement, parse
from zkp_nb.errors import ProofRejected, StatementError
from zkp_nb.formats.records import canonical_json
from zkp_nb.proving import LocalProver
from zkp_nb.srs import MAX_SMALL_ROWS
from zkp_nb.verification.entries import verify_entry
from zkp_nb.verification.verifiers import verify_all

VERIFIERS = ["native", "reference"]


def prove_kind(project, kind):
    frame = pd.DataFrame({"x": [3, 4]})
    if kind == "plan":
        return prove_total(project, frame)
    common = {"inputs": (project.commit(frame, "t").id,), "columns": ("x",), "version": 2}
    if kind == "opening":
        return project._recorder.prove(Opening(**common, rows=(Opened(row=1, values=(4,)),)), None)
    return project._recorder.prove(ColumnTypes(**common, null_flags=()), None)


def verify(receipt, verifier="native", **changes):
    entry = receipt.file.entry.model_copy(update=changes)
    return verify_entry(
        entry, receipt.file.records(), LocalProver().verification_key(), receipt.ledger_id, verifier
    )


@pytest.mark.parametrize("kind", ["plan", "opening", "column-types"])
def test_the_transcript_is_as_specified(project, kind):
    receipt = prove_kind(project, kind)
    entry, records = receipt.file.entry, receipt.file.records()
    assert entry.version == 7
    absorbed = canonical_json(entry.statement) + canonical_json(entry.model_dump(mode="json")["layouts"])
    claims = []
    for program, proof in zip(
        parse(entry.statement).programs(records, entry.layouts), entry.proof_bytes(), strict=True
    ):
        document = program.document()
        for column in (*document["operands"], *document["aux"], *document["helpers"]):
            column["label"] = ""
        points = [
            bytes.fromhex(records[named["dataset"]].columns[named["column"]].commitments[named["part"]])
            for named in document["commitments"]
        ]
        absorbed += sha256(json.dumps(document, sort_keys=True, separators=(",", ":")).encode()).digest()
        absorbed += sha256(b"".join(points)).digest()
        claims.append((program, points, proof))
        relabelled = tuple(replace(operand, label='"label":"\\') for operand in program.operands)
        assert replace(program, operands=relabelled).digests(records) == absorbed[-64:]
    verify_all(
        LocalProver().verification_key(), receipt.ledger_id.encode(), absorbed, claims, verifier="both"
    )


@pytest.mark.parametrize("kind", ["plan", "opening", "column-types"])
def test_a_proof_with_the_earlier_transcript_is_refused(project, kind):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Statement, "binds_programs", False)
        receipt = prove_kind(project, kind)
        assert verify(receipt)
    for verifier in VERIFIERS:
        with pytest.raises(ProofRejected):
            verify(receipt, verifier)
    with pytest.raises(ProofRejected, match="format version"):
        verify(receipt, version=6)


def test_type_proofs_have_the_transcript_of_their_statement(project, monkeypatch):
    monkeypatch.setattr(
        "zkp_nb.proving.statements.plans.statement.has_groups", lambda _: False
    )  # allows version 3
    frame = pd.DataFrame({"x": [1 - 2**63, 2**63 - 2] + [0] * MAX_SMALL_ROWS})  # large, and in no window
    earlier, bound = (prove_total(project, frame, version) for version in (3, 4))
    for receipt, other, version in ((earlier, bound, 1), (bound, earlier, 2)):
        assert [parse(proof.statement).version for proof in receipt.file.entry.type_proofs] == [version]
        assert verify(receipt)
        with pytest.raises(StatementError, match="version that its statement needs"):
            verify(receipt, type_proofs=other.file.entry.type_proofs)


@pytest.mark.parametrize("verifier", VERIFIERS)
def test_an_empty_list_of_proofs_is_refused(verifier):
    with pytest.raises(ProofRejected, match="no proof"):
        verify_all(LocalProver().verification_key(), b"log", b"{}", [], verifier=verifier)
