"""The data flow of the catalogue's steps, read from their parameters."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Any, Final

from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.verification.flow.model import (
    Aspect,
    Carried,
    ColumnFlow,
    Flow,
    Node,
    Nodes,
    copy_of,
    union,
    union_column,
)

_COLUMN_KEYS: Final = ("across", "by", "column", "left", "name", "on", "place", "right")
"""The members of parameters, formulas and predicates whose strings name input columns."""


class Step:
    """One output of a statement."""

    def __init__(self, statement: Statement, output: str, records: Records) -> None:
        self.kind, self.inputs, self.source = statement.kind, statement.inputs, statement.inputs[0]
        self.parameters: Mapping[str, Any] = statement.document()["parameters"]
        self.schemas = {table: [column.name for column in records[table].columns] for table in self.inputs}
        self.names = [column.name for column in records[output].columns]
        self.rows, self.order = self.input_nodes(Aspect.ROWS), self.input_nodes(Aspect.ORDER)

    def input_nodes(self, aspect: Aspect) -> Nodes:
        return frozenset(Node(table, aspect=aspect) for table in self.inputs)

    def column_nodes_in(self, document: object) -> Nodes:
        """The columns of the first input that a part of the parameters names."""
        return self.columns(name for name in _column_names(document) if name in self.schemas[self.source])

    def columns(self, names: Iterable[str] | None, index: int = 0) -> Nodes:
        return frozenset(Node(self.inputs[index], name) for name in names or ())

    def join_keys(self) -> Nodes:
        """The keys of a join."""
        other = self.parameters.get("right_on") or self.parameters["other_on"]
        return self.columns(self.parameters["on"]) | self.columns(other, 1)

    def rewrite_flow(self, written: Mapping[str, ColumnFlow]) -> Flow:
        """The rows of the first input in their order, with these columns written and the others copied."""
        columns = {name: written.get(name) or copy_of(self.source, name) for name in self.names}
        names = {name: column.copies[0].column for name, column in columns.items() if column.copies}
        return Flow(columns, self.rows, self.order, (Carried(self.source, names),), row_wise=True)

    def filter_flow(self, chosen_by: Nodes) -> Flow:
        """Some rows of the first input, in any order."""
        flow = self.rewrite_flow({})
        carried = flow.carried[0]._replace(at_least_once=False)
        return replace(flow, rows=self.rows | chosen_by, order=frozenset(), carried=(carried,))


def catalogue_flow(statement: Statement, output: str, records: Records) -> Flow:
    """The flow into one output. In a kind without a rule, everything depends on everything."""
    step = Step(statement, output, records)
    rule = RULES.get(statement.kind)
    if rule is None and statement.is_legacy:
        from zkp_nb.legacy.flows import RETIRED_RULES

        rule = RETIRED_RULES.get(statement.kind)
    if rule:
        return rule(step)
    values = union(step.columns(step.schemas[table], index) for index, table in enumerate(step.inputs))
    everything = values | step.rows | step.order
    return Flow(dict.fromkeys(step.names, ColumnFlow(everything)), everything, everything)


def _column_names(document: object, *, is_name: bool = False) -> Iterator[str]:
    if isinstance(document, Mapping):
        for key, value in document.items():
            yield from _column_names(value, is_name=key in _COLUMN_KEYS)
    elif isinstance(document, list):
        for item in document:
            yield from _column_names(item, is_name=is_name)
    elif is_name and isinstance(document, str):
        yield document


def _subset_flow(step: Step) -> Flow:
    return step.filter_flow(_row_selectors(step))


def _row_selectors(step: Step) -> Nodes:
    parameters = step.parameters
    match step.kind:
        case "filter":
            return _predicate_inputs(step, parameters["predicate"])
        case "drop-nulls":
            return union(copy_of(step.source, name).null_inputs for name in parameters["subset"])
        case "sample":
            return step.order
        case "rows-without":
            return step.columns(step.names) | step.columns(step.names, 1)
        case "folds":
            return step.columns(parameters["key"])
    # The label of a stratified split only restricts a choice that the prover has in any split.
    return frozenset()


def _predicate_inputs(step: Step, predicate: Mapping[str, Any]) -> Nodes:
    match predicate:
        case {"op": "and", "terms": terms}:
            return union(_predicate_inputs(step, term) for term in terms)
        case {"op": "not", "term": {"op": "null", "column": name}}:
            return copy_of(step.source, name).null_inputs
    return step.column_nodes_in(predicate)


def _append_flow(step: Step) -> Flow:
    columns = {name: replace(copy_of(step.source, name), asserted=True) for name in step.names}
    return Flow(columns, step.rows, step.order, asserted=True)


def _concat_flow(step: Step) -> Flow:
    columns = {
        name: ColumnFlow(selectors=step.rows)
        if name == step.parameters.get("into")
        else union_column((copy_of(table, name) for table in step.inputs), step.rows)
        for name in step.names
    }
    return Flow(columns, step.rows, step.order)


def _side_by_side_flow(step: Step) -> Flow:
    columns: dict[str, ColumnFlow] = {}
    names: list[dict[str, str]] = [{} for _ in step.inputs]
    for taken in step.parameters["columns"]:
        columns[taken["into"]] = copy_of(step.inputs[taken["input"]], taken["column"]).with_selectors(
            step.order
        )
        names[taken["input"]][taken["into"]] = taken["column"]
    return Flow(columns, step.rows, step.order, tuple(map(Carried, step.inputs, names)))


def _join_flow(step: Step) -> Flow:
    kind, parameters, keys = step.kind, step.parameters, step.join_keys()
    keeps_left = kind in ("left-join", "asof-join", "outer-join") or parameters.get("keeps_left", False)
    keeps_right = kind in ("right-join", "outer-join")
    columns: dict[str, ColumnFlow] = {}
    carried: list[Carried] = []
    for table, side, padded in zip(step.inputs, ("left", "right"), (keeps_right, keeps_left), strict=True):
        names = {taken["name"]: taken["column"] for taken in parameters[side]}
        columns |= {
            new: copy_of(table, old).with_selectors(keys, padded=padded) for new, old in names.items()
        }
        if not padded:
            is_left = side == "left"
            carried.append(
                Carried(table, names, is_left and kind != "many-to-many-join", keeps_left or keeps_right)
            )
    if keeps_right:  # A key column may hold the keys of both tables.
        columns |= {
            taken["name"]: ColumnFlow(keys)
            for taken in parameters["left"]
            if taken["column"] in parameters["on"]
        }
    order = step.order if parameters.get("ordered") else frozenset()
    return Flow(columns, step.rows | keys, order, tuple(carried))


def _parsing_step_flow(step: Step) -> Flow:
    return step.rewrite_flow(
        {item["into"]: ColumnFlow(step.column_nodes_in(item)) for item in step.parameters["columns"]}
    )


def _window_flow(step: Step) -> Flow:
    parameters = step.parameters
    selectors = step.rows | step.order | step.columns(parameters.get("by"))
    if step.kind == "with-totals":
        written = _aggregate_flows(step, selectors)
    else:
        written = {parameters["into"]: ColumnFlow(step.column_nodes_in(parameters), selectors)}
    return replace(step.rewrite_flow(written), row_wise=False)


def _aggregate_flows(step: Step, selectors: Nodes) -> dict[str, ColumnFlow]:
    return {
        item["name"]: ColumnFlow(step.column_nodes_in({"column": item["column"]}), selectors)
        for item in step.parameters["aggregates"]
    }


def _group_flow(step: Step) -> Flow:
    parameters = step.parameters
    rows = step.rows | step.column_nodes_in({key: parameters.get(key) for key in ("by", "across")})
    columns = {name: copy_of(step.source, name) for name in parameters["by"]}
    if step.kind == "group-table":
        return Flow(columns | _aggregate_flows(step, rows), rows)
    cell = ColumnFlow(
        step.column_nodes_in({"column": parameters.get("column") or parameters.get("value")}), rows
    )
    return Flow(dict.fromkeys(step.names, cell) | columns, rows)


def _melt_flow(step: Step) -> Flow:
    melted = ColumnFlow(step.column_nodes_in(step.parameters["melted"]))
    kept = {name: copy_of(step.source, name) for name in step.parameters["kept"]}
    variable = {step.parameters["variable"]: ColumnFlow(selectors=step.rows)}
    return Flow(dict.fromkeys(step.names, melted) | variable | kept, step.rows, step.order)


_KINDS: Final[Mapping[Callable[[Step], Flow], str]] = {
    _subset_flow: "drop-nulls filter folds rows-of rows-without same-rows sample split stratified-split",
    _append_flow: "append",
    _concat_flow: "concat labelled-concat",
    _side_by_side_flow: "side-by-side",
    _join_flow: "asof-join inner-join left-join outer-join right-join",
    _parsing_step_flow: "parsed",
    _window_flow: "codes with-totals",
    _group_flow: "group-table unstack",
    _melt_flow: "melt",
}

RULES: Final = {kind: rule for rule, kinds in _KINDS.items() for kind in kinds.split()}
"""The rule of each kind. `zkp_nb.legacy.flows` has those of retired kinds."""
