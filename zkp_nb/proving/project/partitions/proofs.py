"""Proves claims about partitioned datasets: measures every partition, commits the checksums, proves every partition.

The vault keeps each part as soon as it is proven, so that an interrupted proof resumes.
"""

from __future__ import annotations

import json
import time
from collections.abc import Mapping, Sequence
from dataclasses import replace
from itertools import islice
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np

from zkp_nb.circuits.partitions.checksums import Challenges
from zkp_nb.circuits.partitions.facts import TABLE
from zkp_nb.circuits.partitions.parts import Part, TotalsChecksum
from zkp_nb.circuits.partitions.splitting import totals_names
from zkp_nb.circuits.partitions.statement import Outline, Partitioned, Proof, partitions_of, plan_claim
from zkp_nb.circuits.plans.circuit import LATEST, WIDTHS, Circuit
from zkp_nb.circuits.statement import Statement
from zkp_nb.circuits.type_safety import type_statement
from zkp_nb.errors import ReceiptError, StatementFalse
from zkp_nb.formats.cells.encoding import FIELD_MODULUS
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.receipt import MAX_RECEIPT_BYTES
from zkp_nb.formats.records import DatasetEntry, DatasetRecord, PartProof, ProofEntry, TypeProof, sha256_hex
from zkp_nb.progress import Progress
from zkp_nb.proving import CommittedTable, Prover
from zkp_nb.proving.bound_table import BoundTable, uncommitted
from zkp_nb.proving.project.committing import committed
from zkp_nb.proving.project.partitions.tables import Partition, schema_of
from zkp_nb.proving.project.partitions.totals import Totals, as_table, merged
from zkp_nb.proving.project.partitions.work import Choices, Measured, Proving, measure, prove_part
from zkp_nb.proving.project.recorder import PROVER
from zkp_nb.proving.runner import Job, Runner, Site
from zkp_nb.proving.statements.partitions.checksums import checksum
from zkp_nb.proving.statements.plans import settings
from zkp_nb.proving.statements.plans.statement import state_plan
from zkp_nb.proving.statements.witness_tables import witness_tables_of
from zkp_nb.receipt import Receipt
from zkp_nb.srs import MAX_DEPTH, MAX_SMALL_ROWS
from zkp_nb.table import ColumnType, Table
from zkp_nb.verification.entries import entry_version

if TYPE_CHECKING:
    from zkp_nb.proving.project.workspace import Workspace
    from zkp_nb.proving.vault import Vault

MAX_PARTIAL_GROUPS: Final = 4_000_000
"""Groups of all partitions together, which are merged in memory."""


class _Prepared(NamedTuple):
    """A claim that holds, with all that its parts need.

    Attributes:
        parts: each with the id of its partition, and its choices.
        rest: the plan over the totals, and its witness tables.
    """

    proof: Proof
    parts: Sequence[tuple[Part, str, Choices]]
    rest: tuple[Statement, Sequence[CommittedTable]] | None


