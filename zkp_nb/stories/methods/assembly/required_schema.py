"""What a method requires of a source's schema, given what its script can see of the dummy data."""

from __future__ import annotations

import re
from collections.abc import Collection, Container, Iterable, Sequence
from typing import Final

from zkp_nb.formats.methods.document import MethodSource
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.number_uses import SourceColumn, number_uses
from zkp_nb.proving.planner.sources import Layout
from zkp_nb.stories.compiler.compilation import Compilation, SourceFile
from zkp_nb.table.index import index_columns
from zkp_nb.table.recorded.dtypes import UNUSED_CATEGORIES, dtype_name, query_types, series_in

_TYPED_READERS: Final = re.compile(r"parquet|feather|orc|ipc|delta|avro|stata")
"""Their files state types such as int8, float32 or category. Other readers infer only int64 or float64."""

_INDEXED_READERS: Final = re.compile(r"parquet|feather|json")
_NARROW_INTEGERS: Final = ("Int8", "Int16", "Int32", "UInt8", "UInt16", "UInt32", "UInt64")
_MAY_OVERFLOW: Final = frozenset({"+", "-", "*", "neg", "abs", "pow"})


def required_source(
    name: str, compilation: Compilation, read: Collection[str], plans: Sequence[op.Plan]
) -> MethodSource:
    """A source without custodians, given the names of the columns that the method's plans read."""
    file = compilation.sources[name]
    columns = {column: family for column, family in file.columns.items() if column in read}
    dtypes = _required_dtypes(name, file, columns, compilation.exactly_typed_columns, plans)
    has_fixed_header = file.has_fixed_header
    if file.is_read_by_rows and any(
        columns[column] == "number" and len(dtypes[column]) == 1 for column in dtypes
    ):
        # A row has one dtype. If all its cells are numbers, one float makes floats of them all.
        has_fixed_header = True
        columns = {**file.columns}
        if {*columns.values()} == {"number"}:
            dtypes = _required_dtypes(name, file, columns, columns, plans)
    return MethodSource(
        columns=columns,
        reading=file.reading_of(columns),
        header=(*file.columns,) if has_fixed_header else (),
        absent=() if has_fixed_header else (*sorted(file.reserved_names - file.columns.keys()),),
        is_numbered=_may_store_index(file)
        and Layout.of(file.frame).numbered
        and not index_columns(file.frame),
        dtypes=dtypes,
    )


def _may_store_index(file: SourceFile) -> bool:
    if file.reading is None or file.reading.reader.startswith("polars"):
        return False
    has_index_column = file.reading.options.get("index_col", "None") not in ("None", "False")
    return has_index_column or bool(_INDEXED_READERS.search(file.reading.reader))


def _required_dtypes(
    name: str, file: SourceFile, columns: Collection[str], exact: Container[str], plans: Iterable[op.Plan]
) -> dict[str, tuple[str, ...]]:
    """The `dtypes` of a `MethodSource`.

    Args:
        columns: those that the method reads.
        exact: those for which the script asks whether they hold integers or floats.
    """
    if file.reading is None:
        types = query_types(file.frame) if file.frame is not None else {}
        return {
            column: (dtype,)
            for column, dtype in types.items()
            if dtype and column in columns and (column in exact or file.columns[column] == "time")
        }
    uses = number_uses(plans, {name: [*columns]})
    has_types = _TYPED_READERS.search(file.reading.reader)
    required: dict[str, tuple[str, ...]] = {}
    for column, series in series_in(file.frame).items():
        if column not in columns or not (dtype := dtype_name(series)):
            continue
        operations = uses[SourceColumn(name, column)]
        family = file.columns[column]
        if family == "number" and (column in exact or _is_printed(dtype, operations)):
            required[column] = (dtype,)
        elif dtype == UNUSED_CATEGORIES:
            required[column] = ("category",)
        elif has_types or family == "time" or dtype.startswith("category"):
            required[column] = _interchangeable_with(dtype, operations)
    return required


def _is_printed(dtype: str, operations: Container[str]) -> bool:
    """Whether numbers become text in this type. The other of the two functions would follow a cast."""
    return ("to_string" if "int" in dtype.lower() else "format_float") in operations


def _interchangeable_with(dtype: str, operations: Iterable[str]) -> tuple[str, ...]:
    if not re.fullmatch(r"u?int\d+|float64", dtype.lower()):
        return (dtype,)
    others = ["Int64", "Float64"]
    if _MAY_OVERFLOW.isdisjoint(operations):
        others += _NARROW_INTEGERS
    # In pandas, the types with a capital treat missing values differently.
    spelled = map(str.lower, others) if dtype.islower() else others
    return (*dict.fromkeys([dtype, *spelled]),)
