"""What each operator of a plan does to a relation of symbols."""

from __future__ import annotations

import json
from collections.abc import Callable, Container, Iterable, Mapping, Sequence
from dataclasses import replace
from itertools import count
from typing import Final, NamedTuple

from zkp_nb.formats.plan import expressions
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal
from zkp_nb.formats.plan.time_windows import Span, split_argument
from zkp_nb.verification.flow.symbols import (
    NO,
    NOTHING,
    ONE,
    ONE_ROW,
    SINGLE,
    YES,
    Kind,
    Rows,
    Symbol,
    list_of,
    literal_of,
    number_of,
    walk,
)

_NUMBERINGS: Final = (Kind.POSITION, Kind.CHOSEN, Kind.NUMBER, Kind.TIE)
_EQUALITIES: Final = ("=", "not_distinct")
_OF_ONE_VALUE: Final = ("sum", "avg", "min", "max", "first", "last")
"""The measures whose result for a single value is that value."""

FULL_JOIN: Final = "full join"
"""The `settings` of its `STEP`, and of each `COMPUTED` column, whose first argument is its value in one side."""

Columns = Mapping[str, Symbol]


class Relation(NamedTuple):
    """A table, or the result of an operator. Its `order` has no ties, and is empty if it has none."""

    rows: Rows
    columns: Columns
    order: tuple[Symbol, ...] = ()


class Choices(NamedTuple):
    """What one step leaves to its prover.

    Attributes:
        id_of: given the name of a choice, returns what tells it from the same choice in other steps.
        operators: those whose ties or margins may decide their results.
    """

    id_of: Callable[[str], str]
    operators: Container[op.Plan] = ()


def plan_relations(
    plan: op.Plan, tables: Mapping[str, Relation], choices: Choices, *, for_ids: bool = False
) -> Mapping[op.Plan, Relation]:
    """Returns the result of each operator of a plan. The ids of steps take a full join as a whole."""
    numbers = count()

    def exact_result(operator: op.Plan, inputs: list[Relation]) -> Relation:
        match operator:
            case op.Scan():
                return _scanned(tables[operator.table], operator.position)
            case op.Predict():
                return _predicted(operator, inputs[0], tables[operator.model])
            case op.Project():
                return _projected(operator, inputs[0], choices)
            case op.Join(how="full"):
                return _fully_joined(inputs[0], inputs[1], operator.on, is_whole=for_ids)
            case op.Join():
                return joined(inputs[0], inputs[1], operator.how, operator.on)
            case op.Union():
                return _stacked(inputs)
        return _unary(operator, inputs[0])

    def result(operator: op.Plan, inputs: list[Relation]) -> Relation:
        relation = exact_result(operator, inputs)
        if operator not in choices.operators or isinstance(operator, op.Scan | op.Union):
            return relation
        choice = Symbol(Kind.PICKED, name=str(next(numbers)), table=choices.id_of(Kind.PICKED))
        return _with_choice(relation, inputs, choice)

    return op.fold(plan, result)


def _with_choice(relation: Relation, inputs: Sequence[Relation], choice: Symbol) -> Relation:
    """Returns the result of an operator in which the prover could influence all that it calculates or decides."""
    copied = {value for source in inputs for value in source.columns.values()}
    columns = {
        name: value if value in copied else replace(choice, args=(value,))
        for name, value in relation.columns.items()
    }
    before, rows = inputs[0].rows, relation.rows
    if rows == before or rows.is_scalar:
        return Relation(rows, columns)
    kept = before.conditions & rows.conditions
    decided = replace(choice, args=tuple(test for test in rows.sorted_conditions if test not in kept))
    return Relation(Rows(rows.unit, rows.links, kept | {decided}), columns)


def symbol_of(expr: Expr, columns: Columns) -> Symbol:
    """Returns the symbol of an expression, given those of the columns."""
    done: dict[Expr, Symbol] = {}

    def convert(part: Expr) -> Symbol:
        if isinstance(part, Column):
            return columns[part.name]
        if isinstance(part, Literal):
            return literal_of(part)
        assert isinstance(part, Call), "Only a whole output column can be opaque."
        if part not in done:
            done[part] = _call(part.function, tuple(map(convert, part.args)))
        return done[part]

    return convert(expr)


def _call(function: str, args: tuple[Symbol, ...]) -> Symbol:
    # `row_number() - 1` is the number that a scan of the same rows gives.
    if function == "-" and args[1:] == (ONE,) and (number := _without_offset(args[0])) != args[0]:
        return number
    if function == "coalesce" and args[1:] == (NO,):
        is_flag = args[0].kind == "case" and args[0].args[1:] == (YES, NOTHING)
        test = args[0].args[0] if is_flag else args[0]
        simplified = test if _is_never_null(test) else Symbol(function, (test, NO))
        return (
            simplified if simplified.args == args else replace(simplified, as_written=Symbol(function, args))
        )
    return Symbol(function, args)


