"""Dask DataFrames are committed and proven where their partitions are."""

import dask.dataframe as dd
import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.errors import StatementFalse, TableError
from zkp_nb.notebook import session
from zkp_nb.proving.distributed.tables import RemoteTable

pytestmark = pytest.mark.slow("server")


def test_row_local_claims_about_parquet_files_fetch_no_rows(project, loans, tmp_path, nothing_fetched):
    dd.from_pandas(loans, npartitions=5).to_parquet(
        tmp_path / "loans", write_index=False, compute_kwargs={"scheduler": "sync"}
    )
    frame = dd.read_parquet(tmp_path / "loans")
    dataset = project.commit(frame, "loans", widths={"age": 8, "id": 32})
    assert project.commit(frame).id == dataset.id
    total = project.prove(frame, [zkp.sum("age"), zkp.mean("age")])
    assert f"is {loans.age.sum():,}." in str(total)
    adults = project.prove(frame[frame.age >= 18], [zkp.filter("age >= 18")], name="adults", parents=frame)
    assert str(adults).startswith("`adults` is exactly the rows of `loans` with age >= 18")
    older = project.prove(frame.assign(next=frame.age + 1), [zkp.derive(next="age + 1")], parents=dataset)
    assert all(zkp.verify(each).ok for each in (total, adults, older))


@pytest.fixture
def without_stealing(client):
    """On a busy machine, Dask may move a task away from the worker that it was meant for."""
    stealing = client.cluster.scheduler.extensions["stealing"]
    client.cluster.sync(stealing.stop)
    yield
    client.cluster.sync(stealing.start)


@pytest.mark.usefixtures("without_stealing")
def test_a_derived_frame_joins_its_parents_lanes_so_that_proofs_move_no_rows(project, loans, monkeypatch):
    # Enough lanes for the range table, which would otherwise add some.
    frame = dd.from_pandas(pd.concat([loans, loans], ignore_index=True), npartitions=5)
    parent, adults = project.commit(frame), frame[frame.age >= 18]
    project.commit(adults)
    tables = [*project._prover._holders]
    assert tables[0].workers() == tables[1].workers()
    monkeypatch.setattr(RemoteTable, "slices", lambda *_: pytest.fail("rows were moved"))
    assert project.prove(adults, [zkp.filter("age >= 18")], parents=parent).verify().ok
    assert project.prove(adults, [zkp.sum("age")]).verify().ok


def test_a_frame_that_is_derived_by_a_shuffle_is_committed(project, loans):
    frame = dd.from_pandas(loans, npartitions=3)
    parent = project.commit(frame)
    ordered = frame.sort_values("id").reset_index(drop=True)
    dataset = project.commit(ordered)
    assert dataset.id != parent.id
    assert zkp.verify(
        dataset.receipt,
        table=loans.sort_values("id").reset_index(drop=True),
        opening=project.opening(dataset),
    ).ok


def test_other_claims_fetch_their_columns_and_the_opening_fits_the_plain_frame(project, loans):
    frame = dd.from_pandas(loans, npartitions=3)
    dataset = project.commit(frame, "loans", widths={"age": 8})
    assert "99" in str(project.prove(frame, [zkp.maximum("age")]))
    assert zkp.verify(dataset.receipt, table=loans, opening=project.opening(dataset)).ok
    with pytest.raises(StatementFalse, match="is not the rows of `loans` with age >= 18"):
        project.prove(frame[frame.age >= 19], [zkp.filter("age >= 18")], parents=dataset)


def test_partitions_get_the_types_of_the_whole_frame(project, tmp_path):
    whole = pd.DataFrame(
        {
            "price": [1.0, 2.0, 2.5, 0.25, np.nan, np.nan],
            "score": [1.0, 2.0, 0.5, 3.0, np.pi, 1.0],
            "word": [None, None, "a", "b", "c", "a"],
            "when": pd.to_datetime([0, 1000, 2000, 3001, 4000, 5000], unit="ns"),
        }
    )
    frame = dd.from_pandas(whole, npartitions=3)
    assert frame.npartitions == 3
    dataset = project.commit(frame)
    assert zkp.verify(dataset.receipt, table=whole, opening=project.opening(dataset)).ok
    plain = project.commit(whole).record
    assert [(it.type, it.nullable) for it in dataset.record.columns] == [
        (it.type, it.nullable) for it in plain.columns
    ]
    assert project.prove(frame[frame.score > 3], [zkp.filter("score > 3")], parents=dataset).verify().ok
    single = dd.from_pandas(whole, npartitions=1)
    assert project.prove(single, [zkp.nulls("price")]).verify().ok


def test_bad_frames_are_explained_without_their_cells(project, tmp_path):
    def fail(part):
        raise ValueError("secret")

    frame = dd.from_pandas(pd.DataFrame({"x": [1, 2]}), npartitions=2)
    with pytest.raises(TableError, match="could not be computed") as error:
        project.commit(frame.map_partitions(fail, meta={"x": int}))
    assert "secret" not in str(error.value)
    mixed = dd.from_map(lambda value: pd.DataFrame({"x": [value]}), [1, True], enforce_metadata=False)
    with pytest.raises(TableError, match="is bool in some rows and int64 in others"):
        project.commit(mixed)
    local = zkp.Project(tmp_path / "local")
    with pytest.raises(TableError, match=r"zkp\.Distributed"):
        local.commit(frame)
    local.close()


def test_a_partition_that_comes_back_with_other_rows_is_refused(client, project):
    frame = dd.from_map(
        lambda _: pd.DataFrame({"x": np.random.default_rng().permutation(1000)}), [0, 1], meta={"x": int}
    )
    table = zkp.Distributed(client).read(frame).typed({}, None, None)
    assert "digests" not in repr(table)
    client.restart_workers([*client.nthreads()])
    with pytest.raises(TableError, match="has other rows now"):
        table.columns[0].data  # noqa: B018


def test_the_accessor_and_the_address_of_a_scheduler(client, loans, tmp_path, monkeypatch, nothing_fetched):
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "session"))
    monkeypatch.setenv("ZKP_NB_PROVER", client.scheduler.address)
    frame = dd.from_pandas(loans, npartitions=2)
    try:
        zkp.of(frame).commit("loans", widths={"age": 8})
        assert zkp.of(frame).prove(zkp.sum("age")).results["sum"] == loans.age.sum()
    finally:
        session.close()
