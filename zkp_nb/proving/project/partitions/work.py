"""The work on one partition: measuring it, and proving its checksum.

Both functions are run as jobs, and so depend only on their arguments.
"""

from __future__ import annotations

import base64
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from fractions import Fraction
from typing import NamedTuple, TypeAlias, TypeVar

import numpy as np

from zkp_nb.circuits.facts.distribution import MAX_LISTED
from zkp_nb.circuits.partitions.checksums import Challenges
from zkp_nb.circuits.partitions.columns import PartitionLowering, Slots, as_cells, type_unit
from zkp_nb.circuits.partitions.parts import Part, PartCircuit, check_column_count, check_exact
from zkp_nb.circuits.partitions.splitting import EXTREMES
from zkp_nb.circuits.plans import column_types, integers
from zkp_nb.circuits.plans.circuit import USUAL, WIDTHS, Circuit, Subject, Suitable, TooNarrow
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.joins import Strategy
from zkp_nb.circuits.plans.leaks import Reveals
from zkp_nb.circuits.plans.terms import ZERO, Term, Wire, evaluate
from zkp_nb.circuits.plans.values import Value
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.sources import SourceColumn
from zkp_nb.circuits.statement import Statement
from zkp_nb.circuits.type_safety import type_statement
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.records import DatasetRecord, PartProof, TypeProof
from zkp_nb.proving import CommittedTable, Task
from zkp_nb.proving.project.committing import commit_table
from zkp_nb.proving.project.partitions.buckets import CommittedBucket, Spill, Spilled, Stored, strings_by_head
from zkp_nb.proving.project.partitions.ranks import SortedValues
from zkp_nb.proving.project.partitions.tables import Partition, collect_garbage, load_table
from zkp_nb.proving.project.partitions.totals import Extreme, Totals, aggregate, group_ids_and_representatives
from zkp_nb.proving.runner import Site
from zkp_nb.proving.statements.partitions.checksums import Cells, checksum
from zkp_nb.proving.statements.partitions.columns import least_factor, totals_types
from zkp_nb.proving.statements.witness_tables import witness_tables_of
from zkp_nb.proving.types import TypeProver
from zkp_nb.table import ColumnType, Table

T = TypeVar("T")
Tables: TypeAlias = Sequence[Partition | CommittedBucket | CommittedTable]


class Choices(NamedTuple):
    """What a plan's prover chooses in public. All partitions choose alike, so that it tells nothing of any one.

    Attributes:
        all_matched: every row has a partner in every join.
        sizes: the least value of each choice that is not a join's strategy or a window.
        ranges: by the place of a large table and a column number, powers of two that bound the cells.
        repeated: for buckets, the row counts of the tables whose join keys repeat; None for partitions.
    """

    width: int = WIDTHS[0]
    all_matched: bool = True
    sizes: tuple[int, ...] = ()
    ranges: tuple[tuple[tuple[int, int], int, int], ...] = ()
    repeated: tuple[int, ...] | None = None

    @property
    def shape(self) -> tuple[object, ...]:
        """Those that decide which constraints a circuit has."""
        return self.all_matched, self.sizes, self.repeated

    @classmethod
    def merge(cls, some: Sequence[Choices]) -> Choices:
        """Those that suit each of some partitions."""
        sizes = tuple(
            max(it.sizes[at] for it in some if at < len(it.sizes))
            for at in range(max(len(it.sizes) for it in some))
        )
        ranges: dict[tuple[int, int], tuple[tuple[int, int], int, int]] = {}
        for column, low, high in (bounds for choices in some for bounds in choices.ranges):
            _, least, most = ranges.get(column, (column, low, high))
            ranges[column] = column, min(low, least), max(high, most)
        repeated = sorted({rows for choices in some for rows in choices.repeated or ()})
        return cls(
            max(it.width for it in some),
            all(it.all_matched for it in some),
            sizes,
            tuple(sorted(ranges.values())),
            None if some[0].repeated is None else tuple(repeated),
        )


