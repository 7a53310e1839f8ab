"""What stand-ins ask of the compiler: conditions, variables and the global generator."""

from __future__ import annotations

import ast

from zkp_nb.formats.plan.expressions import TRUE, Expr
from zkp_nb.frontends.categories import Spreads
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.scalars import Row, Scalar
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.python import branches
from zkp_nb.frontends.python.evaluator import Evaluator
from zkp_nb.frontends.python.scopes import Scope
from zkp_nb.frontends.symbolic import Context, Doubt, Symbolic, Unknown, refuse_source
from zkp_nb.stories.compiler import doubts, restrictions
from zkp_nb.stories.compiler.control_flow import flow
from zkp_nb.stories.compiler.control_flow.guards import both, column_of, negate, without
from zkp_nb.stories.compiler.control_flow.iteration import fixed_items
from zkp_nb.stories.compiler.control_flow.truth import truth_of
from zkp_nb.stories.compiler.libraries.library_calls import LibraryError, settle
from zkp_nb.stories.compiler.libraries.modules import Module
from zkp_nb.stories.compiler.objects.records import varies_by_row
from zkp_nb.stories.compiler.objects.values import Value
from zkp_nb.stories.compiler.session import current


class CompilerContext(Context):
    """A translation that holds for any data.

    Attributes:
        state: is part of the script's state, so that branches and loops apply to it.
    """

    def __init__(self, spreads: Spreads) -> None:
        self.state: dict[str, Symbolic | None] = {}
        super().__init__(add_source=refuse_source, variable=_variable)
        self.spreads, self.evaluate = spreads, _evaluate

    @property
    def generator(self) -> Symbolic | None:
        """See `Context`."""
        return self.state.get("generator")

    @generator.setter
    def generator(self, generator: Symbolic | None) -> None:
        self.state["generator"] = generator

    def raise_unless_assumed(self, doubt: Doubt, *origins: Unknown) -> None:
        """See `Context`."""
        doubts.raise_unless_assumed(doubt, *origins)

    def catches(self, error: type[Exception]) -> bool:
        """See `Context`."""
        return bool(flow.handler_of(error))

    def fixed_values(self, values: Symbolic) -> list[Value] | None:
        """See `Context`."""
        if isinstance(values, Row) and all(col.kind == "bool" for col in values.cols):
            return restrictions.fixed_flags(values.cols)
        return fixed_items("labels", values) if isinstance(values, Series) else None

    def require(self, condition: Expr, value: Expr, error: type[Exception] | None = None) -> Expr:
        """See `Context`. It need hold only on the current path, and the script may catch the error instead."""
        session, holds = current(), Col(condition, "bool", False)
        if condition == TRUE:
            return value
        is_single = not varies_by_row(condition)
        if (
            error
            and flow.handler_of(error)
            and (is_single or (branches.in_a_row_function() and session.calls.is_on_scalars))
        ):
            try:
                flow.leave_if(negate(truth_of(Scalar(holds))), error())
            except error as raised:
                raise LibraryError(raised) from None
            return value
        if error and session.calls.merges_callbacks and session.calls.is_on_scalars:
            flow.assume(session.guard_of(holds))  # One check on the function's result, not one in each use.
            return value
        path = without(flow.current_guard(), lambda test: test.is_unknown)
        if is_single and both(session.control.path, negate(session.guard_of(holds))) is False:
            return value
        condition = c.logic("or", [column_of(negate(path)), holds]).expr
        session.notes.fallible.add(session.location())
        session.notes.origins.add_condition(condition, session.location())
        return super().require(condition, value, error)


def _variable(name: str) -> Value:
    variables = current().variables()
    current().headers.see(variables.get(name))
    return settle(variables[name]) if name in variables else current().unknown(f"`{name}` is not defined.")


def _evaluate(node: ast.expr, given: dict[str, Value]) -> Value:
    names = {part.id for part in ast.walk(node) if isinstance(part, ast.Name)} - given.keys()
    variables = {name: _variable(name) for name in names & current().variables().keys()}
    current().headers.reserve([name for name, value in variables.items() if not isinstance(value, Module)])
    return Evaluator({}, given).value(node, Scope(None, variables | given))
