"""A plan as one SQL query, which is the sentence of its receipt."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping
from dataclasses import replace
from itertools import count

from zkp_nb.formats.plan.expression_text import Sql, identifier, to_sql
from zkp_nb.formats.plan.expressions import Column, columns_of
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
from zkp_nb.formats.plan.recursion import cache_recursion
from zkp_nb.formats.plan.select_text import (
    Select,
    add_operator,
    add_predictions,
    join_clause,
    join_selects,
    sorted_projection,
)
from zkp_nb.formats.plan.sharing import MAX_SIZE, tree_size
from zkp_nb.util.shared_work import shared_by


@shared_by()
def describe(
    plan: Plan, names: Mapping[str, str], *, has_rowid: bool = False, columns: Collection[str] = ()
) -> str:
    """The plan as a DuckDB query on one line. `names` has the unquoted name to show for each table.

    Args:
        has_rowid: a table has a column called `rowid`, so that name cannot stand for row numbers.
        columns: those of the tables and of the result, if they are known. No intermediate column gets such a name.
    """
    readable = with_readable_names(plan, columns)
    has_join = any(isinstance(operator, Join) for operator in operators_of(plan))
    if has_join and tree_size(plan) <= MAX_SIZE:  # It may copy each occurrence.
        readable = _project_joined_scans(readable, None)
    return _Printer(readable, names, has_rowid=has_rowid).text()


class _Printer:
    """Prints one plan. A part that it has several times is printed once, in a WITH clause."""

    def __init__(self, plan: Plan, names: Mapping[str, str], *, has_rowid: bool) -> None:
        self._plan, self._names = plan, names
        self._taken = {each.lower() for each in names.values()}
        self._aliased: set[str] = set()
        self._steps: dict[Plan, tuple[str, Select]] = {}
        distinct = [*dict.fromkeys(operators_of(plan))]
        self._readers = Counter(each for parent in distinct for each in inputs_of(parent))
        mentioned = {name.lower() for each in distinct for name in _mentioned_names(each)}
        self._is_rowid_free = not has_rowid and "rowid" not in mentioned

    def text(self) -> str:
        query = self._select(self._plan).text()
        steps = ", ".join(f"{name} AS ({select.text()})" for name, select in self._steps.values())
        return f"WITH {steps} {query}" if steps else query

    def _unused_name(self, stem: str) -> str:
        candidates = (f"{stem}_{at}" if at > 1 else stem for at in count(1))
        name = next(candidate for candidate in candidates if candidate.lower() not in self._taken)
        self._taken.add(name.lower())
        return identifier(name)

    def _new_alias(self, plan: Plan) -> str:
        """A new name for a subquery, after its first table and its last aggregate or union."""
        kind = ""
        while not isinstance(plan, Scan):
            if isinstance(plan, Aggregate):
                kind = kind or ("groups" if plan.keys else "statistics")
            elif isinstance(plan, Union):
                kind = kind or "stacked"
            plan = inputs_of(plan)[0]
        return self._unused_name(f"{self._names[plan.table]}_{kind or 'rows'}")

    def _needs_cte(self, plan: Plan) -> bool:
        return self._readers[plan] > 1 and not all(
            isinstance(operator, Scan | Project) for operator in operators_of(plan)
        )

    def _select(self, plan: Plan) -> Select:
        if not self._needs_cte(plan):
            return self._operator_select(plan)
        if plan not in self._steps:
            select = self._operator_select(plan)
            self._steps[plan] = self._new_alias(plan), select
        return Select(self._steps[plan][0])

    def _operator_select(self, plan: Plan) -> Select:
        match plan:
            case Scan():
                table = identifier(self._names[plan.table])
                if plan.position is None:
                    return Select(table)
                if self._is_rowid_free:
                    return Select(table, columns={plan.position: Sql("rowid")})
                return Select(table, columns={plan.position: Sql("row_number() OVER () - 1")}).as_subquery()
            case Join():
                if self._is_flat_join(plan):
                    return self._flat_join(plan)
                return join_selects(plan, self._select(plan.left), self._select(plan.right))
            case Union():
                branches = [*map(self._select, plan.inputs)]
                text = " UNION ALL ".join(f"({it.text()})" if it.order else it.text() for it in branches)
                return Select(f"({text})", union=text)
            case Regress():
                # Imported on first use: the verdict on other plans does not rest on it.
                from zkp_nb.formats.plan.regression_text import estimate_text, regression_text

                table = regression_text(plan, {}, self._select(plan.input).as_subquery().first)
                return Select(
                    table, star=False, columns={output.name: estimate_text(output) for output in plan.outputs}
                )
            case Predict():
                return add_predictions(plan, identifier(self._names[plan.model]), self._select(plan.input))
            case Project(input=Sort() as sort) if not self._needs_cte(sort):
                return sorted_projection(plan, sort, self._select(sort.input))
        return add_operator(plan, self._select(plan.input))

    # Joins of tables whose columns were only renamed are printed with the tables' own names: `t.k = u.k`.

    @cache_recursion
    def _is_flat_join(self, plan: Plan) -> bool:
        if not isinstance(plan, Join) or plan.how in ("semi", "anti") or _output_names(plan) is None:
            return False
        return any(
            self._is_renamed_scan(side) or self._is_flat_join(self._skip_renames(side))
            for side in inputs_of(plan)
        )

    def _skip_renames(self, plan: Plan) -> Plan:
        """The operator below projections that compute nothing."""
        while isinstance(plan, Project) and not self._needs_cte(plan):
            if not all(isinstance(each.expr, Column) for each in plan.columns):
                break
            plan = plan.input
        return plan

    def _is_renamed_scan(self, plan: Plan) -> bool:
        scan = self._skip_renames(plan)
        return isinstance(scan, Scan) and (self._is_rowid_free or scan.position is None)

    def _flat_join(self, plan: Join) -> Select:
        left = self._from_clause(plan.left, _output_names(plan.left) or ())
        right = self._from_clause(plan.right, _output_names(plan.right) or (), may_join=False)
        columns = {**left.columns, **right.columns}
        return replace(left, joins=(*left.joins, join_clause(plan, right.first, columns)), columns=columns)

    def _from_clause(self, plan: Plan, read: Collection[str], *, may_join: bool = True) -> Select:
        """A FROM clause, and every column with the name of its table.

        Args:
            read: the columns that are read, which a scan needs to be told.
        """
        below = self._skip_renames(plan)
        is_open = self._is_renamed_scan(plan) or (
            may_join and self._is_flat_join(below) and not self._needs_cte(below)
        )
        if isinstance(plan, Project) and is_open:
            inner = self._from_clause(plan.input, columns_of(*expressions_of(plan)))
            return replace(inner, columns={it.name: to_sql(it.expr, inner.columns) for it in plan.columns})
        if isinstance(plan, Join) and is_open:
            return self._flat_join(plan)
        if isinstance(plan, Scan):
            name = self._names[plan.table]
            table = alias = identifier(name)
            if name.lower() in self._aliased:
                alias = self._unused_name(name)
                table += f" AS {alias}"
            self._aliased.add(name.lower())
            own = {it: "rowid" if it == plan.position else identifier(it) for it in read}
        else:
            source, alias = self._select(plan).as_subquery().first, self._new_alias(plan)
            table, own = f"{source} AS {alias}", {it: identifier(it) for it in read}
        return Select(table, star=False, columns={it: Sql(f"{alias}.{text}") for it, text in own.items()})


@cache_recursion
def _project_joined_scans(plan: Plan, read: set[str] | None) -> Plan:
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
                update={"inputs": tuple(_project_joined_scans(it, None) for it in plan.inputs)}
            )
        case Project() | Aggregate() | Regress():
            return plan.model_copy(update={"input": _project_joined_scans(plan.input, own)})
        case Filter() | Window() | Predict() | Sort():
            below = None if read is None else read.difference(_added_names(plan)) | own
            return plan.model_copy(update={"input": _project_joined_scans(plan.input, below)})

    def rewrite_side(ours: Plan, theirs: Plan) -> Plan:
        others = _output_names(theirs)
        if read is None or others is None or plan.how in ("semi", "anti"):
            return _project_joined_scans(ours, None)
        names = (read | own).difference(others)
        if isinstance(ours, Scan) and ours.position is not None and names:
            return Project(
                input=ours, columns=tuple(Named(name=it, expr=Column(name=it)) for it in sorted(names))
            )
        return _project_joined_scans(ours, names)

    return plan.model_copy(
        update={"left": rewrite_side(plan.left, plan.right), "right": rewrite_side(plan.right, plan.left)}
    )


def _mentioned_names(plan: Plan) -> set[str]:
    """The column names that one operator reads or makes, but for a scan's."""
    defined = _added_names(plan) if isinstance(plan, Window | Predict) else _output_names(plan)
    return {*(defined or ()), *columns_of(*expressions_of(plan))}


@cache_recursion
def _output_names(plan: Plan) -> list[str] | None:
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
            left, right = _output_names(plan.left), _output_names(plan.right)
            return None if left is None or right is None else [*dict.fromkeys(left + right)]
    inherited = _output_names(inputs_of(plan)[0])
    return inherited and [*inherited, *_added_names(plan)]


def _added_names(plan: Plan) -> list[str]:
    """The columns that an operator appends to those of its input."""
    if isinstance(plan, Predict):
        return [output.name for output in plan.outputs]
    return [measure.name for measure in plan.measures] if isinstance(plan, Window) else []
