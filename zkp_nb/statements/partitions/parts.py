"""The parts of a proof about a partitioned dataset. Each shows that a hidden cell is the checksum of some rows."""

from __future__ import annotations

from collections.abc import Mapping, Sequence, Sized
from dataclasses import replace
from functools import cache, partial
from typing import Annotated, ClassVar, Final, Literal, NamedTuple, Self

import numpy as np
from pydantic import Field, JsonValue, model_validator

from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.ledger.records import Layout
from zkp_nb.plan import operators as op
from zkp_nb.plan.expressions import Column, Unsupported, columns_of
from zkp_nb.statements.partitions.checksums import Challenges, folded
from zkp_nb.statements.partitions.columns import ROUND_FLOATS, PartitionLowering, Slots, as_cells
from zkp_nb.statements.partitions.splitting import EXTREMES
from zkp_nb.statements.plans.circuit import NARROW, SMALL, WIDTHS, Circuit
from zkp_nb.statements.plans.constraints import (
    Balance,
    Compiler,
    Constraint,
    Nonnegative,
    Side,
    packing_order,
)
from zkp_nb.statements.plans.floats.leeway import leeway_of
from zkp_nb.statements.plans.integers import Places
from zkp_nb.statements.plans.keys import Key, chain, key_ranks, look_up
from zkp_nb.statements.plans.rows import Rows
from zkp_nb.statements.plans.terms import LIMIT, ONE, ZERO, Term, lift, too_large
from zkp_nb.statements.plans.values import of_column
from zkp_nb.statements.programs.builder import Builder
from zkp_nb.statements.programs.packing import Task, joined, packed
from zkp_nb.statements.programs.program import Program
from zkp_nb.statements.programs.sources import Source, SourceColumn
from zkp_nb.statements.statement import BigInt, DatasetId, Records, Statement, register
from zkp_nb.statements.wording import name_of
from zkp_nb.table import ColumnType
from zkp_nb.table.cells import FIELD_MODULUS

MAX_TERMS: Final = 2**53
"""No sum over all partitions has more terms."""

Natural = Annotated[int, Field(ge=0)]


class Summed(NamedTuple):
    """The rows of a checksum.

    Attributes:
        copied: columns whose cells it only moves, so that it does not rely on their types.
    """

    rows: Rows
    key: Sequence[Term]
    amounts: Sequence[Term]
    copied: Sequence[SourceColumn] = ()


