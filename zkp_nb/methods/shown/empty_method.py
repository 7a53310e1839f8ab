"""The method of a notebook that has charts of its data, and no result that can be confirmed.

Earlier releases confirmed a table for most charts, whatever their options. Such a job must go on, with its charts left
out. A method needs an output for each source, so it gets one that says nothing about the data.
"""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from typing import Final

from zkp_nb.formats.methods.placeholders import placeholder_plan
from zkp_nb.formats.methods.template import Template
from zkp_nb.methods.compilation import CompiledOutput, CompiledResult

NOTHING_CONFIRMED: Final = "No result can be confirmed, so readers will get no figure."


def placeholder_outputs(results: Iterable[CompiledResult]) -> list[CompiledOutput]:
    """One for each source that an unconfirmed chart draws."""
    locations = {
        source: compiled.site.location
        for compiled in results
        if compiled.result.status == "unconfirmed"
        for source in compiled.drawn_sources
    }
    return [
        CompiledOutput(Path(f"nothing_from_{source}.csv"), location, Template(plan=placeholder_plan(source)))
        for source, location in locations.items()
    ]
