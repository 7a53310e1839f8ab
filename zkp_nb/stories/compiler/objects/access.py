"""Variables, attributes and items."""

from __future__ import annotations

import calendar
import operator
import re
from contextlib import suppress
from dataclasses import replace
from datetime import date
from functools import partial
from pathlib import PurePath
from types import FunctionType
from typing import Final

import numpy as np
import pandas as pd

from zkp_nb.frontends.equivalents.calls import LibraryObject
from zkp_nb.frontends.numpy.arrays import with_item
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.groupby import GroupBy
from zkp_nb.frontends.pandas.indexers import Indexer
from zkp_nb.frontends.pandas.resampling import Resampler
from zkp_nb.frontends.pandas.scalars import Row, Scalar
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.pandas.values import Values
from zkp_nb.frontends.python import libraries
from zkp_nb.frontends.symbolic import Symbolic, Unknown
from zkp_nb.stories.compiler.control_flow import flow
from zkp_nb.stories.compiler.control_flow.cell_writes import may_add_row, require_row
from zkp_nb.stories.compiler.control_flow.exceptions import explicit
from zkp_nb.stories.compiler.control_flow.iteration import require_fresh
from zkp_nb.stories.compiler.control_flow.truth import is_in_row_function
from zkp_nb.stories.compiler.doubts import UNKNOWN_LABEL, unknown_unless_assumed
from zkp_nb.stories.compiler.file_access import files, writers
from zkp_nb.stories.compiler.libraries.constant_calls import Computable, computed_attribute
from zkp_nb.stories.compiler.libraries.environment import Environment, from_environment
from zkp_nb.stories.compiler.libraries.library_calls import in_library, settle
from zkp_nb.stories.compiler.libraries.modules import Module, display, set_member
from zkp_nb.stories.compiler.libraries.subplots import AxesArray
from zkp_nb.stories.compiler.libraries.unknown_code import derive, rebind, spoil_all
from zkp_nb.stories.compiler.objects import polars_values
from zkp_nb.stories.compiler.objects.categories import unknown_probe
from zkp_nb.stories.compiler.objects.chosen_columns import chosen_column
from zkp_nb.stories.compiler.objects.constant_tables import constant_stand_in, is_constant_table
from zkp_nb.stories.compiler.objects.containers import (
    add_pairs,
    call_method,
    entries_of,
    item_of_list,
    value_for,
)
from zkp_nb.stories.compiler.objects.held_tables import StoredSeries, hold, is_container, link_stored_series
from zkp_nb.stories.compiler.objects.operators import as_single_scalar
from zkp_nb.stories.compiler.objects.polars_lists import list_method
from zkp_nb.stories.compiler.objects.regrouping import regrouped
from zkp_nb.stories.compiler.objects.values import (
    ABSENT,
    Bound,
    Choice,
    Foreign,
    Value,
    is_constant,
    is_instance,
    is_open,
    is_script_function,
    is_stand_in,
    parts_of,
    special_method,
    unknowns_in,
)
from zkp_nb.stories.compiler.session import current

_SHOWING: Final = re.compile(r"plot|hist|boxplot|style|info|glimpse|summary2?|memory_usage")
_LIST_CHANGES: Final = ("append", "extend", "insert", "sort")


def load(value: Value) -> Value:
    """The value of a variable on the current path."""
    return flow.present(value, UnboundLocalError)


def named(name: str, value: Value) -> Value:
    """A value that is assigned to a variable."""
    if isinstance(value, Symbolic):
        current().name_value(name, value)
    return value


def bind(name: str, reader: FunctionType, value: Value) -> Value:
    """`name := value`, given a function that reads the variable."""
    if reader.__closure__:
        reader.__closure__[0].cell_contents = value
    else:
        reader.__globals__[name] = value
    return named(name, value)


