"""`df.zkp.publish`: writes a frame for a reader, with a receipt that holds its values."""

from __future__ import annotations

import sys
from os import PathLike
from pathlib import Path
from tempfile import TemporaryDirectory

import polars as pl

from zkp_nb.errors import MethodError, TableError
from zkp_nb.formats.methods.document import AnyMethod, Method
from zkp_nb.formats.methods.files import OutputFile
from zkp_nb.formats.published import output_name
from zkp_nb.formats.receipt import SUFFIX
from zkp_nb.notebook import session
from zkp_nb.progress import progress_bar
from zkp_nb.receipt import Receipt
from zkp_nb.stories.in_notebook.publishing.code import WholeCode
from zkp_nb.stories.in_notebook.publishing.plain_files import prove_file
from zkp_nb.stories.in_notebook.publishing.plain_run import CURRENT_RUN
from zkp_nb.stories.in_notebook.publishing.tables import WrittenTable
from zkp_nb.stories.methods.evaluation.output_files import files_of
from zkp_nb.stories.methods.proving.publishing import publish_file, runnable_method
from zkp_nb.table.frames import as_frame, is_pandas
from zkp_nb.table.index import index_columns
from zkp_nb.verification.verdict import output_ids


def publish(frame: object, path: str | PathLike[str], method: AnyMethod | None, *, quiet: bool) -> Receipt:
    """See `ZkpAccessor.publish`. No file is written unless the proof succeeds."""
    file, table = Path(path), as_frame(frame)
    if file.suffix.lower() not in (".csv", ".parquet"):
        raise TableError(
            f"A table cannot be published as {file.name}.", todo="Use a name that ends in .csv or .parquet."
        )
    if not (is_pandas(table) or isinstance(table, pl.DataFrame)):
        raise TableError(
            "Only a pandas or polars frame can be published.", todo="Collect or convert it first."
        )
    run = CURRENT_RUN.get()
    agreed = runnable_method(method) if method is not None else run.method if run else None
    try:
        file.parent.mkdir(parents=True, exist_ok=True)
        if tracker := session.current_tracker():
            with progress_bar(quiet) as progress:
                tracker.wait(progress, needed=tracker.behind(table))
        with TemporaryDirectory(dir=file.parent) as scratch, session.watched(quiet) as progress:
            draft, is_csv = Path(scratch, file.name), file.suffix.lower() == ".csv"
            computation = (
                run.sources()
                if run
                else WholeCode(frame, may_compile=not agreed, may_copy=_may_copy(frame, file))
            )
            written = WrittenTable(draft, frame, computation)
            if isinstance(table, pl.DataFrame):
                (table.write_csv if is_csv else table.write_parquet)(draft)
            else:
                (table.to_csv if is_csv else table.to_parquet)(draft, index=bool(index_columns(table)))
            if agreed and written.is_computed_by(agreed):
                (receipt,), note = publish_file(agreed, _file_of(agreed, written), draft, [written], progress)
            else:
                (receipt,), note = prove_file(written, agreed, progress)
            draft.replace(file)
    except pl.exceptions.PolarsError:
        raise TableError(
            f"polars cannot write this frame as {file.name}.", todo="Use a name that ends in .parquet."
        ) from None
    except OSError as error:
        raise TableError(
            f"{file} cannot be written.", why=f"{error.strerror}.", todo="Choose another place."
        ) from None
    if note:
        print(f"Note: {note}", file=sys.stderr)
    if not output_ids(receipt.file.entry) or (isinstance(computation, WholeCode) and computation.is_copy):
        print(
            f"Note: {file.name} holds a source table, so nothing is proven about where its values came from. "
            "If you computed it, run that code in notebook cells, or in a script with `zkp run`.",
            file=sys.stderr,
        )
    receipt.save(f"{file}{SUFFIX}")
    # Reports take the last one of each name, so one that is published again moves to the end.
    session.published.pop((receipt.ledger_id, receipt.index), None)
    session.published[receipt.ledger_id, receipt.index] = receipt
    if run and agreed == run.method:
        run.published.add(file.absolute())
    return receipt


def _may_copy(frame: object, file: Path) -> bool:
    """Under another name, the copy of an asserted frame would look like a proven result."""
    project = session.project()
    dataset = project.dataset(frame)
    if dataset is None or dataset.name == output_name(file):
        return True
    return not any(
        receipt.status == "asserted" and dataset.id in output_ids(receipt.file.entry)
        for receipt in project.history(dataset)
    )


def _file_of(method: Method, table: WrittenTable) -> OutputFile:
    file = next(file for file in files_of(method) if any(own.output == table.name for own in file.tables))
    if file.name != table.file.name:
        raise MethodError(
            f"The method writes this table to {file.name}.",
            todo="Use that name, or run `zkp run --method FILE`.",
        )
    return file
