"""Plans that share a circuit: what is merged, what a lying prover violates, and which statements are refused."""

from collections import Counter
from dataclasses import replace

import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.building import (
    J,
    K,
    M,
    P,
    T,
    U,
    X,
    Y,
    grouped,
    joined,
    measure,
    number,
    ordered,
    select,
    where,
)
from tests.circuits.statements.plans.forger import Forger, table
from zkp_nb.circuits.plans.circuit import LATEST, Circuit
from zkp_nb.circuits.plans.constraints import Balance, Zero
from zkp_nb.circuits.plans.shared.merging import Merged
from zkp_nb.circuits.plans.shared.outputs import Claim, SharedLowering
from zkp_nb.circuits.plans.shared.statement import shared_circuit
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, call
from zkp_nb.proving.bound_table import records_of
from zkp_nb.proving.evaluation.plans import (
    ConditionFailed,
    evaluate_plan,
    evaluate_plans,
    read_plans,
    result_of,
)
from zkp_nb.proving.statements.conjunctions import conjunction
from zkp_nb.proving.statements.plans.settings import sharing_proofs
from zkp_nb.proving.statements.plans.shared import (
    PlanResult,
    check_size_for_any_prover,
    evaluate_shared,
    share_circuits,
)
from zkp_nb.proving.statements.plans.statement import state_plan
from zkp_nb.table import from_frame

TABLES = {
    "t": committed(table(k=[1, 1, 2], x=[10, 20, 30]), "t"),
    "u": committed(table(j=[1, 2], y=[5, 7]), "u"),
}
SCHEMAS = {name: bound.data_names for name, bound in TABLES.items()}


def total(rows, value, *keys):
    return select(grouped(rows, keys, measure("sum", value)), *keys, M)


def checked(limit):
    return where(T, "checked", call("<", X, number(limit)), TRUE)


# Both call their value x, and only the second computes it.
STACKED = [total(op.Union(inputs=(select(T, x=value), select(U, Y))), X) for value in (X, call("+", X, K))]
BY_KEY = [total(T, X, K), total(T, P, K)]


class SharedForger(Forger):
    def __init__(self, plans, outputs, lies=(), tables=TABLES):
        outputs = [committed(output, f"result {at}") for at, output in enumerate(outputs)]
        data = {bound.dataset_id: bound.table for bound in (*tables.values(), *outputs)}
        Circuit.__init__(self, 64, (), data, LATEST)
        self.proving = False
        self.is_strict = True
        self._lies = dict(lies)
        self._allocated = Counter()
        self.columns_by_name = {}
        claims = [Claim(plan, output.source, 0) for plan, output in zip(plans, outputs, strict=True)]
        sources = {name: tables[name].source for plan in plans for name in op.tables_of(plan)}
        self.proven = SharedLowering(self, claims, sources).run_all()
        assert not self._lies, self._allocated


def sums(*values):
    return [table(m=[value]) for value in values]


def test_a_common_step_has_one_set_of_constraints():
    circuit = SharedForger(STACKED, sums(72, 76))
    assert circuit.violated() == []
    assert circuit._allocated["union"] == 1


@pytest.mark.parametrize("values", [(73, 76), (72, 77), (76, 72), (72, 72), (76, 76)])
def test_each_output_is_tied_to_its_own_column(values):
    assert SharedForger(STACKED, sums(*values)).violated() == [Zero] * ((values[0] != 72) + (values[1] != 76))


@pytest.mark.parametrize(
    ("lies", "values"),
    [
        ({"concat 0": {0: 11}}, (73, 76)),
        ({"concat 1": {0: 12}}, (72, 77)),
        ({"union 0": {0: 0}}, (62, 65)),
        ({"total 1": [76], "total 2": [72]}, (76, 72)),
    ],
)
def test_a_lie_in_a_shared_step_is_caught_although_all_outputs_follow_it(lies, values):
    assert SharedForger(STACKED, sums(*values), lies).violated() == [Balance]


def melted(count):
    """Input n adds n to each value, and the last has a dead row."""
    inputs = [select(T, x=call("+", X, number(shift))) for shift in range(count - 1)]
    rows = op.Union(inputs=(*inputs, select(where(U, ">", Y, number(5)), Y)))
    return [total(rows, X), total(rows, number(1))]


