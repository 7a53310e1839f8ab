"""The tables that a method is run on. With them, proving needs no code."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import quoted
from zkp_nb.errors import MethodError, TableError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.left_out import left_out_by, narrowed, unread_sources
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Literal, walk
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.adopted import AdoptedTable, differing_columns
from zkp_nb.proving.project.outputs import Input, OutputStep
from zkp_nb.proving.project.source_files import SIGN_FOR_METHOD, check_own_reading
from zkp_nb.proving.project.source_fit import check_schema
from zkp_nb.proving.project.workspace import Workspace
from zkp_nb.stories.methods.running.reads import rehearse_reading
from zkp_nb.table import ColumnType, DataFile, Table, from_frame
from zkp_nb.table.recorded.columns import committable_part, refuse_nan, typed_table
from zkp_nb.verification.handovers import matching_handovers, newest_first


def adopted_frames(workspace: Workspace, method: Method) -> dict[str, tuple[Path, object]]:
    """The file and the frame of each source, read again from where it was adopted.

    Raises:
        MethodError: one is not adopted, has changed, or was not read as the method says.
    """
    frames = {}
    for name in method.sources:
        adopted = _adopted_as(workspace, method, name)
        if adopted is None or not adopted.file:
            raise MethodError(
                f"This project has adopted no file as the source {fence(name)}.",
                todo="Run `zkp adopt FILE` first, or give the script.",
            )
        if (frame := adopted.frame_in(adopted.file)) is None:
            raise MethodError(
                f"{adopted.file} is missing, or no longer holds the adopted table {fence(name)}.",
                todo="Run `zkp adopt FILE` on the file that the custodian sent.",
            )
        if not (adopted.record.reading and method.sources[name].reading):
            check_own_reading(frame, DataFile(adopted.file), method, name)
        frames[name] = Path(adopted.file), frame
    return frames


def handed_over_part(project: Project, method: Method) -> Method:
    """The method without the results that the handovers of its adopted sources leave out."""
    candidates = {}
    for name, source in method.sources.items() if method.notebook else ():
        adopted = _adopted_as(project.workspace, method, name)
        statements = project.endorser.handovers_of(adopted.record.id) if adopted else ()
        if own := newest_first(statements, source.signed_by):
            candidates[name] = own
    return narrowed(method, left_out_by(method, matching_handovers(method, candidates)))


def save_unread_sources(project: Project, method: Method, folder: Path) -> list[Path]:
    """Saves a receipt with the handover of each source whose results are all left out."""
    paths = []
    for source, file_name in unread_sources(method).items():
        if adopted := _adopted_as(project.workspace, method, source):
            folder.mkdir(parents=True, exist_ok=True)
            paths.append(project.workspace.recorder.dataset(adopted.record).receipt.save(folder / file_name))
    return paths


class MethodSources:
    """A `Computation` that has no plan of its own, so that `OutputStep` proves the method's.

    Args:
        frames: as they were read, by name. `OutputStep` finds the method's sources among them.
        files: where a script read them. Only the columns that the method reads must then be the adopted ones.

    Attributes:
        tables: those that can be committed.
    """

    def __init__(
        self, method: Method, frames: Mapping[str, object], files: Mapping[str, Path] | None = None
    ) -> None:
        self._method, self._frames, self.files = method, {**frames}, files or {}
        self._unchecked = self.files.keys() & method.sources.keys()
        self.written = Written.of(_literals(method))
        self.tables: dict[str, Table] = {}
        for name, frame in frames.items():
            with suppress(TableError):
                self.tables[name] = from_frame(frame)

    def inputs(self, workspace: Workspace) -> list[Input]:
        """See `Computation`. Raises `TableError` if a frame that is named like a source cannot be committed."""
        names = [name for name in self._frames if name in self.tables or name in self._method.sources]
        return [self._input(workspace, name) for name in names]

    def _input(self, workspace: Workspace, name: str) -> Input:
        adopted = _adopted_as(workspace, self._method, name) if name in self._method.sources else None
        if name in self._unchecked:
            self._frames[name] = self._frame_to_prove(name, adopted)
            self.tables[name] = typed_table(self._frames[name], self._method.sources[name].columns)
            self._unchecked.remove(name)
        content = workspace.tables.read(self._frames[name], converted=self.tables.get(name))
        # Two sources may have the same values.
        if own := [known for known in content.known if adopted and known.record == adopted.record]:
            types = {column.name: ColumnType.from_json(column.type) for column in own[0].record.data_columns}
            content = replace(content, table=content.table.aligned(types), known=own)
        return Input(name, workspace.hide_private_names(content, [], Written(header=True)))

    def _frame_to_prove(self, name: str, adopted: AdoptedTable | None) -> object:
        """The signed frame in place of the script's, if its file is at hand."""
        needed = self._method.sources[name].columns
        frame = committable_part(self._frames[name], needed)
        refuse_nan(frame, needed, self.files[name].name)
        check_schema(self._method, name, frame, self.files[name].name)
        for file in filter(None, (str(self.files[name]), adopted.file if adopted else "")):
            if adopted and (signed := adopted.frame_in(file)) is not None:
                if columns := differing_columns(from_frame(signed), frame, needed):
                    raise MethodError(
                        f"The code read another table as {fence(name)}.",
                        why=f"Column {quoted(columns[0])} has other values than the adopted table.",
                        todo="Run the agreed code on the adopted file."
                        if adopted.record.reading or file != str(self.files[name])
                        else SIGN_FOR_METHOD,
                    )
                return signed
        source = self._method.sources[name]
        if adopted is None and source.reading and source.reading.changing_options:
            rehearse_reading(
                source, self.files[name], frame
            )  # Its record will say that it was read in this way.
        return frame

    def templates(self, step: OutputStep) -> Iterator[Template]:
        """See `Computation`."""
        yield from ()


def _adopted_as(workspace: Workspace, method: Method, name: str) -> AdoptedTable | None:
    """The newest table of that name. An older one that suits the method may be of an earlier period."""
    source, adopted = method.sources[name], next(iter(workspace.tables.adopted().named(name)), None)
    if adopted and not source.accepts_reading(adopted.record.reading):
        raise MethodError(
            f"The adopted table {fence(name)} was not read as the method says.",
            why=f"{source.reading.sentence()}."
            if source.reading
            else "It was read with another method's options.",
            todo=SIGN_FOR_METHOD,
        )
    return adopted


def _literals(method: Method) -> Iterator[str]:
    for plan in (plan for template in method.outputs.values() for plan in template.plans):
        exprs = (expr for operator in op.operators_of(plan) for expr in op.expressions_of(operator))
        yield from (part.value for expr in exprs for part in walk(expr) if isinstance(part, Literal))
