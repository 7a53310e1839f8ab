"""The course of every handover: inspect the files, try the method, review its figures, sign, and file."""

from __future__ import annotations

from collections.abc import Collection, Container, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import MethodError, TableError
from zkp_nb.formats.handovers import HandoverStatement
from zkp_nb.formats.methods.document import Method
from zkp_nb.ledger.keys import required_signer
from zkp_nb.progress import Progress, clear_bar
from zkp_nb.proving.project.adopted import AdoptedTable
from zkp_nb.proving.project.handover_terms import HandoverTerms, terms_for
from zkp_nb.proving.project.openings import SHARED_SETUP
from zkp_nb.proving.project.output_rules import padding_for
from zkp_nb.proving.project.source_files import ReadTable
from zkp_nb.signing.files.unread_columns import UNREAD_COLUMNS, unread_sentence
from zkp_nb.srs import MAX_ROWS
from zkp_nb.stories.custody.corrections import CORRECTED, ResultLists, StatementSigner
from zkp_nb.stories.custody.decision import Decision, as_names, is_review_finding, optional_results
from zkp_nb.stories.custody.handover import Handover, sign_source
from zkp_nb.stories.custody.inspection import InspectedSource, Inspection
from zkp_nb.stories.custody.preflight import Trial
from zkp_nb.stories.custody.preview import HandoverPreview, make_preview, review_notes
from zkp_nb.stories.custody.questions import OnFindings, ShowReview, answer_findings, ask_about, needs_answer
from zkp_nb.stories.filing import file_handovers
from zkp_nb.stories.methods.checks.review.findings import ReviewFinding
from zkp_nb.table import DataFile, Table, from_frame
from zkp_nb.table.recorded.columns import typed_table
from zkp_nb.table.recorded.stored import StoredReading
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.verification.agreed_setup import require_setup

if TYPE_CHECKING:
    from zkp_nb.proving.project.project import Project
    from zkp_nb.verification.register.rules import AgreementState


@dataclass(frozen=True)
class HandoverOptions:
    """The custodian's choices, as in `make_handover` and `handover`.

    Attributes:
        show_review: comes before the questions on the findings. Without it, nothing is asked.
    """

    organisation: str = ""
    period: str = ""
    any_method: bool = False
    correction: str | None = None
    accept: str | Iterable[str] = ()
    dry_run: bool = False
    person: str | Iterable[str] = ()
    leave_out: str | Iterable[str] = ()
    show_review: ShowReview | None = None
    on_findings: OnFindings | None = None


class HandoverOutcome(NamedTuple):
    """The preview, if there is a method, and the signed tables of each file, unless it was a dry run."""

    preview: HandoverPreview | None
    signed: Sequence[Sequence[Handover]] = ()
    check_notes: Sequence[str] = ()

    def of_single_file(self, *, with_review: bool = False) -> Handover:
        """The tables of a file that is sent without an agreement."""
        ((first, *others),) = self.signed
        notes = [*first.notes, *self.check_notes]
        if self.preview and with_review:
            notes += review_notes(self.preview._decision)
        if first.dataset.receipt.origin == "dev":
            notes.append(f"It is under your development setup, which other users do not have. {SHARED_SETUP}")
        return replace(first, notes=tuple(notes), others=tuple(others))


def hand_over(
    project: Project,
    files: Sequence[tuple[DataFile, str | None]],
    method: Method | None,
    options: HandoverOptions,
    progress: Progress | None = None,
    *,
    own_sources: Collection[str] | None = None,
    filed: AgreementState | None = None,
    encloses_files: bool = False,
) -> HandoverOutcome:
    """Checks and signs the tables in some files. Nothing is committed until every check has passed.

    Args:
        files: each with the name of its source, if that is given.
        own_sources: the only sources that the files may hold.
        filed: what the agreement's ledger holds, if it names one.
        encloses_files: the caller packs the files whole, for the analyst.
    """
    signer = StatementSigner(project.endorser, method, options.correction, filed.latest if filed else None)
    terms = terms_for(method, options.organisation, options.period, options.any_method)
    if method and method.setup:
        require_setup(method, project._prover.verification_key())
    options = replace(options, accept=as_names(options.accept), leave_out=as_names(options.leave_out))
    if method is None and (
        options.person or options.leave_out or any(map(is_review_finding, options.accept))
    ):
        raise MethodError("Without a method there are no results to review.", todo="Give the method.")
    on_files = [name for name in options.accept if not is_review_finding(name) and name != UNREAD_COLUMNS]
    inspection = Inspection(method, on_files)
    names_by_file = [inspection.add(file, name) for file, name in files]
    sources = inspection.sources
    _check_size_and_owner(sources, own_sources)

    trial = None
    notes: list[str] = []
    if method:
        with padding_for(method, project.workspace.gate):
            trial = _trial_of(project, method, sources, terms, options)
            notes = inspection.conclude(trial.run)
        notes += (finding.summary() for finding in inspection.condition_findings(trial.violations))
    if encloses_files and UNREAD_COLUMNS not in options.accept:
        _refuse_unread_columns(sources)
    for name, source in sources.items():
        signer.check(name, source.table.cells, terms)
        _read_back(source.file, source.table)

    preview = None
    lists = dict.fromkeys(sources, ResultLists())
    if trial:
        standing = {name: own for name in sources if (own := signer.standing_statement(name, terms))}
        has_figures = filed is None or filed.last_result is not None
        is_changed = any(
            signer.changes_values(name, source.table.cells, terms) for name, source in sources.items()
        )
        findings = (*trial.review.findings, *([CORRECTED] if has_figures and is_changed else []))
        preview = _decide(trial, findings, sources, notes, standing, options, progress)
        notes += preview._doubts
        lists = {name: preview._decision.lists_for(name) for name in sources}
    for name in sources:
        signer.check_lists(name, terms, lists[name])
    if options.dry_run:
        return HandoverOutcome(preview)

    with padding_for(method, project.workspace.gate):
        signed = {
            name: sign_source(project, name, source, terms, signer, lists[name], progress)
            for name, source in sources.items()
        }
    if method and len(method.sources) > len(names_by_file[0]):
        _note_signed(project, method, sources, signed)
    if method and filed:
        file_handovers(method, [table.statement for table in signed.values() if table.statement])
    signer.remember()
    return HandoverOutcome(preview, [[signed[name] for name in names] for names in names_by_file], notes)


