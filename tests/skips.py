"""A pytest plugin for CI, `-p tests.skips`: a run fails if it skips a test for a reason that is not listed here.

Most skips mean that a program or package is missing. `.ci/run` installs them all, so there such a skip is a fault.
A run also fails if all its tests were skipped, whatever the reasons.
"""

from __future__ import annotations

import re

import pytest

EXPECTED = (
    # No package ships the JSON schemas of OpenLineage.
    r"ZKP_NB_OPENLINEAGE_SPEC does not name",
    r"set ZKP_NB_TEST_PTAU to a genuine file",
    r"set ZKP_NB_PREVIOUS to the Python",
    r"takes minutes: set ZKP_NB_DEEP=1",
    r"these commands are for a POSIX shell",  # in the job `windows`
)
"""Patterns that match the beginning of a reason."""


def _unexpected(config: pytest.Config) -> list[str]:
    reporter = config.pluginmanager.get_plugin("terminalreporter")
    found = []
    for report in reporter.stats.get("skipped", ()):
        reason = report.longrepr[2].removeprefix("Skipped: ")
        if not reporter.stats.get("passed") or not any(re.match(pattern, reason) for pattern in EXPECTED):
            found.append(f"{report.nodeid}: {reason}")
    return found


def pytest_sessionfinish(session: pytest.Session) -> None:
    is_worker = hasattr(session.config, "workerinput")
    if not is_worker and session.exitstatus == pytest.ExitCode.OK and _unexpected(session.config):
        session.exitstatus = pytest.ExitCode.TESTS_FAILED


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    if found := _unexpected(config):
        terminalreporter.section("skips that tests/skips.py does not expect", red=True)
        for line in found:
            terminalreporter.line(line)
