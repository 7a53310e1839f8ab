"""Hands a committed table to another project: the owner opens it, and the recipient adopts it."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from zkp_nb.errors import ReceiptError, SetupError, StatementError
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.formats.trails import ValuesSeal
from zkp_nb.ledger.endorser import Endorser
from zkp_nb.ledger.keys import required_signer
from zkp_nb.progress import Progress
from zkp_nb.proving import CommittedTable, Prover
from zkp_nb.proving.project.setups import Setups
from zkp_nb.proving.project.team_prover import TeamProver
from zkp_nb.proving.project.workspace import Workspace
from zkp_nb.proving.runner import Job, Runner, Site
from zkp_nb.proving.vault import Vault
from zkp_nb.receipt import Dataset
from zkp_nb.srs import DEVELOPMENT, SERVERS, known_key, srs_id_of
from zkp_nb.verification.openings import AnyOpening, Opening, opened_table
from zkp_nb.verification.verdict import AnyReceipt, read_receipt, verify

if TYPE_CHECKING:
    from zkp_nb.proving.project.partitions.tables import Partition

SHARED_SETUP: Final = (
    "Both parties must run `zkp setup public`, or `zkp ceremony use FILE` with the same file. "
    "Then the custodian runs `zkp handover` again."
)
_SERVER_SETUP: Final = (
    "Prove here with ZKP_NB_PROVER=local, or have the server's operator install the sender's ceremony: with "
    "`zkp cluster setup FILE` on a local cluster, `zkp setup cluster FILE` on any other, or `zkp ceremony use FILE` "
    "and a restart on a single node."
)
_PROOF_NOTE: Final = "opening proof "
_ASK_AGAIN: Final = "Use the table, the receipt and the opening that were sent together, unchanged."


def make_opening(workspace: Workspace, prover: Prover, frame: object, progress: Progress | None) -> Opening:
    """See `Project.opening`."""
    with workspace.streams.cache_reads():
        record = frame.record if isinstance(frame, Dataset) else workspace.streams.find(workspace, frame)
    if record is None:
        raise StatementError(
            "Only a committed frame has an opening.", todo="Commit it first: df.zkp.commit()."
        )
    if not record.partitions:
        table = workspace.tables[workspace.resolve(record)]
        return _open_table(workspace.tables.setups, workspace.tables.vault, table, progress)
    dataset = frame if isinstance(frame, Dataset) else workspace.recorder.dataset(record)
    partitions = workspace.streams.commit_partitioned(workspace, dataset, None, progress).partitions
    proofs = Runner(prover, progress).results(
        "open", [Job(it.record.n_rows, _prove_partition_opening, it) for it in partitions]
    )
    seeds = b"".join(partition.seed for partition in partitions)
    return Opening(version=3, dataset=record.id, seed=seeds.hex(), proof=b"".join(proofs).hex())


def _open_table(setups: Setups, vault: Vault, held: CommittedTable, progress: Progress | None) -> Opening:
    """A signer could forge an opening under their own setup, so the author then signs the values too."""
    record = held.record
    proof = vault.note(_PROOF_NOTE + record.id) or _prove_opening(setups, vault, held, progress)
    opening = Opening(dataset=record.id, seed=held.seed.hex(), proof=proof)
    if not setups.signed.is_signers(record.srs_id):
        return opening
    cells = opened_table(held.table, record, held.seed).columns
    return opening.model_copy(
        update={"version": 4, "seal": ValuesSeal.of(record.id, cells, required_signer())}
    )


def _prove_opening(setups: Setups, vault: Vault, held: CommittedTable, progress: Progress | None) -> str:
    """Returns the proof of an opening in hex. It depends only on the dataset, so the vault keeps it with the seed."""
    record = held.record
    with setups.scope():
        setups.choose([record.srs_id])
        proof = setups.open(held, progress).hex()
        if setups.current_id() == record.srs_id:  # Under any other setup it does not verify.
            vault.put_note(_PROOF_NOTE + record.id, record.id, proof)
    return proof


def _prove_partition_opening(site: Site, partition: Partition) -> bytes:
    # Imported on first use, like the rest of that package.
    from zkp_nb.proving.project.partitions.tables import load_table

    return site.prover.open(load_table(partition), site.progress)


def adopt_table(
    workspace: Workspace,
    prover: Prover,
    endorser: Endorser,
    frame: object,
    receipt: AnyReceipt,
    opening: AnyOpening,
) -> Dataset:
    """See `Project.adopt`."""
    # Read once, so that what is adopted is what was verified, even if the files change meanwhile.
    file, parsed = read_receipt(receipt), Opening.read(opening)
    record = verified_record(frame, file, parsed, prover)
    endorser.keep(file.signatures_on(record.id))
    endorser.keep_handovers(file.handovers_of(record.id))
    with workspace.gate.releasing():
        workspace.tables.adopt(frame, record, bytes.fromhex(parsed.seed))
    return workspace.recorder.dataset(record)


def opened_record(receipt: ReceiptFile, opening: Opening) -> DatasetRecord:
    """The record that an opening belongs to, unverified. It raises `ReceiptError` if the receipt lacks it."""
    if (record := receipt.records().get(opening.dataset)) is None:
        raise ReceiptError(
            "The receipt does not mention the table that the opening belongs to.", todo=_ASK_AGAIN
        )
    return record


def verified_record(frame: object, receipt: ReceiptFile, opening: Opening, prover: Prover) -> DatasetRecord:
    """The record of a frame, if the receipt is valid and this prover can prove about it. Raises as `Project.adopt`."""
    if opening.version == 3:
        raise StatementError(
            "A partitioned dataset cannot be adopted.",
            todo="Check your copy with zkp.verify(receipt, table=..., opening=...), and commit it yourself.",
        )
    verdict = verify(receipt, table=frame, opening=opening)
    if not verdict.valid:
        raise ReceiptError("The table cannot be imported.", why=verdict.failure, todo=_ASK_AGAIN)
    record, ours = opened_record(receipt, opening), srs_id_of(prover.verification_key())
    if record.srs_id != ours:
        from zkp_nb.proving.remote import RemoteProver

        is_remote = isinstance(prover, RemoteProver)
        whose = "the server's" if is_remote else "yours"
        raise SetupError(
            f"`{record.name}` was committed under another setup, and a proof cannot combine setups.",
            why=f"Its trusted setup is {record.srs_id[:16]}, and {whose} is {ours[:16]}.",
            todo=_SERVER_SETUP if is_remote else _setup_advice(record.srs_id, verdict.origin, prover),
        )
    return record


def _setup_advice(srs_id: str, origin: str, prover: Prover) -> str:
    if known_key(srs_id):
        return f"You have that one too: set ZKP_NB_SETUP={DEVELOPMENT if origin == 'dev' else srs_id}."
    if origin == "dev" and isinstance(prover, TeamProver):
        return f"If the sender uses this server too, both of you should work with ZKP_NB_SETUP={SERVERS}."
    if origin == "dev":
        return f"That is the sender's own development setup. {SHARED_SETUP}"
    if origin == "ptau":
        return "Run `zkp setup public` with the same --rows as the sender, and try again."
    return "Ask the sender for the file of their ceremony, run `zkp ceremony use FILE`, and try again."
