"""What the guides say is complete: each command, magic and option is in them."""

from __future__ import annotations

import runpy
from pathlib import Path

import click
import pytest

from zkp_nb.cli import cli
from zkp_nb.notebook.magics import ZkpMagics

DOCS = Path(__file__).parents[2] / "docs"


def test_the_reference_of_commands_is_current() -> None:
    generator = runpy.run_path(str(DOCS.parent / "scripts/command_reference.py"))
    is_current = (DOCS / "reference/commands.md").read_text("utf-8") == generator["page_text"]()
    assert is_current, "Run `python scripts/command_reference.py`."


@pytest.mark.parametrize("name", [name for name, command in cli.commands.items() if not command.hidden])
def test_each_command_and_option_is_documented(name: str) -> None:
    text = (DOCS / "reference/commands.md").read_text("utf-8")
    section = text.partition(f"## zkp {name}\n")[2].partition("\n## ")[0]
    assert section
    if "#reading-options" in section:
        section += text.partition("## Reading options")[2]
    command = cli.commands[name]
    commands = command.commands.values() if isinstance(command, click.Group) else [command]
    for parameter in (each for command in commands for each in command.params):
        if isinstance(parameter, click.Option) and parameter.name != "help_all":
            assert any(name in section for name in parameter.opts), parameter.name


@pytest.mark.parametrize("magic", [name for name in vars(ZkpMagics) if name.startswith("zkp_")])
def test_each_magic_and_option_is_documented(magic: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert f"%{magic}" in (DOCS / "notebook.md").read_text("utf-8")
    ZkpMagics(shell=None).zkp(magic.removeprefix("zkp_"))
    explanation = capsys.readouterr().out
    for action in getattr(ZkpMagics, magic).parser._actions:
        for name in action.option_strings:
            assert name in explanation
            assert action.help
