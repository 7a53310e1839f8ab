"""Operators, comparisons and f-strings."""

from __future__ import annotations

import operator
from collections.abc import Sequence
from functools import partial, reduce
from typing import Final

import numpy as np
import pandas as pd

from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.pandas.values import Values
from zkp_nb.frontends.python.evaluator import operated
from zkp_nb.frontends.regression.term_rows import has_term
from zkp_nb.frontends.symbolic import Symbolic, Unknown
from zkp_nb.stories.compiler.control_flow import flow, heap
from zkp_nb.stories.compiler.control_flow.control import logic, logical_not
from zkp_nb.stories.compiler.control_flow.iteration import require_fresh
from zkp_nb.stories.compiler.control_flow.merging import is_scalar
from zkp_nb.stories.compiler.control_flow.truth import decide_all, flag_of, truth_of
from zkp_nb.stories.compiler.file_access.files import TableText
from zkp_nb.stories.compiler.libraries.library_calls import in_library, settle
from zkp_nb.stories.compiler.libraries.unknown_code import derive, gives_selection, rebind, spoil_all
from zkp_nb.stories.compiler.objects import dictionaries, polars_values
from zkp_nb.stories.compiler.objects.categories import unknown_probe
from zkp_nb.stories.compiler.objects.constant_tables import is_constant_table
from zkp_nb.stories.compiler.objects.containers import add_pairs, collect, entries_of, pairs_of
from zkp_nb.stories.compiler.objects.held_tables import hold, is_container
from zkp_nb.stories.compiler.objects.values import (
    Choice,
    Foreign,
    Thunk,
    Value,
    is_constant,
    is_open,
    options_of,
    parts_of,
    special_method,
    unknowns_in,
)
from zkp_nb.stories.compiler.session import current

_COMPARISONS: Final = ("eq", "ne", "lt", "le", "gt", "ge")


def operate(name: str, *operands: Value) -> Value:
    """An operator, by the name of its special method."""
    if name == "invert" or any(
        isinstance(operand, Table) or polars_values.is_polars(operand) for operand in operands
    ):
        operands = tuple(map(as_single_scalar, operands))
    return flow.distribute(partial(_operate, name), *operands)


def as_single_scalar(value: Value) -> Value:
    """A choice among scalars as one; any other value unchanged."""
    is_cell = isinstance(value, Choice) and all(is_scalar(option) for _, option in value.options)
    return settle(value) if is_cell else value


def _operate(name: str, *operands: Value) -> Value:
    function, left, right = getattr(operator, f"__{name}__"), operands[0], operands[-1]
    if name == "add" and isinstance(left, TableText) and isinstance(right, str) and right == "\n":
        return left.with_newline()
    if any(isinstance(operand, Unknown) for operand in operands):
        result = derive(
            operands, function, is_part=isinstance(left, list | dict) or isinstance(right, list | dict)
        )
        result.is_selection = gives_selection(name)
        return result
    if name in _COMPARISONS and (unknown := unknown_probe(name, operands, ())) is not None:
        return unknown
    if special_method(left, f"__{name}__") or special_method(right, f"__r{name}__") or is_constant(operands):
        return function(*operands)
    if name not in ("eq", "ne") and any(
        side is None and isinstance(other, Scalar) for side, other in ((left, right), (right, left))
    ):
        raise TypeError("unsupported operand type: 'NoneType'")
    kinds = [operand.container if isinstance(operand, Values) else type(operand) for operand in operands]
    if (
        name == "add"
        and kinds in ([list, list], [tuple, tuple])
        and not all(isinstance(side, Values) for side in operands)
    ):
        return (list if kinds[0] is list else tuple)([*entries_of(left), *entries_of(right)])
    if name == "or" and kinds == [dict, dict]:
        return collect("dict", [*pairs_of(left), *pairs_of(right)])
    if (
        name == "mul"
        and {*kinds} in ({list, int}, {tuple, int})
        and not any(isinstance(side, Values) for side in operands)
    ):
        return function(*operands)
    if name in ("eq", "ne") and kinds[0] is kinds[1] and isinstance(right, list | dict) and not right:
        return logical_not(left) if name == "eq" else flag_of(truth_of(left))
    if unknowns_in(operands):
        return derive(operands)
    label, is_text = f"The operator `{name}`", isinstance(left, str)
    fields = right.values() if isinstance(right, dict) else right if isinstance(right, tuple) else [right]
    if is_text and name == "mod" and not all(map(has_text, fields)):
        return unknown_text()
    if is_text or any(isinstance(operand, Symbolic) for operand in operands):
        return in_library(
            label, lambda: operated(name, *map(settle, operands)), given=operands, is_text=is_text
        )
    if any(is_open(part) or isinstance(part, Choice) for part in parts_of(operands)):
        return current().unknown(
            f"{label} is not supported for lists from the data.", "Make a Series of them."
        )
    return in_library(label, partial(decide_all, partial(function, *operands)))


