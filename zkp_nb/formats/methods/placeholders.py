"""The constant outputs that a stored method may have for sources of which nothing is confirmed."""

from __future__ import annotations

from typing import Final

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Literal

NOTHING_CONFIRMED: Final = "No result can be confirmed, so readers will get no figure."

_ZERO: Final = op.Named(name="confirmed results", expr=Literal(type="number", value="0"))


def is_empty_method(method: Method) -> bool:
    """Whether it has only placeholders, and so no figure."""
    results = method.notebook.results() if method.notebook else ()
    has_no_figure = all(template.plan.columns == (_ZERO,) for template in method.outputs.values())
    return has_no_figure and not any(result.outputs for result in results)


def without_placeholders(method: Method) -> Method:
    """The method with only the outputs that its script computes."""
    templates = method._result_outputs.items()
    outputs = {name: template for name, template in templates if template.plan.columns != (_ZERO,)}
    if len(outputs) == len(method.outputs):
        return method
    return method.model_copy(update={"outputs": outputs, "row_counts": ""})
