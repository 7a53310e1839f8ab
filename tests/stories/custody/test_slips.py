"""A slip proves one row of the signed table, and nothing else passes as one."""

import json
import re
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.errors import ReceiptError, TableError
from zkp_nb.formats.published import PublishedValues
from zkp_nb.signing.signed_tables import read_handover
from zkp_nb.stories.custody.slips import file_names


@pytest.fixture(scope="module")
def slips(staff, tmp_path_factory):
    return zkp.make_slips(staff.file, by="id", out=tmp_path_factory.mktemp("slips"), only=[101, 105]).files


@pytest.fixture(scope="module")
def foreign(impostor, tmp_path_factory):
    return zkp.make_slips(impostor.file, by="id", out=tmp_path_factory.mktemp("slips"), only=[101]).files[
        "101"
    ]


def test_a_slip_shows_its_row_and_no_secret(staff, slips):
    slip = zkp.check_slip(slips["105"], custodian=staff.key, verifier="both")
    assert (slip.record.id, slip.row) == (staff.id, 5)
    assert [*slip.values.values()] == [105, None, 2009.5, None, "2024-01-01 08:30:00", False, None]
    assert read_handover(staff.file)[2].seed not in slips["105"].read_text("utf-8")


def row_of(slip):
    return slip["entry"]["statement"]["results"]["rows"][0]


FORGERIES = {
    "value": lambda slip, _: row_of(slip)["values"].__setitem__(2, 9000.5),
    "string": lambda slip, _: row_of(slip)["values"].__setitem__(1, "a"),
    "null": lambda slip, _: row_of(slip)["values"].__setitem__(2, None),
    "position": lambda slip, _: row_of(slip).update(row=2),
    "row count": lambda slip, _: slip["record"].update(n_rows=11),
    "no proof": lambda slip, _: slip["entry"].update(proofs=[], layouts=[]),
    "foreign proof": lambda slip, other: slip["entry"].update(proofs=other["entry"]["proofs"]),
    "foreign entry": lambda slip, other: slip.update(entry=other["entry"]),
    "foreign table": lambda slip, other: slip.update(entry=other["entry"], record=other["record"]),
    "foreign signer": lambda slip, other: slip.update(other),
    "moved signature": lambda slip, other: slip.update(
        other, signatures=[slip["signatures"][0] | {"dataset": other["signatures"][0]["dataset"]}]
    ),
    "unsigned": lambda slip, _: slip.update(signatures=[]),
    "setup": lambda slip, _: slip.update(verification_key="AAAA"),
    "version": lambda slip, _: slip.update(slip=3),
    "earlier version": lambda slip, _: slip.update(slip=1, handovers=[]),
}


@pytest.mark.parametrize("forgery", FORGERIES)
def test_forged_slips_fail(staff, slips, foreign, forgery):
    slip = json.loads(slips["101"].read_bytes())
    assert zkp.check_slip(json.dumps(slip).encode(), custodian=staff.key).row == 1
    FORGERIES[forgery](slip, json.loads(foreign.read_bytes()))
    with pytest.raises(zkp.ZkpError):
        zkp.check_slip(json.dumps(slip).encode(), custodian=staff.key)


def test_every_result_must_come_from_the_table(project, staff, impostor, slips):
    def result(signed, name):
        source, frame = project.adopt(*read_handover(signed.file)), pd.read_csv(signed.file)
        return project.prove(frame[frame.id < 104], [zkp.filter("id < 104")], parents=source, name=name)

    honest, other = result(staff, "honest"), result(impostor, "headline")
    assert zkp.check_slip(slips["101"], receipts=honest).results == ("honest",)
    for receipts in (other, [honest, other]):
        with pytest.raises(ReceiptError, match="behind `headline`"):
            zkp.check_slip(slips["101"], receipts=receipts)


def test_a_later_step_does_not_hide_another_source(project, staff, impostor, slips):
    real, fake = (project.adopt(*read_handover(signed.file)) for signed in (staff, impostor))
    frame = pd.DataFrame({"n": [12]})
    headline = project.prove(frame, [zkp.query("SELECT count(*) n FROM t", t=fake)], name="headline")
    query = zkp.query("SELECT max(n) m FROM h, t", h=frame, t=real)
    decoy = project.prove(pd.DataFrame({"m": [12]}), [query], name="decoy")
    opening = project.opening(project.commit(frame, "headline"))
    values = PublishedValues(rows=(("12",),), labels=0, seed=opening.seed, proof=opening.proof)
    published = replace(headline, file=headline.file.with_values(values))
    with pytest.raises(ReceiptError, match="behind `headline`"):
        zkp.check_slip(slips["101"], receipts=[published, decoy])
    assert "also read `staff" in str(zkp.check_slip(slips["101"], receipts=[headline, decoy]))


def test_resuming(staff, impostor, tmp_path):
    options = {"by": "id", "out": tmp_path, "columns": ["pay"]}
    files = zkp.make_slips(staff.file, only=[100, 101], **options).files
    before = json.loads(files["101"].read_bytes())["entry"]["proofs"]
    files["101"].write_bytes(b"{")
    assert zkp.make_slips(staff.file, only=[100, 101, 102], **options).kept == 1
    assert [*zkp.check_slip(files["101"]).values] == ["id", "pay"]
    assert json.loads(files["101"].read_bytes())["entry"]["proofs"] != before, "blinding must be fresh"
    with pytest.raises(ReceiptError, match="another table"):
        zkp.make_slips(impostor.file, **options)
    with pytest.raises(TableError, match="repeated"):
        zkp.make_slips(staff.file, by="seen", out=tmp_path)


def test_file_names_are_safe_and_distinct():
    keys = [
        "ada@example.org",
        "../x",
        "..\\x",
        "Bo",
        "bo",
        "NUL",
        "con.a",
        "",
        "-rf",
        "é",
        "è",
        "x" * 300,
        "x" * 301,
    ]
    names = file_names(keys)
    assert names[0] == "ada@example.org.slip"
    assert len({*map(str.lower, names)}) == len(keys)
    assert all(re.fullmatch(r"(?ai)(?!nul|con)\w[\w.@~-]{,110}", name) for name in names)


def test_a_stored_slip_is_checked_without_data_libraries():
    code = (
        "import runpy, sys; sys.modules.update(dict.fromkeys(['numpy', 'pandas', 'polars', 'pyarrow']));"
        "runpy.run_module('zkp_nb', run_name='__main__')"
    )
    command = [sys.executable, "-c", code, "slip", "check", Path(__file__).with_name("version-1.slip")]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert "employee_id = 10007" in done.stdout, done.stderr
    assert "Valid, but you have not confirmed the custodian or the setup." in done.stdout
