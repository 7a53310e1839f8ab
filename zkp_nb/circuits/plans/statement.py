"""The statement that a table is the result of a plan."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import replace
from functools import cache, lru_cache, partial
from itertools import groupby
from typing import TYPE_CHECKING, Annotated, Any, ClassVar, Final, NamedTuple, Self
from weakref import WeakKeyDictionary

from pydantic import (
    Field,
    SerializerFunctionWrapHandler,
    ValidationInfo,
    field_serializer,
    field_validator,
    model_validator,
)

from zkp_nb.circuits.compilation import Source as StatementSource
from zkp_nb.circuits.conjunctions import MAX_CLAIMS
from zkp_nb.circuits.decimals import ROUNDING_REACH, reach_text
from zkp_nb.circuits.freedom import Bound, Cause, Freedom, half_unit
from zkp_nb.circuits.plans.circuit import LEAN, LEAN_FORMAT, WIDTHS, Circuit, Repetition, Scans, Version
from zkp_nb.circuits.plans.constraint_compiler import Compiler
from zkp_nb.circuits.plans.constraints import Constraint, plain_wires, rows_of, wires_of
from zkp_nb.circuits.plans.floats.filling import FILLING_FUNCTIONS
from zkp_nb.circuits.plans.floats.leeway import FillGap, FloatTerms, cast_notes, leeway_of
from zkp_nb.circuits.plans.freedoms import (
    fill_freedoms,
    margin_freedoms,
    meaning_freedoms,
    position_notes,
    shuffle_notes,
    tie_freedoms,
)
from zkp_nb.circuits.plans.inlining import InlineCells, InlineCompiler, WitnessLayout
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.plans.quantizing import find_quantize_calls, settings_of
from zkp_nb.circuits.plans.shortcuts import SHORTCUTS_FORMAT, shortcuts_of
from zkp_nb.circuits.plans.shuffle_sums import SUMMED_SHUFFLES_FORMAT
from zkp_nb.circuits.plans.split_balances import split_balance
from zkp_nb.circuits.plans.terms import Wire
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.program import MAX_LARGE_PROOF, MAX_PROOF
from zkp_nb.circuits.programs.size_classes import SizedTask, size_class
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.circuits.statement import FormatVersion, Records, Statement, register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import count_of, listed, name_of, quoted
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.types import MAX_SCALE
from zkp_nb.formats.plan.additions import needs_format_12
from zkp_nb.formats.plan.expressions import Opaque, has_call
from zkp_nb.formats.plan.functions import ON_MIXED_VALUES
from zkp_nb.formats.plan.operators import Plan, Project, Schemas, Sort, names_of, operators_of, tables_of
from zkp_nb.formats.plan.positions import has_total_order, position_dependence, top_sort
from zkp_nb.formats.plan.shares import Share, check_shares, share_notes, without_counts
from zkp_nb.formats.plan.sharing import (
    check_limits,
    check_size,
    from_shared,
    from_tree,
    to_shared,
    tree_size,
)
from zkp_nb.formats.plan.shuffles import is_free_numbering, is_plain_split, shuffles_of
from zkp_nb.formats.plan.text import describe
from zkp_nb.formats.plan.ties import number_tie_sites, ties_in_order
from zkp_nb.util.reasons import Reason
from zkp_nb.util.shared_work import shared_by

if TYPE_CHECKING:
    from zkp_nb.table import Table

_INLINE_CELLS: Final[WeakKeyDictionary[Table, tuple[object, InlineCells]]] = WeakKeyDictionary()
"""Those of the latest statement about each output, with its `_witness_key`."""

_MAX_PLAIN: Final = 128
"""Plain columns that one constraint reads as operands of their own. With many more it would fit no proof."""


class ProvenKeys(NamedTuple):
    """What the choices in a plan's proof show about its keys.

    Attributes:
        has_distinct_sort_keys: no two rows of the output agree in the keys that it is ordered by.
    """

    repetition: Repetition = Repetition.BOTH_SIDES
    has_distinct_sort_keys: bool = False


class Lowered(Statement):
    """A statement whose constraints come from lowering a plan.

    Attributes:
        version: of the lowering.
        max_proof: the most bytes of each proof, from version 2 on.
        hides_magnitudes: windows and widths were turned off, so their absence leaks nothing. No constraint reads it.
    """

    shape: ClassVar[tuple[int, int, int] | None] = None

    version: Version = Field(default=1, exclude_if=lambda version: version == 1)
    max_proof: int = Field(
        default=MAX_LARGE_PROOF,
        ge=MAX_PROOF,
        le=MAX_LARGE_PROOF,
        exclude_if=lambda most: most == MAX_LARGE_PROOF,
    )
    hides_magnitudes: bool = Field(default=False, exclude_if=lambda hides: not hides)

    @property
    def is_legacy(self) -> bool:
        return self.version == 1

    @property
    def has_size_classes(self) -> bool:
        return self.version > 1

    @property
    def proof_limit(self) -> int:
        return self.max_proof if self.version > 1 else MAX_PROOF


@register
class PlanStatement(Lowered):
    """The output is the result of a plan over the inputs, which are in the order of `tables_of(plan)`.

    Attributes:
        width: of the widest range check.
        narrow: in version 1, the row counts of the tables whose range checks have at most 32 bits.
        choices: what the prover chose, such as the order and the strategies of joins.
        ordered_by: how many keys of the top sort the output is proven to be ordered by.
        rounded: the output columns of a rounded type with their scales; from version 2 on, only those that need it.
        renamed: the names of all output columns if they are not those of the plan; otherwise empty.
        has_rowid: an input has a column called `rowid`, which is otherwise the name of row numbers in the sentence.
        floats: the tolerances of calculated floats; None if the result is exact.
        ties: the operators whose ties are proven not to matter, by their numbers in `plan.ties.number_tie_sites`.
        total_order: no two rows of the output are tied in the keys that it is ordered by.
        withholds_choices: the choices have defaults, and quotients of reals more bits; from version 3 on.
        strict: the plan fixes every tolerance, margin and type; from version 4 on.
        published_order: the output ascends strictly by that many sort keys. The proofs rely on this and do not show it,
            so the statement holds only with the output's values; from version 4 on.
        scans: the circuits for many rows that it uses; from version 4 on.
        splits_balances: wide balances are split to fit `max_proof`; from version 4 on.
        tight_windows: as in `Circuit`; only if it is strict.
        shortcuts: the ascending numbers of the sites at which it takes one; from version 3 on.
        sums_shuffles: its programs hold a weighted sum of each shuffle, and no list; from version 3 on.
        shares: the bounds of a split or a sample that follow from a row count; from version 3 on.
        inlines: it has one program, which commits most witness columns itself; from version 5 on.
    """

    kind: ClassVar[str] = "plan"
    is_plan: ClassVar[bool] = True
    strength: ClassVar[int] = 10
    row_order = RowOrder.OPEN

    plan: Plan
    width: int
    narrow: tuple[int, ...]
    choices: tuple[int, ...]
    ordered_by: int
    rounded: tuple[tuple[str, Annotated[int, Field(ge=0, le=MAX_SCALE)]], ...]
    renamed: tuple[str, ...]
    has_rowid: bool
    floats: FloatTerms | None = Field(default=None, exclude_if=lambda terms: terms is None)
    ties: tuple[int, ...] = Field(default=(), exclude_if=lambda ties: not ties)
    total_order: bool = Field(default=False, exclude_if=lambda total: not total)
    withholds_choices: bool = Field(default=False, exclude_if=lambda withholds: not withholds)
    strict: bool = Field(default=False, exclude_if=lambda strict: not strict)
    published_order: int = Field(default=0, ge=0, exclude_if=lambda keys: not keys)
    scans: Scans = Field(default="all", exclude_if=lambda scans: scans == "all")
    splits_balances: bool = Field(default=False, exclude_if=lambda splits: not splits)
    tight_windows: bool = Field(default=False, exclude_if=lambda tight: not tight)
    shortcuts: tuple[int, ...] = Field(default=(), exclude_if=lambda sites: not sites)
    sums_shuffles: bool = Field(default=False, exclude_if=lambda sums: not sums)
    shares: tuple[tuple[int, str], ...] = Field(default=(), exclude_if=lambda shares: not shares)
    inlines: bool = Field(default=False, exclude_if=lambda inlines: not inlines)

    @field_validator("plan", mode="before")
    @classmethod
    def _read_plan(cls, plan: Any, info: ValidationInfo) -> object:
        is_shared = info.data.get("version", 1) > 3
        if info.mode == "json":
            return from_shared(plan) if is_shared else from_tree(plan)
        if is_shared:
            check_limits(plan)
        return plan

    @field_serializer("plan", mode="wrap")
    def _write_plan(self, plan: Plan, as_tree: SerializerFunctionWrapHandler) -> Any:
        return to_shared(plan) if self.version > 3 else as_tree(plan)

    @model_validator(mode="after")
    def _fits(self) -> Self:
        if (
            len(self.inputs) != len(tables_of(self.plan))
            or len(self.outputs) != 1
            or self.width not in WIDTHS
            or (self.withholds_choices and self.version < 3)
            or ((self.published_order or self.scans != "all") and self.version < 4)
            or (self.version == 1 and (self.max_proof != MAX_LARGE_PROOF or self.hides_magnitudes))
        ):
            raise StatementError(
                "A statement of kind 'plan' names the wrong number of datasets, or a wrong width."
            )
        if self.splits_balances and (self.version < 4 or self.max_proof == MAX_LARGE_PROOF):
            raise StatementError("Only a plan of version 4 with a `max_proof` splits its balances.")
        if self.shortcuts and (
            self.version < 3 or self.strict or self.hides_magnitudes or self.withholds_choices
        ):
            raise StatementError(
                "Shortcuts need version 3 of a plan whose prover is free to fit it to the data."
            )
        if (self.sums_shuffles or self.shares) and self.version < 3:
            raise StatementError("Summed shuffles and shares need version 3 of a plan.")
        if self.inlines and self.version < LEAN:
            raise StatementError("Inline columns need version 5 of a plan.")
        if self.sums_shuffles and not shuffles_of(self.plan):
            raise StatementError("A plan without a shuffle has none to sum.")
        if self.tight_windows and not self.strict:
            raise StatementError("Only a strict plan has tight windows.")
        if self.strict and (
            self.version < 4 or (self.floats and self.floats.floating) or self._quantized_digits("nearest")
        ):
            raise StatementError("A strict plan needs version 4, and leaves no rounding to its prover.")
        if self.version > 3 and not (self.strict and type(self) is PlanStatement):
            check_size(tree_size(self.plan))
        self._quantized_digits()  # refuses malformed digits and rules
        return self

    @property
    def format_version(self) -> FormatVersion:
        if self.version >= LEAN or needs_format_12(self.plan):
            return LEAN_FORMAT
        if self.sums_shuffles or self.shares or any(has_call([self.plan], name) for name in ON_MIXED_VALUES):
            return SUMMED_SHUFFLES_FORMAT
        if self.shortcuts:
            return SHORTCUTS_FORMAT
        if self.tight_windows or has_call([self.plan], "read_time"):
            return 9
        if self.splits_balances:
            return 8
        if self.version > 2:
            return 7 if self.version > 3 else 6
        return 5 if self.version > 1 else 4 if self.floats and self.floats.compact else 1

    @property
    def accepts_padding(self) -> bool:
        # Subclasses derive their plans or their sentences from row counts.
        return type(self) is PlanStatement and self.version > 2

    @property
    def rounds(self) -> frozenset[str]:
        return frozenset([*dict(self.rounded), *self._quantized_digits("nearest", "half_up")])

    def _quantized_digits(self, *rules: str) -> dict[str, int]:
        """The digits of the output columns that are quantized by one of these rules."""
        columns = self.plan.columns if isinstance(self.plan, Project) else ()
        names = dict(enumerate(self.renamed or [column.name for column in columns]))
        settings = {
            at: settings_of(expr) for at, expr in find_quantize_calls([column.expr for column in columns])
        }
        return {names[at]: digits for at, (digits, rule) in settings.items() if rule in rules and at in names}

    @property
    def scanned_ids(self) -> tuple[str, ...]:
        """The ids of the tables that the plan reads, in the order of `tables_of(plan)`."""
        return self.inputs

    @property
    def traced_plan(self) -> Plan:
        """A plan with the same result, from which lineage, data flow and error bounds follow."""
        return self.plan

    @property
    def unproven(self) -> tuple[str, ...]:
        columns = self.plan.columns if isinstance(self.plan, Project) else ()
        names = self.renamed or [each.name for each in columns]
        return tuple(
            name for name, column in zip(names, columns, strict=False) if isinstance(column.expr, Opaque)
        )

    def freedoms(self, records: Records, names: Mapping[str, str]) -> Iterator[Freedom]:
        output = name_of(names, self.outputs[0])
        if self.version < 3:
            tables = {
                name: records[table]
                for name, table in zip(tables_of(self.plan), self.scanned_ids, strict=True)
            }
            # An aggregate or a join has witness tables, unless it is the claim of a proof over partitions.
            yield from meaning_freedoms(self.plan, tables, output, is_split=not self.witnesses)
        if self.version > 1 and is_free_numbering(self.plan):
            source = name_of(names, self.inputs[0])
            yield Freedom(
                Cause.SPLIT, f"How the rows of {source} are split is not proven: the prover could pick them."
            )
            return
        yield from tie_freedoms(self.plan, self._schemas(records), self.ties, output)
        yield from margin_freedoms(self.plan, self.floats, output)
        if self.shortcuts and any(has_call([self.plan], function) for function in FILLING_FUNCTIONS):
            yield from fill_freedoms(_fill_gaps_of(self._circuit_source(Builder(records))), output)

    def bounds(self, records: Records) -> Mapping[str, Bound]:
        ties = {name: half_unit(digits) for name, digits in self._quantized_digits("nearest").items()}
        return self._tolerances() | ties

    def _tolerances(self) -> dict[str, Bound]:
        """The bounds of calculated floats, and of columns of a rounded type."""
        bounds = self.floats.bounds() if self.floats else {}
        for name, scale in self.rounded:
            reach = float(ROUNDING_REACH[self.version] / 10**scale)
            bounds[name] = replace(bounds[name], worst=reach) if name in bounds else Bound(reach)
        return {name: bound for name, bound in bounds.items() if name not in self.unproven}

    def order_dependence(self, records: Records) -> tuple[list[str], list[str] | None]:
        """The inputs on whose row order its content depends, and its own order; None if that is open anyway."""
        ids, schemas = dict(zip(tables_of(self.plan), self.scanned_ids, strict=True)), self._schemas(records)
        content, order = ([ids[name] for name in it] for it in position_dependence(self.plan, schemas))
        is_sharp = not self.floats or {"order", "output order"}.isdisjoint(dict(self.floats.margins))
        is_total = self.total_order or (is_sharp and has_total_order(self.plan, schemas, self.ordered_by))
        sites = ties_in_order(self.plan, schemas) if is_total else ()
        is_total &= not sites or {number_tie_sites(self.plan)[site] for site in sites} <= {*self.ties}
        return content, order if is_total else None

    def proven_keys(self, records: Records) -> ProvenKeys:
        """Returns what its proof shows about the keys of its joins and of its top sort."""
        # The claim of a proof over partitions has no circuit of its own.
        if self.is_legacy or any(records[table].partitions for table in (*self.inputs, *self.outputs)):
            return ProvenKeys()
        return _proven_keys_of(self._circuit_source(Builder(records)))

    @property
    def samples_rows(self) -> bool:
        return self.version > 1 and is_plain_split(self.plan)

    def order_sensitive_inputs(self, records: Records) -> Collection[str]:
        return self.order_dependence(records)[0]

    def order_sources(self, records: Records) -> Collection[str] | None:
        return self.order_dependence(records)[1]

    def _schemas(self, records: Records) -> Schemas:
        tables = zip(tables_of(self.plan), self.scanned_ids, strict=True)
        return {name: [column.name for column in records[table].data_columns] for name, table in tables}

    @property
    def _shares(self) -> list[Share]:
        return [Share(*share) for share in self.shares]

    def bound_formulas(self, records: Records) -> frozenset[tuple[int, str]]:
        """The formula of each share after the row count of its table, for a prover that states the plan again."""
        return frozenset((records[self.scanned_ids[table]].n_rows, formula) for table, formula in self.shares)

    def plan_without_counts(self, records: Records) -> Plan:
        """Its plan in a form that the same code gives for any number of rows; see `shares.without_counts`."""
        row_counts = [records[table].n_rows for table in self.scanned_ids]
        return without_counts(self.plan, self._shares, self._schemas(records), row_counts)

    def has_ties(self, records: Records, names: Mapping[str, str]) -> bool:
        """Whether tied rows can decide the result."""
        return any(freedom.cause in (Cause.TIES, Cause.SPLIT) for freedom in self.freedoms(records, names))

    def sentence_for(self, records: Records, names: Mapping[str, str]) -> str:
        columns = {
            column.name for table in (*self.inputs, *self.outputs) for column in records[table].columns
        }
        causes = {freedom.cause for freedom in self.freedoms(records, names)}
        is_open = not causes.isdisjoint((Cause.TIES, Cause.SPLIT, Cause.MEANING, Cause.FILL))
        return self.sentence(names, has_ties=is_open, columns=columns)

    def sentence(
        self, names: Mapping[str, str], *, has_ties: bool = False, columns: Collection[str] = ()
    ) -> str:
        """The options are what only the records show; see `has_ties` and `describe`."""
        tables = {
            table: names.get(dataset, dataset[:12])
            for table, dataset in zip(tables_of(self.plan), self.inputs, strict=True)
        }
        is_open = has_ties or self._quantized_digits("nearest")
        result = (
            "a possible result" if is_open else "the result" if self._float_notes() else "exactly the result"
        )
        remark = f" ({'; '.join(notes)})" if (notes := self.notes()) else ""
        query = describe(self.plan, tables, has_rowid=self.has_rowid, columns=columns)
        return f"{name_of(names, self.outputs[0])} is {result}{remark} of {query}."

    def notes(self) -> list[str]:
        """The clauses that qualify its query."""
        notes: list[str] = []
        sort = top_sort(self.plan)
        if sort and self.ordered_by < len(sort.keys):
            only = f"only for the first {count_of(self.ordered_by, 'sort key')}"
            order = f"its order is proven {only}" if self.ordered_by else "its order is not proven"
            notes.append(Reason(order, code="about-order"))
        if not sort and any(isinstance(each, Sort) for each in operators_of(self.plan)):
            notes.append(Reason("its order is not proven", code="about-order"))
        if self.published_order:
            notes.append("this relies on a check of its published values")
        if self.unproven:
            names = listed(map(quoted, self.unproven))
            notes.insert(0, Reason(f"nothing is proven about {names}", code="about-columns"))
        if self.renamed:
            names = listed(map(quoted, self.renamed))
            notes.append(Reason(f"its columns are called {names}, in this order", code="about-columns"))
        notes += [*shuffle_notes(self.plan), *share_notes(self._shares), *position_notes(self.plan)]
        return [*notes, *self._rounding_notes(), *self._float_notes()]

    def _rounding_notes(self) -> Iterator[str]:
        for name, scale in self.rounded:
            yield Reason(
                f"{quoted(name)} to within {reach_text(ROUNDING_REACH[self.version], scale)}",
                code="tolerance",
            )

    def _float_notes(self) -> list[str]:
        return [*(self.floats.notes() if self.floats else []), *cast_notes(self.plan)]

    def tasks(self, builder: Builder) -> Sequence[Task]:
        named, circuit = self._input_and_output_tables(builder), self.cached_circuit(builder)
        return self.tasks_of(circuit, named, builder)

    def tasks_of(self, circuit: Circuit, named: Sequence[Source], builder: Builder) -> Sequence[Task]:
        """The constraints of a circuit over its witness tables, and over these inputs and outputs."""
        sources = [builder.table(each) for each in self.witnesses]
        shapes = [(it.extent.rows, [(each.type, each.nullable) for each in it.columns]) for it in sources]
        layout = WitnessLayout(circuit) if self.inlines else None
        if shapes != [
            (rows, [(circuit.witness_types[rows][wire.column], False) for wire in wires])
            for rows, wires in (layout.tabled if layout else circuit.witness_wires()).items()
        ]:
            raise StatementError("The witness tables of the statement do not fit its plan.")
        for (dataset, number), proven in circuit.proven_types.items():
            builder.table(dataset).columns[number].proven(proven)
        witnesses = {each.extent.rows: each.dataset for each in sources}
        tables = {each.extent.rows: each.dataset for each in named} | witnesses

        if layout:
            task = partial(self._add_inline, circuit, layout, witnesses, tables)
            return [SizedTask(max(map(rows_of, circuit.constraints), default=1), task)]
        if self.version > 1:
            return sized_tasks(
                circuit,
                witnesses,
                tables,
                is_capped=self.max_proof < MAX_LARGE_PROOF,
                split_for=self.max_proof if self.splits_balances else None,
            )
        from zkp_nb.legacy.plans.version_1 import packed_tasks

        return packed_tasks(circuit, witnesses, tables, self.narrow)

    def _add_inline(
        self, circuit: Circuit, layout: WitnessLayout, witnesses: Mapping[int, str], tables: Mapping[int, str],
        builder: Builder,
    ) -> None:  # fmt: skip
        """Adds all constraints to one program."""
        cells = cache(lambda: self._inline_cells(layout, builder))
        compiler = InlineCompiler(builder, witnesses, tables, layout, cells)
        for constraint in circuit.constraints:
            with _untyped_scope(builder, circuit, constraint):
                compiler.add(constraint)

    def _inline_cells(self, layout: WitnessLayout, builder: Builder) -> InlineCells:
        """Computes them again from the tables, unless this process has made the statement."""
        sources = self._input_and_output_tables(builder)
        tables = {source.dataset: source.table for source in sources if source.table is not None}
        key, cells = _INLINE_CELLS.get(tables[self.outputs[0]], (None, {}))
        if key == self._witness_key:
            return cells
        return self._lower(builder, tables).compact_cells(layout.inline)

    def keep_inline_cells(self, output: Table, cells: InlineCells) -> None:
        """Saves a prover in this process from computing them again, for as long as the output's table lives."""
        _INLINE_CELLS[output] = self._witness_key, cells

    @property
    def _witness_key(self) -> object:
        """What its witness depends on. The statement of an operation has the same as that of its plan."""
        return [getattr(self, name) for name in PlanStatement.model_fields if name != "witnesses"]

    def _input_and_output_tables(self, builder: Builder) -> list[Source]:
        return [builder.table(dataset, may_be_empty=True) for dataset in (*self.inputs, *self.outputs)]

    def cached_circuit(self, builder: Builder) -> Circuit:
        """`circuit`, shared between callers, which must not change it."""
        return _circuit_of(self._circuit_source(builder))

    def _circuit_source(self, builder: Builder) -> StatementSource:
        # Its layouts are found before the witness tables are committed, and the circuit does not name those.
        bare = self.model_construct(None, **dict(self) | {"witnesses": ()})
        records = {table.dataset: table.record for table in self._input_and_output_tables(builder)}
        return StatementSource(bare, records)

    def circuit(self, builder: Builder) -> Circuit:
        """Its constraints.

        Raises:
            StatementError: the plan does not fit the records, or the other fields do not fit the plan.
        """
        return self._lower(builder, None)

    def _lower(self, builder: Builder, tables: Mapping[str, Table] | None) -> Circuit:
        circuit = Circuit(self.width, self.choices, tables, self.version)
        circuit.hides_magnitudes, circuit.is_strict = self.hides_magnitudes, self.strict
        circuit.published_order, circuit.scans = self.published_order, self.scans
        circuit.has_tight_windows = self.tight_windows
        circuit.sums_shuffles = self.sums_shuffles
        output = builder.table(self.outputs[0], may_be_empty=True)
        if self.withholds_choices:
            circuit.withhold_choices(output.extent.rows, len(output.columns))
        inputs = (builder.table(each, may_be_empty=True) for each in self.scanned_ids)
        sources = dict(zip(tables_of(self.plan), inputs, strict=True))
        leeway_of(circuit).floating = bool(self.floats and self.floats.floating)
        leeway_of(circuit).allows_compact = bool(self.floats and self.floats.compact)
        shortcuts_of(circuit).listed = frozenset(self.shortcuts)
        ordered_by = Lowering(circuit, self.plan, sources, output).run()
        fields = (
            ordered_by,
            rounded_columns(output, circuit.copied),
            _output_names_if_renamed(self.plan, sources, output),
            tuple(circuit.choices),
        )
        if self.has_rowid != _has_rowid(sources.values()):
            raise StatementError("The parameters of the statement do not fit its tables.")
        derived = leeway_of(circuit).terms(), *fields, circuit.settled_ties, circuit.has_total_order
        stated = self.floats, self.ordered_by, self.rounded, self.renamed, self.choices
        if derived != (*stated, self.ties, self.total_order) or (self.narrow and self.version > 1):
            raise StatementError("The parameters of the statement do not fit its plan.")
        if tuple(shortcuts_of(circuit).taken) != self.shortcuts:
            raise StatementError("The shortcuts of the statement do not fit its plan.")
        if self.shares:
            schemas = {name: source.data_names for name, source in sources.items()}
            check_shares(
                self._shares, self.plan, schemas, [source.extent.rows for source in sources.values()]
            )
        return circuit


