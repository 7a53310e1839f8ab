"""DataFrames of any library to canonical tables.

Every frame comes in as Arrow columns. A library is looked at only if the user has imported it already.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence, Sized
from contextlib import contextmanager
from contextvars import ContextVar
from functools import cache, partial
from itertools import starmap
from typing import Any, Final, TypeAlias

import pyarrow as pa

from zkp_nb.errors import TableError, reporting_memory
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.packed import MAX_LENGTH
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.table.exports import exported, exports_table, is_of
from zkp_nb.table.extensions import converted
from zkp_nb.table.from_pandas import pandas_column, pandas_columns, untyped_columns
from zkp_nb.table.from_polars import polars_columns
from zkp_nb.table.index import has_row_labels, row_label_fields
from zkp_nb.table.natural import cast, check_scale
from zkp_nb.table.objects import canonical
from zkp_nb.table.repacking import as_hashed, as_packed
from zkp_nb.table.table import Table
from zkp_nb.util.suggestions import column_advice
from zkp_nb.util.threads import map_in_threads

Named: TypeAlias = "Sequence[tuple[str, pa.ChunkedArray[Any] | Column]]"

_WIDTHS = {f"{sign}int{bits}": (bits, not sign) for sign in ("", "u") for bits in (8, 16, 32, 64)}

_PARALLEL_ROWS: Final = 1 << 17

_UNCHANGING: Final = ContextVar[tuple[object, Callable[[], Table]] | None]("unchanging frame", default=None)


def is_frame(obj: object) -> bool:
    """Whether `from_frame` takes it for a frame: pandas, polars, or a table that exports Arrow."""
    return is_pandas(obj) or is_of(obj, "polars", "DataFrame") or exports_table(obj)


def is_pandas(obj: object) -> bool:
    """Whether it is a DataFrame of pandas, or of a class derived from that."""
    return is_of(obj, "pandas", "DataFrame")


def is_dask(obj: object) -> bool:
    """Whether it is a Dask DataFrame."""
    return is_of(obj, "dask.dataframe", "DataFrame")


def is_series(obj: object) -> bool:
    """Whether it is a Series of pandas or polars."""
    return is_of(obj, "pandas", "Series") or is_of(obj, "polars", "Series")


def is_labelled_series(obj: Any) -> bool:
    """Whether it is a pandas Series that is a table in itself, like counts by value: no mask, and indexed by labels."""
    return is_of(obj, "pandas", "Series") and not has_row_labels(obj) and obj.dtype.kind != "b"


def is_matrix(obj: Any) -> bool:
    """Whether it is an array with rows and columns, dense or sparse, as scikit-learn's transformers return."""
    is_array = is_of(obj, "numpy", "ndarray") or is_of(obj, "scipy.sparse", "spmatrix", "sparray")
    return is_array and obj.ndim == 2


def is_vector(obj: Any) -> bool:
    """Whether it is an array of one dimension, such as the labels of a training set."""
    return is_of(obj, "numpy", "ndarray") and obj.ndim == 1 and obj.dtype.names is None


def as_frame(obj: Any) -> Any:
    """The frame of a Series or an array; anything else unchanged.

    A vector or an unnamed Series gives the column `0`, as in pandas.
    A matrix gives `x0`, `x1` and so on, as in scikit-learn.
    """
    if is_matrix(obj):
        import pandas as pd

        cells = obj if is_of(obj, "numpy", "ndarray") else obj.toarray()
        return pd.DataFrame(cells).add_prefix("x").infer_objects()
    if is_vector(obj):
        import pandas as pd

        return pd.DataFrame({"0": obj}).infer_objects()
    if not is_series(obj):
        return obj
    return obj.to_frame("0") if isinstance(obj.name, str) and not obj.name else obj.to_frame()


def may_be_mixed(frame: object) -> set[str]:
    """Names of the columns that the frame's library allows to hold values of several kinds."""
    frame = as_frame(frame)
    return untyped_columns(frame) if is_pandas(frame) else set()


@reporting_memory("read the table")
def at_hand(frame: object) -> Any:
    """A frame that can be read repeatedly. Queries, streams and on-disk data are materialized."""
    frame = as_frame(frame)
    if is_pandas(frame) or is_of(frame, "polars", "DataFrame") or isinstance(frame, pa.Table):
        return frame
    return exported(frame) if exports_table(frame) else frame


