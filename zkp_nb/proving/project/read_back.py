"""Continues the trail of a frame that was saved and is read back, or says why it is a new source.

A frame with the same values and types is the same dataset, and needs nothing from here. A CSV file loses the types of
dates, though, and may gain a column of row numbers. The earlier table is then rebuilt from the frame, and one step
proves the conversion. The default reader of pandas 2 also changes the last digit of some floats. That cannot be
undone, so such a frame continues the trail only while the earlier table is loaded.
"""

from __future__ import annotations

import re
import sys
import threading
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any, Final

import pyarrow as pa
import pyarrow.compute as pc

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import TableError
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.ledger.log import Ledger
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.project.chains import ancestor_steps
from zkp_nb.proving.project.committed_tables import Content
from zkp_nb.proving.project.outlines import Outline
from zkp_nb.proving.vault import Vault
from zkp_nb.table import Table, column_of, from_frame
from zkp_nb.util.reasons import Reason
from zkp_nb.util.text import printable

if TYPE_CHECKING:
    from zkp_nb.progress import Progress
    from zkp_nb.proving.project.derivations import Inputs, Reading
    from zkp_nb.proving.project.workspace import Workspace

_NOTE: Final = "new source "
_TIME_KINDS: Final = frozenset({"text", "date", "timestamp"})
_ISO_TIME: Final = re.compile(
    r"\d{4}-\d\d-\d\d(?:(?P<separator>[ T])\d\d:\d\d:\d\d(?:\.(?P<fraction>\d{6}|\d{3})(?P<zeros>000)?)?)?"
)


@dataclass(frozen=True)
class _Conversion:
    """How a column was saved and read: the kinds before and after, and the format of its strings, if it has any."""

    saved_kind: str
    read_kind: str
    time_format: str


@dataclass(frozen=True)
class _ReadBack:
    """The derivation of a frame that has the rows of a dataset, as a CSV file gives them back.

    Attributes:
        columns: the name that the dataset has for each column of the frame.
        numbering: the further columns of the frame, which must number its rows from 0.
    """

    dataset_id: str
    columns: Mapping[str, str]
    conversions: Mapping[str, _Conversion]
    numbering: Collection[str]

    def readings(self, inputs: Inputs) -> list[Reading]:
        """See `Derivation`."""
        # Imported on first use, like the front ends themselves.
        from zkp_nb.formats.plan.expressions import Column, call
        from zkp_nb.frontends.pandas import times
        from zkp_nb.frontends.pandas.cols import Col
        from zkp_nb.frontends.relations.rows import Rows
        from zkp_nb.frontends.symbolic import CONTEXT, Context, Source, literal
        from zkp_nb.proving.project.derivations import Reading

        name, saved = inputs.add_dataset(self.dataset_id)
        token = CONTEXT.set(Context())
        try:
            rows = Rows.scan(Source(name, saved.table.names, None, saved.table.n_rows))
            columns = [(label, rows.position()) for label in self.numbering]
            for label, committed in self.columns.items():
                col = Col(Column(name=committed), "time")
                conversion = self.conversions.get(label)
                if conversion and conversion.saved_kind == "float64":
                    # A copied column must be equal, but a calculated one has a tolerance.
                    col = Col(call("*", col.expr, literal(1)))
                elif conversion and conversion.read_kind == "text":
                    col = times.strftime(col, conversion.time_format)
                elif conversion and conversion.saved_kind == "text":
                    col = times.to_datetime(replace(col, kind="string"), format=conversion.time_format)
                columns.append((label, col.expr))
            return [Reading(rows.result(columns), computed=False)]
        finally:
            CONTEXT.reset(token)


