"""Packed strings of more than eight words, which are walked word by word."""

import numpy as np
import pandas as pd
import pyarrow as pa
import pytest

from tests.circuits.statements.frames import committed, edited
from tests.circuits.statements.plans.building import K, S, T, select, string, where
from tests.circuits.statements.plans.forger import Forger, table
from tests.circuits.statements.plans.forgeries_helpers import proven
from tests.circuits.statements.plans.strings import packed_strings_helpers as short
from zkp_nb.circuits.plans.constraints import Balance, IsZero, Zero
from zkp_nb.circuits.plans.strings import acceptors
from zkp_nb.formats.cells import packed
from zkp_nb.formats.plan.expressions import Unsupported, call
from zkp_nb.table import from_frame
from zkp_nb.verification.verifiers import verify_all

pytestmark = pytest.mark.slow("circuits")

ACROSS = "a" * 278 + "xy"
TEXTS = ["", None, "a", "a" * 310, ACROSS, "É" * 140, "x" * 32, ACROSS]
HAS_XY = select(T, k=call("contains", S, string("xy")))


@pytest.mark.parametrize(
    "sql",
    [
        f"SELECT k, contains(s, 'xy') AS a, s LIKE '%a' AS b, length(s) AS c, s = '{ACROSS}' AS d FROM t",
        "SELECT k, lower(s) || '!' AS r, substring(s, 279, 3) AS n FROM t",
        "SELECT s FROM t WHERE s > 'a' ORDER BY s DESC LIMIT 2",
        "SELECT k, contains(s, 'x') AS a, length(s) AS b FROM t WHERE k = 1",
        "SELECT k, j FROM t JOIN narrow ON s = n",
        "SELECT k, j FROM t JOIN hashed ON s = h",
    ],
)
def test_functions_agree_with_duckdb(sql, monkeypatch):
    monkeypatch.setitem(short.FRAMES, "t", pd.DataFrame({"s": TEXTS, "k": range(len(TEXTS))}))
    monkeypatch.setattr(short, "WIDTHS", {"s": 310, "r": 341, "n": 31})
    assert short.proves_hashes(short.checked(sql)) == ("hashed" in sql)


def strings(text):
    return from_frame(pa.table({"s": [text]}), widths={"s": 310})


def forge(rows, result, lies=()):
    return Forger(HAS_XY, {"t": rows}, table(k=[result]), lies, version=3)


def test_both_verifiers_accept_an_honest_witness(monkeypatch):
    verify_all(*proven(HAS_XY, forge(strings(ACROSS), True), monkeypatch), verifier="both")


def test_states_and_shares_of_the_head_are_constrained():
    honest = forge(strings(ACROSS), True)
    assert honest.violated() == []
    for name, wire in honest.columns_by_name.items():
        if wire.rows == 1 and wire.column in (0, 1, 2, 19, 20, 21, 22):  # Of the first and the last words.
            assert Balance in forge(strings(ACROSS), True, {name: [honest.cells(wire)[0] + 1]}).violated()


@pytest.mark.parametrize(("part", "violated"), [("head", Zero), ("word0", Balance), ("word9", Balance)])
def test_cells_that_are_not_the_walked_string(part, violated, monkeypatch):
    monkeypatch.setattr(acceptors, "texts_of", lambda *_: ([b"a"], np.array([0])))
    assert forge(edited(committed(strings("a")), "s", part, 0, 7), False).violated() == [violated]


@pytest.mark.parametrize(
    ("argument", "lie", "violated"),
    [(4, lambda: np.array([3]), Zero), (5, lambda _, symbols: np.ones(len(symbols), int), Balance)],
    ids=["another start", "another step"],
)
def test_a_walk_that_finds_what_is_not_there(argument, lie, violated, monkeypatch):
    walk = acceptors.walk_words
    monkeypatch.setattr(
        acceptors, "walk_words", lambda *args: walk(*args[:argument], lie, *args[argument + 1 :])
    )
    assert forge(strings("y"), True).violated() == [violated]


def test_version_2_keeps_the_heads_of_long_literals_and_refuses_long_columns():
    plan = select(where(T, "!=", S, string("a" * 300)), K)
    circuit = Forger(plan, {"t": short.strings("a", k=[1])}, table(k=[1]), version=2)
    constants = [-test.term.linear[1] for test in circuit.constraints if isinstance(test, IsZero)]
    assert 1 + 98 * sum(map(packed.pseudorandom_weight, range(300))) in constants
    with pytest.raises(Unsupported, match="need version 3"):
        Forger(HAS_XY, {"t": strings("a")}, table(k=[False]), version=2)
