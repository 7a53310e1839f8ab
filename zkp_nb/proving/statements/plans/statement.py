"""Evaluates a plan's circuit on the data, and states that a table is its result."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from itertools import chain
from typing import Any, Final, NamedTuple
from weakref import WeakKeyDictionary, ref

from zkp_nb.circuits.plans.circuit import (
    DEFAULT_WIDTH,
    LATEST,
    LEAN,
    LEAN_FORMAT,
    MANY_ROWS,
    USUAL,
    WIDTHS,
    Circuit,
    Scans,
    TooManyConstraints,
    TooNarrow,
    Version,
)
from zkp_nb.circuits.plans.floats import compact
from zkp_nb.circuits.plans.floats.leeway import Arithmetic, leeway_of
from zkp_nb.circuits.plans.floats.relative import TIGHT
from zkp_nb.circuits.plans.inlining import InlineCells
from zkp_nb.circuits.plans.lowering import Lowering, has_groups
from zkp_nb.circuits.plans.ordering import OrderNotShown
from zkp_nb.circuits.plans.shortcuts import SHORTCUTS_FORMAT, shortcuts_of
from zkp_nb.circuits.plans.shuffle_sums import SUMMED_SHUFFLES_FORMAT
from zkp_nb.circuits.plans.split_balances import split_balance
from zkp_nb.circuits.plans.statement import PlanStatement, rounded_columns, table_fields
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.program import MAX_LARGE_PROOF
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.plan.conditions import has_checks
from zkp_nb.formats.plan.expressions import Call, Literal, Unsupported, distinct_nodes
from zkp_nb.formats.plan.operators import Plan, Regress, operators_of, tables_of
from zkp_nb.formats.plan.shares import fitting_shares
from zkp_nb.formats.plan.sharing import check_extent, check_limits, check_size
from zkp_nb.formats.plan.shuffles import shuffles_of
from zkp_nb.formats.plan.tie_breaks import without_tie_breaks
from zkp_nb.proving.bound_table import BoundTable, records_of
from zkp_nb.proving.statements.plans import settings
from zkp_nb.proving.statements.plans.one_program import inline_layout
from zkp_nb.proving.statements.plans.published_order import count_ordering_keys
from zkp_nb.proving.statements.plans.short_proofs import choose_scans
from zkp_nb.proving.statements.witness_tables import WitnessTables, witness_tables_of
from zkp_nb.srs import MAX_SMALL_ROWS
from zkp_nb.table import Table
from zkp_nb.util.reasons import Reason
from zkp_nb.verification.disclosure.choices import residual_leaks

_MAX_TREE_BYTES: Final = 48_000
_MAX_TREE_DEPTH: Final = 80
"""Beyond these, a nested plan may not fit a leaf of the log, or the JSON parser."""


def version_for(plan: Plan) -> Version:
    """The lowest version that holds a plan and proves its conditions. Raises `Unsupported` if it is too large."""
    size, depth = check_extent([plan])
    if not settings.is_strict():
        check_size(size)
    is_small = (
        depth <= _MAX_TREE_DEPTH
        and size <= _MAX_TREE_BYTES
        and len(plan.model_dump_json().encode()) <= _MAX_TREE_BYTES
    )
    if not is_small:
        check_limits(plan)
    if any(isinstance(operator, Regress) for operator in operators_of(plan)):
        return LATEST  # It proves them from moments.
    return USUAL if is_small and not has_checks(plan) and without_tie_breaks(plan) == plan else LATEST


def evaluated(
    plan: Plan, tables: Mapping[str, BoundTable], output: BoundTable, version: Version | None = None
) -> tuple[Circuit, int]:
    """The circuit with its witness, and the number of keys by which the output is ordered.

    Raises:
        StatementFalse: the output is not the result of the plan.
        Unsupported: the plan cannot be proven for these types.
    """
    lowest = version or version_for(plan)
    if settings.is_strict():
        lowest = LATEST
    has_many_rows = any(table.table.n_rows > MANY_ROWS for table in tables.values())
    is_scan = not version and has_many_rows and has_groups(plan) and not settings.is_over_partitions()
    is_published = (lowest > 3 or is_scan) and has_many_rows and settings.publishes_values()
    published_order = count_ordering_keys(plan, output.table) if is_published else 0
    scans: Scans = choose_scans(plan, tables, output, lowest, published_order) if is_scan else "all"
    if scans == "none":
        published_order = 0
    elif is_scan:
        lowest = max(lowest, LATEST)  # Its aggregates are several times cheaper.
    if not version and _allows_lean(plan, tables):
        lowest = LEAN

    def evaluate(widths: Sequence[int], *, withholds: bool, shortens: bool = False) -> tuple[Circuit, int]:
        try:
            return _evaluated(
                plan,
                tables,
                output,
                lowest,
                widths,
                published_order,
                scans,
                withholds=withholds,
                shortens=shortens,
            )
        except TooManyConstraints:
            if version or lowest >= LATEST:
                raise
        return _evaluated(
            plan, tables, output, LATEST, widths, 0, scans, withholds=withholds, shortens=shortens
        )

    if lowest < 3 or not settings.withholds_choices():
        fitted = evaluate(WIDTHS, withholds=False, shortens=lowest > 2 and _allows_shortcuts(tables))
        # Shortcuts must not cost a step its exactness.
        if leeway_of(fitted[0]).fill_gaps:
            return evaluate(WIDTHS, withholds=False)
        if shortcuts_of(fitted[0]).taken and _is_loose(fitted[0]):
            with suppress(StatementError):
                plain = evaluate(WIDTHS, withholds=False)
                return fitted if _is_loose(plain[0]) else plain
        return fitted
    # Where the defaults leave too little room or precision they are dropped, and every choice is a deviation.
    try:
        try:
            withheld = evaluate((DEFAULT_WIDTH, WIDTHS[-1]), withholds=True)
        except Unsupported:  # The intervals of wide factors, which are public, can overflow the field.
            withheld = evaluate(WIDTHS[:1], withholds=True)
    except StatementError:
        return evaluate(WIDTHS, withholds=False)
    if _is_loose(withheld[0]):
        with suppress(StatementError):
            fitted = evaluate(WIDTHS, withholds=False)
            return withheld if _is_loose(fitted[0]) else fitted
    return withheld


def needs_tight_windows(plan: Plan, tables: Mapping[str, BoundTable]) -> bool:
    """Whether they can save the range checks of a condition against overflow. Fewer verifiers read them."""
    is_large = any(table.table.n_rows > MAX_SMALL_ROWS for table in tables.values())
    largest = Literal(type="number", value=str(2**63 - 1))
    return is_large and not settings.hides_magnitudes() and largest in distinct_nodes([plan])


def _allows_shortcuts(tables: Mapping[str, BoundTable]) -> bool:
    """Whether the project's ledger and prover read them, and nothing restricts the form of the proof.

    They add choices that depend on the data and on the plan's constants, so a method and an answer never take one.
    """
    is_free = not (settings.is_strict() or settings.hides_magnitudes() or settings.is_over_partitions())
    return is_free and _newest_format(tables) >= SHORTCUTS_FORMAT and settings.max_proof() == MAX_LARGE_PROOF


def _allows_lean(plan: Plan, tables: Mapping[str, BoundTable]) -> bool:
    """Whether they may be taken like shortcuts, and the proof is costly. More verifiers read the other versions."""
    if not _allows_shortcuts(tables) or _newest_format(tables) < LEAN_FORMAT:
        return False
    return any(table.table.n_rows > MANY_ROWS for table in tables.values()) or _may_open_hashes(plan, tables)


def _may_open_hashes(plan: Plan, tables: Mapping[str, BoundTable]) -> bool:
    """Returns whether an input has hashed strings and the plan a string function. One long string is costly then."""
    types = (column.type for table in tables.values() for column in table.table.columns)
    if not any(type_.kind == "text" and not type_.words for type_ in types):
        return False
    from zkp_nb.circuits.plans.strings.nested import READERS  # Other plans are proven without it.

    return any(isinstance(node, Call) and node.function in READERS for node in distinct_nodes([plan]))


def _newest_format(tables: Mapping[str, BoundTable]) -> int:
    """The newest format that the ledger and the prover of these tables read."""
    return max((table.newest_format for table in tables.values()), default=0)


def _is_loose(circuit: Circuit) -> bool:
    """Whether it has a margin or a tolerance that can make its step weak."""
    leeway = leeway_of(circuit)
    return bool(leeway.margins) or any(exponent > TIGHT for exponent in leeway.tolerances.values())


def _evaluated(
    plan: Plan, tables: Mapping[str, BoundTable], output: BoundTable, version: Version, widths: Sequence[int],
    published_order: int, scans: Scans, *, withholds: bool, shortens: bool,
) -> tuple[Circuit, int]:  # fmt: skip
    builder = Builder(records_of(*tables.values(), output))
    sources = {name: builder.table(each.dataset_id, may_be_empty=True) for name, each in tables.items()}
    data = {each.dataset_id: each.table for each in (*tables.values(), output)}

    circuit: Circuit
    assumes_float32 = False
    is_large = not withholds and any(each.n_rows >= compact.LARGE for each in data.values())
    sums_shuffles = (
        version > 2 and _newest_format(tables) >= SUMMED_SHUFFLES_FORMAT and bool(shuffles_of(plan))
    )

    def lowered(
        width: int, arithmetic: Arithmetic | None, *, allows_compact: bool, allows_shortcuts: bool
    ) -> tuple[Circuit, int]:
        nonlocal circuit, published_order
        circuit = Circuit(width, tables=data, version=version)
        circuit.hides_magnitudes = version > 1 and settings.hides_magnitudes()
        circuit.is_strict = settings.is_strict()
        circuit.has_tight_windows = circuit.is_strict and needs_tight_windows(plan, tables)
        circuit.published_order, circuit.scans = published_order, scans if version > 3 else "all"
        circuit.sums_shuffles = sums_shuffles
        if withholds:
            circuit.withhold_choices(output.table.n_rows, len(output.table.columns))
        shortcuts_of(circuit).are_allowed = allows_shortcuts
        leeway = leeway_of(circuit)
        leeway.follow(arithmetic)
        leeway.allows_compact = allows_compact
        leeway.saw_float32 = leeway.assumes_float32 = assumes_float32
        try:
            return circuit, Lowering(circuit, plan, sources, output.source).run()
        except OrderNotShown:
            published_order = 0
        except StatementError:
            # The gadgets for large tables are less precise, and assume that rows keep their positions.
            if shortcuts_of(circuit).taken:
                allows_shortcuts = False
            elif leeway.is_compact:
                allows_compact = False
            else:
                raise
        return lowered(width, arithmetic, allows_compact=allows_compact, allows_shortcuts=allows_shortcuts)

    def following(arithmetic: Arithmetic | None) -> tuple[Circuit, int]:
        for width in widths:
            try:
                allows_compact = is_large and width == WIDTHS[0]
                return lowered(width, arithmetic, allows_compact=allows_compact, allows_shortcuts=shortens)
            except TooNarrow:
                if width == widths[-1]:
                    raise
        raise AssertionError("there is no width")

    try:
        return following(None)
    except StatementFalse as error:
        if settings.is_strict():
            raise
        failure = error
    # The user's library computed in floating point, which may have decided a boundary case the other way.
    mixtures: list[Arithmetic] = []  # It grows, since an attempt may reach further roundings.
    for arithmetic in chain(leeway_of(circuit).alternatives(), mixtures):
        try:
            return following(arithmetic)
        except StatementFalse as error:
            failure = error if error.column or not failure.column else failure
            mixtures += [mixture for mixture in leeway_of(circuit).mixtures() if mixture not in mixtures]
        except StatementError:
            continue
    if failure.column and any(isinstance(operator, Regress) for operator in operators_of(plan)):
        # A float32 is committed as the decimal that it prints as, but libraries fit its binary value. The estimates
        # are float64, so nothing in them shows why they differ from the seventh digit on.
        if assumes_float32 := any(column.was_float32 for table in data.values() for column in table.columns):
            with suppress(StatementError):
                return following(None)
        inaccurate = StatementError(
            f"Column {failure.column!r} differs from what the true estimates of the regression give. "
            "The fit may not have converged, or may have lost digits to terms of very different sizes.",
            todo='Center and rescale large terms, raise `maxiter`, or fit least squares with `method="qr"`.',
        )
        inaccurate.column = failure.column
        raise inaccurate
    raise failure


class Evaluation(NamedTuple):
    """What a statement takes from the prover's circuit. Nothing in it depends on the ids of the datasets.

    Attributes:
        inline_cells: the witness columns that are in no table.
        deviations: inside `withholding_choices`, a clause for each property of the data that it still reveals.
    """

    witnesses: list[Table]
    fields: dict[str, Any]
    deviations: Sequence[str] = ()
    inline_cells: InlineCells | None = None

    @classmethod
    def of(cls, circuit: Circuit, ordered_by: int, output: Source, max_proof: int) -> Evaluation:
        """That of a circuit that was built with the data."""
        fields = {
            "max_proof": max_proof if circuit.version > 1 else MAX_LARGE_PROOF,
            "version": circuit.version, "width": circuit.width, "narrow": (),
            "choices": tuple(circuit.choices), "ordered_by": ordered_by, "floats": leeway_of(circuit).terms(),
            "ties": circuit.settled_ties, "total_order": circuit.has_total_order,
            "hides_magnitudes": circuit.hides_magnitudes, "rounded": rounded_columns(output, circuit.copied),
            "withholds_choices": circuit.withholds_choices, "strict": circuit.is_strict,
            "published_order": circuit.published_order, "scans": circuit.scans,
        }  # fmt: skip
        if taken := shortcuts_of(circuit).taken:
            fields["shortcuts"] = tuple(taken)
        if circuit.sums_shuffles:
            fields["sums_shuffles"] = True
        if circuit.has_tight_windows:
            fields["tight_windows"] = True
        if circuit.version > 3 and max_proof < MAX_LARGE_PROOF:
            fields["splits_balances"] = any(
                len(split_balance(constraint, max_proof)) > 1 for constraint in circuit.constraints
            )
        if layout := inline_layout(circuit):
            tables = witness_tables_of(circuit, layout.tabled)
            return cls(tables, fields | {"inlines": True}, inline_cells=circuit.compact_cells(layout.inline))
        return cls(witness_tables_of(circuit), fields)


_EVALUATED: Final[WeakKeyDictionary[Table, tuple[object, Evaluation]]] = WeakKeyDictionary()
"""The latest evaluation of each output, with its arguments. A plan is tried before its output is committed, and the
step to a decimal copy is stated again for every fact.
"""


def evaluation_of(plan: Plan, tables: Mapping[str, BoundTable], output: BoundTable) -> Evaluation:
    """Like `evaluated`, cached for these table objects."""
    ids = [each.dataset_id for each in (*tables.values(), output)]
    inputs = {name: ref(each.table) for name, each in tables.items()}
    options = (
        settings.hides_magnitudes(),
        settings.withholds_choices(),
        settings.is_strict(),
        settings.publishes_values(),
        settings.is_over_partitions(),
        settings.shares_proofs(),
        settings.max_proof(),
        _newest_format(tables),
    )
    asked = plan, inputs, [*map(ids.index, ids)], options
    known = _EVALUATED.get(output.table)
    if known is None or known[0] != asked:
        circuit, ordered_by = evaluated(plan, tables, output)
        found = Evaluation.of(circuit, ordered_by, output.source, settings.max_proof())
        if settings.withholds_choices():
            names = {table.dataset_id: name for name, table in [(output.name, output), *tables.items()]}
            found = found._replace(
                deviations=residual_leaks(circuit, records_of(*tables.values(), output), names)
            )
        known = _EVALUATED[output.table] = asked, found
    return known[1]


def state_plan(
    plan: Plan,
    tables: Mapping[str, BoundTable],
    output: BoundTable,
    found: Evaluation | None = None,
    bound_formulas: Collection[tuple[int, str]] = (),
) -> PlanStatement:
    """States that the output is the result of the plan, and commits the witness tables. Raises as `evaluated`.

    Args:
        found: its evaluation, if that was made elsewhere.
        bound_formulas: as in `Result`. Those that give a bound of the plan are stated as its shares.
    """
    found, witnesses = found or evaluation_of(plan, tables, output), WitnessTables(output)
    for number, table in enumerate(found.witnesses, 1):
        witnesses.add(table, f"{output.name[:150]}: witness {number}")
    statement = PlanStatement(
        inputs=tuple(tables[each].dataset_id for each in tables_of(plan)),
        outputs=(output.dataset_id,),
        witnesses=witnesses.ids,
        plan=plan,
        shares=_shares_of(plan, tables, bound_formulas),
        **table_fields(plan, {name: tables[name].source for name in tables_of(plan)}, output.source)
        | found.fields,
    )
    if 0 < _newest_format(tables) < statement.format_version:
        cause = (
            f"The step needs a receipt of format {statement.format_version}, which the server cannot read."
        )
        raise Unsupported(Reason(cause, "Upgrade the server, and prove the step again."))
    if found.inline_cells:
        statement.keep_inline_cells(output.table, found.inline_cells)
    return witnesses.committed(statement, *tables.values(), checks_fit=not settings.shares_proofs())


def _shares_of(
    plan: Plan, tables: Mapping[str, BoundTable], bound_formulas: Collection[tuple[int, str]]
) -> tuple[tuple[int, str], ...]:
    if not bound_formulas or _newest_format(tables) < SUMMED_SHUFFLES_FORMAT:
        return ()
    schemas = {name: tables[name].data_names for name in tables_of(plan)}
    shares = fitting_shares(bound_formulas, plan, schemas, [tables[name].record.n_rows for name in schemas])
    return tuple((share.table, share.formula) for share in shares)
