"""Checks a signer's reply against the author's own values, and keeps its signatures in the project.

The signer may be dishonest too. With wrong points in their setup, a proof could disclose rows. With a commitment to
other values, no story could be proven. So the points are checked, and each commitment is computed again.
"""

from __future__ import annotations

import base64
import os
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from pydantic import ValidationError

from zkp_nb import srs
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.programs.program import Extent
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError, ProofRejected, SetupError, TableError, VaultError, ZkpError
from zkp_nb.formats.bundles import BASES, REPLY, Bundle
from zkp_nb.formats.signed_datasets import SignerStatement
from zkp_nb.progress import Progress, stage, with_progress_bar
from zkp_nb.proving import LocalProver, ceremony
from zkp_nb.proving.project import project_folder
from zkp_nb.proving.project.committing import has_commitments
from zkp_nb.proving.project.kept_datasets import KeptDataset, find_datasets, keep_dataset
from zkp_nb.proving.project.signatures import KeptSignature, request_folder, signers_setups_folder
from zkp_nb.proving.project.source_files import ReadTable
from zkp_nb.proving.setup_headers import HEADER_BYTES, held_lanes, key_of_bases
from zkp_nb.proving.setup_size import has_room, key_grids, size_of_bases
from zkp_nb.signing.messages import (
    CONTRIBUTOR,
    Reply,
    RequestedTable,
    SignedTable,
    damaged,
    open_message,
    setup_mark,
)
from zkp_nb.signing.plain_records import record_fault
from zkp_nb.signing.requesting import PENDING_FILE, PendingRequest
from zkp_nb.signing.source_values import SourceValues, has_usual_type
from zkp_nb.table import ColumnType
from zkp_nb.table.files import data_file
from zkp_nb.util.files import write_private
from zkp_nb.util.scratch import confidential_folder
from zkp_nb.util.text import printable
from zkp_nb.verification.agreed_setup import describe_setup
from zkp_nb.verification.auditing.signed_data import whole_statement
from zkp_nb.verification.openings import cast_to_record
from zkp_nb.verification.signed_datasets import statement_fault
from zkp_nb.verification.trust import setup_trust


@dataclass(frozen=True, repr=False)
class AdoptedSignatures:
    """The outcome of `adopt_signatures`.

    Attributes:
        statements: what the signer has said, by the name of each table.
        unsigned: the tables of the request that they did not sign.
        is_kept: False after a dry run.
    """

    statements: Mapping[str, SignerStatement]
    unsigned: tuple[str, ...]
    is_kept: bool

    def __repr__(self) -> str:
        return "\n".join(map(printable, self.lines()))

    def lines(self) -> Iterator[str]:
        """Yields who signed what, and the next step."""
        for name, statement in self.statements.items():
            yield whole_statement(name, statement)
        if self.unsigned:
            yield f"They did not sign {listed(map(fence, self.unsigned))}."
        yield f"Their key is {statement.key}"
        if self.is_kept:
            yield "Every story on these values now carries the signature. One that is already out needs a new edition."
            yield "A frame's trail gets it when the cells run again."


@with_progress_bar
def adopt_signatures(
    reply: str | os.PathLike[str],
    *,
    signer: str | None = None,
    project: str | os.PathLike[str] | None = None,
    dry_run: bool = False,
    progress: Progress | None = None,
) -> AdoptedSignatures:
    """Checks a signer's reply, and keeps its signatures. Later stories and trails on those values carry them.

    The copy of a frame that the project kept for this check is then deleted.

    Args:
        reply: the file of `sign_request`.
        signer: the public key that must have signed.
        project: the folder of the project that wrote the request; by default `.zkp`, here or beside the reply.
        dry_run: check it, and keep nothing.
        progress: is called with a stage, the work done and its total. If it is left out, a bar is shown.

    Raises:
        ZkpError: the reply is damaged, or commits to other values than yours. Nothing is kept then.

    Examples:
        >>> list(zkp.adopt_signatures("pay.signed").statements)
        ['staff']
    """
    with confidential_folder() as scratch, open_message(reply, "signed", REPLY, Reply, scratch) as opened:
        bundle, message = opened
        folder, pending = _find_request(message, Path(reply), Path(project) if project else None)
        requested = {table.name: table for table in pending.request.tables}
        names = [table.name for table in message.tables]
        if len(set(names)) < len(names) or not requested.keys() >= set(names):
            raise damaged(bundle.name, "Its tables are not those of the request.")
        if signer is not None and any(table.statement.key != signer.strip() for table in message.tables):
            raise MethodError(f"{bundle.name} is signed with another key than the one that you gave.")

        sent_bases = _extracted_setup(bundle, scratch) if BASES in bundle.names else None
        bases = sent_bases or _known_setup(message, pending, folder)
        if bases:
            key = _checked_setup(bases, bundle.name, progress)
        else:
            key = base64.b64decode(pending.request.verification_key)
        copies = [folder / file for file in pending.files.values()]
        for table in message.tables:
            _check_statement(table, pending, key, bundle.name)
            is_gone = not (folder / pending.files[table.name]).exists()
            if bases and is_gone and _is_adopted(table, requested[table.name], folder):
                continue  # Adopting this reply before has deleted the project's copy.
            if bases:
                file = _values_file(table.name, pending, folder)
                copies.append(file)
                # Unpacking the points briefly takes much memory, so it comes before the values are read.
                with _prover_with_points(bases, table.record.n_rows, progress) as prover:
                    values = _read_again(requested[table.name], file)
                    _check_commitment(table, values, pending, prover, bundle.name, progress)
            elif not _is_offered(table, requested[table.name]):
                raise damaged(
                    bundle.name, f"The dataset of {fence(table.name)} is not the one in the request."
                )
        if not dry_run:
            _keep(message, pending, sent_bases, folder)
            _delete_copies(copies, folder)
    statements = {table.name: table.statement for table in message.tables}
    return AdoptedSignatures(
        statements, tuple(name for name in requested if name not in statements), not dry_run
    )


