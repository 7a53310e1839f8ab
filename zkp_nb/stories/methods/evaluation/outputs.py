"""The outputs of a method on one table for each source. Evaluating a plan is costly, so each is evaluated once."""

from __future__ import annotations

from collections.abc import Callable, Collection, Hashable, Iterable, Mapping, MutableMapping
from contextlib import suppress
from copy import copy
from typing import NamedTuple, TypeVar, cast

from zkp_nb.errors import TableError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.proving.evaluation.plans import (
    ConditionFailed,
    Evaluator,
    LoweredPlan,
    Result,
    Tables,
    bind_frames,
    instantiate_outputs,
    key_on,
    read_plans,
    result_of,
    unwrap,
)
from zkp_nb.proving.project.source_fit import schema_difference
from zkp_nb.stories.compiler.compilation import Compilation
from zkp_nb.stories.methods.evaluation.bin_edges import bin_errors
from zkp_nb.stories.methods.evaluation.comparison import Mismatch, first_mismatch, mismatch_with
from zkp_nb.stories.methods.evaluation.float32 import tolerance_for
from zkp_nb.stories.methods.evaluation.frames import column_names, select_columns
from zkp_nb.stories.methods.evaluation.rows import distinct_rows
from zkp_nb.table.index import index_columns
from zkp_nb.table.recorded.columns import committable_part
from zkp_nb.table.recorded.libraries import Frame

_Plan = TypeVar("_Plan", Template, op.Project)
_Outcome = TypeVar("_Outcome")


class Evaluated(NamedTuple):
    """The result of a plan. `lowered` is None unless the evaluation keeps its witnesses."""

    result: Result
    lowered: LoweredPlan | None


