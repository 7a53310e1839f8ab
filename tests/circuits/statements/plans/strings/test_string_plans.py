"""Plans with string functions: honest witnesses satisfy every constraint, and forged ones violate one."""

from __future__ import annotations

import hashlib
from datetime import datetime

import numpy as np
import pandas as pd
import pyarrow as pa
import pytest

from tests.circuits.statements.frames import committed, edited
from tests.circuits.statements.plans.building import (
    K,
    S,
    T,
    grouped,
    measure,
    number,
    ordered,
    select,
    string,
    where,
)
from tests.circuits.statements.plans.checking import check, holds
from tests.circuits.statements.plans.forger import Forger, table
from tests.circuits.statements.plans.forgeries_helpers import proven
from tests.circuits.statements.plans.strings.string_plans_helpers import circuit_of
from zkp_nb.circuits.plans.constraints import Balance, Nonnegative, Zero
from zkp_nb.circuits.plans.strings import hashed_order, memory, order, sha256, sha256_trace
from zkp_nb.circuits.plans.strings.transducers import Steps, Transducer
from zkp_nb.errors import StatementFalse
from zkp_nb.formats.plan.expressions import Unsupported, call
from zkp_nb.proving.statements.plans.statement import evaluated
from zkp_nb.table import Column, Table, from_frame, to_ints
from zkp_nb.verification.verifiers import verify_all

pytestmark = pytest.mark.slow("circuits")


def test_the_trace_ends_in_the_digest_at_every_length():
    texts = [bytes(range(size)) for size in range(180)]
    trace = sha256_trace.Trace(texts)
    for text, end in zip(texts, trace.ends, strict=True):
        words = np.concatenate([each[end + 68 : end + 72][::-1] for each in (trace.a, trace.e)])
        assert words.astype(">u4").tobytes() == hashlib.sha256(sha256_trace.TAG + text).digest()
    rows = [sha256_trace.controls()[each] for each in trace.control]
    assert [0, *(each.following for each in rows)] == [*(each.state for each in rows), 0]


def test_functions_against_pandas():
    # 43 bytes are the most in one block, and after 52 the second one begins.
    s = pd.Series(["", " a,é€😀 ", None, "B\0,x", "B\0,x", "x" * 43, "y" * 44, "z" * 52], dtype=object)
    frame = pd.DataFrame({"s": s, "k": pd.array([0, -12, 3, None, 5, 6, 7, 10**17])})
    columns = {
        "found": (call("like", S, string("%,_")), s.str.fullmatch(".*,.").astype("boolean")),
        "size": (call("length", S), s.str.len()),
        "cut": (call("upper", call("substring", S, number(4), number(2))), s.str[3:5].str.upper()),
        "part": (call("split_part", S, string(","), number(2)), s.str.split(",").str[1]),
        "both": (call("concat", S, string("="), call("to_string", K)), s + "=" + frame.k.astype("string")),
        "less": (call("<", S, string("B\0,y")), pd.array([None if it is None else it < "B\0,y" for it in s])),
    }
    plan = select(T, **{name: expr for name, (expr, _) in columns.items()})
    check(plan, {"t": frame}, pd.DataFrame({name: cells for name, (_, cells) in columns.items()}))


def test_numbers_and_times():
    days = [
        "2024-02-29",
        "2023-02-29",
        "1900-02-29",
        "2000-02-29",
        "2024-04-31",
        "1969-12-31",
        "2024-1-31",
        "x",
    ]
    frame = pd.DataFrame({"s": [*days, "0000-01-01", " -12.50", "7", None]})
    plan = select(T, day=call("strptime", S, string("%Y-%m-%d")), x=call("to_number", S))
    read = {
        0: datetime(2024, 2, 29),
        3: datetime(2000, 2, 29),
        5: datetime(1969, 12, 31),
        6: datetime(2024, 1, 31),
    }
    result = pd.DataFrame(
        {"day": pd.to_datetime([read.get(at) for at in range(12)]), "x": [None] * 9 + [-12.5, 7, None]}
    )
    check(plan, {"t": frame}, result)


