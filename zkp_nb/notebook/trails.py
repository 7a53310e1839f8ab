"""Collects the receipts that lead to some frames and seals them, for `df.zkp.save_trail` and `zkp.deliver`."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from os import PathLike
from pathlib import Path
from typing import TYPE_CHECKING, Final, Self

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import LedgerError, ReceiptError, SetupError, StatementError
from zkp_nb.formats.receipt import SUFFIX, ReceiptFile
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.formats.trails import DeliveryContents, TrailManifest
from zkp_nb.ledger.keys import required_signer
from zkp_nb.notebook import frame_proofs, session, state
from zkp_nb.notebook.noting import note_of
from zkp_nb.notebook.reporting import Report, needed_entries, without_steps
from zkp_nb.notebook.sql.running import queried
from zkp_nb.notebook.steps import own_dataset
from zkp_nb.notebook.trail_reading import summarize_frames
from zkp_nb.notebook.unnamed import as_variable, expression_of_frame, was_proven
from zkp_nb.proving.project.read_back import is_result_of_a_step
from zkp_nb.proving.vault.recipes import Recipe
from zkp_nb.receipt import Dataset
from zkp_nb.signing.author import ensure_key, unasked_author
from zkp_nb.util.commands import shell_command
from zkp_nb.util.files import save
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.verification.auditing import AuditPolicy, audit
from zkp_nb.verification.auditing.setups import as_for_others
from zkp_nb.verification.trails.chain import Chain
from zkp_nb.verification.trails.checking import check_trail
from zkp_nb.verification.trails.grading import sources_of
from zkp_nb.verification.trails.verdict import TrailAudit
from zkp_nb.verification.verdict import output_ids
from zkp_nb.views.cards import card
from zkp_nb.views.markup import Element
from zkp_nb.views.page.trail_page import trail_page
from zkp_nb.views.trail_preview import TrailPreview

if TYPE_CHECKING:
    from zkp_nb.ledger import LoggedEntry
    from zkp_nb.proving.project import Project

_UNNAMED_FRAME: Final = "frame"


@dataclass(frozen=True, repr=False, kw_only=True)
class SavedTrail(Report):
    """A trail or a delivery that was written, with the verdict that its reader gets. It can be used as a path."""

    _preview: TrailPreview

    @classmethod
    def of(cls, path: Path, trail: TrailAudit, remark: str = "", on_files: Sequence[str] = ()) -> Self:
        """Describes the file or the folder of a trail. A remark follows the sentence that names it.

        Args:
            on_files: the privacy warnings on a delivery's files.
        """
        signers = dict.fromkeys(statement.domain or statement.key for statement in trail.chain.statements)
        options = [word for signer in signers for word in ("--signer", signer)]
        command = shell_command("zkp", "check", path.name, *options)
        lead = f"Wrote {path}. {remark}".rstrip()
        preview = preview_of(trail, lead, f"A reader runs: {command}")
        return cls(path, trail, _preview=replace(preview, on_files=on_files))

    def __repr__(self) -> str:
        return "\n".join(self._preview.lines())

    def view(self) -> Element:
        """Returns the content of its card."""
        return self._preview.view()

    def _repr_html_(self) -> str:
        return card(self.view())


@sharing_work()
def save_trail(frame: object, path: str | PathLike[str], *, quiet: bool = False) -> SavedTrail:
    """See `df.zkp.save_trail`."""
    trail = collect_trail(record_of(frame, quiet=quiet))
    return SavedTrail.of(save(path, ".html", trail_page(trail), "The trail"), trail)


def preview_of(trail: TrailAudit, lead: str = "", next_step: str = "") -> TrailPreview:
    """Returns what an author is shown of a trail: the reader's verdict, any remedies, and what it discloses."""
    with session.lock:
        summary = summarize_frames(session.project(), trail.chain.last.frames, session.outdated_frames())
    return TrailPreview(trail, summary.remedies, lead, next_step)