@pytest.mark.parametrize(("count", "balances"), [(4, 1), (42, 1), (43, 2)])
def test_a_union_stacks_many_inputs_at_once(count, balances):
    values = [7, *(value + shift for value in (10, 20, 30) for shift in range(count - 1))]
    circuit = SharedForger(melted(count), sums(sum(values), len(values)))
    assert circuit.violated() == []
    assert circuit._allocated["union"] == balances


@pytest.mark.parametrize(
    ("lies", "values"),
    [
        *(({"concat 0": {row: cell + 1}}, (197, 10)) for row, cell in [(0, 10), (3, 11), (8, 32), (10, 7)]),
        ({"union 0": {7: 0}}, (174, 9)),
        ({"union 0": {9: 1}, "concat 0": {9: 5}}, (201, 11)),
    ],
)
def test_no_input_of_a_wide_union_can_be_changed(lies, values):
    assert SharedForger(melted(4), sums(*values), lies).violated() == [Balance]


def test_a_group_cannot_be_left_out_of_one_output():
    whole = table(k=[1, 2], m=[30, 30])
    assert SharedForger(BY_KEY, [whole, table(k=[1, 2], m=[1, 2])]).violated() == []
    assert SharedForger(BY_KEY, [whole, table(k=[1], m=[1])]).violated() == [Balance]


@pytest.mark.parametrize("counts", [(2, 2), (1, 2), (2, 1), (1, 1), (3, 2), (2, 3)])
def test_outputs_of_one_aggregate_cannot_differ_in_their_row_counts(counts):
    """With this many rows, the groups lie in a space of the size of the last output."""
    tables = {"t": committed(table(k=[1, 2] * 150, x=[1] * 300), "t")}
    outputs = [
        table(k=[1, 2, 1][:count], m=totals[:count])
        for count, totals in zip(counts, ([150, 150, 0], [150, 300, 0]), strict=True)
    ]
    circuit = SharedForger([total(T, X, K), total(T, K, K)], outputs, tables=tables)
    assert circuit.columns_by_name["total 0"].rows == counts[1]
    assert (Balance in circuit.violated()) == (counts != (2, 2))


@pytest.mark.parametrize("limits", [(30, 31), (31, 30)])
def test_the_condition_of_any_plan_binds(limits):
    plans = [total(checked(limit), X) for limit in limits]
    assert SharedForger(plans, sums(60, 60)).violated() == [Zero]
    results = evaluate_plans(dict(zip(limits, plans, strict=True)), TABLES)
    assert isinstance(results[30], ConditionFailed)
    assert results[31].cells == [(60,)]


def test_an_error_in_one_column_does_not_fail_the_plans_that_lack_it():
    results = evaluate_plans({"good": total(T, X), "bad": total(T, call("upper", X))}, TABLES)
    assert results["good"].cells == [(60,)]
    assert isinstance(results["bad"], StatementError)


def test_the_sides_of_a_self_join_stay_apart():
    pairs = joined(select(T, K, X), select(T, j=K, y=X), call("=", K, J))
    plans = [total(pairs, call("*", X, Y)), total(pairs, call("*", X, X))]
    results = read_plans(
        dict(enumerate(plans)),
        TABLES,
        lambda lowered: (result_of(lowered).cells, len(lowered.lowering.members)),
    )
    assert results == {0: ([(1800,)], 2), 1: ([(1900,)], 2)}


def test_operators_with_other_rows_are_not_merged():
    on = call("=", K, J)
    plans = [
        *(where(select(T, x=value), ">", X, number(limit)) for value in (K, X) for limit in (1, 2)),
        *(joined(T, U, on, how) for how in ("inner", "left", "semi", "anti")),
        joined(U, T, on, "left"),
        *(grouped(T, keys) for keys in ([], [K], [X], [K, X])),
        *(ordered(T, X, **options) for options in ({}, {"limit": 1}, {"offset": 1})),
        *(op.Union(inputs=inputs) for inputs in ((T, T), (T, U), (T, T, T))),
    ]
    merged = Merged(plans, SCHEMAS)
    assert len({*map(merged.operator_for, plans)}) == len(plans)