def attribute(owner: Value, name: str) -> Value:
    """`owner.name`."""
    if isinstance(owner, Choice):
        return flow.for_option(owner, lambda option: attribute(option, name))
    if isinstance(owner, files.OpenFile) and (method := files.attribute_of_file(owner, name)):
        return method
    if isinstance(owner, AxesArray) and (member := owner.member(name)) is not None:
        return member
    if isinstance(owner, DataFrame) and name == "_get_numeric_data":
        return Bound(owner, name, owner.numeric)
    if isinstance(owner, Computable) and (computed := computed_attribute(owner, name)) is not ABSENT:
        return computed
    if isinstance(owner, Unknown):
        if writers.is_writer(name) or name == "zkp":
            return _special_attribute(owner, name)
        return derive([owner], operator.attrgetter(name), name=name, is_part=True)
    if isinstance(owner, Module):
        return owner.look_up(name)
    if isinstance(owner, PurePath):
        return files.attribute_of_path(owner, name)
    if (unknown := unknown_probe(name, owner, ())) is not None:
        return unknown
    is_real_table = isinstance(owner, pd.DataFrame | pd.Series | np.ndarray)
    if (isinstance(owner, Symbolic) or is_real_table) and (
        special := _special_attribute(owner, name)
    ) is not None:
        return special
    if is_stand_in(owner) and name != "__name__":
        return _attribute_of_stand_in(owner, name.replace("progress_apply", "apply"))
    is_clock = name in ("now", "utcnow", "today") and issubclass(
        owner if isinstance(owner, type) else type(owner), date | pd.Period
    )
    if is_clock or (is_real_table and name in ("sample", "tofile", "dump")):
        return from_environment(name, getattr(owner, name))
    if isinstance(owner, np.ndarray) and not is_constant(owner):
        return attribute(
            in_library("This array", partial(libraries.front_end("numpy").array, [*owner])), name
        )
    try:
        return flow.present(getattr(owner, name), AttributeError)
    except AttributeError as error:
        raise explicit(error) if is_instance(owner) else error from None


def _special_attribute(owner: Value, name: str) -> Value:
    if method := list_method(owner, name):
        return method
    if writers.is_writer(name) and not (name == "to_string" and polars_values.is_polars(owner)):
        return partial(writers.write, owner, name)
    if name == "zkp":
        return writers.Accessor(owner)
    if name == "groups" and isinstance(owner, GroupBy):
        return current().code.substitutes["groupby_groups"](replace(owner, by=[*owner.by]))
    if (
        name == "_asdict"
        and isinstance(owner, Row)
        and all(str(label).isidentifier() for label in owner.columns)
    ):
        return Bound(owner, name, owner.to_dict)
    if name == "pipe":
        is_copied = isinstance(owner, Values)
        return partial(current().code.substitutes["frame_pipe"], owner.but() if is_copied else owner)
    if isinstance(owner, Table) and owner.container is list and name in _LIST_CHANGES:
        rebind(owner, entries := entries_of(owner))
        return getattr(entries, name)
    if isinstance(owner, LibraryObject) and hasattr(type(owner), name):
        return None
    if isinstance(owner, LibraryObject) and name.startswith(("plot", "print")):
        return display(name)
    if isinstance(owner, Table) and owner.container is list and name in ("count", "index"):
        return getattr(entries_of(owner), name)
    is_label = isinstance(owner, Values) and name in owner.columns and not hasattr(pd.DataFrame, name)
    return display(name) if _SHOWING.fullmatch(name) and not is_label else None


def _attribute_of_stand_in(owner: Value, name: str) -> Value:
    if isinstance(owner, GroupBy | Resampler):
        owner = in_library(f"`{name}`", partial(regrouped, owner, name))
        if isinstance(owner, Unknown):
            return attribute(owner, name)
    value = in_library(f"`{name}`", partial(libraries.attribute, owner, name), given=[owner])
    if isinstance(value, Foreign):
        value.name, value.aliases = name, [owner]
    elif name == "shape" and (unknown := unknown_probe("width", owner, ())) is not None:
        return *value[:-1], unknown
    elif callable(value) and not isinstance(value, Symbolic | type) and isinstance(owner, Symbolic):
        return Bound(owner, name, value)
    elif callable(value):
        current().libraries.names[id(value)] = name, value
    return value


