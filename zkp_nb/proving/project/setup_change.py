"""After a change of the trusted setup: which tables are bound to another one, and proving their statements again.

A commitment cannot be moved to another setup, and the vault holds no data. So the user has to supply the tables.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from typing import TYPE_CHECKING, Final

from pydantic_core import from_json

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.statement import Statement, parse
from zkp_nb.errors import ProofRejected, StatementError, TableError
from zkp_nb.formats.plan.operators import tables_of
from zkp_nb.formats.records import DatasetRecord, ProofEntry, canonical_json
from zkp_nb.ledger.log import UnknownDataset
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim, resolved
from zkp_nb.table import ColumnType, from_frame
from zkp_nb.util.text import printable
from zkp_nb.verification.openings import cast_to_record

if TYPE_CHECKING:
    from zkp_nb.ledger import Ledger
    from zkp_nb.ledger.remote import RemoteLedger
    from zkp_nb.progress import Progress
    from zkp_nb.proving.project.project import Project
    from zkp_nb.receipt import Dataset, Receipt

_MAX_TABLES: Final = 10_000
_told: Final[set[tuple[str, str]]] = set()
"""The ledgers and setups about which this process has printed the note."""


def _user_records(ledger: Ledger | RemoteLedger, ids: Sequence[str]) -> Iterator[DatasetRecord]:
    """The user's own tables among these; the vault also knows some that were never logged."""
    for dataset_id in ids:
        with suppress(UnknownDataset):
            if not (record := ledger.dataset(dataset_id)).made_for_a_proof:
                yield record


def warn_of_recommit(
    ledger: Ledger | RemoteLedger, record: DatasetRecord, same_content: Sequence[str]
) -> None:
    """Says once, on stderr, that a table was committed again only because the setup has changed.

    Args:
        same_content: the ids of all datasets with the content of `record`.
    """
    if (ledger.id, record.srs_id) in _told:
        return
    setups = {
        other.srs_id for other in _user_records(ledger, [each for each in same_content if each != record.id])
    }
    if setups and record.srs_id not in setups:
        _told.add((ledger.id, record.srs_id))
        note = (
            f"Note: the trusted setup has changed, so {fence(record.name)} was committed again and has a new id. "
            "The same goes for other tables. Earlier receipts stay under the earlier setup: prove them again."
        )
        print(printable(note), file=sys.stderr)


def names_under_other_setups(project: Project, srs_id: str) -> list[str]:
    """The names of the project's tables that are committed neither under this setup nor under a signer's.

    Proving a table again would take it out of its signer's setup, and so lose the signature.
    """
    final_setups = {srs_id, *(record.srs_id for record in project._signed_records())}
    records = [*_user_records(project.ledger, project.newest_ids(_MAX_TABLES)[::-1])]
    moved = {each.name for each in records if each.srs_id in final_setups}
    return [*dict.fromkeys(each.name for each in records if each.name not in moved)]


@dataclass
class Redone:
    """The outcome of `prove_again`.

    Attributes:
        receipts: the new ones.
        left: the old receipts of statements that could not be proven again from these tables alone.
        unknown: positions of the frames that were never committed under another setup.
    """

    receipts: list[Receipt] = field(default_factory=list)
    left: list[Receipt] = field(default_factory=list)
    unknown: list[int] = field(default_factory=list)


def prove_again(
    project: Project, frames: Sequence[object], srs_id: str, progress: Progress | None = None
) -> Redone:
    """Commits frames again under the setup in use, and proves the same statements about them as before.

    Args:
        srs_id: of the setup in use.
    """
    done, old = Redone(), list[tuple[DatasetRecord, object]]()
    for at, frame in enumerate(frames):
        ids = project.ids_of(from_frame(frame).digest)
        matches = [(each, frame) for each in _user_records(project.ledger, ids) if each.srs_id != srs_id]
        old += matches
        done.unknown += [] if matches else [at]
    logged = {each.index: each.entry for record, _ in old for each in project.ledger.find(record.id)}
    age = {each: at for at, each in enumerate(project.newest_ids(_MAX_TABLES))}
    new: dict[str, tuple[Dataset, object]] = {}
    # Parents first, as before: a table takes its types from them.
    for record, frame in sorted(old, key=lambda pair: -age.get(pair[0].id, _MAX_TABLES)):
        with suppress(ProofRejected, TableError):
            new[record.id] = _recommit(project, record, frame, progress), frame
    proven: dict[int, Receipt] = {}
    for index, entry in sorted(logged.items()):
        if isinstance(entry, ProofEntry):
            if receipt := _reprove_entry(project, entry, new, progress):
                proven[receipt.index] = receipt
            else:
                done.left.append(project.receipt(index))
    done.receipts += proven.values()
    return done


def _recommit(project: Project, record: DatasetRecord, frame: object, progress: Progress | None) -> Dataset:
    types = {each.name: ColumnType.from_json(each.type) for each in record.columns}
    scales = {name: each.scale or 0 for name, each in types.items() if each.rounded}
    # A rounded table is recognised by the frame from before the rounding.
    return project.commit(
        frame if scales else cast_to_record(frame, record), record.name, scales=scales, progress=progress
    )


def _reprove_entry(
    project: Project, entry: ProofEntry, new: Mapping[str, tuple[Dataset, object]], progress: Progress | None
) -> Receipt | None:
    """The same statement about the new ids; None if it names a table that is missing.

    Only a plan can make its witness tables again.
    """
    named = entry.named()
    of_plans = {table for part in parse(entry.statement).parts if part.is_plan for table in part.witnesses}
    if not {table for tables in named.values() for table in tables} - of_plans <= new.keys():
        return None
    text = canonical_json(entry.statement).decode()
    text = re.sub("[0-9a-f]{64}", lambda match: new[match[0]][0].id if match[0] in new else match[0], text)
    dataset, frame = new[(named["outputs"] or named["inputs"])[0]]
    new_datasets = {table.id: table for table, _ in new.values()}
    try:
        claims = [
            Claim("the earlier statement", partial(restate, part, new_datasets))
            for part in parse(from_json(text)).parts
        ]
        return project.prove(frame, claims, name=dataset.name, progress=progress)
    except StatementError:
        return None


def restate(
    statement: Statement, datasets: Mapping[str, Dataset | DatasetRecord], subject: BoundTable
) -> Statement:
    """The statement itself; for a plan, with new witness tables."""
    if not statement.is_plan:
        return statement
    # Imported on first use: building the classes of plans takes time.
    from zkp_nb.circuits.models.objectives import Objective
    from zkp_nb.circuits.operations.operation import Operation
    from zkp_nb.circuits.plans.statement import PlanStatement
    from zkp_nb.proving.statements.models.training import state_training
    from zkp_nb.proving.statements.operations import state_operation
    from zkp_nb.proving.statements.plans.statement import state_plan

    inputs = [resolved(subject, datasets[table]) for table in statement.inputs]
    output = replace(resolved(subject, datasets[statement.outputs[0]]), commit=subject.commit)
    if isinstance(statement.claimed, Operation):
        return state_operation(statement.claimed, inputs, output)
    if isinstance(objective := statement.claimed, Objective):
        return state_training(objective, dict(zip(tables_of(objective.rows), inputs, strict=True)), output)
    assert isinstance(statement, PlanStatement)
    tables = dict(zip(tables_of(statement.plan), inputs, strict=True))
    records = {old_id: table.record for old_id, table in zip(statement.inputs, inputs, strict=True)}
    return state_plan(statement.plan, tables, output, bound_formulas=statement.bound_formulas(records))
