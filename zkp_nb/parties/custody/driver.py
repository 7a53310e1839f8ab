"""The course of every handover: inspect the files, try the method, review its figures, sign, and file."""

from __future__ import annotations

from collections.abc import Collection, Container, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import MethodError, TableError
from zkp_nb.formats.methods.document import Method
from zkp_nb.parties.custody.corrections import StatementSigner
from zkp_nb.parties.custody.handover import Handover, sign_source
from zkp_nb.parties.custody.inspection import InspectedSource, Inspection
from zkp_nb.parties.custody.preflight import check_sources
from zkp_nb.parties.custody.preview import CountedResult, HandoverPreview, make_preview
from zkp_nb.parties.register import file_handovers
from zkp_nb.progress import Progress
from zkp_nb.proving.project.adopted import AdoptedTable
from zkp_nb.proving.project.handover_terms import terms_for
from zkp_nb.proving.project.openings import SHARED_SETUP
from zkp_nb.proving.project.output_rules import padding_for
from zkp_nb.proving.project.source_files import ReadTable
from zkp_nb.srs import MAX_ROWS
from zkp_nb.table import DataFile, Table, from_frame
from zkp_nb.table.recorded.columns import typed_table
from zkp_nb.table.recorded.stored import StoredReading
from zkp_nb.verification.agreed_setup import require_setup

if TYPE_CHECKING:
    from zkp_nb.proving.project.project import Project
    from zkp_nb.verification.register.rules import AgreementState


@dataclass(frozen=True)
class HandoverOptions:
    """The custodian's choices, as in `make_handover` and `handover`."""

    organisation: str = ""
    period: str = ""
    any_method: bool = False
    correction: str | None = None
    accept: str | Iterable[str] = ()
    dry_run: bool = False


class HandoverOutcome(NamedTuple):
    """The preview, if there is a method, and the signed tables of each file, unless it was a dry run."""

    preview: HandoverPreview | None
    signed: Sequence[Sequence[Handover]] = ()
    check_notes: Sequence[str] = ()

    def of_single_file(self) -> Handover:
        """The tables of a file that is sent without an agreement."""
        ((first, *others),) = self.signed
        notes = [*first.notes, *self.check_notes]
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
    is_encrypted: bool = False,
) -> HandoverOutcome:
    """Checks and signs the tables in some files. Nothing is committed until every check has passed.

    Args:
        files: each with the name of its source, if that is given.
        own_sources: the only sources that the files may hold.
        filed: what the agreement's ledger holds, if it names one.
        is_encrypted: the file for the analyst will be.
    """
    signer = StatementSigner(
        project.endorser,
        method,
        options.correction,
        filed.latest if filed else None,
        is_encrypted=is_encrypted,
    )
    terms = terms_for(method, options.organisation, options.period, options.any_method)
    if method and method.setup:
        require_setup(method, project._prover.verification_key())
    inspection = Inspection(method, options.accept)
    names_by_file = [inspection.add(file, name) for file, name in files]
    sources = inspection.sources
    _check_size_and_owner(sources, own_sources)

    preview = None
    notes: list[str] = []
    if method:
        results: dict[str, CountedResult] = {}
        earlier = _signed_earlier(project, method, sources)
        with padding_for(method, project.workspace.gate):
            pads = project.policy.pads_sources
            notes = inspection.conclude(
                partial(check_sources, method, earlier=earlier, pads=pads, results=results)
            )
        preview = make_preview(method, sources, results, notes, is_correction=bool(options.correction))
    for name, source in sources.items():
        signer.check(name, source.table.cells, terms)
        _read_back(source.file, source.table)
    if options.dry_run:
        return HandoverOutcome(preview)

    with padding_for(method, project.workspace.gate):
        signed = {
            name: sign_source(project, name, source, terms, signer, progress)
            for name, source in sources.items()
        }
    if method and len(method.sources) > len(names_by_file[0]):
        _note_signed(project, method, sources, signed)
    if method and filed:
        file_handovers(method, [table.statement for table in signed.values() if table.statement])
    signer.remember()
    return HandoverOutcome(preview, [[signed[name] for name in names] for names in names_by_file], notes)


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
    if from_frame(stored.read(file)[0]).digest != table.cells.digest:
        raise TableError(
            f"{file.name} gave another table when it was read again, so it is not signed.",
            todo="Hand over a copy that no program is writing to.",
        )
