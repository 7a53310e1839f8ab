"""Requests and replies that are damaged or forged get a clear error, and change nothing."""

import json
import shutil
from pathlib import Path
from unittest.mock import patch
from zipfile import ZipFile

import pytest

import zkp_nb as zkp
from tests.signing.conftest import STATEMENT
from tests.stories.methods.marks.authoring import staff_table
from tests.stories.results.bases_helpers import GRID, MONOMIALS, negated, with_point
from tests.stories.results.conftest import members_of, party, repack
from zkp_nb.formats.bundles import BASES, REPLY, REQUEST
from zkp_nb.proving.project.source_files import ReadTable
from zkp_nb.signing import signing
from zkp_nb.signing.encryption import open_encrypted
from zkp_nb.signing.plain_records import record_fault
from zkp_nb.srs import MAX_ROWS, table_depth


def files_below(*folders):
    return {
        path: path.read_bytes() for folder in folders for path in Path(folder).rglob("*") if path.is_file()
    }


@pytest.fixture
def reply(story, tmp_path, monkeypatch):
    """The honest reply without its encryption, while the author has not adopted it, nor installed its setup."""
    shutil.rmtree("author project")
    shutil.copytree("project before the reply", "author project")
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "empty cache"))
    with open_encrypted("pay.signed", "signed", tmp_path) as bundle:
        members = {name: bundle.read(name, 2**30) for name in bundle.names}
    with ZipFile("plain.signed", "w") as archive:
        for name, content in members.items():
            archive.writestr(name, content)
    return Path("plain.signed")


def assert_not_adopted(path, reason):
    before = files_below("author project")
    with pytest.raises(zkp.ZkpError, match=reason):
        zkp.adopt_signatures(path)
    assert files_below("author project") == before


def edited(document, change):
    fields = json.loads(document)
    change(fields)
    return json.dumps(fields).encode()


def test_a_reply_with_malformed_points(reply):
    honest = members_of(reply)[BASES]
    for content in (
        negated(honest, MONOMIALS + 700),
        with_point(honest, GRID + 61, b"\x40" + bytes(31)),
        honest[:-32],
        b"",
    ):
        assert_not_adopted(
            repack(reply, {BASES: content}), "trusted setup in plain.signed is damaged or forged"
        )
    assert list(zkp.adopt_signatures(repack(reply, {BASES: honest})).statements) == ["staff"]


def test_an_edited_reply(story, reply, monkeypatch):
    monkeypatch.setenv("ZKP_NB_CACHE", str(story.cache))
    honest = members_of(reply)[REPLY]
    for change, reason in [
        (lambda fields: fields.update(request="0" * 32), "does not have"),
        (lambda fields: fields.update(request="../.."), "damaged"),
        (lambda fields: fields["tables"].append(fields["tables"][0]), "not those of the request"),
        (lambda fields: fields["tables"][0].update(name="other"), "not those of the request"),
        (lambda fields: fields["tables"][0].update(seed="1" * 64), "commitment to other values"),
        (lambda fields: fields["tables"][0]["statement"].update(text="Other"), "was edited"),
        (lambda fields: fields["tables"][0]["record"].update(name="other"), "for another table"),
    ]:
        assert_not_adopted(repack(reply, {REPLY: edited(honest, change)}), reason)
    encrypted = Path("pay.signed").read_bytes()
    for content in (b"", encrypted[:100], encrypted[:-1], encrypted[:-1] + bytes([encrypted[-1] ^ 1])):
        Path("cut.signed").write_bytes(content)
        assert_not_adopted("cut.signed", "cut.signed")
    assert_not_adopted("pay.request", "is no reply of a signer")


def test_a_signer_who_commits_other_values(story):
    honest = signing.commit_tables

    def commit_others(project, tables, kept, progress):
        (table,) = tables.values()
        staff_table().assign(pay=lambda staff: staff.pay[::-1].to_numpy()).to_csv("other.csv", index=False)
        other = ReadTable(table.reading, *table.reading.read(Path("other.csv")))
        return honest(project, {"staff": other}, {}, progress)

    with party("editor"), patch.object(signing, "commit_tables", commit_others):
        zkp.sign_request("pay.request", STATEMENT)
    assert_not_adopted("pay.signed", "commitment to other values than yours")


def test_a_padded_record_cannot_ask_for_millions_of_rows(story):
    with party("editor"):
        (table,) = zkp.inspect_request("pay.request").tables.values()
    record = story.publication.dataset_plan("draft").kept["staff"].record
    huge = record.model_copy(update={"n_rows": MAX_ROWS, "depth": table_depth(MAX_ROWS)})
    assert "more rows" in record_fault(huge, table._read.cells, record.srs_id, is_padded=True)


def test_a_file_that_changed_after_the_request(story):
    pending = next(Path("author project").glob("signatures/requests/*/request.json"))
    assert json.loads(pending.read_text())["files"] == {"staff": "../staff.csv"}
    staff_table().head(70).to_csv("staff.csv", index=False)
    assert_not_adopted("pay.signed", "has changed since you asked")


def test_a_damaged_request(story):
    members = members_of("pay.request")
    (table,) = (name for name in members if name.endswith("staff.csv"))
    whole = Path("pay.request").read_bytes()
    Path("pay.signed").unlink()
    before = files_below("editor")

    def assert_not_signed(reason):
        with party("editor"), pytest.raises(zkp.ZkpError, match=reason):
            zkp.sign_request("pay.request", STATEMENT)
        assert files_below("editor") == before
        assert not Path("pay.signed").exists()
        Path("pay.request").write_bytes(whole)

    for content in (b"", whole[: len(whole) // 2], b"\xff" * 100):
        Path("pay.request").write_bytes(content)
        assert_not_signed("is damaged, or is no request for a signature")
    repack("pay.request", {table: members[table].replace(b"30000", b"30001")})
    assert_not_signed("other values here than the author read")
    for change in (
        lambda fields: fields.update(author="author@example.org"),
        lambda fields: fields.update(reply_to="age1"),
        lambda fields: fields.update(title="\x1b[2J"),
        lambda fields: fields.update(tables=[]),
        lambda fields: fields["tables"].append(fields["tables"][0] | {"name": "second"}),
        lambda fields: fields["tables"][0]["reading"].pop("library"),
    ):
        repack("pay.request", {REQUEST: edited(members[REQUEST], change)})
        assert_not_signed("is damaged, so nothing was changed")

    def read_as_delta(fields):
        fields["tables"][0]["reading"]["library"]["reader"] = "polars.read_delta"

    repack("pay.request", {REQUEST: edited(members[REQUEST], read_as_delta)})
    assert_not_signed("can name files outside the request")
