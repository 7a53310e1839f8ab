"""A custodian signs the tables in a file, and an analyst adopts them."""

from __future__ import annotations

import os
from collections.abc import Callable, Container, Iterable, Mapping, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING, TypeAlias

from zkp_nb.errors import ReceiptError, TableError
from zkp_nb.formats.endorsements import Signature
from zkp_nb.formats.handovers import HandoverStatement
from zkp_nb.formats.methods.document import AnyMethod, Method, type_family
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.ledger.keys import required_signer
from zkp_nb.parties.custody.corrections import StatementSigner
from zkp_nb.parties.custody.inspection import InspectedSource, Inspection
from zkp_nb.progress import Progress
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.project.adopted import AdoptedTable
from zkp_nb.proving.project.handover_terms import HandoverTerms, terms_for
from zkp_nb.proving.project.openings import SHARED_SETUP
from zkp_nb.proving.project.output_rules import padding_for
from zkp_nb.proving.project.signed_files import SignedTable, place_for, signed_tables
from zkp_nb.proving.project.source_files import ReadTable
from zkp_nb.receipt import Dataset
from zkp_nb.srs import MAX_ROWS
from zkp_nb.table import DataFile, Table, from_frame
from zkp_nb.table.files import data_file
from zkp_nb.table.recorded.columns import typed_table
from zkp_nb.table.recorded.stored import StoredReading, read_as_signed
from zkp_nb.util.files import save
from zkp_nb.verification.agreed_setup import require_setup
from zkp_nb.verification.openings import Opening
from zkp_nb.verification.slips import check_signer

if TYPE_CHECKING:
    from zkp_nb.proving.project.project import Project

SourceCheck: TypeAlias = Callable[[Method, Mapping[str, Table], Mapping[str, Table], bool], list[str]]
"""Gets the sources, those signed earlier, and whether they will be padded. It refuses them, or returns notes."""


@dataclass(frozen=True)
class Handover:
    """A signed table.

    Attributes:
        receipt: the file with its record and the signature. It can be public.
        opening: the file that ties the data to the record. It is as confidential as the data.
        notes: sentences on what was left out or assumed, and on the trusted setup.
        others: the further sources of the method in the same file, such as other sheets.
        statement: what was signed.
    """

    dataset: Dataset
    receipt: Path
    opening: Path
    notes: tuple[str, ...]
    others: tuple[Handover, ...] = ()
    statement: HandoverStatement | None = None


class HandoverDraft:
    """Files that have passed every check. Nothing is committed or signed until `sign` is called.

    Args:
        files: each with the name of its source, if that is given.
        accept: the findings that do not stop it.

    Attributes:
        notes: those of the check. Each source has its own too.
    """

    def __init__(
        self,
        project: Project,
        files: Sequence[tuple[DataFile, str | None]],
        method: Method | None,
        terms: HandoverTerms,
        signer: StatementSigner,
        check: SourceCheck | None,
        accept: str | Iterable[str] = (),
    ) -> None:
        self._project = project
        self._method = method
        self._terms = terms
        self._signer = signer
        if method and method.setup:
            require_setup(method, project._prover.verification_key())
        inspection = Inspection(method, accept)
        self._names_by_file = [inspection.add(file, name) for file, name in files]
        self.sources = inspection.sources
        if any(source.cells.n_rows > MAX_ROWS for source in self.sources.values()):
            raise TableError(f"A handover holds at most {MAX_ROWS:,} rows.", todo="Hand over fewer rows.")

        def check_tables(tables: Mapping[str, Table]) -> list[str]:
            if not (check and method):
                return []
            return check(
                method, tables, _signed_earlier(project, method, tables), project.policy.pads_sources
            )

        with padding_for(method, project.workspace.gate):
            self.notes = inspection.conclude(check_tables)
        for name, source in self.sources.items():
            signer.check(name, source.table.cells, terms)
            _read_back(source.file, source.table)

    def sign(self, progress: Progress | None) -> list[list[Handover]]:
        """Commits and signs the tables of each file. The caller then has the signer remember the statements."""
        project = self._project
        with padding_for(self._method, project.workspace.gate):
            signed = {
                name: _sign(project, name, source, self._terms, self._signer, progress)
                for name, source in self.sources.items()
            }
        if self._method and len(self._method.sources) > len(self._names_by_file[0]):
            for name, source in self.sources.items():
                table = AdoptedTable.of(signed[name].dataset.record, source.table.cells)
                note = table.with_file(source.file, source.table.reading)
                project.workspace.tables.adopted().note_signed(self._method.id, note)
        return [[signed[name] for name in names] for names in self._names_by_file]

    def sign_single_file(self, progress: Progress | None) -> Handover:
        """Completes a handover of one file, without an agreement."""
        ((first, *others),) = self.sign(progress)
        self._signer.remember()
        notes = [*first.notes, *self.notes]
        if first.dataset.receipt.origin == "dev":
            notes.append(f"It is under your development setup, which other users do not have. {SHARED_SETUP}")
        return replace(first, notes=tuple(notes), others=tuple(others))


