"""Continues the trail of a frame that a colleague has delivered, from nothing but their folder.

The sender may be dishonest, and so may whoever passed the folder on. With wrong points in the setup, the user's own
proofs could disclose rows. So the trail, the seal of the opening and every point are checked first, and the
commitment is computed again. The steps to an unsigned table come from a shared ledger instead; see `joining`.
"""

from __future__ import annotations

import shutil
import tempfile
from pathlib import Path
from typing import Final

from zkp_nb import srs
from zkp_nb.errors import ProofRejected, SetupError, TableError, VaultError, ZkpError
from zkp_nb.formats.damaged_files import damage_of
from zkp_nb.formats.embedded import MAX_HTML_BYTES, without_verifier
from zkp_nb.formats.file_names import normal_name
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.formats.trails import DATA_SUFFIX, SETUP_FILE, TRAIL_FILE, columns_digest
from zkp_nb.proving import LocalProver, ceremony
from zkp_nb.proving.disclosure.names import Naming
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.committing import has_commitments
from zkp_nb.proving.project.kept_datasets import KeptDataset, keep_dataset
from zkp_nb.proving.project.read_back import tell_of_new_source
from zkp_nb.proving.project.received import ReceivedFrame, is_received, note_received
from zkp_nb.proving.project.signatures import signers_setups_folder
from zkp_nb.proving.setup_headers import HEADER_BYTES, key_of_bases
from zkp_nb.proving.setup_size import installed_has_room, key_grids, size_of_bases
from zkp_nb.signing.joining import join, naming_in, teammates_table
from zkp_nb.table import Table, from_frame
from zkp_nb.util.files import beginning, write_private
from zkp_nb.util.reasons import Reason
from zkp_nb.util.scratch import confidential_folder
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.verification.auditing import audit
from zkp_nb.verification.openings import SUFFIX as OPENING_SUFFIX
from zkp_nb.verification.openings import Opening, cast_to_record
from zkp_nb.verification.trails.chain import Chain, read_chain
from zkp_nb.verification.trails.checking import check_trail
from zkp_nb.verification.trails.verdict import TrailAudit

_INSTALLED_RATIO: Final = 8
"""An installed setup takes less than so many times the bytes of its file."""

# A cause may be logged, so none names a file or quotes an error.
_ASK_AGAIN: Final = "Ask the sender for the folder as zkp.deliver wrote it."
_DAMAGED: Final = ("its trail does not pass the check", f"`zkp check FOLDER` names the fault. {_ASK_AGAIN}")
_NOT_WHOLE: Final = (
    "its trail is cut short, or is a pointer of Git LFS",
    "`zkp check FOLDER` says how to get the whole file.",
)
_UNSIGNED: Final = (
    "nobody has signed its sources",
    "Ask the sender to have them signed, and to deliver again.",
)
_OTHER_VALUES: Final = (
    "it is not the frame that was delivered",
    "Read the whole file with the default options, and select or convert columns in a later step. "
    "If you did, `zkp check FOLDER` says whether the file was changed.",
)
_NO_OPENING: Final = ("its opening is missing, damaged or not the sender's", _ASK_AGAIN)
_NO_SETUP: Final = (
    "the folder lacks the signer's trusted setup",
    "Ask for a delivery without with_setup=False.",
)
_WRONG_SETUP: Final = ("the trusted setup in the folder is damaged or forged", _ASK_AGAIN)
_NO_PUBLIC_SETUP: Final = (
    "its trusted setup is not installed",
    "Run `zkp setup public` with the same --rows as the sender, and then this cell again.",
)
_TOO_LARGE: Final = ("single steps cannot read a partitioned or padded table", "Have the file itself signed.")


class _Broken(Exception):
    """Carries why a trail cannot be continued, and the remedy."""