def _find_request(reply: Reply, path: Path, given: Path | None) -> tuple[Path, PendingRequest]:
    """A notebook's project lies beside it, and so, usually, does the reply."""
    usual = project_folder(given).absolute()
    for project in [usual] if given else [usual, path.absolute().parent / usual.name]:
        file = request_folder(project, reply.request) / PENDING_FILE
        try:
            return project, PendingRequest.model_validate_json(file.read_bytes())
        except FileNotFoundError, NotADirectoryError:
            continue
        except OSError, ValidationError, ZkpError:
            raise VaultError(
                f"The record of the request, {file}, cannot be read.",
                todo="Restore it from a backup, or write a new request.",
            ) from None
    raise MethodError(
        f"{path} answers a request that the project {usual} does not have.",
        todo="Put it beside the notebook, or name the notebook's project with --project. If that project was "
        "deleted, as by `git clean -X`, restore it with `zkp key restore FILE`, or write a new request.",
    )


def _extracted_setup(bundle: Bundle, scratch: Path) -> Path:
    """Unpacks a reply's setup, unless it has another size than its header gives it."""
    header, size = bundle.peek(BASES, HEADER_BYTES)
    if size != size_of_bases(header):
        raise SetupError(
            f"The trusted setup in {bundle.name} is damaged or forged. Nothing was changed.",
            why="It is no file of bases, or has the wrong size.",
            todo="Ask the signer for the reply again.",
        )
    return bundle.extract(BASES, scratch)


def _known_setup(reply: Reply, pending: PendingRequest, project: Path) -> Path | None:
    """The project's file of the setup under which the signer has committed the tables; None if the author has."""
    request, srs_id = pending.request, reply.tables[0].record.srs_id
    offered = {table.dataset.record.id for table in request.tables if table.dataset}
    if reply.tables[0].record.id in offered or setup_mark(request.id, srs_id) not in request.known_setups:
        return None
    file = signers_setups_folder(project) / f"{srs_id}.bases"
    if not file.is_file():
        raise SetupError(
            "The reply leaves out the signer's trusted setup, which the project no longer has.",
            todo="Restore it with `zkp key restore FILE`, or write a new request.",
        )
    return file


def _checked_setup(bases: Path, name: str, progress: Progress | None) -> bytes:
    """Returns the verification key, once the setup is installed. Its later lanes are checked on first use."""
    try:
        ceremony.install(bases, stage(progress, "set-up"))
    except SetupError as error:
        raise SetupError(
            f"The trusted setup in {name} is damaged or forged, or cannot be installed. Nothing was changed.",
            why=(error.why or error.what).replace(str(bases), name),
            todo="Check that the cache folder has room, or ask the signer for the reply again.",
        ) from None
    key = key_of_bases(bases)
    # Every story would publish these names.
    if [contribution.name for contribution in setup_trust(key).contributions] != [CONTRIBUTOR]:
        raise damaged(name, "Its trusted setup has other contributors than the signer.")
    return key


def _check_statement(table: SignedTable, pending: PendingRequest, key: bytes, name: str) -> None:
    if not key:
        raise damaged(name, "It lacks the signer's trusted setup.")
    trust = setup_trust(key)
    setup = describe_setup(trust.origin == "ptau", trust.contributions)
    if fault := statement_fault(table.statement, table.record.id, pending.request.author, setup):
        raise damaged(name, f"The signature on {fence(table.name)} {fault}.")


def _is_offered(table: SignedTable, requested: RequestedTable) -> bool:
    offered = requested.dataset
    return offered is not None and (offered.record.id, offered.opening.seed) == (table.record.id, table.seed)


def _is_adopted(table: SignedTable, requested: RequestedTable, project: Path) -> bool:
    """Whether the project already keeps this dataset for the requested values."""
    kept = find_datasets(project, bytes.fromhex(requested.digest))
    return any((dataset.record, dataset.seed.hex()) == (table.record, table.seed) for dataset in kept)