def continue_trail(
    workspace: Workspace, frame: object, content: Content, name: str | None, progress: Progress | None
) -> bool:
    """Proves a new frame from the result of an earlier step, if they differ only by what a CSV file changes."""
    from zkp_nb.proving.project.step import Step  # A step calls this function.

    if (outline := content.outline) is None or workspace.gate.policy.outputs_only:
        return False
    for earlier in _possible_originals(frame, outline, workspace.tables.vault):
        restored = _restore_table(frame, outline, earlier)
        if restored is None or not is_result_of_a_step(workspace, earlier.dataset_id):
            continue
        table, conversions = restored
        saved: DatasetRecord | None
        if earlier.dataset_id in workspace.tables:
            saved = workspace.tables[earlier.dataset_id].record
        elif (saved := workspace.tables.load(table, earlier.dataset_id)) is None:
            continue
        names = workspace.committed_names(saved.id, table.names)
        derivation = _ReadBack(saved.id, names, conversions, outline.added_index(earlier))
        written = Written(known=True, closed=True, header=True)
        with workspace.tables.step_scope():
            step = Step(workspace, frame, name, saved, (), (), written, progress)
            if not step.why_inexact(derivation):
                step.prove_derivation(derivation, (), "")
                return True
    return False


def _possible_originals(frame: object, outline: Outline, vault: Vault) -> list[Outline]:
    """Returns the tables that a frame may be a saved copy of, however old they are."""
    times = [name for name, kind in outline.kinds.items() if kind in _TIME_KINDS]
    if not outline.is_common(vault, outline.data_names.difference(times)):
        return outline.lookalikes(vault)
    # Only its dates may tell it from later tables, and those had another type.
    forms = (Outline.of(form) for name in times for form, _ in _forms_of_dates(frame, name))
    return outline.lookalikes(vault, forms)


def is_result_of_a_step(workspace: Workspace, dataset_id: str) -> bool:
    """Whether the log has a step that made a dataset."""
    return bool(workspace.ledger.find(dataset_id, ("outputs",)))


def explain_new_source(workspace: Workspace, content: Content, name: str, *, is_source: bool) -> None:
    """Tells the user why a frame does not continue the trail of the earlier result that it resembles, if any.

    Args:
        is_source: its code shows that no frame of this session led to it. Otherwise a loaded table may be its parent.
    """
    if (outline := content.outline) is None:
        return
    lookalikes = outline.lookalikes(workspace.tables.vault)
    # An earlier failed copy may resemble it more than the original does.
    lookalikes = [other for other in lookalikes if not why_new_source(workspace, other.dataset_id)]
    closest = [
        other for other in lookalikes if outline.similarity(other) == outline.similarity(lookalikes[0])
    ]
    results = _results_among(workspace, closest)
    if not results or (not is_source and any(other.dataset_id in workspace.tables for other in lookalikes)):
        return
    earlier = results[0]
    # With other values under the same names, it is as likely to be a new version of an earlier source.
    if not outline.count_equal_columns(earlier) and (
        results != closest or _comes_from_columns(workspace, earlier.dataset_id, outline.data_names)
    ):
        return
    record = workspace.ledger.dataset(earlier.dataset_id)
    tell_of_new_source(workspace, content.digest, name, record, outline.difference(earlier))


def _results_among(workspace: Workspace, tables: Sequence[Outline]) -> list[Outline]:
    """Returns the tables that a logged step has made. A server is asked once."""
    if len(tables) < 2 or isinstance(workspace.ledger, Ledger):
        return [table for table in tables if is_result_of_a_step(workspace, table.dataset_id)]
    # An answer that is cut short lacks only distant steps.
    lineage = workspace.ledger.lineage([table.dataset_id for table in tables], with_descendants=False)
    made = {output for logged in lineage.entries for output in logged.entry.named().get("outputs", ())}
    return [table for table in tables if table.dataset_id in made]


def _comes_from_columns(workspace: Workspace, dataset_id: str, names: set[str]) -> bool:
    """Whether a source of a result has exactly these columns. One that someone else has committed has no outline."""
    steps = ancestor_steps(workspace.ledger, dataset_id)
    inputs = {table for step in steps if step.statement for table in step.statement.inputs}
    sources = inputs.difference(*(step.outputs for step in steps))
    records = map(workspace.ledger.dataset, sources)
    return any({column.name for column in record.data_columns} == names for record in records)


def explain_new_name(workspace: Workspace, content: Content, name: str) -> None:
    """Tells the user that an earlier result becomes a new source, because they commit it under another name."""
    reason = Reason("Its values are equal, but it got another name.", "Commit it without a name.")
    tell_of_new_source(workspace, content.digest, name, content.known[0].record, reason)


