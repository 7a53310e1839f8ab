"""Proves the outputs of a method in batches, each of which has one statement and one receipt.

The plans of a batch share one circuit if they can, so their common steps and conditions are proven once. Otherwise a
batch is a conjunction of circuits, which still have one quotient, one range table and one opening.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Final

from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import ZkpError
from zkp_nb.formats.published import PublishedValues, Rows
from zkp_nb.formats.records import canonical_json
from zkp_nb.progress import Progress
from zkp_nb.proving.local import LocalProver
from zkp_nb.proving.planner.fitting import Planned
from zkp_nb.proving.project import Project
from zkp_nb.proving.statements.conjunctions import conjunction
from zkp_nb.proving.statements.plans import settings
from zkp_nb.proving.statements.plans.shared import KeptWitness, check_size_for_any_prover
from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.stories.methods.proving.circuits import MAX_BYTES, Batch, MethodCircuit, build_circuits
from zkp_nb.stories.methods.proving.committed_outputs import CommittedOutput
from zkp_nb.util.garbage import free_dead_arrays

_MAX_CELLS: Final = 4_000_000
"""The witness cells of a conjunction of circuits, which bound the prover's memory."""

_PROOF_COLUMNS: Final = 8
"""About how many further columns the proof of a plan adds to its largest table."""

_BYTES_PER_COLUMN: Final = 400
"""A generous estimate for a column's record and its part of the proofs."""


class Batches:
    """Proves committed outputs, inside `circuit_settings`.

    Args:
        total: the number of the method's outputs, with those that have a receipt already.
        accepts_deviations: the owner of the data has seen what choices that cannot be withheld will tell.
    """

    def __init__(
        self,
        project: Project,
        outputs: Mapping[str, CommittedOutput],
        total: int,
        progress: Progress | None,
        *,
        accepts_deviations: bool = False,
    ) -> None:
        self._project = project
        self._waiting = {**outputs}
        self._total = total
        self._progress = progress
        self._accepts_deviations = accepts_deviations

    def receipts(self, witness: KeptWitness, *, may_share: bool) -> Iterator[Receipt]:
        """Yields a receipt for each output or, if they may share proofs, as few as the limits allow."""
        outcomes = build_circuits(
            {name: output.claim for name, output in self._waiting.items()},
            self._use,
            self._refuse,
            may_share=may_share,
            evaluate=witness.take_or_evaluate,
            announce=self._announce,
        )
        batch = Batch()
        statements: dict[str, Statement] = {}
        for outcome in outcomes:
            if isinstance(outcome, Receipt):
                yield outcome
                continue
            name, statement = outcome
            load = _load_of(self._project, statement, self._waiting[name].claim.rows)
            if not batch.has_room(load):
                yield self._prove(statements)
                batch = Batch()
                statements = {}
            batch.add(name, load)
            statements[name] = statement
        if statements:
            yield self._prove(statements)

    def _use(self, circuit: MethodCircuit) -> Receipt | tuple[str, Statement]:
        """Proves a circuit. For one that joins others in a receipt, it returns the output with its statement."""
        if circuit.kind == "shared":
            return self._prove_shared(circuit)
        ((name, planned),) = circuit.plans.items()
        if not self._accepts_deviations:
            self._waiting[name].step.refuse_deviations(circuit.evaluation.deviations)
        statement = self._state(name, planned)
        return (name, statement) if circuit.kind == "joined" else self._prove({name: statement})

    def _refuse(self, name: str, error: ZkpError) -> None:
        raise self._waiting[name].step.unprovable_error(error) from None

    def _announce(self, count: int) -> None:
        if progress := self._progress_of(count):
            progress("Building the circuit", 0, 0)

    def _state(self, name: str, planned: Planned) -> Statement:
        output = self._waiting[name]
        return output.step.statement_of(planned, output.claim.output.record)

    def _prove_shared(self, circuit: MethodCircuit) -> Receipt:
        if not isinstance(self._project._prover, LocalProver):
            check_size_for_any_prover([circuit.evaluation])
        sources = (table for planned in circuit.plans.values() for table in planned.tables.values())
        free_dead_arrays(table.record.n_rows for table in sources)
        with settings.sharing_proofs():
            statements = {name: self._state(name, planned) for name, planned in circuit.plans.items()}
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
                    rows=output.claim.rows, labels=output.labels, seed=opening.seed, proof=opening.proof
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


def _load_of(project: Project, statement: Statement, rows: Rows) -> float:
    """The batches are public, so this reads only what the receipt shows."""
    tables = project.workspace.tables
    sources = [tables[table].record for table in statement.inputs]
    own_tables = [tables[table].record for table in (*statement.outputs, *statement.witnesses)]
    cells = sum(record.n_rows * len(record.columns) for record in own_tables)
    cells += _PROOF_COLUMNS * max(record.n_rows for record in (*sources, *own_tables))
    size = len(statement.canonical()) + len(canonical_json(rows))
    size += _BYTES_PER_COLUMN * sum(len(record.columns) for record in own_tables)
    return max(cells / _MAX_CELLS, size / MAX_BYTES)
