"""The tables that a method is run on. With them, proving needs no code."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress

from zkp_nb.errors import TableError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Literal, walk
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.project.outputs import Input, OutputStep
from zkp_nb.proving.project.workspace import Workspace
from zkp_nb.table import Table, from_frame


class MethodSources:
    """A `Computation` that has no plan of its own, so that `OutputStep` proves the method's.

    Args:
        frames: as they were read, by name. `OutputStep` finds the method's sources among them.

    Attributes:
        tables: those that can be committed.
    """

    def __init__(self, method: Method, frames: Mapping[str, object]) -> None:
        self._method, self._frames = method, frames
        self.written = Written.of(_literals(method))
        self.tables: dict[str, Table] = {}
        for name, frame in frames.items():
            with suppress(TableError):
                self.tables[name] = from_frame(frame)

    def inputs(self, workspace: Workspace) -> list[Input]:
        """See `Computation`. Raises `TableError` if a frame that is named like a source cannot be committed."""
        contents = {
            name: workspace.tables.read(frame, converted=self.tables.get(name))
            for name, frame in self._frames.items()
            if name in self.tables or name in self._method.sources
        }
        return [
            Input(name, workspace.hide_private_names(content, [], Written(header=True)))
            for name, content in contents.items()
        ]

    def templates(self, step: OutputStep) -> Iterator[Template]:
        """See `Computation`."""
        yield from ()


def _literals(method: Method) -> Iterator[str]:
    for plan in (plan for template in method.outputs.values() for plan in template.plans):
        exprs = (expr for operator in op.operators_of(plan) for expr in op.expressions_of(operator))
        yield from (part.value for expr in exprs for part in walk(expr) if isinstance(part, Literal))
