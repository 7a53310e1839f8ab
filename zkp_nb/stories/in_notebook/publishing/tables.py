"""A table that a notebook or a script writes for a reader."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Final

from zkp_nb.circuits.statement import Statement
from zkp_nb.formats.output_rules.rule import AnyOutputRule, OutputRule, OutputRuleError
from zkp_nb.notebook import session
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.outputs import OutputStep
from zkp_nb.proving.project.released_tables import releases_from
from zkp_nb.stories.in_notebook.publishing.exact_values import prefer_exact_values
from zkp_nb.stories.in_notebook.publishing.reviewing import table_warnings
from zkp_nb.stories.methods.proving.publishing import OutputTable

_RULE: Final = ContextVar[OutputRule | None]("output_rule", default=None)


@contextmanager
def under_rule(source: AnyOutputRule | None) -> Iterator[None]:
    """Tables that are written inside it must meet this output rule, also those that a script publishes itself."""
    outer = _RULE.get()
    rule = outer if source is None else OutputRule.read(source)
    if rule and outer and not rule.implies(outer):
        raise OutputRuleError(
            f"The output rule {rule} is weaker than that of the run.", todo="Leave out rule=."
        )
    token = _RULE.set(rule)
    try:
        yield
    finally:
        _RULE.reset(token)


@dataclass(frozen=True, eq=False)
class WrittenTable(OutputTable):
    """A table in the session's project, under the output rule that applied when it was written."""

    project: Project = field(default_factory=session.project, repr=False)
    rule: OutputRule | None = field(default_factory=_RULE.get)
    lock: AbstractContextManager[object] = field(default=session.lock, repr=False)

    def _prepare_without_method(self, step: OutputStep) -> None:
        prefer_exact_values(step, self.frame, self.file)

    def _review(self, statement: Statement, bound: Mapping[str, BoundTable]) -> list[str]:
        released = releases_from(self.project.folder, self.project._vault, statement.inputs)
        return table_warnings(statement, bound, released, self.rule)
