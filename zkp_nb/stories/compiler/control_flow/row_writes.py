"""An empty frame to which a loop over the data adds rows with `loc`."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NoReturn

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.symbolic import Symbolic
from zkp_nb.stories.compiler.control_flow.merging import choice_of
from zkp_nb.stories.compiler.objects.dictionaries import add_pairs, distinct_pairs, stored_key
from zkp_nb.stories.compiler.objects.records import fields_of, frame_of_records, items_in, map_entries
from zkp_nb.stories.compiler.objects.values import ABSENT, Value, options_of


class Filling(Symbolic):
    """The frame while the loop runs. It can only be written.

    Attributes:
        added: the `appended` records and the `labelled` ones, which loops carry as any list and dictionary.
    """

    def __init__(self, labels: Sequence[Value]) -> None:
        self._labels = labels
        self.added: dict[str, Value] = {"appended": [], "labelled": {}}

    def __getattr__(self, name: str) -> Value:
        if name.startswith("_"):
            raise AttributeError(name)
        return _Indexer(self) if name in ("loc", "at") else _refuse()

    def as_argument_of(self, builtin: str, *args: Value, **options: Value) -> Value:
        """Its length, which can only be the label of the next row."""
        return _Length(len(self.added["appended"])) if builtin == "len" else _refuse()

    def set_row(self, key: Value, value: Value) -> None:
        """`frame.loc[key] = value`."""
        appended, labelled = self.added.values()
        match key:
            case _Length() if key.entries == len(appended):
                appended.append(self._record(value))
            case Scalar():
                add_pairs(labelled, [(key, self._record(value))])
            case tuple((Scalar() as label, str() as column)):
                earlier, blank = labelled.get(stored_key(label), ABSENT), dict.fromkeys(self._labels)
                records = (
                    (guard, {**(blank if it is ABSENT else it), column: value})
                    for guard, it in options_of(earlier)
                )
                add_pairs(labelled, [(label, choice_of(records))])
            case _:
                _refuse()

    def _record(self, row: Value) -> dict[Value, Value]:
        if self._labels and (cells := fields_of(row)) and not isinstance(row, tuple):
            return {label: cells.get(label) for label in self._labels}
        return dict(zip(self._labels, row, strict=True)) if isinstance(row, list | tuple) else _refuse()

    def as_frame(self) -> DataFrame:
        """The frame after the loop."""
        appended, labelled = self.added.values()
        if bool(appended) == bool(labelled):
            _refuse()
        pairs = distinct_pairs(labelled) or map_entries(appended, lambda record: (None, record))
        records = items_in([record for _, record in items_in(pairs)])
        labels = dict.fromkeys(label for record in records for label in fields_of(record) or _refuse())
        return frame_of_records(pairs, [*labels]).renumbered(bool(appended))


class _Length(Symbolic):
    def __init__(self, entries: int) -> None:
        self.entries = entries

    def __eq__(self, other: object) -> NoReturn:
        _refuse()

    __hash__ = object.__hash__


class _Indexer(Symbolic):
    def __init__(self, frame: Filling) -> None:
        self._frame = frame

    def __setitem__(self, key: Value, value: Value) -> None:
        self._frame.set_row(key, value)


def _refuse() -> NoReturn:
    raise Unsupported(
        "A frame that a loop over the data fills can only get whole rows or single cells, and cannot be read.",
        todo="Collect its rows in a list, and make the frame after the loop.",
    )