def receive(project: Project, file: Path, frame: object) -> Reason | None:
    """Makes a frame the dataset that was delivered in its file, or that a teammate saved there with its opening.

    Returns:
        Why the trail cannot be continued, if the file is part of a delivery and that is so.

    Raises:
        VaultError: the project or the temporary folder cannot be written.
    """
    if file.suffix != DATA_SUFFIX or not (file.parent / TRAIL_FILE).is_file():
        _join_saved_table(project, file, frame)
        return None
    try:
        _receive(project, file, from_frame(frame))
    except _Broken as error:
        cause, remedy = error.args
        return Reason(f"It was read from a delivery, whose trail cannot be continued: {cause}.", remedy)
    except (
        OSError
    ) as error:  # Errors of the sender's files are `_Broken`, so this is one of the user's own disks.
        raise VaultError(
            "The trail of a delivered frame cannot be checked on this machine.",
            why=f"The temporary folder {tempfile.gettempdir()} cannot be written: {error.strerror}.",
            todo="Make room there, or name another folder in TMPDIR. Then read the file again.",
        ) from None
    return None


def _join_saved_table(project: Project, file: Path, frame: object) -> None:
    """Joins a table that lies beside its opening. If that fails, the frame is a new source, with a note on why."""
    if (logged := teammates_table(project, Path(f"{file}{OPENING_SUFFIX}"))) is None:
        return
    table = from_frame(frame)
    record, seed = logged
    if obstacle := join(project, table, record, seed):
        tell_of_new_source(project.workspace, table.digest, file.name, record, obstacle)


def _join_delivered_table(project: Project, file: Path, table: Table, dataset_id: str) -> None:
    """Joins an unsigned table of a delivery, which is possible only in the ledger that has its steps."""
    logged = teammates_table(project, file.with_suffix(OPENING_SUFFIX))
    if logged is None or logged[0].id != dataset_id:
        raise _Broken(*_UNSIGNED)
    if obstacle := join(project, table, *logged):
        cause = obstacle.cause.removesuffix(".")
        raise _Broken(cause[0].lower() + cause[1:], obstacle.rewrite)


@sharing_work()
def _receive(project: Project, file: Path, table: Table) -> None:
    # Copies are checked and kept, since the sender may replace the folder meanwhile.
    with confidential_folder() as scratch:
        trail_copy = scratch / TRAIL_FILE
        try:
            trail_copy.write_bytes(_trail_content(file.parent / TRAIL_FILE))
            chain = read_chain(trail_copy)
        except ZkpError:
            raise _Broken(*_DAMAGED) from None
        files = {normal_name(delivered.name): delivered for delivered in chain.last.files} if chain else {}
        if chain is None or (delivered := files.get(normal_name(file.stem))) is None:
            return
        dataset_id = delivered.dataset
        if dataset_id in project.ids_of(table.digest) and _is_up_to_date(project, dataset_id, chain):
            return
        trail = _checked_trail(trail_copy, chain)
        if not chain.statements:
            _join_delivered_table(project, file, table, dataset_id)
            return
        record = trail.trace.records[dataset_id]
        naming = _naming(table, record)
        seed = _checked_seed(file.with_suffix(OPENING_SUFFIX), table, record, trail)
        # The sender's seal is all that covers the names of hidden columns.
        if delivered.columns not in (None, columns_digest(seed.hex(), table.names)) and naming.hidden:
            raise _Broken(*_OTHER_VALUES)
        bases = _installed_setup(file.parent / SETUP_FILE, scratch, record, chain)
        with srs.using(record.srs_id, srs.lanes_to_send(record.n_rows, *key_grids(trail.verification_key))):
            if not has_commitments(LocalProver(), cast_to_record(table, record), record, seed):
                raise _Broken(*_OTHER_VALUES)
        _keep(project, KeptDataset(record, seed), table.digest, naming, chain, trail_copy, bases)


def _trail_content(file: Path) -> bytes:
    if damage_of(file):
        raise _Broken(*_NOT_WHOLE)
    if file.stat().st_size > MAX_HTML_BYTES:
        raise _Broken(*_DAMAGED)
    return beginning(file, MAX_HTML_BYTES, "The trail")


def _is_up_to_date(project: Project, dataset_id: str, chain: Chain) -> bool:
    """Whether the project has made one of its datasets itself, or has received it with this very trail."""
    received = project._setups.signed.received(dataset_id)
    if received is None:
        return not is_received(project.workspace.tables.vault, dataset_id)
    return received.trail == chain.last.digest and received.has_trail(project.folder)


