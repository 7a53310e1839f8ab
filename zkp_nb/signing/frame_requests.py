"""Writes an author's request for a signature on some frames. It is that of a story, with the values as its files."""

from __future__ import annotations

import warnings
from collections.abc import Collection, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

import pyarrow as pa
import pyarrow.parquet as pq

from zkp_nb import srs
from zkp_nb.circuits.naming import fence
from zkp_nb.errors import MethodError, TableError, ZkpError
from zkp_nb.formats.bundles import bundle_path
from zkp_nb.formats.datasets import MAX_NAME
from zkp_nb.formats.documents import is_printable
from zkp_nb.formats.methods.document import file_stem
from zkp_nb.formats.methods.reading import SourceReading
from zkp_nb.progress import Progress
from zkp_nb.proving.disclosure.policy import Policy
from zkp_nb.proving.project import project_folder
from zkp_nb.proving.project.kept_datasets import KeptDataset, find_datasets
from zkp_nb.proving.project.source_files import ReadTable
from zkp_nb.proving.vault.step_notes import StepNote
from zkp_nb.signing.author import unasked_author
from zkp_nb.signing.messages import MAX_TABLES
from zkp_nb.signing.plain_records import record_fault
from zkp_nb.signing.requesting import RequestTerms, SignatureRequest, TableToSign, send_request
from zkp_nb.signing.setups import (
    SetupChoice,
    UsableSetup,
    check_choice,
    default_setups,
    new_setup,
    signers_setups,
)
from zkp_nb.table import Table, from_frame
from zkp_nb.table.exports import is_of
from zkp_nb.table.files import data_file
from zkp_nb.table.frames import at_hand, is_pandas
from zkp_nb.table.index import name_text
from zkp_nb.table.recorded.stored import StoredReading
from zkp_nb.util.scratch import confidential_folder
from zkp_nb.verification.auditing.versions import split_version


class FrameToSign(NamedTuple):
    """A frame of a request.

    Attributes:
        name: the public name that the user gave it, if any.
        variable: that holds it, if any.
        note: how the notebook got it, if it is a source. The signer is told whether it is a file or a query.
    """

    frame: object
    name: str | None
    variable: str | None
    note: StepNote | None


class _Values(NamedTuple):
    """A frame in memory, with the datasets that the project has of it."""

    rows: Any
    table: Table
    datasets: list[KeptDataset]
    note: StepNote | None


def write_frame_request(
    frames: Sequence[FrameToSign],
    *,
    to: str | Sequence[str],
    by: str | None,
    organisation: str,
    period: str,
    setup: SetupChoice | None,
    out: Path | None,
    project: Path | None,
    progress: Progress | None,
) -> SignatureRequest:
    """Writes one request for some frames. The options are those of `request_signature`."""
    check_choice(setup)
    if len(frames) > MAX_TABLES:
        raise TableError(f"A request holds at most {MAX_TABLES} frames.", todo="Write several.")
    folder = project_folder(project)
    by_name = dict(_named_values(frame, folder) for frame in frames)
    title = next(iter(by_name))
    stem = file_stem(title) if len(by_name) == 1 else "sources"
    target = bundle_path(out or Path(f"{stem}.request"), "request")
    author = (by or "").strip() or unasked_author()
    terms = RequestTerms.read(target, to, author, organisation, period)
    replaces_another = target.exists()
    largest = max(values.table.n_rows for values in by_name.values())
    with confidential_folder() as scratch:
        shared = _shared_setup(by_name.values(), largest, folder, setup)
        if shared is None and setup == "public":
            shared = new_setup("public", largest, scratch, progress)
        tables = {}
        for number, (name, values) in enumerate(by_name.items()):
            own_folder = scratch / str(number)  # Two names may give one file name.
            own_folder.mkdir()
            file, read = _write_values(values.rows, values.table, name, own_folder)
            kept = _dataset_under(shared, values) if shared else None
            tables[name] = TableToSign(file, read, origin=None, kept=kept, note=values.note)
        send_request(terms, title, tables, folder, shared, largest, largest, progress)
    return SignatureRequest(
        target,
        tuple(tables),
        (),
        bool(terms.recipients),
        _is_of_frame=True,
        _replaces_another=replaces_another,
    )


