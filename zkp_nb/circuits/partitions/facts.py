"""Facts of the catalogue as aggregates with public totals."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, Final, NamedTuple, TypeAlias

from zkp_nb.circuits.expressions.columns import (
    check_numeric,
    check_squares,
    distinct,
    square_cell,
    square_text,
)
from zkp_nb.circuits.expressions.literals import number_cell, number_text
from zkp_nb.circuits.expressions.values import cell_of, key_members, published
from zkp_nb.circuits.facts.bounds import Between
from zkp_nb.circuits.facts.distribution import Share, ValueCount, ValueCounts
from zkp_nb.circuits.facts.extremes import Maximum, Minimum, MinMax
from zkp_nb.circuits.facts.schema import NotNull
from zkp_nb.circuits.facts.sums import Means, NullCounts, Sums, Variances
from zkp_nb.circuits.groups.published import Group, Grouped
from zkp_nb.circuits.operations.formulas import constant_of, of_predicate
from zkp_nb.circuits.partitions.splitting import SIZE
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Expr, call

TABLE: Final = "table"
"""The table name in the aggregate of a fact."""

CLAIMS: Final = (
    "sum", "mean", "variance", "std", "count", "nulls", "not_null", "min", "minimum", "max", "maximum", "min_max",
    "between", "share", "value_counts", "group_by",
)  # fmt: skip
"""The functions whose claims are such facts."""

Totals: TypeAlias = Mapping[tuple[int, ...], Sequence[int | None]]
"""For the slots of each key, the cells of the measures."""

_Columns: TypeAlias = Sums | Means | Variances | NullCounts | Minimum | Maximum | MinMax

_FIELDS: Final[Mapping[str, Mapping[str, str]]] = {
    "sum": {"sum": "sum"},
    "mean": {"sum": "sum", "count": "count"},
    "variance": {"sum": "sum", "count": "count", "squares": "squares"},
    "null-count": {"nulls": "nulls"},
    "minimum": {"value": "min"},
    "maximum": {"value": "max"},
    "min-max": {"minimum": "min", "maximum": "max"},
}
"""For facts with one result per column: the aggregate that each field of a result holds."""


class Total(NamedTuple):
    """`count`, `nulls`, `sum`, `squares`, `min` or `max` of a column."""

    function: str
    column: SourceColumn

    def measure(self, name: str) -> op.Measure:
        """As a measure of a plan."""
        arg: Expr = Column(name=self.column.name)
        if self.function in ("sum", "squares"):
            (check_numeric if self.function == "sum" else check_squares)(self.column)
        function = {"nulls": "count", "squares": "sum"}.get(self.function, self.function)
        arg = call("*", arg, arg) if self.function == "squares" else arg
        return SIZE.model_copy(update={"name": name, "function": function, "arg": arg})

    @property
    def type(self) -> ColumnType:
        """The type of its column in the totals."""
        own = self.column.type
        if self.function in ("count", "nulls"):
            return ColumnType.integer()
        if self.function in ("min", "max") or own.kind == "duration":
            return own
        return ColumnType.decimal((own.scale or 0) * (2 if self.function == "squares" else 1), 128)

    def cell(self, result: object) -> int:
        """The cell of a result as a statement writes it."""
        if self.function in ("min", "max"):
            return cell_of(result, self.column)
        if isinstance(result, int):
            return self.column.source.record.n_rows - result if self.function == "nulls" else result
        if self.function == "squares":
            return square_cell(str(result), self.column)
        return number_cell(str(result), self.column.type)

    def result(self, cell: int | None) -> object:
        """The inverse of `cell`."""
        if cell is None:
            raise StatementFalse(f"Column {self.column.name!r} has no values.", why="All of it is null.")
        match self.function:
            case "count" | "nulls":
                return self.cell(cell)
            case "sum":
                return number_text(cell, self.column.type)
            case "squares":
                return square_text(cell, self.column)
        return published(cell, self.column)


class Aggregated:
    """A fact about a table, as an aggregate.

    Raises:
        StatementError: it is of another kind, or does not fit the table.
    """

    def __init__(self, fact: Statement, source: Source) -> None:
        self._fact, self._source = fact, source
        self.keys: list[SourceColumn] = []
        self._totals: list[Total] = []
        rows: op.Plan = op.Scan(table=TABLE)
        if isinstance(fact, _Columns) and fact.rounding is None:
            columns = distinct(source, [each.column for each in fact.columns])
            self._totals = [Total(it, each) for each in columns for it in _FIELDS[fact.kind].values()]
        elif isinstance(fact, NotNull):
            self._totals = [Total("nulls", each) for each in distinct(source, fact.columns)]
        elif isinstance(fact, Grouped):
            self.keys, values = (
                distinct(source, fact.by),
                distinct(source, fact.values) if fact.values else [],
            )
            self._totals = [Total(function, each) for function in ("sum", "count") for each in values]
        elif isinstance(fact, ValueCounts):
            self.keys = [source.column(fact.column)]
        elif isinstance(fact, Share):
            rows = op.Filter(input=rows, predicate=of_predicate(fact.predicate, source))
        elif isinstance(fact, Between):
            column, ends = source.column(fact.column), {"<": fact.low, ">": fact.high}.items()
            beyond = [
                call(at, Column(name=column.name), constant_of(it, column))
                for at, it in ends
                if it is not None
            ]
            rows = op.Filter(input=rows, predicate=call("or", *beyond) if len(beyond) > 1 else beyond[0])
        else:
            raise unsupported_claim()
        keys = (op.Named(name=f"key {at}", expr=Column(name=it.name)) for at, it in enumerate(self.keys, 1))
        measures = (each.measure(f"total {at}") for at, each in enumerate(self._totals, 1))
        self.plan = op.Aggregate(input=rows, keys=tuple(keys), measures=(SIZE, *measures))
        self.types = [*(it.type for it in self.keys), ColumnType.integer(), *(it.type for it in self._totals)]

    def listed(self) -> tuple[tuple[int, ...], ...]:
        """The rows that the fact states, as the slots of the keys and measures."""
        return tuple(
            (*self._slots(key), *(slot for cell in (size, *cells) for slot in (cell, 0, 0)))
            for key, size, results in self._stated()
            for cells in [[total.cell(it) for total, it in zip(self._totals, results, strict=True)]]
        )

    def _stated(self) -> Sequence[tuple[Sequence[object], int, Sequence[object]]]:
        """The key, the size and the results of each group."""
        fact, rows = self._fact, self._source.record.n_rows
        if isinstance(fact, Variances) and any(each.count <= fact.ddof for each in fact.columns):
            raise StatementError("There are too few values: a variance needs more values than `ddof`.")
        if isinstance(fact, _Columns):
            return [((), rows, [getattr(each, name) for each in fact.columns for name in _FIELDS[fact.kind]])]
        if isinstance(fact, Grouped):
            if any(not len(it.sums) == len(it.counts) == len(fact.values) for it in fact.groups):
                raise StatementError("A group of the statement has other results than its columns.")
            return [(each.key, each.rows, (*each.sums, *each.counts)) for each in fact.groups]
        if isinstance(fact, ValueCounts):
            if any(each.value is None for each in fact.values):
                raise StatementError("The statement lists null among the values.")
            counts = [*((each.value, each.count) for each in fact.values), (None, fact.nulls)]
            return [((value,), count, ()) for value, count in counts if count]
        if isinstance(fact, Share):
            if fact.rows != rows:
                raise StatementError("The statement counts other rows than those of its table.")
            return [((), fact.count, ())]
        return [((), rows, [0] * len(self._totals))] if isinstance(fact, NotNull) else [((), 0, ())]

    def _slots(self, key: Sequence[object]) -> tuple[int, ...]:
        members = key_members(self.keys, key)
        return tuple(slot for it in members for slot in ((0, 0, 1) if it is None else (*it, 0, 0)[:3]))

    def with_results(self, totals: Totals) -> Statement:
        """The fact about the whole table, for the prover. It must name every key already.

        Raises:
            StatementFalse: it has no results, and does not hold.
        """
        fact, source = self._fact, self._source

        def results(key: Sequence[object] = ()) -> tuple[int, list[Any]]:
            size, *cells = totals[self._slots(key)]
            return size or 0, [total.result(cell) for total, cell in zip(self._totals, cells, strict=True)]

        update: dict[str, object] = {}
        if isinstance(fact, _Columns):
            found = iter(results()[1])
            update["columns"] = tuple(
                each.model_copy(update={name: next(found) for name in _FIELDS[fact.kind]})
                for each in fact.columns
            )
        elif isinstance(fact, Grouped):
            half = len(fact.values)
            update["groups"] = tuple(
                Group(key=each.key, rows=size, sums=tuple(own[:half]), counts=tuple(own[half:]))
                for each in fact.groups
                for size, own in [results(each.key)]
            )
        elif isinstance(fact, ValueCounts):
            values = (ValueCount(value=each.value, count=results([each.value])[0]) for each in fact.values)
            update["values"] = tuple(sorted(values, key=lambda each: -each.count))
            update["nulls"] = results([None])[0] if fact.nulls else 0
        elif isinstance(fact, Share):
            update = {"count": results()[0], "rows": source.record.n_rows}
        elif any(results()[1]) if isinstance(fact, NotNull) else results()[0]:
            what = "has nulls" if isinstance(fact, NotNull) else "has values outside of the bounds"
            raise StatementFalse(f"The claim does not hold: `{source.record.name}` {what}.")
        return fact.model_copy(update={**update, "inputs": (source.dataset,), "witnesses": ()})


def unsupported_claim() -> StatementError:
    """The error for a claim that has no proof over partitions."""
    return StatementError(
        "This claim cannot be proven about a partitioned dataset.",
        why=f"Supported are {', '.join(CLAIMS)}, filter and query.",
        todo="Write it in SQL with zkp.query, or prove it about a filtered or grouped table that fits in memory.",
    )