def column_of(frame: Any, name: str) -> Any:
    """The column of a frame that is committed under a name, as its library holds it.

    Raises:
        KeyError, TypeError: there is none, or it is no frame.
    """
    frame = as_frame(frame)
    if isinstance(frame, pa.Table):
        return converted(name, frame[name], frame.field(name).metadata)
    return pandas_column(frame, name) if is_pandas(frame) else frame[name]


@reporting_memory("read the table")
def from_frame(
    frame: object,
    *,
    scales: Mapping[str, int] | None = None,
    widths: Mapping[str, int | str] | None = None,
    nullable: Collection[str] = (),
    types: Mapping[str, ColumnType] | None = None,
) -> Table:
    """Canonical table of a frame: equal data give equal cells, whatever the library or the physical types.

    Without declarations every column gets its natural type (docs/supported.md). The result is a snapshot.

    Args:
        frame: pandas or polars DataFrame or Series, dataset of Hugging Face or pyarrow, or any table with the Arrow
            PyCapsule interface.
        scales: decimal places, for columns of numbers. Floats that are not exact decimals are rounded, and the
            column's type records that; in other columns every value must be exact at that scale.
        widths: bits (8, 16, 32, 64, signed) or a name such as `"uint16"`, for columns of int or decimal. A
            narrower width is public, is checked, and makes proofs about ranges smaller and faster. For a column
            of strings, the most bytes of one, which is rounded up to a multiple of 31. They are then packed, which
            makes string functions much faster; with 0 they are hashed.
        nullable: columns that get a null companion even where no value is null.
        types: full types, those of a parent for instance; not together with a scale or width of the same
            column.

    Raises:
        TableError: not a frame, or a column cannot be committed or declared so; says which, and
            what to do.
    """
    unchanging = _UNCHANGING.get()
    table = unchanging[1]() if unchanging and unchanging[0] is frame else _natural_table(frame)
    is_natural = scales is None and widths is None and not (nullable or types)
    return table if is_natural else declared(table, scales, widths, nullable, types)


@contextmanager
def reading_once(frame: object) -> Iterator[None]:
    """Inside it, `from_frame` converts this frame only the first time. Nothing may change the frame meanwhile."""
    token = _UNCHANGING.set((frame, cache(partial(_natural_table, frame))))
    try:
        yield
    finally:
        _UNCHANGING.reset(token)


def _natural_table(frame: object) -> Table:
    named = named_columns(as_frame(frame))
    _check_names([name for name, _ in named])
    is_long = any(isinstance(data, Sized) and len(data) >= _PARALLEL_ROWS for _, data in named)
    columns = (
        *(map_in_threads(lambda pair: canonical(*pair), named) if is_long else starmap(canonical, named)),
    )
    return Table(columns[0].rows, columns)


def declared(
    table: Table,
    scales: Mapping[str, int] | None = None,
    widths: Mapping[str, int | str] | None = None,
    nullable: Collection[str] = (),
    types: Mapping[str, ColumnType] | None = None,
) -> Table:
    """The table with the declarations of `from_frame` applied, and its errors."""
    _check_mapping("scales", scales, '{"price": 2}')
    _check_mapping("widths", widths, '{"age": 8}')
    scales, widths, types = scales or {}, widths or {}, types or {}
    for names in (scales, widths, nullable, types):
        _check_declared(names, [*table.names])
    columns = []
    for column in table.columns:
        name = column.name
        if name in types:
            if name in scales or name in widths:
                raise TableError(
                    f"Column {name!r} is declared twice.", todo="Give its full type, or a scale and width."
                )
            column = cast(column, types[name])
        if name in scales:
            column = _with_scale(column, check_scale(name, scales[name]))
        if name in widths:
            column = _with_width(column, widths[name])
        columns.append(column.as_nullable() if name in nullable else column)
    return Table(table.n_rows, tuple(columns))


