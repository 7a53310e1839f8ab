"""What test_forged_trails.py shares with other tests."""

from contextlib import contextmanager
from unittest.mock import patch


def failure_of(audit):
    assert audit.status == "failed"
    return " ".join(finding.detail for finding in audit.failures)


@contextmanager
def with_trapdoor():
    """Whoever knows a setup's secret can make the proof of an opening pass for any cells."""
    with (
        patch("zkp_nb.verification.openings.check_table"),
        patch("zkp_nb.verification.published.check_table"),
    ):
        yield
