"""Under `outputs_only`, no route logs anything but padded sources and outputs."""

import csv

import pandas as pd
import pyarrow.parquet as pq
import pytest

import zkp_nb as zkp
from tests.stories.custody.conftest import STAFF, sign
from tests.stories.methods.conftest import analyst, notebook, staff_table  # noqa: F401
from tests.stories.methods.running import LENIENT, zkp_in
from zkp_nb.errors import MethodError, StatementError, TableError, ZkpError
from zkp_nb.formats.records import DatasetEntry
from zkp_nb.notebook import session
from zkp_nb.proving.disclosure.policy import Policy

# ruff: noqa: F811

CODE = "rich = staff[staff.pay > 8000]\nout = rich.groupby('sex').size().reset_index(name='n')"


def logged(project=None):
    project = project or session.project()
    entries = (project.receipt(index).file.entry for index in range(project.ledger.size))
    records = (entry.record for entry in entries if isinstance(entry, DatasetEntry))
    return {record.name: record.n_rows for record in records if not record.made_for_a_proof}


def test_a_method_passes_on_a_padded_source(analyst):
    method = analyst.method(CODE)
    zkp.set_disclosure(outputs_only=True)
    analyst.notebook.run("%zkp_track on")
    receipt = analyst.publish(CODE, method)
    assert logged() == {"staff": 256, "out": 2}
    assert "at most 256 rows" in str(receipt.disclosed)
    assert zkp.verify(receipt, verifier="reference")
    assert zkp.audit("sent", LENIENT, method=method).ok
    for rule, status in (({"min_rows": 100}, "failed"), ({}, "confirmed")):
        assert zkp.audit("sent", LENIENT | {"tables": {"staff": rule}}, method=method).status == status
    (statement,) = (step.statement for table in zkp.trace(receipt).tables for step in table.steps)
    with pytest.raises(StatementError, match="is padded"):
        statement.model_copy(update={"version": 2}).programs(receipt.file.records())


def test_other_routes_log_nothing_until_steps_are_accepted(analyst):
    run = analyst.notebook.run
    run("%zkp_track on")
    zkp.set_disclosure(outputs_only=True)
    assert zkp.set_disclosure(label_rows=20).outputs_only
    analyst.compute(CODE, staff_table())
    run("from sklearn.linear_model import Ridge\nmodel = Ridge().fit(staff[['grade']], staff.pay)")
    for call in (
        "rich.zkp.prove()",
        "%zkp_prove out",
        "rich.zkp.commit()",
        "rich.zkp.prove(zkp.mean('pay'))",
        "zkp.commit_model(model)",
        "zkp.evaluate(model, rich, 'pay')",
    ):
        with pytest.raises(ZkpError, match="exact row count"):
            run(call)
    assert "rich" in str(run("rich.zkp.prove(dry_run=True)"))
    with pytest.raises(MethodError, match="outputs_only=False"):
        run("odd = staff.sample(5)\nodd.zkp.publish('odd.csv')")
    run("%zkp_track wait")
    assert logged() == {}
    run("staff.zkp.commit()")
    assert logged() == {"staff": 256}
    assert "rich" in str(run("rich.zkp.prove(dry_run=True)"))
    zkp.set_disclosure(outputs_only=False)
    assert run("rich.zkp.prove()").status == "proven"


@pytest.mark.parametrize(("publish", "rows"), [([], 256), (["rows"], 60)])
def test_a_source_that_was_committed_before(analyst, publish, rows):
    analyst.compute(f"staff.zkp.commit()\n{CODE}", staff_table())
    zkp.set_disclosure(outputs_only=True, publish=publish)
    receipt = analyst.notebook.run("out.zkp.publish('out.csv')")
    assert [table.rows for table in zkp.trace(receipt).sources] == [rows]


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    "code",
    [
        "out = staff.tail(2).reset_index(drop=True)",
        "out = staff.groupby('sex').pay.agg(['last', 'median', 'min']).reset_index()",
        "out = (staff.groupby('sex').size() / len(staff)).round(2).reset_index(name='share')",
        "out = staff.isna().sum().reset_index(name='nulls')",
        "out = pd.concat([staff, staff]).groupby('sex', dropna=False).size().reset_index(name='n')",
        "out = zkp.sql('SELECT count(*) AS n FROM staff a WHERE pay IN (SELECT max(pay) FROM staff)')",
    ],
)
def test_padding_changes_no_result(analyst, code):
    zkp.set_disclosure(outputs_only=True)
    assert analyst.publish(code).verify()


def test_repeated_rows_that_fill_the_bucket_are_not_the_source(analyst):
    zkp.set_disclosure(outputs_only=True)
    analyst.publish("out = pd.concat([staff, staff], ignore_index=True)", staff=staff_table(128))
    rule = {"from": ["staff"]}
    assert zkp.audit("sent", LENIENT | {"tables": {"out": rule}}).ok
    assert zkp.audit("sent", LENIENT | {"tables": {"out": rule | {"all_rows": True}}}).status == "failed"


def test_a_query_does_not_see_the_marker(analyst):
    zkp.set_disclosure(outputs_only=True)
    query = "SELECT * FROM staff WHERE pay > 8000"
    assert zkp.verify(analyst.publish(f"out = zkp.sql({query!r})"), query=query)


