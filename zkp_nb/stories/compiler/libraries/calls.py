"""Decides how a call runs: as the script's own code, in a stand-in, as a substitute, natively or not at all."""

from __future__ import annotations

import operator
import re
from collections import deque
from collections.abc import Callable, Iterator, Mapping, Sequence
from enum import EnumType
from functools import partial
from inspect import isbuiltin
from io import IOBase
from types import GeneratorType, MethodDescriptorType
from typing import Final

import numpy as np
import pandas as pd

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.equivalents.calls import run as run_equivalent
from zkp_nb.frontends.equivalents.moments import f_oneway_of_groups
from zkp_nb.frontends.equivalents.registry import equivalent_of
from zkp_nb.frontends.pandas.construction import data_frame
from zkp_nb.frontends.pandas.scalars import Parts, Row, Scalar
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.python.evaluator import OPERATORS
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.control_flow import flow, heap
from zkp_nb.stories.compiler.control_flow.applying import apply_function
from zkp_nb.stories.compiler.control_flow.functions import HAS_EFFECTS, with_few_paths
from zkp_nb.stories.compiler.control_flow.iteration import require_fresh
from zkp_nb.stories.compiler.control_flow.merging import without_none
from zkp_nb.stories.compiler.file_access.readers import concatenate_listing
from zkp_nb.stories.compiler.libraries import builtin_calls
from zkp_nb.stories.compiler.libraries.constant_calls import computed_call
from zkp_nb.stories.compiler.libraries.environment import from_environment
from zkp_nb.stories.compiler.libraries.library_calls import call_stand_in, in_library, settle
from zkp_nb.stories.compiler.libraries.modules import Module
from zkp_nb.stories.compiler.libraries.unknown_code import (
    MUTATORS,
    call_unknown,
    derive,
    is_in_place,
    rebind,
    spoil_all,
)
from zkp_nb.stories.compiler.objects import access, polars_values
from zkp_nb.stories.compiler.objects.categories import has_placeholder, unknown_probe
from zkp_nb.stories.compiler.objects.constant_tables import (
    constant_stand_in,
    has_constant_table,
    is_constant_table,
)
from zkp_nb.stories.compiler.objects.containers import call_method, collect, entries_of, pairs_of, unzipped
from zkp_nb.stories.compiler.objects.held_tables import hold
from zkp_nb.stories.compiler.objects.operators import has_text, operate, unknown_text
from zkp_nb.stories.compiler.objects.values import (
    ABSENT,
    HOOKS,
    SCRIPT_CLASS,
    Bound,
    Choice,
    Foreign,
    Items,
    Value,
    defining_module,
    has_repeats,
    is_constant,
    is_open,
    is_script_function,
    is_stand_in,
    parts_of,
    special_method,
    unknowns_in,
)
from zkp_nb.stories.compiler.session import current
from zkp_nb.util.reason_kinds import unsupported_name

_HOLDERS: Final = frozenset(
    """builtins_slice builtins_super dataclasses_field dataclasses_fields dataclasses_is_dataclass dataclasses_replace
    functools_partial functools_wraps types_simplenamespace argparse_namespace typing_cast contextlib_nullcontext
    builtins_delattr""".split()  # noqa: SIM905
)
"""Functions that store or pass on their arguments, and do not look at them."""

_TESTS: Final = re.compile(
    r"\w*(swith|match|search|find)\w*|is\w+|int|float|count|filter|strptime|fromisoformat"
)
_TIME_PARSERS: Final = ("Timestamp", "Period", "to_datetime", "datetime64", "date_range")
_UNKNOWN_KEYWORDS: Final = f"{HOOKS}keywords__"


def keywords(mapping: Value) -> Mapping[str, Value]:
    """`**mapping` in a call."""
    options: dict[str, Value] = collect("dict", pairs_of(mapping))
    return {_UNKNOWN_KEYWORDS: options} if is_open(options) else options


def decorator(function: Value) -> Callable[[Value], Value]:
    """A decorator that Python can apply."""
    return partial(call, function)


def base_class(base: Value) -> Value:
    """The objects of a class with a base from a library are unknown."""
    if not is_stand_in(base):
        return base
    reason = current().reason("A class that extends one of this library is not supported.", "Use a function.")
    return type(
        "Base",
        (),
        {"__new__": lambda _, *args, **options: call(Foreign(reason, only_reads=False), *args, **options)},
    )


