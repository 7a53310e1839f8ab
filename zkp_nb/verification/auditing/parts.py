"""Which rows of one table, the root, a later table has, where the steps select them by their numbers.

The analysis is conservative: a table that it cannot follow has no `View`.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Final, NamedTuple

from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, Call, Column, Expr, Literal, Opaque, columns_of, walk
from zkp_nb.formats.plan.positions import top_sort
from zkp_nb.formats.plan.sharing import check_size, tree_size
from zkp_nb.formats.plan.shuffles import Shuffle
from zkp_nb.verification.auditing.flow_graph import Derivation, FlowGraph

_CHOSEN_SPLITS: Final = ("split", "stratified-split")

_MAX_SIZE: Final = 10_000
"""Limits `Numbering.size`. Each split of a part multiplies it, so a few dozen steps could stall an audit."""


@dataclass(frozen=True)
class Numbering:
    """Gives the rows of a part the numbers 0, 1, 2, ... Without `order` or `choice`, it is the root's own order.

    Attributes:
        order: it counts the rows in the order of this numbering, and then applies the `shuffle`.
        choice: identifies a numbering that the prover chose.
        strata: the column of the root by which the shuffle is stratified.
    """

    domain: Part
    order: Numbering | None = None
    shuffle: Shuffle | None = None
    choice: Hashable = None
    strata: str | None = None

    @cached_property
    def size(self) -> int:
        """How many numberings a comparison or a hash of it visits."""
        return 1 + sum(inner.size for inner in (self.domain.numbering, self.order) if inner)


@dataclass(frozen=True)
class Part:
    """The rows whose numbers are the set bits of `mask`. Without a numbering, the whole root."""

    mask: int = field(repr=False)
    numbering: Numbering | None = None

    def __len__(self) -> int:
        return self.mask.bit_count()

    @property
    def start(self) -> int:
        """The lowest of its row numbers."""
        return (self.mask & -self.mask).bit_length() - 1

    @property
    def masks_by_numbering(self) -> dict[Numbering, int]:
        """Its mask and those of the parts that it was selected from."""
        return (
            {**self.numbering.domain.masks_by_numbering, self.numbering: self.mask} if self.numbering else {}
        )

    def is_within(self, other: Part) -> bool:
        own = self.masks_by_numbering
        return all(key in own and not own[key] & ~mask for key, mask in other.masks_by_numbering.items())

    def is_disjoint(self, other: Part) -> bool:
        own = self.masks_by_numbering
        return any(key in own and not own[key] & mask for key, mask in other.masks_by_numbering.items())

    def select(self, numbering: Numbering, mask: int) -> Part | None:
        """Those of its rows that have these numbers."""
        if numbering.size > _MAX_SIZE:
            return None
        if self == numbering.domain:
            mask &= (1 << len(self)) - 1
            return self if mask.bit_count() == len(self) else Part(mask, numbering)
        return Part(mask & self.mask, numbering) if self.numbering == numbering else None

    def numbering_in(self, order: Numbering) -> Numbering:
        """The numbering of its rows in an order."""
        if order.domain == self:
            return order
        return Numbering(self, order.order if order.order and not order.shuffle else order)


class _Number(NamedTuple):
    """The value of a column: the number of its row, plus a constant."""

    numbering: Numbering
    offset: int = 0


class _ByClass(NamedTuple):
    """A window over the classes of a root's column, of which a stratified shuffle is made.

    Attributes:
        order: of the rows within a class; None for the `rank` of classes.
        first: the classes are sorted by their first rows in this order, and otherwise by their labels.
    """

    function: str
    domain: Part
    column: str
    order: Numbering | None = None
    first: Numbering | None = None


@dataclass(frozen=True)
class View:
    """A table or a relation that has each row of a part, and no other.

    Attributes:
        copies: the root's name of each column that is an unchanged copy from the row's own row of the root.
        own: the columns that are computed from that row alone.
        is_once: no row is repeated or lost. A join with another table leaves that to the row count.
        tables: inside a plan, the inputs whose values it holds, each in its own row.
    """

    part: Part
    order: Numbering | None
    numbers: Mapping[str, _Number]
    copies: Mapping[str, str]
    own: frozenset[str]
    is_once: bool = True
    tables: frozenset[str] = frozenset()
    by_class: Mapping[str, _ByClass] = field(default_factory=dict)

    def rename(self, old_names: Mapping[str, str]) -> View:
        """With only these columns, each under a new name."""
        return replace(
            self,
            numbers={new: self.numbers[old] for new, old in old_names.items() if old in self.numbers},
            copies={new: self.copies[old] for new, old in old_names.items() if old in self.copies},
            by_class={new: self.by_class[old] for new, old in old_names.items() if old in self.by_class},
            own=frozenset(new for new, old in old_names.items() if old in self.own),
        )

    def row_number(self, expr: Expr) -> _Number | None:
        """The value of an expression, if it is a row number."""
        match expr:
            case Column(name=name):
                return self.numbers.get(name)
            case Call(function="-", args=(arg, constant)) if (step := _as_integer(constant)) is not None:
                number = self.row_number(arg)
                return number and number._replace(offset=number.offset - step)
            case Call(function="shuffled", args=(arg, *settings)):
                number, shuffle = self.row_number(arg), Shuffle.of(*settings)
                if shuffle.classes:
                    return self._stratified_number(shuffle, arg, settings[-1])
                if number and not number.offset and shuffle.rows == len(number.numbering.domain):
                    return _Number(Numbering(number.numbering.domain, number.numbering, shuffle))
        return None

    def _stratified_number(self, shuffle: Shuffle, position: Expr, rank: Expr) -> _Number | None:
        match position, rank:
            case Call(function="-", args=(Column(name=name), one)), Column(name=rank_name) if (
                _as_integer(one) == 1
            ):
                number = self.by_class.get(name)
                if (
                    number
                    and number.function == "row_number"
                    and self.by_class.get(rank_name) == number._replace(function="rank", order=None)
                    and number.first == (number.order if shuffle.folds else None)
                    and shuffle.rows == len(number.domain)
                ):
                    return _Number(Numbering(number.domain, number.order, shuffle, strata=number.column))
        return None

    def match_strata_window(self, measure: op.Measure, partition: tuple[Expr, ...]) -> _ByClass | None:
        """What a measure contributes to a stratified shuffle, if anything."""
        if not self.is_once or measure.frame != (None, None):
            return None
        match measure.function, partition, measure.order:
            case "min", [Column(name=name)], [] if measure.arg and name in self.copies:
                number = self.row_number(measure.arg)
                return number and _ByClass("min", self.part, self.copies[name], first=number.numbering)
            case "rank", [], [op.SortKey(expr=Column(name=name), descending=True, nulls_first=True)]:
                order = None
            case "row_number", [], [
                op.SortKey(expr=Column(name=name), descending=False, nulls_first=False),
                key,
            ]:
                if (order := self.numbering_of_keys((key,))) is None:
                    return None
            case _:
                return None
        if (first := self.by_class.get(name)) and first[:2] == ("min", self.part):
            return first._replace(function=measure.function, order=order)
        return (
            _ByClass(measure.function, self.part, self.copies[name], order) if name in self.copies else None
        )

    def numbering_of_keys(self, keys: tuple[op.SortKey, ...]) -> Numbering | None:
        """The numbering that sort keys follow."""
        number = self.row_number(keys[0].expr) if keys and not keys[0].descending else None
        return number and number.numbering

    def row_number_mask(self, predicate: Expr) -> tuple[Numbering, int] | None:
        """The numbers for which a predicate is true, if it only compares one numbering with bounds."""
        match predicate:
            case Call(function="not", args=(term,)) if inner := self.row_number_mask(term):
                return inner[0], ~inner[1]
            case Call(function="and", args=(first, second)):
                one, other = self.row_number_mask(first), self.row_number_mask(second)
                return (one[0], one[1] & other[1]) if one and other and one[0] == other[0] else None
            case Call(function="<" | ">=" as test, args=(arg, constant)):
                number, bound = self.row_number(arg), _as_integer(constant)
                if number and bound is not None:
                    below = (1 << max(min(bound - number.offset, len(number.numbering.domain)), 0)) - 1
                    return number.numbering, below if test == "<" else ~below
        return None


def _as_integer(expr: Expr) -> int | None:
    is_whole = isinstance(expr, Literal) and expr.type == "number" and expr.value.isdecimal()
    return int(expr.value) if isinstance(expr, Literal) and is_whole else None


class Parts:
    """The views of all tables on one root."""

    def __init__(self, graph: FlowGraph, root: str) -> None:
        self.graph, self.root, names = graph, root, graph.columns(root)
        whole = Part((1 << graph.trace.records[root].n_rows) - 1)
        self._views: dict[str, View | None] = {
            root: View(whole, Numbering(whole), {}, {name: name for name in names}, frozenset(names))
        }

    def view(self, table: str) -> View | None:
        """What a proven step shows of the rows of a table."""
        if self.graph.trace.records[table].is_padded:
            return None  # Parts rest on exact row counts.
        if table not in self._views:
            self._views[table] = None  # Derivations can form cycles.
            views = (
                self._output_view(table, step) for step in self.graph.derivations(table) if step.edge.proven
            )
            rows = self.graph.trace.records[table].n_rows
            match = next((view for view in views if view and len(view.part) == rows), None)
            self._views[table] = match and replace(match, is_once=True, tables=frozenset(), by_class={})
        return self._views[table]

    def align_with_root(self, table: str) -> None:
        """Takes the rows of a table of the root's length for those of the root, by position."""
        root = self._views[self.root]
        self._views.setdefault(table, root and root.rename({}))

    def operator_view(self, plan: op.Plan, whole: op.Plan, step: Derivation) -> View | None:
        """The view of one operator of a step's plan."""
        return _PlanReader(self, whole, step).view(plan)

    def joins_same_row(self, join: op.Join, whole: op.Plan, step: Derivation) -> bool:
        """Whether a join in a step's plan gives each left row its own row of the root, and no other."""
        left, right = (self.operator_view(side, whole, step) for side in (join.left, join.right))
        if not (left and right and right.is_once and join.how in ("left", "inner")):
            return False
        return left.part.is_within(right.part) and _joins_same_row(join.on, left, right)

    def rows_read_by(self, step: Derivation) -> list[tuple[str, Part | None]]:
        """The inputs of a step, each with the rows whose values can reach its output; None if that is unknown."""
        if plan := _plan_of(step):
            reader = _PlanReader(self, plan, step)
            reader.mark_as_read(reader.view(plan))
            followed = {table for table, _ in reader.read}
            return [*reader.read, *((table, None) for table in step.edge.inputs if table not in followed)]
        return [(table, view.part if (view := self.view(table)) else None) for table in step.edge.inputs]

    def _output_view(self, table: str, step: Derivation) -> View | None:
        edge, flow, records = step.edge, step.flow, self.graph.trace.records
        statement = edge.statement
        if isinstance(statement, PlanStatement) and (plan := _plan_of(step)):
            view, sort = _PlanReader(self, plan, step).view(plan), top_sort(plan)
            schemas = dict(zip(op.tables_of(plan), map(self.graph.columns, edge.inputs), strict=True))
            names = zip(self.graph.columns(table), op.names_of(plan, schemas), strict=True)
            exact = {new: old for new, old in names if not flow.columns[new].rounded}
            is_ordered = sort and statement.ordered_by
            return view and replace(view.rename(exact), order=view.order if is_ordered else None)
        source = self.view(edge.inputs[0]) if edge.inputs else None
        carried = next((rows for rows in flow.carried if rows.table == edge.inputs[0]), None)
        if not (statement and source and carried and carried.at_most_once):
            return None
        view = replace(source.rename(carried.names), order=None)
        if carried.at_least_once:
            keeps_order = statement.row_order in (RowOrder.KEPT, RowOrder.READ) and statement.order_sources(
                records
            )
            return replace(view, order=source.order if keeps_order else None)
        part = None
        if edge.kind in _CHOSEN_SPLITS:
            start = sum(
                records[other].n_rows for other in statement.outputs[: statement.outputs.index(table)]
            )
            mask = (1 << records[table].n_rows) - 1 << start
            part = source.part.select(Numbering(source.part, choice=id(edge)), mask)
        elif edge.kind == "rows-without" and (left_out := self.view(edge.inputs[1])):
            # Each of its rows removes the row that it is a copy of. The row count shows that it removes no other.
            is_copy = left_out.copies == source.copies and len(source.copies) == len(flow.columns)
            if is_copy and left_out.part.numbering:
                part = source.part.select(left_out.part.numbering, ~left_out.part.mask)
        return None if part is None else replace(view, part=part)