def test_a_query_joins_two_padded_tables(tmp_path):
    query = "select * from a join b on k=j"
    (tmp_path / "q.sql").write_text(query)
    (tmp_path / "a.csv").write_text("k,x\n0,10\n1,11\n2,12\n")
    (tmp_path / "b.csv").write_text("j,y\n0,20\n2,22\n3,23\n")
    zkp_in(tmp_path, "run", "--outputs-only", "q.sql", "a.csv", "b.csv")
    assert logged(zkp.Project(tmp_path / ".zkp")) == {"a": 256, "b": 256, "q": 2}
    (receipt,) = tmp_path.rglob("q*.zkp")
    assert zkp.verify(receipt, query=query).valid
    assert not zkp.verify(receipt, query=query.replace("k=j", "k=y")).valid
    assert zkp.audit(receipt, LENIENT | {"tables": {"q": {"from": ["a", "b"]}}}).ok


def test_an_unpublished_output_is_confirmed_only_in_the_plain_layout(tmp_path):
    staff_table().to_csv(tmp_path / "staff.csv", index=False)
    (tmp_path / "job.py").write_text(
        "import pandas as pd\nout = pd.read_csv('staff.csv').groupby('sex')[['pay']].sum()\n"
        "out.to_csv('out/text.csv')\nout.to_parquet('out/binary.parquet')"
    )
    out = tmp_path / "out"
    out.mkdir()
    zkp_in(tmp_path, "run", "--outputs-only", "job.py")
    assert zkp.audit(out, LENIENT).ok

    pd.read_csv(out / "text.csv").to_csv(out / "text.csv", index=False, quoting=csv.QUOTE_ALL)
    table = pq.read_table(out / "binary.parquet")
    pq.write_table(
        table.replace_schema_metadata(table.schema.metadata | {"top": "9"}), out / "binary.parquet"
    )
    for name in "text.csv", "binary.parquet":
        audit = zkp.audit(out / f"{name}.zkp", LENIENT)
        assert [reservation.name for reservation in audit.reservations] == ["unchecked-files"]
        assert f"{name}. It could hold or display more" in str(audit)


@pytest.mark.slow("workflows")
def test_a_large_output_is_rewritten_and_a_file_with_other_values_is_refused(tmp_path):
    pd.DataFrame({"age": range(6000), "pay": range(6000)}).to_csv(tmp_path / "staff.csv", index=False)
    (tmp_path / "job.py").write_text(
        "import pandas as pd\nstaff = pd.read_csv('staff.csv')\nolder = staff[staff.age >= 100]\n"
        "older.to_csv('older.csv')\nolder.to_parquet('typed.parquet')\nolder.to_csv('part.csv', columns=['pay'])"
    )
    said = zkp_in(tmp_path, "run", "--outputs-only", "job.py", code=1)
    assert "part.csv does not hold exactly the frame" in said
    assert logged(zkp.Project(tmp_path / ".zkp")).keys() == {"staff", "older", "typed"}
    # The script's row numbers would tell how many rows the filter dropped.
    assert (tmp_path / "older.csv").read_text().startswith("age,pay\n100,100\n")
    for name in "older.csv", "typed.parquet":
        assert zkp.audit(tmp_path / f"{name}.zkp", LENIENT).ok


def test_a_padded_handover(notebook, tmp_path, monkeypatch):
    exact = sign(tmp_path / "exact" / "staff.csv", STAFF)
    monkeypatch.setenv("ZKP_NB_OUTPUTS_ONLY", "1")
    signed = sign(tmp_path / "padded" / "staff.csv", STAFF)
    zkp.set_disclosure(outputs_only=True)
    with pytest.raises(TableError, match="handover --outputs-only"):
        zkp.adopt(exact.file)
    dataset = zkp.adopt(signed.file, custodian=signed.key)
    assert (dataset.record.version, dataset.receipt.file.version) == (6, 7)
    notebook.run(f"import pandas as pd\nstaff = pd.read_csv({str(signed.file)!r}, parse_dates=['hired'])")
    receipt = notebook.run("out = staff.groupby('team').pay.sum().reset_index()\nout.zkp.publish('out.csv')")
    assert receipt.file.signatures_on(signed.id)

    slips = zkp.make_slips(signed.file, by="id", only=[101], columns=["team"])
    slip = zkp.check_slip(slips.files["101"], custodian=signed.key, receipts=receipt)
    assert slip.values == {"id": 101, "team": "b"}
    assert "at most 256 rows" in str(slip)

    frame, opening = pd.read_csv(signed.file), signed.file.with_suffix(".signed.opening")
    assert zkp.verify(dataset.receipt, table=signed.file, opening=opening)
    for other in (frame[:-1], frame.reindex(range(13))):
        assert not zkp.verify(dataset.receipt, table=other, opening=opening).valid

    zkp.set_disclosure(outputs_only=False)
    with pytest.raises(ZkpError, match="is padded"):
        notebook.run("few = staff[staff.id > 109]\nfew.zkp.prove()")
    assert logged() == {"staff": 256, "out": 2}


def test_a_script_sets_it_itself(tmp_path):
    staff_table().to_csv(tmp_path / "staff.csv", index=False)
    (tmp_path / "job.py").write_text(
        "import pandas as pd, zkp_nb as zkp\nzkp.set_disclosure(outputs_only=True)\n"
        f"staff = pd.read_csv('staff.csv')\n{CODE}\nout.to_csv('out.csv', index=False)\nout.zkp.publish('shown.csv')"
    )
    assert "at most 256 rows" in zkp_in(tmp_path, "run", "job.py")
    assert zkp.verify(tmp_path / "shown.csv.zkp").published
    assert "exact row count" in zkp_in(tmp_path, "prove", "out.csv", code=1, ZKP_NB_OUTPUTS_ONLY="1")
    assert logged(zkp.Project(tmp_path / ".zkp")) == {"staff": 256, "out": 2, "shown": 2}


def test_a_misspelled_setting_is_an_error(monkeypatch):
    monkeypatch.setenv("ZKP_NB_OUTPUTS_ONLY", "ture")
    with pytest.raises(ZkpError, match="1 or 0"):
        Policy.from_environment()
