"""Keeps the values of a run that met a refusal from passing for the author's.

A refused step may have taken a fallback, and passed it on through any variable, file or library. So all data that were
prepared from that step on are in doubt. A result from them stays only if the notebook's saved output shows it.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from zkp_nb.stories.methods.marks.draft import NotebookDraft
from zkp_nb.stories.methods.marks.outcomes import Outcome

_DETAIL: Final = (
    "This step {cause}. The data that are prepared after it may therefore not be those of your own run. "
    "Show the result as a table or as text, run its cell, and publish from the open notebook, whose kernel has them. "
    "Or save that step's values in a file, and read them from there."
)


def doubted_results(draft: NotebookDraft) -> dict[str, list[str]]:
    """Returns the results that read data which were prepared after a refusal, each with those sources."""
    preparation = draft.preparation
    refusal = preparation.values.refusal if preparation and preparation.values else None
    if not (preparation and refusal):
        return {}
    first = (refusal.statement.cell, refusal.statement.line)
    doubted = [
        name
        for name, step in draft.prepared.items()
        if (step.statement.cell, step.statement.line) >= first and step.point not in preparation.given
    ]
    results = {}
    for compiled in draft.selection.all_results:
        sources = [name for name in draft.prepared_behind(compiled) if name in doubted]
        if sources and compiled.outputs:
            results[compiled.result.name] = sources
    return results


def blame_refusal(
    draft: NotebookDraft, doubted: Mapping[str, list[str]], outcomes: Mapping[str, Outcome]
) -> dict[str, Outcome]:
    """Returns the true cause for each doubted result that is left out. The draft then wants the kernel's values."""
    changed = {}
    for name, sources in doubted.items():
        is_random = not draft.unrepeated.isdisjoint(sources)
        if is_random or outcomes[name].state not in ("different", "unconfirmed"):
            continue
        assert draft.preparation
        assert draft.preparation.values
        assert draft.preparation.values.refusal
        statement, cause = draft.preparation.values.refusal
        changed[name] = Outcome("unconfirmed", _DETAIL.format(cause=cause), (statement.cell, statement.line))
    draft.unrepeated.update(source for name in changed for source in doubted[name])
    return changed
