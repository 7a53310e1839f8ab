"""Writes an author's request for a signature on a frame. It is the request of a story, with the values as its file."""

from __future__ import annotations

import warnings
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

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


def write_frame_request(
    frame: object,
    variable: str | None,
    note: StepNote | None,
    *,
    to: str | Sequence[str],
    names: Sequence[str],
    by: str | None,
    organisation: str,
    period: str,
    setup: SetupChoice | None,
    out: Path | None,
    project: Path | None,
    progress: Progress | None,
) -> SignatureRequest:
    """Writes the request for a frame that a variable may hold. The options are those of `request_signature`.

    Args:
        note: how the notebook got it, if it is a source. The signer is told whether it is a file or a query.
    """
    check_choice(setup)
    rows = at_hand(frame)
    table = from_frame(rows)
    if not table.n_rows:
        raise TableError("The frame has no rows, so there is nothing to sign.")
    srs.table_depth(table.n_rows)  # It refuses a table that no setup holds.
    folder = project_folder(project)
    datasets = find_datasets(folder, table.digest)
    name = _public_name(variable, names, datasets)
    target = bundle_path(out or Path(f"{file_stem(name)}.request"), "request")
    author = (by or "").strip() or unasked_author()
    terms = RequestTerms.read(target, to, author, organisation, period)
    replaces_another = target.exists()
    with confidential_folder() as scratch:
        file, read = _write_values(rows, table, name, scratch)
        shared, kept = _shared_setup(table, datasets, folder, setup)
        if shared is None and setup == "public":
            shared = new_setup("public", table.n_rows, scratch, progress)
        to_sign = TableToSign(file, read, origin=None, kept=kept, note=note)
        send_request(terms, name, {name: to_sign}, folder, shared, table.n_rows, table.n_rows, progress)
    return SignatureRequest(
        target, (name,), (), bool(terms.recipients), _is_of_frame=True, _replaces_another=replaces_another
    )


def _public_name(variable: str | None, names: Sequence[str], datasets: Sequence[KeptDataset]) -> str:
    """The name that is given, or else that of the frame's dataset or of its variable."""
    if len(names) > 1:
        raise MethodError("A frame is one table.", todo='Give it one name, as in tables="staff".')
    committed = [split_version(dataset.record.name)[0] for dataset in reversed(datasets)]
    name = next(iter([*names, *committed]), variable or "data")
    if not (0 < len(name) <= MAX_NAME and is_printable(name)):
        raise MethodError(f"The name of a table has 1 to {MAX_NAME} characters, all printable.")
    return name


def _shared_setup(
    table: Table, datasets: Sequence[KeptDataset], project: Path, choice: SetupChoice | None
) -> tuple[UsableSetup | None, KeptDataset | None]:
    """The setup under which a signer can take the author's own commitment, and the dataset that then keeps its id."""
    public = default_setups("public", project, table.n_rows) if choice != "draft" else []
    signers = signers_setups(project, table.n_rows) if choice != "public" else []
    is_padded = Policy.from_environment().pads_sources
    for setup in (*public, *signers):
        for dataset in reversed(datasets):
            with suppress(ZkpError):
                if not record_fault(dataset.record, table, setup.srs_id, is_padded=is_padded):
                    return setup, dataset
    if choice == "public":
        return next(iter(public), None), None
    in_use = srs.chosen()
    return next((setup for setup in public if setup.srs_id == in_use), None), None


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
