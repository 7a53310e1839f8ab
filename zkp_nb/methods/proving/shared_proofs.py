"""Proves the outputs of a method in batches, each of which has one statement and one receipt.

The plans of a batch share one circuit if they can, so their common steps and conditions are proven once. Otherwise a
batch is a conjunction of circuits, which still have one quotient, one range table and one opening.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Final, TypeVar

from zkp_nb.circuits.conjunctions import MAX_CLAIMS
from zkp_nb.circuits.programs.program import MAX_LARGE_PROOF
from zkp_nb.circuits.statement import Statement
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.plan.sharing import to_shared
from zkp_nb.formats.published import PublishedValues, Rows
from zkp_nb.formats.records import canonical_json
from zkp_nb.methods.proving.committed_outputs import CommittedOutput
from zkp_nb.progress import Progress
from zkp_nb.proving.local import LocalProver
from zkp_nb.proving.planner.fitting import Planned
from zkp_nb.proving.project import Project
from zkp_nb.proving.statements.conjunctions import conjunction
from zkp_nb.proving.statements.plans import settings
from zkp_nb.proving.statements.plans.shared import check_size_for_any_prover, share_circuits
from zkp_nb.proving.statements.plans.statement import Evaluation
from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.util.garbage import free_dead_arrays

Item = TypeVar("Item")

MIN_OUTPUTS: Final = 8
"""Fewer outputs have a receipt each, which released programs rely on."""

_MAX_CELLS: Final = 4_000_000
"""The witness cells of a conjunction of circuits, which bound the prover's memory."""

_PROOF_COLUMNS: Final = 8
"""About how many further columns the proof of a plan adds to its largest table."""

_MAX_BYTES: Final = 1024 * 1024
"""The estimated size of a batch's receipt. A verifier reads up to four times as much."""

_BYTES_PER_COLUMN: Final = 400
"""A generous estimate for a column's record and its part of the proofs."""


def can_share_proofs(method: Method) -> bool:
    """Whether `Batches.together` suits a method."""
    if (
        method.about
    ):  # Which outputs can share a circuit depends on the data, and an answer must not show that.
        return False
    is_large = len(method._result_outputs) >= MIN_OUTPUTS
    return is_large and method.version > 1 and settings.max_proof() == MAX_LARGE_PROOF


class Batches:
    """Proves committed outputs, inside `strict_plans` and `publishing_values`.

    Args:
        total: the number of the method's outputs, with those that have a receipt already.
    """

    def __init__(
        self, project: Project, outputs: Mapping[str, CommittedOutput], total: int, progress: Progress | None
    ) -> None:
        self._project = project
        self._waiting = {**outputs}
        self._total = total
        self._progress = progress

    def separately(self) -> Iterator[Receipt]:
        """Yields a receipt for each output."""
        for name in [*self._waiting]:
            yield self._prove({name: self._state_alone(name)})

    def together(self) -> Iterator[Receipt]:
        """Yields as few receipts as the limits allow."""
        for names in _batches_of([*self._waiting], lambda name: _bytes_of(self._waiting[name]) / _MAX_BYTES):
            if progress := self._progress_of(len(names)):
                progress("Building the circuit", 0, 0)
            yield from share_circuits({name: self._waiting[name].claim for name in names}, self._prove_shared)
        if settings.withholds_choices():  # A conjunction of circuits cannot read a padded table.
            yield from self.separately()
        stated = ((name, self._state_for_batch(name)) for name in [*self._waiting])
        for batch in _batches_of(
            stated, lambda pair: _load_of(self._project, pair[1], self._waiting[pair[0]].rows)
        ):
            yield self._prove(dict(batch))

    def _state_alone(self, name: str) -> Statement:
        output = self._waiting[name]
        return output.step.statement_of(output.step.fit_result(output.guards), output.claim.output.record)

    def _state_for_batch(self, name: str) -> Statement:
        with settings.sharing_proofs():
            return self._state_alone(name)

    def _prove_shared(self, evaluations: Mapping[str, Evaluation]) -> Receipt:
        if not isinstance(self._project._prover, LocalProver):
            check_size_for_any_prover(evaluations.values())
        sources = (table for name in evaluations for table in self._waiting[name].claim.tables.values())
        free_dead_arrays(table.record.n_rows for table in sources)
        statements = {}
        for name, evaluation in evaluations.items():
            plan, tables, output = self._waiting[name].claim
            with settings.sharing_proofs():
                statements[name] = self._waiting[name].step.statement_of(
                    Planned(plan, tables, evaluation=evaluation), output.record
                )
        return self._prove(statements, shares_circuit=True)

    def _prove(self, statements: Mapping[str, Statement], *, shares_circuit: bool = False) -> Receipt:
        workspace = self._project.workspace
        progress = self._progress_of(len(statements))
        statement = conjunction([*statements.values()], publishes=True, shares_circuit=shares_circuit)
        with workspace.gate.releasing():
            receipt = workspace.recorder.prove_anew(statement, progress)
        values: list[PublishedValues] = []
        for name in statements:
            output = self._waiting[name]
            opening = self._project.opening(
                Dataset(output.claim.output.record, receipt), self._progress_of(1, len(values))
            )
            values.append(
                PublishedValues(
                    rows=output.rows, labels=output.labels, seed=opening.seed, proof=opening.proof
                )
            )
        file = (
            receipt.file.with_output_values(values)
            if len(values) > 1
            else receipt.file.with_values(values[0])
        )
        for name in statements:
            del self._waiting[name]
        return replace(receipt, file=file)

    def _progress_of(self, count: int, skipped: int = 0) -> Progress | None:
        """Adds to each stage which of the results it is for."""
        progress = self._progress
        if progress is None or self._total == 1:
            return progress
        first = self._total - len(self._waiting) + skipped + 1
        results = f"results {first} to {first + count - 1}" if count > 1 else f"result {first}"
        return lambda stage, done, total: progress(f"{stage} ({results} of {self._total})", done, total)


def _bytes_of(output: CommittedOutput) -> int:
    return len(canonical_json([to_shared(output.claim.plan), output.rows]))


def _load_of(project: Project, statement: Statement, rows: Rows) -> float:
    """The batches are public, so this reads only what the receipt shows."""
    tables = project.workspace.tables
    sources = [tables[table].record for table in statement.inputs]
    own_tables = [tables[table].record for table in (*statement.outputs, *statement.witnesses)]
    cells = sum(record.n_rows * len(record.columns) for record in own_tables)
    cells += _PROOF_COLUMNS * max(record.n_rows for record in (*sources, *own_tables))
    size = len(statement.canonical()) + len(canonical_json(rows))
    size += _BYTES_PER_COLUMN * sum(len(record.columns) for record in own_tables)
    return max(cells / _MAX_CELLS, size / _MAX_BYTES)


def _batches_of(items: Iterable[Item], load_of: Callable[[Item], float]) -> Iterator[list[Item]]:
    """`load_of` gives the fraction of a batch that an item fills."""
    batch: list[Item] = []
    filled = 0.0
    for item in items:
        load = load_of(item)
        if batch and (len(batch) == MAX_CLAIMS or filled + load > 1):
            yield batch
            batch = []
            filled = 0.0
        batch.append(item)
        filled += load
    if batch:
        yield batch
