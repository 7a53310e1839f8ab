"""RFC 3161 timestamps from `openssl ts`, and the rules that need them."""

from __future__ import annotations

import base64
import re
import subprocess
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pandas as pd
import pytest
from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding

import zkp_nb as zkp
from tests.server.conftest import JWT_SECRET, serving, token
from tests.verification.auditing.services import answering, program, timestamp_authority, witness_vkey
from zkp_nb.cli import run
from zkp_nb.errors import LedgerError
from zkp_nb.formats.endorsements import WitnessKey, read_cosignatures
from zkp_nb.formats.timestamps import read_timestamp
from zkp_nb.ledger.keys import create_key
from zkp_nb.server import Settings, create_app
from zkp_nb.verification.verdict import read_receipt
from zkp_nb.views.cards import card
from zkp_nb.views.frontpage import who_could_cheat

FRAME = pd.DataFrame({"age": [17, 40, 65]})
STORED = Path(__file__).parents[2] / "compatibility" / "endorsed"
TOMORROW = datetime.now(UTC) + timedelta(days=1)


def failed(receipts, root, **sections):
    policy = {"allow": {"untrusted_setup": True}, "trust": {"timestamp_authorities": root}} | sections
    return [each.rule for each in zkp.audit(receipts, policy).failures]


def test_a_later_receipt_dates_the_tables_that_were_stamped(project, authority):
    test = project.commit(FRAME, "test")
    assert project.stamp(timestamp=authority.url) == 1
    project.commit(FRAME.head(2), "late")
    receipts = [project.prove(each, [zkp.sum("age")]).to_bytes() for each in (FRAME, FRAME.head(2))]
    policy = {"trust": {"timestamp_authorities": authority.root}}
    (stamp,) = zkp.audit(receipts, policy).table_endorsements[test.id]
    assert (stamp.kind, stamp.name, stamp.trusted) == ("timestamp", "Test TSA", True)

    def before(name, deadline):
        return failed(receipts, authority.root, tables={name: {"committed_before": deadline}})

    assert before("test", stamp.time + timedelta(seconds=1)) == []
    assert before("test", stamp.time) == ["timestamp"]
    assert before("late", TOMORROW) == ["timestamp"]
    # The stamp is older than the proofs.
    assert failed(receipts, authority.root, require={"timestamp": True}) == ["timestamp"]
    assert failed(receipts, authority.root, require={"logged_before": TOMORROW}) == ["timestamp"]


def test_the_first_page_ticks_a_model_only_if_it_met_its_deadline(project, authority):
    model = project.commit(pd.DataFrame({"coef_0": [2], "intercept_0": [1]}), "model")
    project.stamp(timestamp=authority.url)
    query = "SELECT age * w + b AS age FROM people, (SELECT sum(coef_0) w, sum(intercept_0) b FROM model)"
    parents = [project.commit(FRAME, "people"), model]
    receipt = project.prove(FRAME * 2 + 1, [zkp.query(query)], name="scored", parents=parents)
    policy = {"allow": {"untrusted_setup": True}, "trust": {"timestamp_authorities": authority.root}}
    for deadline, failures, mark in ((TOMORROW, [], "✓"), (TOMORROW - timedelta(days=2), ["timestamp"], "!")):
        audit = zkp.audit(
            receipt, policy | {"models": {"model": {"committed_before": deadline, "fixed_before_test": True}}}
        )
        assert [finding.rule for finding in audit.failures] == failures
        assert re.findall("(.) Selection<", card(who_could_cheat(audit))) == [mark]


def test_saved_receipts_are_updated_and_openssl_accepts_the_stamp(project, authority, tmp_path):
    project.commit(FRAME, "test")
    project.stamp(timestamp=authority.url)
    path = project.prove(FRAME, [zkp.sum("age")]).save(tmp_path / "sum")
    project.commit(FRAME.head(2), "late")
    for _ in range(2):
        assert run(["stamp", str(path), "--timestamp", authority.url, "--project", str(project.folder)]) == 0
    assert failed(path, authority.root, require={"timestamp": True, "logged_before": TOMORROW}) == []
    stamps = zkp.trace(path).receipts[0].file.stamps
    assert sorted(each.head.size for each in stamps) == [1, 3]
    (tmp_path / "data").write_bytes(stamps[0].head.text().encode())
    (tmp_path / "tsr").write_bytes(stamps[0].decode_timestamps()[0])
    verify = [program("openssl"), "ts", "-verify", "-data", "data", "-in", "tsr", "-CAfile", authority.root]
    subprocess.run(verify, cwd=tmp_path, check=True, capture_output=True)


def test_a_project_on_a_server_keeps_its_own_signatures_and_stamps(authority, tmp_path):
    settings = Settings(
        server={"data_folder": tmp_path / "node"},
        monitoring={"prometheus_port": 0},
        secrets={"jwt_secret": JWT_SECRET},
    )
    key = create_key("ada@example.org")
    with serving(create_app(settings)) as url:
        project = zkp.Project.connect(url, token(), folder=tmp_path / "project")
        project.commit(FRAME, "test")
        project.stamp(timestamp=authority.url)
        receipt = project.prove(FRAME, [zkp.sum("age")]).to_bytes()
        project.close()
    assert (
        failed(receipt, authority.root, tables={"test": {"signed_by": key, "committed_before": TOMORROW}})
        == []
    )


