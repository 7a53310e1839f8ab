"""A plan as one SQL query, which is the sentence of its receipt."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import count
from typing import Final

from zkp_nb.plan.expression_text import Level, Sql, identifier, printed
from zkp_nb.plan.expressions import TRUE, Call, Column, Expr, columns_of
from zkp_nb.plan.measure_text import aggregate_text, direction, window_text
from zkp_nb.plan.operators import (
    Aggregate,
    Filter,
    Join,
    Plan,
    Project,
    Scan,
    Sort,
    Union,
    Window,
    expressions_of,
    inputs_of,
    operators_of,
)

_LONGEST_INLINED: Final = 200
"""A longer expression is not repeated where its column is read, or the text could grow exponentially."""


_COLUMN: Final = re.compile(r'(?:(?:\w+|"[^"]*")\.)?(\w+|"[^"]*")')
"""A column, with or without its table. It also matches constants, which callers tell apart."""


def describe(plan: Plan, names: Mapping[str, str]) -> str:
    """The plan as a DuckDB query on one line. `names` has the unquoted name to show for each table."""
    return _Printer(plan, names).text()


class _Printer:
    """Prints one plan. A part that it has several times is printed once, in a WITH clause."""

    def __init__(self, plan: Plan, names: Mapping[str, str]) -> None:
        self._plan, self._names = plan, names
        self._taken = {each.lower() for each in names.values()}
        self._aliased: set[str] = set()
        self._steps: dict[Plan, tuple[str, _Select]] = {}
        distinct = [*dict.fromkeys(operators_of(plan))]
        self._readers = Counter(each for parent in distinct for each in inputs_of(parent))
        self._has_rowid = not any(name.lower() == "rowid" for each in distinct for name in _mentioned(each))

    def text(self) -> str:
        query = self._select(self._plan).text()
        steps = ", ".join(f"{name} AS ({select.text()})" for name, select in self._steps.values())
        return f"WITH {steps} {query}" if steps else query

    def _fresh(self, stem: str, start: int = 1) -> str:
        name = next(it for at in count(start) if (it := f"{stem}{at}").lower() not in self._taken)
        self._taken.add(name.lower())
        return identifier(name)

    def _is_step(self, plan: Plan) -> bool:
        return self._readers[plan] > 1 and not all(
            isinstance(it, Scan | Project) for it in operators_of(plan)
        )

    def _select(self, plan: Plan) -> _Select:
        if not self._is_step(plan):
            return self._operator(plan)
        if plan not in self._steps:
            select = self._operator(plan)
            self._steps[plan] = self._fresh("step"), select
        return _Select(self._steps[plan][0])

    def _operator(self, plan: Plan) -> _Select:
        match plan:
            case Scan():
                table = identifier(self._names[plan.table])
                if plan.position is None:
                    return _Select(table)
                if self._has_rowid:
                    return _Select(table, columns={plan.position: Sql("rowid")})
                return _Select(table, columns={plan.position: Sql("row_number() OVER () - 1")}).nested()
            case Join():
                if self._is_flat(plan):
                    return self._flat_join(plan)
                return _join(plan, self._select(plan.left), self._select(plan.right))
            case Union():
                branches = [*map(self._select, plan.inputs)]
                text = " UNION ALL ".join(f"({it.text()})" if it.order else it.text() for it in branches)
                return _Select(f"({text})", union=text)
            case Project(input=Sort() as sort) if not self._is_step(sort):
                return _sorted_projection(plan, sort, self._select(sort.input))
        return _applied(plan, self._select(plan.input))

    # Joins of tables whose columns were only renamed are printed with the tables' own names: `t.k = u.k`.

    def _is_flat(self, plan: Plan) -> bool:
        if not isinstance(plan, Join) or plan.how in ("semi", "anti") or _outputs(plan) is None:
            return False
        return any(self._renamed_scan(each) or self._is_flat(self._below(each)) for each in inputs_of(plan))

    def _below(self, plan: Plan) -> Plan:
        """The operator below projections that compute nothing."""
        while isinstance(plan, Project) and not self._is_step(plan):
            if not all(isinstance(each.expr, Column) for each in plan.columns):
                break
            plan = plan.input
        return plan

    def _renamed_scan(self, plan: Plan) -> bool:
        scan = self._below(plan)
        return isinstance(scan, Scan) and (self._has_rowid or scan.position is None)

    def _flat_join(self, plan: Join) -> _Select:
        left = self._flat(plan.left, _outputs(plan.left) or ())
        right = self._flat(plan.right, _outputs(plan.right) or (), may_join=False)
        columns = {**left.columns, **right.columns}
        return replace(left, joins=(*left.joins, _joined(plan, right.first, columns)), columns=columns)

    def _flat(self, plan: Plan, read: Collection[str], *, may_join: bool = True) -> _Select:
        """A FROM clause, and every column with the name of its table.

        Args:
            read: the columns that are read, which a scan needs to be told.
        """
        below = self._below(plan)
        is_open = self._renamed_scan(plan) or (may_join and self._is_flat(below) and not self._is_step(below))
        if isinstance(plan, Project) and is_open:
            inner = self._flat(plan.input, columns_of(*expressions_of(plan)))
            return replace(inner, columns={it.name: printed(it.expr, inner.columns) for it in plan.columns})
        if isinstance(plan, Join) and is_open:
            return self._flat_join(plan)
        if isinstance(plan, Scan):
            name = self._names[plan.table]
            table = alias = identifier(name)
            if name.lower() in self._aliased:
                alias = self._fresh(f"{name}_", 2)
                table += f" AS {alias}"
            self._aliased.add(name.lower())
            own = {it: "rowid" if it == plan.position else identifier(it) for it in read}
        else:
            source, alias = self._select(plan).nested().first, self._fresh("t")
            table, own = f"{source} AS {alias}", {it: identifier(it) for it in read}
        return _Select(table, star=False, columns={it: Sql(f"{alias}.{text}") for it, text in own.items()})


def _mentioned(plan: Plan) -> set[str]:
    """The column names that one operator reads or makes, but for a scan's."""
    made = [each.name for each in plan.measures] if isinstance(plan, Window) else _outputs(plan)
    return {*(made or ()), *columns_of(*expressions_of(plan))}


