"""Truth values, as guards."""

from __future__ import annotations

from functools import reduce

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.python import branches
from zkp_nb.frontends.symbolic import Symbolic, Unknown
from zkp_nb.stories.compiler.control_flow.guards import Guard, any_of, both, negate
from zkp_nb.stories.compiler.control_flow.merging import choice_of, merge
from zkp_nb.stories.compiler.objects.dictionaries import stored_pairs
from zkp_nb.stories.compiler.objects.records import has_items, live_options
from zkp_nb.stories.compiler.objects.values import Choice, Items, Thunk, Value, is_open, special_method
from zkp_nb.stories.compiler.session import current


def is_in_row_function() -> bool:
    """Whether a stand-in runs the current code once for each path, and merges the results itself."""
    barriers = [join.kind for join in current().control.stack if join.is_barrier]
    return (
        barriers[-1:] == ["callback"]
        and branches.in_a_row_function()
        and not current().calls.merges_callbacks
    )


def truth_of(value: Value) -> Guard:
    """Where `bool(value)` is true."""
    session = current()
    if isinstance(value, Choice):
        return any_of(both(guard, truth_of(option)) for guard, option in live_options(value))
    if isinstance(value, Unknown):
        return session.unknown_guard(value)
    try:
        if isinstance(value, Scalar):
            if is_in_row_function():
                return bool(value)
            return session.guard_of(c.truth(value.as_test().col))
        if isinstance(value, Table) and value.container:
            return truth_of(value.as_argument_of("len"))
        if isinstance(value, Symbolic):
            return truth_of(decide_all(value.__bool__))
        if is_open(value) and not isinstance(value, Items):
            return has_items(stored_pairs(value) if isinstance(value, dict) else [*value])
    except Unsupported as error:
        return session.unknown_guard(session.unknown(error.what, error.todo))
    method = special_method(value, "__bool__") or special_method(value, "__len__")
    return truth_of(method()) if method else isinstance(value, Items) or bool(value)


def flag_of(guard: Guard) -> Value:
    """The guard as a value of the script."""
    return merge(guard, True, False)


def decide_all(operation: Thunk) -> Value:
    """Runs code without side effects that takes the truth values of scalars, once for each outcome."""
    if is_in_row_function():
        return operation()

    def guard_of(asked: branches.Conditions) -> Guard:
        always: Guard = True
        return reduce(
            both, (truth_of(test) if holds else negate(truth_of(test)) for test, holds in asked), always
        )

    return choice_of((guard_of(asked), result) for asked, result in branches.paths(operation))
