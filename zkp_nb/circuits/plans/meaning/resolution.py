"""Writes every conversion that changes a value into the plan.

From version 3 on, the lowering only gets resolved plans and converts nothing that changes a value. Resolution sees
no circuit, row count or nullability, so no choice of the prover can change what a plan means.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Hashable, Mapping, Sequence
from dataclasses import replace
from fractions import Fraction
from typing import NamedTuple, TypeAlias, cast

from zkp_nb.circuits.plans.meaning.constants import (
    FLOAT32_LIMIT,
    are_float32s,
    are_floats,
    exact_expression,
    float_literal,
    nearest_float32,
)
from zkp_nb.circuits.plans.meaning.folding import Folding
from zkp_nb.circuits.plans.meaning.logical_types import (
    Kind,
    LogicalType,
    call_type,
    choice_type,
    column_type,
    literal_type,
    measure_type,
)
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import (
    NULL,
    Call,
    Column,
    Expr,
    Literal,
    Node,
    Unsupported,
    call,
    distinct_nodes,
)
from zkp_nb.formats.plan.operators import Plan
from zkp_nb.formats.plan.ties import number_tie_sites
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.util.shared_work import shared_by

Columns: TypeAlias = dict[str, LogicalType]


class _Typed(NamedTuple):
    """A resolved expression."""

    expr: Expr
    type: LogicalType
    args: Sequence[_Typed] = ()


def _types_key(names: Sequence[str], tables: Mapping[str, DatasetRecord]) -> Hashable:
    """All that `resolve` reads of its tables. Those of a self-check differ in their rows, and seldom in their types."""
    return repr(
        {name: [(column.name, column.type) for column in tables[name].data_columns] for name in names}
    )


@shared_by(_types_key, limit=32)
def _resolver_for(names: Sequence[str], tables: Mapping[str, DatasetRecord]) -> _Resolver:
    return _Resolver(_column_types(names, tables))


def resolve(plan: Plan, tables: Mapping[str, DatasetRecord]) -> Plan:
    """The plan with its conversions written out. Resolving that again changes nothing."""
    resolved = _resolver_for(op.tables_of(plan), tables).resolve(plan)[0]
    if resolved == plan:
        return plan
    if len(number_tie_sites(resolved)) != len(
        number_tie_sites(plan)
    ):  # A statement names ties by these numbers.
        raise Unsupported(
            "Two subqueries differ only in how they write the same constant.",
            todo="Write it in the same way in both.",
        )
    return resolved


def ambiguities(plan: Plan, tables: Mapping[str, DatasetRecord], *, is_split: bool) -> list[str]:
    """What versions 1 and 2 of the lowering could read in another way than `resolve` does.

    Args:
        is_split: the plan was proven partition by partition.
    """
    partitioned = [name for name, record in tables.items() if record.partitions]
    resolver = _Resolver(_input_types(plan, tables), partitioned if is_split else None)
    resolver.resolve(plan)
    return sorted(resolver.ambiguities)


def mixes_zones(plan: Plan, tables: Mapping[str, DatasetRecord]) -> bool:
    """Whether a time may take its zone from another input of a union or option of a choice."""
    resolver = _Resolver(_input_types(plan, tables))
    resolver.resolve(plan)
    return resolver.mixes_zones


def null_columns(plan: Plan, tables: Mapping[str, DatasetRecord]) -> set[int]:
    """The numbers of the output columns that are the constant null."""
    columns = _Resolver(_input_types(plan, tables)).resolve(plan)[1]
    return {at for at, type_ in enumerate(columns.values()) if type_.kind is Kind.NULL}


def zoned_columns(plan: Plan, tables: Mapping[str, DatasetRecord]) -> set[int]:
    """The numbers of the output columns that hold times with a zone."""
    columns = _Resolver(_input_types(plan, tables)).resolve(plan)[1]
    return {at for at, type_ in enumerate(columns.values()) if type_.kind is Kind.TIME and type_.zone}


def _input_types(plan: Plan, tables: Mapping[str, DatasetRecord]) -> dict[str, Columns]:
    return _column_types(op.tables_of(plan), tables)


def _column_types(names: Sequence[str], tables: Mapping[str, DatasetRecord]) -> dict[str, Columns]:
    return {
        table: {
            column.name: column_type(column.name, ColumnType.from_json(column.type))
            for column in tables[table].data_columns
        }
        for table in names
    }


class _Resolver:
    """Resolves each operator once. `partitioned` names those tables of a split plan, for `ambiguities` only."""

    def __init__(self, tables: Mapping[str, Columns], partitioned: Collection[str] | None = None) -> None:
        self._tables, self._partitioned = tables, partitioned
        self.ambiguities = set[str]()
        self.mixes_zones = False
        self._resolved: dict[Plan, tuple[Plan, Columns]] = {}

    def resolve(self, plan: Plan) -> tuple[Plan, Columns]:
        """The resolved operator, and the types of its columns in their order."""
        if plan not in self._resolved:
            schemas = {table: [*columns] for table, columns in self._tables.items()}
            op.names_of(plan, schemas)  # Refuses unknown columns.
            for operator in op.operators_of(plan):
                if operator not in self._resolved:
                    inputs = [self._resolved[source] for source in op.inputs_of(operator)]
                    self._resolved[operator] = self._resolve_operator(operator, inputs)
        return self._resolved[plan]

    def _resolve_operator(self, plan: Plan, inputs: Sequence[tuple[Plan, Columns]]) -> tuple[Plan, Columns]:
        if isinstance(plan, op.Scan):
            added = [] if plan.position is None else [plan.position]
            return plan, self._tables[plan.table] | dict.fromkeys(
                added, column_type("", ColumnType.integer())
            )
        if isinstance(plan, op.Union):
            return self._resolve_union(inputs)
        columns = {name: type_ for _, own in inputs for name, type_ in own.items()}
        if isinstance(plan, op.Join) and all(map(self._is_partitioned, op.inputs_of(plan))):
            columns = _types_after_storing(columns)
        typed: dict[Node, _Typed] = {}
        for expr in distinct_nodes(op.expressions_of(plan)):
            typed[expr] = self._resolve_expr(cast(Expr, expr), columns, typed)
        match plan:
            case op.Project():
                columns = {column.name: typed[column.expr].type for column in plan.columns}
            case op.Aggregate() | op.Window():
                if isinstance(plan, op.Aggregate):
                    columns = {key.name: typed[key.expr].type for key in plan.keys}
                for measure in plan.measures:
                    columns[measure.name] = measure_type(
                        measure, typed[measure.arg].type if measure.arg else None
                    )
                if self._partitioned is not None:
                    columns = _types_after_storing(columns)
            case op.Regress():
                columns = {output.name: LogicalType(sources=frozenset({""})) for output in plan.outputs}
            case op.Predict():
                columns |= {output.name: LogicalType(sources=frozenset({""})) for output in plan.outputs}
            case op.Join():
                columns = _types_after_join(plan.how, columns, inputs[0][1])
        # A node that needs no conversion is kept, with all that is cached on it.
        if any(typed[expr].expr != expr for expr in op.expressions_of(plan)):
            plan = op.map_expressions(plan, lambda expr: typed[expr].expr)
        resolved = tuple(source for source, _ in inputs)
        return plan if resolved == op.inputs_of(plan) else op.with_inputs(plan, resolved), columns

    def _is_partitioned(self, plan: Plan) -> bool:
        return any(table in op.tables_of(plan) for table in self._partitioned or ())

    def _resolve_union(self, inputs: Sequence[tuple[Plan, Columns]]) -> tuple[Plan, Columns]:
        sides = [[_Typed(Column(name=name), type_) for name, type_ in own.items()] for _, own in inputs]
        merged = [self._unify_options(options, is_pairwise=True) for options in zip(*sides, strict=True)]
        plans = []
        for at, (plan, names) in enumerate(inputs):
            exprs = [options[at].expr for options, _ in merged]
            named = tuple(op.Named(name=name, expr=expr) for name, expr in zip(names, exprs, strict=True))
            is_unchanged = all(isinstance(expr, Column) for expr in exprs)
            plans.append(plan if is_unchanged else op.Project(input=plan, columns=named))
        types = (type_ for _, type_ in merged)
        return op.Union.model_construct(inputs=tuple(plans)), dict(zip(inputs[0][1], types, strict=True))

    def _resolve_expr(self, expr: Expr, columns: Columns, typed: Mapping[Node, _Typed]) -> _Typed:
        if isinstance(expr, Column):
            return _Typed(expr, columns[expr.name])
        if not isinstance(expr, Call):
            return _Typed(expr, literal_type(expr) if isinstance(expr, Literal) else LogicalType())
        args = [typed[arg] for arg in expr.args]
        if expr.function == "to_float32" and len(args) == 1:
            return self._cast_to_float32(args[0])
        if expr.function == "pow" and args and args[-1].type.folding.may_be_negative_constant:
            self.ambiguities.add("a negative exponent, which gave null or infinity for the base 0")
        if expr.definition.unifies:
            args = self._localize(args)
        if places := _compared_arg_indices(expr):
            args = _with_items(
                args, places, self._coerce_compared(expr.function, [args[at] for at in places])
            )
        if places := _returned_arg_indices(expr):
            is_pairwise = expr.function in ("least", "greatest")
            options, type_ = self._unify_options([args[at] for at in places], is_pairwise=is_pairwise)
            args = _with_items(args, places, options)
        else:
            type_ = call_type(expr, [arg.type for arg in args])
        resolved = tuple(arg.expr for arg in args)
        return _Typed(expr if resolved == expr.args else call(expr.function, *resolved), type_, args)

    def _coerce_compared(self, function: str, operands: Sequence[_Typed]) -> Sequence[_Typed]:
        """Converts a value and those that it is compared with."""
        operands = _parse_times(operands)
        first, *others = types = [operand.type for operand in operands]
        converts = (
            first.kind is Kind.FLOAT
            or {other.kind for other in others} == {Kind.FLOAT}
            or choice_type(types).kind is Kind.FLOAT
        )
        self._note_float_ambiguity(types, converts=converts, is_pairwise=function == "map" and not converts)
        return [*map(_coerce_to_float, operands)] if converts else operands

    def _unify_options(
        self, options: Sequence[_Typed], *, is_pairwise: bool
    ) -> tuple[Sequence[_Typed], LogicalType]:
        """Converts values of which one is the result, and gives the result's type."""
        options = _parse_times(options)
        types = [option.type for option in options]
        result = choice_type(types)
        self.mixes_zones |= any(type_.kind is not Kind.NULL and type_.zone != result.zone for type_ in types)
        is_open = self._note_float_ambiguity(
            types, converts=result.kind is Kind.FLOAT, is_pairwise=is_pairwise
        )
        result = replace(result, folding=replace(result.folding, has_open_type=is_open))
        return [*map(_coerce_to_float, options)] if result.kind is Kind.FLOAT else options, result

    def _note_float_ambiguity(
        self, types: Sequence[LogicalType], *, converts: bool, is_pairwise: bool = False
    ) -> bool:
        """Whether versions 1 and 2 may have decided `converts` otherwise. Notes it if that changes a number."""
        numbers = [type_.folding for type_ in types if type_.kind not in (Kind.FLOAT, Kind.NULL)]
        is_open = any(type_.folding.has_open_type for type_ in types)
        if converts:
            is_open |= not all(number.is_literal if is_pairwise else number.is_certain for number in numbers)
            # Two constants that met before any float were merged into an exact column.
            is_open |= is_pairwise and len(numbers) > 1 and all(t.kind is not Kind.FLOAT for t in types[:2])
        elif any(type_.kind is Kind.FLOAT for type_ in types):
            is_open |= is_pairwise or all(number.is_possible for number in numbers)
        if is_open and any(number.may_round for number in numbers):
            self.ambiguities.add("a constant that is compared or combined with floats")
        return is_open

    def _cast_to_float32(self, arg: _Typed) -> _Typed:
        """A cast to float32. It rounds the plan's constants; the call that remains otherwise is the identity."""
        type_, folding = arg.type, arg.type.folding
        is_open = folding.is_possible and not folding.is_certain
        if is_open and (folding.values is None or not are_float32s(folding.values)):
            self.ambiguities.add("a constant that is cast to FLOAT")
        fits = type_.is_enumerated and all(abs(number) < FLOAT32_LIMIT for number in type_.constants)
        if fits and (type_.is_constant or not are_float32s(type_.constants)):
            result = LogicalType(Kind.FLOAT, sources=type_.sources, folding=Folding(has_open_type=is_open))
            return _Typed(_round_constants(arg, nearest_float32), result)
        result = LogicalType(sources=type_.sources, folding=Folding(has_open_type=is_open))
        return _Typed(call("to_float32", arg.expr), result)

    def _localize(self, args: list[_Typed]) -> list[_Typed]:
        """Reads constant local times in the zone of the other arguments, if these have exactly one."""
        zoned = [arg.type for arg in args if arg.type.zone]
        may_fold = any(type_.folding.is_possible and not type_.folding.is_certain for type_ in zoned)
        if may_fold and len({type_.zone for type_ in zoned}) > 1 and any(map(_is_local_time, args)):
            self.ambiguities.add("a local time beside times of several zones")
        zones = {type_.zone for type_ in zoned if type_.zone and type_.sources}
        if len(zones) != 1:
            return args
        return [
            _in_zone(arg, *zones) if _is_local_time(arg) and not arg.type.sources else arg for arg in args
        ]