def _outputs(plan: Plan) -> list[str] | None:
    """The output columns, if the plan names them all."""
    match plan:
        case Scan():
            return None
        case Project():
            return [each.name for each in plan.columns]
        case Aggregate():
            return [*(each.name for each in plan.keys), *(each.name for each in plan.measures)]
        case Join(how="inner" | "left" | "right" | "full"):
            left, right = _outputs(plan.left), _outputs(plan.right)
            return None if left is None or right is None else left + right
    found = _outputs(inputs_of(plan)[0])
    return found and [*found, *(each.name for each in plan.measures)] if isinstance(plan, Window) else found


@dataclass(frozen=True)
class _Select:
    """A SELECT into which further operators may be merged.

    Attributes:
        star: the output begins with all columns of the FROM clause.
        columns: the other output columns.
        group: None unless rows are aggregated.
        windowed: whether it computes window functions, and `late` the columns that hold one.
        order: each key with its direction.
        union: the query that `first` holds, if that is a union.
    """

    first: str
    joins: tuple[tuple[str, str], ...] = ()
    where: tuple[Sql, ...] = ()
    star: bool = True
    columns: Mapping[str, Sql] = field(default_factory=dict)
    group: tuple[Sql, ...] | None = None
    having: tuple[Sql, ...] = ()
    windowed: bool = False
    late: frozenset[str] = frozenset()
    order: tuple[tuple[Sql, str], ...] = ()
    limit: int | None = None
    offset: int = 0
    union: str = ""

    @property
    def plain(self) -> bool:
        """Whether it has only FROM and WHERE."""
        return self.star and not self.columns and not self.order

    @property
    def is_table(self) -> bool:
        """Whether it only reads `first`."""
        return self.plain and not self.joins and not self.where

    def nested(self) -> _Select:
        """A SELECT of all its rows and columns."""
        return self if self.is_table else _Select(f"({self.text()})")

    def text(self) -> str:
        if self.union and self.is_table:
            return self.union
        outputs = [sql.text for sql in self.columns.values()]
        items = [
            sql.text if _column_in(sql) == identifier(name) else f"{sql.text} AS {identifier(name)}"
            for name, sql in self.columns.items()
        ]
        keys = [each.text for each in self.group or ()]
        sorted_by_outputs = all(sql.text in outputs for sql, _ in self.order)
        distinct = keys and keys == outputs and not self.having and sorted_by_outputs
        parts = ["SELECT DISTINCT" if distinct else "SELECT", ", ".join(["*"] * self.star + items), "FROM"]
        if all(how == "CROSS" for how, _ in self.joins):
            parts.append(", ".join([self.first, *(table for _, table in self.joins)]))
        else:
            parts += [self.first, *(f"{how} JOIN {table}".lstrip() for how, table in self.joins)]
        if self.where:
            parts += ["WHERE", _conjunction(self.where)]
        if self.group and not distinct:
            parts += ["GROUP BY", ", ".join(map(_key, self.group))]
        elif self.group == () and not any(each.aggregated for each in self.columns.values()):
            parts.append("GROUP BY ()")
        if self.having:
            parts += ["HAVING", _conjunction(self.having)]
        if order := [(sql, way) for sql, way in self.order if not sql.constant]:
            aliases = {sql.text: identifier(name) for name, sql in self.columns.items()}
            parts += [
                "ORDER BY",
                ", ".join(aliases.get(sql.text, sql.text) + way for sql, way in order),
            ]
        if self.limit is not None:
            parts.append(f"LIMIT {self.limit}")
        if self.offset:
            parts.append(f"OFFSET {self.offset}")
        return " ".join(parts)


