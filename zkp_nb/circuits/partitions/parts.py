"""The parts of a proof about a partitioned dataset. Each shows that a hidden cell is the checksum of some rows."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence, Sized
from fractions import Fraction
from functools import cache
from typing import Annotated, ClassVar, Final, NamedTuple, Self

from pydantic import Field, JsonValue, model_validator

from zkp_nb.circuits.partitions.checksums import Challenges, fold_terms
from zkp_nb.circuits.partitions.columns import ROUND_FLOATS, Computed, PartitionLowering, Slots, as_cells
from zkp_nb.circuits.partitions.splitting import EXTREMES
from zkp_nb.circuits.plans.circuit import USUAL, WIDTHS, Circuit, Subject, Suitable
from zkp_nb.circuits.plans.column_types import ColumnTypes
from zkp_nb.circuits.plans.constraint_compiler import Compiler
from zkp_nb.circuits.plans.constraints import Balance, Side, rows_of, wires_of
from zkp_nb.circuits.plans.floats.gadgets import range_check
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.integers import Places
from zkp_nb.circuits.plans.keys import Key, chain, key_ranks, look_up
from zkp_nb.circuits.plans.leaks import Reveals
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.statement import Lowered, sized_tasks
from zkp_nb.circuits.plans.terms import LIMIT, ONE, ZERO, Term, lift, overflow_error
from zkp_nb.circuits.plans.values import of_column
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.program import MAX_LARGE_PROOF, Program, element_budget
from zkp_nb.circuits.programs.size_classes import SizedTask, class_layouts
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.statement import BigInt, DatasetId, FormatVersion, Records, register
from zkp_nb.circuits.wording import name_of
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.cells.encoding import FIELD_MODULUS
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Unsupported, columns_of
from zkp_nb.formats.records import Layout
from zkp_nb.util.arrays import np

MAX_TERMS: Final = 2**53
"""Upper bound on the number of terms in a sum over all partitions."""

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


class PartCircuit(Circuit):
    """From version 2 on, it does not calculate with floats, even exactly."""

    def choose(
        self, options: int, pick: Callable[[], int], reveals: Reveals, subject: Subject = Subject.SIZE,
        suitable: Suitable | None = None,
    ) -> int:  # fmt: skip
        if subject is Subject.FLOATS and self.version > 1:
            raise _float_error()
        return super().choose(options, pick, reveals, subject, suitable)


class Part(Lowered):
    """A cell of its first witness table is a checksum. It means something only within a `partitioned` statement.

    Attributes:
        seed: of the challenges.
        row: of that cell.
        width, choices: as in a plan.
        narrow: in version 1, the range checks of all spaces of more than 256 rows have at most 32 bits.
    """

    about_partitions = True

    seed: DatasetId
    row: Natural
    width: int = WIDTHS[0]
    narrow: bool = False
    choices: tuple[int, ...] = ()

    @model_validator(mode="after")
    def _check_fields(self) -> Self:
        if not self.inputs or self.outputs or not self.witnesses or self.width not in WIDTHS:
            raise StatementError(f"A statement of kind {self.kind!r} names wrong datasets, or a wrong width.")
        if self.version > USUAL:
            raise StatementError(f"A statement of kind {self.kind!r} has no version {self.version}.")
        if self.narrow if self.version > 1 else self.max_proof != MAX_LARGE_PROOF or self.hides_magnitudes:
            raise StatementError(f"A statement of kind {self.kind!r} has a field that its version lacks.")
        return self

    @property
    def format_version(self) -> FormatVersion:
        return 6 if self.version > 2 else 5 if self.version > 1 else 4

    def sentence(self, names: Mapping[str, str]) -> str:
        return f"Row {self.row} of {name_of(names, self.witnesses[0])} is a checksum for a larger proof."

    def scans(self, sources: Sequence[Source]) -> tuple[op.Plan, dict[str, Source]]:
        """The plan that reads the inputs, and all inputs by name."""
        raise NotImplementedError

    def checksum_rows(
        self, circuit: Circuit, sources: Sequence[Source], column_types: ColumnTypes | None
    ) -> Summed:
        """Adds all other constraints but those on types, given the inputs."""
        raise NotImplementedError

    def empty_circuit(self) -> Circuit:
        """The circuit into which a verifier lowers it."""
        return PartCircuit(self.width, self.choices, version=self.version)

    def lower(self, circuit: Circuit, builder: Builder) -> tuple[Balance, Sequence[SourceColumn]]:
        """Adds all constraints. Returns the one-sided balance that stands for the checksum, and its copies."""
        circuit.is_part, circuit.hides_magnitudes = True, self.hides_magnitudes
        sources = [builder.table(each, may_be_empty=True) for each in self.inputs]
        types = ColumnTypes(circuit, *self.scans(sources), None) if self.version > 1 else None
        rows, key, amounts, copied = self.checksum_rows(circuit, sources, types)
        key = [term.flat() for term in key]
        summed = Balance((rows.side(key, amounts if types else [term.flat() for term in amounts]),), ())
        circuit.add(summed)
        if types:
            circuit.run_deferred()
            others = (constraint for constraint in circuit.constraints if constraint is not summed)
            read = {(wire.dataset, wire.column) for constraint in others for wire in wires_of(constraint)}
            circuit.untyped = {(column.source.dataset, column.number) for column in copied} - read
            types.close()
        circuit.finish({each.extent.rows for each in sources})
        check_exact(circuit)
        return summed, copied

    def tasks(self, builder: Builder) -> Sequence[Task]:
        circuit = self.empty_circuit()
        summed, copied = self.lower(circuit, builder)
        checksums, *sources = (builder.table(each) for each in self.witnesses)
        shapes = [(it.extent.rows, [(each.type, each.nullable) for each in it.columns]) for it in sources]
        wanted = [(rows, [(each, False) for each in types]) for rows, types in circuit.witness_types.items()]
        if shapes != wanted or tuple(circuit.choices) != self.choices or self.row >= checksums.extent.rows:
            raise StatementError("The witness tables or the choices of the statement do not fit its plan.")
        witnesses = {each.extent.rows: each.dataset for each in sources}
        named = (builder.table(each, may_be_empty=True) for each in self.inputs)
        tables = {each.extent.rows: each.dataset for each in named} | witnesses

        def checksum(builder: Builder) -> None:
            compiler = _Compiler(builder, witnesses, tables)
            with builder.copy_scope(copied):
                compiler.checksum(summed.left[0], Challenges.of(self.seed), self.witnesses[0], self.row)

        del circuit.constraints[summed]
        if self.version == 1:
            from zkp_nb.legacy.plans.version_1 import narrowable, packed_tasks

            narrow = narrowable(circuit) if self.narrow else ()
            return [*packed_tasks(circuit, witnesses, tables, narrow), checksum]
        for (dataset, number), proven in circuit.proven_types.items():
            builder.table(dataset).columns[number].proven(proven)
        others = sized_tasks(circuit, witnesses, tables, is_capped=self.max_proof < MAX_LARGE_PROOF)
        return [*others, SizedTask(rows_of(summed), checksum)]

    def _needs_own_program(self, records: Records) -> bool:
        """Whether the checksum, which is the last task, needs a program of its own.

        Lookups must fix the witnesses in its key before its denominators are known not to be 0. In one program
        with them, a helper of 0/0 could absorb a failed lookup.
        """
        summed, _ = self.lower(self.empty_circuit(), Builder(records))
        return not all(wire.dataset for term in summed.left[0].key for wire in term.wires())

    def layouts(self, records: Records) -> tuple[Layout, ...]:
        if not self._needs_own_program(records):
            return super().layouts(records)
        empty = Builder(records, elements=element_budget(self.proof_limit))
        *others, last = self.tasks(empty)
        (alone,) = class_layouts(empty, [last])
        return (*class_layouts(empty, others), Layout.of([len(others)], alone.limb_bits, alone.helpers))

    def programs(self, records: Records, layouts: Sequence[Layout] = ()) -> tuple[Program, ...]:
        layouts = layouts or self.layouts(records)
        programs, last = (
            super().programs(records, layouts),
            sum(len(each.task_numbers) for each in layouts) - 1,
        )
        if self._needs_own_program(records) and all([*each.task_numbers] != [last] for each in layouts):
            raise StatementError("A checksum whose key reads a witness must have a program of its own.")
        return programs


def check_column_count(columns: Sized, types: Sized) -> None:
    """Refuses a result that has another number of columns than its plan."""
    if len(columns) != len(types):
        raise StatementFalse(f"The plan has {len(columns)} columns, and the table has {len(types)}.")


def check_constants(columns: Sequence[Computed]) -> None:
    """Version 2 cannot store a constant that no float equals: only a constant term meant its nearest float."""
    for value in (column.value for column in columns):
        number = (value.number.constant or 0) * value.unit
        if value.kind == "number" and float(number) != number:
            raise Unsupported(
                "Over partitions, a constant that no float equals, such as 0.1, cannot be a group key, a minimum "
                "or a maximum, or pass through a join of two partitioned datasets.",
                why="It would become a column, which is compared with floats in another way.",
                todo="Write the constant where it is used, after the join or the aggregate.",
            )


def check_exact(circuit: Circuit) -> None:
    """Refuses tolerances: a prover who knows the challenges could use any choice of values to steer a checksum."""
    if leeway_of(circuit).terms() is not None:
        raise _float_error()


def _float_error() -> Unsupported:
    return Unsupported(
        "Arithmetic on floats cannot be proven on the rows of a partitioned dataset.", todo=ROUND_FLOATS
    )


class _Compiler(Compiler):
    def checksum(self, side: Side, challenges: Challenges, table: str, row: int) -> None:
        """Requires the checksum of a side to be the cell in that row of a table."""
        builder, source = self._builder, self._source(side.rows)
        below = wires, constant = fold_terms(side.key, challenges.alpha, challenges.gamma)
        weight = builder.apply_mask(source, self._term_expr(side.weight))
        cell = builder.cell_in_row(builder.table(table).columns[0], row)
        if not wires:
            inverse = pow(constant, -1, FIELD_MODULUS)
            builder.cancel(weight * self._folded_amount(side, challenges.delta, inverse) - cell)
            return
        if all(wire.dataset for wire, _ in wires):
            denominator = self._form_expr(below)
        else:
            # Witnesses are chosen after the challenges, and are free on other rows. There 0/0 would be any number.
            denominator = weight * self._form_expr((wires, 0)) + constant
        builder.family().fractions += [
            (weight * self._folded_amount(side, challenges.delta), denominator),
            (0 - cell, builder.constant(1)),
        ]

    def _folded_amount(self, side: Side, delta: int, scale: int = 1) -> Expr:
        """The folded amounts of a side, times a number."""
        wires, constant = fold_terms(side.amounts, delta)
        scaled = tuple((wire, factor * scale % FIELD_MODULUS) for wire, factor in wires)
        total = self._form_expr((scaled, constant * scale % FIELD_MODULUS))
        for at, term in enumerate(side.amounts):
            if term.products:
                power = pow(delta, at, FIELD_MODULUS) * scale % FIELD_MODULUS
                total = total + self._plus_products(self._builder.constant(0), term) * power
        return total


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

    def scans(self, sources: Sequence[Source]) -> tuple[op.Plan, dict[str, Source]]:
        names = [*op.tables_of(self.plan)]
        if reads_totals(self.plan):
            names.append("".join(names) + " totals")  # Longer than any name in the plan.
        if len(sources) != len(names):
            raise StatementError("The statement does not name the tables of its plan.")
        return self.plan, dict(zip(names, sources, strict=True))

    def require(self, rows: Rows, columns: Sequence[Computed], like: Source) -> None:
        """Adds what is required of the plan's result. `like` is any table, and only used as a template."""
        if self.version == 2 and isinstance(self.plan, op.Aggregate):
            check_constants([column for column in columns if column.function in ("", *EXTREMES)])

    def checksum_rows(
        self, circuit: Circuit, sources: Sequence[Source], column_types: ColumnTypes | None
    ) -> Summed:
        names = op.tables_of(self.plan)
        rows, columns = PartitionLowering(circuit, *self.scans(sources), column_types).lower_columns()
        for column in (it for each in sources[: len(names)] for it in each.columns):
            if column.name in _operand_names(self.plan):
                column.rely()  # Its type may decide a comparison, which then reads no cell.
        check_column_count(columns, self.types)
        check_column_count(columns, self.factors)
        types = [*map(ColumnType.from_json, self.types)]
        slots = [as_cells(*each, sources[0], rows) for each in zip(columns, types, self.factors, strict=True)]
        self.require(rows, columns, sources[0])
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
            values = zip((column.value for column in columns), types, strict=True)
            if any(value.kind != "null" and value.zone != type_.zone for value, type_ in values):
                raise StatementError("The totals are in another time zone than the plan gives.")
            amounts = [
                slot.number
                for slot, own in zip(slots, columns, strict=True)
                if own.function in ("count", "sum")
            ]
            if any(each.size * MAX_TERMS >= LIMIT for each in amounts):
                raise overflow_error()
            for at, measure in enumerate(self.plan.measures, len(keys)):
                if measure.function in EXTREMES:
                    extremes += _extreme_bits(rows, keys, slots[at], sources[-1], at, measure)
        others = [term for at, each in enumerate(slots) if at not in self.copied for term in each]
        read = {(wire.dataset, wire.column) for term in (rows.live, *others) for wire in term.wires()}
        copies = [each for each in copies if (each.source.dataset, each.number) not in read]
        return Summed(rows, [term for each in keys for term in each], [*amounts, *extremes], copies)


