"""Finds the asker's text that the preview of an answer lacks.

An answer holds the whole question, and readers can open all of it: a sentence that is printed for no row, the format of
a column that does not exist, the heading of a CSV file, or the name of an intermediate column.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Final, Literal, get_origin

from pydantic import BaseModel

from zkp_nb.circuits.naming import fence
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.notebook import LAYOUT_COLUMNS
from zkp_nb.formats.plan.expressions import Call
from zkp_nb.formats.plan.functions import FUNCTIONS

_FORMAT_FIELDS: Final = frozenset({"colour", "omitted", "paint", "roles", "spec", "stops"})
"""Their types allow no free text. Any other field is searched, including one that is added later."""

_USUAL_WORDS: Final = LAYOUT_COLUMNS | {"true", "false", "int", "float", "value"}

_STEMS: Final = "|".join([
    "avg", "category", "cell", "count", "first", "last", "len", "line", "max", "mean", "min", "proportion", "quantile",
    "row", "row_position", "row_rank", "size", "sum", "sum_count", "var_pop", "var_samp",
])  # fmt: skip
"""From these, a column's name and a counter, the compiler makes up names such as `avg_pay` and `row_rank_2`."""


def unseen_text_sentences(question: Method, preview: Iterable[str]) -> list[str]:
    """A sentence with each text of a question that is not in these lines, if there is any."""
    seen = "\n".join(preview)
    columns = {column for source in question.sources.values() for column in source.columns}
    paths = {f"shown/{output}.csv" for output in question.outputs}
    known = _USUAL_WORDS.union(columns, paths, question.sources)
    texts = dict.fromkeys(
        text.strip() for text in _texts_in((question.notebook, question.files, question.outputs))
    )
    made_up = _made_up_names(columns)
    unseen = []
    for text in texts:
        # The compiler names the count of a label after it, and the label is listed by itself.
        is_label_count = text.startswith("rows of ") and text.removeprefix("rows of ") in texts
        if not (text in known or text in seen or is_label_count or made_up.fullmatch(text)):
            unseen.append(fence(text))
    if not unseen:
        return []
    return [f"Readers can also find these names and words of the asker's in the answer: {', '.join(unseen)}."]


def _made_up_names(columns: Iterable[str]) -> re.Pattern[str]:
    """Matches the compiler's own names and small numbers. An asker could write them, but say nothing with them."""
    column = "|".join(map(re.escape, columns))
    mention = rf"(?:{column})|\{{(?:{column})\}}|\((?:{column})\)"
    return re.compile(rf"(?:(?:{_STEMS})[_ ]?)?(?:{mention})?(?:_?[0-9]{{1,3}})?")


def _texts_in(value: object) -> Iterator[str]:
    pending = [value]
    while pending:
        match part := pending.pop():
            case str():
                yield part
            case Call() if part.function in FUNCTIONS:
                pending.append(part.args)
            case BaseModel():
                pending.append(tuple(_free_fields(part)))
            case Mapping():
                pending.append(tuple(part.items()))
            case tuple() | list():
                pending += reversed(part)


def _free_fields(model: BaseModel) -> Iterator[object]:
    for name, field in type(model).model_fields.items():
        value = getattr(model, name)
        is_fixed = name in _FORMAT_FIELDS or get_origin(field.annotation) is Literal
        if not is_fixed and value != field.default:
            yield value
