"""Plans over packed strings: honest witnesses satisfy every constraint, and forged ones violate one."""

from __future__ import annotations

import re
from functools import partial

import numpy as np
import pandas as pd
import polars as pl
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.circuits.statements.frames import committed, edited
from tests.circuits.statements.plans.building import K, S, T, select, string, where
from tests.circuits.statements.plans.forger import Forger, table
from tests.circuits.statements.plans.forgeries_helpers import proven
from tests.circuits.statements.plans.strings.packed_strings_helpers import (
    FRAMES,
    checked,
    proves_hashes,
    strings,
)
from zkp_nb.circuits.plans.constraints import Balance, Nonnegative, Zero
from zkp_nb.circuits.plans.strings import (
    acceptors,
    ascii_case,
    encodings,
    functions,
    memory,
    packed_order,
    programs,
    symbols,
)
from zkp_nb.circuits.plans.strings.runs import Runs
from zkp_nb.errors import StatementFalse
from zkp_nb.formats.cells import packed
from zkp_nb.formats.plan.expressions import Unsupported, call
from zkp_nb.table import ColumnType
from zkp_nb.verification.verifiers import verify_all

pytestmark = pytest.mark.slow("circuits")


@pytest.mark.parametrize(
    "sql",
    [
        "SELECT k, s LIKE '%,_' AS a, s ILIKE '%É%' AS b, starts_with(s, 'a') AS c, s = '' AS d FROM t",
        "SELECT k, length(s) AS a, regexp_matches(s, 'a.{8}$') AS b, s < 'a,' AS c FROM t",
        "SELECT k, upper(substring(s, 30, 2)) || '=' || trim(s) AS r FROM t",
        "SELECT k FROM t WHERE replace(s, 'x', 'yy') LIKE '%yé%'",
        "SELECT s FROM t ORDER BY s DESC NULLS LAST LIMIT 4",
        "SELECT min(s) AS n, max(s) AS r, count(DISTINCT s) AS c FROM t",
        "SELECT s, count(*) AS c FROM t GROUP BY s",
        "SELECT k, lag(s) OVER (ORDER BY k) AS r FROM t",
        "SELECT k, CASE WHEN k < 5 THEN s WHEN k = 5 THEN 'five' ELSE 'more' END AS r FROM t",
        f"SELECT k FROM t WHERE s IN ('a', 'b', 'c', '', '{'x' * 32}', '{'x' * 300}')",
        "SELECT k, n FROM t LEFT JOIN narrow ON s = n",
        "SELECT s FROM t UNION SELECT n FROM narrow",
        "SELECT k, CASE WHEN k < 5 THEN 'low' WHEN k = 5 THEN 'five' END AS r FROM t ORDER BY r, k",
        "SELECT 'one' AS r FROM t UNION ALL SELECT 'two' FROM narrow",
        "SELECT j, CAST(j AS VARCHAR) || n AS r FROM narrow",
    ],
)
def test_packed_strings_need_no_hash(sql):
    assert not proves_hashes(checked(sql))


@pytest.mark.parametrize(
    "sql",
    [
        "SELECT s, j FROM t JOIN hashed ON s = h",
        "SELECT coalesce(n, h) || n AS h FROM narrow JOIN hashed USING (j) WHERE n <= h",
        "SELECT n AS h FROM narrow UNION ALL SELECT h FROM hashed",
        "SELECT h AS r FROM hashed",
    ],
)
def test_packed_strings_meet_hashed_ones(sql):
    assert proves_hashes(checked(sql))


@pytest.mark.parametrize(
    "sql",
    [
        "SELECT s FROM t ORDER BY s NULLS FIRST",
        "SELECT k, j FROM t JOIN narrow ON k = j WHERE n >= s OR s > 'x'",
        "SELECT j, upper(n) AS r, lower(upper(n)) AS s FROM narrow",
        "SELECT count(*) AS c FROM t WHERE k < 0 AND s < 'b'",
    ],
)
def test_order_and_ascii_case_run_no_automaton(sql):
    assert not any(isinstance(gadget, Runs) for gadget in checked(sql)._made.values())


