"""Runs the body of a loop once for all its iterations over the data, or for an unknown number of them."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import partial

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.methods.compiler import flow
from zkp_nb.methods.compiler.carried import Carried, changes_since
from zkp_nb.methods.compiler.flow import Ended, Join, Jump
from zkp_nb.methods.compiler.guards import any_of, both, negate
from zkp_nb.methods.compiler.heap import Snapshot
from zkp_nb.methods.compiler.iteration import MAX_ITERATIONS, bounded
from zkp_nb.methods.compiler.merging import choice_of
from zkp_nb.methods.compiler.records import holds_in_some_iteration
from zkp_nb.methods.compiler.session import Failure, current
from zkp_nb.methods.compiler.values import (
    ABSENT,
    Foreign,
    Gap,
    Loop,
    Many,
    Thunk,
    Value,
    is_open_entry,
    options_of,
    parts_of,
)


def visit(entries: Iterable[Value], body: Callable[[Value], object], *roots: Value) -> None:
    """Runs a body for each item that some entries stand for.

    Args:
        roots: lead to state that the body changes, and that no variable of the script holds.
    """

    def visit_option(option: Value) -> None:
        if isinstance(option, Many):
            if any(join.loop is option.loop for join in current().stack):
                cause = "Two nested loops run over one list that was made from the data."
                visit_option(Gap(current().unknown(cause, "Use `merge(how='cross')`.")))
            else:
                repeat(partial(visit, option.entries, body, *roots), option.loop, option, *roots)
        elif isinstance(option, Gap):
            repeat(partial(body, option.unknown), option.unknown, *roots)
        elif option is not ABSENT:
            body(option)

    for number, entry in enumerate(entries):
        if number == MAX_ITERATIONS:
            bounded(range(number + 1))
        options = [option for option in options_of(entry) if is_open_entry(option[1])]
        if not options:
            body(entry)
            continue
        if items := [option for option in options_of(entry) if not is_open_entry(option[1])]:
            options.append((any_of(guard for guard, _ in items), choice_of(items)))
        flow.fork([(guard, partial(visit_option, option)) for guard, option in options], *roots)


def repeat(body: Thunk, iterations: Loop | Unknown, *roots: Value) -> None:
    """Gives the state that running a body for all iterations would.

    The body is run until every piece of state that it changes has a placeholder, mostly twice.
    """
    session, loop = current(), iterations if isinstance(iterations, Loop) else None
    unknown = (
        Foreign(session.reason(iterations.reason))
        if isinstance(iterations, Unknown)
        else session.unknown(
            "A value is carried from one iteration of this loop over the data to the next, or out of it.",
            "In the loop, only append to lists, add to counters, or set the current row; or use `cumsum` or `shift`.",
        )
    )
    before, path, known_failures = flow.snapshot(body, *roots), session.path, len(session.failures)
    carried: dict[object, Carried] = {}
    while True:
        before.restore()
        session.path = path
        del session.failures[known_failures:]
        for state in carried.values():
            state.start(loop) if loop else state.abandon(state.unknown)
        start = Snapshot(before.targets)
        with flow.entered(join := Join("data loop", start.targets, loop=loop)):
            flow.run_path(join, body)
        with suppress(Ended):
            flow.resume(join)
        changes = {
            (id(state.target), state.key): state
            for state in changes_since(start, unknown)
            if id(state.target) in before.objects and not (loop and id(state.target) in loop.owned)
        }
        if changes.keys() <= carried.keys():
            break
        carried = changes | carried
    failures, session.path = session.failures[known_failures:], path
    del session.failures[known_failures:]
    if loop and join.escapes:
        unknown = session.unknown(
            "`break` or `return` ends this loop over the data early.",
            "Select the rows before the loop, or use `.any()`.",
        )
    _finish(carried.values(), None if join.escapes else loop, before, unknown)
    for failure in failures:
        _fail_outside(failure, loop, unknown)
    for target in dict.fromkeys(join.escapes):
        flow.leave_if(session.unknown_guard(unknown), Jump(target, unknown))


def _finish(carried: Iterable[Carried], loop: Loop | None, before: Snapshot, unknown: Foreign) -> None:
    for state in carried:
        if loop is None:
            state.abandon(unknown)
            continue
        loop.owned |= {id(part): part for part in parts_of(state.target) if id(part) not in before.objects}
        try:
            state.finish(loop)
        except Unsupported as error:
            state.abandon(current().unknown(error.what, error.todo))


def _fail_outside(failure: Failure, loop: Loop | None, unknown: Foreign) -> None:
    """The script fails if any iteration does."""
    session = current()
    if failure.guard is not False:
        guard = holds_in_some_iteration(loop, failure.guard) if loop else session.unknown_guard(unknown)
        session.failures.append(Failure(both(session.path, guard), failure.location, guard))
        session.path = both(session.path, negate(guard))