class PartitionedProof:
    """One receipt's claims.

    Args:
        records: the datasets that the claims name, by id.
        partitions: of those that have some, by id. The workspace has loaded all others.
    """

    def __init__(
        self,
        workspace: Workspace,
        vault: Vault,
        prover: Prover,
        records: Mapping[str, DatasetRecord],
        partitions: Mapping[str, Partition],
        progress: Progress | None,
    ) -> None:
        self._workspace, self._vault, self._prover, self._progress = workspace, vault, prover, progress
        self.records, self.partitions = {**records}, partitions
        self.runner = Runner(prover, progress)
        self._prepared: list[_Prepared] = []
        self._started = time.perf_counter()

    def add_plan(self, plan: op.Plan, tables: Mapping[str, DatasetRecord], output: DatasetRecord) -> None:
        """Adds the claim that a dataset is the result of a plan. Raises as `add_fact`."""
        claim = plan_claim(plan, tables, output)
        outline = Outline(claim, self.records)
        if not outline.partitions:
            raise StatementFalse(f"`{output.name}` has rows, and the tables of the query have none.")
        if outline.rest is None:
            self._add_rows(outline, output)
            return
        measured = self.measured(outline)
        totals, partials, table = self.totals(outline, measured)
        held, witnesses = self._workspace.tables, list[CommittedTable]()

        def commit(table: Table, name: str) -> BoundTable:
            witnesses.append(committed(table, "witness", self._prover, is_witness=True))
            return BoundTable(witnesses[-1].record.id, witnesses[-1].record, table)

        subject = replace(held.bound(output.id), commit=commit)
        inputs = {name: held.bound(it.id) for name, it in outline.tables.items() if name != outline.large}
        state_plan(
            outline.rest, {**inputs, outline.large: uncommitted(table, "totals", subject)}, _trial(subject)
        )
        logged = self.logged_totals(outline, table, output.id)
        rest = state_plan(outline.rest, {**inputs, outline.large: held.bound(logged)}, subject)
        whole = {name: getattr(claim, name) for name in ("inputs", "witnesses", "plan", "has_rowid")}
        self.add_totals(rest.model_copy(update=whole), measured, partials, totals, logged, (rest, witnesses))

    def _add_rows(self, outline: Outline, output: DatasetRecord) -> None:
        types, shown = [type_ for type_, _ in schema_of(output).values()], partitions_of(output)
        # The challenges depend on the factors, which are 1 unless the output has fewer digits than the plan.
        measured = self.measured(outline, types, seed := outline.seed(None, [1] * len(types)))
        if seed != (seed := outline.seed(None, measured[0].factors)):
            measured = self.measured(outline, types, seed)
        sums = [each.result for each in measured if isinstance(each.result, int)]
        needs = [Choices()]
        scan, factors = op.Scan(table=TABLE), measured[0].factors
        jobs = [
            Job(it.n_rows, measure, scan, [self._table(it.id)], it.id, types, factors, seed) for it in shown
        ]
        for own in self.runner.results("read the result", jobs):
            needs.append(own.choices)
            sums += [own.result] if isinstance(own.result, int) else []
        if (sum(sums[: len(measured)]) - sum(sums[len(measured) :])) % FIELD_MODULUS:
            raise StatementFalse(
                f"`{output.name}` does not have exactly the rows that the claim gives.",
                why="Rows are compared in any order, with their multiplicities, and values exactly.",
            )
        self._add(outline, measured, sums, None, None, Choices.covering(needs))

    def measured(
        self, outline: Outline, types: Sequence[ColumnType] | None = None, seed: str = ""
    ) -> list[Measured]:
        """What the plan gives on each partition. Those whose choices differ from the others' are measured again."""
        records, found = outline.partitions, dict[int, Measured]()
        pending, least = [*range(len(records))], Choices()
        factors: Sequence[int] | None = None
        while pending:
            jobs = []
            for record in (records[at] for at in pending):
                tables = [*map(self._table, outline.inputs(outline.each, record.id))]
                jobs.append(
                    Job(record.n_rows, measure, outline.each, tables, record.id, types, factors, seed, least)
                )
            for index, own in self.runner.as_finished("read", jobs):
                found[pending[index]] = own
                groups = sum(it.result.rows for it in found.values() if isinstance(it.result, Totals))
                if groups > MAX_PARTIAL_GROUPS:
                    raise Unsupported(
                        f"The partitions have more than {MAX_PARTIAL_GROUPS:,} groups together.",
                        todo="Group by fewer columns, or filter the rows first.",
                    )
            # Another strategy or size brings other range checks, whose width is not known yet.
            before, least = least, Choices.covering([least, *(it.choices for it in found.values())])
            types, factors = found[0].types, found[0].factors
            pending = [
                at
                for at, own in sorted(found.items())
                if (own.types, own.factors) != (types, factors)
                or least.shape not in (own.choices.shape, before.shape)
            ]
        return [found[at] for at in range(len(records))]

    def totals(self, outline: Outline, measured: Sequence[Measured]) -> tuple[Totals, list[Totals], Table]:
        """The totals of an aggregate, the partial ones, and the table of the totals."""
        assert isinstance(outline.each, op.Aggregate)
        totals, partials = merged([each.result for each in measured if isinstance(each.result, Totals)])
        nullable = [*map(any, zip(*(each.nullable for each in measured), strict=True))]
        strings = {head: text for each in measured for head, text in each.strings.items()}
        return (
            totals,
            partials,
            as_table(totals, totals_names(outline.each), measured[0].types, nullable, strings),
        )

    def add_totals(
        self,
        claim: Statement,
        measured: Sequence[Measured],
        partials: Sequence[Totals],
        totals: Totals,
        logged: str,
        rest: tuple[Statement, Sequence[CommittedTable]] | None,
    ) -> None:
        """Adds a claim about the logged table of totals."""
        outline = Outline(claim, self.records)
        challenges, sides = (
            Challenges.of(outline.seed(logged, measured[0].factors)),
            [*partials, *([totals] if totals.rows else [])],
        )
        self._add(
            outline,
            measured,
            [checksum(it.rows, it.key, it.amounts, challenges) for it in sides],
            logged,
            rest,
            Choices(),
        )

    def _add(
        self,
        outline: Outline,
        measured: Sequence[Measured],
        sums: Sequence[int],
        totals: str | None,
        rest: tuple[Statement, Sequence[CommittedTable]] | None,
        of_result: Choices,
    ) -> None:
        circuit = Circuit(WIDTHS[0], tables={})
        # On the partitions' own grid it lets the engine use its fast path for sums.
        is_deep = any(each.depth == MAX_DEPTH for each in outline.partitions)
        cells = np.zeros(max(len(sums), (MAX_SMALL_ROWS + 1) * is_deep), object)
        cells[: len(sums)] = sums
        circuit.space(len(cells)).wire(0, 0, lambda: cells)
        (subject, *_) = (*outline.claim.outputs, *outline.claim.inputs)
        checksums = self._logged(witness_tables_of(circuit)[0], subject, "checksums")
        proof = Proof(
            claim=outline.claim.document(),
            checksums=checksums,
            sides=(len(measured), len(sums) - len(measured)),
            totals=totals,
        )
        copied = tuple(at for at in measured[0].copied if all(at in each.copied for each in measured))
        fields, hides = {"version": LATEST, "max_proof": settings.max_proof()}, settings.hides_magnitudes()
        parts = [
            # Windows would save little on the totals, and tell the size of those that the result leaves out.
            part.model_copy(update={**fields, "hides_magnitudes": hides or isinstance(part, TotalsChecksum)})
            for part in outline.checksum_parts(proof, measured[0].factors, copied)
        ]
        shared, ids = (
            Choices.covering([each.choices for each in measured]),
            [it.id for it in outline.partitions],
        )
        own = [(part, each, shared) for part, each in zip(parts, ids, strict=False)]
        own += [(part, part.inputs[0], of_result) for part in parts[len(ids) :]]
        self._prepared.append(_Prepared(proof, own, rest))

    def logged_totals(self, outline: Outline, table: Table, subject: str) -> str:
        """Commits and logs the table of totals, and gives its id."""
        # Tables of one name and content are one dataset, which would show that two aggregates have equal totals.
        aggregate = outline.each.model_dump_json() + "".join(each.id for each in outline.tables.values())
        return self._logged(table, subject, f"totals {sha256_hex(aggregate.encode())[:8]}")

    def _logged(self, table: Table, subject: str, name: str) -> str:
        """Commits and logs a table that all parts share. A proof that resumes finds it again."""
        tables = self._workspace.tables
        record = tables[
            tables.commit_for_a_proof(table, f"{self.records[subject].name[:150]}: {name}")
        ].record
        self._workspace.recorder.append(DatasetEntry(record=record))
        self.records[record.id] = record
        return record.id

    def _table(self, dataset: str) -> Partition | CommittedTable:
        return self.partitions.get(dataset) or self._workspace.tables[dataset]

    def receipt(self) -> Receipt:
        """Proves the claims, unless the ledger has them, and returns their receipt."""
        workspace, recorder = self._workspace, self._workspace.recorder
        statement = Partitioned.of([each.proof for each in self._prepared])
        document = statement.document()
        for logged in workspace.ledger.find(statement.witnesses[0]):
            if isinstance(logged.entry, ProofEntry) and logged.entry.statement == document:
                return recorder.receipt(logged.index)
        workspace.gate.clear_claims([statement])
        named = (*statement.inputs, *statement.outputs, *statement.witnesses)
        workspace.tables.check_receipt_size(named)
        parts, proven_parts, site = (
            list[PartProof](),
            iter(self._proven_parts()),
            Site(self._prover, self._progress),
        )
        for each in self._prepared:
            parts += islice(proven_parts, len(each.parts))
            if each.rest:
                rest, witnesses = each.rest
                held = [*(workspace.tables[it] for it in (*rest.inputs, *rest.outputs)), *witnesses]
                records = [it.record for it in witnesses]
                parts.append(self._kept(self._proving(rest).prove(site, rest, held, records)))
        held = [workspace.tables[each.checksums] for each in statement.claims]
        own = Proving(workspace.ledger.id, None).prove(Site(self._prover), statement, held, ())
        proven = time.perf_counter()
        entry = ProofEntry(
            version=entry_version(statement, (), (), parts),
            statement=document,
            proofs=own.proofs,
            layouts=own.layouts,
            prover=PROVER,
            parts=tuple(parts),
        )
        workspace.tables.check_receipt_size(named, entry)
        index = recorder.append(entry)
        return recorder.receipt(index, prove=proven - self._started, verify=time.perf_counter() - proven)

    def _proven_parts(self) -> list[PartProof]:
        """The parts of all claims, in order. Claim follows claim, so that it can reuse the type proofs."""
        parts = list[PartProof]()
        for prepared in self._prepared:
            keys, jobs = list[str](), dict[str, tuple[str, Job[PartProof]]]()
            for part, large, choices in prepared.parts:
                keys.append(
                    sha256_hex(part.canonical() + json.dumps([self._workspace.ledger.id, choices]).encode())
                )
                if not self._vault.note(keys[-1]):
                    tables = [*map(self._table, dict.fromkeys((*part.inputs, *part.witnesses)))]
                    rows = max(table.record.n_rows for table in tables)
                    jobs[keys[-1]] = (
                        large,
                        Job(rows, prove_part, part, tables, large, choices, self._proving(part)),
                    )
            pending = [*jobs]
            for index, proven in self.runner.as_finished("prove", [job for _, job in jobs.values()]):
                key, note = pending[index], self._kept(proven).model_dump_json()
                self._vault.put_note(key, jobs[key][0], note)
                if key == keys[0]:
                    _check_size(note, prepared.proof.sides[0], self.records)
            parts += [PartProof.model_validate_json(self._vault.note(key) or "") for key in keys]
        return parts

    def _type_key(self, dataset: str) -> str:
        return sha256_hex(json.dumps(["type proofs", self._workspace.ledger.id, dataset]).encode())

    def _type_proofs(self, dataset: str) -> list[str]:
        proofs: list[str] = json.loads(self._vault.note(self._type_key(dataset)) or "[]")
        return proofs

    def _proving(self, statement: Statement) -> Proving:
        named = (*statement.inputs, *statement.outputs)
        known = [TypeProof.model_validate_json(it) for each in named for it in self._type_proofs(each)]
        is_dry = self._workspace.recorder.is_dry
        return Proving(self._workspace.ledger.id, None if is_dry else known)

    def _kept(self, part: PartProof) -> PartProof:
        """Keeps the type proofs of a part for later claims."""
        for proof in part.type_proofs:
            (dataset,) = type_statement(proof).inputs
            proofs = [*dict.fromkeys([*self._type_proofs(dataset), proof.model_dump_json()])]
            self._vault.put_note(self._type_key(dataset), dataset, json.dumps(proofs))
        return part


def _trial(subject: BoundTable) -> BoundTable:
    """A table for trying a statement, so that nothing is logged for a false one."""
    return replace(subject, commit=lambda table, name: uncommitted(table, name, subject))


def _check_size(part: str, count: int, records: Mapping[str, DatasetRecord]) -> None:
    """Refuses after one part what would be refused after all."""
    size = len(part) * count + sum(len(each.canonical()) for each in records.values())
    if size > MAX_RECEIPT_BYTES:
        raise ReceiptError(
            f"The receipt would take more than {size:,} bytes, and the limit is {MAX_RECEIPT_BYTES:,}.",
            todo="Raise the memory budget for fewer partitions, or claim less at a time.",
        )
