"""Which rows are behind each figure of a publication. A footprint is as confidential as the data."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from io import BytesIO
from itertools import pairwise
from pathlib import Path
from typing import Final, NamedTuple, TypeAlias
from zipfile import BadZipFile

import numpy as np
import numpy.typing as npt

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.formats.documents import Frozen
from zkp_nb.stories.methods.checks.cumulative.row_keys import TableRows
from zkp_nb.stories.methods.checks.cumulative.splits import Split, split_arrays, splits_in

Amounts: TypeAlias = npt.NDArray[np.float32]

NO_AMOUNTS: Final = -1

TESTS: Final = "test of "
"""Begins the family of a column's *trials*: the sets of rows of which a count or a rate says how many pass a test."""


class Figure(NamedTuple):
    """One published number.

    Attributes:
        result: the result that shows it; "" for the number of rows in a source.
        classes, weights: the classes of its rows, and how often it takes each row of these.
        amounts: for a sum or a mean, the place in `Footprint.amounts` of what each row adds.
    """

    result: str
    families: tuple[str, ...]
    classes: Places
    weights: Places
    amounts: int = NO_AMOUNTS

    @property
    def is_trial(self) -> bool:
        """Whether it only stands for the rows on which a column was tested."""
        return all(family.startswith(TESTS) for family in self.families)


class SourceRows(NamedTuple):
    """The rows of a source, and how the review decided who its people are; see `People`."""

    rows: TableRows
    person_column: str
    assumption: str


class _Index(Frozen):
    """All of a file but its arrays."""

    sources: dict[str, tuple[str, str]]
    figures: list[tuple[str, tuple[str, ...], int, int]]
    amounts: int


@dataclass(frozen=True, eq=False, repr=False)
class Footprint:
    """The figures of one publication. The rows of its sources are numbered in sequence.

    Attributes:
        classes: of each row. The rows of one class are in the same figures.
        amounts: arrays with a number for each row, of which several figures can share one.
        splits: how it tells rows apart, if it is a covered answer. Those of a story are made when they are needed.
    """

    sources: Mapping[str, SourceRows]
    classes: Places
    amounts: Sequence[Amounts]
    figures: Sequence[Figure]
    splits: Sequence[Split] = ()

    def count_people(self) -> int:
        """The number of people in the figures of its results, or in its sources if no figure was traced."""
        people = np.concatenate([source.rows.people for source in self.sources.values()])
        shown = [figure.classes for figure in self.figures if figure.result and not figure.is_trial]
        if shown:
            people = people[np.isin(self.classes, np.concatenate(shown))]
        return len(np.unique(people[people >= 0]))

    def to_bytes(self) -> bytes:
        """Its file, an archive of numpy arrays."""
        index = _Index(
            sources={name: (own.person_column, own.assumption) for name, own in self.sources.items()},
            figures=[(own.result, own.families, len(own.classes), own.amounts) for own in self.figures],
            amounts=len(self.amounts),
        )
        nothing = np.zeros(0, np.int32)
        arrays: dict[str, npt.NDArray[np.generic]] = {
            "index": np.frombuffer(index.model_dump_json().encode(), np.uint8),
            "classes": self.classes.astype(np.int32),
            "members": np.concatenate([nothing, *(own.classes for own in self.figures)]).astype(np.int32),
            "weights": np.concatenate([nothing, *(own.weights for own in self.figures)]).astype(np.int32),
        }
        arrays |= {f"amounts {number}": amounts for number, amounts in enumerate(self.amounts)}
        for number, source in enumerate(self.sources.values()):
            arrays |= {f"{field} {number}": array for field, array in source.rows._asdict().items()}
        arrays |= split_arrays(self.splits)
        file = BytesIO()
        np.savez(file, **arrays)  # type: ignore[arg-type]
        return file.getvalue()

    @classmethod
    def read(cls, path: Path) -> Footprint | None:
        """The footprint in a file of the author's own project. None if it is missing or damaged."""
        try:
            with path.open("rb") as file, np.load(file, allow_pickle=False) as arrays:
                return cls._from_arrays(arrays)
        except OSError, ValueError, KeyError, TypeError, EOFError, BadZipFile, NotImplementedError:
            return None

    @classmethod
    def _from_arrays(cls, arrays: Mapping[str, npt.NDArray[np.generic]]) -> Footprint:
        index = _Index.model_validate_json(arrays["index"].tobytes())
        sources = {}
        for number, (name, (column, assumption)) in enumerate(index.sources.items()):
            required = [arrays[f"{field} {number}"] for field in ("keys", "heads", "people")]
            optional = [
                arrays.get(f"{field} {number}", np.zeros(0, np.uint64)) for field in ("identities", "names")
            ]
            rows = TableRows._make(required + optional)
            sources[name] = SourceRows(rows, column, assumption)
        members = arrays["members"].astype(np.int64)
        weights = arrays["weights"].astype(np.int64)
        spans = pairwise(np.cumsum([0, *(size for _, _, size, _ in index.figures)]))
        figures = [
            Figure(result, families, members[start:end], weights[start:end], amounts)
            for (result, families, _, amounts), (start, end) in zip(index.figures, spans, strict=True)
        ]
        amounts = [arrays[f"amounts {number}"].astype(np.float32) for number in range(index.amounts)]
        return cls(sources, arrays["classes"].astype(np.int64), amounts, figures, splits_in(arrays))