def test_order_and_extremes():
    frame = pd.DataFrame({"s": ["ab", "a\0", None, "é", "a", "", "ab", "Z"]})
    ascending = frame.sort_values("s")
    check(select(ordered(T, S), S), {"t": frame}, ascending)
    with pytest.raises(StatementFalse):
        circuit_of(select(ordered(T, S), S), {"t": frame}, ascending.iloc[[0, 1, 3, 2, 4, 5, 6, 7]])
    extremes = grouped(T, (), measure("min", S, "low"), measure("max", S, "high"))
    check(extremes, {"t": frame}, pd.DataFrame({"low": [""], "high": ["é"]}))


def test_no_row_reaches_the_function():
    plan = select(where(T, "<", K, number(0)), a=call("concat", call("lower", S), S))
    circuit = circuit_of(plan, {"t": table(k=[1], s=["a"])}, from_frame(pd.DataFrame({"a": [""]})[:0]))
    assert all(holds(circuit, each) for each in circuit.constraints)


def test_a_column_finds_strings_beyond_those_that_it_lists():
    texts = [f"{each}" * 30 for each in range(300)]
    sliced = pa.chunked_array([pa.array([None, *texts[:200]]).slice(1), pa.array([*texts[200:], None])])
    for data in (sliced, sliced.dictionary_encode(), sliced.cast(pa.string_view())):
        column = from_frame(pa.table({"s": data})).column("s").take(np.array([299, 150]))
        found = column.strings_by_head(column.data[0])
        assert [found[each] for each in column.data[0].tolist()] == [texts[299].encode(), texts[150].encode()]


def test_limits(monkeypatch):
    plan, rows = select(T, n=call("length", S)), table(s=["a", "b" * 50])
    hashes = Table(2, (Column.of("s", rows.columns[0].type, rows.columns[0].data, None),))
    with pytest.raises(Unsupported, match="only their hashes"):
        circuit_of(plan, {"t": hashes}, table(n=[1, 50]))
    assert evaluated(select(ordered(T, S), S), {"t": committed(hashes)}, committed(hashes))[1] == 0
    with pytest.raises(Unsupported, match="Greek") as error:
        circuit_of(select(T, n=call("upper", S)), {"t": table(s=["Straße"])}, table(n=["STRASSE"]))
    assert "Stra" not in str(error.value)
    with pytest.raises(Unsupported, match="at most 65,536 bytes"):
        circuit_of(plan, {"t": table(s=["a" * 65_537])}, table(n=[65_537]))
    with pytest.raises(Unsupported, match="constant string"):
        circuit_of(select(T, n=call("like", S, S)), {"t": rows}, table(n=[True, True]))
    monkeypatch.setattr(memory, "MAX_BLOCKS", 2)
    with pytest.raises(Unsupported, match="more distinct strings"):
        circuit_of(plan, {"t": rows}, table(n=[1, 50]))


# -- forgeries: a prover that lies in one of its own functions, and computes all else from the lie ------------------

ROWS = {"t": table(s=["ax", "b"], k=[1, 2])}
HAS_X = select(where(T, "contains", S, string("x")), K)
REPLACED = select(T, a=call("replace", S, string("x"), string("y")))


def violated(plan, result, inputs=ROWS, choices=(0, 0), version=1):
    return Forger(plan, inputs, result, choices=choices, version=version).violated()


def with_steps(monkeypatch, change):
    run = Transducer.run
    monkeypatch.setattr(Transducer, "run", lambda self, texts: change(lambda some: run(self, some), texts))


def test_both_verifiers_accept_an_honest_witness(monkeypatch):
    forger = Forger(REPLACED, ROWS, table(a=["ay", "b"]), choices=(0, 0))
    verify_all(*proven(REPLACED, forger, monkeypatch), verifier="both")


