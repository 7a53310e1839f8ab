"""No prover can choose a column of a shuffle after it knows that column's weights."""

from dataclasses import replace

import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.building import K, P, T, X, number, ordered, select
from tests.circuits.statements.plans.forger import table
from tests.circuits.statements.plans.shortcuts_helpers import stated
from zkp_nb.circuits.plans.circuit import LEAN_FORMAT
from zkp_nb.circuits.plans.shuffle_sums import shuffle_sums
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan.expressions import call
from zkp_nb.formats.plan.shuffles import Shuffle, shuffles_of
from zkp_nb.proving.statements.plans import statement as prover

SOURCE = table(k=[4, 4, 1, 1, 1], x=[4, 3, 2, 1, 0])
FIRST, SECOND = Shuffle(5, 0), Shuffle(5, 1)
STRATIFIED = Shuffle(5, 0, test=2, train=3, classes=(2, 3))
LARGER = Shuffle(7, 0)

CASES = {
    "two shuffles": {"a": (FIRST, [P], range(5)), "b": (SECOND, [P], range(5))},
    "stratified": {"a": (STRATIFIED, [P, K], range(5))},
    "looked up": {"a": (FIRST, [X], range(4, -1, -1))},
    "in a space of its own": {"a": (LARGER, [call("+", P, number(2))], range(2, 7))},
}
"""For each output column: its shuffle, the arguments of that, and the position of each row."""


@pytest.fixture(params=CASES)
def statement_and_records(request, monkeypatch):
    monkeypatch.setattr(prover, "MANY_ROWS", 0)
    calls, places = {}, {}
    for name, (shuffle, args, positions) in CASES[request.param].items():
        calls[name] = shuffle.to_call(*args)
        places[name] = [shuffle.inverse_permutation()[position] for position in positions]
    source = replace(committed(SOURCE, "t"), newest_format=LEAN_FORMAT)
    statement, records = stated(select(ordered(T, P), **calls), source, committed(table(**places), "result"))
    assert statement.inlines
    return statement, records


def leaves_of(program, expr):
    """Returns the datasets that an expression reads, the bases of its powers, and the kinds of its other columns."""
    datasets, bases, kinds = set(), set(), set()
    for leaf in expr.leaves:
        if leaf.kind == "op":
            datasets |= {program.commitments[at].dataset for _, at in program.operands[leaf.value].terms}
        elif leaf.kind == "pub":
            bases.add(program.public[leaf.value].base)
        else:
            kinds.add(leaf.kind)
    return datasets, bases, kinds


def test_each_weighted_sum_reads_only_the_table_that_its_weights_are_hashed_from(statement_and_records):
    statement, records = statement_and_records
    (program,) = statement.programs(records)
    (witness,) = statement.witnesses
    weighed = []
    for total in program.sums:
        datasets, bases, kinds = leaves_of(program, total.expr)
        if constants := [base.value for base in bases if base is not None and base.kind == "c"]:
            assert (datasets, kinds) == ({witness}, set())
            weighed += constants
    expected = [
        shuffle_sums(shuffle, witness, by_powers=True).weights.rho
        for shuffle in shuffles_of(statement.plan)
        for _ in shuffle.columns()
    ]
    assert sorted(weighed) == sorted(expected)


def test_a_statement_cannot_leave_out_that_table(statement_and_records):
    statement, records = statement_and_records
    with pytest.raises(StatementError, match="witness tables"):
        statement.model_copy(update={"witnesses": ()}).programs(records)
