"""Collects the receipts that lead to some frames and seals them, for `df.zkp.save_trail` and `zkp.deliver`."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from os import PathLike
from pathlib import Path
from typing import TYPE_CHECKING, Self

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import LedgerError, ReceiptError, SetupError
from zkp_nb.formats.receipt import SUFFIX, ReceiptFile
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.formats.trails import DeliveryContents, TrailManifest
from zkp_nb.ledger.keys import required_signer
from zkp_nb.notebook import session
from zkp_nb.notebook.class_sizes import check_inherited_sizes
from zkp_nb.notebook.frame_proofs import record_of
from zkp_nb.notebook.reporting import Report, needed_entries, without_steps
from zkp_nb.notebook.trail_reading import summarize_frames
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
    frames, flawed = trail.chain.last.frames, trail.course.grade.flaws if trail.course else None
    with session.lock:
        summary = summarize_frames(session.project(), frames, session.notebook(), flawed)
    return TrailPreview(trail, summary.remedies, lead, next_step)


@sharing_work()
def collect_trail(
    frames: DatasetRecord | Mapping[str, DatasetRecord],
    contents: DeliveryContents | None = None,
    exact: Mapping[str, ReceiptFile] | None = None,
) -> TrailAudit:
    """Returns the trail of one dataset, or of the named datasets of a delivery, as a reader's check finds it.

    That reader trusts the signers if every source has one. If any has, the user's key seals the trail.

    Args:
        contents: what the manifest of a delivery says of its files.
        exact: receipts that take the place of the logged steps to some datasets, by the ids of those.

    Raises:
        LedgerError: the server has sent a receipt that is not the one that this project logged.
        SetupError: the frames are under different trusted setups.
        ZkpError: it would pass on a colleague's class sizes without consent.
    """
    named = {frames.name: frames} if isinstance(frames, DatasetRecord) else frames
    _check_one_setup(named)
    ids = [record.id for record in named.values()]
    with session.lock:
        project = session.project()
        signed = project._setups.signed.by_id()
        own = _receipts(project, named.values(), exact or {})
        earlier = project._setups.signed.earlier_trails(table for file in own for table in file.records())
    inherited = {file.to_bytes(): file for trail in earlier for file in trail.receipts}
    own = [file for file in own if file.to_bytes() not in inherited]
    checked = audit(dict(_named_receipts([*inherited.values()], own)))
    if invalid := [finding for finding in checked.failures if finding.rule == "receipt"]:
        raise ReceiptError(
            f"The trail of {listed(map(fence, named))} does not verify.", why=invalid[0].detail
        )

    on_trail = filter(None, map(signed.get, {*ids, *checked.trace.records}))
    own_signed = {dataset.record.id: dataset.statements for dataset in on_trail if not dataset.received}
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
    trail = check_trail(as_for_others(checked), chain)
    if inherited:
        results = {
            table for file in inherited.values() for entry in file.entries for table in output_ids(entry)
        }
        check_inherited_sizes(trail, ids if contents else (), results)
    return trail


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
    for number, file in enumerate(own, 1):
        is_of_first_ledger = file.ledger_id == own[0].ledger_id
        yield (f"entry-{file.inclusion.index}" if is_of_first_ledger else f"delivery-{number}") + SUFFIX, file


def _receipts(
    project: Project, frames: Collection[DatasetRecord], exact: Mapping[str, ReceiptFile]
) -> list[ReceiptFile]:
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

    def exact_inputs(table: str) -> Sequence[str] | None:
        return exact[table].entry.named()["inputs"] if table in exact else None

    indices = set[int]()
    for frame in ids:
        indices |= needed_entries(project.ledger, [frame], accepts=is_wanted, other_step=exact_inputs)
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
    return [*files, *exact.values()]