def test_a_hash_is_opened_to_another_string(monkeypatch):
    texts_of = memory.HashedMemory.texts_of

    def other(*args):
        texts, places = texts_of(*args)
        return [each.replace(b"b", b"x") for each in texts], places

    monkeypatch.setattr(memory.HashedMemory, "texts_of", other)
    assert violated(HAS_X, table(k=[1, 2])) == [Balance]


@pytest.mark.parametrize(("word", "kinds"), [("byte", [Balance]), ("w", [Zero, Zero])])
def test_other_bytes_beside_the_true_rounds(word, kinds, monkeypatch):
    class Forged(sha256_trace.Trace):
        def __init__(self, texts, tag):
            vars(self).update(vars(sha256_trace.Trace([each.replace(b"y", b"b") for each in texts], tag)))
            for name in {"byte", word}:
                setattr(self, name, getattr(sha256_trace.Trace(texts, tag), name))

    texts_of = memory.HashedMemory.texts_of
    monkeypatch.setattr(sha256, "Trace", Forged)
    monkeypatch.setattr(
        memory.HashedMemory,
        "texts_of",
        lambda *it: ([e.replace(b"b", b"y") for e in texts_of(*it)[0]], texts_of(*it)[1]),
    )
    assert violated(select(where(T, "contains", S, string("y")), K), table(k=[2])) == kinds


@pytest.mark.parametrize(
    ("at", "kind"), [(0, Zero), (40, Zero), (63, Balance)], ids=["tag", "zeros", "length"]
)
def test_a_second_hash_of_one_string_by_other_padding(at, kind, monkeypatch):
    honest = sha256_trace.padded_message

    def forged(text, tag):
        message = bytearray(honest(text, tag))
        message[at] ^= 8 * (text == b"b")
        return bytes(message)

    monkeypatch.setattr(sha256_trace, "padded_message", forged)
    trace = sha256_trace.Trace([b"b"])
    digest = np.concatenate([trace.a[68:][::-1], trace.e[68:][::-1]]).astype(">u4").tobytes()
    head, rows = int.from_bytes(digest[:8]), table(s=["b"], k=[1])
    rows = edited(committed(rows), "s", "tail", 0, int.from_bytes(digest[8:31]))
    rows = edited(committed(rows), "s", "head", 0, head)
    monkeypatch.setattr(memory.HashedMemory, "texts_of", lambda *_: ([b"b"], np.zeros(1, np.int64)))
    assert violated(select(T, n=call("length", S)), table(n=[1]), {"t": rows}) == [kind]


def test_a_tail_that_is_one_less(monkeypatch):
    rows = table(s=["b"])
    rows = edited(committed(rows), "s", "tail", 0, to_ints(rows.column("s").data[1])[0] - 1)
    column = sha256.int_column

    def lower_top(space, cells, high=2**63 - 1):
        return column(space, (lambda: cells() - 1) if high == 2**24 - 1 else cells, high)

    monkeypatch.setattr(memory.HashedMemory, "texts_of", lambda *_: ([b"b"], np.zeros(1, np.int64)))
    monkeypatch.setattr(sha256, "int_column", lower_top)
    assert violated(select(T, n=call("length", S)), table(n=[1]), {"t": rows}) == [Nonnegative]


def test_a_run_on_other_symbols(monkeypatch):
    with_steps(monkeypatch, lambda run, texts: run([each.replace(b"b", b"x") for each in texts]))
    assert violated(HAS_X, table(k=[1, 2])) == [Balance]


def test_a_run_that_takes_a_symbol_for_another(monkeypatch):
    with_steps(
        monkeypatch,
        lambda run, texts: run([each.replace(b"b", b"x") for each in texts])._replace(
            symbols=run(texts).symbols
        ),
    )
    assert violated(HAS_X, table(k=[1, 2])) == [Balance]


