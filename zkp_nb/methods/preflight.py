"""Tries a method on a custodian's tables before they are signed."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.programs.program import Extent
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError, SetupError, StatementError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import has_checks
from zkp_nb.formats.plan.expressions import TRUE
from zkp_nb.methods.checking.evaluation import (
    ConditionFailed,
    Tables,
    bind_frames,
    evaluate_plan,
    instantiate,
)
from zkp_nb.srs import check_grid, current_srs, table_depth


def check_sources(method: Method, frames: Mapping[str, object]) -> list[str]:
    """Checks the size of the setup, and the conditions that these sources decide. Returns notes on what is left.

    Raises:
        MethodError, SetupError: a run on them would fail.
    """
    tables, notes = bind_frames(frames), []
    _check_setup(max(bound.table.n_rows for bound in tables.values()))
    for name, template in method.outputs.items():
        others = [source for source in template.sources if source not in tables]
        try:
            if not others:
                _check_setup(evaluate_plan(instantiate(template, tables), tables).most_rows)
            elif len(others) < len(template.sources) and has_checks(template.plan):
                _check_own_steps(template, tables)
                notes.append(
                    f"Conditions that also depend on {listed(map(fence, others))} are left to the run."
                )
        except ConditionFailed as error:
            raise MethodError(
                f"The data do not meet a condition of the method for {fence(name)}, so nothing is signed.",
                why=error.describe(template),
                todo="Correct the data, or agree on a method that handles this case.",
            ) from None
        except StatementError as error:
            raise MethodError(
                f"{fence(name)} cannot be proven on these data, so nothing is signed.",
                why=error.what,
                todo=error.todo or "Agree on another method.",
            ) from None
    return [*dict.fromkeys(notes)]


def _check_setup(rows: int) -> None:
    depth, setup = table_depth(rows), current_srs()
    try:
        check_grid(setup, depth, Extent(depth, rows).lanes)
    except SetupError as error:
        raise SetupError(
            f"On these data, the method needs a setup for {rows:,} rows, so nothing is signed.",
            why=error.what,
            todo=f"Both parties must run `zkp setup public --rows {rows}`, or use a ceremony of that size.",
        ) from None


def _check_own_steps(template: Template, tables: Tables) -> None:
    for step in dict.fromkeys(_largest_steps_over(template, tables)):
        # The whole plan may be provable where a part alone is not.
        with suppress(StatementError):
            evaluate_plan(op.Project(input=step, columns=(op.Named(name="row", expr=TRUE),)), tables)


def _largest_steps_over(template: Template, tables: Tables) -> Iterator[op.Plan]:
    """Those with conditions that need no other table, and no category that is still to be filled in."""
    pending: list[op.Plan] = [template.plan]
    for step in pending:
        expressions = repr([[*op.expressions_of(operator)] for operator in op.operators_of(step)])
        has_categories = any(repr(rule.token)[1:-1] in expressions for rule in template.categories)
        if has_categories or not {*op.tables_of(step)} <= tables.keys():
            pending += [parent for parent in op.inputs_of(step) if parent not in pending]
        elif has_checks(step):
            yield step