def _values_file(name: str, pending: PendingRequest, project: Path) -> Path:
    """The file of a requested table. Once an earlier reply has deleted its copy, that of a later request serves."""
    file = project / pending.files[name]
    if file.exists() or not _is_copy(file, project):
        return file
    digest = next(table.digest for table in pending.request.tables if table.name == name)
    for path in project.glob(f"{request_folder(Path(), '*').as_posix()}/{PENDING_FILE}"):
        with suppress(OSError, ValidationError, ZkpError):
            other = PendingRequest.model_validate_json(path.read_bytes())
            for table in other.request.tables:
                if table.digest == digest and (project / other.files[table.name]).exists():
                    return project / other.files[table.name]
    raise TableError(
        f"The project's copy of {fence(name)} was deleted when another reply to this request was adopted.",
        todo="Write a request for the same values again, which you need not send. Then adopt this reply.",
    )


def _is_copy(file: Path, project: Path) -> bool:
    """Whether a file is one that the project keeps for a request, and none of the user's."""
    requests = request_folder(project, "")
    return Path(os.path.normpath(file)).is_relative_to(os.path.normpath(requests))


def _delete_copies(files: Iterable[Path], project: Path) -> None:
    for file in files:
        if _is_copy(file, project):
            with suppress(OSError):  # The signatures are kept, and adopting the reply again tries once more.
                file.unlink()


@contextmanager
def _prover_with_points(bases: Path, rows: int, progress: Progress | None) -> Iterator[LocalProver]:
    """Yields a prover under an installed setup. It has checked the points for that many rows, if there is room."""
    key, lanes = key_of_bases(bases), held_lanes(bases)
    prover = LocalProver()
    with srs.using(srs.srs_id_of(key), lanes):
        if has_room(rows, lanes, *key_grids(key)):
            depth = srs.table_depth(rows)
            prover.srs(depth, Extent(depth, rows).lanes, stage(progress, "set-up"))
        yield prover


def _read_again(requested: RequestedTable, file: Path) -> ReadTable:
    place = os.path.normpath(file)
    todo = "Put the file back as it was, or write a new request."
    try:
        table = ReadTable(requested.reading, *requested.reading.read(data_file(place), is_stored=True))
        is_same = table.cells.digest.hex() == requested.digest
    except ZkpError as error:
        raise TableError(
            f"{place}, which you asked to have signed, cannot be read.", why=error.what, todo=todo
        ) from None
    if not is_same:
        raise TableError(f"{place} has changed since you asked to have it signed.", todo=todo)
    return table


def _check_commitment(
    table: SignedTable,
    values: ReadTable,
    pending: PendingRequest,
    prover: LocalProver,
    name: str,
    progress: Progress | None,
) -> None:
    """An opening's proof would not do, since the maker of the setup can forge one."""
    record = table.record
    try:
        fault = record_fault(
            record,
            values.cells,
            srs.srs_id_of(prover.verification_key()),
            is_padded=pending.request.is_padded,
        )
        fault = fault or _unusual_field(table, values)
        fault = fault or _other_commitment(table, values, prover, progress)
    except (MethodError, TableError, ProofRejected, SetupError) as error:
        fault = f"does not fit your values. {error}"
    if fault:
        raise damaged(name, f"The dataset of {fence(table.name)} {fault.rstrip('.')}.")


def _unusual_field(table: SignedTable, values: ReadTable) -> str:
    """Every story would publish the record, so the signer must not be able to put other text or types into it."""
    record = table.record
    assert values.reading.library
    if (record.name, record.reading, record.source) != (table.name, values.reading.library.label, None):
        return "has another name or origin"
    own = SourceValues.of(Path(), values.cells)
    own_types = own.padded_types if record.is_padded else own.types
    for column in record.data_columns:
        if not has_usual_type(ColumnType.from_json(column.type), own_types[column.name]):
            return "has a column in another type"
    return ""


def _other_commitment(
    table: SignedTable, values: ReadTable, prover: LocalProver, progress: Progress | None
) -> str:
    record = table.record
    cells = cast_to_record(values.cells, record)
    is_same = has_commitments(prover, cells, record, bytes.fromhex(table.seed), progress)
    return "" if is_same else "is a commitment to other values than yours"


def _keep(reply: Reply, pending: PendingRequest, bases: Path | None, project: Path) -> None:
    """The statements come last, so that an interruption leaves no signature without its dataset and setup."""
    requested = {table.name: table for table in pending.request.tables}
    try:
        if bases:
            srs_id = srs.srs_id_of(key_of_bases(bases))
            write_private(signers_setups_folder(project) / f"{srs_id}.bases", bases.read_bytes())
        for table in reply.tables:
            dataset = KeptDataset(table.record, bytes.fromhex(table.seed))
            keep_dataset(
                project, dataset, bytes.fromhex(requested[table.name].digest), is_logged=True, is_fresh=False
            )
        for table in reply.tables:
            KeptSignature(statement=table.statement, table=table.name, file=pending.files[table.name]).save(
                project
            )
    except OSError as error:
        raise VaultError(
            f"The project {project} cannot keep the signatures.",
            why=f"{error.strerror}.",
            todo="Free some disk space, and adopt the reply again.",
        ) from None
