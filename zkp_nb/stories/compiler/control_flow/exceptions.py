"""`raise`, `assert`, `try` and `with`."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import nullcontext, suppress
from functools import partial

from zkp_nb.frontends.python import branches
from zkp_nb.frontends.symbolic import Symbolic, Unknown
from zkp_nb.stories.compiler.control_flow import flow
from zkp_nb.stories.compiler.control_flow.flow import Join
from zkp_nb.stories.compiler.control_flow.guards import negate
from zkp_nb.stories.compiler.control_flow.truth import is_in_row_function, truth_of
from zkp_nb.stories.compiler.objects.values import Choice, Thunk, Value, is_instance, parts_of
from zkp_nb.stories.compiler.session import current


def explicit(error: BaseException) -> BaseException:
    """Marks an exception that the script raises on purpose."""
    vars(error)["is_explicit"] = True
    return error


def assert_true(test: Value) -> None:
    """`assert`."""
    flow.leave_if(negate(truth_of(test)), explicit(AssertionError()))


def throw(error: Value) -> None:
    """`raise`; without an error, that which is being handled."""
    error = current().control.handled[-1] if error is None and current().control.handled else error
    if isinstance(error, Choice):
        flow.for_option(error, throw)
    if isinstance(error, Unknown):
        flow.may_raise(error)
        error = Exception
    raise explicit(error() if isinstance(error, type) else error or RuntimeError())


def exit_script(code: Value = None) -> None:
    """`sys.exit`."""
    if isinstance(code, Symbolic):
        flow.leave_if(truth_of(code), explicit(SystemExit(1)))
        code = 0
    throw(SystemExit(code))


def attempt(body: Thunk, otherwise: Thunk, *clauses: tuple[Thunk, Callable[[Value], object]]) -> None:
    """`try`, with its `else`, and the types and the block of each `except`."""
    after, finished = Join("branch", [body]), Join("branch")
    handlers = [Join("handler", catches=_caught_types(types)) for types, _ in clauses]
    with flow.entered(after):
        with flow.entered(finished, *reversed(handlers)):
            flow.run_path(finished, partial(_run_body, body))
        flow.run_path(after, lambda: flow.resume(finished) or otherwise())
        for handler, (_, block) in zip(handlers, clauses, strict=True):
            flow.run_path(after, partial(_handle, handler, block))
    flow.resume(after)


def _caught_types(types: Thunk) -> tuple[type, ...]:
    try:
        given = types()
    except NameError:  # Python looks the name up only after an exception.
        return ()
    return (
        (BaseException,)
        if given is None
        else tuple(part for part in parts_of(given) if isinstance(part, type))
    )


def _run_body(body: Thunk) -> None:
    if not (is_in_row_function() and flow.handler_of(ValueError)):
        body()
    elif branches.fails(body):
        raise ValueError


def _handle(handler: Join, block: Callable[[Value], object]) -> None:
    handled = current().control.handled
    handled.append(flow.resume(handler))
    try:
        block(handled[-1])
    finally:
        handled.pop()


def with_cleanup(body: Thunk, cleanup: Thunk) -> None:
    """`try` with `finally`."""
    with flow.entered(after := Join("branch", [body]), Join("finally", [cleanup], cleanup=cleanup)):
        flow.run_path(after, body)
    flow.resume(after)


def context_manager(manager: Value) -> Value:
    """A value that Python's own `with` takes."""
    return nullcontext(manager) if isinstance(manager, Symbolic) else manager


def within(manager: Value, body: Callable[[Value], None]) -> None:
    """`with`."""
    if isinstance(manager, Choice):
        flow.for_option(manager, lambda option: within(option, body), body)
    elif isinstance(manager, Symbolic):
        body(manager)
    elif isinstance(manager, suppress):
        attempt(partial(body, None), lambda: None, (lambda: vars(manager)["_exceptions"], lambda _: None))
    else:
        with_cleanup(partial(body, manager.__enter__()), partial(_Exit(), manager))


class _Exit:
    """Leaves a context manager, once for each path."""

    def __init__(self) -> None:
        self._had_effects = False

    def __call__(self, manager: Value) -> None:
        if self._had_effects and not is_instance(manager):  # A generator cannot run its end twice.
            current().stop(
                "The data decide where this `with` block is left, and its end changes variables.",
                "Use `try` with `finally`.",
            )
        before = flow.snapshot()
        if manager.__exit__(None, None, None) is True and flow.handler_of(Exception):
            current().stop("This context manager swallows exceptions.", "Use `try` with `except`.")
        self._had_effects = any(before.changes())