def _is_never_null(test: Symbol) -> bool:
    if test.kind in ("<", ">=") and test.args[1].settings == "number":
        return test.args[0].kind in ("shuffled", *_NUMBERINGS)
    return test.kind == "is_null"


def sort_keys(keys: Iterable[op.SortKey], columns: Columns) -> list[Symbol]:
    """Returns the symbols of some sort keys, with their directions."""
    symbols = []
    for key in keys:
        symbol = symbol_of(key.expr, columns)
        if key.descending:
            symbol = Symbol(Kind.DESCENDING, (symbol,))
        if key.nulls_first:
            symbol = Symbol(Kind.NULLS_FIRST, (symbol,))
        symbols.append(symbol)
    return symbols


def order_by(keys: Iterable[Symbol], rows: Rows) -> tuple[Symbol, ...]:
    """Returns the order that some keys give to rows. Sorting by a row number is sorting by what it counts."""
    order: list[Symbol] = []
    for key in keys:
        number = _without_offset(key)
        for part in number.args if number.kind == Kind.NUMBER else (number,):
            order.append(part)
            if identifies(part, rows):
                return tuple(order)
    return (*order, Symbol(Kind.TIE, rows=Rows(rows.unit, rows.links)))


def _without_offset(key: Symbol) -> Symbol:
    is_offset = key.kind == "+" and key.args[1:] == (ONE,) and key.args[0].kind in _NUMBERINGS
    return key.args[0] if is_offset else key


def identifies(value: Symbol, rows: Rows) -> bool:
    """Whether a value is a row number that no two of these rows share."""
    number = _without_offset(value)
    while number.kind == "shuffled":
        number = number.args[0]
    if number.kind not in _NUMBERINGS or number.rows is None:
        return False
    return number.rows.unit == rows.unit and number.rows.links[: len(rows.links)] == rows.links


def _row_number(order: tuple[Symbol, ...], rows: Rows) -> Symbol:
    if len(order) == 1 and order[0].kind in (Kind.POSITION, Kind.CHOSEN) and order[0].rows == rows:
        return order[0]
    return Symbol(Kind.NUMBER, order, rows=rows)


def position_in(table: Relation) -> Symbol:
    """Returns the number of each row of a table, from 0."""
    return _row_number(table.order, table.rows)


def whole_step(
    inputs: Sequence[Relation],
    names: Iterable[str],
    *,
    settings: str = "",
    table: str = "",
    is_proven: bool = True,
) -> Relation:
    """Returns the result of a step that is not followed, in which everything may depend on all of its inputs."""
    read = []
    for relation in inputs:
        values = Symbol(Kind.LIST, tuple(relation.columns.values()), json.dumps([*relation.columns]))
        read += [relation.rows.symbol, values, list_of(relation.order)]
    if not is_proven:
        read.append(Symbol(Kind.UNPROVEN, table=table))
    unit = Symbol(Kind.STEP, tuple(read), settings=settings, table=table)
    return Relation(Rows(unit), {name: Symbol(Kind.COMPUTED, (unit,), name) for name in names})


def _scanned(table: Relation, position: str | None) -> Relation:
    if position is None:
        return Relation(table.rows, table.columns)
    return Relation(table.rows, {**table.columns, position: position_in(table)})


def _projected(project: op.Project, source: Relation, choices: Choices) -> Relation:
    columns = {}
    for column in project.columns:
        if isinstance(column.expr, expressions.Opaque):
            columns[column.name] = Symbol(Kind.UNPROVEN, name=column.name, table=choices.id_of(column.name))
        else:
            columns[column.name] = symbol_of(column.expr, source.columns)
    return Relation(source.rows, columns)


def _predicted(predict: op.Predict, source: Relation, model: Relation) -> Relation:
    features = [symbol_of(feature, source.columns) for feature in predict.features]
    read = (*features, *model.columns.values())
    forest = predict.forest.model_dump_json()
    outputs = {
        output.name: Symbol(Kind.COMPUTED, read, settings=f"{forest} {output.score}")
        for output in predict.outputs
    }
    return Relation(source.rows, {**source.columns, **outputs})


class Prediction(NamedTuple):
    """The output of a forest: the id of its table, its features, and the number of its score, or None for the class."""

    model: str
    features: Sequence[Symbol]
    score: int | None


