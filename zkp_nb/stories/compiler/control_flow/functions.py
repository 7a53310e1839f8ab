"""Runs the script's functions, also as the callbacks of a stand-in."""

from __future__ import annotations

import sys
from collections.abc import Container
from functools import partial
from typing import Final

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.pandas.values import Values
from zkp_nb.frontends.python import branches
from zkp_nb.frontends.symbolic import CONTEXT, Symbolic, Unknown
from zkp_nb.stories.compiler.control_flow import flow, heap
from zkp_nb.stories.compiler.control_flow.carried import changes_since
from zkp_nb.stories.compiler.control_flow.flow import Join
from zkp_nb.stories.compiler.control_flow.guards import any_of, column_of, negate, simplify
from zkp_nb.stories.compiler.control_flow.merging import is_scalar
from zkp_nb.stories.compiler.libraries.library_calls import settle
from zkp_nb.stories.compiler.objects.values import Thunk, Value
from zkp_nb.stories.compiler.session import current

_MAX_DEPTH: Final = 60

HAS_EFFECTS: Final = (
    "The function that is applied here changes something outside itself.",
    "Let it only return a value, or use a `for` loop.",
)


def function(body: Thunk) -> Value:
    """Runs the body of a function, and merges what its paths return."""
    session = current()
    if sum(join.kind == "function" for join in session.control.stack) > _MAX_DEPTH:
        session.stop(f"Calls are nested more than {_MAX_DEPTH} deep.", "Use operations on whole columns.")
    run = partial(flow.region, Join("function", [body]), body)
    if not session.calls.is_in_library:
        return run()
    session.calls.is_in_library = False
    session.calls.callbacks += 1
    try:
        return _call_back(run, _outer_state(body, sys._getframe(1).f_code.co_cellvars))
    finally:
        session.calls.is_in_library = True


def with_few_paths(operation: Thunk) -> Value:
    """Runs an operation of a stand-in, and again with merged branches if a row function had too many paths.

    Listing the paths comes first, since it gives the plan that `--publish` gets from the same code.
    """
    session, start = current(), current().calls.callbacks
    result = operation()
    if session.calls.callbacks - start < branches.MAX_PATHS or session.calls.merges_callbacks:
        return result
    return with_merged_paths(operation)


def with_merged_paths(operation: Thunk) -> Value:
    """Runs an operation of a stand-in, whose callback then gives one result for all its branches."""
    session = current()
    session.calls.merges_callbacks = True
    try:
        return operation()
    finally:
        session.calls.merges_callbacks = False


def _outer_state(body: Thunk, own_names: Container[str]) -> list[Value]:
    """What a function can change beyond its variables and the row or group that it is given."""
    state: list[Value] = []
    for name, variable in zip(body.__code__.co_freevars, body.__closure__ or (), strict=True):
        if name in own_names:
            state += [value for value in heap.read(variable).values() if not isinstance(value, Symbolic)]
        else:
            state.append(variable)
    return state


def _call_back(run: Thunk, state: list[Value]) -> Value:
    """The real library calls the function for each row or group, so only its result may have an effect."""
    session = current()
    before, path, known_failures = flow.snapshot(state), session.control.path, len(session.control.failures)
    with flow.entered(join := Join("callback", before.targets)):
        flow.run_path(join, run)
    try:
        result = flow.resume(join) if join.parked else None
        if any(before.changes()) or join.escapes:
            result = session.unknown(*HAS_EFFECTS)
            for change in changes_since(before, result):
                change.abandon(result)
        result = settle(result)
    finally:
        failures, session.control.path = session.control.failures[known_failures:], path
        del session.control.failures[known_failures:]
    holds = simplify(negate(any_of(failure.guard for failure in failures)), path)
    if holds is True or isinstance(result, Unknown):
        return result
    session.notes.fallible.update(failure.location for failure in failures)
    result = Scalar(c.constant(result)) if is_scalar(result) else result
    if not isinstance(result, Values):
        raise Unsupported("The function that is applied here may raise.", todo="Check the column before it.")
    return result.each(lambda col: col.moved(CONTEXT.get().require(column_of(holds).expr, col.expr)))