class Evaluation:
    """A method on some data. Every check of a method reads its figures from here.

    Args:
        frames: by source, as the script's readers give them.
        tables: the same data as they would be committed. By default they are the columns that the method reads,
            and a frame that lacks the method's schema fails every output.
        tracing: a lowering whose witnesses are kept, for the privacy review.

    Attributes:
        kept: if set, it shares its results with the evaluations of other methods, wherever the tables are equal.
    """

    def __init__(
        self,
        method: Method,
        frames: Mapping[str, Frame],
        tables: Tables | None = None,
        tracing: type[Evaluator] | None = None,
    ) -> None:
        self.method = method
        self.frames = frames
        self.kept: MutableMapping[Hashable, object] | None = None
        self._tables = tables
        self._tracing = tracing
        self._instances: dict[Template, op.Project | ZkpError] = {}
        self._evaluated: dict[op.Project, Evaluated | ZkpError] = {}

    @classmethod
    def of_compilation(
        cls, method: Method, compilation: Compilation, renames: Mapping[str, str]
    ) -> Evaluation:
        """A method on the files that it was compiled on."""
        frames = compiled_frames(compilation)
        frames |= {new: frames[old] for old, new in renames.items()}
        return cls(method, frames, _bind_read_columns(method, frames))

    def for_method(self, method: Method) -> Evaluation:
        """The evaluation of a method with fewer outputs. It shares the tables, and all that is computed on them."""
        narrower = copy(self)
        narrower.method = method
        narrower._tables = {name: self.tables[name] for name in method.sources}
        return narrower

    @property
    def tables(self) -> Tables:
        """The data of the sources. Raises `ConditionFailed` if a frame does not have the method's schema."""
        if self._tables is None:
            self._check_schemas()
            self._tables = _bind_read_columns(self.method, self.frames)
        return self._tables

    def evaluate(self, outputs: Collection[str], lowering: type[Evaluator] = Evaluator) -> None:
        """Evaluates only these outputs, for a caller that may not ask for others."""
        with suppress(ZkpError):  # `result_of` raises it.
            self.evaluated(outputs, lowering)

    def evaluated(
        self, outputs: Iterable[str], lowering: type[Evaluator] = Evaluator
    ) -> dict[str, Evaluated | ZkpError]:
        """Each of these outputs, or why it has no result. Those that are new are evaluated together."""
        templates = {name: self.method.outputs[name] for name in outputs}

        def instantiate(new: list[Template]) -> dict[Template, op.Project | ZkpError]:
            by_number = {str(number): template for number, template in enumerate(new)}
            instances = instantiate_outputs(by_number, self.tables, lowering=lowering)
            return dict(zip(new, instances.values(), strict=True))

        self._compute_new(templates.values(), self._instances, instantiate)
        plans = {name: self._instances[template] for name, template in templates.items()}
        valid = {name: plan for name, plan in plans.items() if not isinstance(plan, ZkpError)}
        wanted = list(valid.values())
        if self._tracing:
            wanted += (plan for name in valid for plan in self.heading_plans(name))
        self._evaluate_plans(wanted, lowering)
        return {
            name: plan if isinstance(plan, ZkpError) else self._evaluated[plan]
            for name, plan in plans.items()
        }

    def heading_plans(self, output: str) -> list[op.Project]:
        """The plans of an output's categories, which are published as the names of its columns."""
        return [distinct_rows(rule.rows) for rule in self.method.outputs[output].categories]

    def headings(self, output: str) -> list[Evaluated | ZkpError]:
        """What `heading_plans` give."""
        plans = self.heading_plans(output)
        self._evaluate_plans(plans, Evaluator)
        return [self._evaluated[plan] for plan in plans]

    def result_of(self, output: str) -> Result:
        """What the method gives. Raises as `evaluate`."""
        is_known = self.method.outputs[output] in self._instances
        return unwrap(self.evaluated([output] if is_known else self.method.outputs)[output]).result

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
        if errors := bin_errors(self.method, {output: plan}, self.tables):
            raise errors[output]

    def mismatch_with(self, output: str, frame: Frame) -> Mismatch | None:
        """How the script's frame differs from an output. Raises as `evaluate`."""
        result = self.result_of(output)
        assert result.plan
        tolerance = tolerance_for(self.method, output)
        if {*result.columns} == {*column_names(frame), *index_columns(frame)}:
            with suppress(TableError):
                return mismatch_with(result, result.plan, self.tables, frame, tolerance)
        # The script may spell the categories in its headings in another way, which takes another plan.
        return first_mismatch(self.method.outputs[output], self.tables, frame, tolerance)

    def _evaluate_plans(self, plans: Iterable[op.Project], lowering: type[Evaluator]) -> None:
        def read(new: list[op.Project]) -> dict[op.Project, Evaluated | ZkpError]:
            is_hiding = bool(self._tracing) and hides_groups(self.method, self.tables)
            return read_plans(
                {plan: plan for plan in new},
                self.tables,
                self._read,
                lowering=self._tracing or lowering,
                hides_groups=is_hiding,
            )

        self._compute_new(plans, self._evaluated, read)

    def _compute_new(
        self,
        plans: Iterable[_Plan],
        known: dict[_Plan, _Outcome],
        compute: Callable[[list[_Plan]], Mapping[_Plan, _Outcome]],
    ) -> None:
        """Adds to `known` those that it lacks. The ones that are not kept are computed together."""
        new = [plan for plan in dict.fromkeys(plans) if plan not in known]
        kept = {} if self.kept is None else self.kept
        keys = {} if self.kept is None else {plan: key_on(plan, self.tables) for plan in new}
        known.update({plan: cast(_Outcome, kept[key]) for plan, key in keys.items() if key in kept})
        if missing := [plan for plan in new if plan not in known]:
            known.update(compute(missing))
        kept.update({key: known[plan] for plan, key in keys.items()})

    def _read(self, lowered: LoweredPlan) -> Evaluated:
        return Evaluated(result_of(lowered), lowered if self._tracing else None)

    def _check_schemas(self) -> None:
        for name, source in self.method.sources.items():
            frame = self.frames[name]
            if source.header_difference([*column_names(frame), *index_columns(frame)]):
                frame = committable_part(frame, source.columns)  # A header lists only these columns.
            if difference := schema_difference(self.method, name, frame):
                raise ConditionFailed(difference)


def compiled_frames(compilation: Compilation) -> dict[str, Frame]:
    """The frame of each source, as the compiler has read it."""
    return {name: file.frame for name, file in compilation.sources.items() if file.frame is not None}


def hides_groups(method: Method, tables: Tables) -> bool:
    """Whether the proofs will hide the number of groups, which changes the sizes of their tables."""
    return bool(method.rule) or any(table.record.is_padded for table in tables.values())


def _bind_read_columns(method: Method, frames: Mapping[str, Frame]) -> Tables:
    sources = method.sources.items()
    return bind_frames({name: select_columns(frames[name], [*source.columns]) for name, source in sources})
