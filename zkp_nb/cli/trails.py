"""What `zkp check` prints for the trail of a frame."""

from __future__ import annotations

from collections.abc import Iterator

from zkp_nb.verification.trails.verdict import TrailAudit


def trail_lines(audit: TrailAudit, *, details: bool) -> Iterator[str]:
    """Yields all that comes before the verdict. That names the first failure, so only further ones are listed."""
    if details:
        yield from audit.lines()
        return
    yield from audit._course_lines()
    failures = [finding for finding in audit.failures if finding.status == "failed"]
    yield from map(str, failures[1:])