def prediction_of(value: Symbol) -> Prediction | None:
    """Returns the prediction that a value is, if it is one."""
    if value.kind != Kind.COMPUTED or value.name or value.rows or not value.args:
        return None
    model, score = value.args[-1].rows, value.settings.rpartition(" ")[2]
    if value.args[-1].kind != Kind.COLUMN or model is None or not value.settings.startswith("{"):
        return None
    features = [arg for arg in value.args if (arg.kind, arg.rows) != (Kind.COLUMN, model)]
    return Prediction(model.unit.table, features, int(score) if score.isdecimal() else None)


def _unary(operator: op.Plan, source: Relation) -> Relation:
    rows, columns = source.rows, source.columns
    match operator:
        case op.Filter():
            return Relation(rows.where(symbol_of(operator.predicate, columns)), columns)
        case op.Sort(limit=None, offset=0):
            return source
        case op.Sort():
            number = _row_number(order_by(sort_keys(operator.keys, columns), rows), rows)
            if operator.offset:
                rows = rows.where(Symbol(">=", (number, number_of(operator.offset))))
            if operator.limit:
                rows = rows.where(Symbol("<", (number, number_of(operator.offset + operator.limit))))
            return Relation(rows, columns)
        case op.Window():
            partition = [symbol_of(key, columns) for key in operator.partition]
            windows = {measure.name: _window(measure, partition, source) for measure in operator.measures}
            return Relation(rows, {**columns, **windows})
        case op.Aggregate():
            return _aggregated(operator, source)
    assert isinstance(operator, op.Regress)
    operands = {
        str(place): symbol_of(expr, columns) for place, expr in enumerate(op.expressions_of(operator))
    }
    bare = op.map_expressions(operator, lambda expr: expressions.NULL)
    settings = bare.model_dump_json(exclude={"input"})
    return whole_step(
        [Relation(rows, operands)], (output.name for output in operator.outputs), settings=settings
    )


def _window(measure: op.Measure, partition: Sequence[Symbol], source: Relation) -> Symbol:
    if measure.function == "row_number" and not partition:
        order = order_by(sort_keys(measure.order, source.columns), source.rows)
        return Symbol("+", (_row_number(order, source.rows), ONE))
    return _measure(Kind.STATISTIC, measure, partition, source)


def _measure(kind: Kind, measure: op.Measure, keys: Sequence[Symbol], source: Relation) -> Symbol:
    arg, qualifier = split_argument(measure)
    value = symbol_of(arg, source.columns) if arg else NOTHING
    order: Sequence[Symbol] = sort_keys(measure.order, source.columns)
    if order and identifies(
        order[-1], source.rows
    ):  # With ties, a rank tells keys from the order that they give.
        order = order_by(order, source.rows)
    settings: list[object] = [measure.distinct, measure.fraction, measure.offset, measure.frame]
    # Neither qualifier reads a row outside the frame. A span's time chooses among those rows, as their order does.
    if isinstance(qualifier, Span):
        settings.append(qualifier[1:])
        order = (*order, symbol_of(qualifier.time, source.columns))
    elif qualifier:
        settings += [(), qualifier]
    operands = (value, list_of(keys), list_of(order))
    return Symbol(kind, operands, measure.function, source.rows, json.dumps(settings))


def _aggregated(aggregate: op.Aggregate, source: Relation) -> Relation:
    keys = {key.name: symbol_of(key.expr, source.columns) for key in aggregate.keys}
    unit = Symbol(Kind.GROUPS, tuple(keys.values()), rows=source.rows)
    columns = {name: Symbol(Kind.GROUP_KEY, (key, unit)) for name, key in keys.items()}
    for measure in aggregate.measures:
        if not keys and source.rows.is_scalar and measure.arg and measure.function in _OF_ONE_VALUE:
            columns[measure.name] = symbol_of(measure.arg, source.columns)
        else:
            columns[measure.name] = _measure(
                Kind.TOTAL if keys else Kind.STATISTIC, measure, unit.args, source
            )
    return Relation(Rows(unit), columns)


def _stacked(branches: Sequence[Relation]) -> Relation:
    rows = Rows(Symbol(Kind.UNION, tuple(branch.rows.symbol for branch in branches)))
    by_position = zip(*(branch.columns.values() for branch in branches), strict=True)
    stacks = (Symbol(Kind.STACKED, values, rows=rows) for values in by_position)
    return Relation(rows, dict(zip(branches[0].columns, stacks, strict=True)))


