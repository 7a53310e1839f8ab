"""Keeps the results that rest on prepared data apart from those that are proven from a file.

Whether a result is prepared follows from the tables that its plan scans, and from nothing that the author says of
the result itself.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, listed, rows_text
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.left_out import outputs_by_result
from zkp_nb.formats.methods.prepared import PreparedStep
from zkp_nb.formats.records import DatasetRecord


class PreparedSource(NamedTuple):
    """A prepared source of a method. `record` is None before it is committed."""

    name: str
    step: PreparedStep
    record: DatasetRecord | None = None

    @property
    def sentence(self) -> str:
        """What a reader is told of it."""
        step = self.step
        size = f" ({rows_text(self.record)})" if self.record else ""
        action = "computed these values" if step.adds_columns else "made this table"
        origin = f" from {listed(map(fence, step.inputs))}" if step.inputs else ""
        return (
            f"{fence(self.name)}{size} is prepared data: the author says that cell {step.cell}, line {step.line} "
            f"{action}{origin}. No proof covers that step."
        )


def prepared_sources(
    method: Method, outputs: Iterable[str], records: Mapping[str, DatasetRecord]
) -> list[PreparedSource]:
    """The prepared sources behind some outputs, given the record of each committed source."""
    steps = method._prepared_sources(outputs)
    return [PreparedSource(name, step, records.get(name)) for name, step in steps.items()]


def prepared_results(method: Method) -> set[str]:
    """The shown results and the written tables that read a prepared source."""
    return {name for name, outputs in outputs_by_result(method).items() if method._prepared_sources(outputs)}


def prepared_sentence(method: Method) -> str:
    """How many results rest on prepared data, for the verdict; "" if none does."""
    count = len(prepared_results(method))
    if not count:
        return ""
    total = count_of(len(outputs_by_result(method)), "result")
    verb = "rests" if count == 1 else "rest"
    return f"{count:,} of {total} {verb} on data that the author prepared in unproven steps."