def _operand_names(plan: op.Plan) -> set[str]:
    """The names of all columns that a function reads, and those that they had before any renaming."""
    names = set[str]()
    for operator in reversed([*op.occurrences_of(plan)]):
        names |= columns_of(*(it for it in op.expressions_of(operator) if not isinstance(it, Column)))
        named = (
            operator.columns
            if isinstance(operator, op.Project)
            else operator.keys
            if isinstance(operator, op.Aggregate)
            else ()
        )
        names |= columns_of(*(it.expr for it in named if it.name in names))
        if isinstance(operator, op.Window):
            names |= columns_of(*op.expressions_of(operator))
        if isinstance(operator, op.Aggregate):
            names |= columns_of(*(it.arg for it in operator.measures if it.name in names))
    return names


def reads_totals(plan: op.Plan) -> bool:
    """Whether the rows of each partition are compared with extremes in the totals."""
    return isinstance(plan, op.Aggregate) and any(each.function in EXTREMES for each in plan.measures)


def _rows_and_slots(source: Source, circuit: Circuit) -> tuple[Rows, list[Slots]]:
    space = circuit.space(source.extent.rows)
    return Rows(space), [Slots.of(of_column(each, space)) for each in source.columns]


def _key(keys: Sequence[Slots]) -> Key:
    return Key.of([term for each in keys for term in (each.number, each.null)], [each.tail for each in keys])


