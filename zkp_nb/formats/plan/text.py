"""A plan as one SQL query, which is the sentence of its receipt."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping
from dataclasses import replace
from itertools import count

from zkp_nb.formats.plan.expression_text import Sql, identifier, printed
from zkp_nb.formats.plan.expressions import Column, columns_of
from zkp_nb.formats.plan.measure_text import estimate_text, regression_text
from zkp_nb.formats.plan.operators import (
    Aggregate,
    Filter,
    Join,
    Named,
    Plan,
    Predict,
    Project,
    Regress,
    Scan,
    Sort,
    Union,
    Window,
    expressions_of,
    inputs_of,
    operators_of,
)
from zkp_nb.formats.plan.readable_names import with_readable_names
from zkp_nb.formats.plan.select_text import Select, applied, join_clause, joined, predicted, sorted_projection


def describe(
    plan: Plan, names: Mapping[str, str], *, has_rowid: bool = False, columns: Collection[str] = ()
) -> str:
    """The plan as a DuckDB query on one line. `names` has the unquoted name to show for each table.

    Args:
        has_rowid: a table has a column called `rowid`, so that name cannot stand for row numbers.
        columns: those of the tables and of the result, if they are known. No intermediate column gets such a name.
    """
    return _Printer(
        _with_named_scans(with_readable_names(plan, columns), None), names, has_rowid=has_rowid
    ).text()


class _Printer:
    """Prints one plan. A part that it has several times is printed once, in a WITH clause."""

    def __init__(self, plan: Plan, names: Mapping[str, str], *, has_rowid: bool) -> None:
        self._plan, self._names = plan, names
        self._taken = {each.lower() for each in names.values()}
        self._aliased: set[str] = set()
        self._steps: dict[Plan, tuple[str, Select]] = {}
        distinct = [*dict.fromkeys(operators_of(plan))]
        self._readers = Counter(each for parent in distinct for each in inputs_of(parent))
        mentioned = {name.lower() for each in distinct for name in _mentioned(each)}
        self._is_rowid_free = not has_rowid and "rowid" not in mentioned

    def text(self) -> str:
        query = self._select(self._plan).text()
        steps = ", ".join(f"{name} AS ({select.text()})" for name, select in self._steps.values())
        return f"WITH {steps} {query}" if steps else query

    def _fresh(self, stem: str) -> str:
        candidates = (f"{stem}_{at}" if at > 1 else stem for at in count(1))
        name = next(candidate for candidate in candidates if candidate.lower() not in self._taken)
        self._taken.add(name.lower())
        return identifier(name)

    def _alias(self, plan: Plan) -> str:
        """A new name for a subquery, after its first table and its last aggregate or union."""
        kind = ""
        while not isinstance(plan, Scan):
            if isinstance(plan, Aggregate):
                kind = kind or ("groups" if plan.keys else "statistics")
            elif isinstance(plan, Union):
                kind = kind or "stacked"
            plan = inputs_of(plan)[0]
        return self._fresh(f"{self._names[plan.table]}_{kind or 'rows'}")

    def _is_step(self, plan: Plan) -> bool:
        return self._readers[plan] > 1 and not all(
            isinstance(it, Scan | Project) for it in operators_of(plan)
        )

    def _select(self, plan: Plan) -> Select:
        if not self._is_step(plan):
            return self._operator(plan)
        if plan not in self._steps:
            select = self._operator(plan)
            self._steps[plan] = self._alias(plan), select
        return Select(self._steps[plan][0])

    def _operator(self, plan: Plan) -> Select:
        match plan:
            case Scan():
                table = identifier(self._names[plan.table])
                if plan.position is None:
                    return Select(table)
                if self._is_rowid_free:
                    return Select(table, columns={plan.position: Sql("rowid")})
                return Select(table, columns={plan.position: Sql("row_number() OVER () - 1")}).nested()
            case Join():
                if self._is_flat(plan):
                    return self._flat_join(plan)
                return joined(plan, self._select(plan.left), self._select(plan.right))
            case Union():
                branches = [*map(self._select, plan.inputs)]
                text = " UNION ALL ".join(f"({it.text()})" if it.order else it.text() for it in branches)
                return Select(f"({text})", union=text)
            case Regress():
                table = regression_text(plan, {}, self._select(plan.input).nested().first)
                return Select(
                    table, star=False, columns={output.name: estimate_text(output) for output in plan.outputs}
                )
            case Predict():
                return predicted(plan, identifier(self._names[plan.model]), self._select(plan.input))
            case Project(input=Sort() as sort) if not self._is_step(sort):
                return sorted_projection(plan, sort, self._select(sort.input))
        return applied(plan, self._select(plan.input))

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
        return isinstance(scan, Scan) and (self._is_rowid_free or scan.position is None)

    def _flat_join(self, plan: Join) -> Select:
        left = self._flat(plan.left, _outputs(plan.left) or ())
        right = self._flat(plan.right, _outputs(plan.right) or (), may_join=False)
        columns = {**left.columns, **right.columns}
        return replace(left, joins=(*left.joins, join_clause(plan, right.first, columns)), columns=columns)

    def _flat(self, plan: Plan, read: Collection[str], *, may_join: bool = True) -> Select:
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
                alias = self._fresh(name)
                table += f" AS {alias}"
            self._aliased.add(name.lower())
            own = {it: "rowid" if it == plan.position else identifier(it) for it in read}
        else:
            source, alias = self._select(plan).nested().first, self._alias(plan)
            table, own = f"{source} AS {alias}", {it: identifier(it) for it in read}
        return Select(table, star=False, columns={it: Sql(f"{alias}.{text}") for it, text in own.items()})


def _with_named_scans(plan: Plan, read: set[str] | None) -> Plan:
    """The plan with a projection on each joined scan that numbers its rows, if its columns can be inferred.

    Args:
        read: the columns that are read of the plan; None if all are.
    """
    own = columns_of(*expressions_of(plan))
    match plan:
        case Scan():
            return plan
        case Union():
            return plan.model_copy(
                update={"inputs": tuple(_with_named_scans(it, None) for it in plan.inputs)}
            )
        case Project() | Aggregate() | Regress():
            return plan.model_copy(update={"input": _with_named_scans(plan.input, own)})
        case Filter() | Window() | Predict() | Sort():
            below = None if read is None else read.difference(_added(plan)) | own
            return plan.model_copy(update={"input": _with_named_scans(plan.input, below)})

    def side(ours: Plan, theirs: Plan) -> Plan:
        others = _outputs(theirs)
        if read is None or others is None or plan.how in ("semi", "anti"):
            return _with_named_scans(ours, None)
        names = (read | own).difference(others)
        if isinstance(ours, Scan) and ours.position is not None and names:
            return Project(
                input=ours, columns=tuple(Named(name=it, expr=Column(name=it)) for it in sorted(names))
            )
        return _with_named_scans(ours, names)

    return plan.model_copy(update={"left": side(plan.left, plan.right), "right": side(plan.right, plan.left)})


def _mentioned(plan: Plan) -> set[str]:
    """The column names that one operator reads or makes, but for a scan's."""
    made = _added(plan) if isinstance(plan, Window | Predict) else _outputs(plan)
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
        case Regress():
            return [output.name for output in plan.outputs]
        case Join(how="inner" | "left" | "right" | "full"):
            left, right = _outputs(plan.left), _outputs(plan.right)
            return None if left is None or right is None else left + right
    found = _outputs(inputs_of(plan)[0])
    return found and [*found, *_added(plan)]


def _added(plan: Plan) -> list[str]:
    """The columns that an operator appends to those of its input."""
    if isinstance(plan, Predict):
        return [output.name for output in plan.outputs]
    return [measure.name for measure in plan.measures] if isinstance(plan, Window) else []
