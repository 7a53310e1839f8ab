"""Turns the tables that a run has written into plans with their conditions, or into problems."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from zkp_nb.compiler.compilation import Problem
from zkp_nb.compiler.control_flow.guards import Guard, column_of, negate, simplify, without_failures
from zkp_nb.compiler.objects.records import one_row
from zkp_nb.compiler.objects.values import ABSENT, Value, options_of
from zkp_nb.compiler.prepared.unknown_parts import reach_of_exprs
from zkp_nb.compiler.session import current
from zkp_nb.compiler.source.script import Location
from zkp_nb.compiler.state import Failure
from zkp_nb.errors import ZkpError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, Expr, Literal, Opaque, Unsupported, call, columns_of, walk
from zkp_nb.formats.plan.guards import with_guards
from zkp_nb.frontends.symbolic import Unknown, is_version_3
from zkp_nb.proving.planner.null_tests import without_unread_strings
from zkp_nb.proving.planner.rewriting import pruned
from zkp_nb.proving.planner.templates import whole_plan


@dataclass(frozen=True)
class Draft:
    """An output of one run. It has a plan, without unused columns, or problems."""

    location: Location
    plan: op.Project | None = None
    problems: tuple[Problem, ...] = ()
    table: Value = None


def draft_outputs() -> dict[Path, Draft]:
    """Those of the current run, which has ended."""
    session, drafts = current(), dict[Path, Draft]()
    path = without_failures(session.control.path)
    for file, location in session.disk.write_locations.items():
        options = options_of(session.disk.written.get(file, ABSENT))
        guarded = [
            (simplify(without_failures(guard), path), table)
            for guard, table in options
            if table is not ABSENT
        ]
        if tables := [(guard, table) for guard, table in guarded if guard is not False]:
            drafts[file] = draft_table(tables, location, session.control.failures)
    return drafts


def draft_table(
    tables: Sequence[tuple[Guard, Value]], location: Location, failures: Sequence[Failure]
) -> Draft:
    """The output that is one of these tables, on data that cause none of the failures."""
    session = current()
    try:
        if unknowns := [table for _, table in tables if isinstance(table, Unknown)]:
            raise Unsupported(session.joint_reason(unknowns))
        # An output has fixed columns. The branch that gives most of them becomes a condition.
        is_written, table = max(tables, key=lambda option: len(vars(option[1]).get("cols", ())))
        plan = whole_plan(table.as_result(), session.files.schemas)
        conditions = {is_written: location} | {
            negate(failure.guard): failure.location
            for failure in failures
            if not _tests_prepared_data(failure)
        }
        plan = _with_conditions(
            plan, {guard: place for guard, place in conditions.items() if guard is not True}
        )
        needed = pruned(plan, [column.name for column in plan.columns], session.files.schemas)
        assert isinstance(needed, op.Project)
        if not is_version_3():
            needed = without_unread_strings(needed, session.files.schemas)
        problems = tuple(sorted(dict.fromkeys(_problems_in(needed, location)), key=_position))
    except ZkpError as error:
        return Draft(
            location, None, session.causes.get(error.what) or (Problem(location, error.what, error.todo),)
        )
    return Draft(location, None if problems else needed, problems, table)


def _tests_prepared_data(failure: Failure) -> bool:
    """The plain run has passed such a test. As a condition, it would make prepared results of all later ones."""
    session = current()
    if not (session.cutter and session.cutter.marks_expressions) or failure.guard is False:
        return False
    test = column_of(failure.guard).expr
    return any(map(session.files.step_of, reach_of_exprs(one_row([test]), [test]).sources))


def _position(problem: Problem) -> tuple[str, int, int]:
    return problem.location.file, problem.location.cell, problem.location.line


def _with_conditions(plan: op.Project, conditions: dict[Guard, Location]) -> op.Project:
    if not conditions:
        return plan
    check: Expr = TRUE
    for guard, location in reversed(conditions.items()):
        current().notes.origins.add_condition(column_of(guard).expr, location)
        check = call("checked", column_of(guard).expr, check)
    return with_guards(plan, [op.Project(input=one_row([check]).filter(check).result([]).plan, columns=())])


def _problems_in(plan: op.Project, location: Location) -> Iterator[Problem]:
    session = current()
    exprs = [expr for operator in op.operators_of(plan) for expr in op.expressions_of(operator)]
    for part in (part for expr in exprs for part in walk(expr)):
        if isinstance(part, Opaque):
            own = Problem(session.notes.origins.location_of(part) or location, part.reason)
            yield from session.causes.get(part.reason, [own])
        elif isinstance(part, Literal) and " object at 0x" in part.value:
            yield Problem(
                location, "A cell holds the text of an object.", "Format its values with an f-string."
            )
    if columns_of(*exprs) & session.control.parameters:
        yield Problem(
            location, "A value from inside a loop over the data is used after it.", "Append it to a list."
        )
