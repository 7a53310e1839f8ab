"""Chooses between packed and hashed strings. A plan that only copies or equates strings needs no more than this."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import Final

from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.values import Value, pack_literals
from zkp_nb.circuits.programs.sources import Source

_LABELS: Final = "packed labels"


def choose_label_encoding(circuit: Circuit, inputs: Collection[Source], *outputs: Source) -> None:
    """Lets strings that no column gives be packed, if a table has packed strings and no new column is hashed."""
    given = [column for source in inputs for column in source.columns if column.type.kind == "text"]
    shown = [column for output in outputs for column in output.columns if column.type.kind == "text"]
    hashed = {column.name for column in given if not column.type.words}
    is_packed = any(column.type.words for column in (*given, *shown)) and all(
        column.type.words or column.name in hashed for column in shown
    )
    circuit.once(_LABELS, lambda: circuit.version > 1 and is_packed)


def packs_labels(circuit: Circuit) -> bool:
    """Whether strings that come from literals or numbers alone are packed."""
    return circuit.once(_LABELS, bool)


def pack_label_literals(rows: Rows, values: Sequence[Value]) -> list[Value]:
    """The values that a row chooses from, with their literals packed unless a hashed string is among them."""
    only_literals = not any(value.tail and not value.literal for value in values)
    return pack_literals(values, always=only_literals and packs_labels(rows.circuit))


def unify_encoding(rows: Sequence[Rows], values: Sequence[Value]) -> list[Value]:
    """Values, each on its own rows, with all strings packed or all hashed. Literals take the encoding of the others."""
    if not any(each.tail and not each.literal for each in values):
        return pack_literals(values)
    if not any(value.words for value in values):
        return [*values]
    from zkp_nb.circuits.plans.strings.encodings import to_hashed  # Other plans are verified without it.

    return [to_hashed(own, each) if each.words else each for own, each in zip(rows, values, strict=True)]