@pytest.mark.parametrize(("start", "kind"), [(0, Zero), (1, Balance)], ids=["begins elsewhere", "jumps"])
def test_a_run_that_changes_its_state(start, kind, monkeypatch):
    def spliced(run, _):
        true, matching = run([b"ab"]), run([b"xab"])
        return Steps(
            true.counts, np.append(true.transitions[:start], matching.transitions[1 + start :]), true.symbols
        )

    with_steps(monkeypatch, spliced)
    forger = Forger(
        select(T, a=call("regexp_matches", S, string("x.*b"))),
        {"t": table(s=["ab"])},
        table(a=[True]),
        choices=(0, 0),
    )
    assert forger.violated() == [kind]


@pytest.mark.parametrize("result", ["ax", "a", "ayy"])
def test_another_result_than_the_run_writes(result, monkeypatch):
    monkeypatch.setattr(
        "zkp_nb.circuits.plans.strings.functions.written_strings", lambda *_: [result.encode()]
    )
    assert violated(REPLACED, table(a=[result]), {"t": table(s=["ax"])}) == [Balance]


FIXED = select(T, a=call("format_number", K, number(2), string(",")))
SHORTEST = select(T, a=call("format_float", K))


def test_both_verifiers_accept_titles_and_printed_numbers(monkeypatch):
    plan = select(T, a=call("title", S), b=FIXED.columns[0].expr, c=SHORTEST.columns[0].expr)
    rows = {"t": table(s=["éa b"], k=[-1234.5])}
    result = table(a=["Éa B"], b=["-1,234.50"], c=["-1234.5"])
    forger = Forger(plan, rows, result, choices=circuit_of(plan, rows, result).choices, version=2)
    verify_all(*proven(plan, forger, monkeypatch), verifier="both")


@pytest.mark.parametrize(
    ("plan", "text"), [(FIXED, "1.51"), (FIXED, "-1.50"), (SHORTEST, "15.0"), (SHORTEST, "1.6")]
)
def test_the_string_of_another_number(plan, text, monkeypatch):
    rows = {"t": table(k=[1.5])}
    choices = circuit_of(plan, rows, table(a=["1.50" if plan is FIXED else "1.5"])).choices
    monkeypatch.setattr("zkp_nb.circuits.plans.strings.functions._decimal_text", lambda *_: text)
    assert violated(plan, table(a=[text]), rows, choices, version=2) == [Zero]


def test_another_spelling_beside_the_run_of_the_true_one(monkeypatch):
    rows = {"t": table(k=[1.5])}
    choices = circuit_of(FIXED, rows, table(a=["1.50"])).choices
    monkeypatch.setattr("zkp_nb.circuits.plans.strings.functions._decimal_text", lambda *_: "01.50")
    with_steps(monkeypatch, lambda run, _: run([b"1.50"]))
    assert violated(FIXED, table(a=["01.50"]), rows, choices, version=2) == [Balance]


def test_a_number_is_not_rounded_when_it_is_printed():
    with pytest.raises(Unsupported, match="more places than are printed"):
        circuit_of(FIXED, {"t": table(k=[0.125])}, table(a=["0.12"]))


def test_a_list_that_does_not_ascend(monkeypatch):
    steps = hashed_order._comparison_steps
    monkeypatch.setattr(hashed_order, "sorted", lambda texts: sorted(texts, reverse=True), raising=False)
    monkeypatch.setattr(hashed_order, "_comparison_steps", lambda texts: steps([texts[0], b"c"]))
    assert violated(select(ordered(T, S), K), table(k=[2, 1]), choices=(1, 0, 0, 0)) == [Balance]


def test_a_costly_order_is_left_unproven_unless_the_result_needs_it(monkeypatch):
    monkeypatch.setattr(order, "MAX_SORTED_BLOCKS", 2)
    rows, two = committed(table(s=["a", "b", None, "c"])), committed(table(s=["a", "b"]))
    circuit, ordered_by = evaluated(select(ordered(T, S), S), {"t": rows}, rows)
    assert (ordered_by, circuit.choices) == (0, [0])
    assert evaluated(select(ordered(T, S), S), {"t": two}, two)[1] == 1
    assert evaluated(select(ordered(T, S, limit=2), S), {"t": rows}, two)[1] == 1
