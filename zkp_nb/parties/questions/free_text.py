"""Finds the asker's text that the preview of an answer lacks.

An answer holds the whole question, and readers can open all of it: a sentence that is printed for no row, the format of
a column that does not exist, the heading of a CSV file, or the name of an intermediate column.
"""

from __future__ import annotations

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


def unseen_text_sentences(question: Method, preview: Iterable[str]) -> list[str]:
    """A sentence with each text of a question that is not in these lines, if there is any."""
    seen = "\n".join(preview)
    columns = {column for source in question.sources.values() for column in source.columns}
    paths = {f"shown/{output}.csv" for output in question.outputs}
    known = _USUAL_WORDS.union(columns, paths, question.sources)
    texts = dict.fromkeys(
        text.strip() for text in _texts_in((question.notebook, question.files, question.outputs))
    )
    unseen = [fence(text) for text in texts if text not in known and text not in seen]
    if not unseen:
        return []
    return [f"Readers can also find these names and words of the asker's in the answer: {', '.join(unseen)}."]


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