def test_labels_stay_hashed_beside_hashed_strings():
    label = "CASE WHEN j = 1 THEN 'a' ELSE 'b' END"
    assert not proves_hashes(checked(f"SELECT n, {label} AS h FROM narrow"))
    either = "CASE WHEN j = 1 THEN h WHEN j = 2 THEN 'a' ELSE 'b' END"
    assert not proves_hashes(checked(f"SELECT n, {either} AS h FROM narrow JOIN hashed USING (j)"))


def test_a_false_result_and_a_string_that_grows_too_long():
    with pytest.raises(StatementFalse):
        checked("SELECT upper(n) AS r FROM narrow", pd.DataFrame({"r": ["A", "X" * 31, "B\0", None]}))
    with pytest.raises(Unsupported, match="more than 1984 bytes"):
        checked(f"SELECT length(replace(s, 'x', '{'x' * 33}')) AS c FROM t")


def test_no_row_reaches_the_function():
    checked("SELECT count(*) AS c FROM t WHERE k < 0 AND s LIKE '%a%'")
    checked("SELECT count(lower(s)) AS c FROM t WHERE k < 0")


TESTS = {
    ("like", "%a%b_"): "(?s).*a.*b.",
    ("like", ""): "",
    ("like", "_"): "(?s).",
    ("ilike", "%я%"): "(?s).*[яЯ].*",
    ("contains", "\0a"): "(?s).*\0a.*",
    ("ends_with", "é"): "(?s).*é",
    ("regexp_matches", r"\ba+\b"): r"(?sa).*\ba+\b.*",
    ("regexp_full_match", "(ab|😀)*"): "(ab|😀)*",
}


@pytest.mark.parametrize("test", TESTS, ids=str)
@settings(max_examples=30)
@given(texts=st.lists(st.text("ab \0\né😀Я", max_size=6), min_size=20, max_size=40))
def test_an_acceptor_against_python(test, texts):
    acceptor = acceptors.acceptor_of(functions._compile(programs.TESTS[test[0]], test[1]).automaton)
    cells = packed.symbols_of([each.encode() for each in texts], 25)
    assert acceptors.states_of(acceptor, cells)[-1].tolist() == [
        bool(re.fullmatch(TESTS[test], it)) for it in texts
    ]


def test_acceptors_are_minimal_and_bounded():
    def acceptor(name, pattern):
        return acceptors.acceptor_of(programs.TESTS[name](pattern).automaton)

    assert len(acceptor("contains", "special").following) == 8
    assert acceptor("regexp_matches", "a.{8}$") is None


# -- forgeries: a prover that lies in one of its own functions, and computes all else from the lie ------------------

HAS_X = select(where(T, "contains", S, string("x")), K)
REPLACED = select(T, s=call("replace", S, string("x"), string("y")))
LENGTH = select(T, k=call("length", S))


def with_cells(head, *words):
    rows = strings("a", k=[1])
    for part, cell in zip(ColumnType.packed(62).parts, (head, *words), strict=True):
        rows = edited(committed(rows), "s", part, 0, cell)
    return rows


def head_of(*cells):
    return 1 + sum(packed.position_weight(at) * each for at, each in enumerate(cells))


def violated(plan, rows, result):
    return Forger(plan, {"t": rows}, result).violated()


def reading(monkeypatch, *texts):
    monkeypatch.setattr(symbols, "texts_of", lambda *_: ([*texts], np.arange(len(texts))))


def test_both_verifiers_accept_an_honest_witness(monkeypatch):
    plan = select(where(T, "contains", S, string("x")), s=call("replace", S, string("x"), string("y")))
    forger = Forger(plan, {"t": strings("ax", "b")}, strings("ay"))
    assert forger.violated() == []
    verify_all(*proven(plan, forger, monkeypatch), verifier="both")