def _is_local_time(value: _Typed) -> bool:
    return value.type.text is not None or (value.type.kind is Kind.TIME and not value.type.zone)


def _parse_times(values: Sequence[_Typed]) -> Sequence[_Typed]:
    """Reads string literals beside local times as times. In a branch of a union, the time may be an untyped null."""
    zones = {value.type.zone for value in values if value.type.kind is Kind.TIME}
    return [*map(_as_time, values)] if zones == {None} else values


def _as_time(value: _Typed) -> _Typed:
    if value.type.text is None:
        return value
    literal = Literal(type="timestamp", value=value.type.text)
    return _Typed(literal, literal_type(literal))


def _in_zone(value: _Typed, zone: str) -> _Typed:
    value = _as_time(value)
    if value.type.zone:
        return value
    expr = call("timezone", Literal(type="string", value=zone), value.expr)
    return _Typed(expr, replace(value.type, zone=zone))


def _compared_arg_indices(expr: Call) -> Sequence[int]:
    """The argument that a call compares, then those that it is compared with."""
    if expr.function == "map" and expr.args:
        return [0, *range(1, len(expr.args) - 1, 2)]
    return range(len(expr.args)) if expr.definition.unifies and expr.definition.result == "bool" else ()


def _returned_arg_indices(expr: Call) -> Sequence[int]:
    """The arguments of which a call returns one."""
    count = len(expr.args)
    if count and expr.function in ("case", "map", "checked"):
        return [*range(2 if expr.function == "map" else 1, count - 1, 2), count - 1]
    return range(count) if expr.function in ("coalesce", "least", "greatest") else ()


