"""Code that is not compiled. It spoils its result, and whatever it may change."""

from __future__ import annotations

import inspect
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Final

from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.compilation import Problem
from zkp_nb.stories.compiler.control_flow import flow, heap
from zkp_nb.stories.compiler.control_flow.loops import repeat
from zkp_nb.stories.compiler.control_flow.merging import is_scalar, note_change, spoil
from zkp_nb.stories.compiler.doubts import HELD_TABLE, unknown_unless_assumed
from zkp_nb.stories.compiler.objects.constant_tables import is_constant_table
from zkp_nb.stories.compiler.objects.held_tables import hold, tables_behind
from zkp_nb.stories.compiler.objects.values import (
    ABSENT,
    Choice,
    Foreign,
    Value,
    is_constant,
    is_script_function,
    parts_of,
    unknowns_in,
)
from zkp_nb.stories.compiler.session import current
from zkp_nb.util.reasons import Reason, as_reason

MUTATORS: Final = frozenset(
    {
        "add", "append", "appendleft", "clear", "difference_update", "discard", "drop_in_place", "extend", "fill",
        "insert", "insert_column", "intersection_update", "isetitem", "pop", "popitem", "popleft", "put", "remove",
        "replace_column", "resize", "reverse", "scatter", "setdefault", "sort", "subtract", "update",
        "__setitem__", "__delitem__", "__setattr__", "__iadd__",
    }
)  # fmt: skip
"""Methods of containers, arrays and frames that may change their object."""

CHANGE_ARGUMENTS: Final = ("copyto", "fill_diagonal", "place", "put", "putmask", "shuffle", "at")
"""The functions of numpy that write into an argument."""

_ADDS_ITEMS: Final = ("append", "appendleft", "extend", "put", "setdefault")
"""Methods of containers that no table of pandas has."""

_UNKNOWN_CALL_IN_LIBRARY: Final = 200
"""Its weight in operations. The attempt to compile a library that is full of such calls then ends soon."""

_READS: Final = re.compile(
    r"(get|str|iso|join|with_)\w*|read|now|utcnow|today|time|date|resolve|expanduser|format|split"
)
"""Calls on values of the environment that are really made, since their results may name files."""

_GIVES_SELECTION: Final = re.compile(
    r"eq|ne|[lg][te]|and|x?or|invert|logical_\w+|is(?!o)\w+|not(na|null)|between|duplicated|contains|(full)?match"
    r"|\w+swith|any|all|map|transform|fillna|where|to_numpy|to_?list|unique|(as)?array|flatnonzero"
)


def gives_selection(name: str, given: Sequence[Value] = ()) -> bool:
    """Whether an operation that is not compiled gives a mask or several labels. Only its name and arguments tell."""
    first = next(iter(given), None)
    if name == "apply":  # `apply("idxmax")` gives one label.
        return not isinstance(first, str)
    if name == "astype":  # Scalars of numpy have it too.
        return first is bool or (isinstance(first, str) and first.startswith("bool"))
    return bool(_GIVES_SELECTION.fullmatch(name))


def rebind(old: Value, new: Value) -> None:
    """Puts an object in every place that holds another, which cannot become it."""
    for target, contents in flow.snapshot().objects.values():
        if isinstance(target, tuple) and any(member is old for member in target):
            rebind(
                target, getattr(target, "_make", tuple)(new if member is old else member for member in target)
            )
        elif isinstance(contents, dict | list):
            for key, member in [*(contents.items() if isinstance(contents, dict) else enumerate(contents))]:
                if member is old:
                    heap.write(target, _with_item(heap.read(target), key, new))


def _with_item(contents: Value, key: Value, item: Value) -> Value:
    contents[key] = item
    return contents


def is_in_place(options: Mapping[str, Value]) -> bool:
    """Whether keyword arguments may ask a library to change a table in place."""
    flags = (options.get(name, False) for name in ("inplace", "in_place", "out"))
    return any(flag is not False and flag is not None for flag in flags)


def spoil_all(
    values: Iterable[Value], unknown: Unknown, *, with_frames: bool = True, with_held: bool = True
) -> None:
    """Makes objects unknown, with all that they hold or may be.

    Args:
        with_frames: also the column that a series is.
        with_held: also the tables of `held_tables`.
    """
    for part in [*parts_of([*values])][1:]:
        if isinstance(part, Foreign):
            aliases, part.aliases = part.aliases, ()
            if part.pickle:
                part.pickle = None
            spoil_all(aliases, unknown, with_frames=with_frames, with_held=with_held)
            tables = tables_behind(part) if with_held and not part.is_display else []
            if tables and (doubted := unknown_unless_assumed(HELD_TABLE, part)) is not None:
                spoil_all(tables, doubted, with_frames=with_frames)
        elif is_constant_table(part):
            rebind(part, unknown)
        elif not (is_scalar(part) or callable(part) or isinstance(part, Choice | Unknown)):
            before = heap.read(part)
            spoil(part, Foreign(current().reason(unknown.reason)))
            if isinstance(before, heap.StandInState):
                note_change(part, before)