def hand_over(
    project: Project,
    path: str | os.PathLike[str],
    name: str | None,
    method: AnyMethod | None,
    progress: Progress | None,
    check: SourceCheck | None = None,
    *,
    organisation: str = "",
    period: str = "",
    any_method: bool = False,
    correction: str | None = None,
    accept: str | Iterable[str] = (),
) -> Handover:
    """See `zkp_nb.handover`."""
    agreed = None if method is None else Method.read(method)
    signer = StatementSigner(project.endorser, agreed, correction)
    terms = terms_for(agreed, organisation, period, any_method)
    draft = HandoverDraft(project, [(data_file(path), name)], agreed, terms, signer, check, accept)
    return draft.sign_single_file(progress)


def read_handover(
    path: str | os.PathLike[str], custodian: str | None = None
) -> tuple[object, ReceiptFile, Opening]:
    """The first signed table of a file or its chosen sheet, its receipt and its opening. The caller verifies them.

    Raises:
        ReceiptError: a file is missing or damaged, or the receipt lacks the custodian's signature.
    """
    file = data_file(path)
    return _read_signed(file, signed_tables(file)[0], custodian)


def adopt_file(
    project: Project, path: str | os.PathLike[str], custodian: str | None = None
) -> list[tuple[Dataset, ReceiptFile]]:
    """Adopts the signed tables of a file. One that fails gets a warning, unless all do: it may be an outdated one."""
    file, tables = data_file(path), project.workspace.tables
    adopted, failures = [], []
    for signed in signed_tables(file):
        try:
            adopted.append((project.adopt(*_read_signed(file, signed, custodian)), signed.receipt))
        except (ReceiptError, TableError) as error:
            failures.append((signed.record, error))
        else:
            tables.adopted().note_file(signed.record, file, signed.reading)
    if not adopted:
        raise failures[0][1]
    for record, failure in failures:
        tables.warn(record, f"It is not adopted. {failure}")
    return adopted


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


def _read_signed(
    file: DataFile, signed: SignedTable, custodian: str | None
) -> tuple[object, ReceiptFile, Opening]:
    check_signer(signed.record, signed.receipt.signatures_on(signed.record.id), custodian)
    return read_as_signed(file, signed.record, signed.reading), signed.receipt, signed.opening


def _read_back(file: DataFile, table: ReadTable) -> None:
    """Reads the file as `adopt` will. It comes before the commitment, since logging that signs it too."""
    stored = StoredReading.model_validate_json(table.reading.model_dump_json())
    if from_frame(stored.read(file)[0]).digest != table.cells.digest:
        raise TableError(
            f"{file.name} gave another table when it was read again, so it is not signed.",
            todo="Hand over a copy that no program is writing to.",
        )


def _sign(
    project: Project,
    name: str,
    source: InspectedSource,
    terms: HandoverTerms,
    signer: StatementSigner,
    progress: Progress | None,
) -> Handover:
    table = source.table
    receipt_path = place_for(source.file, name, table.reading)
    dataset = _commit(project, name, table, progress)
    opening = project.opening(dataset, progress).model_copy(
        update={"reading": table.reading.model_dump_json(exclude_defaults=True)}
    )
    receipt = dataset.receipt.file
    # The table may have been committed before the key existed.
    signature = Signature.of(
        required_signer(), receipt.ledger_id, receipt.inclusion.index, receipt.entry.leaf()
    )
    statement = signer.sign(name, table.cells, terms, dataset.record, source.accepted)
    # Earlier statements on the same table may be meant for other analysts.
    sent = receipt._without_handovers().endorsed([signature]).with_handovers([statement])
    opening_path = Opening.read(opening.to_bytes()).save(receipt_path.with_suffix(".opening"))
    save(receipt_path, "", sent.to_bytes(), "The receipt")
    if signature not in receipt.signatures:
        project.endorser.keep(sent.signatures_on(dataset.id))
    return Handover(dataset, receipt_path, opening_path, tuple(table.notes), statement=statement)


def _commit(project: Project, name: str, table: ReadTable, progress: Progress | None) -> Dataset:
    workspace, label = project.workspace, table.reading.library.label if table.reading.library else ""
    content = workspace.tables.read(table.frame, converted=table.cells)
    # An earlier commitment of the same values may have given an empty column another type.
    kinds = {column.name: type_family(column.type.kind) for column in content.table.columns}
    retyped = {it: table.cells.column(it).type for it, _ in table.reading.families.items() - kinds.items()}
    known = [dataset for dataset in content.known if dataset.record.reading == label]
    content = replace(
        content, table=content.table.aligned(retyped), known=known, reading=label, lookalike=None
    )
    content = workspace.hide_private_names(content, [], Written(header=True))
    with workspace.gate.releasing() if project.policy.outputs_only else nullcontext():
        committed = workspace.tables.commit(
            workspace.tables.apply_padding_policy(content), name, None, progress
        )
    return project._attach_prover(workspace.recorder.dataset(*committed))
