"""A remedy names the first cause, and whoever follows it gets the same rows by an exact step."""

# ruff: noqa: E501 - one case is one line

import ast
import re

import numpy as np
import pandas as pd
import polars as pl
import pytest

from tests.frontends.following import Followed
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import kernel
from zkp_nb.errors import StatementError
from zkp_nb.notebook import session

ROWS = range(60)
VISITS = pd.DataFrame(
    {
        "visit": ROWS,
        "person": [row * 7 % 20 for row in ROWS],
        "age": [20 + row * 11 % 9 for row in ROWS],
        "ill": [int(row % 3 == 0) for row in ROWS],
    }
)
BEGIN = """import numpy as np, polars as pl
from sklearn.model_selection import *
%zkp_track on
visits = pd.read_csv("visits.csv")
table = pl.read_csv("visits.csv")"""


@pytest.fixture
def author(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    VISITS.to_csv("visits.csv", index=False)
    with party("author"):
        yield


def tracked(code):
    """The frame `out`, and what its author is told of the first step that is not exact."""
    with kernel(*BEGIN.split("\n"), *code.split("; ")) as notebook:
        summary = session.trail_of(notebook.run("zkp.of(out).prove()"))
        return notebook.run("out"), None if summary.is_exact else str(summary.first_link)


def rows_of(frame):
    frame = frame.to_pandas() if isinstance(frame, pl.DataFrame) else frame
    return sorted(map(tuple, frame.drop(columns="before", errors="ignore").to_numpy().tolist()))


LAG = 'df["senior"] = df.age > 25; out = df.assign(before=df.groupby("ill").visit.shift())'
POLARS_LAG = 'out = df.with_columns(before=pl.col("age").shift())'

# The code, in which {} stands for what the remedy adds; the remedy's words; and the addition.
ORDERS = {
    "an unstable sort before a lag": (f'df = visits.sort_values("age"{{}}).reset_index(drop=True); {LAG}', 'in cell 7, leaves that order open. Give that `sort_values` the argument `kind="stable"`', ', kind="stable"'),
    "unique before a lag": (f'df = table.select("person", "age").unique({{}}); {POLARS_LAG}', "`unique` the argument `maintain_order=True`", "maintain_order=True"),
    "groups before a lag": (f'df = table.group_by("person"{{}}).agg(pl.col("age").sum()); {POLARS_LAG}', "`group_by` the argument `maintain_order=True`", ", maintain_order=True"),
    "a shuffle before a lag": (f"df = visits.sample(frac=1{{}}); {LAG}", "integer seed", ", random_state=0"),
    "private class sizes": ("{}; out, _ = train_test_split(visits, stratify=visits.ill, random_state=1)", "zkp.set_disclosure(publish=['class-sizes'])", "zkp.set_disclosure(publish=['class-sizes'])"),
}  # fmt: skip


@pytest.mark.slow("workflows", one_in=5)
@pytest.mark.parametrize(("code", "words", "addition"), ORDERS.values(), ids=ORDERS)
def test_a_remedy_keeps_the_rows_and_makes_the_trail_exact(author, code, words, addition):
    before, told = tracked(code.format("").removeprefix("; "))
    assert words in told
    after, told = tracked(code.format(addition))
    assert told is None
    assert rows_of(after) == rows_of(before)


CHECKSUM = "visits.age.map(lambda age: zlib.crc32(bytes([age])) % 7)"


@pytest.mark.slow("workflows")
@pytest.mark.parametrize(
    ("code", "words"),
    [
        (f'visits.assign(k={CHECKSUM}).sort_values("k", kind="stable")', "in a step of their own"),
        (f'visits.sort_values("age", key=lambda _: {CHECKSUM}, kind="stable")', "in a step of its own"),
    ],
    ids=["column", "key"],
)
def test_an_unproven_sort_key_is_moved_to_its_own_step(author, code, words):
    before, told = tracked(f"import zlib; df = {code}.reset_index(drop=True); {LAG}")
    assert words in told
    steps = f'keyed = visits.assign(k={CHECKSUM}); df = keyed.sort_values("k", kind="stable")'
    after, told = tracked(f"import zlib; {steps}.reset_index(drop=True); {LAG}")
    assert "row order" not in told
    assert "`keyed`" in told
    assert after[before.columns].equals(before)


DRAWS = {
    "sample": ("out = visits.sample(9{})", "`random_state=0`", ", random_state=0"),
    "polars": ("out = table.sample(9{})", "`seed=0`", ", seed=0"),
    "split": ("out, _, _, _ = train_test_split(visits, visits.ill{})", "`random_state=0`", ", random_state=0"),
    "groups": ("_, held = next(GroupShuffleSplit(1{}).split(visits, groups=visits.person)); out = visits.iloc[held]", "`random_state=0`", ", random_state=0"),
    "numpy": ("{}\nout = visits.iloc[np.random.permutation(len(visits))[:9]]", "`np.random.seed(0)`", "np.random.seed(0)"),
    "generator": ("out = visits.sample(9, random_state=np.random.default_rng({}))", "`default_rng(0)`", "0"),
}  # fmt: skip


@pytest.mark.slow("workflows")
@pytest.mark.parametrize(("code", "words", "addition"), DRAWS.values(), ids=DRAWS)
def test_an_unseeded_draw_is_told_to_seed_the_same_call(author, code, words, addition):
    before, told = tracked(code.format(""))
    assert words in told
    after, told = tracked(code.format(addition))
    assert told is None
    assert len(after) == len(before)


@pytest.mark.slow("workflows")
@pytest.mark.parametrize(
    "code",
    [
        "_, held = next(GroupKFold(3).split(visits, groups=visits.person)); out = visits.iloc[held]",
        "_, held = next(StratifiedGroupKFold(3, shuffle=True, random_state=0).split(visits, visits.ill, visits.person)); out = visits.iloc[held]",
        "out = visits.sample(9, weights='age', random_state=0)",
        "out = visits.groupby('ill').sample(5, random_state=0)",
    ],
)
def test_no_call_is_proposed_for_rows_that_none_gives(author, code):
    _, told = tracked(code)
    assert "A reader can accept" in told
    assert not re.search("train_test_split|integer|To select rows", told)


FRAMES = {
    "t": pd.DataFrame(
        {
            "n": [3, 1, 2, 2],
            "s": ["a1", "b22", "c", "d4"],
            "at": pd.to_datetime(["2026-01-05", "2026-02-06", "2026-05-07", "2026-08-08"]),
        }
    ),
}

# A remedy of a front end, code that gets it, and the same code after following it.
REWRITES = [
    ("Make it with `str.maketrans`.", "from collections import OrderedDict; t.assign(m=t.s.str.translate(OrderedDict({97: 'x'})))", "t.assign(m=t.s.str.translate(str.maketrans('a', 'x')))"),
    ("Use `extract` or `count`.", "t.assign(m=t.s.str.findall('[0-9]').str.len())", "t.assign(m=t.s.str.count('[0-9]'))"),
    ("Use `iterrows`.", "pd.DataFrame([{'m': row['n'] * 2} for row in t[['n']].to_dict('index').values()])", "pd.DataFrame([{'m': row['n'] * 2} for _, row in t[['n']].iterrows()])"),
    ("Group the dates by the longer period, as in `groupby(dates.dt.to_period('Q'))`.", "t.set_index(t['at'].dt.to_period('M')).n.resample('Q').sum().reset_index(drop=True).to_frame()", "t.groupby(t['at'].dt.to_period('Q')).n.sum().reset_index(drop=True).to_frame()"),
    ('Use `merge(how="cross")`, and multiply.', "pd.DataFrame({'m': np.outer(t.n, t.n).ravel()})", "both = t[['n']].merge(t[['n']], how='cross'); pd.DataFrame({'m': both.n_x * both.n_y})"),
]  # fmt: skip


def why_unproven(code):
    try:
        return " ".join(Followed(code, FRAMES).fit(partial=True).unproven.values())
    except StatementError as error:
        return str(error)


@pytest.mark.slow("differential", one_in=7)
@pytest.mark.parametrize(("remedy", "before", "after"), REWRITES, ids=[case[0] for case in REWRITES])
def test_a_rewrite_gives_the_same_table_exactly(remedy, before, after):
    assert remedy in why_unproven(before)
    followed = Followed(after, FRAMES)
    variables = {"np": np, "pd": pd, **FRAMES}
    *statements, last = ast.parse(before).body
    exec(ast.unparse(statements), variables)  # noqa: S102
    assert not followed.fit(eval(ast.unparse(last), variables), partial=True).unproven  # noqa: S307
