"""A column whose name is a string of the data, as in `df[f"count_{code}"]`."""

from __future__ import annotations

import re
from typing import Final

from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.formats.plan.expressions import Call, Expr, Literal
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.stories.compiler.control_flow import flow
from zkp_nb.stories.compiler.control_flow.guards import Guard, any_of, both, negate
from zkp_nb.stories.compiler.objects.categories import has_placeholder
from zkp_nb.stories.compiler.objects.dictionaries import is_same_key
from zkp_nb.stories.compiler.objects.values import Choice, Value
from zkp_nb.stories.compiler.session import current

_MAX_COLUMNS: Final = 64


def chosen_column(frame: DataFrame, name: Scalar) -> Value:
    """The name as a choice among the frame's labels. The real file may have more, so that it is one is a condition."""
    pattern = re.compile(_pattern_of(without_checks(name.col.expr)), re.DOTALL)
    labels = [label for label in frame.columns if isinstance(label, str) and pattern.fullmatch(label)]
    if not 0 < len(labels) <= _MAX_COLUMNS or has_placeholder(frame):
        return current().unknown(
            f"The data choose among {len(labels)} columns, and 1 to {_MAX_COLUMNS} are supported.",
            "Use `melt`, and merge on the name of the column.",
        )
    options: list[tuple[Guard, Value]] = []
    is_known: Guard = False
    for label in labels:
        options.append((both(negate(is_known), is_same_key(name, label)), label))
        is_known = any_of([is_known, options[-1][0]])
    flow.assume(is_known)
    return Choice(options)


def _pattern_of(expr: Expr) -> str:
    """Matches at least the strings that an expression can give."""
    if isinstance(expr, Call) and expr.function == "concat":
        return "".join(map(_pattern_of, expr.args))
    return re.escape(expr.value) if isinstance(expr, Literal) and expr.type == "string" else ".*"
