"""A string that only the next function reads has no hash, and a prover still cannot choose it."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.building import K, P, S, T, number, ordered, select, string, where
from tests.circuits.statements.plans.checking import holds
from tests.circuits.statements.plans.forger import Forger, table
from tests.circuits.statements.plans.forgeries_helpers import proven
from tests.circuits.statements.plans.shortcut_forgeries_helpers import prove_regardless
from zkp_nb import _core
from zkp_nb.circuits.plans.circuit import LEAN, LEAN_FORMAT
from zkp_nb.circuits.plans.constraints import Balance
from zkp_nb.circuits.plans.strings import functions, scratch
from zkp_nb.circuits.plans.strings.memory import HashedMemory
from zkp_nb.errors import ProofRejected, StatementFalse
from zkp_nb.formats.plan.expressions import Literal, call
from zkp_nb.proving.statements.plans.statement import evaluated
from zkp_nb.verification.verifiers import verify_all

pytestmark = pytest.mark.slow("circuits", one_in=4)

TEXTS = pd.Series(["", " ", " Ab ", "ab", None, "é,12 ", "x,Y", " Ab ", "ab" * 40 + " "], dtype="string")
TRIMMED, LOWER = call("trim", S), call("lower", S)
SECOND = call("split_part", S, string(","), number(2))
NOT_BLANK = select(where(T, "!=", TRIMMED, string("")), K)

CASES = {
    "blank": (call("!=", TRIMMED, string("")), TEXTS.str.strip() != ""),
    "literal first": (call("=", string("ab"), call("lower", TRIMMED)), TEXTS.str.strip().str.lower() == "ab"),
    "contains": (call("contains", LOWER, string("a")), TEXTS.str.lower().str.contains("a")),
    "length": (call("length", TRIMMED), TEXTS.str.strip().str.len()),
    "missing part": (call("length", call("trim", SECOND)), pd.Series([*[None] * 5, 2, 1, None, None], dtype="Int64")),
    "number": (call("to_number", SECOND), pd.Series([*[None] * 5, 12, None, None, None], dtype="Int64")),
    "kept result": (call("upper", TRIMMED), TEXTS.str.strip().str.upper()),
}  # fmt: skip


def hashed(frame, name):
    strings = [column for column in frame if frame[column].dtype == "string"]
    return replace(committed(frame, name, widths=dict.fromkeys(strings, 0)), newest_format=LEAN_FORMAT)


def circuit_for(expr, expected, texts=TEXTS):
    plan = select(ordered(T, P), a=expr)
    return evaluated(plan, {"t": hashed(texts.to_frame("s"), "t")}, hashed(expected.to_frame("a"), "result"))[
        0
    ]


def hashed_strings(circuit):
    return {text.decode() for text in HashedMemory.of(circuit)._addresses}


@pytest.mark.parametrize("name", CASES)
def test_only_the_source_and_the_result_are_hashed(name):
    expr, expected = CASES[name]
    circuit = circuit_for(expr, expected)
    assert circuit.version == LEAN
    assert [constraint for constraint in circuit.constraints if not holds(circuit, constraint)] == []
    results = expected.dropna() if expected.dtype == "string" else []
    assert hashed_strings(circuit) == {*TEXTS.dropna(), *results}
    with pytest.raises(StatementFalse):
        circuit_for(expr, expected[::-1].reset_index(drop=True))


def test_the_table_of_hashes_follows_the_bytes_of_the_source():
    """The short notes take 119 blocks, and the long one 141."""
    texts = pd.Series([*(f"note {row} " for row in range(119)), "all is well. " * 692], dtype="string")
    circuit = circuit_for(CASES["blank"][0], texts != "", texts)
    assert max(circuit.witness_types) == 320 * 72


@pytest.mark.parametrize("literals", [["ab" * 40], ["", "ab", "Ab", "x,Y", "é,12"]], ids=["long", "many"])
def test_other_comparisons_take_the_hash(literals):
    expr = call("or", *(call("=", TRIMMED, string(text)) for text in literals))
    stripped = TEXTS.str.strip()
    circuit = circuit_for(expr, stripped.isin(literals).astype("boolean").mask(TEXTS.isna()))
    assert hashed_strings(circuit) == {*TEXTS.dropna(), *stripped.dropna()}


def test_a_null_argument_gives_null():
    expr = call("length", call("trim", S, Literal(type="null", value="")))
    assert not hashed_strings(circuit_for(expr, pd.Series([None] * len(TEXTS), dtype="Int64")))


def forge(rows, lies=()):
    """The true result is the row 2. The scratch table holds `""` and then `"b"`."""
    return Forger(NOT_BLANK, {"t": table(s=[" ", " b"], k=[1, 2])}, table(k=rows), lies, version=LEAN)


def test_both_verifiers_accept_an_honest_witness(monkeypatch):
    forger = forge([2])
    assert forger.violated() == []
    verify_all(*proven(NOT_BLANK, forger, monkeypatch), verifier="both")


@pytest.mark.standard
def test_both_verifiers_reject_a_string_that_no_run_wrote(monkeypatch):
    monkeypatch.setattr(functions, "written_strings", lambda *_: [b"a", b"b"])
    forger = forge([1, 2])
    assert forger.violated() == [Balance]
    monkeypatch.setattr(_core, "prove", partial(prove_regardless, _core.prove))
    proofs = proven(NOT_BLANK, forger, monkeypatch)
    for verifier in "native", "reference":
        with pytest.raises(ProofRejected):
            verify_all(*proofs, verifier=verifier)


def test_a_reader_cannot_start_at_another_string(monkeypatch):
    """Both runs are true, but the reader's begins at the source, which is not empty."""
    run_reader = functions._run_reader

    def read_source(strings, *args):
        sources = [{b"": b" ", b"b": b" b"}[text] for text in strings.texts()]
        return run_reader(strings._replace(texts=lambda: sources, scratch=None), *args)

    monkeypatch.setattr(functions, "_run_reader", read_source)
    assert forge([1, 2]).violated() == [Balance]


