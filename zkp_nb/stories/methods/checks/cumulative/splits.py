"""How an aggregate of an answer tells the rows of a source apart. `cells` combines these splits."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple, TypeAlias

import numpy as np
import numpy.typing as npt

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.formats.documents import Frozen
from zkp_nb.stories.methods.checks.review.influence import Floats

Columns: TypeAlias = tuple[str, ...]
"""The sorted names of the columns that a test or a sum reads."""

FOREIGN: Final = "\0"
"""Stands between the table and the name of a column that a join adds."""

PARTNER: Final = "(partner in a join)"
"""The name of the column that says whether a row has a partner."""


class Tests(NamedTuple):
    """All tests and keys that read the same columns. Each array has an item for each row of the source.

    Attributes:
        outcomes: equal for the rows that each test treats alike.
        values: equal for the rows that have the same values. All are equal if only their presence is tested.
    """

    outcomes: Places
    values: Places


class Sum(NamedTuple):
    """A value that is added up, and its amount in each row of the source, or NaN. A counted value has the amount 1.

    One without columns says that the rows themselves are counted.
    """

    columns: Columns
    amounts: Floats


class Split(NamedTuple):
    """The tests and sums that one aggregate applies to one source.

    Attributes:
        sums: by a digest of their formulas.
    """

    source: str
    tests: Mapping[Columns, Tests]
    sums: Mapping[str, Sum]

    def amounts(self) -> list[Sum]:
        """Returns the sums that are no counts, since some row adds more than 0 or 1."""
        return [own for own in self.sums.values() if not np.isin(np.nan_to_num(own.amounts), (0, 1)).all()]


class _Index(Frozen):
    """For each split, its source, the columns of its tests, and those of its sums."""

    splits: list[tuple[str, list[Columns], dict[str, Columns]]]


def split_arrays(splits: Sequence[Split]) -> dict[str, npt.NDArray[np.generic]]:
    """The members that a footprint's file has for its splits."""
    entries = []
    arrays: dict[str, npt.NDArray[np.generic]] = {}
    for number, split in enumerate(splits):
        summed = {name: total.columns for name, total in split.sums.items()}
        entries.append((split.source, list(split.tests), summed))
        for place, tests in enumerate(split.tests.values()):
            arrays[f"split {number} tests {place}"] = np.stack(tests).astype(np.int32)
        for name, total in split.sums.items():
            arrays[f"split {number} sum {name}"] = total.amounts
    arrays["splits"] = np.frombuffer(_Index(splits=entries).model_dump_json().encode(), np.uint8)
    return arrays


def splits_in(arrays: Mapping[str, npt.NDArray[np.generic]]) -> list[Split]:
    """The inverse of `split_arrays`. A footprint of an earlier release has no splits."""
    if "splits" not in arrays:
        return []
    splits = []
    index = _Index.model_validate_json(arrays["splits"].tobytes())
    for number, (source, tested, summed) in enumerate(index.splits):
        tests = {}
        for place, columns in enumerate(tested):
            stored = arrays[f"split {number} tests {place}"].astype(np.int64)
            outcomes, values = stored[:2]  # A footprint of 0.5.0 has a third row.
            tests[columns] = Tests(outcomes, values)
        sums = {
            name: Sum(columns, arrays[f"split {number} sum {name}"].astype(np.float64))
            for name, columns in summed.items()
        }
        splits.append(Split(source, tests, sums))
    return splits
