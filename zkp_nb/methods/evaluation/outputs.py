"""The results of a method on one table for each source. Evaluating a plan is costly, so each is evaluated once."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from contextlib import suppress
from functools import cached_property

from zkp_nb.errors import TableError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.methods.evaluation.bin_edges import bin_errors
from zkp_nb.methods.evaluation.comparison import Mismatch, first_mismatch, mismatch_with
from zkp_nb.methods.evaluation.float32 import tolerance_for
from zkp_nb.methods.evaluation.frames import column_names, select_columns
from zkp_nb.proving.evaluation.plans import (
    ConditionFailed,
    Evaluator,
    Result,
    Tables,
    bind_frames,
    evaluate_outputs,
    unwrap,
)
from zkp_nb.proving.project.source_fit import schema_difference
from zkp_nb.table.index import index_columns
from zkp_nb.table.recorded.columns import committable_part
from zkp_nb.table.recorded.libraries import Frame


class MethodRun:
    """A method on some frames.

    Attributes:
        frames: by source, as the script's readers give them.
    """

    def __init__(self, method: Method, frames: Mapping[str, Frame]) -> None:
        self.frames = frames
        self._method = method
        self._results: dict[str, Result | ZkpError] = {}

    def evaluate(self, outputs: Collection[str], lowering: type[Evaluator] = Evaluator) -> None:
        """Evaluates only these outputs, for a caller that may not ask for others."""
        if any(output not in self._results for output in outputs):
            templates = {name: template for name, template in self._method.outputs.items() if name in outputs}
            with suppress(ZkpError):  # `result_of` raises it.
                self._results |= evaluate_outputs(templates, self._tables, lowering=lowering)

    def result_of(self, output: str) -> Result:
        """What the method gives. Raises as `evaluate`."""
        if output not in self._results:
            self._results = evaluate_outputs(self._method.outputs, self._tables)
        return unwrap(self._results[output])

    def fails_condition(self, output: str) -> bool:
        """Whether the tables do not meet a condition of an output."""
        try:
            self.result_of(output)
        except ZkpError as error:
            return isinstance(error, ConditionFailed)
        return False

    def check_bins(self, output: str) -> None:
        """Raises `ConditionFailed` for a histogram that a handover of these tables would leave out."""
        plan = self.result_of(output).plan
        assert plan
        if errors := bin_errors(self._method, {output: plan}, self._tables):
            raise errors[output]

    def mismatch_with(self, output: str, frame: Frame) -> Mismatch | None:
        """How the script's frame differs from an output. Raises as `evaluate`."""
        result = self.result_of(output)
        assert result.plan
        tolerance = tolerance_for(self._method, output)
        if {*result.columns} == {*column_names(frame), *index_columns(frame)}:
            with suppress(TableError):
                return mismatch_with(result, result.plan, self._tables, frame, tolerance)
        # The script may spell the categories in its headings in another way, which takes another plan.
        return first_mismatch(self._method.outputs[output], self._tables, frame, tolerance)

    @cached_property
    def _tables(self) -> Tables:
        sources = self._method.sources
        for name, source in sources.items():
            frame = self.frames[name]
            if source.header_difference([*column_names(frame), *index_columns(frame)]):
                frame = committable_part(frame, source.columns)  # A header lists only these columns.
            if difference := schema_difference(self._method, name, frame):
                raise ConditionFailed(difference)
        return bind_frames(
            {name: select_columns(self.frames[name], [*sources[name].columns]) for name in sources}
        )
