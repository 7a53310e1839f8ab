"""Lets a script take constants out of a public table that it reads with polars.

    fields = pl.read_csv("fields.csv")                      # a stand-in, with the real frame as its shadow
    texts = fields.filter(pl.col("kind") == "text")         # both are filtered, as no data take part
    names = texts["field"].to_list()                        # the shadow's list

Unlike in `constant_tables`, the script cannot get the real frame, since its expressions are stand-ins.
"""

from __future__ import annotations

import operator
import re
from collections.abc import Callable, Iterator
from contextlib import suppress
from types import SimpleNamespace
from typing import Final

from zkp_nb.frontends.polars.table import Table
from zkp_nb.stories.compiler.control_flow import heap
from zkp_nb.stories.compiler.control_flow.merging import is_scalar
from zkp_nb.stories.compiler.libraries.modules import Module
from zkp_nb.stories.compiler.libraries.unknown_code import MUTATORS, is_in_place
from zkp_nb.stories.compiler.objects.values import ABSENT, Foreign, Items, Value, is_stand_in, parts_of
from zkp_nb.stories.compiler.session import current
from zkp_nb.util.lazy_polars import pl

_IMPURE: Final = re.compile(
    r"(write|sink|read|scan|set|show)\w*|sample|shuffle|plot|style|glimpse|serialize|sql|[A-Z_].*"
)
_CHANGES: Final = MUTATORS - {"sort", "reverse", "remove", "update", "clear", "add"}
_ITERATING_HOOKS: Final = ("comprehend", "entries_of", "for_loop")
_ITERATING_BUILTINS: Final = (zip, list, tuple, set, sorted, enumerate, len)
_REAL_OPERATIONS: Final[dict[str, Callable[..., Value]]] = {
    "attribute": getattr,
    "call": operator.call,
    "item": operator.getitem,
    "operate": lambda name, *operands: getattr(operator, f"__{name}__")(*operands),
    "compare": lambda names, left, right: getattr(operator, names[0])(left, right),
}
_CHANGING_HOOKS: Final = ("set_item", "set_attribute", "delete_item")


def with_shadows(hooks: object) -> SimpleNamespace:
    """The same hooks, which also compute with shadows."""
    names = (*_REAL_OPERATIONS, *_ITERATING_HOOKS, *_CHANGING_HOOKS)
    return SimpleNamespace(**vars(hooks) | {name: _shadowing(name, getattr(hooks, name)) for name in names})


def _shadowing(name: str, hook: Callable[..., Value]) -> Callable[..., Value]:
    def run(*args: Value, **options: Value) -> Value:
        shadows = current().links.shadows
        if not shadows:
            return hook(*args, **options)
        if name in _ITERATING_HOOKS or (name == "call" and any(args[0] is it for it in _ITERATING_BUILTINS)):
            return hook(*map(_as_list, args), **options)
        if any(id(part) in shadows for part in parts_of(_changed_by(name, args, options))):
            shadows.clear()  # A method that was looked up earlier would see the change too.
        real = _real_result(name, args, options)
        if _is_plain(real):
            return real
        result = hook(*args, **options)
        if real is not ABSENT and (is_stand_in(result) or callable(result)):
            if id(result) in shadows and isinstance(
                result, Table
            ):  # `lazy` and `collect` give the same stand-in.
                result = heap.read(result).copy()
            shadows[id(result)] = result, real
        return result

    return run


def _changed_by(hook: str, args: tuple[Value, ...], options: dict[str, Value]) -> Value:
    """What an operation may change in place."""
    if hook in _CHANGING_HOOKS or (hook == "attribute" and args[1] in _CHANGES):
        return args[0] if is_stand_in(args[0]) else None
    is_unknown_call = hook == "call" and isinstance(args[0], Foreign) and not args[0].only_reads
    return [args, options] if is_unknown_call or is_in_place(options) else None


def _real_result(hook: str, args: tuple[Value, ...], options: dict[str, Value]) -> Value:
    operands = args[1:] if hook in ("operate", "compare") else args[:1]
    if hook == "attribute" and _IMPURE.fullmatch(args[1]):
        return ABSENT
    if any(id(operand) in current().links.shadows or _is_polars_module(operand) for operand in operands):
        with suppress(Exception):  # The stand-ins report what is wrong.
            real = _REAL_OPERATIONS[hook](*_real(args), **_real(options))
            return Items(real) if isinstance(real, Iterator) else real
    return ABSENT


def _is_polars_module(value: Value) -> bool:
    return isinstance(value, Module) and value.dotted_name == "polars"


def _real(value: Value) -> Value:
    """Raises `KeyError` for a value that may depend on the data."""
    if _is_polars_module(value):
        return pl
    if type(value) in (list, tuple):
        return type(value)(map(_real, value))
    if type(value) is dict:
        return {_real(key): _real(item) for key, item in value.items()}
    if _is_plain(value) or type(value).__module__.startswith("polars.datatypes"):
        return value
    return current().links.shadows[id(value)][1]


def _is_plain(value: Value) -> bool:
    return all(
        isinstance(part, list | tuple | dict | slice) or (is_scalar(part) and not is_stand_in(part))
        for part in parts_of(value)
    )


def _as_list(value: Value) -> Value:
    _, real = current().links.shadows.get(id(value), (None, None))
    return real.to_list() if isinstance(real, pl.Series) else value
