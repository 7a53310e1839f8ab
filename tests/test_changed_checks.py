"""The checks that a change can reach."""

import runpy
from pathlib import Path

import pytest

commands_for = runpy.run_path(str(Path(__file__).parents[1] / "scripts/changed_checks.py"))["commands_for"]


def words_for(*changed):
    return {word for command in commands_for(changed) for word in command}


@pytest.mark.slow("workflows")
def test_a_module_reaches_the_tests_that_import_it_and_no_others():
    words = words_for("zkp_nb/util/swapping.py")
    assert {"python", "tests/sites/test_interruptions.py", "tests/parties/test_publication.py"} <= words
    assert "tests/ledger/test_merkle.py" not in words


def test_other_files_reach_their_own_checks_or_all():
    assert "--suite=standard" not in words_for("docs/sites.md", "extension/src/index.ts")
    assert {"tests/test_docs.py", "javascript"} <= words_for("docs/sites.md", "extension/src/index.ts")
    for name in ("pyproject.toml", "zkp_nb/deleted.py"):
        assert commands_for([name])[-1][-1] == "--suite=standard"
