"""A project proves the opening of a dataset once."""

from contextlib import closing

import pandas as pd

import zkp_nb as zkp
from zkp_nb import _core


def test_a_later_session_opens_a_table_without_the_engine(tmp_path, monkeypatch):
    frame = pd.DataFrame({"x": [1, 2, 3]})
    with closing(zkp.Project(tmp_path / "project")) as project:
        receipt = project.commit(frame, "t").receipt
        first = project.opening(frame)
    monkeypatch.delattr(_core, "open_table")
    with closing(zkp.Project(tmp_path / "project")) as project:
        second = project.opening(frame)
    assert second == first
    assert zkp.verify(receipt, table=frame, opening=second).valid