class _Circuit(PartCircuit):
    """A prover's circuit whose choices are at least the given ones.

    Args:
        large: the id of the partition, or those of the buckets.
        small: the row counts of the tables that are the same for all partitions.
    """

    def __init__(
        self, least: Choices, tables: Mapping[str, Table], large: Sequence[str], small: set[int]
    ) -> None:
        super().__init__(least.width, tables=tables, version=USUAL)
        self.is_part = True
        self._ranges = {(large[at], number): (low, high) for (at, number), low, high in least.ranges}
        self._least, self._small, self._large = least, small, large
        self._repeated = {*(least.repeated or ())}
        self._sizes, self._all_matched = list[int](), least.all_matched

    def join_strategy(self, right_rows: int, cheapest: Callable[[], int]) -> int:
        if right_rows not in self._small:
            if self._least.repeated is None or right_rows in self._repeated:
                return Strategy.PAIRS  # It must not show whether the keys of one partition are distinct.
            # Keys that are distinct in every bucket are distinct in the whole table.
            if cheapest() != Strategy.PAIRS:
                return Strategy.MATCH
            self._repeated.add(right_rows)
            return Strategy.PAIRS
        strategy = cheapest()
        self._all_matched &= strategy != Strategy.MATCH
        return strategy if self._least.all_matched else min(strategy, Strategy.MATCH)

    def window_range(self, column: tuple[str, int], cells: Integers) -> tuple[int, int]:
        return self._ranges.get(column) or super().window_range(column, cells)

    def choose(
        self, options: int, pick: Callable[[], int], reveals: Reveals, subject: Subject = Subject.SIZE,
        suitable: Suitable | None = None,
    ) -> int:  # fmt: skip
        if subject is Subject.ASCII:  # Other partitions may have other characters.
            return super().choose(options, lambda: 0, reveals)

        def covering_choice() -> int:
            self._sizes.append(max([pick(), *self._least.sizes[len(self._sizes) :][:1]]))
            return min(self._sizes[-1], options - 1)

        return super().choose(options, covering_choice if subject is Subject.SIZE else pick, reveals, subject)

    def needed_choices(self, columns: Iterable[tuple[Value, SourceColumn]]) -> Choices:
        """The choices that its data need, given the scanned columns."""
        ranges = []
        for value, column in columns:
            if column.source.dataset in self._large and column.type.kind in column_types.WINDOWED:
                cells = self.space(column.source.extent.rows).values(value.number)
                low, high = int(cells.min()), max(int(cells.max()), 0)
                least = -(1 << (~low).bit_length()) if low < 0 else 0
                place = self._large.index(column.source.dataset), column.number
                ranges.append((place, least, (1 << high.bit_length()) - 1))
        repeated = None if self._least.repeated is None else tuple(sorted(self._repeated))
        return Choices(self.width, self._all_matched, tuple(self._sizes), tuple(ranges), repeated)

    def values_at(self, term: Term, rows: Places) -> Integers:
        """A term on some rows. Only their cells are converted, which for strings is slow."""

        def cells(wire: Wire) -> Integers:
            if not wire.dataset:
                return self.cells(wire)[rows]
            parts = self._tables[wire.dataset].columns[wire.column].parts
            return integers.of_cells(next(it.cells for it in parts if it.label == wire.part)[rows])

        return evaluate(term, len(rows), cells)


def _load_tables(tables: Tables) -> list[CommittedTable]:
    return [table.load() if isinstance(table, CommittedBucket) else load_table(table) for table in tables]


def _lower_at_min_width(
    least: Choices,
    tables: Sequence[CommittedTable],
    large: Sequence[str],
    lower: Callable[[_Circuit, Builder], T],
) -> tuple[_Circuit, T]:
    """Lowers with the least width that the data allow."""
    data, records = ({it.record.id: getattr(it, name) for it in tables} for name in ("table", "record"))
    small = {1, *(each.record.n_rows for each in tables)} - {records[dataset].n_rows for dataset in large}
    for width in WIDTHS[WIDTHS.index(least.width) :]:
        circuit = _Circuit(least._replace(width=width), data, large, small)
        try:
            return circuit, lower(circuit, Builder(records))
        except TooNarrow:
            if width == WIDTHS[-1]:
                raise
    raise AssertionError("there is no width")