def test_the_symbols_of_another_string(monkeypatch):
    reading(monkeypatch, b"x")
    assert violated(HAS_X, strings("x", k=[1]), table(k=[1])) == []
    assert violated(HAS_X, strings("b", k=[1]), table(k=[1])) == [Balance]


@pytest.mark.parametrize(
    "cells",
    [(head_of(121) + 1, 121, 0), (head_of(121), 121, 1), (head_of(121), 121 + 256**8, 0)],
    ids=["another head", "a further word", "beyond the width"],
)
def test_cells_that_the_symbols_leave_out(cells, monkeypatch):
    reading(monkeypatch, b"x")
    assert violated(HAS_X, with_cells(head_of(121), 121, 0), table(k=[1])) == []
    assert violated(HAS_X, with_cells(*cells), table(k=[1])) == [Balance]


@pytest.mark.parametrize("plan", [HAS_X, LENGTH], ids=["acceptor", "memory"])
@pytest.mark.parametrize("row", [(121, 0, 5), (121, 256)], ids=["after the end", "no byte"])
def test_symbols_that_are_no_string(plan, row, monkeypatch):
    reading(monkeypatch, b"x")
    own = symbols.Symbols._column
    monkeypatch.setattr(
        symbols.Symbols, "_column", lambda self, at: np.array([row[at]]) if at < len(row) else own(self, at)
    )
    rows = with_cells(head_of(*row), sum(each * 256**at for at, each in enumerate(row)), 0)
    assert violated(plan, rows, table(k=[1])) == [Balance]


@pytest.mark.parametrize("first", [0, 1, 2, 8, 9])
def test_a_walk_that_jumps_to_the_states_of_a_match(first, monkeypatch):
    states_of = acceptors.states_of

    def spliced(acceptor, cells):
        matching = states_of(acceptor, packed.symbols_of([b"xb"], cells.shape[1]))
        return [*states_of(acceptor, cells)[:first], *matching[first:]]

    monkeypatch.setattr(acceptors, "states_of", spliced)
    assert violated(HAS_X, strings("ab", k=[1]), table(k=[1])) == [Balance]


def test_a_memory_with_another_string(monkeypatch):
    steps, cells = functions._lazy_steps, encodings.PackedMemory._symbols
    monkeypatch.setattr(
        functions, "_lazy_steps", lambda transducer, _, limit: steps(transducer, lambda: [b"ab"], limit)
    )
    monkeypatch.setattr(encodings.PackedMemory, "_symbols", lambda self: np.append([98, 99], cells(self)[2:]))
    assert violated(LENGTH, strings("é"), table(k=[2])) == [Balance]


def test_a_walk_that_stops_before_the_end_in_the_memory(monkeypatch):
    # The symbols 0 after "a" are looked up at an address that holds "b".
    steps = functions._lazy_steps
    monkeypatch.setattr(
        functions, "_lazy_steps", lambda transducer, _, limit: steps(transducer, lambda: [b"ab"], limit)
    )
    monkeypatch.setattr(encodings.PackedMemory, "_symbols", lambda _: np.array([98, 99, 0]))
    assert violated(LENGTH, strings("a"), table(k=[2])) == [Balance, Balance]


@pytest.mark.parametrize("result", ["ax", "a", "ayy"])
def test_another_result_than_the_run_writes(result, monkeypatch):
    monkeypatch.setattr(functions, "written_strings", lambda *_: [result.encode()])
    assert violated(REPLACED, strings("ax"), strings(result)) == [Balance]


def test_a_conversion_to_the_hash_of_another_string(monkeypatch):
    assert violated(select(T, S), strings("a"), table(s=["a"])) == []
    made = memory.HashedMemory.new_strings
    monkeypatch.setattr(
        memory.HashedMemory, "new_strings", lambda self, rows, _, at: made(self, rows, lambda: [b"b"], at)
    )
    assert violated(select(T, S), strings("a"), table(s=["b"])) == [Zero]


