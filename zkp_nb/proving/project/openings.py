"""Hands a committed table to another project: the owner opens it, and the recipient adopts it."""

from __future__ import annotations

from typing import TYPE_CHECKING

from zkp_nb.errors import ReceiptError, SetupError, StatementError
from zkp_nb.progress import Progress
from zkp_nb.proving import Prover
from zkp_nb.proving.project.workspace import Workspace
from zkp_nb.proving.runner import Job, Runner, Site
from zkp_nb.receipt import Dataset
from zkp_nb.srs import srs_id_of
from zkp_nb.verification.openings import AnyOpening, Opening
from zkp_nb.verification.verdict import AnyReceipt, read_receipt, verify

if TYPE_CHECKING:
    from zkp_nb.proving.project.partitions.tables import Partition


def open_table(workspace: Workspace, prover: Prover, frame: object, progress: Progress | None) -> Opening:
    """See `Project.opening`."""
    with workspace.streams.reading_once():
        record = frame.record if isinstance(frame, Dataset) else workspace.streams.find(workspace, frame)
    if record is None:
        raise StatementError(
            "Only a committed frame has an opening.", todo="Commit it first: df.zkp.commit()."
        )
    if not record.partitions:
        held = workspace.tables[workspace.resolve(record)]
        return Opening(dataset=record.id, seed=held.seed.hex(), proof=prover.open(held, progress).hex())
    dataset = frame if isinstance(frame, Dataset) else workspace.recorder.dataset(record)
    partitions = workspace.streams.partitioned(workspace, dataset, None, progress).partitions
    proofs = Runner(prover, progress).results(
        "open", [Job(it.record.n_rows, _opened, it) for it in partitions]
    )
    seeds = b"".join(partition.seed for partition in partitions)
    return Opening(version=3, dataset=record.id, seed=seeds.hex(), proof=b"".join(proofs).hex())


def _opened(site: Site, partition: Partition) -> bytes:
    # Imported on first use, like the rest of that package.
    from zkp_nb.proving.project.partitions.tables import loaded

    return site.prover.open(loaded(partition), site.progress)


def adopt_table(
    workspace: Workspace, prover: Prover, frame: object, receipt: AnyReceipt, opening: AnyOpening
) -> Dataset:
    """See `Project.adopt`."""
    # Read once, so that what is adopted is what was verified, even if the files change meanwhile.
    file, held = read_receipt(receipt), Opening.read(opening)
    if held.version == 3:
        raise StatementError(
            "A partitioned dataset cannot be adopted.",
            todo="Check your copy with zkp.verify(receipt, table=..., opening=...), and commit it yourself.",
        )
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