class Part(Statement):
    """A cell of its first witness table is a checksum. It means something only within a `partitioned` statement.

    Attributes:
        seed: of the challenges.
        row: of that cell.
        width, choices: as in a plan.
        narrow: the range checks of all spaces of more than 256 rows have at most 32 bits.
    """

    shape: ClassVar[tuple[int, int, int] | None] = None

    seed: DatasetId
    row: Natural
    width: int = WIDTHS[0]
    narrow: bool = False
    choices: tuple[int, ...] = ()

    @model_validator(mode="after")
    def _fits(self) -> Self:
        if not self.inputs or self.outputs or not self.witnesses or self.width not in WIDTHS:
            raise StatementError(f"A statement of kind {self.kind!r} names wrong datasets, or a wrong width.")
        return self

    @property
    def format_version(self) -> Literal[1, 4]:
        return 4

    def sentence(self, names: Mapping[str, str]) -> str:
        return f"Row {self.row} of {name_of(names, self.witnesses[0])} is a checksum for a larger proof."

    def summed(self, circuit: Circuit, sources: Sequence[Source]) -> Summed:
        """Adds all other constraints, given the inputs."""
        raise NotImplementedError

    def lower(self, circuit: Circuit, builder: Builder) -> tuple[Balance, Sequence[SourceColumn]]:
        """Adds all constraints. Returns the one-sided balance that stands for the checksum, and its copies."""
        sources = [builder.table(each, may_be_empty=True) for each in self.inputs]
        rows, key, amounts, copied = self.summed(circuit, sources)
        summed = Balance((rows.side([it.flat() for it in key], [it.flat() for it in amounts]),), ())
        circuit.add(summed)
        circuit.finish({each.extent.rows for each in sources})
        check_exact(circuit)
        return summed, copied

    def tasks(self, builder: Builder) -> Sequence[Task]:
        circuit = Circuit(self.width, self.choices)
        summed, copied = self.lower(circuit, builder)
        checksums, *sources = (builder.table(each) for each in self.witnesses)
        shapes = [(it.extent.rows, [(each.type, each.nullable) for each in it.columns]) for it in sources]
        wanted = [(rows, [(each, False) for each in types]) for rows, types in circuit.witness_types.items()]
        if shapes != wanted or tuple(circuit.choices) != self.choices or self.row >= checksums.extent.rows:
            raise StatementError("The witness tables or the choices of the statement do not fit its plan.")
        witnesses = {each.extent.rows: each.dataset for each in sources}
        named = (builder.table(each, may_be_empty=True) for each in self.inputs)
        tables = {each.extent.rows: each.dataset for each in named} | witnesses

        def task(constraint: Constraint, builder: Builder) -> None:
            compiler = _Compiler(builder, witnesses, tables)
            if constraint is summed:
                with builder.copying(copied):
                    compiler.checksum(summed.left[0], Challenges.of(self.seed), self.witnesses[0], self.row)
            elif self.narrow and isinstance(constraint, Nonnegative) and constraint.rows > SMALL:
                compiler.add(replace(constraint, width=min(constraint.width, NARROW)))
            else:
                compiler.add(constraint)

        others = sorted((each for each in circuit.constraints if each is not summed), key=packing_order)
        return [partial(task, each) for each in (*others, summed)]

    def _is_apart(self, records: Records) -> bool:
        """Whether the checksum, which is the last task, needs a program of its own.

        Lookups must fix the witnesses in its key before its denominators are known not to be 0. In one program
        with them, a helper of 0/0 could absorb a failed lookup.
        """
        summed, _ = self.lower(Circuit(self.width, self.choices), Builder(records))
        return not all(wire.dataset for term in summed.left[0].key for wire in term.wires())

    def layouts(self, records: Records) -> tuple[Layout, ...]:
        if not self._is_apart(records):
            return super().layouts(records)
        empty, widths = Builder(records), self._source(records).limb_widths
        *others, last = self.tasks(empty)
        alone = packed(empty, [last], widths)[0].layout().model_copy(update={"tasks": (len(others),)})
        return (*(each.layout() for each in joined(packed(empty, others, widths), others)), alone)

    def programs(self, records: Records, layouts: Sequence[Layout] = ()) -> tuple[Program, ...]:
        layouts = layouts or self.layouts(records)
        programs, last = super().programs(records, layouts), sum(len(each.tasks) for each in layouts) - 1
        if self._is_apart(records) and all(each.tasks != (last,) for each in layouts):
            raise StatementError("A checksum whose key reads a witness must have a program of its own.")
        return programs


def check_width(columns: Sized, types: Sized) -> None:
    """Refuses a result that has another number of columns than its plan."""
    if len(columns) != len(types):
        raise StatementFalse(f"The plan has {len(columns)} columns, and the table has {len(types)}.")


def check_exact(circuit: Circuit) -> None:
    """Refuses tolerances: a prover who knows the challenges could use any choice of values to steer a checksum."""
    if leeway_of(circuit).terms() is not None:
        raise Unsupported(
            "Arithmetic on floats cannot be proven on the rows of a partitioned dataset.", todo=ROUND_FLOATS
        )