def test_a_conversion_through_the_symbol_256(monkeypatch):
    # The byte 0xFF and the end have the word of the symbols 0 and 1.
    rows = with_cells(head_of(256), 256, 0)
    reading(monkeypatch, b"\xff")
    monkeypatch.setattr(packed, "symbols_of", lambda _, width: np.array([[256] + [0] * (width - 1)]))
    subset = encodings.Rows.subset
    monkeypatch.setattr(encodings.Rows, "subset", lambda self, _: subset(self, lambda: self.mask))
    hashed = table(s=["a"])
    for part, cell in zip(("head", "tail"), memory.hash_scalar("text", b"\xff"), strict=True):
        hashed = edited(committed(hashed), "s", part, 0, cell)
    assert violated(select(T, S), rows, hashed) == [Nonnegative]


def test_strings_with_equal_heads_have_no_proof_and_no_false_one(monkeypatch):
    monkeypatch.setattr(packed, "position_weight", lambda _: 1)
    rows, is_ab = strings("ba", k=[1]), select(where(T, "=", S, string("ab")), K)
    assert violated(is_ab, rows, table(k=[1])) == [Zero]
    assert violated(select(where(T, "starts_with", S, string("b")), K), rows, table(k=[1])) == []


IS_LESS = select(T, k=call("<", S, string("b")))
LOWER = select(T, s=call("lower", S))


def less(text, is_less, lies=()):
    return Forger(IS_LESS, {"t": text}, table(k=[is_less]), lies, version=2).violated()


def test_both_verifiers_accept_an_order_and_a_case(monkeypatch):
    plan = select(where(T, "<", S, string("b")), s=call("lower", S))
    forger = Forger(plan, {"t": strings("AZ", "c")}, strings("az"), choices=(0, 0, 0, 0, 1), version=2)
    assert forger.violated() == []
    verify_all(*proven(plan, forger, monkeypatch), verifier="both")


def test_a_table_of_strings_that_does_not_ascend(monkeypatch):
    assert less(strings("a"), True) == []
    monkeypatch.setattr(packed_order, "sorted", lambda texts: sorted(texts, reverse=True), raising=False)
    assert {*less(strings("a"), False)} == {Nonnegative}


def test_one_string_with_two_ranks(monkeypatch):
    monkeypatch.setattr(packed_order, "sorted", lambda texts: [*texts, *texts], raising=False)
    assert Zero in less(strings("b"), True, {"_at_least 10": [0]})


def test_the_rank_of_another_string():
    assert less(strings("c"), False) == []
    assert less(strings("a"), False, {"_at_least 10": [1]}) == [Balance]


def test_an_order_of_digits_that_are_no_symbols(monkeypatch):
    # "ab" as one digit comes after "b". With equal weights for 256 and 1, it even has the right head.
    monkeypatch.setattr(packed, "position_weight", lambda at: 256 ** (at % 2))
    cells = packed_order._cells

    def carried(*args):
        found = cells(*args).astype(np.int64)
        found[1, :2] = 98 + 99 * 256, 0
        found[2:, 0] = 2**15
        return found

    monkeypatch.setattr(packed_order, "sorted", lambda texts: [b"b", b"ab"], raising=False)
    monkeypatch.setattr(packed_order, "_cells", carried)
    monkeypatch.setattr(np, "bincount", partial(clipped_counts, np.bincount))
    assert less(strings("ab"), False) == [Balance]


def clipped_counts(bincount, places, minlength):
    return bincount(places % minlength, minlength=minlength)


def lowered(text, result):
    return Forger(LOWER, {"t": strings(text)}, strings(result), (), (0, 0, 1), version=2).violated()


def test_another_case_than_the_table_lists(monkeypatch):
    assert lowered("Ab", "ab") == []
    assert lowered("Ab", "Ab") == [Zero]
    monkeypatch.setattr(ascii_case, "_translate", lambda _, cells: cells)
    assert lowered("Ab", "Ab") == [Balance]


