"""Runs the body of a loop once for all its iterations over the data, or for an unknown number of them."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from functools import partial
from typing import Final

from zkp_nb.formats.plan.expressions import TRUE, Opaque, Unsupported, walk
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.reductions import reduced
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.control_flow import flow, heap
from zkp_nb.stories.compiler.control_flow.accumulators import earlier_rows
from zkp_nb.stories.compiler.control_flow.carried import Carried, changes_since
from zkp_nb.stories.compiler.control_flow.flow import Ended, Join, Jump
from zkp_nb.stories.compiler.control_flow.guards import Guard, any_of, both, column_of, negate, simplify
from zkp_nb.stories.compiler.control_flow.heap import Snapshot
from zkp_nb.stories.compiler.control_flow.iteration import MAX_ITERATIONS, as_new_loop, bounded, only_item
from zkp_nb.stories.compiler.control_flow.merging import choice_of, is_scalar, merge_contents, spoil
from zkp_nb.stories.compiler.objects.records import add_parameter, bind, holds_in_some_iteration, map_entries
from zkp_nb.stories.compiler.objects.twins import spoil_twins
from zkp_nb.stories.compiler.objects.values import (
    ABSENT,
    Choice,
    Foreign,
    Gap,
    Loop,
    Many,
    Thunk,
    Value,
    is_constant,
    is_open_entry,
    options_of,
    parts_of,
)
from zkp_nb.stories.compiler.session import current
from zkp_nb.stories.compiler.state import Failure

_MAX_RUNS: Final = 20
"""Of one body, to find the state that it carries."""


def visit(entries: Iterable[Value], body: Callable[[Value], object], *roots: Value) -> None:
    """Runs a body for each item that some entries stand for.

    Args:
        roots: lead to state that the body changes, and that no variable of the script holds.
    """

    def visit_option(option: Value) -> None:
        if isinstance(option, Many):
            loop, own = option.loop, option.entries
            with _detached(loop, body, *roots):
                repeat(partial(visit, own, body, *roots), loop, *own, *roots)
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


@contextmanager
def _detached(loop: Loop, *roots: Value) -> Iterator[None]:
    """Gives other parameters to the lists that share a loop's, so that its body can read all their items."""
    lists = (target for target in flow.snapshot(*roots).targets if isinstance(target, Many))
    saved = {many: dict(vars(many)) for many in lists if many.loop.owned is loop.owned}
    for many in saved:
        try:
            twin = as_new_loop([many])
        except Unsupported as error:  # The number of items is still known.
            twin = _with_unknown_items(many, current().unknown(error.what, error.todo))
        many.loop, many.entries, many.running = (
            twin.loop,
            twin.entries,
            many.entries if loop.rows.is_within(many.loop.rows) else (),
        )
    try:
        yield
    finally:
        for many, fields in saved.items():
            vars(many).update(fields)