def call(function: Value, /, *args: Value, **options: Value) -> Value:
    """Any call in the script."""
    if isinstance(function, Choice):
        return flow.for_option(function, lambda option: call(option, *args, **options), args, options)
    function = function.as_function() if isinstance(function, Module) else function
    if (computed := computed_call(function, args, options)) is not ABSENT:
        return computed
    if isinstance(function, Unknown):
        return call_unknown(function, args, options)
    if function is zip and is_open(args):
        return in_library("`zip`", partial(unzipped, args), given=args)
    if is_open(args) and not options and function is equivalent_of("scipy.stats.f_oneway"):
        return _analyse_groups(args)
    if is_open(args) or _UNKNOWN_KEYWORDS in options:
        reason = current().reason("The data decide the number of arguments.", "Pass a list or a dictionary.")
        unknown = Foreign(reason, only_reads=not _is_own(function), aliases=[function])
        return call_unknown(unknown, args, options)
    if isinstance(function, partial) and not is_stand_in(function):
        return call(function.func, *function.args, *args, **function.keywords | options)
    if _is_own(function):
        return function(*args, **options)
    if isinstance(function, MethodDescriptorType) and args:
        return call(access.attribute(args[0], function.__name__), *args[1:], **options)
    owner = function.owner if isinstance(function, Bound) else getattr(function, "__self__", None)
    name = _name_of(function)
    labels = [*args, *(options[key] for key in ("columns", "labels", "items", "key") if key in options)]
    asked = [[*label] if isinstance(label, dict) else label for label in labels[:1]]
    if (probed := unknown_probe(name, owner, asked)) is not None:
        return call_unknown(Foreign(probed.reason, aliases=[owner]), args, options)
    if isinstance(owner, list | dict | set | deque) and not _are_constants([owner, *args], options):
        return call_method(owner, name, args, options)
    if _key_of(function) in _HOLDERS or name in ("_replace", "_asdict", "__init__", "__setattr__"):
        return function(*args, **options)

    def call_with(_: object, *values: Value) -> Value:
        return _call_library(
            function, name, owner, values[: len(args)], dict(zip(options, values[len(args) :], strict=True))
        )

    given = [*args, *options.values()]
    return flow.distribute(
        call_with, function, *(map(without_none, given) if polars_values.is_polars(function) else given)
    )


def _analyse_groups(samples: Sequence[Value]) -> Value:
    """`f_oneway(*samples)`, with one sample for each group of the data."""
    records = current().code.substitutes["sample_moments"]([*samples])
    return in_library("`f_oneway`", lambda: run_equivalent(f_oneway_of_groups, data_frame(settle(records))))


def _is_own(function: Value) -> bool:
    """Whether it is code of the script or of the compiler, which takes any value."""
    if isinstance(function, type):
        is_record = issubclass(function, BaseException) or (
            issubclass(function, tuple) and function is not tuple
        )
        return is_record or (hasattr(function, SCRIPT_CLASS) and not isinstance(function, EnumType))
    if defining_module(function).startswith("zkp_nb.stories.compiler"):
        return True
    inner = (
        None
        if is_stand_in(function)
        else getattr(function, "__func__", None) or getattr(function, "__wrapped__", None)
    )
    return is_script_function(function) or bool(
        special_method(function, "__call__") or (inner and _is_own(inner))
    )


def _name_of(function: Value) -> str:
    if isinstance(function, Bound):
        return function.name
    known = current().libraries.names.get(id(function))
    return known[0].rpartition(".")[2] if known else getattr(function, "__name__", type(function).__name__)


def _key_of(function: Value) -> str:
    """Its name among the substitutes."""
    name = str(getattr(function, "__qualname__", ""))
    module = str(getattr(function, "__module__", "")).lstrip("_")
    return (name.replace(".", "_") if "." in name else f"{module}_{name}").lower()


def _are_constants(args: Sequence[Value], options: Mapping[str, Value]) -> bool:
    """A generator or a `key` may give values of the data, though it holds none."""
    return (
        is_constant([args, options])
        and "key" not in options
        and not any(isinstance(arg, GeneratorType) for arg in args)
    )


def _call_library(
    function: Value, name: str, owner: Value, args: Sequence[Value], options: Mapping[str, Value]
) -> Value:
    """A call of code that is not the script's. No argument is a `Choice`."""
    given = [*args, *options.values()]
    if name in _TIME_PARSERS and any(map(_means_now, given)):
        return from_environment("now")
    if has_constant_table([owner, given]):
        result = _call_with_constant_table(function, name, owner, args, options)
        if result is not NotImplemented:
            return result
    if isinstance(function, Bound) or is_stand_in(function):
        return _call_front_end(function, name, owner, args, options)
    return _call_python(function, name, owner, args, options)