def _plan_of(step: Derivation) -> op.Plan | None:
    statement = step.edge.statement
    return statement.traced_plan if isinstance(statement, PlanStatement) and statement.version > 1 else None


class _PlanReader:
    """Follows a view through the operators of a plan.

    Attributes:
        read: the inputs and their rows from which an operator may have moved values into other rows.
    """

    def __init__(self, parts: Parts, plan: op.Plan, step: Derivation) -> None:
        check_size(tree_size(plan))
        self._parts, self._step = parts, id(step.edge)
        self._tables = dict(zip(op.tables_of(plan), step.edge.inputs, strict=True))
        self.read: list[tuple[str, Part | None]] = []

    def mark_as_read(self, view: View | None) -> None:
        self.read += [(table, view.part) for table in view.tables] if view else []

    def view(self, plan: op.Plan) -> View | None:
        if isinstance(plan, op.Scan):
            return self._scan_view(plan)
        first, *others = map(self.view, op.inputs_of(plan))
        result = first and (
            self._join_view(plan, first, others[0])
            if isinstance(plan, op.Join)
            else self._unary_view(plan, first)
        )
        for view in () if result else (first, *others):
            self.mark_as_read(view)
        return result

    def _scan_view(self, plan: op.Scan) -> View | None:
        table = self._tables[plan.table]
        if (view := self._parts.view(table)) is None:
            self.read.append((table, None))
            return None
        position = (
            {plan.position: _Number(view.part.numbering_in(view.order))}
            if plan.position and view.order
            else {}
        )
        return replace(view, numbers={**view.numbers, **position}, tables=frozenset({table}))

    def _unary_view(self, plan: op.Plan, view: View) -> View | None:
        match plan:
            case op.Filter() if tested := view.row_number_mask(plan.predicate):
                part = view.part.select(*tested)
                return None if part is None else replace(view, part=part)
            case op.Project():
                return self._project_view(plan, view)
            case op.Sort(limit=None, offset=0):
                return replace(view, order=view.numbering_of_keys(plan.keys))
            case op.Sort() if view.is_once and (order := view.numbering_of_keys(plan.keys)) and order.shuffle:
                rows = range(len(view.part))[plan.offset :][: plan.limit]
                part = view.part.select(view.part.numbering_in(order), (1 << len(rows)) - 1 << rows.start)
                return None if part is None else replace(view, part=part, order=order)
            case op.Predict():
                return view
            case op.Window():
                numbers = dict(self._row_numbers(plan, view))
                if len(numbers) < len(plan.measures) or not all(
                    view.numbering_of_keys(measure.order) for measure in plan.measures
                ):
                    self.mark_as_read(view)
                windows = {
                    measure.name: view.match_strata_window(measure, plan.partition)
                    for measure in plan.measures
                }
                by_class = {name: window for name, window in windows.items() if window}
                return replace(
                    view, numbers={**view.numbers, **numbers}, by_class={**view.by_class, **by_class}
                )
        return None

    def _project_view(self, plan: op.Project, view: View) -> View:
        numbers = {column.name: number for column in plan.columns if (number := view.row_number(column.expr))}
        own = frozenset(
            column.name
            for column in plan.columns
            if columns_of(column.expr) <= view.own
            and not any(isinstance(it, Opaque) for it in walk(column.expr))
        )
        copied = {column.name: column.expr.name for column in plan.columns if isinstance(column.expr, Column)}
        return replace(view.rename(copied), numbers=numbers, own=own)

    def _row_numbers(self, plan: op.Window, view: View) -> Iterator[tuple[str, _Number]]:
        for measure in plan.measures if view.is_once and not plan.partition else ():
            if measure.function == "row_number" and (order := view.numbering_of_keys(measure.order)):
                yield measure.name, _Number(view.part.numbering_in(order), 1)
            elif measure.function == "row_number":
                yield measure.name, _Number(Numbering(view.part, choice=(self._step, plan, measure.name)), 1)

    def _join_view(self, plan: op.Join, left: View, right: View | None) -> View | None:
        if plan.how not in ("left", "inner"):
            return None
        if (
            right
            and right.is_once
            and left.part.is_within(right.part)
            and _joins_same_row(plan.on, left, right)
        ):
            return replace(
                left,
                numbers={**left.numbers, **right.numbers},
                copies={**left.copies, **right.copies},
                own=left.own | right.own,
                tables=left.tables | right.tables,
            )
        is_scalar = plan.on == TRUE and self._has_one_row(plan.right)
        if plan.how == "inner" and not is_scalar:
            return None
        self.mark_as_read(right)
        return replace(left, is_once=left.is_once and is_scalar)

    def _has_one_row(self, plan: op.Plan) -> bool:
        match plan:
            case op.Scan():
                return self._parts.graph.trace.records[self._tables[plan.table]].n_rows == 1
            case op.Project():
                return self._has_one_row(plan.input)
        return isinstance(plan, op.Aggregate) and not plan.keys


def _joins_same_row(condition: Expr, left: View, right: View) -> bool:
    """Whether a join pairs each row of the root with itself."""
    match condition:
        case Call(function="=" | "not_distinct", args=(one, other)):
            pairs = (
                (left.row_number(one), right.row_number(other)),
                (left.row_number(other), right.row_number(one)),
            )
            return any(ours is not None and ours == theirs for ours, theirs in pairs)
    return False
