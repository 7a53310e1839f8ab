"""Checks the metadata by which pandas, and no other library, renames and converts the columns of a file."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any, Final

from zkp_nb.circuits.naming import fence
from zkp_nb.verification.loading.notes import contradiction
from zkp_nb.verification.loading.schemas import EXTENSION, StoredField, StoredSchema

UNNAMED_LEVEL: Final = re.compile(r"__index_level_\d+__|__null_dask_index__")
"""The fields in which pandas and Dask store a level of the index that has no name, or the name of a column."""

_IGNORED_DTYPE: Final = re.compile(r"u?int\d+|float\d+|bool|object|category|(datetime|timedelta)64(\[\w+\])?")
"""Dtypes to which pandas does not convert a column."""

_ZONED_DTYPE: Final = re.compile(r"datetime64\[\w+, (.+)\]|timestamp\[\w+, tz=(.+)\]\[pyarrow\]")
_DTYPES_OF_KIND: Final = {
    "bool": r"boolean|bool\[pyarrow\]",
    "int": r"U?Int\d+|u?int\d+\[pyarrow\]",
    "text": r"str|string(\[\w+\])?|(large_string|string_view)\[pyarrow\]",
    "bytes": r"(large_|fixed_size_)?binary(_view|\[\d+\])?\[pyarrow\]",
    "decimal": r"decimal\d+\(\d+, \d+\)\[pyarrow\]",
    "date": r"date\d+\[\w+\]\[pyarrow\]",
    "time": r"time\d+\[\w+\]\[pyarrow\]",
    "timestamp": r"timestamp\[\w+\]\[pyarrow\]",
    "duration": r"duration\[\w+\]\[pyarrow\]",
    "null": r".*",
}
"""The extension dtypes that keep the values of a kind. A conversion that would lose digits fails."""

_FLOAT_BITS: Final = {
    "halffloat[pyarrow]": 16, "Float32": 32, "float[pyarrow]": 32, "Float64": 64, "double[pyarrow]": 64,
}  # fmt: skip
_TEXT_LABELS: Final = re.compile(r"unicode|string|str|object|mixed(-integer)?|empty|categorical")
_OTHER_LABELS: Final = re.compile(
    r"u?int\d+|Int64|float\d+|bool|bytes|decimal|date|(datetime|timedelta)(tz|64.*)?"
)


@dataclass
class PandasView:
    """How pandas loads a file.

    Attributes:
        levels: the name of each level of the index, by the field that stores it; None if it has no name.
        ranges: the levels that only the metadata holds: their names and their values.
        zones: the time zones that the metadata gives to columns.
        converts_names: it turns the column names into something else than strings.
        has_attrs: it has the frame's `attrs`.
    """

    levels: dict[str, str | None] = field(default_factory=dict)
    ranges: list[tuple[str | None, range]] = field(default_factory=list)
    zones: list[tuple[str, str]] = field(default_factory=list)
    converts_names: bool = False
    has_attrs: bool = False


def pandas_view(schema: StoredSchema) -> PandasView:
    """Reads the metadata. Raises `ProofRejected` if it gives a column another name or other values."""
    view = PandasView(has_attrs=schema.metadata.get(b"PANDAS_ATTRS", b"{}") != b"{}")
    if b"pandas" not in schema.metadata:
        return view
    fields = {stored.name: stored for stored in schema.fields}
    try:
        metadata = json.loads(schema.metadata[b"pandas"])
        labels = _read_columns(metadata["columns"], fields, view)
        for level in metadata["index_columns"]:
            if isinstance(level, dict):
                numbers = range(level["start"], level["stop"], level["step"])
                view.ranges.append((None if level["name"] is None else str(level["name"]), numbers))
            elif level in fields:
                label = labels[level]
                view.levels[level] = (
                    None if label is None or UNNAMED_LEVEL.fullmatch(str(label)) else str(label)
                )
        view.converts_names = _converts_names(metadata.get("column_indexes") or [])
        view.has_attrs |= bool(metadata.get("attributes"))
    except ValueError, LookupError, TypeError, AttributeError, RecursionError:
        raise contradiction("Its metadata for pandas is damaged.") from None
    for name, label in labels.items():
        is_unnamed_level = name in view.levels and (label is None or UNNAMED_LEVEL.fullmatch(name))
        if not is_unnamed_level and str(label) != name and not (label is None and name == "nan"):
            raise contradiction(
                f"Its metadata makes pandas load column {fence(name)} as {fence(str(label))}."
            )
    return view


def _read_columns(
    entries: Iterable[Any], fields: Mapping[str, StoredField], view: PandasView
) -> dict[str, object]:
    """Checks each column's dtype, adds its time zones to the view, and returns its label by its field."""
    labels: dict[str, object] = {}
    for entry in entries:
        name = entry["field_name"]
        if name in labels or not name:
            raise ValueError("a column is described twice, or without its field")
        if name not in fields:  # A key of a partitioned folder, or a column that was dropped.
            if str(entry["name"]) != name and not UNNAMED_LEVEL.fullmatch(name):
                raise ValueError("a column that the file does not store is renamed")
            continue
        labels[name] = entry["name"]
        stored, dtype = fields[name], entry["numpy_type"]
        zones = []
        if zoned := _ZONED_DTYPE.fullmatch(dtype):
            zones.append(zoned[1] or zoned[2])
        if entry["pandas_type"] == "datetimetz" and (zone := (entry["metadata"] or {}).get("timezone")):
            zones.append(str(zone))
        keeps_values = bool(zoned) or _keeps_values(dtype, stored)
        if not keeps_values or (zones and not stored.type.zone and stored.type.kind != "null"):
            raise contradiction(f"Its metadata makes pandas convert column {fence(name)} to another type.")
        view.zones += [(name, zone) for zone in zones]
    return labels


def _keeps_values(dtype: str, stored: StoredField) -> bool:
    if _IGNORED_DTYPE.fullmatch(dtype):
        return True
    if extension := stored.metadata.get(EXTENSION):
        # The extension types of pandas take precedence over the dtype.
        return extension in (b"pandas.period", b"pandas.interval") or dtype.startswith("extension<")
    type_ = stored.type
    if type_.kind == "float":
        return _FLOAT_BITS.get(dtype, 0) >= type_.bits
    if type_.kind == "nested":  # pandas cannot parse these, and so fails on the file.
        return dtype.startswith(("list<", "large_list<", "fixed_size_list<", "struct<", "map<"))
    return not type_.zone and re.fullmatch(_DTYPES_OF_KIND.get(type_.kind, ""), dtype) is not None


def _converts_names(levels: Iterable[Any]) -> bool:
    """Raises `ValueError` for a dtype that could turn one string into another, such as `<U3`."""
    dtypes = [level[key] for level in levels for key in ("pandas_type", "numpy_type")]
    others = [dtype for dtype in dtypes if not _TEXT_LABELS.fullmatch(dtype)]
    if not all(map(_OTHER_LABELS.fullmatch, others)):
        raise ValueError("the column names have an unknown dtype")
    return bool(others) or len(dtypes) > 2