def _means_now(value: Value) -> bool:
    return isinstance(value, str) and value.lower() in ("now", "today")


def _call_front_end(
    function: Value, name: str, owner: Value, args: Sequence[Value], options: Mapping[str, Value]
) -> Value:
    """A function or method that has a stand-in."""
    given = [*args, *options.values()]
    if name == "concat" and (whole := concatenate_listing(args, options)) is not None:
        return whole
    if changed := _owners_of_mutators(given):
        spoil_all(changed, unknown := current().unknown(*HAS_EFFECTS))
        return unknown
    if is_in_place(options) and type(owner) is Row and not hasattr(Row, name):
        heap.write(owner, heap.read(in_library(f"`{name}`", owner.to_series)))
        return call(access.attribute(owner, name), *args, **options)
    if (result := _substitute_table_method(name, owner, args, given)) is not NotImplemented:
        return result
    changes = _changes_in_place(name, owner, options)
    target = options.get("out", owner) if changes else None
    run = partial(call_stand_in, name, function, args, options, target)
    if name in ("apply", "map") and len(args) == 1 and is_script_function(args[0]):
        return apply_function(partial(with_few_paths, run), owner, args[0], options)
    return run() if changes else with_few_paths(run)


def _owners_of_mutators(given: Sequence[Value]) -> list[Value]:
    """Such as `seen` in `df.pay.apply(seen.append)`."""
    return [value.__self__ for value in given if isbuiltin(value) and value.__name__ in MUTATORS]


def _changes_in_place(name: str, owner: Value, options: Mapping[str, Value]) -> bool:
    is_arithmetic = name in ("add", "subtract") and isinstance(owner, Table) and not owner.container
    return is_in_place(options) or (name in MUTATORS and not is_arithmetic)


def _substitute_table_method(name: str, owner: Value, args: Sequence[Value], given: list[Value]) -> Value:
    """The calls whose results no stand-in can hold. `NotImplemented` for any other."""
    substitutes = current().code.substitutes
    if name == "get" and type(owner) is Series and args and all(default is None for default in given[1:]):
        return substitutes["series_get"](owner, args[0])
    if name == "to_dict" and is_constant(given) and given == ["index"]:
        return substitutes["frame_to_dict_by_index"](owner)
    return NotImplemented


def _call_python(
    function: Value, name: str, owner: Value, args: Sequence[Value], options: Mapping[str, Value]
) -> Value:
    """A real function, mostly of the standard library."""
    key = _key_of(function)
    given = [*args, *options.values()]
    if (result := builtin_calls.call_builtin(function, key, args, options)) is not NotImplemented:
        return result
    if _are_constants([owner, *args], options) and function not in (map, filter):
        return _call_natively(function, owner, args, options)
    if (result := _emulate(function, name, owner, args, options)) is not NotImplemented:
        return result
    if is_constant([owner, given]):
        return _call_natively(function, owner, args, options)
    result = _call_on_data(function, name, owner, args, options)
    if isinstance(result, Unknown) and key.startswith(("collections_", "itertools_")):
        hold(result, result, [value for value in given if not isinstance(value, Table)])
    return result


def _emulate(
    function: Value, name: str, owner: Value, args: Sequence[Value], options: Mapping[str, Value]
) -> Value:
    """Runs the compiler's own version of a function. `NotImplemented` if there is none for these arguments."""
    key = _key_of(function)
    if key == "str_join":
        return _join(function, owner, args, options)
    if key in current().code.substitutes:
        return _substitute(key, owner, args, options)
    if key.startswith("operator_") and name.rstrip("_") in OPERATORS.values():
        return operate(name.rstrip("_"), *args)
    if isinstance(function, operator.itemgetter | operator.attrgetter):
        return _apply_getter(function, args[0])
    if key in ("itertools_combinations", "itertools_permutations", "itertools_pairwise"):
        return _combine_items(function, args, options)
    return NotImplemented


def _substitute(key: str, owner: Value, args: Sequence[Value], options: Mapping[str, Value]) -> Value:
    owners = [owner] if isinstance(owner, str) else []
    return current().code.substitutes[key](*owners, *args, **options)


def _join(function: Value, separator: Value, args: Sequence[Value], options: Mapping[str, Value]) -> Value:
    items = args[0]
    if isinstance(items, Series) or (isinstance(items, list) and has_repeats(items)):
        return in_library("`join`", lambda: settle(items).passed_to(function), is_text=True)
    if isinstance(items, Parts):
        return in_library("`join`", partial(items.join, separator), is_text=True)
    if isinstance(items, list) and not is_open(items) and not is_constant(args):
        return NotImplemented  # The stand-ins join a fixed number of scalars.
    return _substitute("str_join", separator, args, options)