def augment(name: str, left: Value, right: Value) -> Value:
    """An operator such as `+=`, which changes a mutable object in place."""
    if isinstance(left, Choice):
        return flow.for_option(left, lambda option: augment(name, option, right), right)
    if special_method(left, f"__i{name}__") or is_constant([left, right]):
        if is_constant_table(left):
            require_fresh(left)
        return getattr(operator, f"__i{name}__")(left, right)
    if isinstance(left, list) and name == "add":
        left.extend(entries_of(right))
        return left
    if isinstance(left, dict) and name == "or":
        add_pairs(left, pairs_of(right))
        return left
    result = operate(name, left, right)
    if isinstance(left, Foreign):
        adds_items = isinstance(right, list | tuple | dict)
        spoil_all([left], left, with_held=not (adds_items and is_container(left)))
        if adds_items:
            hold(result, left, right)
    elif isinstance(left, Values) and left.dimensions and isinstance(result, Symbolic):
        in_library(f"The operator `{name}`", partial(_change_in_place, left, result), left)
        return left
    elif isinstance(left, list | set | dict | np.ndarray | pd.Series | pd.DataFrame | Table):
        rebind(left, result)
    return result


def _change_in_place(table: Values, result: Symbolic) -> None:
    if isinstance(table, Table) and isinstance(result, Table) and not table.container:
        result = table.brought(result)  # pandas keeps the rows and the labels of the left side.
        result = result.called(table.name) if table.ndim == 1 else result[[*table.columns]]
    heap.write(table, heap.read(result))


def compare(names: Sequence[str], left: Value, right: Value, *others: Thunk) -> Value:
    """A chain of comparisons."""
    if others:
        first = partial(compare, names[:1], left, right)
        return logic(False, first, lambda: compare(names[1:], right, others[0](), *others[1:]))
    (name,) = names
    current().files.note_test(left, right)
    if name in _COMPARISONS:
        return operate(name, left, right)
    result = flow.distribute(_is_same if name.startswith("is") else _is_in, left, right)
    if "not" not in name:
        return result
    return (
        ~result
        if isinstance(result, Scalar)
        else result
        if isinstance(result, Unknown)
        else logical_not(result)
    )


def _is_same(left: Value, right: Value) -> Value:
    if isinstance(left, Unknown) or isinstance(right, Unknown):
        return derive([left, right])
    left, right = (left, right) if isinstance(left, Symbolic) else (right, left)
    if left is right or not isinstance(left, Symbolic):
        return left is right
    if isinstance(right, Symbolic) and current().links.aliases:
        return current().unknown("The data may decide whether these are one object.", "Compare their values.")
    if isinstance(left, Scalar) or type(left).__name__ in ("Match", "TypeOf"):
        return in_library("`is`", partial(left.as_argument_of, "is", right))
    return False


def _is_in(item: Value, container: Value) -> Value:
    if unknowns_in(item) or isinstance(container, Unknown):
        return derive([item, container])
    if (unknown := unknown_probe("in", container, item)) is not None:
        return unknown
    if method := special_method(container, "__contains__"):
        return flag_of(truth_of(method(item)))
    container = polars_values.as_iterable(container)
    if is_constant([item, container]):
        return item in container
    if isinstance(container, pd.Series):
        container = container.index
    if isinstance(item, Symbolic) and (isinstance(container, Symbolic) or is_constant(container)):
        return in_library("`in`", partial(item.as_argument_of, "in", container))
    if isinstance(container, dict):
        return in_library("`in`", lambda: flag_of(dictionaries.has_key(container, item)))
    if isinstance(container, Symbolic) and hasattr(type(container), "__contains__"):
        return in_library("`in`", partial(decide_all, partial(container.__contains__, item)))
    if isinstance(container, Table) and not container.by_position:
        container = container.index
    if isinstance(container, Table) and has_term(container, item):
        return True
    return current().code.substitutes["list_contains"](container, item)


def format_field(value: Value, conversion: int, spec: Value) -> Value:
    """A field of an f-string."""
    return flow.distribute(partial(_format, "" if conversion < 0 else chr(conversion)), value, spec)


def _format(conversion: str, value: Value, spec: Value) -> Value:
    template = f"{{0!{conversion}:{{1}}}}" if conversion else "{0:{1}}"
    if isinstance(value, BaseException) and not vars(value).get("is_explicit"):
        value = current().unknown(
            "The message of an error depends on the library.", "Write a text of your own."
        )
    if unknowns_in([value, spec]):
        return derive([value, spec], template.format, is_text=True)
    if is_constant([value, spec]):
        return template.format(value, spec)
    if conversion in ("", "s") and (method := special_method(value, "__str__")):
        return format_field(method(), -1, spec)
    if (
        isinstance(value, Scalar)
        and isinstance(spec, str)
        and (not conversion or (conversion, spec) == ("s", ""))
    ):
        return in_library("This format", partial(value.as_argument_of, "format", spec), is_text=True)
    return unknown_text()


def has_text(value: Value) -> bool:
    """Whether a stand-in can format it."""
    return is_constant(value) or all(is_scalar(option) for _, option in options_of(value))


def unknown_text() -> Foreign:
    """What formatting any other value gives."""
    unknown = current().unknown("The text of a table or list cannot be computed.", "Format single values.")
    return derive([unknown], is_text=True)


def join_strings(*parts: Value) -> Value:
    """An f-string."""
    if any(isinstance(option, Unknown) for part in parts for _, option in options_of(part)):
        return derive(parts, lambda *texts: "".join(texts), is_text=True)
    if any(isinstance(part, Scalar) for part in parts):
        parts = tuple(map(as_single_scalar, parts))
    return reduce(partial(operate, "add"), parts) if parts else ""