def results_of(plans):
    return [
        PlanResult(
            plan,
            {name: TABLES[name] for name in op.tables_of(plan)},
            committed(from_frame(evaluate_plan(plan, TABLES).table), f"result {at}"),
        )
        for at, plan in enumerate(plans)
    ]


def test_a_plan_with_open_ties_gets_no_shared_circuit():
    results = dict(
        zip("abcd", results_of([*STACKED, BY_KEY[0], select(ordered(T, K, limit=1), X)]), strict=True)
    )
    assert [*share_circuits(results, list)] == [["a", "b"]]


def test_only_a_local_prover_with_enough_memory_gets_a_circuit_beyond_the_limit(monkeypatch):
    results = dict(zip("ab", results_of(STACKED), strict=True))
    tables = evaluate_shared(list(results.values()))[0].witnesses
    cells = sum(table.n_rows * len(table.columns) for table in tables)
    module = "zkp_nb.proving.statements.plans.shared"

    def send(evaluations):
        check_size_for_any_prover(evaluations.values())
        return list(evaluations)

    monkeypatch.setattr(f"{module}.MAX_CELLS", cells)
    assert list(share_circuits(results, send)) == [["a", "b"]]
    monkeypatch.setattr(f"{module}.MAX_CELLS", cells - 1)
    assert list(share_circuits(results, send)) == []
    assert list(share_circuits(results, list)) == [["a", "b"]]
    monkeypatch.setattr(f"{module}.available_memory", lambda: 0)
    assert list(share_circuits(results, list)) == []


@pytest.fixture(scope="module")
def stated():
    """An exact plan, one with a tolerance, and one with a limit."""
    results = results_of([total(T, X), total(T, call("sqrt", X)), select(ordered(T, X, limit=2), K)])
    records = records_of(*TABLES.values(), *(result.output for result in results))

    def commit(cells, name):
        bound = committed(cells, name)
        records[bound.dataset_id] = bound.record
        return bound

    with sharing_proofs():
        statements = [
            state_plan(plan, tables, replace(output, commit=commit), evaluation)
            for (plan, tables, output), evaluation in zip(results, evaluate_shared(results), strict=True)
        ]
    return statements, records


def test_each_plan_states_its_own_tolerances_and_ties(stated):
    statements, records = stated
    whole = parse(conjunction(statements, publishes=True, shares_circuit=True).document())
    assert whole.programs(records)
    assert [(bool(plan.floats), plan.ties) for plan in whole.parts] == [
        (False, ()),
        (True, ()),
        (False, (0,)),
    ]
    # No source column passes for a mere copy, whose type would need no proof.
    assert {dataset for dataset, _ in shared_circuit(whole, Builder(records)).untyped} <= {*whole.outputs}


def test_no_field_of_a_plan_escapes_the_verifier(stated):
    statements, records = stated
    first, inexact, _ = statements
    for at, change in [
        (0, {"choices": (*first.choices, 0)}),
        (0, {"witnesses": first.witnesses[1:]}),
        (0, {"floats": inexact.floats}),
        (0, {"ties": (0,)}),
        (0, {"total_order": True}),
        (0, {"published_order": 1}),
        (1, {"floats": None}),
        (1, {"choices": (0,)}),
        (1, {"witnesses": first.witnesses}),
        (1, {"inputs": (TABLES["u"].dataset_id,)}),
        (1, {"outputs": first.outputs}),
        (1, {"strict": False}),
        (1, {"width": 192}),
        (1, {"withholds_choices": True}),
        (1, {"tight_windows": True}),
        (1, {"scans": "none"}),
        (1, {"shares": ((0, "ceil 0.25"),)}),
        (1, {"renamed": ("other",)}),
        (1, {"has_rowid": True}),
        (2, {"ordered_by": 2}),
    ]:
        forged = [*statements]
        forged[at] = type(first)(**dict(statements[at]) | change)
        with pytest.raises(StatementError):
            conjunction(forged, publishes=True, shares_circuit=True).programs(records)
    for options in ({"publishes": True}, {"shares_circuit": True}):
        with pytest.raises(StatementError):
            conjunction(statements, **options).programs(records)