@lru_cache(maxsize=1)
@shared_by(limit=MAX_CLAIMS)
def _circuit_of(source: StatementSource) -> Circuit:
    assert isinstance(source.statement, PlanStatement)
    return source.statement.circuit(Builder(source.records))


@lru_cache(maxsize=256)
def _fill_gaps_of(source: StatementSource) -> Mapping[str, FillGap]:
    """What the fills of a statement leave unproven. Only its circuit tells, and a step is graded many times."""
    return leeway_of(_circuit_of(source)).fill_gaps


@lru_cache(maxsize=256)
def _proven_keys_of(source: StatementSource) -> ProvenKeys:
    circuit = _circuit_of(source)
    return ProvenKeys(circuit.repetition, circuit.has_distinct_keys)


def sized_tasks(
    circuit: Circuit,
    witnesses: Mapping[int, str],
    tables: Mapping[int, str],
    *,
    is_capped: bool,
    split_for: int | None = None,
) -> list[Task]:
    """The constraints of version 2, the largest size class first. `split_for` is a proof size to split them for."""

    def task(constraint: Constraint, plain: frozenset[Wire], builder: Builder) -> None:
        wires = {*wires_of(constraint)}
        plain = plain if len(wires & plain) <= _MAX_PLAIN else frozenset()
        with _untyped_scope(builder, circuit, constraint):
            Compiler(builder, witnesses, tables, plain).add(constraint)

    tasks: list[Task] = []
    rows = {constraint: rows_of(constraint) for constraint in circuit.constraints} | circuit.task_rows
    ordered = sorted(circuit.constraints, key=lambda constraint: -size_class(rows[constraint]))
    for _, group in groupby(ordered, lambda constraint: size_class(rows[constraint])):
        constraints = [*group]
        # A capped proof may have no room for all the columns of one sum.
        plain = frozenset[Wire]() if is_capped else plain_wires(constraints)
        for constraint in constraints:
            parts = split_balance(constraint, split_for) if split_for else [constraint]
            tasks += [SizedTask(rows[constraint], partial(task, part, plain)) for part in parts]
    return tasks


