"""The functions of mixed values, against provers that read another value or pass it off as another kind."""

from datetime import date

import pandas as pd
import pytest

from tests.circuits.statements.plans.building import S, T, X, number, select
from tests.circuits.statements.plans.forger import Forger, table
from tests.circuits.statements.plans.forgeries_helpers import proven
from tests.circuits.statements.plans.strings.string_plans_helpers import circuit_of
from zkp_nb.circuits.plans.constraints import Balance, Zero
from zkp_nb.circuits.plans.strings import mixed, sha256_trace
from zkp_nb.circuits.plans.strings.memory import HashedMemory
from zkp_nb.circuits.plans.strings.transducers import Transducer
from zkp_nb.formats.cells.encoding import hash_scalar
from zkp_nb.formats.plan.expressions import NULL, Unsupported, call
from zkp_nb.proving.evaluation.plans import bind_frames, evaluate_plan
from zkp_nb.table import from_frame
from zkp_nb.verification.verifiers import verify_all

PLAN = select(T, n=call("number_of", S), is_word=call("not", call("is_null", call("string_of", S))))


def frame_of(*values):
    return pd.DataFrame({"s": pd.Series(values, dtype=object)})


ROWS = {"t": from_frame(frame_of(4.5, "n/a", 7, None))}


def claim(numbers, words):
    return table(n=pd.array(numbers, "Float64"), is_word=words)


TRUE = claim([4.5, None, 7, None], [False, True, False, False])


@pytest.fixture(scope="module")
def choices():
    return circuit_of(PLAN, ROWS, TRUE).choices


def forger_of(output, choices):
    return Forger(PLAN, ROWS, output, choices=choices, version=3)


@pytest.mark.parametrize(
    ("values", "rows"),
    [
        (
            [-0.125, "3", True, date(2020, 1, 1)],
            [(-0.125, False), (None, True), (None, False), (None, False)],
        ),
        ([0, "\0number 3", 10**18 - 1], [(0, False), (None, True), (10**18 - 1, False)]),
        ([True, 2], [(None, False), (2, False)]),
    ],
)
def test_each_kind_is_read(values, rows):
    assert evaluate_plan(PLAN, bind_frames({"t": frame_of(*values)})).rows == rows


@pytest.mark.parametrize("value", [float("inf"), 10**18, 1e-30])
def test_a_number_beyond_the_limits_is_refused(value):
    with pytest.raises(Unsupported):
        evaluate_plan(PLAN, bind_frames({"t": frame_of(value, "a")}))


@pytest.mark.parametrize(("digits", "value"), [("4.50", 4.5), ("-0.1", -0.1), (str(2**53 + 1), 2**53 + 1)])
def test_a_constant_has_the_cell_of_a_committed_number(digits, value):
    plan = select(T, same=call("=", S, call("to_mixed", number(digits))))
    rows = evaluate_plan(plan, bind_frames({"t": frame_of(value, str(value), 4)})).rows
    assert rows == [(True,), (False,), (False,)]


def test_a_constant_keeps_its_nulls_and_a_column_is_refused():
    tables = bind_frames({"t": pd.DataFrame({"x": [1, 3]})})
    zero_or_null = call("case", call(">", X, number(2)), number(0), NULL)
    plan = select(T, n=call("number_of", call("to_mixed", zero_or_null)))
    assert evaluate_plan(plan, tables).rows == [(None,), (0,)]
    with pytest.raises(Unsupported, match="constant numbers"):
        evaluate_plan(select(T, m=call("to_mixed", X)), tables)


def test_the_honest_witness_holds(choices):
    assert forger_of(TRUE, choices).violated() == []


@pytest.mark.slow("circuits")
def test_both_verifiers_accept_an_honest_witness(choices, monkeypatch):
    verify_all(*proven(PLAN, forger_of(TRUE, choices), monkeypatch), verifier="both")


def with_codes(monkeypatch, change):
    known = mixed._known_codes
    monkeypatch.setattr(mixed, "_known_codes", lambda circuit: change(known(circuit)))


def test_the_code_of_another_number(choices, monkeypatch):
    with_codes(monkeypatch, lambda codes: {head: code.replace(b"7", b"8") for head, code in codes.items()})
    assert forger_of(claim([4.5, None, 8, None], [False, True, False, False]), choices).violated() == [
        Balance
    ]


def test_a_word_as_another_kind(choices, monkeypatch):
    with_codes(monkeypatch, lambda codes: codes | {hash_scalar("text", b"n/a")[0]: b"number 1"})
    assert forger_of(claim([4.5, None, 7, None], [False] * 4), choices).violated(with_output=False) == [
        Balance
    ]


def test_a_string_that_spells_a_code_is_not_opened_under_its_own_tag(choices, monkeypatch):
    """Its hash is right, so only the tag of the second table tells it from a number."""
    spelled = b"\0number 8"
    rows = {"t": from_frame(frame_of(4.5, spelled.decode(), 7, None))}
    with_codes(monkeypatch, lambda codes: codes | {hash_scalar("text", spelled)[0]: spelled[1:]})
    padded_message = sha256_trace.padded_message

    def under_the_tag_of_strings(text, tag):
        return padded_message(text, sha256_trace.TAG if text == spelled else tag)

    monkeypatch.setattr(sha256_trace, "padded_message", under_the_tag_of_strings)
    forger = Forger(PLAN, rows, claim([4.5, 8, 7, None], [False] * 4), choices=choices, version=3)
    assert forger.violated() == [Zero]


def test_a_number_as_another_kind(choices, monkeypatch):
    codes = ROWS["t"].column("s").texts.codes
    (seven,) = (head for head, code in codes.items() if code == b"number 7")
    with_codes(monkeypatch, lambda known: {head: code for head, code in known.items() if head != seven})
    monkeypatch.setattr(HashedMemory, "known_strings", lambda memory: memory._by_head.update({seven: b"7"}))
    assert forger_of(claim([4.5, None, None, None], [False, True, True, False]), choices).violated() == [
        Balance
    ]


def test_the_run_of_another_code(choices, monkeypatch):
    run = Transducer.run
    monkeypatch.setattr(
        Transducer, "run", lambda self, texts: run(self, [text.replace(b"/2", b"/4") for text in texts])
    )
    assert forger_of(claim([2.25, None, 7, None], [False, True, False, False]), choices).violated() == [
        Balance
    ]


def test_a_scale_that_cuts_a_number():
    whole = {"t": from_frame(frame_of(4, "n/a", 7, None))}
    output = claim([4, None, 7, None], [False, True, False, False])
    forger = forger_of(
        claim([0, None, 7, None], [False, True, False, False]), circuit_of(PLAN, whole, output).choices
    )
    assert forger.violated() == [Zero]