def _with_unknown_items(many: Many, unknown: Foreign) -> Many:
    def scalars_of(item: Value) -> Value:
        return tuple(map(scalars_of, item)) if type(item) is tuple else item if is_scalar(item) else unknown

    unknown.aliases = many.entries
    with suppress(Unsupported):
        return as_new_loop(map_entries([many], scalars_of))
    return Many(Loop(many.loop.rows), [Gap(unknown)])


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
            "Give it a value before the loop, and there only assign it, add to it or keep its extreme. "
            "Or append to a list, or use `cumsum` or `shift`.",
        )
    )
    before = flow.snapshot(body, *roots)
    path = session.control.path
    known_failures = len(session.control.failures)
    carried: dict[object, Carried] = {}
    for _ in range(_MAX_RUNS):
        before.restore()
        session.control.path = path
        del session.control.failures[known_failures:]
        for state in carried.values():
            state.start(loop) if loop else state.abandon(state.unknown)
        start = Snapshot(before.targets)
        with flow.entered(join := Join("data loop", start.targets, loop=loop)):
            flow.run_path(join, body)
        with suppress(Ended):
            flow.resume(join)
        spoil_twins()
        changes = {
            (id(state.target), state.key): state
            for state in changes_since(start, unknown)
            if id(state.target) in before.objects and not (loop and id(state.target) in loop.owned)
        }
        widened = [state for state in carried.values() if state.widen()]
        if changes.keys() <= carried.keys() and not widened:
            break
        carried = changes | carried
    else:
        session.stop(unknown.reason)
    failures, session.control.path = session.control.failures[known_failures:], path
    del session.control.failures[known_failures:]
    while loop and any(state.solve(loop) for state in carried.values()):
        pass  # One value may need another's, as the best group needs the best score so far.
    escapes = [(simplify(guard, path), jump) for guard, jump in join.escapes]
    visited = loop
    if loop and escapes:
        try:
            visited = _until(loop, any_of(guard for guard, _ in escapes))
        except Unsupported as error:
            visited, unknown = None, session.unknown(error.what, error.todo)
    for failure in failures:
        _fail_outside(failure, visited or loop, unknown)
    for target, old in [*before.changes()] if loop else ():
        if loop and id(target) in loop.owned:
            loop.own(part for part in parts_of(target) if id(part) not in before.objects)
            _keep_change(target, old, visited) if visited else spoil(target, unknown)
    _finish(carried.values(), visited, before, unknown)
    for guard, jump in escapes:
        if visited:
            last = visited.over(visited.rows.filter(bind(visited, column_of(guard)).expr))
            flow.leave_if(
                holds_in_some_iteration(last, True), Jump(jump.target, _value_in(last, jump.value, before))
            )
        else:
            flow.leave_if(session.unknown_guard(unknown), Jump(jump.target, unknown))


def _until(loop: Loop, leaves: Guard) -> Loop:
    """The iterations up to the first that leaves the loop."""
    col = bind(loop, column_of(leaves))
    for part in walk(col.expr):
        if isinstance(part, Opaque):
            raise Unsupported(part.reason)
    return loop.over(loop.rows.filter(c.negated(reduced("any", earlier_rows(loop.rows), col)).expr))


def _value_in(iteration: Loop, value: Value, before: Snapshot) -> Value:
    """What `return` gives in a loop's only iteration."""
    if type(value) is tuple:
        return tuple(_value_in(iteration, part, before) for part in value)
    is_older = (
        id(value) in before.objects and id(value) not in iteration.owned and not isinstance(value, Choice)
    )
    if is_older or is_constant(value):
        return value
    try:
        return choice_of(
            option for option in options_of(only_item(Many(iteration, [value]))) if option[1] is not ABSENT
        )
    except Unsupported as error:
        return Foreign(current().reason(error.what, error.todo), aliases=[value])


def _keep_change(record: Value, old: Value, loop: Loop) -> None:
    """Makes the change of an item hold in the loop that made the item, of whose iterations this one may have few."""
    _, home = loop.owned[id(record)]
    for name, value in loop.values.items():
        if name not in home.values:
            home.values[name] = value if isinstance(value, Opaque) else home.rows.aligned(value, loop.rows)
    if not home.rows.is_within(loop.rows):
        is_visited = current().guard_of(add_parameter(home, Col(home.rows.aligned(TRUE, loop.rows), "bool")))
        heap.write(record, merge_contents(is_visited, heap.read(record), old))


def _finish(carried: Iterable[Carried], loop: Loop | None, before: Snapshot, unknown: Foreign) -> None:
    for state in carried:
        if loop is None:
            state.abandon(unknown)
            continue
        loop.own(part for part in parts_of(state.target) if id(part) not in before.objects)
        try:
            state.finish(loop)
        except Unsupported as error:
            state.abandon(current().unknown(error.what, error.todo))


def _fail_outside(failure: Failure, loop: Loop | None, unknown: Foreign) -> None:
    """The script fails if any iteration does."""
    session = current()
    if failure.guard is not False:
        guard = holds_in_some_iteration(loop, failure.guard) if loop else session.unknown_guard(unknown)
        session.control.failures.append(failure._replace(path=both(session.control.path, guard), guard=guard))
        session.control.path = both(session.control.path, negate(guard))
