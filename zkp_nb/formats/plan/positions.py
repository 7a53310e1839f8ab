"""How a plan's result depends on row order. The answers are conservative."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, columns_of, conjuncts
from zkp_nb.formats.plan.lineage import ORDER, Origins, lineage_of
from zkp_nb.formats.plan.operators import Plan, Schemas, inputs_of, names_of
from zkp_nb.formats.plan.recursion import cache_recursion
from zkp_nb.util.shared_work import shared_by

_MAX_STEPS: Final = 5000


def top_sort(plan: Plan) -> op.Sort | None:
    """The sort that orders the output."""
    plan = plan.input if isinstance(plan, op.Project) else plan
    return plan if isinstance(plan, op.Sort) else None


@shared_by()
def has_total_order(plan: Plan, schemas: Schemas, keys: int | None = None) -> bool:
    """Whether the plan leaves no choice of the order of its output rows.

    Args:
        keys: how many keys of the top sort count; all of them by default.
    """
    sort = top_sort(plan)
    if sort is None:
        return ties_are_equal(plan, (), None, schemas)
    shown = [column.expr for column in plan.columns] if isinstance(plan, op.Project) else None
    return ties_are_equal(sort, [key.expr for key in sort.keys[:keys]], shown, schemas)


def ties_are_equal(rows: Plan, keys: Sequence[Expr], shown: Sequence[Expr] | None, schemas: Schemas) -> bool:
    """Whether rows that agree in the keys agree in some expressions, by default in all columns."""
    known = _determined_columns(keys)
    if shown is None:
        shown = [Column(name=name) for name in names_of(rows, schemas)]
    are_equal = all(expr in keys or columns_of(expr) <= known for expr in shown)
    return are_equal or are_distinct(rows, keys, schemas)


def are_distinct(rows: Plan, keys: Sequence[Expr], schemas: Schemas) -> bool:
    """Whether no two rows agree in the keys."""
    return _is_key(rows, _determined_columns(keys), schemas, iter(range(_MAX_STEPS)))


def _determined_columns(exprs: Iterable[Expr]) -> set[str]:
    """The columns whose values follow from those of the expressions."""
    names: set[str] = set()
    for expr in exprs:
        match expr:
            case Column(name=name):
                names.add(name)
            case Call(function="neg", args=(arg,)) | Call(function="shuffled", args=(arg, *_)):
                names |= _determined_columns([arg])
            case Call(function="+" | "-", args=(Column(name=name), Literal(type="number", value=value))):
                names |= set() if value.endswith("inf") else {name}
    return names


def _is_key(plan: Plan, names: Collection[str], schemas: Schemas, steps: Iterator[int]) -> bool:
    """Whether no two rows agree in these columns. Nulls agree.

    Args:
        steps: bounds the work, which doubles with each nested join.
    """
    if next(steps, None) is None:
        return False
    match plan:
        case op.Scan():
            return plan.position in names
        case op.Regress():
            return any(output.quantity == "term" and output.name in names for output in plan.outputs)
        case op.Sort(limit=1):
            return True
        case op.Project():
            return _is_key(
                plan.input,
                _determined_columns(it.expr for it in plan.columns if it.name in names),
                schemas,
                steps,
            )
        case op.Aggregate():
            picked = (it.arg for it in plan.measures if it.name in names and it.function in _PICKING)
            return all(each.name in names for each in plan.keys) or any(
                arg and _is_key(plan.input, _determined_columns([arg]), schemas, steps) for arg in picked
            )
        case op.Window():
            numbered = any(it.name in names and it.function == "row_number" for it in plan.measures)
            if numbered and columns_of(*plan.partition) <= {*names}:
                return True
        case op.Join():
            return _is_key_of_join(plan, {*names}, schemas, steps)
        case op.Union():
            return _is_key_of_union(plan, names, schemas, steps)
    return _is_key(plan.input, names, schemas, steps)


_PICKING = ("min", "max", "first", "last")


def _is_key_of_join(plan: op.Join, names: set[str], schemas: Schemas, steps: Iterator[int]) -> bool:
    left, right = (_is_key(each, names, schemas, steps) for each in inputs_of(plan))
    if plan.how in ("semi", "anti"):
        return left
    if plan.how == "full":
        # An unmatched row of each side could have only nulls in these columns.
        return left and right and any(_is_never_null(it, name) for it in inputs_of(plan) for name in names)

    def has_one_partner(side: Plan) -> bool:
        own = {*names_of(side, schemas)}
        equated = (
            a
            for term in conjuncts(plan.on)
            if isinstance(term, Call) and term.function in ("=", "not_distinct") and len(term.args) == 2
            for a, b in (term.args, term.args[::-1])
            if own.isdisjoint(columns_of(b))
        )
        return _is_key(side, names | _determined_columns(equated), schemas, steps)

    return (left and plan.how != "right" and has_one_partner(plan.right)) or (
        right and plan.how != "left" and has_one_partner(plan.left)
    )


def _is_key_of_union(plan: op.Union, names: Collection[str], schemas: Schemas, steps: Iterator[int]) -> bool:
    """Each input needs a key, and constants in the same columns that tell it from the others."""
    places = [at for at, name in enumerate(names_of(plan, schemas)) if name in names]
    own = [[names_of(each, schemas)[at] for at in places] for each in plan.inputs]
    tags = [
        [_constant_values(branch, name, schemas) for name in keys]
        for branch, keys in zip(plan.inputs, own, strict=True)
    ]
    apart = all(
        any(a and b and a.isdisjoint(b) for a, b in zip(ours, theirs, strict=True))
        for at, ours in enumerate(tags)
        for theirs in tags[:at]
    )
    return apart and all(
        _is_key(branch, keys, schemas, steps) for branch, keys in zip(plan.inputs, own, strict=True)
    )


@cache_recursion
def _constant_values(plan: Plan, name: str, schemas: Schemas) -> set[int] | None:
    """The values of a column, if they are integers that are written in the plan."""
    match plan:
        case op.Project():
            match next(each.expr for each in plan.columns if each.name == name):
                case Literal(type="number", value=value) if value.isdecimal() and len(value) < 20:
                    return {int(value)}
                case Column(name=source):
                    return _constant_values(plan.input, source, schemas)
        case op.Union():
            at = names_of(plan, schemas).index(name)
            branches = [_constant_values(each, names_of(each, schemas)[at], schemas) for each in plan.inputs]
            return {tag for each in branches for tag in each or ()} if all(branches) else None
        case op.Filter() | op.Sort() | op.Window() if name in names_of(plan.input, schemas):
            return _constant_values(plan.input, name, schemas)
    return None


def _is_never_null(plan: Plan, name: str) -> bool:
    match plan:
        case op.Scan():
            return name == plan.position
        case op.Project():
            sources = _determined_columns(each.expr for each in plan.columns if each.name == name)
            return any(_is_never_null(plan.input, each) for each in sources)
        case op.Filter() | op.Sort() | op.Window() | op.Predict():
            return _is_never_null(plan.input, name)
    return False


class Dependence(NamedTuple):
    """The scanned tables in which the order of rows matters.

    Attributes:
        content: for which rows the result has, or for their values.
        order: for the order of its rows.
    """

    content: frozenset[str]
    order: frozenset[str]


@shared_by()
def position_dependence(plan: Plan, schemas: Schemas) -> Dependence:
    """The tables on whose row numbers the result depends."""
    lineage = lineage_of(plan, schemas)

    def ordered_tables(origins: Origins) -> frozenset[str]:
        return frozenset(table for table in op.tables_of(plan) if (table, ORDER) in origins)

    order = lineage.order if top_sort(plan) else frozenset()
    return Dependence(ordered_tables(lineage.rows.union(*lineage.columns.values())), ordered_tables(order))
