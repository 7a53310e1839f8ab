"""Frames that were committed: what they are called, and how often vault and ledger are asked for them."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Any

import pandas as pd
import pytest

from tests.server.conftest import JWT_SECRET, serving, token
from zkp_nb import srs
from zkp_nb.circuits.wording import names_of
from zkp_nb.errors import ProvingInterrupted, ZkpError
from zkp_nb.proving import LocalProver, claims
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.committed_tables import VariableAt
from zkp_nb.server import Settings, create_app
from zkp_nb.srs import MAX_DEPTH, MIN_DEPTH
from zkp_nb.verification.verdict import verify

if TYPE_CHECKING:
    from starlette.requests import Request

FRAME = pd.DataFrame({"age": range(60)})


def test_grouped_and_reused_columns_get_commitments_that_open_and_differ(project: Project) -> None:
    rows = pd.Series(range(5000))
    frame = pd.DataFrame(
        {
            "key": rows,
            "sign": rows % 3 - 1,
            "flag": rows % 7 == 0,
            "day": pd.to_datetime(rows % 40, unit="D"),
            "label": (rows % 5).astype(str).where(rows % 4 > 0),
        }
    )
    longer = frame.assign(more=rows % 11).rename(columns={"day": "date"})
    first, second = project.commit(frame, "first"), project.commit(longer, "second")
    tables = [project._tables[each.id].table for each in (first, second)]
    for old, new in zip(*(each.columns for each in tables), strict=False):
        assert old.data[0] is new.data[0]
    for old, new in zip(first.record.columns, second.record.columns, strict=False):
        assert {*old.commitments.values()}.isdisjoint(new.commitments.values())
    for table, dataset in ((frame, first), (longer, second)):
        assert verify(dataset.receipt, table=table, opening=project.opening(dataset)).ok


def test_a_name_that_is_used_again_gets_a_version(project: Project) -> None:
    first = project.commit(FRAME, "df")
    assert project.commit(FRAME, "df", widths={"age": 8}).name == "df"
    older = FRAME[FRAME.age > 9]
    hints = [claims.filter("age > 9")]
    receipt = project.prove(older, name="df", parents=[first], hints=hints)
    assert receipt.sentence == "`df, version 2` is exactly the rows of `df` with age > 9, in any order."
    assert project.commit(older, "df").name == "df, version 2"
    assert project.commit(older.head(9), "df").name == "df, version 3"


def test_a_variable_whose_frame_has_a_name_of_its_own_is_no_other_table(project: Project) -> None:
    """`totals.zkp.prove(name="by_age")`, and then `totals.zkp.prove(...)`, which says the name of the variable."""
    project.parentage.code.variable_of = lambda _: VariableAt("totals")
    first = project.commit(FRAME, "by_age")
    assert project.commit(FRAME, "totals").id == first.id
    assert project.commit(FRAME, "another").id != first.id


def test_a_history_has_the_proofs_about_a_frame_in_all_types(project: Project) -> None:
    project.prove(FRAME, [claims.sum("age")], name="people")
    project.commit(FRAME, "people", scales={"age": 2})
    project.commit(FRAME, "again")
    told = [each.status for each in project.history(FRAME.copy())]
    assert told == ["committed", "proven", "committed", "committed"]


def test_datasets_of_one_name_are_told_apart(tmp_path: Path) -> None:
    """Their owners chose the names, and may have been two."""
    records = {}
    for at in range(2):
        project = Project(tmp_path / str(at))
        record = project.commit(FRAME.tail(9 + at), "df").record
        records[record.id] = record
        project.close()
    assert set(names_of(records).values()) == {f"df {each[:8]}" for each in records}
    first, second = records
    # Another one is called as the first is told apart, or its id was made to begin like that of the first.
    for name, dataset in ((f"df {first[:8]}", "0" * 64), ("df", first[:9] + "x" * 55)):
        names = names_of(records | {dataset: records[second].model_copy(update={"name": name})})
        assert len(set(names.values())) == 3


def test_a_table_made_for_a_proof_is_logged_with_it(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    frame = FRAME.assign(decade=FRAME.age // 10, half=FRAME.age // 30)
    project.commit(frame, "people")
    size = project.ledger.size

    def stopped(self: LocalProver, *_: object) -> None:
        raise ProvingInterrupted("Proving was stopped; nothing was written.")

    with monkeypatch.context() as patched:
        patched.setattr(LocalProver, "prove", stopped)
        with pytest.raises(ZkpError):
            project.prove(frame, [claims.determines("decade", "half")])
    assert project.ledger.size == size
    receipt = project.prove(frame, [claims.determines("decade", "half")])
    assert receipt.verify().ok
    assert project.ledger.size == size + 2


def test_a_known_frame_is_asked_for_once(tmp_path: Path) -> None:
    sections: dict[str, Any] = {
        "server": {"data_folder": tmp_path / "node"},
        "monitoring": {"prometheus_port": 0},
        "secrets": {"jwt_secret": JWT_SECRET},
    }
    app = create_app(Settings(**sections))
    asked = []

    @app.middleware("http")
    async def listen(request: Request, answer: Any) -> Any:
        asked.append(request.url.path)
        return await answer(request)

    with serving(app) as url:
        project = Project.connect(url, token(), folder=tmp_path / "project")
        dataset = project.commit(FRAME, "people")
        proven = project.prove(FRAME, [claims.sum("age")])
        project.close()
        again = Project.connect(url, token(), folder=tmp_path / "project")
        asked.clear()
        assert again.prove(FRAME, [claims.sum("age")]).index == proven.index
        # Once each for the frame, for what is proven about it, and for the step that made it.
        assert len([path for path in asked if dataset.id in path]) == 3
        again.dataset(FRAME)
        assert len([path for path in asked if dataset.id in path]) == 3
        again.close()


def test_a_table_on_the_grid_of_another_version_is_committed_again(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    frame = pd.DataFrame({"x": range(20)})
    with monkeypatch.context() as before:
        before.setattr(srs, "MAX_SMALL_ROWS", 9)
        old = Project(tmp_path)
        assert old.commit(frame, "data").record.depth == MAX_DEPTH
        old.close()
    project = Project(tmp_path)
    assert project.commit(frame, "data").record.depth == MIN_DEPTH
    assert project.prove(frame, [claims.sum("x")]).verify()
    project.close()


def test_what_the_prover_keeps_of_a_table_serves_again(project: Project) -> None:
    """Sums of points that a first proof calculated are kept with a table's cells: these must stay."""
    dataset = project.commit(FRAME)
    held = project._tables[dataset.id].table
    project.prove(FRAME.copy(), [claims.sum("age")])
    assert project._tables[dataset.id].table is held


def test_tables_made_for_a_proof_are_no_parents(project: Project) -> None:
    """`sum_between` commits the sum, as a number of 128 bits, in a column `total` of a table of its own."""
    project.prove(FRAME, [claims.sum_between("age", 0, 9999)])
    child = FRAME.assign(total=FRAME.age * 2)
    project.commit(child)
    assert project.prove(child, [claims.derive("total", "age * 2")], parents=[FRAME]).status == "proven"


def test_a_type_comes_from_the_values_and_not_from_an_unrelated_table(project: Project) -> None:
    project.commit(pd.DataFrame({"age": [0.25, 1.5], "grade": [10**20, 1]}, dtype=object), "unrelated")
    graded = FRAME.assign(grade=(FRAME.age > 30).astype(int))
    assert project.prove(graded, [claims.flag("grade", "age > 30")], parents=FRAME).status == "proven"
    types = [column.type["kind"] for column in project.commit(graded.tail(9)).record.columns]
    assert types == ["int", "int"]
