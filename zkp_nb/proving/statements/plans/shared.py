"""Builds the witness of a circuit that several plans share, and chooses which plans share one."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import cached_property
from typing import Final, NamedTuple, TypeAlias, TypeVar

from zkp_nb.circuits.conjunctions import MAX_CLAIMS
from zkp_nb.circuits.plans.circuit import (
    DEFAULT_WIDTH,
    LATEST,
    WIDTHS,
    Circuit,
    TooManyConstraints,
    TooNarrow,
)
from zkp_nb.circuits.plans.floats import compact
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.circuits.plans.ordering import OrderNotShown
from zkp_nb.circuits.plans.shared.outputs import Claim, Proven, SharedLowering, strict_mode_of
from zkp_nb.circuits.plans.shared.statement import withhold_choices
from zkp_nb.circuits.plans.terms import Wire
from zkp_nb.circuits.programs.program import MAX_LARGE_PROOF
from zkp_nb.errors import EntryTooLarge, OutOfMemory, ReceiptError, SetupError, StatementError
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.plan.operators import Plan
from zkp_nb.formats.plan.positions import top_sort
from zkp_nb.formats.plan.ties import number_tie_sites, tie_sensitive_operators, ties_in_order
from zkp_nb.proving.bound_table import BoundTable, records_of
from zkp_nb.proving.statements.plans import settings
from zkp_nb.proving.statements.plans.evaluator import suits_merging
from zkp_nb.proving.statements.plans.published_order import count_ordering_keys
from zkp_nb.proving.statements.plans.statement import Evaluation, needs_tight_windows
from zkp_nb.util.garbage import free_dead_arrays
from zkp_nb.util.memory import available_memory
from zkp_nb.verification.disclosure.choices import residual_leaks

Outcome = TypeVar("Outcome")

MAX_CELLS: Final = 24_000_000
"""The witness cells of a shared circuit that any prover takes. A server gets 32 bytes for most of them."""

BYTES_PER_CELL: Final = 110
"""A generous estimate of a local prover's memory for each witness cell."""

_TOO_MANY_CELLS: Final = "The plans are too large for one circuit."
_TOO_LARGE: Final = (TooManyConstraints, EntryTooLarge, OutOfMemory, ReceiptError, SetupError)


class PlanResult(NamedTuple):
    """A plan, the tables that it reads, and its result."""

    plan: Plan
    tables: Mapping[str, BoundTable]
    output: BoundTable


Evaluate: TypeAlias = Callable[[Sequence[PlanResult]], list[Evaluation]]


def local_cell_limit() -> int:
    """The witness cells of a shared circuit in this process. The halves of a split circuit repeat its common steps."""
    doubled = 2 * MAX_CELLS
    return doubled if available_memory() > BYTES_PER_CELL * doubled else MAX_CELLS


def check_size_for_any_prover(evaluations: Iterable[Evaluation]) -> None:
    """Raises `TooManyConstraints` for a shared circuit that a server or a worker could refuse."""
    tables = (table for evaluation in evaluations for table in evaluation.witnesses)
    if sum(table.n_rows * len(table.columns) for table in tables) > MAX_CELLS:
        raise TooManyConstraints(_TOO_MANY_CELLS)


class _BoundedCircuit(Circuit):
    _cell_count = 0

    @cached_property
    def _cell_limit(self) -> int:
        return local_cell_limit()

    def allocate(self, rows: int, type_: ColumnType, cells: Callable[[], Integers]) -> Wire:
        self._cell_count += rows
        if self._cell_count > self._cell_limit:
            raise TooManyConstraints(_TOO_MANY_CELLS)
        return super().allocate(rows, type_, cells)


class KeptWitness:
    """Carries the first shared witness from a rehearsal to its proof, and which groups of plans have none."""

    def __init__(self) -> None:
        self._outcomes: dict[Hashable, list[Evaluation] | StatementError] = {}

    def evaluate_and_keep(self, results: Sequence[PlanResult]) -> list[Evaluation]:
        """As `evaluate_shared`, for the rehearsal."""
        try:
            evaluations = evaluate_shared(results)
        except StatementError as error:
            # The error itself would keep its circuit alive.
            kind = TooManyConstraints if isinstance(error, _TOO_LARGE) else StatementError
            self._outcomes[_key_of(results)] = kind(error.what)
            raise
        # The groups are split to bound the memory, so only one witness may wait.
        if all(isinstance(outcome, StatementError) for outcome in self._outcomes.values()):
            self._outcomes[_key_of(results)] = evaluations
        return evaluations

    def take_or_evaluate(self, results: Sequence[PlanResult]) -> list[Evaluation]:
        """As `evaluate_shared`, for the proof. A witness is given out only once."""
        outcome = self._outcomes.pop(_key_of(results), None) if self._outcomes else None
        if isinstance(outcome, StatementError):
            raise outcome
        if outcome is None:
            self.clear()
            return evaluate_shared(results)
        return outcome

    def clear(self) -> None:
        """Frees its memory."""
        self._outcomes.clear()


