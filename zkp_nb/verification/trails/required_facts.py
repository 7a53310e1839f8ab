"""Keeps a statement that a trail does not confirm from meeting a claim of the reader's policy."""

from __future__ import annotations

from zkp_nb.circuits.naming import fence
from zkp_nb.verification.auditing.findings import Audit, Finding
from zkp_nb.verification.auditing.precision import strings_in_fact
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.provenance import Trace
from zkp_nb.verification.trails.authors_share import AuthorsShare
from zkp_nb.verification.trails.course import Course
from zkp_nb.verification.trails.grading import grade_trail


def with_confirmed_facts(finding: Finding, audit: Audit, course: Course) -> Finding:
    """Returns a finding, or a failure in its place if it rests on a table that the trail does not confirm."""
    if not finding.ok:
        return finding
    trace = audit.trace
    # What a frame leaves to trust is a reservation anyway, and a policy may vouch for further tables.
    settled = {*(frame.id for frame in course.frames), *audit.fixed, *audit.required_signers}
    for statement in finding.statements:
        for table in (_original_of(table, trace) for table in statement.inputs):
            if table not in settled and not _is_confirmed(table, statement, trace, course):
                name = fence(trace.names[table])
                detail = (
                    f"A claim that you require is met only with {name}, which the trail does not confirm."
                )
                return Finding(finding.rule, False, f"{detail} {finding.detail}")
    return finding


def _original_of(table: str, trace: Trace) -> str:
    """A fact about floats is stated about a rounded copy, whose unit the policy has accepted."""
    origin = trace.order.origins.get(table)
    if origin and origin.statement and origin.kind == "plan" and origin.proven and len(origin.inputs) == 1:
        from zkp_nb.circuits.plans.fixed_point import coarsest_rounding_unit

        if coarsest_rounding_unit(origin.statement, trace.records[origin.inputs[0]]):
            return origin.inputs[0]
    return table


def _is_confirmed(table: str, statement: ProvenanceEdge, trace: Trace, course: Course) -> bool:
    sources = [source.id for source in course.sources]
    if not {*trace.roots(table, *sources)} <= {*sources}:
        return False
    if statement in course.grade.steps:  # It is graded with the frames.
        return True
    if all(named.id != table for named in trace.tables):
        return False
    share = AuthorsShare(trace, grade_trail(trace, [table], sources))
    read = () if statement.outputs else strings_in_fact(statement)
    return not (share.typed_rows or any(share.doubts_about(table, read)))
