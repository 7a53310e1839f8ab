"""Hands a committed table to another project: the owner opens it, and the recipient adopts it."""

from __future__ import annotations

from zkp_nb.errors import ReceiptError, SetupError, StatementError
from zkp_nb.progress import Progress
from zkp_nb.proving import Prover
from zkp_nb.proving.project.workspace import Workspace
from zkp_nb.receipt import Dataset
from zkp_nb.srs import srs_id_of
from zkp_nb.verification.openings import AnyOpening, Opening
from zkp_nb.verification.verdict import AnyReceipt, read_receipt, verify


def open_table(workspace: Workspace, prover: Prover, frame: object, progress: Progress | None) -> Opening:
    """See `Project.opening`."""
    if isinstance(frame, Dataset) and not frame.record.partitions:
        dataset_id = workspace.resolve(frame)
    elif record := workspace.tables.find(workspace.streams.rows(frame), workspace.variable_of(frame)):
        dataset_id = record.id
    else:
        raise StatementError(
            "Only a committed frame has an opening.", todo="Commit it first: df.zkp.commit()."
        )
    held = workspace.tables[dataset_id]
    return Opening(dataset=dataset_id, seed=held.seed.hex(), proof=prover.open(held, progress).hex())


def adopt_table(
    workspace: Workspace, prover: Prover, frame: object, receipt: AnyReceipt, opening: AnyOpening
) -> Dataset:
    """See `Project.adopt`."""
    # Read once, so that what is adopted is what was verified, even if the files change meanwhile.
    file, held = read_receipt(receipt), Opening.read(opening)
    verdict = verify(file, table=frame, opening=held)
    if not verdict:
        raise ReceiptError("The table cannot be imported.", why=verdict.failure)
    record = file.records()[held.dataset]
    if record.srs_id != srs_id_of(prover.verification_key()):
        raise SetupError(
            f"`{record.name}` was committed under another setup, and a proof cannot combine setups.",
            todo="Work on the same ledger server (zkp.connect), or commit the frame yourself.",
        )
    workspace.tables.adopt(frame, record, bytes.fromhex(held.seed))
    return workspace.recorder.dataset(record)
