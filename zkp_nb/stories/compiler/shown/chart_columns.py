"""Finds the columns of a table that an unsupported chart draws, by the names that its code spells."""

from __future__ import annotations

import ast
import re
from collections.abc import Sequence
from functools import lru_cache
from typing import Final

from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.python.script import Location
from zkp_nb.stories.compiler.objects.values import is_constant
from zkp_nb.stories.compiler.prepared.derivations import Step
from zkp_nb.stories.compiler.session import current

_MAY_DRAW_LESS: Final = re.compile(
    r"(?i)range\w*['\"]?\s*[=:]|lim\b|domain|maxdepth|filter|view|transform|aggregate|visible"
)
"""With such a word, a chart may hide rows or add them up."""

_FIELD: Final = re.compile(r"@\{([^{}]+)\}|@(\w+)|^(?:\w+\()?([^():]+)\)?(?::[A-Z])?$")
"""A column in a tooltip, or in a shorthand such as `sum(pay):Q`."""

_SUMMARY: Final = re.compile(r"\w+\(.*\)(:[A-Z])?")

_parse = lru_cache(maxsize=4)(ast.parse)


def drawn_columns(
    frame: DataFrame, figures: Sequence[int], consumers: Sequence[Step]
) -> tuple[list[int], bool]:
    """Returns the positions of the columns to publish, and whether the chart is known to show all their values.

    These are all labels, and the figures that the code names, or else all figures.

    Args:
        figures: the positions of the columns that are no labels.
        consumers: the operations that get the table on its way into the chart.
    """
    labels = list(frame.columns)
    every_place = list(range(len(labels)))
    first = consumers[0]
    later = [*_statements_from(first.location), *_statements_from(first.statement)]
    nodes = [node for statement in later for node in ast.walk(statement)]
    strings = [other for step in consumers for other in step.others if isinstance(other, str)]
    if set(strings).isdisjoint(labels):
        # Later calls name the columns, as they do for a source of Bokeh. In a loop, a variable may name further ones.
        if any(isinstance(node, ast.For | ast.comprehension) for node in nodes):
            return every_place, False
        strings = [
            node.value for node in nodes if isinstance(node, ast.Constant) and isinstance(node.value, str)
        ]
    named = set(strings)
    named.update(name for string in strings for match in _FIELD.findall(string) for name in match)
    if not any(labels[place] in named for place in figures):
        return every_place, False
    places = [place for place in every_place if place not in figures or labels[place] in named]
    keys = [level.name for level in frame.levels if level.name is not None]
    names_all = named.issuperset([*keys, *(labels[place] for place in places)])
    return places, names_all and _draws_as_given(consumers, strings, later)


def _draws_as_given(consumers: Sequence[Step], strings: Sequence[str], later: Sequence[ast.stmt]) -> bool:
    """Whether a plotting library gets only this table and constants, and is not told to hide or add up rows."""
    step, *further = consumers
    is_plotting = step.function is not None and bool(step.function.is_display and step.function.dotted_name)
    if further or not is_plotting or len(step.operands) > 1 or not is_constant(step.others):
        return False
    is_added_up = any(map(_SUMMARY.fullmatch, strings))
    return not is_added_up and not any(_MAY_DRAW_LESS.search(ast.unparse(statement)) for statement in later)


def _statements_from(location: Location) -> list[ast.stmt]:
    """Returns the statements from a line to the end of its function, or else of its cell."""
    text = next(text for text in current().code.texts.values() if text.name == location.file)

    def reaches_line(node: ast.stmt) -> bool:
        end = text.location(node.end_lineno or node.lineno)
        return end.cell == location.cell and end.line >= location.line

    module = _parse(text.code)
    body = module.body
    for node in ast.walk(module):  # An inner function comes after the outer one.
        if (
            isinstance(node, ast.FunctionDef)
            and reaches_line(node)
            and text.location(node.lineno).line <= location.line
        ):
            body = node.body
    return list(filter(reaches_line, body))
