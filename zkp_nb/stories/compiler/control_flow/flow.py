"""Control flow that depends on the data: runs each side of a branch, and merges the paths where they meet.

A path that leaves a branch by `return`, `break`, `continue` or an exception is *parked* at its target with a snapshot
of the state, and the other paths go on without it.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from typing import Final, Literal, NamedTuple, NoReturn, TypeAlias

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.compilation import Problem
from zkp_nb.stories.compiler.control_flow.guards import (
    Guard,
    any_of,
    both,
    negate,
    simplify,
    tests_in,
    without_failures,
)
from zkp_nb.stories.compiler.control_flow.heap import Snapshot
from zkp_nb.stories.compiler.control_flow.merging import choice_of, merge, merge_states
from zkp_nb.stories.compiler.objects.twins import spoil_twins
from zkp_nb.stories.compiler.objects.values import ABSENT, Choice, Loop, Thunk, Value
from zkp_nb.stories.compiler.session import Stop, current
from zkp_nb.stories.compiler.state import Failure

Kind: TypeAlias = Literal[
    "script", "function", "loop", "iteration", "branch", "handler", "finally", "data loop", "callback"
]

_PLAIN_TYPES: Final = re.compile(r"\b(NoneType|str|int|float|bool|list|tuple|dict|Namespace)\b")
_OWN_TYPES: Final = re.compile(
    r"\b(Bound|Choice|Constructor|Foreign|Gap|Items|Many|Module|Row|Scalar|function)\b"
)


class Parked(NamedTuple):
    """A path that waits for others."""

    path: Guard
    state: Snapshot
    value: Value


@dataclass(eq=False)
class Join:
    """A place where paths meet.

    Attributes:
        kind: the body of a `data loop` or `callback` stands for many runs, so no path can be parked beyond it.
        roots: lead to the state that the code inside can change.
        catches: the exceptions of a handler.
        escapes: the jumps that leave a data loop, with their paths.
    """

    kind: Kind
    roots: Sequence[Value] = ()
    catches: Value = ()
    cleanup: Thunk | None = None
    loop: Loop | None = None
    parked: list[Parked] = field(default_factory=list)
    escapes: list[tuple[Guard, Jump]] = field(default_factory=list)

    @property
    def is_barrier(self) -> bool:
        """Whether its body stands for many runs."""
        return self.kind in ("data loop", "callback")


class Jump(BaseException):
    """A `return`, `break` or `continue`."""

    def __init__(self, target: Join, value: Value = None) -> None:
        self.target, self.value = target, value


class Ended(BaseException):
    """Every path that got here has been parked, or has failed."""


def snapshot(*roots: Value) -> Snapshot:
    """The script's state, with all objects that an earlier snapshot still in use has."""
    session = current()
    objects = [*roots, session.disk.written, session.shown, *map(vars, session.code.modules.values())]
    for join in session.control.stack:
        objects += join.roots
        objects += join.parked[-1].state.targets if join.parked else ()
    state = Snapshot(objects)
    session.allowance.spend(state.work)
    return state


@contextmanager
def entered(*joins: Join) -> Iterator[None]:
    """Makes them targets of jumps."""
    stack = current().control.stack
    depth = len(stack)
    stack += joins
    try:
        yield
    finally:
        del stack[depth:]


def fork(sides: Sequence[tuple[Guard, Thunk]], *roots: Value) -> Value:
    """Runs the sides that the current path allows, and merges their values and effects."""
    session = current()
    paths = [
        (path, side) for guard, side in sides if (path := both(session.control.path, guard)) is not False
    ]
    if len(paths) == 1:
        return paths[0][1]()
    before = snapshot(*roots, *(side for _, side in sides))
    with entered(join := Join("branch", before.targets)):
        for session.control.path, side in paths:
            before.restore()
            run_path(join, side)
    return resume(join)


def for_option(choice: Choice, operation: Callable[[Value], Value], *roots: Value) -> Value:
    """Runs an operation on each value that a choice may be."""
    return fork([(guard, partial(operation, option)) for guard, option in choice.options], choice, *roots)


def distribute(operation: Callable[..., Value], *operands: Value) -> Value:
    """Runs an operation on operands that are no choices."""
    place = next((place for place, operand in enumerate(operands) if isinstance(operand, Choice)), None)
    if place is None:
        return operation(*operands)
    before, after = operands[:place], operands[place + 1 :]
    return for_option(
        operands[place], lambda option: distribute(operation, *before, option, *after), operands
    )


def run_path(join: Join, body: Thunk) -> None:
    """Runs code, and parks its path wherever that leads."""
    try:
        value = body()
    except (Jump, Ended, Exception, SystemExit) as signal:  # noqa: BLE001 - the script's own exceptions
        _divert(signal)
    else:
        park(join, value)


def region(join: Join, body: Thunk) -> Value:
    """Runs code at whose end paths meet. Without a branch on the data, exceptions pass as in Python."""
    with entered(join):
        try:
            value = body()
        except (Jump, Ended, Exception, SystemExit) as signal:
            if isinstance(signal, Jump) and signal.target is join:
                value = signal.value
            elif join.parked:
                _divert(signal)
                return resume(join)
            else:
                raise
        if not join.parked:
            return value
        park(join, value)
    return resume(join)


def jump(kind: Kind, value: Value = None) -> NoReturn:
    """Leaves the innermost function, loop or iteration."""
    raise Jump(next(join for join in reversed(current().control.stack) if join.kind == kind), value)


