"""The method of a notebook that has charts of its data, and no result that can be confirmed.

Earlier releases confirmed a table for most charts, whatever their options. Such a job must go on, with its charts left
out. A method needs an output for each source, so it gets one that says nothing about the data.
"""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from typing import Final

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Literal
from zkp_nb.methods.compilation import CompiledOutput, CompiledResult

NOTHING_CONFIRMED: Final = "No result can be confirmed, so readers will get no figure."
_ZERO: Final = op.Named(name="confirmed results", expr=Literal(type="number", value="0"))


def placeholder_outputs(results: Iterable[CompiledResult]) -> list[CompiledOutput]:
    """One for each source that an unconfirmed chart draws."""
    locations = {
        source: compiled.site.location
        for compiled in results
        if compiled.result.status == "unconfirmed"
        for source in compiled.drawn_sources
    }
    return [
        CompiledOutput(Path(f"nothing_from_{source}.csv"), location, Template(plan=_placeholder(source)))
        for source, location in locations.items()
    ]


def is_empty_method(method: Method) -> bool:
    """Whether it has only placeholders, so that there is nothing to compare with its script."""
    results = method.notebook.results() if method.notebook else ()
    has_no_figure = all(template.plan.columns == (_ZERO,) for template in method.outputs.values())
    return has_no_figure and not any(result.outputs for result in results)


def _placeholder(source: str) -> op.Project:
    one_row = op.Aggregate(
        input=op.Scan(table=source), measures=(op.Measure(name="count", function="count"),)
    )
    return op.Project(input=one_row, columns=(_ZERO,))
