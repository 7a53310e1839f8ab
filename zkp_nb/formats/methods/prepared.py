"""The unproven step that made a prepared source (docs/specification/prepared-data.md)."""

from __future__ import annotations

from typing import Annotated, Final

from pydantic import Field

from zkp_nb.formats.documents import Frozen

MAX_CODE: Final = 2_000
MAX_INPUTS: Final = 64

_Number = Annotated[int, Field(ge=1, lt=2**31)]


class PreparedStep(Frozen):
    """A step of the author's notebook whose value is committed as a source. All its fields are the author's word.

    Attributes:
        cell, line: where the step stands. Only code cells count.
        code: its statement, with `...` in place of the literals.
        inputs: the method's other sources that it reads.
        adds_columns: it gives only columns, for rows that the method derives itself.
        is_committed: the author had committed its value in a running notebook.
    """

    cell: _Number
    line: _Number
    code: Annotated[str, Field(max_length=MAX_CODE)] = ""
    inputs: Annotated[tuple[Annotated[str, Field(max_length=180)], ...], Field(max_length=MAX_INPUTS)] = ()
    adds_columns: bool = False
    is_committed: bool = False
