"""Makes a slip for each row of a handed-over table. It needs no project, so nothing can be logged."""

from __future__ import annotations

import base64
import os
import re
from collections import Counter
from collections.abc import Sequence
from contextlib import nullcontext
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

import pyarrow as pa
import pyarrow.compute as pc

from zkp_nb.circuits.statement import Statement
from zkp_nb.circuits.wording import quoted
from zkp_nb.errors import ReceiptError, TableError
from zkp_nb.formats.datasets import PRESENT
from zkp_nb.formats.handovers import HandoverStatement
from zkp_nb.formats.records import sha256_hex
from zkp_nb.formats.slips import CONTEXT, SUFFIX, SlipFile
from zkp_nb.progress import progress_bar
from zkp_nb.proving import CommittedTable, LocalProver, Task
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.project.openings import opened_record, verified_record
from zkp_nb.proving.project.recorder import proof_entry
from zkp_nb.proving.served_setups import fetched_setup
from zkp_nb.proving.statements.facts.opening import state_opening
from zkp_nb.signing.signed_tables import read_handover
from zkp_nb.srs import setups_folder, using
from zkp_nb.table import column_of
from zkp_nb.util.files import save
from zkp_nb.util.git import keep_kind_from_git
from zkp_nb.verification.openings import cast_to_record

_DEVICE: Final = re.compile(r"(?i)(con|prn|aux|nul|com\d|lpt\d)(\.|$)")
"""File names that Windows reserves."""

_MIN_BATCH: Final = 8
"""From about this many slips on, the depth sums of string columns save more time than they take."""


@dataclass(frozen=True)
class Slips:
    """The outcome of `make_slips`.

    Attributes:
        files: the slip of each value of `by`.
        kept: how many were there from an earlier run.
        warnings: sentences on what the positions of the rows disclose.
    """

    files: dict[str, Path] = field(repr=False)
    kept: int
    warnings: tuple[str, ...]


def make_slips(
    path: str | os.PathLike[str],
    *,
    by: str,
    out: str | os.PathLike[str] = "slips",
    columns: Sequence[str] = (),
    only: Sequence[object] = (),
    quiet: bool = False,
) -> Slips:
    """Writes a slip for each row of a handed-over table, and returns their files. A second call resumes the first.

    Args:
        path: the table's file, with the two files of `handover` beside it.
        by: a column that identifies each row. Every slip shows it, and is named after it.
        out: the folder. Only its owner can read the slips.
        columns: the further columns to show; by default all.
        only: the values of `by` that get a slip; by default all.
        quiet: show no progress bar.

    Raises:
        TableError: `by` has nulls or repeated values, or lacks one of `only`.
        ReceiptError: the file is not the signed table, or the folder holds other slips.

    Examples:
        >>> pd.DataFrame({"id": [7, 8], "pay": [3100, 2900]}).to_csv("payroll.csv", index=False)
        >>> signed = zkp.handover("payroll.csv")
        >>> zkp.make_slips("payroll.csv", by="id").files["7"].name
        '7.slip'
    """
    rows, receipt, opening = read_handover(path)
    # The setup of an agreement is installed, but not chosen. That of a server is fetched.
    setup = opened_record(receipt, opening).srs_id
    prover = LocalProver(fetched_setup(setup))
    with using(setup) if (setups_folder() / setup).is_dir() else nullcontext():
        record = verified_record(rows, receipt, opening, prover)
    table = cast_to_record(rows, record)
    names = [column.name for column in record.data_columns]
    shown = table.select(dict.fromkeys([by, *(columns or names), *[PRESENT] * record.is_padded])).names
    keys = _require_unique_keys(_column_table(rows, by), by)
    wanted = {*map(str, only)} or {*keys}
    if not wanted <= {*keys}:
        raise TableError(
            f"A chosen value is not in column {quoted(by)}.", todo="Write it as the table has it."
        )
    files = {key: Path(out, name) for key, name in zip(keys, file_names(keys), strict=True) if key in wanted}
    try:
        Path(out).mkdir(0o700, parents=True, exist_ok=True)
        keep_kind_from_git(Path(out), SUFFIX)
    except OSError as error:
        raise ReceiptError(
            f"The folder {out} cannot be made.", why=f"{error.strerror}.", todo="Choose another place."
        ) from None

    subject = BoundTable(record.id, record, table, frame=rows)
    tables = {record.id: CommittedTable(record, table, bytes.fromhex(opening.seed))}
    signatures = tuple(receipt.signatures_on(record.id))
    handovers = tuple(receipt.handovers_of(record.id))
    verification_key, kept = base64.b64encode(prover.verification_key()).decode(), 0
    with progress_bar(quiet) as progress:
        for done, row in enumerate(row for row, key in enumerate(keys) if key in wanted):
            if progress:
                progress("slips", done, len(files))
            statement, file = state_opening(subject, [row], shown, version=2), files[keys[row]]
            if _slip_exists(file, statement, handovers):
                kept += 1
                continue
            task = Task(statement, CONTEXT, tables)
            if len(files) - done >= _MIN_BATCH:
                prover.cache_depth_sums(task)
            entry = proof_entry(task, prover.prove(task), ())
            slip = SlipFile(
                slip=2,
                handovers=handovers,
                record=record,
                signatures=signatures,
                entry=entry,
                verification_key=verification_key,
            )
            save(file, SUFFIX, slip.canonical() + b"\n", "A slip", private=True)
    warnings = (
        f"The table is sorted by {quoted(name)}, and a slip shows its row's position: people who pool slips can bound "
        "that column in the rows between theirs. If that matters, shuffle the rows and hand the table over again."
        for name in names
        if name != by and _is_sorted(_column_table(rows, name), name)
    )
    return Slips(files, kept, tuple(warnings))