def _with_items(args: Sequence[_Typed], places: Sequence[int], items: Sequence[_Typed]) -> list[_Typed]:
    changed = dict(zip(places, items, strict=True))
    return [changed.get(at, arg) for at, arg in enumerate(args)]


def _coerce_to_float(value: _Typed) -> _Typed:
    return (
        value if are_floats(value.type.constants) else _Typed(_round_constants(value, float), LogicalType())
    )


def _round_constants(value: _Typed, rounding: Callable[[Fraction], float]) -> Expr:
    """The expression with a float in place of each constant that it can be."""
    expr, numbers = value.expr, sorted(value.type.constants)
    if not numbers:
        return expr
    if value.type.is_constant:
        return float_literal(rounding(numbers[0]))
    if isinstance(expr, Call) and (places := {*_returned_arg_indices(expr)}):
        args = (
            _round_constants(arg, rounding) if at in places else arg.expr for at, arg in enumerate(value.args)
        )
        return call(expr.function, *args)
    pairs = (
        part for number in numbers for part in (exact_expression(number), float_literal(rounding(number)))
    )
    return call("map", expr, *pairs, NULL if value.type.is_enumerated else expr)


def _types_after_join(how: str, columns: Columns, left: Collection[str]) -> Columns:
    if how in ("inner", "semi", "anti"):
        return {name: type_ for name, type_ in columns.items() if how == "inner" or name in left}
    return {
        name: replace(type_, folding=replace(type_.folding, is_literal=False))
        if how == ("left" if name in left else "right")
        else type_.or_null()
        for name, type_ in columns.items()
    }


def _types_after_storing(columns: Columns) -> Columns:
    """The columns after a table of totals or an exchange, where the prover picks the type of a column of nulls."""
    return {
        name: replace(
            type_,
            folding=Folding(has_open_type=True) if type_.kind is Kind.NULL else type_.folding.as_column(),
        )
        for name, type_ in columns.items()
    }