def _untyped_scope(
    builder: Builder, circuit: Circuit, constraint: Constraint
) -> AbstractContextManager[None]:
    """Inside it, a program does not rely on the types of the untyped columns that the constraint reads."""
    keys = {(wire.dataset, wire.column) for wire in wires_of(constraint)} & circuit.untyped
    return builder.copy_scope([builder.table(dataset).columns[number] for dataset, number in keys])


def table_fields(plan: Plan, sources: Mapping[str, Source], output: Source) -> dict[str, Any]:
    """The fields of a statement that follow from the records of the tables that the plan reads, and of its output."""
    return {
        "has_rowid": _has_rowid(sources.values()),
        "rounded": rounded_columns(output),
        "renamed": _output_names_if_renamed(plan, sources, output),
    }


def rounded_columns(output: Source, copied: Collection[int] = ()) -> tuple[tuple[str, int], ...]:
    """The names and scales of the columns of a rounded type, except those with the numbers `copied`."""
    rounded = (column for column in output.columns if column.type.rounded and column.number not in copied)
    return tuple((column.name, column.type.scale or 0) for column in rounded)


def _has_rowid(sources: Iterable[Source]) -> bool:
    return any(name.lower() == "rowid" for each in sources for name in each.names)


def _output_names_if_renamed(plan: Plan, sources: Mapping[str, Source], output: Source) -> tuple[str, ...]:
    names = names_of(plan, {name: each.data_names for name, each in sources.items()})
    return () if names == output.names else output.names