def _apply_getter(getter: Value, owner: Value) -> Value:
    read = access.item if isinstance(getter, operator.itemgetter) else access.attribute
    values = tuple(read(owner, part) for part in getter.__reduce__()[1])
    return values if len(values) > 1 else values[0]


def _combine_items(function: Value, args: Sequence[Value], options: Mapping[str, Value]) -> Value:
    items = entries_of(args[0])
    if not is_constant(args[1:]):
        return NotImplemented
    if not is_open(items):
        return Items(function(items, *args[1:]))
    if _key_of(function) == "itertools_combinations" and [*args[1:], *options.values()] == [2]:
        return current().code.substitutes["list_pairs"](items)
    return NotImplemented


def _call_with_constant_table(
    function: Value, name: str, owner: Value, args: Sequence[Value], options: Mapping[str, Value]
) -> Value:
    """Keeps a public table real for as long as no data take part. `NotImplemented` leaves the call as it is."""
    given = [*args, *options.values()]
    if isinstance(function, Bound) and name in ("map", "replace", "rename", "isin"):
        if not (args and isinstance(args[0], pd.Series) and args[0].index.is_unique):
            return NotImplemented
        constants = args[0].tolist() if name == "isin" else args[0].to_dict()
        return call(function, constants, *args[1:], **options)
    if is_stand_in(function) and is_constant(given):
        library = current().libraries.names.get(id(function), ("",))[0].rpartition(".")[0]
        if library in ("pandas", "numpy"):
            return _call_natively(getattr(pd if library == "pandas" else np, name), None, args, options)
    if not is_constant_table(owner):
        return NotImplemented
    changes = is_in_place(options) or name in ("insert", "pop", "update")
    reads_variables = name in ("query", "eval") and any(
        "@" in text for text in given if isinstance(text, str)
    )
    if is_constant(given) and not reads_variables:
        if changes:
            require_fresh(owner)
        result = _call_natively(function, owner, args, options)
        # A function that was applied to it may have used the data.
        if is_constant(np.asarray(result) if isinstance(result, pd.DataFrame | pd.Series) else result):
            return result
    table = in_library("This table", partial(constant_stand_in, owner))
    if changes:
        rebind(owner, table)
    return call(access.attribute(table, name), *args, **options)


def _call_natively(
    function: Value, owner: Value, args: Sequence[Value], options: Mapping[str, Value]
) -> Value:
    for value in (owner, *args):
        if isinstance(value, Iterator | IOBase) or (value is owner and is_in_place(options)):
            require_fresh(value)
    if _TESTS.fullmatch(getattr(function, "__name__", "")):
        current().files.note_test(owner, args)
    try:
        return function(*args, **options)
    except Unsupported as error:  # A function of the script gave it a value of the data.
        return call_unknown(current().unknown(error.what, error.todo), args, options)
    except ValueError:
        if not has_placeholder([owner, args]):
            raise
        return current().unknown("The code treats the categories one by one.")


def _call_on_data(
    function: Value, name: str, owner: Value, args: Sequence[Value], options: Mapping[str, Value]
) -> Value:
    given, is_text = [*args, *options.values()], isinstance(owner, str)
    others = [value for value in given if not isinstance(value, Unknown)]
    if len(others) < len(given) and name in ("add_argument", "option", "argument", "set_defaults"):
        return function(*args, **{key: value for key, value in options.items() if key != "help"})
    if unknowns_in(given) and name not in (*MUTATORS, "write"):
        return derive(given, None if options else function, is_text=is_text, parses_text=not is_text)
    if is_text and name == "format" and not all(map(has_text, given)):
        return unknown_text()

    def pass_scalars() -> Value:
        values, named = [*map(settle, args)], {key: settle(value) for key, value in options.items()}
        scalar = next((part for part in parts_of([values, named]) if isinstance(part, Scalar | Row)), None)
        if isinstance(function, type) and issubclass(function, np.number):
            return values[0].astype(function)
        if scalar is None:
            raise Unsupported(unsupported_name(name, "for tables"))
        return scalar.passed_to(function, *values, **named)

    result = in_library(f"`{name}`", pass_scalars, is_text=is_text)
    if not isinstance(result, Foreign):
        return result
    if name in (*MUTATORS, "write") or is_in_place(options):
        rebind(owner, result)
    result.name, result.only_reads = name, not _key_of(function).startswith(("heapq", "bisect", "operator"))
    return call_unknown(result, args, options)