def test_results_that_overlap_in_memory_are_still_the_true_ones(monkeypatch):
    """An honest prover would not let `""` be the end of `"b"`."""

    def addresses(self, texts):
        start = self._address(b"b")
        return np.array([start + (not text) for text in texts])

    monkeypatch.setattr(scratch.ScratchTable, "addresses", addresses)
    assert forge([2]).violated() == []
    assert forge([1, 2]).violated() == [Balance]


@pytest.mark.parametrize(("first_address", "violated"), [(scratch.FIRST_ADDRESS, [Balance]), (0, [])])
def test_the_scratch_table_cannot_stand_in_for_a_hashed_string(first_address, violated, monkeypatch):
    """The prover reads `"x"` at the address of `" "`. That would succeed if the two tables shared addresses."""
    run, read = functions._lazy_steps, scratch.ScratchTable.read

    def steps_on_x(transducer, texts, limit):
        return run(transducer, lambda: [text.replace(b" ", b"x") for text in texts()], limit)

    def read_all_from_scratch(self, queries, hashes):
        monkeypatch.setattr(hashes, "symbol_side", lambda _: type(hashes).symbol_side(hashes, lambda: []))
        monkeypatch.setattr(scratch, "FIRST_ADDRESS", first_address)
        moved = [
            query._replace(places=lambda query=query: query.places() + first_address) for query in queries
        ]
        read(self, moved, hashes)

    monkeypatch.setattr(functions, "_lazy_steps", steps_on_x)
    monkeypatch.setattr(scratch.ScratchTable, "read", read_all_from_scratch)
    monkeypatch.setattr(scratch, "FIRST_ADDRESS", 0)
    forger = Forger(NOT_BLANK, {"t": table(s=[" "], k=[1])}, table(k=[1]), version=LEAN)
    assert forger.violated() == violated