def share_circuits(
    results: Mapping[str, PlanResult],
    use: Callable[[dict[str, Evaluation]], Outcome],
    evaluate: Evaluate | None = None,
) -> Iterator[Outcome]:
    """Yields what `use` gives for each group of plans that share a circuit. Any other plan needs its own.

    Args:
        use: gets the evaluation of each plan of a group. If it finds their proof too large, the group is split.
        evaluate: replaces `evaluate_shared`.
    """
    evaluate = evaluate or evaluate_shared
    names = [name for name, result in results.items() if suits_merging(result.plan)]
    withholds = settings.withholds_choices()
    # Whether plans with different margins can share a circuit depends on ties in the data.
    groups = _by_margin(names, results) if withholds else [names]
    pending = [group[at : at + MAX_CLAIMS] for group in groups for at in range(0, len(group), MAX_CLAIMS)]
    while pending:
        group = pending.pop(0)
        if len(group) < 2:
            continue
        halves = [group[: len(group) // 2], group[len(group) // 2 :]]
        try:
            yield use(dict(zip(group, evaluate([results[name] for name in group]), strict=True)))
        except _TOO_LARGE:
            pending[:0] = halves
        except StatementError:
            if not withholds:  # The groups are public, and would show which plan the data do not suit.
                parts = _by_margin(group, results)
                pending[:0] = parts if len(parts) > 1 else halves


def _key_of(results: Sequence[PlanResult]) -> Hashable:
    tables = [table for result in results for table in (*result.tables.values(), result.output)]
    ids = [table.dataset_id for table in tables]
    return (
        tuple(result.plan for result in results),
        tuple((table._content, ids.index(table.dataset_id)) for table in tables),
        (settings.withholds_choices(), settings.publishes_values(), settings.hides_magnitudes()),
    )


def _by_margin(names: Sequence[str], results: Mapping[str, PlanResult]) -> list[list[str]]:
    groups: dict[int | None, list[str]] = {}
    for name in names:
        plan, tables, _ = results[name]
        mode = strict_mode_of(plan, {source: table.source for source, table in tables.items()})
        groups.setdefault(mode.compared.tie_margin, []).append(name)
    return [*groups.values()]


def evaluate_shared(results: Sequence[PlanResult]) -> list[Evaluation]:
    """The evaluation of each plan in one circuit. The first has the choices and the witness tables.

    Raises:
        StatementError: an output is wrong, or the circuit would prove less or disclose more than a method allows.
    """
    circuit, derived, claims = _lower(results)
    if not all(map(_is_exact, results, derived)):
        raise StatementError("A shared circuit would leave ties or an order open.")
    if circuit.withholds_choices:
        tables = [table for result in results for table in (*result.tables.values(), result.output)]
        if residual_leaks(circuit, records_of(*tables), {table.dataset_id: table.name for table in tables}):
            raise StatementError("The data do not allow the default choices of a shared circuit.")
    common = Evaluation.of(circuit, 0, claims[0].output, MAX_LARGE_PROOF)
    fields = [
        common.fields | proven._asdict() | {"published_order": claim.published_order}
        for claim, proven in zip(claims, derived, strict=True)
    ]
    return [
        Evaluation(common.witnesses, fields[0]),
        *(Evaluation([], own | {"choices": ()}) for own in fields[1:]),
    ]


def _is_exact(result: PlanResult, proven: Proven) -> bool:
    plan = result.plan
    sort = top_sort(plan)
    if sort and proven.ordered_by < len(sort.keys):
        return False
    open_sites = {site for site, number in number_tie_sites(plan).items() if number not in proven.ties}
    schemas = {name: table.data_names for name, table in result.tables.items()}
    return not open_sites or open_sites.isdisjoint(
        tie_sensitive_operators(plan, schemas) | ties_in_order(plan, schemas)
    )


def _lower(results: Sequence[PlanResult]) -> tuple[Circuit, list[Proven], list[Claim]]:
    tables = {name: table for result in results for name, table in result.tables.items()}
    data = {
        table.dataset_id: table.table for table in (*tables.values(), *(result.output for result in results))
    }
    sources = {name: table.source for name, table in tables.items()}
    most_rows = max(table.table.n_rows for table in tables.values())
    withholds = settings.withholds_choices()

    def lower(
        width: int, *, shows_order: bool, allows_compact: bool
    ) -> tuple[Circuit, list[Proven], list[Claim]]:
        claims = [
            Claim(plan, output.source, count_ordering_keys(plan, output.table) if shows_order else 0)
            for plan, _, output in results
        ]
        free_dead_arrays([most_rows])
        circuit = _BoundedCircuit(width, tables=data, version=LATEST)
        circuit.is_strict = True
        circuit.hides_magnitudes = settings.hides_magnitudes()
        circuit.has_tight_windows = any(needs_tight_windows(result.plan, result.tables) for result in results)
        if withholds:
            withhold_choices(circuit, claims)
        leeway_of(circuit).allows_compact = allows_compact
        try:
            return circuit, SharedLowering(circuit, claims, sources).run_all(), claims
        except OrderNotShown:
            shows_order = False
        except StatementError:
            if not leeway_of(circuit).is_compact:
                raise
            allows_compact = False
        del circuit
        return lower(width, shows_order=shows_order, allows_compact=allows_compact)

    shows_order = settings.publishes_values()
    if withholds:
        return lower(DEFAULT_WIDTH, shows_order=shows_order, allows_compact=False)
    for width in WIDTHS[:-1]:
        with suppress(TooNarrow):
            is_large = width == WIDTHS[0] and most_rows >= compact.LARGE
            return lower(width, shows_order=shows_order, allows_compact=is_large)
    return lower(WIDTHS[-1], shows_order=shows_order, allows_compact=False)