def file_names(keys: Sequence[str]) -> list[str]:
    """Names that are valid and distinct on every system: the key if it is plain, or else a part of it and its hash."""
    spellings, names = Counter(map(str.lower, keys)), []
    for key in keys:
        stem = re.sub(r"^[.-]|[^A-Za-z0-9_.@-]", "_", key)[:80]
        stem = f"_{stem}" if not stem or _DEVICE.match(stem) else stem
        is_plain = stem == key and spellings[key.lower()] == 1
        names.append((stem if is_plain else f"{stem}~{sha256_hex(key.encode())[:16]}") + SUFFIX)
    return names


def _column_table(frame: object, name: str) -> pa.Table:
    """One column of a frame of any library; as strings if Arrow has no type for its values."""
    cells = frame[name] if isinstance(frame, pa.Table) else column_of(frame, name)
    try:
        return pa.table([cells], names=[name])
    except pa.ArrowException, OverflowError:
        return pa.table({name: [None if cell is None else str(cell) for cell in cells]})


def _require_unique_keys(rows: pa.Table, by: str) -> list[str]:
    keys = [*map(str, rows[by].to_pylist())]
    if rows[by].null_count or len({*keys}) < len(keys):
        raise TableError(
            f"Column {quoted(by)} has nulls or repeated values, so a slip could go to the wrong person.",
            todo="Name a column that identifies each row.",
        )
    return keys


def _slip_exists(file: Path, statement: Statement, handovers: tuple[HandoverStatement, ...]) -> bool:
    try:
        earlier = SlipFile.read(file)
    except ReceiptError:
        return False
    if not statement.says_the_same(earlier.entry.statement):
        raise ReceiptError(
            f"{file.parent} holds slips of another table or of other columns.", todo="Name a new folder."
        )
    return earlier.handovers == handovers


def _is_sorted(rows: pa.Table, name: str) -> bool:
    values = rows[name].drop_null()
    try:
        rises, falls = (pc.any(compare(values[:-1], values[1:])).as_py() for compare in (pc.less, pc.greater))
    except pa.ArrowNotImplementedError:  # the type has no order
        return False
    return rises != falls