def _extreme_bits(
    rows: Rows, keys: Sequence[Slots], value: Slots, totals: Source, at: int, measure: op.Measure
) -> list[Term]:
    """The bits that a value is the extreme of its group, that it is not null and, for an extreme that skips values,
    that it lies beyond it. No value may lie beyond any other extreme.
    """
    is_present = 1 - value.null
    if not totals.extent.rows:
        return [ZERO, is_present, ZERO][: 3 if measure.fraction else 2]  # no row is live
    groups, theirs = _rows_and_slots(totals, rows.circuit)
    present, own, their = rows.where(1 - value.null), _key(keys), _key(theirs[: len(keys)])

    @cache
    def places() -> Places:
        ours, known = key_ranks((present, own), (groups, their))
        row_of_rank = np.full(len(ours) + len(known) + 1, -1)
        row_of_rank[known] = np.arange(len(known))
        return np.asarray(row_of_rank[ours])

    (bound,) = look_up(present, own.parts, groups, their.parts, [theirs[at].number], places)
    distance = value.number - bound if measure.function == "min" else bound - value.number
    if not measure.fraction:
        return [present.require_order([distance]) * is_present, is_present]
    return [
        present.is_zero(distance) * is_present,
        is_present,
        (1 - present.is_nonnegative(distance)) * is_present,
    ]


