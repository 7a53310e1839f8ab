"""Branches, loops and comprehensions."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Final

from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.stories.compiler import restrictions
from zkp_nb.stories.compiler.control_flow import flow, loops
from zkp_nb.stories.compiler.control_flow.flow import Join
from zkp_nb.stories.compiler.control_flow.guards import negate, simplify, tests_in
from zkp_nb.stories.compiler.control_flow.iteration import MAX_ITERATIONS
from zkp_nb.stories.compiler.control_flow.truth import flag_of, is_in_row_function, truth_of
from zkp_nb.stories.compiler.objects.containers import live_entries, unpack
from zkp_nb.stories.compiler.objects.values import Thunk, Value
from zkp_nb.stories.compiler.rewriting.rewrite_expressions import Pattern
from zkp_nb.stories.compiler.session import current

_MAX_EXITS: Final = 64
"""Iterations of a `while` loop in which the data may end it."""

_WHILE: Final = (
    "The data decide when this `while` loop ends.",
    "Use operations on whole columns, or `for` with a fixed number of rounds.",
)


def branch(test: Value, then: Thunk, otherwise: Thunk, *lines: int) -> Value:
    """An `if`, whose sides start on these lines."""
    session, guard = current(), truth_of(test)
    if not isinstance(guard, bool) and not any(part.is_unknown for part in tests_in(guard)):
        text = session.code.texts.get(then.__code__.co_filename)
        session.notes.branches.update(map(text.location, lines) if text else ())
        for side, line in zip((guard, negate(guard)), lines if text else (), strict=False):
            restrictions.exclude_branch(side, line)
        then, otherwise = (
            partial(_run_side, block, lines[number]) if text and lines[number:] else block
            for number, block in enumerate((then, otherwise))
        )
    return flow.fork([(guard, then), (negate(guard), otherwise)])


def _run_side(block: Thunk, line: int) -> Value:
    with restrictions.in_branch(line):
        return block()


def logic(is_or: bool, first: Thunk, *others: Thunk) -> Value:
    """`and` or `or`."""
    value = first()
    if not others:
        return value
    decides = truth_of(value) if is_or else negate(truth_of(value))
    # A constant flag keeps the two tests apart, so that later code knows the outcome of each.
    if (
        isinstance(value, Scalar)
        and value.col.kind == "bool"
        and not (value.col.nullable or is_in_row_function())
    ):
        value = is_or
    return flow.fork([(decides, lambda: value), (negate(decides), partial(logic, is_or, *others))])


def logical_not(value: Value) -> Value:
    """`not`."""
    return flag_of(negate(truth_of(value)))


def for_loop(items: Value, body: Callable[[Value], None], otherwise: Thunk) -> None:
    """`for`, with its `else`."""

    def run() -> None:
        loops.visit(live_entries(items), lambda item: _iterate(partial(body, item)), body)
        otherwise()

    flow.region(Join("loop", [body]), run)


def while_loop(test: Thunk, body: Thunk, otherwise: Thunk) -> None:
    """`while`, with its `else`. If the data decide its test, it needs a restriction to a few rounds."""
    session = current()

    def finish() -> None:
        otherwise()
        flow.jump("loop")

    def run() -> None:
        paths, rounds = {session.control.path}, 0
        for _ in range(MAX_ITERATIONS):
            goes_on = simplify(truth_of(test()), session.control.path)
            if not isinstance(goes_on, bool) and restrictions.is_restricted("while"):
                if (rounds := rounds + 1) <= restrictions.MAX_ROUNDS:
                    flow.fork([(negate(goes_on), finish), (goes_on, partial(_iterate, body))], otherwise)
                    continue
                if not restrictions.is_taken(goes_on):
                    restrictions.restrict("while", negate(goes_on))
                    goes_on = False
            if goes_on is not True:
                if goes_on is not False:
                    loops.repeat(lambda: (_iterate(body), test()), session.unknown(*_WHILE), body)
                otherwise()
                return
            _iterate(body)
            paths.add(session.control.path)
            if len(paths) > _MAX_EXITS:
                session.stop(*_WHILE)
        session.stop(
            f"A loop has more than {MAX_ITERATIONS:,} iterations.", "Use operations on whole columns."
        )

    flow.region(Join("loop", [body]), run)


def _iterate(body: Thunk) -> Value:
    return flow.region(Join("iteration"), body)


def comprehend(
    items: Value, pattern: Pattern, element: Callable[..., Value], *tests: Callable[..., Value]
) -> Value:
    """The entries of a comprehension. `element` gives those of one iteration."""
    entries: list[Value] = []

    def add(item: Value) -> None:
        values = unpack(pattern, item)
        is_kept = truth_of(logic(False, *(partial(test, *values) for test in tests))) if tests else True
        flow.fork(
            [(is_kept, lambda: entries.extend(element(*values))), (negate(is_kept), lambda: None)], values
        )

    with flow.entered(Join("branch", [entries, element, *tests])):
        loops.visit(live_entries(items), add)
    return entries