def test_a_stored_receipt_of_version_3_keeps_passing():
    audit = zkp.audit(STORED, STORED / "policy.toml")
    assert audit.ok, audit
    (found,) = audit.endorsements.values()
    assert {(each.kind, each.trusted) for each in found} == {
        (kind, True) for kind in ("signature", "cosignature", "timestamp")
    }


@pytest.mark.filterwarnings("ignore")  # of odd certificates
def test_no_damaged_timestamp_is_a_crash_or_moves_the_time():
    (stamp,) = (each for each in read_receipt(STORED / "test.zkp").stamps if each.timestamps)
    head, (response,) = stamp.head, stamp.decode_timestamps()
    roots = x509.load_pem_x509_certificates((STORED / "tsa-root.pem").read_bytes())
    genuine = read_timestamp(response, head.text().encode(), roots)
    assert genuine.trusted
    for at in range(len(response)):
        for bit in (1, 128):
            damaged = response[:at] + bytes([response[at] ^ bit]) + response[at + 1 :]
            with suppress(LedgerError):
                read = read_timestamp(damaged, head.text().encode(), roots)
                assert not read.trusted or read == genuine


def test_another_authority_or_checkpoint_dates_nothing(project, authority, tmp_path):
    required = {"timestamp": True}
    first = project.commit(FRAME, "test")
    project.stamp(timestamp=authority.url)
    (early,) = project.receipt(first.index).file.stamps
    with timestamp_authority(tmp_path) as other:
        assert failed(project.receipt(first.index), other.root, require=required) == ["timestamp"]

    late = project.commit(FRAME.head(2), "late").receipt.file
    moved = early.model_copy(update={"checkpoint": late.checkpoint})
    garbled = moved.model_copy(update={"timestamps": (base64.b64encode(b"0\x03\x02\x01\x00").decode(),)})
    for stamp in (moved, garbled):
        assert failed(late.endorsed((), [stamp]), authority.root, require=required) == ["timestamp"]
    # Without its consistency proof, the early checkpoint could be of another history.
    assert "stamp in the receipt is invalid" in zkp.verify(late.endorsed((), [early])).failure


@pytest.mark.parametrize("order", [("tsa.pem", "root.pem"), ("root.pem", "tsa.pem")])
def test_the_certificates_of_a_response_may_come_in_any_order(project, authority, order):
    first, second = (
        x509.load_pem_x509_certificate(authority.root.with_name(name).read_bytes()).public_bytes(Encoding.DER)
        for name in order
    )

    def reordered(query):
        response = authority.reply(query).replace(second + first, first + second)
        assert first + second in response
        return 200, response

    project.commit(FRAME, "test")
    with answering(reordered) as url:
        project.stamp(timestamp=url)
    receipt = project.prove(FRAME, [zkp.sum("age")]).to_bytes()
    assert failed(receipt, authority.root, tables={"test": {"committed_before": TOMORROW}}) == []


def test_a_service_that_misbehaves_leaves_no_stamp(project, authority):
    with pytest.raises(LedgerError, match="ledger is empty"):
        project.stamp(timestamp=authority.url)
    index, replies = project.commit(FRAME, "test").index, []

    def replay(query):
        replies.append(authority.reply(query))
        return 200, replies[-2] if len(replies) > 1 else b""

    with answering(replay) as url:
        for message in ("gave no timestamp", "answered another request"):
            with pytest.raises(LedgerError, match=message):
                project.stamp(timestamp=url)
    for answer, message in (((500, b""), "status 500"), ((200, b"<html>"), "Check the address")):
        with answering(lambda _, answer=answer: answer) as url:
            for service in ("timestamp", "witness"):
                with pytest.raises(LedgerError, match=message):
                    project.stamp(**{service: url})
    with pytest.raises(LedgerError, match="is not a URL"):
        project.stamp(witness="witness")
    assert project.receipt(index).file.stamps == ()


def test_a_cosignature_that_litewitness_made():
    note = (
        "zkp-nb.local/ce4d71a9bd24ac0f\n1\njsV1aUrGkLIFteBzYTrAAbNbpZ+2XShk8ROrsQDRxN4=\n\n"
        "\u2014 zkp-nb.local/ce4d71a9bd24ac0f "
        "S0y8Z+yzElr4+f/DvV4+4GmB99J3fSY5kOHF1sntZ7rTM9EYbjErxXLnJHjOWtJGU/wIDrC8/0e9FMVitqoc1kE8kwc=\n"
        "\u2014 witness.example "
        "Y4qkAwAAAABrLzOKuwxXuhwGcbP/ntQwJVp+0cl+/rsk5Q0l+fZ00Bqh3J2Tq+HL54WjR6/evyMO5YXZKsscQ4ay0dlo3WxG+bxEBg==\n"
    ).encode()
    key = WitnessKey.parse("witness.example+638aa403+BIO1weQcZUdXsqRPjDZp54ZgtuIfhKtUwSS0nJmMEraC")
    other = WitnessKey.parse(witness_vkey(key.key.name, bytes(range(32))))
    assert [each.witness for each in read_cosignatures(note, [other, key])] == [key]
    assert [each.witness for each in read_cosignatures(note, [other])] == [None]
    assert [each.witness for each in read_cosignatures(note.replace(b"\n1\n", b"\n2\n"), [key])] == [None]
