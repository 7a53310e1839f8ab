"""A method on its way through the checks of its purpose."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.output_rules.rule import OutputRule
from zkp_nb.frontends.python.script import Script
from zkp_nb.stories.compiler.compilation import Compilation
from zkp_nb.stories.methods.checks.report import CheckReport
from zkp_nb.stories.methods.evaluation.outputs import Evaluation


class Draft(ABC):
    """The results that the checks have left so far.

    Attributes:
        needs_recheck: a joint check has changed what the earlier ones relied on.
        is_settled: all checks have run.
    """

    needs_recheck = False
    is_settled = False

    @abstractmethod
    def evaluation(self) -> Evaluation:
        """The method of these results, on the data at hand. Raises `NoResultLeft`."""


@dataclass(frozen=True)
class MakingOptions:
    """The options of `zkp method make`.

    Attributes:
        rows: if given, each output must fit a setup for sources of this size.
    """

    title: str
    publish: Sequence[str] = ()
    renames: Mapping[str, str] = field(default_factory=dict)
    signers: Sequence[tuple[str, str]] = ()
    rule: OutputRule | None = None
    rows: int | None = None


class ScriptDraft(Draft):
    """The draft of a compiled script. A subclass decides what becomes of an output that fails a check.

    Attributes:
        rehearsal, comparison: the latest reports of the rehearsal, and of the check on generated tables.
    """

    def __init__(self, script: Script, compilation: Compilation, options: MakingOptions) -> None:
        self.script = script
        self.compilation = compilation
        self.options = options
        self.rehearsal = CheckReport()
        self.comparison = CheckReport()
        self._evaluation: Evaluation | None = None

    @abstractmethod
    def method(self) -> Method:
        """The method of the results that are left. It is the same object until they change. Raises `NoResultLeft`."""

    @abstractmethod
    def reject(self, report: CheckReport, reason: str) -> None:
        """Takes note of the outputs that have failed a check. Only `reason` may become public."""

    def compared_method(self) -> Method | None:
        """The part of the method that is compared with the script; None if there is none."""
        return self.method()

    def drop_failed_files(self) -> bool:
        """Leaves out the optional files with a rejected output, and returns whether there were any."""
        return False

    def evaluation(self) -> Evaluation:
        """See `Draft`."""
        method = self.method()
        if self._evaluation is None or self._evaluation.method is not method:
            self._evaluation = self._evaluate(method)
        return self._evaluation

    def _evaluate(self, method: Method) -> Evaluation:
        return Evaluation.of_compilation(method, self.compilation, self.options.renames)