class _Compiler(Compiler):
    def checksum(self, side: Side, challenges: Challenges, table: str, row: int) -> None:
        """Requires the checksum of a side to be the cell in that row of a table."""
        builder, source = self._builder, self._source(side.rows)
        above = folded(side.amounts, challenges.delta)
        below = wires, constant = folded(side.key, challenges.alpha, challenges.gamma)
        weight = builder.masked(source, self._term(side.weight))
        cell = builder.cell_in_row(builder.table(table).columns[0], row)
        if not wires:
            inverse = pow(constant, -1, FIELD_MODULUS)
            scaled = tuple((wire, factor * inverse % FIELD_MODULUS) for wire, factor in above[0])
            builder.cancel(weight * self._form((scaled, above[1] * inverse % FIELD_MODULUS)) - cell)
            return
        if all(wire.dataset for wire, _ in wires):
            denominator = self._form(below)
        else:
            # Witnesses are chosen after the challenges, and are free on other rows. There 0/0 would be any number.
            denominator = weight * self._form((wires, 0)) + constant
        builder.family().fractions += [
            (weight * self._form(above), denominator),
            (0 - cell, builder.constant(1)),
        ]


@register
class RowsChecksum(Part):
    """The checksum of a plan's result over one partition. The inputs are those of the plan, then any totals.

    Without an aggregate at the top of the plan, each row is a key with the amount 1.

    Attributes:
        types: in which the plan's columns are compared.
        factors: by which the cells of these types are multiplied.
        copied: the columns that are input columns of their type.
    """

    kind: ClassVar[str] = "rows-checksum"

    plan: op.Plan
    types: tuple[dict[str, JsonValue], ...]
    factors: tuple[Annotated[BigInt, Field(ge=1, lt=2**128)], ...]
    copied: tuple[Natural, ...]

    def summed(self, circuit: Circuit, sources: Sequence[Source]) -> Summed:
        names = op.tables_of(self.plan)
        if len(sources) != len(names) + reads_totals(self.plan):
            raise StatementError("The statement does not name the tables of its plan.")
        rows, columns = PartitionLowering(
            circuit, self.plan, dict(zip(names, sources, strict=False))
        ).computed()
        for column in (it for each in sources[: len(names)] for it in each.columns):
            if column.name in _operands(self.plan):
                column.rely()  # Its type may decide a comparison, which then reads no cell.
        check_width(columns, self.types)
        check_width(columns, self.factors)
        types = [*map(ColumnType.from_json, self.types)]
        slots = [as_cells(*each, sources[0], rows) for each in zip(columns, types, self.factors, strict=True)]
        keys = [own for own, column in zip(slots, columns, strict=True) if not column.function]
        copies = [
            column.scanned
            for at, column in enumerate(columns[: len(keys)])
            if at in self.copied
            and column.scanned
            and (column.scanned.type, self.factors[at]) == (types[at], 1)
        ]
        if len(copies) != len(self.copied):
            raise StatementError("The statement takes a computed column for a copy.")
        amounts, extremes = [ONE], list[Term]()
        if isinstance(self.plan, op.Aggregate):
            if any(it.value.zone != type_.zone for it, type_ in zip(columns, types, strict=True)):
                raise StatementError("The totals are in another time zone than the plan gives.")
            amounts = [
                it.number for it, own in zip(slots, columns, strict=True) if own.function in ("count", "sum")
            ]
            if any(each.size * MAX_TERMS >= LIMIT for each in amounts):
                raise too_large()
            for at, own in enumerate(columns):
                if own.function in EXTREMES:
                    hits = _hits(rows, keys, slots[at], sources[-1], at, is_least=own.function == "min")
                    extremes += [hits, 1 - slots[at].null]
        others = [term for at, each in enumerate(slots) if at not in self.copied for term in each]
        read = {(wire.dataset, wire.column) for term in (rows.live, *others) for wire in term.wires()}
        copies = [each for each in copies if (each.source.dataset, each.number) not in read]
        return Summed(rows, [term for each in keys for term in each], [*amounts, *extremes], copies)