class Measured(NamedTuple):
    """What a plan gives on one partition.

    Attributes:
        types, factors, copied: see `RowsChecksum`.
        nullable: whether each column can be null, by the plan.
        result: the totals of an aggregate, the file of an exchange, or else the checksum.
        strings: those of a few keys, by the heads of their hashes.
        blank: the columns that are null, or add nothing, by the plan. They fit any type.
    """

    choices: Choices
    types: tuple[ColumnType, ...]
    factors: tuple[int, ...]
    copied: tuple[int, ...]
    nullable: tuple[bool, ...]
    result: Totals | Spilled | int
    strings: Mapping[int, str]
    blank: tuple[int, ...]


def evaluate_part(
    _: Site,
    plan: op.Plan,
    tables: Tables,
    large: Sequence[str],
    types: Sequence[ColumnType] | None = None,
    factors: Sequence[int] | None = None,
    seed: str = "",
    least: Choices | None = None,
    spill: Spill | None = None,
) -> Measured:
    """Runs a plan on one partition.

    Args:
        tables: those of the plan, in its order.
        large: the ids of the partition or the buckets among them.
        types, factors: in which the columns are compared; by default the least that can hold them.
        seed: of the challenges; needed for a checksum.
        least: what other partitions need.
        spill: writes the rows to buckets.
    """
    inputs = _load_tables(tables)

    def lower(circuit: _Circuit, builder: Builder) -> Measured:
        sources = [builder.table(each.record.id, may_be_empty=True) for each in inputs]
        # Without windows, which are not known yet, and on which the types of the totals must not depend.
        lowering = PartitionLowering(circuit, plan, dict(zip(op.tables_of(plan), sources, strict=True)))
        rows, columns = lowering.lower_columns()
        check_column_count(columns, types or columns)
        typed = [*zip(columns, types or totals_types(columns, rows), strict=True)]
        scaled = factors or [least_factor(*each, sources[0], rows) for each in typed]
        slots = [
            as_cells(*pair, factor, sources[0], rows) for pair, factor in zip(typed, scaled, strict=True)
        ]
        circuit.finish({each.extent.rows for each in sources})
        check_exact(circuit)
        choices = circuit.needed_choices(lowering.scanned_columns)
        live, strings = np.flatnonzero(rows.mask), {}
        result: Totals | Spilled | int
        if spill:
            stored = (
                Stored(
                    type_,
                    type_unit(column, type_, sources[0], rows),
                    *(circuit.values_at(it, live) for it in own),
                )
                for (column, type_), own in zip(typed, slots, strict=True)
            )
            result = spill.write(circuit, [*stored])
        elif isinstance(plan, op.Aggregate):
            result = _partial_totals(circuit, live, slots, plan)
            strings = _key_strings_by_head(circuit, result, [type_ for _, type_ in typed])
            choices = _widen_for_extremes(choices, result)
        else:
            terms = (term for each in slots for term in each)
            key: list[Cells] = [
                circuit.values_at(term, live) if term.constant is None else term.constant for term in terms
            ]
            result = checksum(len(live), key, [1], Challenges.of(seed))
        copied = tuple(
            at
            for at, (column, type_) in enumerate(typed)
            if column.scanned and not column.function and (column.scanned.type, scaled[at]) == (type_, 1)
        )
        nullable = tuple(each.null != ZERO for each in slots)
        blank = tuple(
            at
            for at, column in enumerate(columns)
            if column.value.kind == "null" or (column.function == "sum" and column.value.number == ZERO)
        )
        return Measured(
            choices, tuple(it for _, it in typed), tuple(scaled), copied, nullable, result, strings, blank
        )

    return _lower_at_min_width(least or Choices(), inputs, large, lower)[1]