def test_a_result_that_the_mapped_symbols_do_not_give(monkeypatch):
    cells = iter(packed.pack_scalar(b"xy", 1))
    monkeypatch.setattr(symbols.Symbols, "_row_cells", lambda *_: np.array([next(cells)]))
    assert lowered("Ab", "xy") == [Balance]


def test_ascii_claimed_of_other_letters(monkeypatch):
    monkeypatch.setattr(ascii_case, "_translate", lambda _, cells: cells)
    monkeypatch.setattr(np, "bincount", partial(clipped_counts, np.bincount))
    assert lowered("É", "É") == [Balance]


@pytest.mark.parametrize(
    "cells",
    [
        (head_of(98) + 1, 98, 0),
        (head_of(98), 98, 1),
        (head_of(98), 98 + 256**8, 0),
        (head_of(98), 98 + 2**248, 0),
    ],
    ids=["another head", "a further word", "beyond the width", "beyond the word"],
)
def test_cells_that_an_order_or_a_case_leaves_out(cells, monkeypatch):
    def forged_lower(rows):
        return Forger(LOWER, {"t": rows}, strings("a"), (), (0, 0, 1), version=2).violated()

    monkeypatch.setattr(
        symbols, "texts_of", lambda _, value: ([b"b" if value.literal else b"a"], np.array([0]))
    )
    honest, forged = with_cells(head_of(98), 98, 0), with_cells(*cells)
    assert less(honest, True) == forged_lower(honest) == []
    assert less(forged, True) == forged_lower(forged) == [Balance]


def test_a_symbol_after_the_end_has_one_rank_and_never_becomes_a_string(monkeypatch):
    rows = with_cells(head_of(99, 0, 66), 99 + 66 * 256**2, 0)  # "b", the end, and "A"
    assert less(rows, False) == []
    assert less(rows, True) != []
    monkeypatch.setattr(ascii_case, "_translate", lambda _, cells: cells * (np.arange(cells.shape[1]) == 0))
    assert Forger(LOWER, {"t": rows}, strings("b"), (), (0, 0, 1), version=2).violated() == [Balance]


def test_a_copy_of_the_next_row_that_hides_a_descent(monkeypatch):
    def just_above(pieces, source, target, _):
        return [target.wire(0, 2**56, partial(source.values, piece + 1)) for piece in pieces]

    monkeypatch.setattr(packed_order, "sorted", lambda texts: sorted(texts, reverse=True), raising=False)
    monkeypatch.setattr(packed_order, "copy_terms", just_above)
    assert less(strings("a"), False) == [Balance]


@pytest.mark.parametrize("library", ["pandas", "polars"])
def test_order_and_case_agree_with_dataframe_libraries(library, monkeypatch):
    # The neighbours of the letters, and strings that differ only around the end of a piece or a word.
    ascii_texts = [
        "@AZ[`az{\x7f",
        "",
        *("x" * count + end for count in (6, 7, 30, 31) for end in ("", "\x01", "Y")),
    ]
    texts = [*ascii_texts, "\uffff", "😀", "é"]
    monkeypatch.setitem(FRAMES, "t", pd.DataFrame({"s": texts, "k": range(len(texts))}))
    if library == "pandas":
        ordered, column = pd.Series(texts).sort_values(), pd.Series(ascii_texts)
        lower, upper = column.str.lower(), column.str.upper()
    else:
        ordered, column = pl.Series(texts).sort(), pl.Series(ascii_texts)
        lower, upper = column.str.to_lowercase(), column.str.to_uppercase()
    checked("SELECT s FROM t ORDER BY s LIMIT 99", pd.DataFrame({"s": [*ordered]}))
    cases = pd.DataFrame({"s": [*lower], "r": [*upper]})
    checked(f"SELECT lower(s) AS s, upper(s) AS r FROM t WHERE k < {len(ascii_texts)}", cases)
