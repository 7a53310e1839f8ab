"""A column that cannot be followed is left unproven, and breaks only the chains that depend on it."""

from __future__ import annotations

import pytest

import zkp_nb as zkp
from zkp_nb.cli import run
from zkp_nb.formats.records import AssertedEntry
from zkp_nb.notebook import session

SETUP = """
import zlib, pandas as pd
src = pd.DataFrame({"k": [i % 3 for i in range(12)], "a": [i * 7 % 12 for i in range(12)]})
%zkp_commit src
mid = src.assign(odd=src.a.map(lambda a: zlib.adler32(bytes([a, 123])) % 97), twice=src.a * 2)
"""


@pytest.fixture
def mid(notebook):
    notebook.run(SETUP)
    return notebook.run("%zkp_prove mid")


@pytest.mark.slow("workflows")
def test_the_other_columns_are_proven(mid):
    assert (mid.status, mid.exact) == ("proven", False)
    assert "nothing is proven about odd" in mid.sentence
    (note,) = mid.disclosed.withheld
    assert "Column odd is not proven" in note
    assert "zlib.adler32" in note
    assert "123" not in note
    assert b"zlib" not in mid.to_bytes()
    assert mid.verify().unproven == ("odd",)
    path = str(mid.save("mid.zkp"))
    assert (run(["verify", path]), run(["verify", path, "--allow=asserted"])) == (1, 0)
    trace = zkp.trace(mid)
    answer = trace.came_from("mid", "src")
    assert (trace.ok, answer.ok, answer.exact, answer.unbroken) == (False, False, False, ("k", "a", "twice"))
    assert trace.came_from("mid", "src", allow_asserted=True).ok


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize(
    ("code", "unbroken"),
    [
        ("mid.groupby('k', as_index=False).twice.sum()", ("k", "twice")),
        ("mid.groupby('k', as_index=False)[['twice', 'odd']].sum()", ("k", "twice")),
        ("mid[mid.a > 3]", ("k", "a", "twice")),
        ("mid[mid.odd > 40][['k', 'a']]", ()),
        ("mid.groupby('odd', as_index=False).a.sum()", ()),
        ("mid.sort_values(['odd', 'a']).head(3)[['a']]", ()),
    ],
)
def test_lineage_goes_by_column(notebook, mid, code, unbroken):
    notebook.run(f"out = {code}")
    receipt = notebook.run("%zkp_prove out")
    assert receipt.exact
    answer = zkp.trace([mid, receipt]).came_from("out", "src")
    assert answer.unbroken == unbroken
    assert answer.ok == answer.exact == (len(unbroken) == notebook.shell.user_ns["out"].shape[1])


def test_an_order_by_an_unproven_column_taints_later_positions(notebook, mid):
    notebook.run("ordered = mid.sort_values(['odd', 'a'])[['a']]")
    ordered = notebook.run("%zkp_prove ordered")
    notebook.run("out = ordered.head(3)")
    trace = zkp.trace([mid, ordered, notebook.run("%zkp_prove out")])
    assert (trace.unbroken("ordered"), trace.unbroken("out")) == (("a",), ())


def test_a_column_that_was_changed_unseen_is_found(notebook, mid):
    notebook.run("out = src.assign(b=src.a + 1, c=src.a + 2)")
    notebook.shell.user_ns["out"].loc[4, "c"] += 1
    receipt = notebook.run("%zkp_prove out")
    assert zkp.trace(receipt).unbroken("out") == ("k", "a", "b")
    assert "translation of its code gives other values" in receipt.disclosed.withheld[0]


def test_weak_and_asserted_steps_say_why(notebook, mid):
    notebook.run("out = src[src.a.map(lambda a: zlib.adler32(bytes([a])) % 2 == 0)]")
    weak = notebook.run("%zkp_prove out")
    assert weak.weaknesses
    assert "zlib.adler32" in " ".join(weak.disclosed.withheld)
    notebook.set(scramble=lambda frame: frame**5 % 97 + 100)
    notebook.run("out = scramble(src)")
    entry = notebook.run("%zkp_prove out --from src").file.entry
    assert isinstance(entry, AssertedEntry)
    assert "scramble(src)" in entry.reason


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    "code",
    [
        "secret = int(unseen())\nout = src.assign(b=src.a + secret)",
        "out = src.assign(b=src.a + cells[1])",
        "out = src.assign(b=src.a + (cells[1] - 1 + 1))",
    ],
)
def test_a_constant_that_nobody_wrote_is_committed_and_not_shown(notebook, mid, code):
    notebook.set(unseen=lambda: 987_654_321)
    notebook.run("cells = [5, 987_654_321]\nother = pd.DataFrame({'x': cells})")
    notebook.run(code)
    receipt = notebook.run("%zkp_prove out")
    assert receipt.exact
    assert "out: constants" in receipt.sentence
    ledger = session.project().ledger
    assert not any(b"987654321" in each.entry.leaf() for each in ledger.entries(0, ledger.size))


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize(
    ("code", "exact"),
    [
        ("src.sort_values('k')", False),
        ("src.sort_values('k', kind='stable')", True),
        ("src.sort_values('a')", True),
        ("src.assign(b=src.a + 1)", True),
        ("src[src.a > 2]", True),
    ],
)
def test_the_first_rows_are_exact_after_a_step_that_proves_the_order(notebook, mid, code, exact):
    notebook.run(f"before = {code}")
    before = notebook.run("%zkp_prove before")
    notebook.run("out = before.head(3)")
    assert zkp.trace([before, notebook.run("%zkp_prove out")]).came_from("out").exact == exact


def test_positions_stay_constants_beside_a_hidden_one(notebook, mid):
    notebook.set(unseen=lambda: 987_654_321)
    notebook.run("words = src.assign(w=[f'word-{each}' for each in range(12)])\n%zkp_commit words")
    notebook.run("secret = unseen()\nout = words.assign(b=words.a + secret, w=words.w.str[3:7])")
    disclosed = notebook.run("out.zkp.prove(dry_run=True)")
    assert [note for note in disclosed.withheld if "not proven" in note] == []
    assert "987654321" not in str(disclosed)