def derive(
    operands: Sequence[Value],
    compute: Callable[..., Value] | None = None,
    *,
    name: str = "",
    is_part: bool = False,
    is_text: bool = False,
    parses_text: bool = False,
) -> Foreign:
    """The result of an operation with an unknown operand.

    Args:
        compute: the operation, if it has no side effects. It is run on values of the environment.
        is_part: the result may be, or hold, an object that an operand holds.
        is_text: the operation only formats its operands, which is taken not to raise.
        parses_text: it may turn a text back into data, as `json.loads` does.
    """
    unknowns = unknowns_in(operands)
    foreign = [unknown for unknown in unknowns if isinstance(unknown, Foreign)]
    aliases = [alias for unknown in foreign for alias in unknown.aliases]
    aliases += [part for part in parts_of(operands) if not isinstance(part, Unknown)][1:] if is_part else []
    parses_text &= current().script.mode.allows_unproven  # Only then can a plain run supply the data.
    displays = [
        unknown for unknown in foreign if unknown.is_display and not (parses_text and unknown.is_text)
    ]
    result = Foreign(
        current().joint_reason(unknowns),
        only_reads=all(unknown.only_reads for unknown in foreign)
        and not any(map(is_script_function, aliases)),
        is_display=is_text or bool(displays),
        aliases=[*{id(alias): alias for alias in aliases if not is_scalar(alias)}.values()]
        if is_part
        else (),
        name=name,
    )
    result.is_text = result.is_display and all(unknown.is_text for unknown in displays)
    real = [operand.real if isinstance(operand, Foreign) else operand for operand in operands]
    if compute and is_constant(real) and all(operand is not ABSENT for operand in real):
        with suppress(Exception):
            result.real = compute(*real)
    if result.is_display or result.real is not ABSENT:
        current().notes.fallible.add(current().location())
    else:
        flow.may_raise(result)
    return result


def call_unknown(function: Unknown, args: Sequence[Value], options: Mapping[str, Value]) -> Foreign:
    """Calls a function that is not compiled."""
    known = function if isinstance(function, Foreign) else Foreign(function.reason)
    given = [*args, *options.values()]
    if current().libraries.files:
        caller = next(current().frames(with_libraries=True), None)
        if caller and caller.f_code.co_filename in current().libraries.files:
            current().count_operation(_UNKNOWN_CALL_IN_LIBRARY)
    if not known.is_display or known.aliases:
        run_callbacks([*given, *known.aliases], known)
        if not known.only_reads or known.name in CHANGE_ARGUMENTS or is_in_place(options):
            # A function that is merely given `df.pay` is taken to leave `df` as it is.
            spoil_all(
                given, known if known.only_reads else _possibly_changed(known), with_frames=known.only_reads
            )
    if known.name in MUTATORS or is_in_place(options):
        spoil_all([known], known, with_held=known.name not in _ADDS_ITEMS)
    if known.name in (*_ADDS_ITEMS, "insert", "update", "__setitem__"):
        hold(None, known, given, may_be_frame=known.name not in _ADDS_ITEMS)
    if known.real is not ABSENT and _READS.fullmatch(known.name):
        return derive([known, *args], lambda real, *reals: real(*reals, **options))
    result = derive(
        [known, *unknowns_in(given)],
        is_part=known.name in ("get", "pop", "items", "values", "pipe"),
        parses_text=not known.is_display,
    )
    result.is_selection = gives_selection(known.name, given)
    # An estimator with `copy=False` changes what it is given later.
    result.only_reads &= options.get("copy") is not False
    return result


def _possibly_changed(function: Foreign) -> Foreign:
    """What the arguments of an unknown function become. The script may not use its result at all."""
    session = current()
    origin = session.causes[session.reason(function.reason)][0]
    cause = f"{origin.cause} It might change the table or list that it is given here."
    problem = Problem(
        session.location(),
        Reason(cause, subject=as_reason(origin.cause).subject),
        "If it only reads it, give it a `.copy()`. What it returns or draws itself still cannot be confirmed.",
        _public_cause=origin._public_cause,
    )
    if origin.code == "unsupported-member":
        problem = replace(problem, code=origin.code, subject=origin.subject)
    return Foreign(session.reason_for(problem))


def run_callbacks(values: Sequence[Value], unknown: Foreign) -> None:
    """Spoils what the script's functions change, since unknown code may call them any number of times."""
    for part in [*parts_of(values)]:
        if is_script_function(vars(type(part)).get("__func__") and part.__func__) or is_script_function(part):
            parameters = inspect.signature(part, follow_wrapped=False).parameters.values()
            args = [unknown for it in parameters if it.kind <= it.POSITIONAL_OR_KEYWORD]
            options = {it.name: unknown for it in parameters if it.kind == it.KEYWORD_ONLY}
            repeat(partial(part, *args, **options), unknown)
