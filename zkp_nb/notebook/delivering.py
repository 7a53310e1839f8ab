"""`zkp.deliver`: writes some frames, their openings and one trail as a folder (docs/specification/trails.md)."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from io import BytesIO
from os import PathLike
from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.errors import ReceiptError, TableError
from zkp_nb.formats.file_names import normal_name
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.formats.trails import (
    DATA_SUFFIX,
    MAX_FILES,
    SETUP_FILE,
    TRAIL_FILE,
    Attachment,
    DeliveredFile,
    DeliveryContents,
    columns_digest,
    content_digest,
    is_frame_name,
)
from zkp_nb.notebook import session
from zkp_nb.notebook.attachments import Attached, read_attachments
from zkp_nb.notebook.class_sizes import KEEP_WITH_FILES, prove_stratified_steps, shows_labels_of
from zkp_nb.notebook.delivery_review import review_delivery
from zkp_nb.notebook.frame_proofs import record_of
from zkp_nb.notebook.replacing import earlier_delivery, note_own_delivery, replaced_files
from zkp_nb.notebook.trails import SavedTrail, collect_trail
from zkp_nb.proving.project.signatures import signers_setups_folder
from zkp_nb.receipt import Dataset
from zkp_nb.signing.author import ensure_key, unasked_author
from zkp_nb.table.delivered import parquet_of
from zkp_nb.util.git import keep_from_git
from zkp_nb.util.scratch import confidential_folder, temporary_folder_error
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.util.swapping import change_files, reserving
from zkp_nb.verification.loading.parquet import read_layout
from zkp_nb.verification.openings import SUFFIX as OPENING_SUFFIX
from zkp_nb.verification.openings import Opening
from zkp_nb.verification.trails.delivery import with_folder
from zkp_nb.verification.trails.verdict import TrailAudit
from zkp_nb.views.page.trail_page import trail_page


def deliver(
    folder: str | PathLike[str],
    /,
    *,
    attach: Attached = (),
    with_setup: bool = True,
    quiet: bool = False,
    **frames: object,
) -> SavedTrail:
    """Writes some frames as a folder that a reader checks with `zkp check FOLDER`, and shows that reader's verdict.

    The folder has `NAME.parquet` and `NAME.opening` for each frame, and `trail.html` with every step from their
    sources. It is written whole or not at all. A colleague who reads one of its files with tracking on continues
    the trail. The trail discloses what `df.zkp.save_trail` does.

    Args:
        folder: a new or empty folder, or an earlier delivery of this project, which is replaced.
        attach: the paths of further files to seal, such as a README or a licence. The verdict calls them your word.
        with_setup: add the public part of a signer's trusted setup. A colleague needs it, and a reader does not.
        quiet: hide the progress bar.
        frames: up to 100 frames or Series of pandas or polars, or arrays that tracking has seen, by name. A text under
            the name `label`, as in `label="ill"`, is no frame: it says which column of the frames is the label.

    Raises:
        ZkpError: a frame cannot be committed or written, or the folder holds other files, somebody else's delivery
            or a file that your code reads, or the files and the trail together tell what the files withhold.
            Nothing is changed then.

    Examples:
        >>> loans = pd.DataFrame({"age": [17, 40, 65]})
        >>> adults = loans[loans.age >= 18]
        >>> receipt = adults.zkp.prove(zkp.filter("age >= 18"), parents=loans)
        >>> delivery = zkp.deliver("out", adults=adults)
        >>> sorted(file.name for file in delivery.path.iterdir())
        ['adults.opening', 'adults.parquet', 'trail.html']
    """
    label = frames.get("label")
    named_label = label if isinstance(label, str) else None
    if named_label is not None:
        del frames["label"]
    return write_delivery(
        folder, frames, label=named_label, attach=attach, with_setup=with_setup, quiet=quiet
    )


@sharing_work()
def write_delivery(
    folder: str | PathLike[str],
    frames: Mapping[str, object],
    *,
    label: str | None = None,
    attach: Attached = (),
    with_setup: bool = True,
    quiet: bool = False,
    records: Mapping[str, DatasetRecord] | None = None,
) -> SavedTrail:
    """Does what `deliver` does. The frames may also have the names of its options.

    Args:
        records: those of the frames, if their steps are logged and no variable holds them any more.
    """
    _check_frames(frames)
    target = _folder_path(folder)
    attached = read_attachments(attach)
    if target.exists():
        with _reserved(target):
            earlier_delivery(target, attached)  # It refuses a folder before anything is proven.
    files = {name + DATA_SUFFIX: _parquet(name, frame) for name, frame in frames.items()}
    records = records or {name: record_of(frame, name, quiet=quiet) for name, frame in frames.items()}
    if label is not None:
        _check_label(label, records.values())
    openings = _openings(records, quiet=quiet)
    delivered = (_described(name, files[name + DATA_SUFFIX], opening) for name, opening in openings.items())
    attachments = (Attachment.of(name, content) for name, content in attached.items())
    contents = DeliveryContents(tuple(delivered), tuple(attachments), label)
    trail, warnings = _strongest_trail(records, contents, quiet=quiet)
    with session.lock:
        warnings += review_delivery(session.project().workspace.gate, trail.trace, records, files)
    files |= {name + OPENING_SUFFIX: opening.to_bytes() for name, opening in openings.items()}
    files |= attached | {TRAIL_FILE: trail_page(trail)}
    trail = _checked(trail, files, target)
    if with_setup:
        files |= _setup(next(iter(records.values())).srs_id)
    replaced = _write(target, files, trail)
    return SavedTrail.of(target, trail, _replacement_sentence(replaced, files), warnings)


def _strongest_trail(
    records: Mapping[str, DatasetRecord], contents: DeliveryContents, *, quiet: bool
) -> tuple[TrailAudit, list[str]]:
    """Returns the trail and any warning on it. Stratified splits are exact if the files show all their labels."""
    if exact := prove_stratified_steps(records.values(), quiet=quiet):
        trail = collect_trail(records, contents, exact)
        if shows_labels_of(trail, [record.id for record in records.values()], exact):
            return trail, [KEEP_WITH_FILES]
    return collect_trail(records, contents), []


def _check_frames(frames: Mapping[str, object]) -> None:
    if not 0 < len(frames) <= MAX_FILES:
        raise TableError(
            f"A delivery has 1 to {MAX_FILES} frames.",
            todo='Give each with its name, as in zkp.deliver("out", train=train, test=test).',
        )
    taken = set()
    for name, frame in frames.items():
        if not is_frame_name(name) or name != normal_name(name) or name.casefold() in taken:
            raise TableError(
                f"{fence(name)} cannot be the name of a delivered file on every system.",
                todo="Use up to 100 letters, digits and underscores, and names that differ in more than their case.",
            )
        if isinstance(frame, str | PathLike | Dataset):
            raise TableError(
                f"{fence(name)} is no frame.", todo="Give the frame itself, and not its file or dataset."
            )
        taken.add(name.casefold())


def _check_label(label: str, records: Iterable[DatasetRecord]) -> None:
    names = dict.fromkeys(column.name for record in records for column in record.data_columns)
    if not label or label not in names:
        raise TableError(
            f"No delivered frame has a column {fence(label)}, which was given as the label.",
            todo=f"Give `label=` one of {listed(first_few([*map(fence, names)], 12), 'or')}, or a frame to deliver.",
        )


def _folder_path(folder: object) -> Path:
    if not isinstance(folder, str | PathLike):
        raise ReceiptError("The first argument is the folder.", todo='Write zkp.deliver("out", train=train).')
    target = Path(folder)
    if Path.cwd().is_relative_to(target.resolve()):
        raise ReceiptError("A delivery needs a folder of its own.", todo='Name a new one, such as "out".')
    return target


def _write(folder: Path, files: Mapping[str, bytes], trail: TrailAudit) -> list[str]:
    """Logs a delivery, writes its files in place of an earlier one, and returns the names of that one's files."""
    with _reserved(folder):
        # Another notebook may have written to the folder while this one was proving.
        replaced = replaced_files(folder, files, trail)
        # First, so that a server's failure changes no file, and the ledger misses no delivery.
        session.project().workspace.recorder.log_delivery(trail.chain.last.frames)
        note_own_delivery(trail.chain.last)
        keep_from_git(folder)
        change_files(folder, dict.fromkeys(replaced) | dict(files), session.project().folder)
    return replaced


