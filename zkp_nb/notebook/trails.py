"""`df.zkp.save_trail`: collects the receipts that lead to a frame, seals them, and writes them as one report."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from os import PathLike
from typing import TYPE_CHECKING

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import LedgerError, ReceiptError
from zkp_nb.formats.receipt import SUFFIX, ReceiptFile
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.formats.trails import TrailManifest
from zkp_nb.ledger.keys import required_signer
from zkp_nb.notebook import session
from zkp_nb.notebook.reporting import Report, needed_entries, without_steps
from zkp_nb.receipt import Dataset
from zkp_nb.util.commands import shell_command
from zkp_nb.util.files import save
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.util.text import printable
from zkp_nb.verification.auditing import audit
from zkp_nb.verification.disclosure.plain_list import disclosure_of
from zkp_nb.verification.trails.checking import check_trail
from zkp_nb.verification.trails.verdict import TrailAudit
from zkp_nb.views.cards import card, warnings
from zkp_nb.views.markup import element, prose
from zkp_nb.views.trail import trail_report

if TYPE_CHECKING:
    from zkp_nb.ledger import LoggedEntry
    from zkp_nb.proving.project import Project


@dataclass(frozen=True, repr=False)
class SavedTrail(Report):
    """The report of a trail. It can be used as a path."""

    _sentences: Sequence[str] = ()
    _warnings: Sequence[str] = ()

    def __repr__(self) -> str:
        return "\n".join(map(printable, (*self._sentences, *self._warnings)))

    def _repr_html_(self) -> str:
        return card([element("p", prose(sentence)) for sentence in self._sentences], warnings(self._warnings))


def save_trail(frame: object, path: str | PathLike[str], *, quiet: bool = False) -> SavedTrail:
    """See `df.zkp.save_trail`."""
    trail = collect_trail(frame, quiet=quiet)
    written = save(path, ".html", trail_report(trail), "The trail")
    signers = dict.fromkeys(statement.domain or statement.key for statement in trail._manifest.statements)
    options = [word for signer in signers for word in ("--signer", signer)]
    sentences = (
        f"Wrote {written}. {trail._claim}",
        f"A reader drops it on the verifier page, or runs: {shell_command('zkp', 'check', written.name, *options)}",
    )
    with session.lock:
        setups = session.project()._setups
        losses = [
            setups.why_unsigned(source.id) for source in (trail._course.sources if trail._course else ())
        ]
    return SavedTrail(
        written, trail, sentences, (*filter(None, losses), *disclosure_of(trail.trace).warnings)
    )


@sharing_work()
def collect_trail(frame: object, *, quiet: bool = False) -> TrailAudit:
    """Returns the verified trail of a frame or a dataset. If a source is signed, the user's key seals it.

    A frame that is not committed yet is proven first.

    Raises:
        LedgerError: the server has sent a receipt that is not the one that this project logged.
    """
    record = _record_of(frame, quiet)
    with session.lock:
        project = session.project()
        signed = project._setups.signed_datasets()
        files = _receipts(project, record)
    checked = audit({f"entry-{file.inclusion.index}{SUFFIX}": file for file in files})
    if invalid := [finding for finding in checked.failures if finding.rule == "receipt"]:
        raise ReceiptError(f"The trail of {fence(record.name)} does not verify.", why=invalid[0].detail)
    manifest = TrailManifest.of(record.id, files)
    sources = [source for source in checked.trace.roots(record.id, *signed) if source in signed]
    if statements := [statement for source in sources for statement in signed[source].statements]:
        manifest = manifest.sealed(statements, required_signer())
    return check_trail(checked, manifest)


def _record_of(frame: object, quiet: bool) -> DatasetRecord:
    """Without tracking, the frame's step is proven now, so that a frame never passes for a source by mistake."""
    if isinstance(frame, Dataset):
        return frame.record
    session.wait_for(frame, quiet=quiet)
    with session.lock:
        project = session.project()
        dataset = project.dataset(frame)
        is_ready = dataset is not None and not _lacks_step(project, dataset, frame)
    if not is_ready:
        variable = session.variable_of(frame)
        session.prove(frame, (), name=None if dataset else variable, variable=variable, quiet=quiet)
        with session.lock:
            dataset = project.dataset(frame)
    assert dataset
    return dataset.record


def _lacks_step(project: Project, dataset: Dataset, frame: object) -> bool:
    """Whether the code derives a frame that was only committed, or was proven before its source was signed."""
    variable = project.variable_of(frame)
    if variable is None or project._setups.signers_of(dataset.id):
        return False
    parents = [parent for parent in project.parentage.parents_in_code(variable) if parent != dataset.id]
    if not (parents or project.parentage.is_derived(variable)):
        return False
    steps = (logged.entry for logged in project.ledger.find(dataset.id, ("outputs",)))
    has_step = any(project._setups.may_rely_on(step, dataset.record.srs_id) for step in steps)
    return not has_step or project.workspace.is_outdated(dataset.record, parents)


def _receipts(project: Project, record: DatasetRecord) -> list[ReceiptFile]:
    """The receipts from the nearest signed tables to a dataset. A signer's own entries must not get the seal."""
    setups = project._setups
    signed = setups.signed_datasets()

    def is_reliable(entry: object) -> bool:
        return setups.may_rely_on(entry, record.srs_id)

    def is_wanted(logged: LoggedEntry) -> bool:
        outputs = logged.entry.named().get("outputs", ())
        leads_to_signed = bool(outputs) and all(output in signed for output in outputs)
        return is_reliable(logged.entry) and not leads_to_signed

    indices = needed_entries(project.ledger, [record.id], accepts=is_wanted)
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
        values = own.file.published if own and record.id in own.file.values_by_table() else None
        files.append(receipt.file.with_output_values(()).with_values(values))
    return files
