"""The calls of libraries that read or write a table, by the end of their names."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Final, NamedTuple

if TYPE_CHECKING:
    from zkp_nb.formats.methods.files import Format


class _Calls(NamedTuple):
    """Those whose names have one ending.

    Attributes:
        readers: the start of each name that a method may record for a source.
        format: of the output that a writer gives, if it gives one.
        is_tracked: `zkp run` sees the readers of pandas and polars.
    """

    readers: tuple[str, ...] = ()
    format: Format | None = None
    is_tracked: bool = False
    has_writer: bool = True


_PANDAS: Final = "pandas.read"
_POLARS: Final = "polars.read"
_LAZY: Final = "polars.scan"
_CALLS: Final[dict[str, _Calls]] = {
    "csv": _Calls((_PANDAS, _POLARS, _LAZY, "pyarrow.csv.read"), "csv", is_tracked=True),
    "parquet": _Calls((_PANDAS, _POLARS, _LAZY), "parquet", is_tracked=True),
    "feather": _Calls((_PANDAS, "pyarrow.feather.read"), "arrow", is_tracked=True),
    "ipc": _Calls((_POLARS, _LAZY), "arrow", is_tracked=True),
    "excel": _Calls((_PANDAS, _POLARS), "excel", is_tracked=True),
    "json": _Calls((_PANDAS, _POLARS), "json", is_tracked=True),
    "ndjson": _Calls((_POLARS, _LAZY), "json"),
    "latex": _Calls(format="latex"),
    "markdown": _Calls(format="markdown"),
    "table": _Calls(
        (_PANDAS, "pyarrow.parquet.read", "pyarrow.feather.read"), is_tracked=True, has_writer=False
    ),
    "delta": _Calls((_POLARS, _LAZY), has_writer=False),
    **dict.fromkeys(("stata", "sql"), _Calls((_PANDAS,))),
    **dict.fromkeys(("fwf", "orc", "spss", "sas"), _Calls((_PANDAS,), has_writer=False)),
    **dict.fromkeys(("ods", "avro", "ipc_stream"), _Calls((_POLARS,), has_writer=False)),
    **dict.fromkeys(
        ("dta", "sav", "por", "sas7bdat", "xport"), _Calls(("pyreadstat.read",), has_writer=False)
    ),
    **dict.fromkeys(("html", "string", "pickle", "hdf", "xml", "clipboard"), _Calls()),
}

FORMATS: Final[dict[str, Format]] = {ending: calls.format for ending, calls in _CALLS.items() if calls.format}
"""By the end of a writer's name."""

TABLE_FORMATS: Final = ("csv", "parquet", "arrow")
"""A file of any other format is often a by-product, which a method can do without."""

READERS: Final = re.compile(
    "|".join(re.escape(f"{start}_{ending}") for ending, calls in _CALLS.items() for start in calls.readers)
)
"""With their libraries. A custodian's program calls no other reader for a method."""

TRACKED_READERS: Final = frozenset(
    f"{start.rpartition('.')[2]}_{ending}"
    for ending, calls in _CALLS.items()
    for start in calls.readers
    if calls.is_tracked
)


def writers_of(*formats: str | None) -> frozenset[str]:
    """The names that libraries may give the writers of some formats. None stands for those that give no output."""
    endings = (ending for ending, calls in _CALLS.items() if calls.has_writer and calls.format in formats)
    return frozenset(f"{verb}_{ending}" for ending in endings for verb in ("to", "write", "sink"))


TABLE_WRITERS: Final = writers_of(*TABLE_FORMATS)
OUTPUT_WRITERS: Final = writers_of(*FORMATS.values())
WRITERS: Final = OUTPUT_WRITERS | writers_of(None)