def named_columns(frame: Any) -> Named:
    """Returns the columns of a frame that are committed, under their names. Raises `TableError` if it is no frame."""
    if is_pandas(frame):
        return pandas_columns(frame)
    if is_of(frame, "polars", "DataFrame"):
        return polars_columns(frame)
    if is_of(frame, "polars", "LazyFrame"):
        raise TableError(
            "A LazyFrame has no rows yet, and the order that they will come in is not fixed.",
            todo="State the order and collect it first: frame.sort(...).collect().",
        )
    if is_dask(frame):
        raise TableError(
            "A Dask DataFrame can only be read by a distributed prover.",
            todo="Use zkp.set_prover(zkp.Distributed(client)), or pass frame.compute().",
        )
    if isinstance(frame, Mapping) and any(map(is_frame, frame.values())):
        raise TableError(
            f"The {type(frame).__name__} holds several tables.", todo='Take them one by one: parts["train"].'
        )
    if not is_frame(frame):
        raise TableError(
            f"An object of type {type(frame).__name__} is not a frame.",
            todo="Give a pandas or polars DataFrame, or a table that exports Arrow.",
        )
    table = frame if isinstance(frame, pa.Table) else exported(frame)
    omitted = row_label_fields(table)
    return [
        (field.name, converted(field.name, data, field.metadata))
        for field, data in zip(table.schema, table.columns, strict=True)
        if field.name not in omitted
    ]


def _check_names(names: list[Any]) -> None:
    if not names:
        raise TableError("The frame has no columns.", why="There is nothing to commit.")
    for name in names:
        if not isinstance(name, str):
            raise TableError(
                f"A column's name is {name!r}, which is not text.",
                todo="Rename the columns: df.columns = [str(name) for name in df.columns].",
            )
        try:
            name.encode()
        except UnicodeEncodeError:
            raise TableError("A column's name holds half of a surrogate pair.", todo="Rename it.") from None
    if "" in names:
        raise TableError(
            f"Column {names.index('') + 1} of the frame has an empty name.",
            why="Claims speak of columns by their names.",
            todo="Rename it, or leave it out.",
        )
    doubled = sorted(name for name, count in Counter(names).items() if count > 1)
    if doubled:
        raise TableError(
            f"More than one column is named {doubled[0]!r}.",
            why="A record names each column once.",
            todo="Rename or drop the others.",
        )


def _check_mapping(argument: str, declared: object, example: str) -> None:
    if declared is not None and not isinstance(declared, Mapping):
        raise TableError(
            f"The {argument} must be given as a mapping from column names.",
            todo=f"Write {argument}={example}.",
        )


def _check_declared(declared: Collection[str], names: list[str]) -> None:
    if isinstance(declared, (str, bytes)):
        raise TableError(
            "Nullable columns must be given as a list of names.", todo='Write nullable=["name"].'
        )
    for name in declared:
        if name not in names:
            raise TableError(
                f"There is no column {name!r} to declare.",
                todo=column_advice(name, names, "The columns are"),
            )


def _with_scale(column: Column, scale: int) -> Column:
    if column.type.kind not in ("int", "decimal", "float64"):
        raise TableError(f"Column {column.name!r} is {column.type.describe()} and has no scale to declare.")
    if column.type.kind == "float64":
        return cast(column, ColumnType.rounded_to(scale))
    if scale == 0:
        return cast(column, ColumnType.integer())
    try:
        return cast(column, ColumnType.decimal(scale))
    except TableError:
        return cast(column, ColumnType.decimal(scale, 128))


def _with_width(column: Column, width: int | str) -> Column:
    if column.type.kind == "text":
        if type(width) is not int or not 0 <= width <= MAX_LENGTH:
            raise TableError(
                f"Column {column.name!r} holds strings, so its width is a number of bytes from 1 to {MAX_LENGTH}.",
                todo="Declare the width 0 to commit their hashes, which fit any length.",
            )
        return as_packed(column, ColumnType.packed(width)) if width else as_hashed(column)
    bits, signed = _WIDTHS.get(f"int{width}" if isinstance(width, int) else width, (0, True))
    if bits == 0:
        raise TableError(
            f"The width declared for column {column.name!r} is not known.",
            todo=f"Use one of {', '.join(_WIDTHS)}.",
        )
    if column.type.kind not in ("int", "decimal"):
        raise TableError(f"Column {column.name!r} is {column.type.describe()} and has no width to declare.")
    return cast(column, column.type.with_bits(bits, signed=signed))