def _operands(plan: op.Plan) -> set[str]:
    """The names of all columns that a function reads, and those that they had before any renaming."""
    found = set[str]()
    for each in reversed([*op.operators_of(plan)]):
        found |= columns_of(*(it for it in op.expressions_of(each) if not isinstance(it, Column)))
        named = (
            each.columns
            if isinstance(each, op.Project)
            else each.keys
            if isinstance(each, op.Aggregate)
            else ()
        )
        found |= columns_of(*(it.expr for it in named if it.name in found))
        if isinstance(each, op.Aggregate):
            found |= columns_of(*(it.arg for it in each.measures if it.name in found))
    return found


def reads_totals(plan: op.Plan) -> bool:
    """Whether the rows of each partition are compared with extremes in the totals."""
    return isinstance(plan, op.Aggregate) and any(each.function in EXTREMES for each in plan.measures)


def _slots(source: Source, circuit: Circuit) -> tuple[Rows, list[Slots]]:
    space = circuit.space(source.extent.rows)
    return Rows(space), [Slots.of(of_column(each, space)) for each in source.columns]


def _key(keys: Sequence[Slots]) -> Key:
    return Key.of([term for each in keys for term in (each.number, each.null)], [each.tail for each in keys])


def _hits(
    rows: Rows, keys: Sequence[Slots], value: Slots, totals: Source, at: int, *, is_least: bool
) -> Term:
    """Requires no value to lie beyond the extreme of its group, and returns the bit that it is the extreme."""
    if not totals.extent.rows:
        return ZERO  # no row is live
    groups, theirs = _slots(totals, rows.circuit)
    present, own, their = rows.where(1 - value.null), _key(keys), _key(theirs[: len(keys)])

    @cache
    def places() -> Places:
        ours, known = key_ranks((present, own), (groups, their))
        found = np.full(len(ours) + len(known) + 1, -1)
        found[known] = np.arange(len(known))
        return found[ours]

    (bound,) = look_up(present, own.parts, groups, their.parts, [theirs[at].number], places)
    return present.ordered([value.number - bound if is_least else bound - value.number]) * (1 - value.null)


@register
class TotalsChecksum(Part):
    """The checksum of a table of totals, whose keys are distinct and whose groups have rows.

    Attributes:
        keys: the number of its key columns.
        extremes: for each of its measures, whether it is an extreme.
        listed: the slots of the keys and measures of all rows, if they are public.
    """

    kind: ClassVar[str] = "totals-checksum"

    keys: Natural
    extremes: Annotated[tuple[bool, ...], Field(min_length=1)]
    listed: tuple[tuple[BigInt, ...], ...] | None

    def summed(self, circuit: Circuit, sources: Sequence[Source]) -> Summed:
        source, end = sources[0], self.keys + len(self.extremes)
        added = [at for at, is_extreme in enumerate(self.extremes, self.keys) if not is_extreme]
        added += range(end, len(source.columns))
        if (
            len(source.columns) != end + 2 * sum(self.extremes)
            or any(source.columns[at].nullable or not source.columns[at].type.numeric for at in added)
            or not (source.extent.rows if self.keys else source.extent.rows == 1)
        ):
            raise StatementError("The table of totals does not fit its aggregate.")
        rows, slots = _slots(source, circuit)
        keys, counts = slots[: self.keys], iter(slots[end:])
        if keys:
            chain(rows, _key(keys))
            rows.zero(rows.is_zero(slots[self.keys].number))
        for at, is_extreme in enumerate(self.extremes, self.keys):
            for _ in range(2 * is_extreme):
                rows.zero(rows.is_zero(next(counts).number) - slots[at].null)
        if self.listed is not None:
            if any(len(each) != 3 * end or max(map(abs, each)) >= LIMIT for each in self.listed):
                raise too_large()
            public = [Side(1, ONE, tuple(map(lift, each))) for each in self.listed]
            circuit.balance([rows.side([term for each in slots[:end] for term in each])], public)
        return Summed(rows, [term for each in keys for term in each], [slots[at].number for at in added])