def _column_in(sql: Sql) -> str | None:
    """The name of the column that it is, if it is one."""
    found = None if sql.constant else _COLUMN.fullmatch(sql.text)
    return found[1] if found else None


def _conjunction(terms: Sequence[Sql]) -> str:
    return " AND ".join(each.at(Level.AND) for each in terms) if len(terms) > 1 else terms[0].text


def _key(sql: Sql) -> str:
    """A key of GROUP BY, where a number alone would be an ordinal."""
    return f"coalesce({sql.text})" if sql.constant else sql.text


def _terms(predicate: Expr, columns: Mapping[str, Sql]) -> tuple[Sql, ...]:
    if isinstance(predicate, Call) and predicate.function == "and" and predicate.args:
        return tuple(term for each in predicate.args for term in _terms(each, columns))
    return () if predicate == TRUE else (printed(predicate, columns),)


def _applied(plan: Filter | Project | Aggregate | Window | Sort, select: _Select) -> _Select:
    """The SELECT with one more operator, in a new SELECT around it if the order of clauses requires that."""
    names = columns_of(*expressions_of(plan))
    read = [select.columns[name] for name in names if name in select.columns]
    late = select.windowed and isinstance(plan, Filter | Aggregate)
    late |= isinstance(plan, Window) and not select.late.isdisjoint(names)
    regrouped = select.group is not None and isinstance(plan, Aggregate)
    # In HAVING, a column inside a computed key could be taken for an alias.
    computed = any(not each.aggregated and not each.text.isidentifier() for each in read)
    unclear = select.group is not None and isinstance(plan, Filter) and computed
    if (
        select.order
        or late
        or regrouped
        or unclear
        or any(len(each.text) > _LONGEST_INLINED for each in read)
    ):
        select = select.nested()
    columns = select.columns
    match plan:
        case Filter() if select.group is None:
            return replace(select, where=select.where + _terms(plan.predicate, columns))
        case Filter():
            return replace(select, having=select.having + _terms(plan.predicate, columns))
        case Project():
            named = {each.name: printed(each.expr, columns) for each in plan.columns}
            held = frozenset(each.name for each in plan.columns if columns_of(each.expr) & select.late)
            return replace(select, star=False, columns=named, late=held)
        case Aggregate():
            keys = {each.name: printed(each.expr, columns) for each in plan.keys}
            measures = {each.name: aggregate_text(each, columns) for each in plan.measures}
            return replace(select, star=False, columns=keys | measures, group=tuple(keys.values()))
        case Window():
            added = {each.name: window_text(each, plan.partition, columns) for each in plan.measures}
            return replace(select, columns={**columns, **added}, windowed=True, late=select.late.union(added))
    order = tuple((printed(key.expr, columns), direction(key)) for key in plan.keys)
    result = replace(select, order=order, limit=plan.limit, offset=plan.offset)
    return _applied(plan, select.nested()) if _captures_key(result) else result


def _captures_key(select: _Select) -> bool:
    """Whether ORDER BY would take a column of the FROM clause for an output column of the same name."""
    outputs = {sql.text for sql in select.columns.values()}
    aliases = {identifier(name).lower() for name in select.columns}
    return any(sql.text not in outputs and sql.text.lower() in aliases for sql, _ in select.order)


def _sorted_projection(plan: Project, sort: Sort, select: _Select) -> _Select:
    def projected(ordered: _Select) -> _Select:
        columns = {each.name: printed(each.expr, ordered.columns) for each in plan.columns}
        return replace(ordered, star=False, columns=columns)

    ordered = _applied(sort, select)
    short = all(len(each.text) <= _LONGEST_INLINED for each in ordered.columns.values())
    if short and not _captures_key(result := projected(ordered)):
        return result
    qualified = {name: Sql(f"unsorted.{identifier(name)}") for name in columns_of(*expressions_of(sort))}
    return projected(_applied(sort, _Select(f"({select.text()}) AS unsorted", columns=qualified)))


def _join(plan: Join, left: _Select, right: _Select) -> _Select:
    """The two sides share no column name, so the condition needs no table names."""
    if not left.plain or (left.where and plan.how in ("right", "full")):
        left = left.nested()
    if plan.how in ("semi", "anti"):
        right = right if right.plain else right.nested()
        exists = f"EXISTS ({replace(right, where=right.where + _terms(plan.on, {})).text()})"
        term = Sql(exists) if plan.how == "semi" else Sql(f"NOT {exists}", Level.NOT)
        return replace(left, where=(*left.where, term))
    return replace(left, joins=(*left.joins, _joined(plan, right.nested().first, {})))


def _joined(plan: Join, table: str, columns: Mapping[str, Sql]) -> tuple[str, str]:
    if plan.how == "inner" and plan.on == TRUE:
        return "CROSS", table
    return "" if plan.how == "inner" else plan.how.upper(), f"{table} ON {printed(plan.on, columns).text}"