@contextmanager
def _reserved(folder: Path) -> Iterator[None]:
    """Keeps other writers from the folder, and explains a failure to write it."""
    try:
        # The session comes first, so that no other notebook waits for a proof of this one.
        with session.lock, reserving(folder):
            yield
    except OSError as error:
        raise ReceiptError(
            f"The delivery cannot be written to {folder}.",
            why=f"{error.strerror or 'One of its files cannot be copied'}.",
            todo="Choose another place.",
        ) from None


def _replacement_sentence(replaced: Iterable[str], files: Mapping[str, bytes]) -> str:
    """Says which frames and attachments of an earlier delivery are replaced, and which are gone."""
    names = [normal_name(name) for name in replaced if not name.endswith(OPENING_SUFFIX)]
    names = [name for name in names if name not in (TRAIL_FILE, SETUP_FILE)]
    rewritten = [fence(name) for name in names if name in files]
    deleted = [fence(name) for name in names if name not in files]
    actions = []
    if rewritten:
        actions.append(f"replaced {listed(rewritten)}")
    if deleted:
        actions.append(f"deleted {listed(deleted)}")
    return f"That {', and '.join(actions)} of your earlier delivery." if actions else ""


def _parquet(name: str, frame: object) -> bytes:
    try:
        return parquet_of(frame)
    except TableError as error:
        raise TableError(
            f"{fence(name)} cannot be delivered. {error.what}", why=error.why, todo=error.todo
        ) from None