def joined(left: Relation, right: Relation, how: str, on: Expr, *, is_unique: bool = False) -> Relation:
    """Returns the result of a join. With `is_unique`, it is proven that no left row has two partners."""
    if how == "right":
        swapped = joined(right, left, "left", on)
        return swapped._replace(
            columns={name: swapped.columns[name] for name in (*left.columns, *right.columns)}
        )
    condition = _join_condition(left, right, on)
    if how in ("left", "inner"):
        if condition == YES and right.rows.is_scalar:
            return Relation(left.rows, {**left.columns, **right.columns})
        if _finds_own_row(condition, left.rows, right.rows) and (
            how == "inner" or right.rows.conditions <= left.rows.conditions
        ):
            return Relation(left.rows.where(*right.rows.conditions), {**left.columns, **right.columns})
    is_single = is_unique or how in ("semi", "anti") or _has_one_partner(condition, right.rows)
    if is_single:
        link = Symbol(Kind.LINK, (condition,), SINGLE, right.rows)
    else:
        link = Symbol(Kind.LINK, (condition, *left.rows.links), rows=right.rows)
    matched = Symbol(Kind.MATCHED, (link,))
    if how in ("semi", "anti"):
        return Relation(
            left.rows.where(matched if how == "semi" else Symbol("not", (matched,))), left.columns
        )
    rows = left.rows if is_single else replace(left.rows, links=(*left.rows.links, link))
    taken = {name: Symbol(Kind.JOINED, (value, link)) for name, value in right.columns.items()}
    always_matches = (
        condition == YES and right.rows == Rows(right.rows.unit) and right.rows.unit.name == ONE_ROW
    )
    return Relation(
        rows.where(matched) if how == "inner" and not always_matches else rows, {**left.columns, **taken}
    )


def _join_condition(left: Relation, right: Relation, on: Expr) -> Symbol:
    marked = {name: Symbol(Kind.RIGHT, (value,)) for name, value in right.columns.items()}
    return symbol_of(on, {**left.columns, **marked})


def _fully_joined(left: Relation, right: Relation, on: Expr, *, is_whole: bool) -> Relation:
    """Its rows are not followed. Unless it is taken as a whole, each column reads only those and its own operand."""
    names = (*left.columns, *right.columns)
    sides = [side if is_whole else side._replace(columns={}) for side in (left, right)]
    sides.append(Relation(left.rows, {"on": _join_condition(left, right, on)}))
    whole = whole_step([*map(_with_numbered_columns, sides)], map(str, range(len(names))), settings=FULL_JOIN)
    if is_whole:
        return Relation(whole.rows, dict(zip(names, whole.columns.values(), strict=True)))
    columns = {
        name: Symbol(Kind.COMPUTED, (value, whole.rows.unit), side, settings=FULL_JOIN)
        for side, relation in (("left", left), ("right", right))
        for name, value in relation.columns.items()
    }
    return Relation(whole.rows, columns)


def _with_numbered_columns(relation: Relation) -> Relation:
    """The names inside a plan are the translator's, and no choice of the author."""
    return relation._replace(
        columns={str(place): value for place, value in enumerate(relation.columns.values())}
    )


def join_keys(condition: Symbol) -> list[tuple[Symbol, Symbol] | None]:
    """Returns the left and the right value of each equality of a link's condition, and None for any other test."""
    keys: list[tuple[Symbol, Symbol] | None] = []
    for test in condition.args if condition.kind == "and" else (condition,):
        sides = sorted(test.args, key=lambda side: side.kind == Kind.RIGHT)
        is_equality = test.kind in _EQUALITIES and len(sides) == 2 and sides[1].kind == Kind.RIGHT
        if is_equality and not _reads_right_row(sides[0]):
            keys.append((sides[0], sides[1].args[0]))
        else:
            keys.append(None)
    return keys


def _reads_right_row(value: Symbol) -> bool:
    # Only calls are entered, since a symbol of an earlier join speaks of that join's right row.
    parts = walk([value], lambda part: () if isinstance(part.kind, Kind) else part.args)
    return any(part.kind == Kind.RIGHT for part in parts)


def _finds_own_row(condition: Symbol, left: Rows, right: Rows) -> bool:
    match join_keys(condition):
        case [(ours, theirs)]:
            return (
                ours == theirs
                and left.links == right.links
                and identifies(ours, left)
                and identifies(ours, right)
            )
    return False


def _has_one_partner(condition: Symbol, right: Rows) -> bool:
    keys = {pair[1] for pair in join_keys(condition) if pair}
    if any(identifies(key, right) for key in keys):
        return True
    unit = right.unit
    if unit.name == ONE_ROW and not right.links:
        return True
    return not right.links and finds_one_group(condition, unit)


def finds_one_group(condition: Symbol, unit: Symbol) -> bool:
    """Whether the right side of a join is a grouping, and the condition compares each of its keys."""
    keys = {pair[1] for pair in join_keys(condition) if pair}
    return unit.kind == Kind.GROUPS and all(Symbol(Kind.GROUP_KEY, (key, unit)) in keys for key in unit.args)