def _trial_of(
    project: Project, method: Method, sources: Collection[str], terms: HandoverTerms, options: HandoverOptions
) -> Trial:
    # A reader takes the list of results only from a custodian's statement for this method.
    key = str(required_signer().key)
    vouched = [name for name in sources if terms.method and key in method.sources[name].signed_by]
    optional = optional_results(method, vouched, as_names(options.leave_out))
    earlier = _signed_earlier(project, method, sources)
    return Trial(method, earlier, project.policy.pads_sources, options.person, optional)


def _decide(
    trial: Trial,
    findings: tuple[ReviewFinding, ...],
    sources: Mapping[str, InspectedSource],
    notes: Sequence[str],
    standing: Mapping[str, HandoverStatement],
    options: HandoverOptions,
    progress: Progress | None,
) -> HandoverPreview:
    """Settles what is published, and asks the custodian. If nobody can be asked, an open finding stops it."""
    accept = frozenset(filter(is_review_finding, options.accept))
    decision = Decision(trial.method, findings, trial.optional, accept, as_names(options.leave_out))
    # A dry run must still show the figures at which a handover would stop.
    if options.on_findings and not (options.dry_run and options.on_findings == "stop"):
        decision = answer_findings(decision, options.on_findings)
    has_choices = accept or options.leave_out or options.person or options.on_findings
    if standing.keys() == sources.keys() and not has_choices:
        decision = replace(decision, standing=standing)
    notes = [
        *notes,
        *trial.doubt_warnings(decision.left_out),
        *(f"There is no finding {fence(name)} to accept." for name in decision.unused_acceptances()),
    ]
    preview = make_preview(trial.method, sources, trial.review, decision, notes)
    if options.show_review and not (options.dry_run or options.on_findings) and needs_answer(decision):
        clear_bar(progress)
        options.show_review(preview)
        decision = ask_about(decision)
        preview = make_preview(trial.method, sources, trial.review, decision, notes)
    # A handover that is only sent again was decided when it was signed.
    if not (options.dry_run or decision.standing):
        answer_findings(decision, "stop")
    trial.check_published(preview._covered)
    return replace(preview, _doubts=tuple(trial.doubt_warnings(decision.left_out)))


def _check_size_and_owner(
    sources: Mapping[str, InspectedSource], own_sources: Collection[str] | None
) -> None:
    if any(source.cells.n_rows > MAX_ROWS for source in sources.values()):
        raise TableError(f"A handover holds at most {MAX_ROWS:,} rows.", todo="Hand over fewer rows.")
    if own_sources is not None and (foreign := sources.keys() - own_sources):
        raise MethodError(
            f"The source {fence(min(foreign))} has another custodian.",
            todo="Leave its file out, or choose your source with --name.",
        )


def _refuse_unread_columns(sources: Mapping[str, InspectedSource]) -> None:
    if sentence := unread_sentence({name: source.unread_columns for name, source in sources.items()}):
        raise MethodError(
            "The analyst would get more than the method reads, so nothing is signed.",
            why=sentence,
            todo=f"Hand over a copy without those columns, or add --accept {UNREAD_COLUMNS} (accept= in Python).",
        )


def _note_signed(
    project: Project, method: Method, sources: Mapping[str, InspectedSource], signed: Mapping[str, Handover]
) -> None:
    """Lets the handover of a further source try the method on these too."""
    for name, source in sources.items():
        table = AdoptedTable.of(signed[name].dataset.record, source.table.cells)
        note = table.with_file(source.file, source.table.reading)
        project.workspace.tables.adopted().note_signed(method.id, note)


def _signed_earlier(project: Project, method: Method, replaced: Container[str]) -> dict[str, Table]:
    """The method's other sources that this project has handed over, if their files are unchanged."""
    signed = project.workspace.tables.adopted().signed_for(method.id)
    return {
        name: typed_table(frame, source.columns)
        for name, source in method.sources.items()
        if name in signed
        and name not in replaced
        and (frame := signed[name].frame_in(signed[name].file)) is not None
    }


def _read_back(file: DataFile, table: ReadTable) -> None:
    """Reads the file as `adopt` will. It comes before the commitment, since logging that signs it too."""
    stored = StoredReading.model_validate_json(table.reading.model_dump_json())
    with sharing_work({}):
        frame, _ = stored.read(file)
    if from_frame(frame).digest != table.cells.digest:
        raise TableError(
            f"{file.name} gave another table when it was read again, so it is not signed.",
            todo="Hand over a copy that no program is writing to.",
        )
