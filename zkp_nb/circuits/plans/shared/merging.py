"""Merges plans, so that operators which give the same rows become one operator with the columns of all.

The outputs of one script repeat its preparation, but each keeps only the columns that it needs, under names of its own:

    Aggregate(Project(Scan t, k = a, x = b + 1), by k, sum x)
    Aggregate(Project(Scan t, g = a, x = c),     by g, max x)

Both become projections of

    Aggregate(Project(Scan t, k = a, x = b + 1, x_2 = c), by k, sum x, max x_2)

Columns are only renamed and added. No operator is moved or dropped, and no expression is simplified.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Unsupported, substitute

_Column: TypeAlias = op.Named | op.Measure | op.Estimate

_COLUMN_FIELDS: Final = {
    "project": "columns",
    "aggregate": "measures",
    "window": "measures",
    "regress": "outputs",
}
"""The field of each operator that lists columns, and has no effect on its rows or on its other columns."""

_NO_INPUT: Final = op.Scan(table="")
_PROJECTION: Final = op.Project(input=_NO_INPUT, columns=())


@dataclass(eq=False)
class _Step:
    """One operator of the merged plans.

    Attributes:
        operator: has all that decides its rows, but not its inputs.
        passed: the steps whose columns it passes on.
        names: of the columns that it defines, by their definitions. No two columns of any steps have the same.
        definitions: those of its field in `_COLUMN_FIELDS`.
        stacked: for each column of a union, that of each input.
    """

    operator: op.Plan
    inputs: Sequence[_Step]
    passed: frozenset[_Step]
    names: dict[Hashable, str] = field(default_factory=dict)
    definitions: dict[str, _Column] = field(default_factory=dict)
    stacked: dict[str, Sequence[str]] = field(default_factory=dict)

    @property
    def visible(self) -> frozenset[_Step]:
        return self.passed | {self}


class _View(NamedTuple):
    """An original operator: the step with its rows, and the new name of each of its columns, in their order."""

    step: _Step
    names: Mapping[str, str]


class Merged:
    """Plans without checks whose column names are valid."""

    def __init__(self, plans: Sequence[op.Plan], schemas: op.Schemas) -> None:
        self._schemas = schemas
        self._steps: dict[Hashable, _Step] = {}
        self._taken: set[str] = set()
        self._suffixes = Counter[str]()
        self._views: dict[op.Plan, _View] = {}
        for operator in (operator for plan in plans for operator in op.operators_of(plan)):
            if operator not in self._views:
                self._views[operator] = self._add(operator)
        self._built: dict[_Step, op.Plan] = {}
        for step in self._steps.values():
            self._built[step] = self._build(step)

    def operator_for(self, original: op.Plan) -> op.Plan:
        """The merged operator with the same rows."""
        return self._built[self._views[original].step]

    def projection_for(self, original: op.Project) -> op.Project:
        """A projection of one of the plans, over the merged operator. It keeps its own columns and their names."""
        renamed = _reading(original, self._views[original.input].names)
        return op.Project(input=self.operator_for(original.input), columns=renamed.columns)

    def _add(self, operator: op.Plan) -> _View:
        inputs = [self._views[source] for source in op.inputs_of(operator)]
        match operator:
            case op.Scan():
                return self._add_scan(operator)
            case op.Union():
                return self._add_union(inputs)
            case op.Join():
                return self._add_join(operator, *inputs)
            case op.Predict():
                raise Unsupported("A plan with a tree ensemble cannot share a circuit.")
        return self._add_unary(operator, *inputs)

    def _add_scan(self, scan: op.Scan) -> _View:
        step = self._step(op.Scan(table=scan.table), [])
        names = {name: self._name(step, name, name) for name in self._schemas[scan.table]}
        if scan.position is not None:
            names[scan.position] = self._name(step, None, scan.position)
        return _View(step, names)

    def _add_union(self, inputs: Sequence[_View]) -> _View:
        step = self._step(op.Union(inputs=(_NO_INPUT, _NO_INPUT)), inputs)
        columns = zip(*(source.names.values() for source in inputs), strict=True)
        names = {}
        for name, parts in zip(inputs[0].names, columns, strict=True):
            names[name] = self._name(step, parts, name)
            step.stacked[names[name]] = parts
        return _View(step, names)

    def _add_join(self, join: op.Join, left: _View, right: _View) -> _View:
        if not left.step.visible.isdisjoint(right.step.visible):
            # Both sides would have the same columns, so the right one gets copies that the left cannot have.
            alias = self._step(_PROJECTION, [right], beside=left.step)
            copies = {name: self._define(alias, _copy(name, own)) for name, own in right.names.items()}
            right = _View(alias, copies)
        both = {**left.names, **right.names}
        operator = op.with_inputs(_reading(join, both), [_NO_INPUT, _NO_INPUT])
        step = self._step(operator, [left, right])
        return _View(step, left.names if join.how in ("semi", "anti") else both)

    def _add_unary(self, operator: op.Plan, source: _View) -> _View:
        operator = _reading(operator, source.names)
        blanks: dict[str, object] = {"input": _NO_INPUT}
        definitions: Sequence[_Column] = ()
        if column_field := _COLUMN_FIELDS.get(operator.op):
            definitions = getattr(operator, column_field)
            blanks[column_field] = ()
        keys = operator.keys if isinstance(operator, op.Aggregate) else ()
        if keys:
            blanks["keys"] = tuple(_named(key, "") for key in keys)
        step = self._step(operator.model_copy(update=blanks), [source])
        names = {**source.names} if step.passed else {}
        names |= {key.name: self._name(step, number, key.name) for number, key in enumerate(keys)}
        names |= {definition.name: self._define(step, definition) for definition in definitions}
        return _View(step, names)

    def _step(self, operator: op.Plan, inputs: Sequence[_View], beside: _Step | None = None) -> _Step:
        sources = tuple(source.step for source in inputs)
        key = operator, sources, beside
        if key not in self._steps:
            passing = sources if isinstance(operator, op.Filter | op.Sort | op.Window | op.Join) else ()
            passed = frozenset(step for source in passing for step in source.visible)
            self._steps[key] = _Step(operator, sources, passed)
        return self._steps[key]

    def _define(self, step: _Step, definition: _Column) -> str:
        name = self._name(step, _named(definition, ""), definition.name)
        if name not in step.definitions:
            step.definitions[name] = _named(definition, name)
        return name

    def _name(self, step: _Step, definition: Hashable, wanted: str) -> str:
        if definition not in step.names:
            name = wanted
            while name in self._taken:
                self._suffixes[wanted] += 1
                name = f"{wanted}_{self._suffixes[wanted] + 1}"
            self._taken.add(name)
            step.names[definition] = name
        return step.names[definition]

    def _build(self, step: _Step) -> op.Plan:
        operator = step.operator
        inputs = [self._built[source] for source in step.inputs]
        if isinstance(operator, op.Scan):
            position = step.names.get(None)
            columns = [_copy(step.names[name], name) for name in self._schemas[operator.table]]
            if position is not None:
                columns.append(_copy(position, position))
            return op.Project(input=op.Scan(table=operator.table, position=position), columns=tuple(columns))
        if isinstance(operator, op.Union):
            for number, source in enumerate(inputs):
                columns = [_copy(name, parts[number]) for name, parts in step.stacked.items()]
                inputs[number] = op.Project(input=source, columns=tuple(columns))
        fields: dict[str, object] = {}
        if column_field := _COLUMN_FIELDS.get(operator.op):
            fields[column_field] = tuple(step.definitions.values())
        if isinstance(operator, op.Aggregate):
            fields["keys"] = tuple(
                _named(key, step.names[number]) for number, key in enumerate(operator.keys)
            )
        return op.with_inputs(operator.model_copy(update=fields), inputs)


def _reading(operator: op.AnyPlan, names: Mapping[str, str]) -> op.AnyPlan:
    """The operator, with expressions that read the columns of its inputs by their new names."""
    columns = {
        part: Column(name=names[part.name])
        for part in op.parts_of(operator)
        if type(part) is Column and names[part.name] != part.name
    }
    renamed: op.AnyPlan = op.map_expressions(operator, partial(substitute, new=columns))
    return renamed


def _named(definition: _Column, name: str) -> _Column:
    return definition.model_copy(update={"name": name})


def _copy(name: str, source: str) -> op.Named:
    return op.Named(name=name, expr=Column(name=source))
