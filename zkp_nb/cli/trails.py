"""What `zkp check` prints for the trail of a frame."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from zkp_nb.cli.audit import print_audit
from zkp_nb.cli.output import say
from zkp_nb.util.files import save
from zkp_nb.verification.trails.verdict import TrailAudit


def print_trail(audit: TrailAudit, report: Path | None, *, details: bool, as_json: bool) -> int:
    """Prints the verdict, writes a report if one is asked for, and returns the exit code."""
    if report is not None:
        from zkp_nb.views.trail import trail_report

        say(
            f"Wrote {save(report, '.html', trail_report(audit, is_readers=True), 'The report')}.", err=as_json
        )
    exit_code = print_audit(audit, as_json=as_json, lines=())
    if not as_json:
        for line in _trail_lines(audit, details=details):
            say(line)
    return exit_code


def _trail_lines(audit: TrailAudit, *, details: bool) -> Iterator[str]:
    """Yields all that follows the verdict. That names the first failure, so only further ones are listed."""
    if details:
        yield from audit.lines()
        return
    yield from audit.course_lines()
    failures = [finding for finding in audit.failures if finding.status == "failed"]
    yield from map(str, failures[1:])