def item(owner: Value, key: Value) -> Value:
    """`owner[key]`."""
    if isinstance(owner, Choice) or isinstance(key, Choice):
        return flow.distribute(item, owner, key)
    if type(key) is tuple and any(isinstance(part, Choice) for part in key):
        return flow.distribute(lambda _, *parts: item(owner, parts), owner, *key)
    if special_method(owner, "__getitem__"):
        return owner[key]
    if isinstance(owner, AxesArray) and is_constant(key):
        with suppress(IndexError):  # A run with placeholders has more categories than the data.
            return owner.arranged(owner.layout[key])
    if isinstance(owner, Unknown) or unknowns_in(key):
        is_part = isinstance(owner, Unknown) or not is_stand_in(owner)
        unknown = derive([owner, key], operator.getitem, is_part=is_part)
        if current().cutter:  # A later change of the item then leaves a list of labels as it is.
            keys = set(map(id, parts_of(key))) - set(map(id, parts_of(owner)))
            unknown.aliases = [alias for alias in unknown.aliases if id(alias) not in keys]
        link_stored_series(unknown, owner, key)
        return unknown
    if isinstance(owner, DataFrame) and isinstance(key, Scalar) and key.col.kind == "string":
        return item(owner, chosen_column(owner, key))
    if isinstance(owner, GroupBy | Resampler):
        return in_library(
            "Indexing", lambda: regrouped(owner, "__getitem__")[settle(key)], given=[owner, key]
        )
    if is_stand_in(owner):
        return in_library("Indexing", lambda: owner[settle(key)], given=[owner, key])
    if isinstance(owner, dict):
        return value_for(owner, key)
    if is_constant(key) and not is_open(owner):
        return owner[key]
    if isinstance(owner, type(calendar.month_name) | type(calendar.day_name)):
        owner = [*owner]
    if isinstance(owner, list | tuple) and not (is_in_row_function() and is_constant(owner)):
        return item_of_list(owner, key)
    if (lifted := _with_stand_in(owner)) is not None:
        return item(lifted, key)
    return in_library("Indexing constants by the data", lambda: key.as_argument_of("getitem", owner))


def _with_stand_in(owner: Value, *, is_changed: bool = False) -> Value:
    """A public table, or its `loc` or `iloc`, in the form that takes values of the data. None for anything else."""
    is_indexer = type(owner).__module__ == "pandas.core.indexing"
    table = owner.obj if is_indexer else owner
    if not is_constant_table(table):
        return None
    stand_in = in_library("This table", partial(constant_stand_in, table))
    if is_changed:
        rebind(table, stand_in)
    return attribute(stand_in, owner.name) if is_indexer else stand_in


def set_attribute(owner: Value, name: str, value: Value) -> None:
    """`owner.name = value`."""
    if isinstance(owner, Choice):
        flow.for_option(owner, lambda option: set_attribute(option, name, value), value)
    elif isinstance(owner, Unknown):
        if isinstance(owner, Computable):
            owner.resolve = lambda: None  # It is no longer the object that the library made.
        if name != "use_inf_as_na":
            _store_in_unknown(owner, value)
        else:
            current().stop("This option changes what pandas computes.", "Use `replace` on the columns.")
    elif isinstance(owner, Module):
        set_member(owner, name, value)
    elif isinstance(owner, Symbolic):
        in_library(f"Assigning `{name}`", lambda: setattr(owner, name, settle(value)), _table_behind(owner))
    elif _is_shared(owner):
        current().stop("The script changes a library.", "Call a function of your own instead.")
    elif is_constant_table(owner) and not is_constant(value):
        set_attribute(_with_stand_in(owner, is_changed=True), name, value)
    else:
        if is_constant_table(owner):
            require_fresh(owner)
        setattr(owner, name, named(name, value))


def _store_in_unknown(owner: Unknown, value: Value) -> None:
    spoil_all([owner], owner, with_held=not is_container(owner))
    hold(owner, owner, value, may_be_frame=True)


