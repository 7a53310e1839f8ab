"""Remedies that depend on what a step's code calls. None changes what the code means, or repeats what it has."""

from __future__ import annotations

from typing import Final, NamedTuple

from zkp_nb.proving.vault.step_notes import StepNote


class _Option(NamedTuple):
    """An argument by which some calls promise the order of their rows."""

    calls: tuple[str, ...]
    spellings: tuple[str, ...]
    argument: str


_OPTIONS: Final = (
    _Option(("sort_values", "argsort"), ("stable", "mergesort"), 'kind="stable"'),
    _Option(("sort", "sort_by", "unique", "group_by"), ("maintain_order=True",), "maintain_order=True"),
    _Option(("join",), ("maintain_order",), 'maintain_order="left"'),
)
_DRAWS: Final = frozenset(
    {"sample", "shuffle", "permutation", "choice", "resample", "split", "train_test_split"}
)
_SEEDS: Final = ("random_state", "seed", "default_rng", "RandomState")

ACCEPT_ROWS: Final = "A reader can accept the rows as your choice."


def order_remedy(note: StepNote | None) -> str:
    """Returns how a step can fix the order of its rows, or of those that it sorts."""
    for option in _OPTIONS if note else ():
        called = next((call for call in option.calls if note and call in note.calls), None)
        if note and called and not any(spelling in note.code for spelling in option.spellings):
            return f"Give that `{called}` the argument `{option.argument}`."
    if note and draws_rows(note) and not _has_seed(note):
        return "Give that draw an integer seed."
    if note and "sort_values" in note.calls and "key=" in note.code:
        return "Compute the sort key as a column in a step of its own, and sort by that column."
    return "End its sort keys with a column that has no repeated values."


def draws_rows(note: StepNote) -> bool:
    """Returns whether a step's code calls a function that draws rows at random."""
    return not _DRAWS.isdisjoint(note.calls)


def draw_remedy(note: StepNote | None) -> str:
    """Returns the remedy for rows that were drawn in a way for which no cause is known."""
    if note and _has_seed(note):
        return f"No supported call is known to draw the same rows. {ACCEPT_ROWS}"
    return f"If the rows are drawn at random, give that draw an integer seed. {ACCEPT_ROWS}"


def _has_seed(note: StepNote) -> bool:
    return any(word in note.code for word in _SEEDS)
