"""Help lists the main commands, and one name for each claim."""

import re

import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.cli import run
from zkp_nb.notebook.code.claimtext import claim_names, read_claim
from zkp_nb.proving.claims import ALIASES


def test_help_lists_only_the_main_commands(capsys):
    assert run(["--help"]) == 0
    text = capsys.readouterr().out
    assert re.findall(r"^  (\w+)  ", text, re.M) == [
        "demo",
        "key",
        "sign",
        "adopt",
        "check",
        "publish",
        "run",
        "verify",
        "agree",
        "handover",
        "prove",
    ]
    assert text.index("%zkp_track on") < text.index("zkp.deliver(") < text.index("zkp check out")
    assert "zkp --help-all" in text


def test_a_mistyped_command_leads_to_an_unlisted_one(capsys):
    assert run(["ceremoni"]) == 2
    error = capsys.readouterr().err
    assert "'ceremony'" in error
    assert "zkp --help-all" in error


@pytest.mark.parametrize(("alias", "name"), ALIASES.items())
def test_a_claim_works_under_its_unlisted_name(alias, name, tmp_path):
    assert name in claim_names()
    assert alias not in claim_names()
    project, frame = zkp.Project(tmp_path / "project"), pd.DataFrame({"age": [18, 40]})
    for claim in (getattr(zkp, alias)("age"), read_claim(f"{alias}('age')")):
        assert project.prove(frame, [claim], dry_run=True).steps == (name,)
    project.close()
