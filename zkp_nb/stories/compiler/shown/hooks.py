"""The compiler's hooks, wrapped so that they also observe what the script shows."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import partial
from types import MethodType, SimpleNamespace
from typing import Final, NamedTuple

from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.symbolic import Symbolic
from zkp_nb.stories.compiler import hooks
from zkp_nb.stories.compiler.allowance import TooSlow, slow_statement
from zkp_nb.stories.compiler.charts.observing import (
    observe_assignment,
    observe_attribute,
    observe_comprehension,
    observe_item,
    observe_operation,
)
from zkp_nb.stories.compiler.charts.styling import note_derived
from zkp_nb.stories.compiler.control_flow import flow
from zkp_nb.stories.compiler.conventions.containers import joined
from zkp_nb.stories.compiler.conventions.cut_points import CUT
from zkp_nb.stories.compiler.conventions.statement_marks import MARKS
from zkp_nb.stories.compiler.libraries.modules import Module
from zkp_nb.stories.compiler.objects.values import (
    HOOKS,
    Bound,
    Foreign,
    Items,
    is_constant,
    is_instance,
    is_script_function,
)
from zkp_nb.stories.compiler.prepared.derivations import Step
from zkp_nb.stories.compiler.rewriting.rewrite_expressions import Pattern
from zkp_nb.stories.compiler.session import current
from zkp_nb.stories.compiler.shown.calls import METHODS, Member, display_value, note_text, observe_call
from zkp_nb.stories.compiler.shown.drafts import finish_statement, update_charts
from zkp_nb.stories.compiler.shown.log import LOG
from zkp_nb.stories.compiler.shown.pieces import (
    estimates_of,
    field_pieces,
    is_model,
    percent_pieces,
    pieces_of,
)
from zkp_nb.stories.compiler.shown.skipping import run_or_skip, skip_line
from zkp_nb.stories.compiler.shown.styles import Styled
from zkp_nb.stories.compiler.shown.tables import DEFAULTS

_WORK_OF_CALL: Final = 200


class _Statement:
    """What `marks` puts around a top-level statement."""

    def __init__(self, line: int) -> None:
        self.line = line


class _EarlierSettings(NamedTuple):
    """The display options before a call of `option_context`."""

    settings: dict[str, object]


class _SummaryTables(NamedTuple):
    """`summary.tables`, whose second item has the estimates."""

    summary: object


def observing_builtins() -> dict[str, object]:
    """The built-in names of a run whose shown results are outputs."""
    wrappers = {
        "attribute": _attribute,
        "augment": partial(_operate, hooks.augment),
        "call": _call,
        "compare": _compare,
        "comprehend": _comprehend,
        "format_field": _format_field,
        "item": _item,
        "join_strings": _join_strings,
        "operate": partial(_operate, hooks.operate),
        "set_attribute": _set_attribute,
        "set_item": _set_item,
        "within": _within,
    }
    return {
        HOOKS: SimpleNamespace(**{name: wrappers.get(name, getattr(hooks, name)) for name in hooks.__all__}),
        MARKS: SimpleNamespace(
            statement=lambda line: _Statement(line), display=_display, commit=_commit, not_run=skip_line
        ),
        CUT: _cut,
        "display": lambda *_, **__: None,  # Not the function that also stands for `help`.
    }


def _cut(value: object, site: int) -> object:
    cutter = current().cutter
    assert cutter
    return cutter.cut_expression(value, site)


def _commit(*variables: str) -> None:
    session = current()
    assert session.cutter
    line = next(session.frames()).f_lineno
    for variable in variables:
        session.cutter.commit(line, variable)


def _within(manager: object, body: Callable[[object], None]) -> None:
    log = LOG.get()
    if isinstance(manager, _Statement):
        _run_within_allowance(manager.line, body)
        return
    was_hidden = log.is_hidden
    log.is_hidden |= type(manager).__name__ == "redirect_stdout"
    try:
        hooks.within(manager, body)
    finally:
        log.is_hidden = was_hidden
        if isinstance(earlier := log.meaning_of(manager), _EarlierSettings):
            log.settings = earlier.settings


def _run_within_allowance(line: int, body: Callable[[object], None]) -> None:
    session = current()
    cell = session.location(line).cell
    if session.skipping.last_cell is not None and cell > session.skipping.last_cell:
        return
    earlier_failures = len(session.control.failures)
    try:
        session.allowance.run(partial(_run_statement, line, body))
    except TooSlow:
        session.skipping.is_too_slow = True
        session.skipping.unfinished_line = line
        session.stop(session.reason_for(slow_statement(session.location(line))))
    finally:
        if any(failure.is_explicit for failure in session.control.failures[earlier_failures:]):
            LOG.get().last_asserting_cell = cell


def _run_statement(line: int, body: Callable[[object], None]) -> None:
    session = current()
    log = LOG.get()
    text = session.code.texts[next(session.frames()).f_code.co_filename]
    if text.location(line).cell != log.statement.cell:
        log.canvas.end_cell(text.location(line).cell)
    log.statement = text.location(line)
    log.is_hidden = bool(text.cells) and text.cells[log.statement.cell - 1].lstrip().startswith("%%capture")
    # A path that exits finishes the statement too, or what it has shown would be lost.
    with flow.entered(flow.Join("finally", cleanup=finish_statement)):
        try:
            run_or_skip(text, line, body)
        except SystemExit as error:
            if not error.code:
                finish_statement()
            raise
    finish_statement()
    update_charts()


def _call(function: object, /, *args: object, **options: object) -> object:
    current().allowance.spend(_WORK_OF_CALL)
    # The call may use up a generator.
    given = [[*arg] if isinstance(arg, Items) and _is_method(function) else arg for arg in args]
    step = _step_of_call(function, given, options)
    run = partial(hooks.call, function, *args, **options)
    result = _trace(step, run, [function.owner if isinstance(function, Bound) else None, *args])
    if step and step.function is not None and step.is_on_aggregates:
        _note_unknown_call(step)
    if isinstance(result, Foreign) and result.name == "set_option":
        LOG.get().remember(result, _EarlierSettings({**LOG.get().settings}))
        for pattern, value in zip(args[::2], args[1::2], strict=False):
            _set_option(pattern, value)
    elif isinstance(function, Foreign) and function.name == "reset_option" and args:
        for name in _options_named(args[0]):
            LOG.get().settings.pop(name, None)
    else:
        with _observing(step):
            observe_call(function, given, options, result)
    return result


def _note_unknown_call(step: Step) -> None:
    session = current()
    if step.statement.cell in session.script.shown.drawn_cells:
        LOG.get().unknown_calls.append((step, len(session.control.failures)))


def _display(value: object) -> None:
    with _observing(_step_with([value])):
        display_value(value)


def _step_with(arguments: Sequence[object], function: object = None) -> Step | None:
    derivations = current().derivations
    return derivations.step_with(arguments, function) if derivations else None


def _step_of_call(function: object, args: Sequence[object], options: Mapping[str, object]) -> Step | None:
    """A function of the script has steps of its own. The axes of a chart bring none of their earlier figures."""
    if is_script_function(function.__func__ if isinstance(function, MethodType) else function):
        return None
    return _step_with([*args, *(value for name, value in options.items() if name != "ax")], function)


def _trace(step: Step | None, operation: Callable[[], object], targets: Sequence[object] = ()) -> object:
    derivations = current().derivations
    return derivations.trace(step, operation, targets) if derivations and step else operation()


@contextmanager
def _observing(step: Step | None) -> Iterator[None]:
    """Gives a step to the results that are shown inside it."""
    log = LOG.get()
    outer = log.step
    log.step = step if step and step.is_on_aggregates else None
    try:
        yield
    finally:
        log.step = outer


def _is_method(function: object) -> bool:
    return isinstance(LOG.get().meaning_of(function), Member)


def _options_named(pattern: object) -> list[str]:
    if not isinstance(pattern, str):
        return []
    return [
        name for name in DEFAULTS if pattern == "all" or re.search(pattern, f"display.{name}", re.IGNORECASE)
    ]


def _set_option(pattern: object, value: object) -> None:
    LOG.get().settings.update(dict.fromkeys(_options_named(pattern), value))


def _set_attribute(owner: object, name: str, value: object) -> None:
    if isinstance(owner, Foreign) and owner.name == "display":
        _set_option(name, value)
    observe_assignment(owner, name, value)
    step = _step_with([owner]) if isinstance(owner, Symbolic) else None
    _trace(step, partial(hooks.set_attribute, owner, name, value), [owner])


def _set_item(owner: object, key: object, value: object) -> None:
    observe_assignment(owner, key, value)
    step = _step_with([owner, value]) if isinstance(owner, Symbolic) else None
    _trace(step, partial(hooks.set_item, owner, key, value), [owner])


def _attribute(owner: object, name: str) -> object:
    log = LOG.get()
    step = _step_with([owner, name]) if isinstance(owner, Symbolic) else None
    value = _trace(step, partial(hooks.attribute, owner, name))
    meaning = log.meaning_of(owner)
    observe_attribute(owner, name, value)
    if isinstance(meaning, Styled):
        log.remember(value, Member(meaning, name))
    elif isinstance(meaning, list) and name == "tables":
        log.remember(value, _SummaryTables(owner))
    elif name == "style" and isinstance(owner, DataFrame) and isinstance(value, Foreign):
        log.remember(value, Styled(owner))
    elif (
        name == "summary" and is_model(owner) and hasattr(type(owner), "tstats")
    ):  # A property in linearmodels.
        note_text(value, partial(pieces_of, owner))
    elif name in METHODS and not is_instance(owner) and not isinstance(owner, Module):
        log.remember(value, Member(owner, name))
    return value


def _item(owner: object, key: object) -> object:
    # A mask or a list of labels only selects, so it gives the item no figures.
    step = _step_with([owner, key if is_constant(key) else None]) if isinstance(owner, Symbolic) else None
    value = _trace(step, partial(hooks.item, owner, key))
    observe_item(owner, key, value)
    tables = LOG.get().meaning_of(owner)
    if isinstance(tables, _SummaryTables) and isinstance(key, int) and key == 1:
        note_text(value, partial(estimates_of, tables.summary))
    return value


def _compare(names: Sequence[str], left: object, right: object, *others: Callable[[], object]) -> object:
    result = hooks.compare(names, left, right, *others)
    note_derived(result, [left, right, others])
    return result


def _comprehend(
    items: object, pattern: Pattern, element: Callable[..., object], *tests: Callable[..., object]
) -> object:
    entries = hooks.comprehend(items, pattern, element, *tests)
    if not tests:
        observe_comprehension(items, element, entries)
    return entries


def _format_field(value: object, conversion: int, spec: object) -> object:
    text = hooks.format_field(value, conversion, spec)
    note_text(text, partial(field_pieces, value, chr(conversion) if conversion >= 0 else "", spec))
    return text


def _join_strings(*parts: object) -> object:
    text = hooks.join_strings(*parts)
    note_text(text, lambda: joined(map(pieces_of, parts), []))
    return text


def _operate(hook: Callable[..., object], name: str, *operands: object) -> object:
    step = _step_with(operands) if any(isinstance(operand, Symbolic) for operand in operands) else None
    result = _trace(step, partial(hook, name, *operands), operands[:1])
    observe_operation(name, operands, result)
    if name == "mod" and isinstance(operands[0], str):
        note_text(result, partial(percent_pieces, operands[0], operands[1]))
    elif name == "add" and all(map(_is_text, operands)):
        note_text(result, lambda: joined(map(pieces_of, operands), []))
    return result


def _is_text(value: object) -> bool:
    is_string = isinstance(value, Scalar) and value.col.kind == "string"
    return is_string or isinstance(value, str) or isinstance(LOG.get().meaning_of(value), list)