def _openings(records: Mapping[str, DatasetRecord], *, quiet: bool) -> dict[str, Opening]:
    with session.watched(quiet) as progress:
        project = session.project()
        if any(project._setups.signed.is_signers(record.srs_id) for record in records.values()):
            ensure_key(unasked_author())  # It seals these openings, and a colleague may have none yet.
        datasets = {name: project.workspace.recorder.dataset(record) for name, record in records.items()}
        return {name: project.opening(dataset, progress) for name, dataset in datasets.items()}


def _described(name: str, parquet: bytes, opening: Opening) -> DeliveredFile:
    columns = [field.name for field in read_layout(BytesIO(parquet)).schema.fields]
    return DeliveredFile(
        name=name,
        dataset=opening.dataset,
        content=content_digest(opening.seed, BytesIO(parquet)),
        columns=columns_digest(opening.seed, columns),
    )


def _checked(trail: TrailAudit, files: Mapping[str, bytes], target: Path) -> TrailAudit:
    """Runs the reader's check on the files, so that no folder is written which it would refuse."""
    # DuckDB takes a column from a folder such as `day=2027-01-08`, so the check sees those names too.
    keys = [part for part in Path(os.path.abspath(target)).parts if "=" in part]
    try:
        with confidential_folder() as scratch:
            folder = scratch.joinpath(*keys)
            folder.mkdir(parents=True, exist_ok=True)
            for name, content in files.items():
                if name != TRAIL_FILE:  # It is checked already, and has 19 MB.
                    (folder / name).write_bytes(content)
            checked = with_folder(trail, folder)
    except OSError as error:
        raise temporary_folder_error(
            "The delivery cannot be checked, so nothing was written.", error
        ) from None
    if checked.status == "failed":
        raise ReceiptError(
            "A reader would refuse this delivery, so nothing was written.", why=checked.first_line
        )
    return checked


def _setup(srs_id: str) -> dict[str, bytes]:
    """The file of a setup that a signer made. Anyone can install the public one."""
    file = signers_setups_folder(session.project().folder) / f"{srs_id}.bases"
    return {SETUP_FILE: file.read_bytes()} if file.exists() else {}
