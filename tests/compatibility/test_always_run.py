"""No stamp in `.ci/passed` can skip a test of released data, because none of them belongs to a slow job."""

from __future__ import annotations

import ast
from pathlib import Path

from tests import selection


def test_the_default_run_has_every_case_of_every_test() -> None:
    tests = [
        f"tests/compatibility/{path.name}::{node.name}[{case}]"
        for path in Path(__file__).parent.glob("test_*.py")
        for node in ast.parse(path.read_text("utf-8")).body
        if isinstance(node, ast.FunctionDef) and node.name.startswith("test_")
        for case in range(2)
    ]
    assert tests
    assert selection.slow_jobs(tests) == {}
    assert "compatibility" not in selection.OWN_JOBS