def why_new_source(workspace: Workspace, dataset_id: str) -> str:
    """Why a source does not continue the trail of an earlier result that it resembles; "" if it resembles none."""
    vault = workspace.tables.vault
    digest = vault._digest_of(dataset_id)
    note = vault.note(_NOTE + digest.hex()) if digest else None
    return note if note and not is_result_of_a_step(workspace, dataset_id) else ""


def tell_of_new_source(
    workspace: Workspace, digest: bytes, name: str, earlier: DatasetRecord, difference: Reason
) -> None:
    """Tells the user why the values with a digest do not continue a table's trail, and notes that."""
    message = f"{fence(name)} is a new source, and does not continue the trail of {fence(earlier.name)}. {difference}"
    workspace.tables.vault.put_note(_NOTE + digest.hex(), earlier.id, message)
    # What tracking's thread prints would appear under an unrelated cell. Its status has the note.
    if threading.current_thread() is threading.main_thread():
        print(printable(f"Note: {message}"), file=sys.stderr)


def _restore_table(
    frame: object, outline: Outline, earlier: Outline
) -> tuple[Table, dict[str, _Conversion]] | None:
    """The earlier table and the conversions since, if the frame may be its copy. Floats stay as they are."""
    index = outline.added_index(earlier)
    if outline.n_rows != earlier.n_rows or outline.digests.keys() - index != earlier.digests.keys():
        return None
    restored_columns, conversions = {}, {}
    for name in outline.changed_columns(earlier):
        if name in index:
            continue
        saved_kind, read_kind = earlier.kinds[name], outline.kinds[name]
        if outline.may_have_lost_digits(earlier, name):
            conversions[name] = _Conversion(saved_kind, read_kind, "")
            continue
        if saved_kind == read_kind or not {saved_kind, read_kind} <= _TIME_KINDS:
            return None
        for form, time_format in _forms_of_dates(frame, name):
            if Outline.of(form).digests[name] == earlier.digests[name]:
                restored_columns[name] = form.column(name)
                conversions[name] = _Conversion(saved_kind, read_kind, time_format)
                break
        else:
            return None
    table = from_frame(frame)
    columns = tuple(restored_columns.get(name) or table.column(name) for name in earlier.digests)
    return Table(table.n_rows, columns), conversions


def _forms_of_dates(frame: object, name: str) -> Iterator[tuple[Table, str]]:
    """Yields a column as timestamps, dates and strings, each with the format of the strings that it is or came from."""
    with suppress(pa.ArrowException, TableError, KeyError, TypeError, OverflowError):
        values = pa.table({name: column_of(frame, name)})[name].combine_chunks()
        # Arrow parses nine digits of a fraction only as nanoseconds.
        parsed = values.cast(pa.timestamp("ns")) if _format_of(values).endswith("000") else values
        timestamps = parsed.cast(pa.timestamp("us"))
        days = timestamps.cast(pa.date32())
        forms: list[pa.Array[Any]] = [timestamps]
        if days.cast(timestamps.type).equals(timestamps):
            forms += [days, days.cast(pa.string())]
        for form in forms:
            yield from_frame(pa.table({name: form})), _format_of(values) or _format_of(form)
        texts = timestamps.cast(pa.timestamp("s")).cast(pa.string())
        for form in (texts, pc.replace_substring(texts, " ", "T")):
            yield from_frame(pa.table({name: form})), _format_of(form)


def _format_of(values: pa.Array[Any]) -> str:
    """The format of a column of ISO 8601 strings; "" for any other column."""
    present = values.drop_null()
    first = present[0].as_py() if len(present) else None
    match = _ISO_TIME.fullmatch(first) if isinstance(first, str) else None
    if match is None:
        return ""
    time_format = "%Y-%m-%d"
    if match["separator"]:
        time_format += f"{match['separator']}%H:%M:%S"
    if match["fraction"]:
        time_format += f".%{len(match['fraction'])}f{match['zeros'] or ''}"
    return time_format
