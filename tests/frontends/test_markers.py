"""Words among numbers, in a column of strings or of mixed values, give what pandas gives."""

import numpy as np
import pandas as pd
import pytest

from tests.frontends.following import Followed
from zkp_nb.formats.plan.expressions import has_call


def generated(rows=30):
    draw = np.random.default_rng(5)
    words = ["n/a", "<5", "é 1", "", " 12 ", "3.50", None]
    numbers = [0, 7, -12, 4.5, -0.125, 1234567.89]
    return pd.DataFrame(
        {
            "id": range(rows),
            "mixed": pd.Series([*words, *numbers, *(draw.integers(0, 800, rows - 13) / 4)], dtype=object),
            "marked": pd.Series(
                [["none", None, row, row + 0.5][row % 4] for row in range(rows)], dtype=object
            ),
            "text": pd.Series(
                [["none", None, str(row), f"{row}.25"][row % 4] for row in range(rows)], dtype=object
            ),
        }
    )


COLUMNS = """
pd.to_numeric(t.mixed, errors="coerce")
pd.to_numeric(t.mixed.replace({"<5": 2.5, "n/a": None, 7: 8}), errors="coerce")
t.marked.replace("none", 0).astype(float)
t.marked.replace("none", np.nan).astype(float) * 2
t.marked.replace("none", 0)
t.mixed.replace("<5", 4)
t.mixed.replace("<5", 0.1)
t.mixed.fillna(0)
t.mixed.replace(r"^<", "", regex=True)
t.mixed.str.strip()
t.marked.astype("string")
t.mixed.isin([7, "n/a"]) | (t.mixed == 4.5)
t.marked.where(t.marked != "none", t.id).astype(float)
t.marked.fillna(2).map(lambda value: -1 if isinstance(value, str) else value + 1 if value > 9 else 0)
t.text.replace("none", 1).replace("other", 0).astype(float)
t[["text"]].replace("none", 1).apply(pd.to_numeric, errors="coerce").text
t.text.replace("none", 1)
""".strip().splitlines()


@pytest.mark.slow("workflows", one_in=6)
@pytest.mark.parametrize("column", COLUMNS)
def test_a_column_with_markers_is_exact(column, monkeypatch):
    monkeypatch.setattr("zkp_nb.frontends.pandas.cols.MAX_TABULATED", 0)
    followed = Followed(f"t[['id']].assign(out={column})", {"t": generated()})
    assert followed.fit(partial=True).unproven == {}


def test_a_mixed_column_that_is_only_copied_is_not_opened():
    plan = Followed("t[t.mixed != 'n/a']", {"t": generated()}).fit().planned.plan
    assert not has_call([plan], "number_of")
    assert not has_call([plan], "string_of")


def test_replacing_a_marker_in_a_whole_frame_leaves_its_times():
    table = generated()[["id", "marked"]].assign(day=pd.date_range("2024-01-01", periods=30))
    assert Followed("t.replace({'<1.00': 0, 'none': 0})", {"t": table}).fit(partial=True).unproven == {}