def _named_values(frame: FrameToSign, project: Path) -> tuple[str, _Values]:
    rows = at_hand(frame.frame)
    table = from_frame(rows)
    if not table.n_rows:
        subject = fence(frame.name) if frame.name else "The frame"
        raise TableError(f"{subject} has no rows, so there is nothing to sign.")
    srs.table_depth(table.n_rows)  # It refuses a table that no setup holds.
    datasets = find_datasets(project, table.digest)
    return _public_name(frame, datasets), _Values(rows, table, datasets, frame.note)


def _public_name(frame: FrameToSign, datasets: Sequence[KeptDataset]) -> str:
    """The name that is given, or else that of the frame's dataset or of its variable."""
    committed = split_version(datasets[-1].record.name)[0] if datasets else frame.variable or "data"
    name = committed if frame.name is None else frame.name
    if not (0 < len(name) <= MAX_NAME and is_printable(name)):
        raise MethodError(f"The name of a table has 1 to {MAX_NAME} characters, all printable.")
    return name


def _shared_setup(
    frames: Collection[_Values], rows: int, project: Path, choice: SetupChoice | None
) -> UsableSetup | None:
    """The setup under which a signer can take the author's own commitments, so that a dataset keeps its id."""
    public = default_setups("public", project, rows) if choice != "draft" else []
    signers = signers_setups(project, rows) if choice != "public" else []
    for setup in (*public, *signers):
        if any(_dataset_under(setup, values) for values in frames):
            return setup
    if choice == "public":
        return next(iter(public), None)
    in_use = srs.chosen()
    return next((setup for setup in public if setup.srs_id == in_use), None)


def _dataset_under(setup: UsableSetup, values: _Values) -> KeptDataset | None:
    """The newest dataset of a frame that a signer can take under a setup."""
    is_padded = Policy.from_environment().pads_sources
    for dataset in reversed(values.datasets):
        with suppress(ZkpError):
            if not record_fault(dataset.record, values.table, setup.srs_id, is_padded=is_padded):
                return dataset
    return None


def _write_values(frame: Any, table: Table, name: str, folder: Path) -> tuple[Path, ReadTable]:
    """Writes the frame, and checks that its reader gives the same values back."""
    mixed = [column.name for column in table.columns if column.type.kind == "mixed"]
    file = folder / f"{file_stem(name)}{'.json' if mixed else '.parquet'}"  # Parquet has no mixed columns.
    reading = StoredReading(suffix=file.suffix, library=_reading_of(file, frame, table))
    # The errors of the libraries quote cells.
    with suppress(Exception), warnings.catch_warnings(action="ignore"):
        if mixed:
            frame.to_json(file, orient="records", double_precision=15)
        elif is_pandas(frame):
            frame.rename(columns=name_text).to_parquet(file)
        else:
            pq.write_table(frame.to_arrow() if is_of(frame, "polars", "DataFrame") else pa.table(frame), file)
        read = ReadTable(reading, *reading.read(data_file(file)))
        if read.cells.digest == table.digest:
            return file, read
    raise TableError(
        f"{fence(name)} cannot be saved for a signer without a change of its values.",
        why=f"Its column {mixed[0]!r} mixes kinds of values." if mixed else "",
        todo="Read such columns as strings, as with dtype=str, and convert them in a later step.",
    )


def _reading_of(file: Path, frame: Any, table: Table) -> SourceReading:
    """Returns the reader that keeps the types of the frame."""
    if file.suffix == ".json":
        as_written = {"dtype": "False", "convert_dates": "False", "precise_float": "True"}
        return SourceReading(file=file.name, reader="pandas.read_json", options=as_written)
    if is_of(frame, "polars", "DataFrame"):
        return SourceReading(file=file.name, reader="polars.read_parquet", options={})
    # With NumPy's types, pandas would turn other columns of objects, such as integers with None, into floats.
    texts = {column.name for column in table.columns if column.type.kind == "text"}
    has_own_types = is_pandas(frame) and all(
        name_text(name) in texts or not (dtype == "object" or is_of(dtype, "pandas", "ArrowDtype"))
        for name, dtype in frame.dtypes.items()
    )
    options = {} if has_own_types else {"dtype_backend": "'pyarrow'"}
    return SourceReading(file=file.name, reader="pandas.read_parquet", options=options)
