"""An adopted table is recognized in the analyst's frames, and its signature reaches the reader."""

import shutil
from contextlib import closing
from pathlib import Path

import pandas as pd
import polars as pl
import pytest

import zkp_nb as zkp
from tests.stories.custody.conftest import STAFF, sign
from tests.stories.methods.conftest import method_from
from zkp_nb.errors import MethodError, ReceiptError, SetupError
from zkp_nb.signing.signed_tables import read_handover
from zkp_nb.stories.in_notebook.publishing.code import WholeCode
from zkp_nb.stories.in_notebook.publishing.tables import WrittenTable

READERS = {
    "pandas": pd.read_csv,
    "one date parsed": lambda file: pd.read_csv(file, parse_dates=["hired"]),
    "all dates parsed": lambda file: pd.read_csv(file, parse_dates=["hired", "seen"]),
    "nullable dtypes": lambda file: pd.read_csv(file, dtype_backend="numpy_nullable"),
    "categories": lambda file: pd.read_csv(file, dtype={"team": "category"}),
    "polars": pl.read_csv,
    "polars with dates": lambda file: pl.read_csv(file, try_parse_dates=True),
    "path": lambda file: file,
}


def policy(key):
    return {"allow": {"untrusted_setup": True}, "tables": {"staff": {"signed_by": [key]}}}


@pytest.fixture
def analyst(tmp_path, staff):
    """A later session of a project that had its own copy before it adopted the table."""
    with closing(zkp.Project(tmp_path / "analyst")) as project:
        project.commit(pd.read_csv(staff.file), "df")
        project.adopt(*read_handover(staff.file, staff.key))
    with closing(zkp.Project(tmp_path / "analyst")) as project:
        yield project


@pytest.mark.quick
@pytest.mark.parametrize("reader", READERS)
def test_csv_is_recognized(analyst, staff, reader, capsys):
    frame = READERS[reader](staff.file)
    assert analyst.commit(frame, "df").id == analyst.dataset(frame).id == staff.id
    assert "Warning" not in capsys.readouterr().err


def test_parquet_is_recognized(project, staff, tmp_path):
    pl.read_csv(staff.file, try_parse_dates=True).write_parquet(tmp_path / "staff.parquet")
    signed = sign(tmp_path / "staff.parquet")
    project.adopt(*read_handover(signed.file))
    for frame in (pd.read_parquet(signed.file), pl.read_parquet(signed.file), pd.read_csv(staff.file)):
        assert project.commit(frame).id == signed.id


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    ("change", "advice"),
    [
        (lambda df: df[1:], "11 rows, and not 12"),
        (lambda df: df[["id", "pay"]], "Read the whole file"),
        (lambda df: df.set_index("id"), "index_col"),
        (lambda df: df.assign(pay=df.pay + 1), "pay has other values"),
        (lambda df: df.assign(hired=pd.to_datetime(df.hired) + pd.Timedelta("1h")), "Read it as strings"),
    ],
)
def test_another_frame_gets_a_warning(analyst, staff, change, advice, capsys):
    assert analyst.commit(change(pd.read_csv(staff.file))).id != staff.id
    assert advice in capsys.readouterr().err


@pytest.mark.quick
def test_signature_travels_and_cannot_be_forged(analyst, staff, impostor):
    file = analyst.prove(pd.read_csv(staff.file), [zkp.sum("id")]).file
    audit = zkp.audit(file.to_bytes(), policy(staff.key))
    assert audit.ok
    assert [(signer.key, signer.trusted) for signer in audit.table_endorsements[staff.id]] == [
        (staff.key, True)
    ]
    assert zkp.audit(file, policy(impostor.key)).status == "failed"

    (honest,), (foreign,) = file.table_signatures, read_handover(impostor.file)[1].signatures_on(impostor.id)
    for forged in (
        foreign,
        foreign.model_copy(update={"dataset": staff.id}),
        honest.model_copy(update={"key": impostor.key}),
        honest.model_copy(update={"log": foreign.log}),
    ):
        assert "signature" in zkp.verify(file.with_table_signatures([forged]).to_bytes()).failure
    assert not zkp.verify(file.model_copy(update={"version": 5}).to_bytes()).valid


@pytest.mark.quick
def test_adoption_refuses_other_keys_and_edits(project, staff, impostor, tmp_path):
    with pytest.raises(ReceiptError, match="not signed by"):
        read_handover(impostor.file, staff.key)
    (edited := tmp_path / "staff.csv").write_text(STAFF.replace("2000.5", "2000.6"), "utf-8")
    with pytest.raises(ReceiptError, match="zkp handover"):
        read_handover(edited)
    for file in staff.file.parent.glob("staff.signed.*"):
        shutil.copy(file, tmp_path)
    with pytest.raises(ReceiptError, match="value differs"):
        project.adopt(*read_handover(edited, staff.key))
    assert project.log() == []


@pytest.mark.slow("methods")
def test_another_setup(staff, tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "cache"))
    with (
        closing(zkp.Project(tmp_path / "analyst")) as project,
        pytest.raises(SetupError, match="zkp setup public"),
    ):
        project.adopt(*read_handover(staff.file))


def output_of(notebook, file, reading, code):
    notebook.run(f"import pandas as pd, polars as pl\nstaff = {reading.format(repr(str(file)))}")
    notebook.run(f"out = {code}")
    out = notebook.shell.user_ns["out"]
    return WrittenTable(Path("out.csv"), out, WholeCode(out))


PARSED = "pd.read_csv({}, parse_dates=['hired'])", "staff[staff.hired >= '2019-01-01'][['id', 'hired']]"


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    "job",
    [
        PARSED,
        ("pl.read_csv({}, try_parse_dates=True)", "staff.select('hired', year=pl.col('hired').dt.year())"),
    ],
    ids=["pandas", "polars"],
)
def test_parsed_dates_are_proven_from_the_signed_strings(notebook, staff, job):
    zkp.adopt(staff.file)
    receipt = output_of(notebook, staff.file, *job).prove(None, None)
    assert zkp.audit(receipt, policy(staff.key)).ok


def test_a_method_decides_the_types_and_refuses_a_copy(notebook, staff, impostor, tmp_path):
    method = method_from(tmp_path, f"staff = {PARSED[0].format(repr(str(impostor.file)))}\nout = {PARSED[1]}")
    zkp.adopt(staff.file)
    with pytest.raises(MethodError, match="zkp handover FILE --method"):
        output_of(notebook, staff.file, *PARSED).prove(method, None)
    again = sign(tmp_path / "again" / "staff.csv", STAFF, method)
    zkp.adopt(again.file)
    receipt = output_of(notebook, again.file, *PARSED).prove(method, None)
    (failure,) = zkp.audit(receipt, policy(again.key), method=method).failures
    assert "No receipt holds the values" in failure.detail
    with pytest.raises(MethodError, match="pay has other values"):
        output_of(notebook, impostor.file, *PARSED).prove(method, None)
