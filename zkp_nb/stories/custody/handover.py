"""A custodian signs the tables in a file."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from zkp_nb.formats.endorsements import Signature
from zkp_nb.formats.handovers import HandoverStatement
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.ledger.keys import required_signer
from zkp_nb.progress import Progress
from zkp_nb.proving.project.handover_terms import HandoverTerms
from zkp_nb.proving.project.signed_files import place_for
from zkp_nb.proving.project.source_files import ReadTable
from zkp_nb.receipt import Dataset
from zkp_nb.signing.committing import commit_read_table
from zkp_nb.stories.custody.corrections import ResultLists, StatementSigner
from zkp_nb.stories.custody.inspection import InspectedSource
from zkp_nb.util.files import save
from zkp_nb.verification.openings import Opening

if TYPE_CHECKING:
    from zkp_nb.proving.project.project import Project


@dataclass(frozen=True)
class Handover:
    """A signed table.

    Attributes:
        receipt: the file with its record and the signature. It can be public.
        opening: the file that ties the data to the record. It is as confidential as the data.
        notes: sentences on what was left out or assumed, and on the trusted setup.
        others: the further sources of the method in the same file, such as other sheets.
        statement: what was signed.
    """

    dataset: Dataset
    receipt: Path
    opening: Path
    notes: tuple[str, ...]
    others: tuple[Handover, ...] = ()
    statement: HandoverStatement | None = None


class SignedDataset(NamedTuple):
    """What an analyst needs beside a table's values, and the statement that the receipt carries."""

    receipt: ReceiptFile
    opening: Opening
    statement: HandoverStatement


def sign_source(
    project: Project,
    name: str,
    source: InspectedSource,
    terms: HandoverTerms,
    signer: StatementSigner,
    lists: ResultLists,
    progress: Progress | None,
) -> Handover:
    """Commits and signs a table, and writes its receipt and its opening beside its file."""
    table = source.table
    receipt_path = place_for(source.file, name, table.reading)
    dataset = _commit(project, name, table, progress)
    signed = sign_dataset(project, name, source, dataset, terms, signer, lists, progress)
    opening_path = signed.opening.save(receipt_path.with_suffix(".opening"))
    save(receipt_path, "", signed.receipt.to_bytes(), "The receipt")
    return Handover(dataset, receipt_path, opening_path, tuple(table.notes), statement=signed.statement)


def sign_dataset(
    project: Project,
    name: str,
    source: InspectedSource,
    dataset: Dataset,
    terms: HandoverTerms,
    signer: StatementSigner,
    lists: ResultLists,
    progress: Progress | None,
) -> SignedDataset:
    """Opens and signs the committed table of a source."""
    table = source.table
    opening = project.opening(dataset, progress).model_copy(
        update={"reading": table.reading.model_dump_json(exclude_defaults=True)}
    )
    receipt = dataset.receipt.file
    # The table may have been committed before the key existed.
    signature = Signature.of(
        required_signer(), receipt.ledger_id, receipt.inclusion.index, receipt.entry.leaf()
    )
    statement = signer.sign(name, table.cells, terms, dataset.record, source.accepted, lists)
    # Earlier statements on the same table may be meant for other analysts.
    sent = receipt._without_handovers().endorsed([signature]).with_handovers([statement])
    if signature not in receipt.signatures:
        project.endorser.keep(sent.signatures_on(dataset.id))
    return SignedDataset(sent, Opening.read(opening.to_bytes()), statement)


def _commit(project: Project, name: str, table: ReadTable, progress: Progress | None) -> Dataset:
    committed = commit_read_table(project, name, table, progress)
    return project._attach_prover(project.workspace.recorder.dataset(*committed))
