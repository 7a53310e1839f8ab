"""Finds the columns of a file that its code never loads. Whoever gets the file would get them too."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.signing.files.located import LocatedFile, LocatedTable

UNREAD_COLUMNS: Final = "unread-columns"
"""The name by which a sender accepts that they are sent."""

_MAX_NAMED: Final = 20


def unread_columns(table: LocatedTable) -> list[str]:
    """Returns the headings of those that hold any value."""
    return list(dict.fromkeys(name for part in table.parts for name in _unread_in(part)))


def _unread_in(part: LocatedFile) -> Iterator[str]:
    if part.frame is None:
        return
    if part.raw is None:
        yield from (name for name in _stored_names(Path(part.file)) if name not in part.frame.names)
        return
    # The code may have given the columns other names, and a first one may be the frame's unnamed index.
    has_unnamed_index = part.raw.header[:1] in ([""], [None])
    if len(part.frame.names) + has_unnamed_index >= len(part.raw.grid.columns):
        return
    read = set(part.positions.values())
    for position, is_blank in enumerate(part.raw.blank):
        if position not in read and not is_blank.all():
            heading = part.raw.header[position] if part.raw.has_header else ""
            yield heading or f"column {position + 1}"


def _stored_names(file: Path) -> list[str]:
    """The columns of a Parquet or Arrow file, without the row numbers that pandas stores; none for another format."""
    import pyarrow as pa
    import pyarrow.parquet as pq

    for read_schema in (pq.read_schema, lambda path: pa.ipc.open_file(path).schema):
        try:
            names: list[str] = read_schema(str(file)).names
        except pa.ArrowException, OSError:
            continue
        return [name for name in names if not name.startswith("__index_level_")]
    return []


def unread_sentence(by_table: Mapping[str, Sequence[str]]) -> str:
    """Says which columns would be sent although no result needs them; "" if there are none."""
    return " ".join(
        f"The file of {fence(table)} also has {listed(first_few([*map(fence, columns)], _MAX_NAMED))}, "
        "which the code never loads."
        for table, columns in by_table.items()
        if columns
    )
