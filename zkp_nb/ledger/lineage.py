"""Finds the entries about some datasets, their ancestors and their descendants, through the log's index."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from zkp_nb.ledger.store import LogReader

MAX_LINEAGE: Final = 500
"""Most entries in one lineage."""

MAX_DATASETS: Final = 80
"""Most dataset ids in one request; they fit into the 8 KB that proxies allow for a URL."""


def lineage_of(
    reader: LogReader, datasets: Sequence[str], *, with_descendants: bool
) -> tuple[list[int], bool]:
    """The indices, ascending, and whether they are all. Distant steps and facts are the first to be left out."""
    found: set[int] = set()
    for index in _related(reader, datasets) if with_descendants else _ancestry(reader, datasets, ()):
        if len(found) == MAX_LINEAGE and index not in found:
            return sorted(found), False
        found.add(index)
    return sorted(found), True


def ancestry_of(reader: LogReader, datasets: Sequence[str], sources: Iterable[str] = ()) -> list[int]:
    """The indices, ascending, of all steps to some datasets, and of the facts about the tables on the way.

    Args:
        sources: tables whose own origin is left out.
    """
    return sorted({*_ancestry(reader, datasets, sources)})


def _ancestry(reader: LogReader, datasets: Sequence[str], sources: Iterable[str]) -> Iterator[int]:
    ancestors: dict[str, None] = dict.fromkeys(sources)
    yield from _walk(reader, datasets, "outputs", "inputs", ancestors)
    # A fact about floats is stated about a rounded copy.
    copies = [
        child
        for dataset in ancestors
        for child, inputs in reader.children_with_facts(dataset).items()
        if inputs <= ancestors.keys()  # A lookup table may be joined to another source every night.
    ]
    yield from _walk(reader, copies, "outputs", "inputs", ancestors)
    for dataset in ancestors:
        yield from sorted(reader.facts(dataset))


def _related(reader: LogReader, datasets: Sequence[str]) -> Iterator[int]:
    ancestors: dict[str, None] = {}
    descendants: dict[str, None] = {}
    yield from _walk(reader, datasets, "outputs", "inputs", ancestors)
    yield from _walk(reader, datasets, "inputs", "outputs", descendants)
    # Whether a step is exact may depend on facts about its other inputs.
    yield from _walk(reader, descendants, "outputs", "inputs", ancestors)
    for dataset in ancestors:
        yield from sorted(reader.facts(dataset))


def _walk(
    reader: LogReader, start: Iterable[str], role: str, onward: str, seen: dict[str, None]
) -> Iterator[int]:
    """Breadth first: from a dataset to the steps that have it in `role`, and on to their datasets in `onward`."""
    waiting = deque(start)
    while waiting:
        dataset = waiting.popleft()
        if dataset in seen:
            continue
        seen[dataset] = None
        yield from reader.naming(dataset, ("dataset",))
        for index in reader.naming(dataset, (role,)):
            following = sorted(each for each, its in reader.mentions(index) if its == onward)
            waiting += following
            if following or role == "outputs":
                yield index
