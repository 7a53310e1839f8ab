"""Writes the tables that a script has saved as one delivery, for `zkp run --deliver`."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from itertools import count
from pathlib import Path
from typing import Any, NamedTuple

from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.errors import ZkpError
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.notebook.delivering import write_delivery
from zkp_nb.notebook.tracking.versions import Version
from zkp_nb.notebook.trails import SavedTrail


class SeenTable(NamedTuple):
    """A table that a script has read or written.

    Attributes:
        version: or the reason why it has none.
        frame: a copy, if it is to be delivered.
    """

    version: Version | str
    frame: Any = None


def deliver_tables(
    folder: Path, tables: Mapping[Path, SeenTable], unseen: Collection[Path], *, quiet: bool
) -> SavedTrail:
    """Delivers each table under the name of its file. One that the script has deleted again is left out.

    Raises:
        ZkpError: a table has no logged step, there is none, or as in `zkp.deliver`.
    """
    frames: dict[str, object] = {}
    records: dict[str, DatasetRecord] = {}
    missing = [*unseen]
    for file, (version, frame) in tables.items():
        if not file.exists():
            continue
        if isinstance(version, str) or version.dataset is None:
            missing.append(file)
            continue
        name = _name_of(file, version.dataset.record, records)
        frames[name], records[name] = frame, version.dataset.record
    if missing:
        names = listed(first_few([file.name for file in missing], 10))
        raise ZkpError(f"No step to {names} is logged.", todo="Mend the cause that the summary gives.")
    if not frames:
        raise ZkpError("The script wrote no table.", todo="Save each result, as with to_parquet.")
    return write_delivery(folder, frames, records=records, quiet=quiet)


def _name_of(file: Path, record: DatasetRecord, taken: Mapping[str, DatasetRecord]) -> str:
    """Returns the stem of a file as a name. If another table has that, it begins with the name of the file's folder."""
    stem = file.name.partition(".")[0]
    others = {name.casefold() for name, other in taken.items() if other.id != record.id}
    plain, with_folder = map(_as_name, (stem, f"{file.parent.name}_{stem}"))
    name = with_folder if plain.casefold() in others else plain
    numbers = count(2)
    while name.casefold() in others:
        name = f"{plain}_{next(numbers)}"
    return name


def _as_name(text: str) -> str:
    name = re.sub(r"\W", "_", text)[:90]
    return name if name.isidentifier() else f"data_{name}"