def _checked_trail(file: Path, chain: Chain) -> TrailAudit:
    """Whether its signer is to be trusted is for the reader to say."""
    try:
        trail = check_trail(audit([file]), chain)
    except ZkpError:
        raise _Broken(*_DAMAGED) from None
    if trail.status == "failed":
        raise _Broken(*_DAMAGED)
    return trail


def _naming(table: Table, record: DatasetRecord) -> Naming:
    """How the sender's record names and orders the columns of the frame."""
    if record.partitions or record.is_padded:
        raise _Broken(*_TOO_LARGE)
    if (naming := naming_in(record, table)) is None:
        raise _Broken(*_OTHER_VALUES)
    return naming


def _checked_seed(file: Path, table: Table, record: DatasetRecord, trail: TrailAudit) -> bytes:
    try:
        opening = Opening.read(file)
    except ZkpError:
        raise _Broken(*_NO_OPENING) from None
    sealed_by = opening.seal.author if opening.seal else None
    is_senders = sealed_by == trail.chain.last.author or not trail.chain.is_under_signers_setup
    if opening.dataset != record.id or not is_senders:
        raise _Broken(*_NO_OPENING)
    try:
        opening.check(table, record, trail.verification_key)
    except ProofRejected, TableError:
        raise _Broken(*_OTHER_VALUES) from None
    return bytes.fromhex(opening.seed)


def _installed_setup(file: Path, scratch: Path, record: DatasetRecord, chain: Chain) -> Path | None:
    """Installs the setup of a record. Returns the copy of its file, if it came with one."""
    if not (chain.is_under_signers_setup and file.is_file()):
        if not installed_has_room(record.srs_id, record.n_rows):
            raise _Broken(*(_NO_SETUP if chain.is_under_signers_setup else _NO_PUBLIC_SETUP))
        return None
    if not _fits_setup(file, record.srs_id):
        raise _Broken(*_WRONG_SETUP)
    copy = scratch / SETUP_FILE
    shutil.copyfile(file, copy)
    if not _fits_setup(copy, record.srs_id):
        raise _Broken(*_WRONG_SETUP)
    try:
        ceremony.install(copy)
    except SetupError:
        if _lacks_room(srs.setups_folder(), _INSTALLED_RATIO * copy.stat().st_size):
            raise VaultError(
                "The trusted setup of a delivered frame cannot be installed.",
                why=f"The cache folder {srs.setups_folder()} has no room.",
                todo="Free some disk space, and read the file again.",
            ) from None
        raise _Broken(*_WRONG_SETUP) from None
    return copy


def _fits_setup(file: Path, srs_id: str) -> bool:
    """Whether a file has the key of a setup, and the size that this key gives its bases."""
    try:
        size = size_of_bases(beginning(file, HEADER_BYTES, "The setup"))
        return size == file.stat().st_size and srs.srs_id_of(key_of_bases(file)) == srs_id
    except ZkpError:
        return False


def _lacks_room(folder: Path, size: int) -> bool:
    existing = next(parent for parent in (folder, *folder.absolute().parents) if parent.exists())
    return shutil.disk_usage(existing).free < size


def _keep(
    project: Project,
    dataset: KeptDataset,
    digest: bytes,
    naming: Naming,
    chain: Chain,
    trail: Path,
    bases: Path | None,
) -> None:
    """The `ReceivedFrame` comes last, so that an interruption leaves none without its dataset and setup."""
    record = dataset.record
    assert chain.last.author
    received = ReceivedFrame(
        dataset=record.id,
        trail=chain.last.digest,
        author=chain.last.author,
        statements=tuple(chain.statements),
    )
    try:
        if bases:
            write_private(
                signers_setups_folder(project.folder) / f"{record.srs_id}.bases", bases.read_bytes()
            )
        note_received(project.workspace.tables.vault, record.id, chain.last.author)
        keep_dataset(project.folder, dataset, digest, is_logged=True, is_fresh=False)
        project.workspace.gate.keep_naming(record.id, naming)
        received.save(project.folder, without_verifier(trail.read_bytes()))
    except OSError as error:
        raise VaultError(
            f"The project {project.folder} cannot keep the trail of a delivered frame.",
            why=f"{error.strerror}.",
            todo="Free some disk space, and read the file again.",
        ) from None
