"""Keeps a source in its method, although the charts of it cannot be confirmed.

Earlier releases confirmed a table for most charts, whatever their options. Such a job must go on, with its charts left
out. A method needs an output for each source, so it gets one that says nothing about the data.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Sequence
from pathlib import Path
from typing import Final

from zkp_nb.formats.methods.placeholders import placeholder_plan
from zkp_nb.formats.methods.template import Template
from zkp_nb.methods.compilation import CompiledOutput, CompiledResult

NOTHING_CONFIRMED: Final = "No result can be confirmed, so readers will get no figure."


def placeholder_outputs(
    results: Iterable[CompiledResult], outputs: Sequence[CompiledOutput], with_rows: Container[str]
) -> list[CompiledOutput]:
    """One for each source that an unconfirmed chart draws, and none of the outputs reads."""
    read = {source for output in outputs if output.template for source in output.template.sources}
    locations = {
        source: compiled.site.location
        for compiled in results
        if compiled.result.status == "unconfirmed"
        if compiled.draws_aggregates or compiled.result.name in with_rows or not outputs
        for source in compiled.drawn_sources
        if source not in read
    }
    return [
        CompiledOutput(Path(f"nothing_from_{source}.csv"), location, Template(plan=placeholder_plan(source)))
        for source, location in locations.items()
    ]
