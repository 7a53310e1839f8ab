"""Finds the earlier table that a new frame is probably a saved copy of, and says how the two differ.

The vault holds no data, so it keeps an *outline* of each table: its row count, and the kind and digest of each column.
It is found by each of those digests, so a search takes no longer as a project ages. A copy of an old table is found by
any column that few later tables share. A table with other values is only compared with the newest of its shape.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from zkp_nb.circuits.wording import first_few, listed, quoted
from zkp_nb.formats.documents import Frozen
from zkp_nb.formats.records import canonical_json, sha256_hex
from zkp_nb.proving.vault import Vault
from zkp_nb.table import Table
from zkp_nb.util.reasons import Reason

_NOTE: Final = "outline"
_NEWEST: Final = 4
"""How many tables a search gives for one column, one set of names, or one number of rows."""

_SAVED_INDEX: Final = frozenset({"Unnamed: 0", ""})
"""What pandas and polars call the column in which `to_csv` writes an unnamed index."""

_NUMBERS: Final = frozenset({"decimal", "float64"})
_USE_PARQUET: Final = "Save it as Parquet, which keeps types and values."


class Outline(Frozen):
    """What identifies the columns of a frame, under their real names and before any rounding.

    Attributes:
        digests: of each column's values, in hexadecimal.
    """

    n_rows: int
    kinds: dict[str, str]
    digests: dict[str, str]
    dataset_id: str = ""

    @classmethod
    def of(cls, table: Table) -> Outline:
        """The outline of a table that is not committed yet."""
        kinds = {column.name: column.type.kind for column in table.columns}
        digests = dict(zip(table.names, map(bytes.hex, table.column_digests), strict=True))
        return cls(n_rows=table.n_rows, kinds=kinds, digests=digests)

    @property
    def data_names(self) -> set[str]:
        """The names of its columns, without that of a saved index."""
        return self.digests.keys() - _SAVED_INDEX

    def save(self, vault: Vault, dataset_id: str) -> None:
        """Keeps it as the outline of a dataset."""
        note = self.model_copy(update={"dataset_id": dataset_id}).model_dump_json()
        key = f"{_NOTE} {self.n_rows} {_key_of(self.data_names)} {dataset_id}"
        vault.put_note(key, dataset_id, note, self._search_terms())

    def _search_terms(self) -> set[str]:
        return {*map(_column_term, self.digests.values()), self._names_term(), f"rows {self.n_rows}"}

    def _names_term(self) -> str:
        return f"names {_key_of(self.data_names)}"

    def changed_columns(self, earlier: Outline) -> list[str]:
        """Its columns that an earlier table lacks, or has with other values or in another type."""
        return [name for name, digest in self.digests.items() if earlier.digests.get(name) != digest]

    def added_index(self, earlier: Outline) -> set[str]:
        """Its columns that hold a saved index, and that an earlier table lacks."""
        return (self.digests.keys() - earlier.digests.keys()) & _SAVED_INDEX

    def may_have_lost_digits(self, earlier: Outline, name: str) -> bool:
        """Whether a changed column held floats, which a reader may have parsed inexactly."""
        return earlier.kinds[name] == "float64" and self.kinds[name] in _NUMBERS

    def count_equal_columns(self, earlier: Outline) -> int:
        """The number of its columns that an earlier table has too."""
        return len(self.digests) - len(self.changed_columns(earlier))

    def lookalikes(self, vault: Vault, other_forms: Iterable[Outline] = ()) -> list[Outline]:
        """The tables that have the same column names, or most of its columns. The most similar come first.

        Args:
            other_forms: of its columns, by which an earlier table is found too.
        """
        terms = self._search_terms().union(*(form._search_terms() for form in other_forms))
        similar = []
        for note in vault.newest_notes(terms, _NEWEST):
            earlier = Outline.model_validate_json(note)
            has_most_columns = 2 * self.count_equal_columns(earlier) > len(self.digests)
            if has_most_columns or earlier.data_names == self.data_names:
                similar.append(earlier)
        return sorted(similar, key=self.similarity, reverse=True)

    def is_common(self, vault: Vault, columns: Iterable[str]) -> bool:
        """Whether so many tables have its names and each of these columns that a search by them may miss one."""
        terms = [self._names_term(), *(_column_term(self.digests[name]) for name in columns)]
        return all(len(vault.newest_notes([term], _NEWEST)) == _NEWEST for term in terms)

    def similarity(self, earlier: Outline) -> tuple[int, bool, bool]:
        """Sorts the tables that it may be a copy of."""
        has_same_names = earlier.data_names == self.data_names
        return self.count_equal_columns(earlier), has_same_names, earlier.n_rows == self.n_rows

    def difference(self, earlier: Outline) -> Reason:
        """How it differs from an earlier table, and what to do if it was meant to be that. It quotes no value."""
        if self.n_rows != earlier.n_rows:
            return Reason(
                f"It has {self.n_rows:,} rows, and not {earlier.n_rows:,}.",
                "Read the whole file unchanged, and select rows in a later statement.",
            )
        if self.added_index(earlier):
            return Reason(
                "Its index was saved as a further column.",
                "Save it with index=False, or read it with index_col=0.",
            )
        if odd := sorted(self.digests.keys() ^ earlier.digests.keys()):
            return Reason(
                f"Only one of the two has {listed(first_few([*map(quoted, odd)], 6))}.",
                "Save and read all columns, and select or rename them in a later statement.",
            )
        changed = self.changed_columns(earlier)
        if not changed:
            return Reason("Its columns are in another order.", _USE_PARQUET)
        # A CSV file has no types, so its dates are the least likely cause.
        name = min(changed, key=lambda column: earlier.kinds[column] in ("date", "timestamp"))
        if self.may_have_lost_digits(earlier, name):
            return Reason(
                f"Column {quoted(name)} has other values.",
                "If the file is unchanged, its reader lost a last digit. Use engine='pyarrow', or save it as Parquet.",
            )
        return _column_difference(name, self.kinds[name], earlier.kinds[name])


def _column_difference(name: str, kind: str, earlier_kind: str) -> Reason:
    other_values = f"Column {quoted(name)} has other values."
    if kind == earlier_kind == "text":
        return Reason(
            other_values,
            "If the file is unchanged, its empty strings or its NA were read as missing. " + _USE_PARQUET,
        )
    if kind == earlier_kind:
        return Reason(other_values, "Read the file unchanged, and make corrections in a later statement.")
    return Reason(f"Column {quoted(name)} was of the type {earlier_kind}, and is now {kind}.", _USE_PARQUET)


def _column_term(digest: str) -> str:
    return digest[:16]


def _key_of(names: Iterable[str]) -> str:
    return sha256_hex(canonical_json(sorted(names)))[:16]