def _is_shared(owner: Value) -> bool:
    """Whether it outlives the script."""
    if isinstance(owner, type):
        return owner.__module__ not in current().code.modules
    return is_stand_in(owner) or (isinstance(owner, FunctionType) and not is_script_function(owner))


def _table_behind(owner: Value) -> Value:
    """What an assignment to a table, or to its `loc`, changes."""
    if isinstance(owner, Values):
        return owner
    return next((part for part in vars(owner).values() if isinstance(part, Symbolic)), owner)


def set_item(owner: Value, key: Value, value: Value) -> None:
    """`owner[key] = value`."""
    if isinstance(owner, Choice) or isinstance(key, Choice):
        flow.distribute(lambda own, label, _: set_item(own, label, value), owner, key, [value])
    elif special_method(owner, "__setitem__") or isinstance(owner, Environment):
        owner[key] = value
    elif isinstance(owner, Unknown):
        _store_in_unknown(owner, value)
    elif isinstance(owner, Table) and owner.container and isinstance(value, DataFrame):
        unknown = current().unknown("A table is put among values of the data.", "Keep it in a variable.")
        spoil_all([owner], unknown)
        hold(owner, unknown, value)
    elif is_stand_in(owner):
        flow.distribute(_set_cells, owner, key, as_single_scalar(value))
    elif isinstance(owner, dict):
        add_pairs(owner, [(key, named(key, value) if isinstance(key, str) else value)])
    elif isinstance(owner, list):
        if is_constant(key) and not is_open(owner):
            owner[key] = entries_of(value) if isinstance(key, slice) else value
        else:
            call_method(owner, "__setitem__", [key, value], {})
    elif is_constant([key, value]):
        if not isinstance(owner, np.ndarray):
            require_fresh(getattr(owner, "obj", owner))
        owner[key] = value
    elif isinstance(owner, np.ndarray) and owner.base is None:
        rebind(owner, in_library("This assignment", lambda: with_item(owner.copy(), key, settle(value))))
    elif (lifted := _with_stand_in(owner, is_changed=True)) is not None:
        set_item(lifted, key, value)
    else:
        unknown = current().unknown(
            "A table of constants is filled from the data.", "Collect its rows in a list."
        )
        rebind(owner.base if isinstance(owner, np.ndarray) else getattr(owner, "obj", owner), unknown)
        rebind(owner, unknown)
    if isinstance(owner, Unknown) and isinstance(value, Series):  # The assignment may have made it unknown.
        current().links.stored_series.append(StoredSeries(owner, key, value))


def _set_cells(owner: Value, key: Value, value: Value) -> None:
    table = _table_behind(owner)
    value = in_library("This value", partial(settle, value))
    if unknowns := unknowns_in(key):
        labels = key[1:] if isinstance(key, tuple) and isinstance(table, Table) and table.ndim == 2 else ()
        if len(labels) != 1 or not isinstance(labels[0], str):
            spoil_all([table], unknowns[0])
            return
        if may_add_row(key[0]) and (doubted := unknown_unless_assumed(UNKNOWN_LABEL, *unknowns)) is not None:
            spoil_all([table], doubted)
            return
        owner, key, value = table, labels[0], unknowns[0]
    if isinstance(key, str):
        named(key, value)

    def assign() -> None:
        indexer = Indexer(owner, owner.by_position) if isinstance(owner, Series) else owner
        if isinstance(indexer, Indexer) and not is_constant(key):
            require_row(table, indexer, settle(key))
        owner[settle(key)] = value

    in_library("This assignment", assign, table, [owner, key, value])


def delete_item(owner: Value, key: Value) -> None:
    """`del owner[key]`."""
    if isinstance(owner, Choice) or isinstance(key, Choice):
        flow.distribute(delete_item, owner, key)
    elif is_stand_in(owner):
        in_library("`del`", partial(operator.delitem, owner, key), owner)
    elif is_constant(key) and not is_open(owner):
        if is_constant_table(owner):
            require_fresh(owner)
        del owner[key]
    else:
        call_method(owner, "pop", [key], {})
