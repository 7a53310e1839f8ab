"""Columns of cells: the vectors that become commitments, and their public type."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import chain
from typing import Any, Final, cast

from zkp_nb.errors import TableError
from zkp_nb.formats.cells import vectors
from zkp_nb.formats.cells.encoding import Cells, hash_scalar, row_blocks
from zkp_nb.formats.cells.types import ColumnType, Label
from zkp_nb.util.arrays import np, npt

MIN_CODED_ROWS: Final = 1 << 12
"""Shorter columns are not worth dictionary encoding."""

MAX_CODES: Final = 1 << 16


@dataclass(frozen=True, eq=False)
class Part:
    """One vector of cells of a column: what becomes one commitment.

    Attributes:
        label: one of `ColumnType.parts`, or `null`, the companion of a nullable column.
        cells: C-contiguous and read-only. int64, uint64 or bool of shape (n,), or uint8 of shape (n, 32):
            little-endian field elements, canonical (below r). A null row holds 0 in every part but `null`.
    """

    label: Label
    cells: Cells = field(repr=False)

    def __post_init__(self) -> None:
        assert self.cells.flags.c_contiguous
        self.cells.flags.writeable = False

    def __setstate__(self, state: dict[str, Any]) -> None:
        # Dask unpickles arrays in place in a message, at any offset, and the core refuses a misaligned one.
        for name, value in state.items():
            vars(self)[name] = np.require(value, requirements="A") if isinstance(value, np.ndarray) else value

    @property
    def nbytes(self) -> int:
        """The memory that its cells take in this process."""
        return self.cells.nbytes

    @property
    def rows(self) -> int:
        """The number of cells."""
        return len(self.cells)

    def at(self, rows: slice | npt.NDArray[np.integer[Any]]) -> Cells:
        """The cells of some rows."""
        return self.cells[rows] if isinstance(rows, slice) else self.cells.take(rows, axis=0)

    def equals(self, other: Part) -> bool:
        """Whether both hold the same cells in the same layout."""
        pieces = chain([slice(64)], row_blocks(self.rows))  # most columns differ in the first rows
        is_equal = (np.array_equal(self.at(rows), other.at(rows)) for rows in pieces)
        return self is other or (self.rows == other.rows and all(is_equal))


class CodedPart(Part):
    """A dictionary-encoded part. Its `cells` are decoded on first use, and committing does not use them.

    Attributes:
        values: one cell for each distinct value of the column, in order of first occurrence.
        codes: the index of each row's value, as uint16. All parts of a column share them.
    """

    def __init__(self, label: Label, values: Cells, codes: Cells) -> None:
        object.__setattr__(self, "label", label)
        self.values, self.codes = values, codes

    @cached_property
    def cells(self) -> Cells:
        return Part(self.label, self.at(slice(None))).cells

    @property
    def nbytes(self) -> int:
        """The memory that its cells take once they are decoded."""
        return self.rows * self.values[:1].nbytes

    @property
    def rows(self) -> int:
        return len(self.codes)

    def at(self, rows: slice | npt.NDArray[np.integer[Any]]) -> Cells:
        return self.values.take(self.codes[rows], axis=0)


class IntegerPart(Part):
    """A part of a witness column that holds small integers. Proving uses `numbers`, and never stores its `cells`.

    Attributes:
        numbers: signed integers of at most 64 bits.
        is_wide: the cells are field elements, and not int64.
    """

    def __init__(self, label: Label, numbers: Cells, *, is_wide: bool) -> None:
        object.__setattr__(self, "label", label)
        self.numbers = numbers
        self.is_wide = is_wide

    @property
    def cells(self) -> Cells:
        return self.at(slice(None))

    @property
    def nbytes(self) -> int:
        return self.numbers.nbytes

    @property
    def rows(self) -> int:
        return len(self.numbers)

    def at(self, rows: slice | npt.NDArray[np.integer[Any]]) -> Cells:
        chosen = self.numbers[rows]
        numbers = np.ascontiguousarray(chosen, np.int64)
        return vectors.scale_to_field(numbers, 1) if self.is_wide else numbers


def held_cells(part: Part) -> Cells:
    """The values of a part without a conversion, for a caller that also takes signed integers of any width."""
    return part.numbers if isinstance(part, IntegerPart) else part.cells


@dataclass(frozen=True, eq=False)
class Column:
    """A named column: its public type and its cells.

    Attributes:
        parts: those of its type; then `null` if and only if `nullable`.
        texts: a sample of its strings (all, if there are few), since hashes cannot be inverted. A `Texts` can look
            up the others. They never leave this process.
        floats: for a rounded column, the float codes before rounding, 0 where null. Also local to this process.
        was_float32: it was read from float32 values, whose binary values libraries compute with. Local too.
    """

    name: str
    type: ColumnType
    nullable: bool
    parts: tuple[Part, ...]
    texts: tuple[str, ...] = field(default=(), repr=False)
    floats: Cells | None = field(default=None, repr=False)
    was_float32: bool = field(default=False, repr=False)

    @classmethod
    def of(
        cls,
        name: str,
        type_: ColumnType,
        cells: Sequence[Cells],
        null: Cells | None,
        texts: tuple[str, ...] = (),
        codes: Cells | None = None,
    ) -> Column:
        """A column from its vectors, one for each part of the type; `null` is None where there are none.

        With `codes`, the vectors hold the distinct values, as in `CodedPart`.
        """
        parts = [
            Part(label, vector) if codes is None else CodedPart(label, vector, codes)
            for label, vector in zip(type_.parts, cells, strict=True)
        ]
        every = (*parts, *([] if null is None else [Part("null", null)]))
        return cls(name, type_, null is not None, every, texts)

    def take(self, rows: npt.NDArray[np.integer[Any]]) -> Column:
        """The values in these rows."""
        parts = (Part(part.label, part.at(rows)) for part in self.parts)
        return Column(self.name, self.type, self.nullable, tuple(parts), self.texts)

    def as_non_nullable(self) -> Column:
        """The same values in a non-nullable column. This column must have no nulls."""
        return Column.of(self.name, self.type, self.data, None, self.texts)

    def as_nullable(self) -> Column:
        """The same values in a column that can have nulls."""
        if self.nullable:
            return self
        null = Part("null", np.zeros(self.rows, np.bool_))
        return replace(self, nullable=True, parts=(*self.parts, null))

    def fitting_texts(self) -> list[str]:
        """The `texts` that fit its type. An unused category may be too long."""
        return [text for text in self.texts if not self.type.length or len(text.encode()) <= self.type.length]

    def row_texts_if_known(self) -> list[str | None] | None:
        """The string in each row, None where null; or None if the string of some row is unknown."""
        heads, null = self.parts[0].cells, self.null
        texts = np.full(len(heads), None, np.object_)
        left = np.ones(len(heads), np.bool_) if null is None else ~null
        for text in self.fitting_texts():
            head, *_ = cast("tuple[int, ...]", self.type.encode_scalar(text))
            here = left & (heads == np.uint64(head))
            texts[here] = text
            left &= ~here
        return None if left.any() else texts.tolist()

    def strings_by_head(self, heads: Cells) -> dict[int, bytes]:
        """The UTF-8 of the strings with these heads, as far as the column knows them, and maybe of a few others."""
        few = {hash_scalar("text", each.encode())[0]: each.encode() for each in self.texts}
        find = getattr(self.texts, "find", None)
        return few | find(heads) if find and not {*heads.tolist()} <= {*few} else few

    def part(self, label: Label) -> Part:
        """The part of that label.

        Raises:
            TableError: the column has no such part.
        """
        for part in self.parts:
            if part.label == label:
                return part
        raise TableError(f"Column {self.name!r} of type {self.type.describe()} has no part {label!r}.")

    @property
    def rows(self) -> int:
        """The number of values."""
        return self.parts[0].rows

    @property
    def data(self) -> tuple[Cells, ...]:
        """The vectors of the parts without the null companion."""
        return tuple(part.cells for part in self.parts if part.label != "null")

    @property
    def null(self) -> Cells | None:
        """The null companion's cells (bool), or None where the column is not nullable."""
        return self.part("null").cells if self.nullable else None

    def schema_json(self) -> dict[str, Any]:
        """Name, type and nullability, as they stand in a dataset's record."""
        return {"name": self.name, "type": self.type.to_json(), "nullable": self.nullable}