@sharing_work()
def collect_trail(
    frames: DatasetRecord | Mapping[str, DatasetRecord], contents: DeliveryContents | None = None
) -> TrailAudit:
    """Returns the trail of one dataset, or of the named datasets of a delivery, as a reader's check finds it.

    That reader trusts the signers if every source has one. If any has, the user's key seals the trail.

    Args:
        contents: what the manifest of a delivery says of its files.

    Raises:
        LedgerError: the server has sent a receipt that is not the one that this project logged.
        SetupError: the frames are under different trusted setups.
    """
    named = {frames.name: frames} if isinstance(frames, DatasetRecord) else frames
    _check_one_setup(named)
    ids = [record.id for record in named.values()]
    with session.lock:
        project = session.project()
        signed = project._setups.signed.by_id()
        own = _receipts(project, named.values())
        earlier = project._setups.signed.earlier_trails(table for file in own for table in file.records())
    inherited = {file.to_bytes(): file for trail in earlier for file in trail.receipts}
    own = [file for file in own if file.to_bytes() not in inherited]
    checked = audit(dict(_named_receipts([*inherited.values()], own)))
    if invalid := [finding for finding in checked.failures if finding.rule == "receipt"]:
        raise ReceiptError(
            f"The trail of {listed(map(fence, named))} does not verify.", why=invalid[0].detail
        )

    own_signed = {table: dataset.statements for table, dataset in signed.items() if not dataset.received}
    vouched = {*own_signed}.union(*(trail.chain.signed_tables for trail in earlier))
    sources = sources_of(checked.trace, ids, vouched)
    statements = [statement for source in sources for statement in own_signed.get(source, ())]
    manifest = TrailManifest.of(contents or ids[0], own, (trail.chain.last for trail in earlier))
    if statements or earlier:
        ensure_key(unasked_author())
        manifest = manifest.sealed(statements, required_signer())
    chain = Chain.of(manifest, (trail.chain for trail in earlier))
    if vouched.issuperset(sources):
        signers = [*dict.fromkeys(statement.key for statement in chain.statements)]
        checked = replace(checked, policy=AuditPolicy()._with_dataset_signers(signers))
    return check_trail(as_for_others(checked), chain)


def _check_one_setup(frames: Mapping[str, DatasetRecord]) -> None:
    by_setup = {record.srs_id: name for name, record in frames.items()}
    if len(by_setup) > 1:
        raise SetupError(
            f"{listed(map(fence, by_setup.values()))} are under different trusted setups, and cannot share a trail.",
            why="They come from tables of different signers, or only some come from a signed table.",
            todo="Deliver them in separate folders, or have one signer sign all sources.",
        )


def _named_receipts(
    inherited: Sequence[ReceiptFile], own: Sequence[ReceiptFile]
) -> Iterator[tuple[str, ReceiptFile]]:
    """The entries of different ledgers may have the same index."""
    for number, file in enumerate(inherited, 1):
        yield f"earlier-{number}{SUFFIX}", file
    for file in own:
        yield f"entry-{file.inclusion.index}{SUFFIX}", file


def record_of(frame: object, keyword: str = "", *, quiet: bool) -> DatasetRecord:
    """Returns the record of a frame or a dataset. A step that tracking has not proven is proven now.

    Args:
        keyword: its name in a call of `deliver`, which it also gets if no variable holds it.
    """
    if isinstance(frame, Dataset):
        return frame.record
    session.wait_for(frame, quiet=quiet, tracks_new=True)
    expression = expression_of_frame(keyword)
    own_name = state.variable_of(frame) or keyword or _UNNAMED_FRAME
    with session.lock:
        project = session.project()
        dataset = _dataset_of(project, frame, own_name, expression)
        is_ready = dataset is not None and not _lacks_step(project, dataset, frame)
    if not is_ready:
        variable = state.variable_of(frame)
        name = None if dataset else own_name
        receipt = frame_proofs.prove(
            frame, (), name=name, variable=variable, expression=expression, quiet=quiet
        )
        outputs = output_ids(receipt.file.entry)
        if variable is None and len(outputs) == 1:  # Its values alone may lead to another dataset.
            return receipt.file.records()[outputs[0]]
        with session.lock:
            dataset = _dataset_of(project, frame, own_name, expression) or project.dataset(frame)
    assert dataset
    return dataset.record


