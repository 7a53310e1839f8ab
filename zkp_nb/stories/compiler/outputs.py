"""Turns the tables that a run has written into plans with their conditions, or into problems."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Final

from zkp_nb.errors import ZkpError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, Expr, Literal, Opaque, Unsupported, call
from zkp_nb.formats.plan.guards import with_guards
from zkp_nb.frontends.python.script import Location
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.proving.planner.null_tests import without_unread_strings
from zkp_nb.proving.planner.templates import whole_plan
from zkp_nb.stories.compiler.allowance import TooSlow, slow_output
from zkp_nb.stories.compiler.compilation import Problem
from zkp_nb.stories.compiler.control_flow.guards import Guard, column_of, negate, simplify, without_failures
from zkp_nb.stories.compiler.objects.records import one_row
from zkp_nb.stories.compiler.objects.values import ABSENT, Value, options_of
from zkp_nb.stories.compiler.prepared.unknown_parts import Reach, reach_of_exprs
from zkp_nb.stories.compiler.session import current
from zkp_nb.stories.compiler.state import Failure

_MAX_ASSERTED: Final = 48
"""The operators that an author's `assert` statements may add to each result."""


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
            failures = session.control.failures
            if session.cutter:
                dependence = session.cutter.dependence
                failures = dependence.relevant_failures(failures, dependence.behind_file(file))
            drafts[file] = draft_table(tables, location, failures)
    return drafts


def draft_table(
    tables: Sequence[tuple[Guard, Value]], location: Location, failures: Sequence[Failure]
) -> Draft:
    """The output that is one of these tables, on data that cause none of the failures."""
    try:
        return current().allowance.run(partial(_draft_table, tables, location, failures))
    except TooSlow:
        return Draft(location, None, (slow_output(location),))


def _draft_table(
    tables: Sequence[tuple[Guard, Value]], location: Location, failures: Sequence[Failure]
) -> Draft:
    session = current()
    try:
        if unknowns := [table for _, table in tables if isinstance(table, Unknown)]:
            raise Unsupported(session.joint_reason(unknowns))
        # An output has fixed columns. The branch that gives most of them becomes a condition.
        is_written, table = max(tables, key=lambda option: len(vars(option[1]).get("cols", ())))
        plan = whole_plan(table.as_result(), session.files.schemas)
        conditions = {is_written: location} | {
            negate(failure.guard): failure.location for failure in _proven_failures(failures)
        }
        plan = _with_conditions(
            plan, {guard: place for guard, place in conditions.items() if guard is not True}
        )
        needed = session.prune(plan)
        needed = without_unread_strings(needed, session.files.schemas)
        problems = tuple(sorted(dict.fromkeys(_problems_in(needed, location)), key=_position))
    except ZkpError as error:
        return Draft(
            location, None, session.causes.get(error.what) or (Problem(location, error.what, error.todo),)
        )
    return Draft(location, None if problems else needed, problems, table)


def _proven_failures(failures: Sequence[Failure]) -> Iterator[Failure]:
    """Yields the failures that become conditions. For an author, the plain run has passed the others."""
    session = current()
    operators_left = _MAX_ASSERTED
    for failure in failures:
        if not session.cutter or failure.guard is False:
            yield failure
            continue
        if not _reach(failure.guard).is_known:
            if failure.is_explicit:
                session.notes.assumptions.append(
                    f"{failure.location}: This check is not proven, because it cannot be compiled."
                )
            continue
        if session.cutter.marks_expressions and any(
            map(session.files.step_of, _reach(failure.guard).sources)
        ):
            continue  # As a condition, it would make prepared results of all later ones.
        cost = _reach(failure.guard).operator_count if failure.is_explicit else 0
        if cost <= operators_left:
            operators_left -= cost
            yield failure
        else:
            session.notes.assumptions.append(
                f"{failure.location}: This check is not proven, because each result would have to repeat it."
            )


def _reach(guard: Guard) -> Reach:
    reaches = current().conditions.reaches
    if guard not in reaches:
        test = column_of(guard).expr
        reaches[guard] = reach_of_exprs(one_row([test]), [test])
    return reaches[guard]


def _position(problem: Problem) -> tuple[str, int, int]:
    return problem.location.file, problem.location.cell, problem.location.line


def _with_conditions(plan: op.Project, conditions: dict[Guard, Location]) -> op.Project:
    if not conditions:
        return plan
    plans = current().conditions.plans
    guards = tuple(conditions)
    if guards not in plans:
        plans[guards] = _checking_plan(conditions)
    return with_guards(plan, [plans[guards]])


def _checking_plan(conditions: dict[Guard, Location]) -> op.Project:
    check: Expr = TRUE
    for guard, location in reversed(conditions.items()):
        current().notes.origins.add_condition(column_of(guard).expr, location)
        check = call("checked", column_of(guard).expr, check)
    return op.Project(input=one_row([check]).filter(check).result([]).plan, columns=())


def _problems_in(plan: op.Project, location: Location) -> Iterator[Problem]:
    session = current()
    operators = list(op.operators_of(plan))
    for part in (part for operator in operators for part in op.parts_of(operator)):
        if type(part) is Opaque:
            own = Problem(session.notes.origins.location_of(part) or location, part.reason)
            yield from session.causes.get(part.reason, [own])
        elif type(part) is Literal and " object at 0x" in part.value:
            yield Problem(
                location, "A cell holds the text of an object.", "Format its values with an f-string."
            )
    if any(op.columns_read_by(operator) & session.control.parameters for operator in operators):
        yield Problem(
            location, "A value from inside a loop over the data is used after it.", "Append it to a list."
        )
