"""That a frame which was written to is never taken for what it was; and that one which was not is not read."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np
import pandas as pd
import polars as pl
import pytest

from zkp_nb.notebook.tracking import digests
from zkp_nb.notebook.tracking.background import Worker
from zkp_nb.notebook.tracking.change_detection import Held, exposed_arrays, writes_past
from zkp_nb.notebook.tracking.tracker import current

if TYPE_CHECKING:
    from tests.notebook.conftest import Notebook


def _pandas() -> pd.DataFrame:
    return pd.DataFrame(
        {
            "a": [1, 2, 3],
            "b": [1.0, 2.0, 3.0],
            "s": ["x", "y", "z"],
            "i": pd.array([1, None, 3], dtype="Int64"),
            "t": pd.to_datetime(["2020", "2021", "2022"], utc=True),
            "c": pd.Categorical(["u", "v", "u"]),
        }
    )


def _polars() -> pl.DataFrame:
    long = "a text that does not fit into a view"
    return pl.DataFrame({"a": [1, 2, 3], "s": ["x", None, long], "f": [True, False, None]})


@pytest.mark.parametrize(
    "edit",
    [
        "d.loc[0, 'a'] = 9",
        "d.iloc[1, 1] = 9",
        "d.at[0, 'b'] = 5",
        "d.loc[0, 's'] = 'q'",
        "d.loc[0, 'i'] = 7",
        "d.loc[0, 'c'] = 'v'",
        "d.loc[0, 't'] = pd.Timestamp('2023', tz='UTC')",
        "d['a'] += 1",
        "d.columns = list('uvwxyz')",
        "d.insert(0, 'n', 1)",
        "del d['b']",
        "d.update(pd.DataFrame({'a': [7, 8, 9]}))",
        "d.isetitem(0, [4, 5, 6])",
        "d.pop('s')",
        "d.loc[3] = d.loc[0]",
        "d.index = ['p', 'q', 'r']",
        "d.index.name = 'n'",
        "d.index.names = ['n']",
        "d['s'].values[0] = 'q'",
    ],
)
@pytest.mark.filterwarnings("ignore::FutureWarning")
@pytest.mark.parametrize("by_address", [True, False])
def test_pandas_edits_are_noticed(edit: str, by_address: bool) -> None:
    frame = _pandas()
    held = Held(frame, b"", "", by_address=by_address)
    assert held.same(frame)
    exec(edit, {"d": frame, "pd": pd})  # noqa: S102
    assert not held.same(frame)


@pytest.mark.parametrize(
    ("make", "edit"),
    [
        ("base", "d['a'].array[0] = 9"),
        ("base", "d['i'].array[0] = None"),
        ("base", "d['c'].array[0] = 'v'"),
        ("base", "d['c'] = d['c'].cat.rename_categories(['p', 'q'])"),
        ("base", "d['t'] = d['t'].dt.tz_convert('Europe/Paris')"),
        ("base.iloc[::2]", "d['b'].array[1] = 9"),
        ("base.rename_axis('n')", "d.index._values[0] = 9"),
        ("base.set_index(['s', 'a'])", "d.index.names = ['a', 's']"),
        ("base.assign(band=pd.cut(base.a, [0, 2, 4]))", "d['band'].array[0] = d['band'][2]"),
        ("base.groupby('s').a.sum()", "d.iloc[0] = 9"),
        ("base.groupby('s').a.sum()", "d.name = 'other'"),
        ("pd.DataFrame({'a': [1, 2]}, dtype=object)", "d.iloc[0, 0] = True"),
        ("pd.DataFrame({'a': [{'k': [1]}]})", "d.iloc[0, 0]['k'].append(2)"),
        ("pd.DataFrame(np.zeros((9000, 3)), copy=False)", "d[2].array[-1] = 1"),
    ],
)
def test_a_snapshot_shows_any_write(make: str, edit: str) -> None:
    frame = eval(make, {"base": _pandas(), "pd": pd, "np": np})  # noqa: S307
    held = Held(frame, b"", "", by_address=False)
    assert held.same(frame)
    exec(edit, {"d": frame})  # noqa: S102
    assert not held.same(frame)


def test_large_frames_and_unknown_objects_get_no_snapshot() -> None:
    calls = []

    class Forgetful:
        def __reduce__(self) -> tuple[type, tuple[()]]:
            calls.append(self)
            return int, ()

    for values in ([Forgetful()], ["x" * 20_000_000], np.zeros(2_000_000, np.int8)):
        frame = pd.DataFrame({"a": values})
        assert not Held(frame, b"", "", by_address=False).same(frame)
    assert not calls


@pytest.mark.parametrize(
    "edit",
    [
        "d[0, 'a'] = 9",
        "d.insert_column(0, pl.Series('n', [1, 2, 3]))",
        "d.replace_column(0, pl.Series('a', [1, 2, 4]))",
        "d.drop_in_place('s')",
        "d.extend(d.clone())",
        "d.columns = ['x', 'y', 'z']",
        "d.get_column('a').extend(pl.Series([4]))\nd[1, 's'] = 'q'",
    ],
)
def test_polars_edits_are_noticed(edit: str) -> None:
    frame = _polars()
    held = Held(frame, b"", "")
    exec(edit, {"d": frame, "pl": pl})  # noqa: S102
    assert not held.same(frame)


@pytest.mark.parametrize("make", [_pandas, _polars])
def test_reading_changes_nothing(make: object) -> None:
    frame = make()  # type: ignore[operator]
    held = Held(frame, b"", "")
    repr(frame), frame.head(2), frame["a"].sum(), frame.describe()
    frame.sort_values("a") if isinstance(frame, pd.DataFrame) else frame.sort("a")
    assert held.same(frame)
    assert not held.same(frame.copy() if isinstance(frame, pd.DataFrame) else frame.clone())


def test_what_a_numpy_array_writes_is_looked_for() -> None:
    array = np.arange(6).reshape(3, 2)
    frame = pd.DataFrame(array, columns=["a", "b"], copy=False)
    held = Held(frame, b"", "")
    assert held.same(frame, exposed_arrays({"other": np.arange(3)}))
    array[2, 0] = 9
    assert not held.same(frame, exposed_arrays({"array": array}))
    assert not held.same(frame, exposed_arrays({"part": array[1:]}))


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    ("make", "edit"),
    [
        ("d = base.groupby('k').sum()", "d.index = pd.Index(['z', 'y', 'x'], name='k')"),
        ("d = base.groupby('k').sum()", "d.index = d.index[::-1]"),
        ("d = base.groupby('k').sum()", "d.index.name = 'other'"),
        ("d = base.groupby('k').sum()", "d.index = d.index.str.upper()"),
        ("d = base.groupby(['k', 'i']).sum()", "d.index.names = ['i', 'k']"),
        ("d = base.groupby(['k', 'i']).sum()", "d.index = d.index.swaplevel()"),
        ("d = base.rename_axis('n')", "d.index += 1"),
        ("d = pd.DataFrame({1: [5, 6]})", "d.columns = [1.0]"),
        ("d = base", "d['i'].values[0] = 9"),
        ("d = base; v = d['i'].values", "v[0] = 9"),
        ("d = pd.DataFrame({'tags': [[1], [2]]})", "d.at[0, 'tags'].append(3)"),
        ("v = np.arange(3); d = pl.DataFrame({'a': v})", "v[0] = 9"),
        ("v = np.arange(3); d = pl.DataFrame({'a': v})", "v[0] = 9; del v"),
        ("v = {'a': np.arange(3)}; d = pd.DataFrame(v, copy=False)", "v['a'][0] = 9"),
        ("v = np.arange(3); d = base.set_axis(pd.Index(v, name='n', copy=False))", "v[0] = 9"),
    ],
)
def test_tracking_sees_an_edit_in_place(
    notebook: Notebook, monkeypatch: pytest.MonkeyPatch, make: str, edit: str
) -> None:
    monkeypatch.setattr(Worker, "put", lambda self, job: None)  # nothing needs to be proven
    notebook.set(np=np, pd=pd, pl=pl)
    notebook.set(base=pd.DataFrame({"k": ["x", "y", "z"], "i": pd.array([1, 2, 3]), "pay": [4, 5, 6]}))
    notebook.run("%zkp_track on")
    notebook.run(make)
    before = current().versions()
    notebook.run(edit)
    *old, new = current().versions()
    assert old == before
    assert new.digest == digests.from_frame(notebook.shell.user_ns["d"]).digest
    notebook.run("%zkp_track off")


@pytest.mark.slow("workflows", one_in=2)
@pytest.mark.parametrize("edit", ["out.index = out.index[::-1]", "unseen(out)"])
def test_an_edited_frame_never_gets_its_old_receipt(notebook: Notebook, edit: str) -> None:
    def unseen(frame: pd.DataFrame) -> None:
        frame["pay"].array[0] = 77  # as a library may: no cell shows it

    notebook.set(unseen=unseen, src=pd.DataFrame({"k": ["x", "y", "z"] * 10, "pay": range(30)}))
    notebook.run("%zkp_track on")
    notebook.run("out = src.groupby('k').sum()")
    notebook.run("%zkp_track wait")
    old = notebook.run("out.zkp.prove()")
    assert old.status == "proven"
    notebook.run(edit)
    new = notebook.run("out.zkp.prove()")
    assert new.index != old.index
    assert {each.id for each in new.datasets} != {each.id for each in old.datasets}
    notebook.run("%zkp_track off")


def test_code_that_writes_to_memory_is_looked_for(notebook: Notebook) -> None:
    assert writes_past("d['a'].array[0] = 9")
    assert not writes_past("arrays = d.to_numpy()")
    notebook.run("%zkp_track on")
    tracker = current()
    assert tracker is not None
    notebook.run("import pandas as pd\nd = pd.DataFrame({'a': range(9)})")
    notebook.run("def spoil(x):\n    x['a'].array[0] = 77")
    notebook.run("spoil(d)")
    tracker.wait()
    assert [each.name for each in tracker.versions()] == ["d", "d"]


def test_the_first_write_to_memory_is_seen_and_later_cells_hash_nothing(
    notebook: Notebook, monkeypatch: pytest.MonkeyPatch
) -> None:
    notebook.set(d=pd.DataFrame({"a": range(9)}))
    notebook.run("%zkp_track on")
    notebook.run("d['a'].array[0] = 77")
    assert len(current().versions()) == 2
    hashed: list[object] = []
    monkeypatch.setattr(digests, "from_frame", hashed.append)
    notebook.run("total = d.a.sum()")
    assert not hashed


@pytest.mark.slow("workflows")
def test_frames_that_nobody_wrote_to_are_not_read_again(
    notebook: Notebook, monkeypatch: pytest.MonkeyPatch
) -> None:
    notebook.run("%zkp_track on")
    notebook.run("import pandas as pd, polars as pl")
    for number in range(20):
        notebook.run(f"d{number} = pd.DataFrame({{'a': range({number}, 50), 's': 'x'}})")
    notebook.run("p = pl.DataFrame({'a': range(9)})\nq = d0.assign(odd=[object()] * 50)")
    notebook.run("%zkp_track wait")
    read: list[int] = []
    honest = digests.from_frame
    monkeypatch.setattr(digests, "from_frame", lambda frame: read.append(id(frame)) or honest(frame))
    for _ in range(5):
        notebook.run("total = d0.a.sum()")
    assert read == []
    notebook.run("d3.loc[0, 'a'] = 7")
    assert read == [id(notebook.shell.user_ns["d3"])]
    assert "q: not tracked" in repr(current().status())  # type: ignore[union-attr]