def _dataset_of(project: Project, frame: object, name: str, expression: str) -> Dataset | None:
    """Returns a frame's own dataset. The trail of other code with equal values would disclose that code.

    Raises:
        StatementError: only its values tell where it came from.
    """
    if variable := project.workspace.variable_of(frame):
        recipe = frame_proofs.untracked_recipe(frame, variable.name)
        parents = project.parentage.parents_in_code(variable)
        is_derived = project.parentage.is_derived(variable)
        return own_dataset(project, frame, variable, parents, recipe, is_derived=is_derived)
    with as_variable(expression) as unnamed:
        parents = project.parentage.parents_in_code(state.at_this_moment(unnamed)) if unnamed else []
        is_derived = bool(unnamed and project.parentage.is_derived(state.at_this_moment(unnamed)))
        recipe = frame_proofs.untracked_recipe(frame, unnamed) if unnamed else Recipe()
    dataset = own_dataset(project, frame, state.at_this_moment(name), parents, recipe, is_derived=is_derived)
    if parents or (dataset and _needs_no_code(project, dataset, frame)):
        return dataset
    if is_derived or queried(frame) is not None:
        return None  # Its parents are not committed yet.
    raise StatementError(
        f"The steps that made {fence(name)} are not known.",
        why="No variable of the notebook or script holds it, and other code may have made the same values.",
        todo="Assign it to a variable outside any function, and pass that variable.",
    )


def _needs_no_code(project: Project, dataset: Dataset, frame: object) -> bool:
    """Whether a dataset is a source, or has its steps from the user's proof of this very frame and from no variable."""
    if dataset.id in project._setups.signed.by_id() or not is_result_of_a_step(project.workspace, dataset.id):
        return True
    note = note_of(project, dataset.id)
    has_variable = project.parentage.variables(dataset.id) or (note and note.variable)
    return was_proven(frame) and not has_variable


def _lacks_step(project: Project, dataset: Dataset, frame: object) -> bool:
    """Whether the code derives a frame that was only committed, or was proven before its source was signed."""
    variable = project.workspace.variable_of(frame)
    if variable is None or dataset.id in project._setups.signed.by_id():
        return False
    parents = [parent for parent in project.parentage.parents_in_code(variable) if parent != dataset.id]
    if not (parents or project.parentage.is_derived(variable)):
        return False
    steps = (logged.entry for logged in project.ledger.find(dataset.id, ("outputs",)))
    has_step = any(project._setups.signed.may_rely_on(step, dataset.record.srs_id) for step in steps)
    return not has_step or project.workspace.is_outdated(dataset.record, parents)


def _receipts(project: Project, frames: Collection[DatasetRecord]) -> list[ReceiptFile]:
    """The receipts from the nearest signed or received tables to some datasets, without a signer's own entries."""
    setups = project._setups
    signed = setups.signed.by_id()
    ids = {frame.id for frame in frames}
    (srs_id,) = {frame.srs_id for frame in frames}

    def is_reliable(entry: object) -> bool:
        return setups.signed.may_rely_on(entry, srs_id)

    def is_wanted(logged: LoggedEntry) -> bool:
        outputs = logged.entry.named().get("outputs", ())
        leads_to_signed = bool(outputs) and all(output in signed for output in outputs)
        return is_reliable(logged.entry) and not leads_to_signed

    indices = {index for frame in ids for index in needed_entries(project.ledger, [frame], accepts=is_wanted)}
    files = []
    for receipt in without_steps([project.receipt(index) for index in sorted(indices)]):
        if not all(map(is_reliable, receipt.file.entries)):
            raise LedgerError(
                f"The receipt of entry {receipt.index:,} has a step that this project did not make.",
                why="Whoever made the trusted setup could have forged it, so it was not sealed.",
                todo="Tell the ledger's operator, and prove the frame again with another ledger.",
            )
        # A log holds no values, so any that a server attaches are not the author's.
        own = session.published.get((receipt.ledger_id, receipt.index))
        values = own.file.published if own and own.file.values_by_table().keys() <= ids else None
        files.append(receipt.file.with_output_values(()).with_values(values))
    return files