def _require_rank(rows: Rows, fraction: Fraction, hits: Term, count: Term, beyond: Term) -> None:
    """Requires `beyond <= (count - 1) fraction < beyond + hits`."""
    excess = (count - 1) * fraction.numerator - beyond * fraction.denominator
    for distance in (excess, hits * fraction.denominator - 1 - excess):
        range_check(rows, distance, (MAX_TERMS * fraction.denominator).bit_length())


@register
class TotalsChecksum(Part):
    """The checksum of a table of totals, whose keys are distinct and whose groups have rows.

    Attributes:
        keys: the number of its key columns.
        extremes: for each of its measures, whether it is an extreme.
        listed: the slots of the keys and measures of all rows, if they are public.
        limits: the least and the greatest cell of each measure, if the totals are hidden but limited.
        fractions: the number and the fraction of each measure that is an extreme and skips values.
    """

    kind: ClassVar[str] = "totals-checksum"

    keys: Natural
    extremes: Annotated[tuple[bool, ...], Field(min_length=1)]
    listed: tuple[tuple[BigInt, ...], ...] | None
    limits: tuple[tuple[BigInt, BigInt], ...] = Field(default=(), exclude_if=lambda limits: not limits)
    fractions: tuple[tuple[Natural, Annotated[str, Field(pattern=r"^0\.[0-9]{1,18}$")]], ...] = Field(
        default=(), exclude_if=lambda fractions: not fractions
    )

    def scans(self, sources: Sequence[Source]) -> tuple[op.Plan, dict[str, Source]]:
        return op.Scan(table="totals"), {"totals": sources[0]}

    def checksum_rows(
        self, circuit: Circuit, sources: Sequence[Source], column_types: ColumnTypes | None
    ) -> Summed:
        source, end = sources[0], self.keys + len(self.extremes)
        added = [at for at, is_extreme in enumerate(self.extremes, self.keys) if not is_extreme]
        added += range(end, len(source.columns))
        if (
            len(source.columns) != end + 2 * sum(self.extremes) + len(self.fractions)
            or any(source.columns[at].nullable or not source.columns[at].type.numeric for at in added)
            or not (source.extent.rows if self.keys else source.extent.rows == 1)
        ):
            raise StatementError("The table of totals does not fit its aggregate.")
        rows, slots = _rows_and_slots(source, circuit)
        keys, counts = slots[: self.keys], iter(slots[end:])
        if keys:
            chain(rows, _key(keys))
            rows.require_zero(rows.is_zero(slots[self.keys].number))
        for at, is_extreme in enumerate(self.extremes, self.keys):
            own = [next(counts).number for _ in range(2 * is_extreme)]
            for count in own:
                rows.require_zero(rows.is_zero(count) - slots[at].null)
            if is_extreme and (fraction := dict(self.fractions).get(at - self.keys)):
                _require_rank(
                    rows.where(1 - slots[at].null), Fraction(fraction), own[0], own[1], next(counts).number
                )
        if self.limits and (self.version == 1 or len(self.limits) != len(self.extremes)):
            raise StatementError("The limits of the totals do not fit their aggregate.")
        for total, (low, high) in zip(slots[self.keys :], self.limits, strict=False):
            for distance in (total.number - low, high - total.number):
                range_check(rows, distance, max(high - low, 1).bit_length())
        if self.listed is not None:
            if any(len(each) != 3 * end or max(map(abs, each)) >= LIMIT for each in self.listed):
                raise overflow_error()
            public = [Side(1, ONE, tuple(map(lift, each))) for each in self.listed]
            circuit.balance([rows.side([term for each in slots[:end] for term in each])], public)
        return Summed(rows, [term for each in keys for term in each], [slots[at].number for at in added])
