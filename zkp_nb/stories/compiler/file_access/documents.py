"""`json.dump`. The single values of a document are one output, and each table in it is another."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from functools import partial

from zkp_nb.formats.methods.files import JsonPath
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas.construction import Transposed
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.loops import Turns
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.stories.compiler.control_flow import flow, heap
from zkp_nb.stories.compiler.conventions.write_options import recorded_options
from zkp_nb.stories.compiler.file_access.files import OpenFile, TableText, write_text
from zkp_nb.stories.compiler.file_access.layouts import Layout
from zkp_nb.stories.compiler.libraries.library_calls import in_library, settle
from zkp_nb.stories.compiler.objects.containers import entries_of
from zkp_nb.stories.compiler.objects.records import cell, live_options, one_row
from zkp_nb.stories.compiler.objects.values import Value, is_constant, is_open
from zkp_nb.stories.compiler.session import current


def dumps(obj: Value, **arguments: Value) -> Value:
    """`json.dumps`."""
    if is_constant([obj, arguments]):
        return json.dumps(obj, **arguments)
    session, tables = current(), list[tuple[Layout, Value]]()
    path, failures = session.control.path, len(session.control.failures)
    unknown = in_library("This JSON", lambda: tables.extend(_tables_in(obj, arguments)), is_text=True)
    if (
        session.control.path is not path
    ):  # The script needs no such condition, so its other outputs must not get it.
        session.control.path, session.control.failures[failures:] = path, []
        unknown = session.unknown("The records in the JSON have different keys.", "Give them the same keys.")
    return TableText(tables if unknown is None else [(Layout("json", "json"), unknown)])


def dump(obj: Value, fp: Value, **arguments: Value) -> None:
    """`json.dump`."""
    text = "constant" if is_constant(obj) else dumps(obj, **arguments)
    flow.distribute(lambda file: write_text(file, text) if isinstance(file, OpenFile) else None, fp)


def row_of(values: Mapping[str, Value]) -> DataFrame:
    """A frame with one row of scalars."""
    cols = [*map(cell, values.values())]
    return DataFrame(one_row([col.expr for col in cols]), None, [*values], cols)


def _tables_in(document: Value, arguments: Mapping[str, Value]) -> Iterator[tuple[Layout, Value]]:
    options, ignored = recorded_options(arguments)
    layout = partial(Layout, "json", "json", ignored=tuple(ignored))
    leaves = dict(_leaves(document, ()))
    tables = {place: leaf for place, leaf in leaves.items() if isinstance(leaf, Table | Transposed)}
    places = {".".join(map(str, place)) or "value": place for place in leaves if place not in tables}
    if len(places) + len(tables) < len(leaves):
        raise Unsupported("Two values of the JSON would have the same name.", todo="Use keys without dots.")
    if places:
        row = row_of({name: leaves[place] for name, place in places.items()})
        yield layout(options, places=places), row
    for place, table in tables.items():
        orient, frame = _oriented(table, options.sort_keys)
        yield layout(options.model_copy(update={"orient": orient}), part=place), frame


def _leaves(value: Value, place: JsonPath) -> Iterator[tuple[JsonPath, Value]]:
    if len(options := live_options(value)) == 1:
        value = options[0][1]
    value = entries_of(value) if isinstance(value, Turns) else value
    if is_open(value):
        yield place, settle(value)
    elif not isinstance(value, dict | list | tuple):
        yield place, value
    elif not value:
        raise Unsupported("The JSON has an empty list or dictionary.", todo="Leave it out.")
    elif isinstance(value, dict):
        for key, item in value.items():
            yield from _leaves(item, (*place, str(key) if isinstance(key, str) else json.dumps(key)))
    else:
        for number, item in enumerate(value):
            yield from _leaves(item, (*place, number))


def _oriented(table: Value, sort_keys: bool) -> tuple[str, Value]:
    if isinstance(table, Transposed):
        orient, frame = "index", table.T
    elif isinstance(table, DataFrame):
        orient, frame = "records", heap.read(table).copy()
    elif table.ndim == 1 and table.container in (dict, list):
        orient = "series" if table.container is dict else "list"
        frame = DataFrame(table.rows, table.levels, ["value"], [table.col])
    else:
        raise Unsupported("This value cannot be a table in JSON.", todo='Use `to_dict("records")`.')
    frame = frame[sorted(frame.columns)] if sort_keys else frame
    if orient in ("records", "list"):
        return orient, frame.renumbered()
    return orient, (frame.sort_index() if sort_keys else frame).rename_axis("key")