def _partial_totals(circuit: _Circuit, live: Places, slots: Sequence[Slots], plan: op.Aggregate) -> Totals:
    keys = slots[: len(plan.keys)]
    order = [term for each in keys for term in (each.number, each.null) if term.constant is None]
    places, some = group_ids_and_representatives(
        [circuit.values_at(each, live) for each in order or [ZERO] * bool(keys)], len(live)
    )
    measures, unranked = [], {}
    for at, (own, total) in enumerate(zip(slots[len(keys) :], plan.measures, strict=True)):
        numbers = circuit.values_at(own.number, live)
        values: Integers | Extreme = numbers
        if total.function in EXTREMES:
            present, is_least = circuit.values_at(1 - own.null, live), total.function == "min"
            values, known = Extreme(is_least, numbers, present, present), present != 0
            if total.fraction:
                unranked[at] = SortedValues.from_values(
                    numbers[known], places[known], len(some), Fraction(total.fraction), is_least=is_least
                )
        measures.append(aggregate(values, places, len(some)))
    return Totals([circuit.values_at(term, live[some]) for each in keys for term in each], measures, unranked)


def _widen_for_extremes(choices: Choices, totals: Totals) -> Choices:
    """Every value will be compared with an extreme of all partitions, which may be anywhere in its type."""
    extremes = [each.value for each in totals.measures if isinstance(each, Extreme)]
    is_wide = any(each.dtype == object for each in extremes)
    return choices._replace(width=max(choices.width, WIDTHS[1])) if is_wide else choices


def _key_strings_by_head(circuit: Circuit, totals: Totals, types: Sequence[ColumnType]) -> dict[int, str]:
    strings: dict[int, str] = {}
    for heads, type_ in zip(totals.key[::3], types, strict=False):
        if type_.kind == "text" and len(heads) <= MAX_LISTED:
            strings |= {head: text.decode() for head, text in strings_by_head(circuit, heads).items()}
    return strings


class Proving(NamedTuple):
    """How statements are proven.

    Attributes:
        context: the id of the ledger.
        known: type proofs that can be reused; None in a dry run, which makes none.
    """

    context: str
    known: Sequence[TypeProof] | None

    def prove(
        self, site: Site, statement: Statement, tables: Sequence[CommittedTable], own: Sequence[DatasetRecord]
    ) -> PartProof:
        """Proves one statement with the type proofs that it needs; `own` are the witness tables that it carries."""
        task = Task(statement, self.context, {each.record.id: each for each in tables})
        types = TypeProver(site.prover, lambda dataset: ())
        for proof in (*(self.known or ()), *site.type_proofs):
            if type_statement(proof).inputs[0] in task.tables:
                types.remember(proof, task.records)
        type_proofs = () if self.known is None else types.proofs_for(task, site.progress)
        site.type_proofs.extend(proof for proof in type_proofs if proof not in site.type_proofs)
        return PartProof(
            statement=statement.document(),
            type_proofs=type_proofs,
            proofs=tuple(base64.b64encode(each).decode() for each in site.prover.prove(task, site.progress)),
            layouts=statement.layouts(task.records),
            records=tuple(own),
        )


def prove_part(
    site: Site, part: Part, tables: Tables, large: Sequence[str], least: Choices, proving: Proving
) -> PartProof:
    """Proves one checksum.

    Args:
        part: without the prover's choices and witness tables.
        tables: its inputs and the table of checksums.
        large: the ids of the partition or the buckets among them.
    """
    inputs = _load_tables(tables)
    circuit = _lower_at_min_width(least, inputs, large, part.lower)[0]
    chosen = {"width": circuit.width, "choices": tuple(circuit.choices)}
    witnesses = [
        commit_table(table, "witness", site.prover, site.progress, is_witness=True)
        for table in witness_tables_of(circuit)
    ]
    del circuit
    # Their own times would show how long each partition took, and so how many of its rows are live.
    created = {"created": inputs[-1].record.created}
    witnesses = [replace(each, record=each.record.model_copy(update=created)) for each in witnesses]
    collect_garbage(max(each.record.n_rows for each in inputs))
    records = [each.record for each in witnesses]
    statement = part.model_copy(
        update={**chosen, "witnesses": (*part.witnesses, *(each.id for each in records))}
    )
    return proving.prove(site, statement, [*inputs, *witnesses], records)