def park(target: Join, value: Value) -> None:
    """Ends the current path at a join, after the `finally` clauses on the way."""
    session = current()
    stack = session.control.stack
    try:
        for depth in range(len(stack) - 1, stack.index(target), -1):
            if stack[depth].is_barrier:
                stack[depth].escapes.append((session.control.path, Jump(target, value)))
                target, value = stack[depth], None
                break
            if cleanup := stack[depth].cleanup:
                session.control.stack = stack[:depth]
                try:
                    cleanup()
                except (Jump, Ended, Exception, SystemExit) as signal:  # noqa: BLE001 - as in `run_path`
                    _divert(signal)
                    return
    finally:
        session.control.stack = stack
    target.parked.append(Parked(session.control.path, snapshot(value), value))


def resume(join: Join) -> Value:
    """Goes on with all paths that were parked at a join, and returns their merged value."""
    if not join.parked:
        raise Ended
    path, state, value = join.parked.pop()
    state.restore()
    while join.parked:
        other = join.parked.pop()
        path = any_of([path, other.path])
        condition = simplify(other.path, path)
        merge_states(condition, other.state, state)
        value = merge(condition, other.value, value)
        if join.parked:
            state = Snapshot([value, *state.targets, *other.state.targets])
    current().control.path = path
    return value


def _divert(signal: BaseException) -> None:
    session = current()
    if isinstance(signal, Jump):
        park(signal.target, signal.value)
    elif isinstance(signal, Unsupported | RecursionError):
        # These are the compiler's own, so no handler of the script may see them.
        cause = (
            signal.what
            if isinstance(signal, Unsupported)
            else "The depth of a recursion depends on the data."
        )
        rewrite = "Use operations on whole columns."
        session.problems += session.causes.get(cause) or [
            Problem(session.location_of(signal), cause, rewrite)
        ]
        raise Stop from signal
    elif isinstance(signal, Ended):
        return
    elif _is_artifact(signal):
        session.problems.append(
            Problem(session.location_of(signal), f"This form is not supported ({signal}).")
        )
        raise Stop from signal
    elif handler := handler_of(type(signal)):
        park(handler, signal)
    elif isinstance(signal, SystemExit) and signal.code in (None, 0):
        park(session.control.stack[0], None)
    else:
        _fail(signal)


def _is_artifact(error: BaseException) -> bool:
    """Whether Python may have raised only because a value is a stand-in. The script would not take that path."""
    if not isinstance(error, TypeError | AttributeError) or vars(error).get("is_explicit") or not error.args:
        return False
    return not _PLAIN_TYPES.search(str(error)) or bool(_OWN_TYPES.search(str(error)))


def _fail(error: BaseException) -> None:
    session = current()
    guard, location = without_failures(current_guard()), session.location_of(error)
    if guard is True and not any(join.is_barrier for join in session.control.stack):
        name = type(error).__name__
        failure = f"The script fails here on any data, with {name}"
        rewrite = "Check that it runs in plain Python."
        session.problems.append(
            Problem(location, f"{failure}: {error}.", rewrite, "script-fails", name, f"{failure}.")
        )
        raise Stop from error
    # Unknown code is taken to leave no variable unbound and no list empty, as it is taken not to raise.
    is_accident = not vars(error).get("is_explicit") and any(test.is_unknown for test in tests_in(guard))
    if is_accident:
        session.notes.fallible.add(location)
    is_explicit = bool(vars(error).get("is_explicit"))
    session.control.failures.append(
        Failure(session.control.path, location, False if is_accident else guard, is_explicit)
    )


def current_guard() -> Guard:
    """The current path, on data that meet the conditions so far."""
    session = current()
    return simplify(
        session.control.path, negate(any_of(failure.path for failure in session.control.failures))
    )


def handlers() -> Iterator[Join]:
    """The `except` clauses that an exception can reach, in the order in which they are tried."""
    for join in reversed(current().control.stack):
        if join.is_barrier:
            return
        if join.kind == "handler":
            yield join


def handler_of(error: type[BaseException]) -> Join | None:
    """The clause that catches an exception."""
    return next((join for join in handlers() if issubclass(error, join.catches)), None)


def leave_if(guard: Guard, signal: BaseException) -> None:
    """Raises an exception, or jumps, on the paths on which a guard holds."""

    def leave() -> NoReturn:
        raise signal

    fork([(guard, leave), (negate(guard), lambda: None)])


def assume(guard: Guard, *, is_restriction: bool = False) -> None:
    """Makes a guard a condition of the method, whatever the script catches."""
    session = current()
    if (violated := both(session.control.path, negate(guard))) is not False:
        condition = without_failures(both(current_guard(), negate(guard)))
        failure = Failure(violated, session.location(), condition, is_restriction=is_restriction)
        session.control.failures.append(failure)
        session.control.path = both(session.control.path, guard)
        if session.control.path is False:
            raise Ended


def may_raise(unknown: Unknown) -> None:
    """Notes that code which is not compiled has run, so that any `except` clause around it may run too."""
    session = current()
    session.notes.fallible.add(session.location())
    for handler in [*handlers()]:
        raises = session.unknown_guard(unknown, is_failure=True)
        if any(join.cleanup for join in session.control.stack[session.control.stack.index(handler) :]):
            leave_if(raises, Jump(handler, unknown))
        else:  # No code runs on the way, so no state needs to be restored.
            handler.parked.append(Parked(both(session.control.path, raises), snapshot(unknown), unknown))
            session.control.path = both(session.control.path, negate(raises))
        if issubclass(Exception, handler.catches):
            break


def present(value: Value, error: Callable[[], Exception]) -> Value:
    """The options of a choice that the current path allows. It raises on the paths where there is no value."""
    spoil_twins()  # Each read of a variable comes here, so no change can be read before this has seen it.
    if not isinstance(value, Choice):
        return value
    leave_if(any_of(guard for guard, option in value.options if option is ABSENT), error())
    options = [option for option in value.options if both(current().control.path, option[0]) is not False]
    return value if len(options) == len(value.options) else choice_of(options)
