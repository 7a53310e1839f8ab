"""Writes the help texts of `zkp` to docs/reference/commands.md, below its hand-written head.

    python scripts/command_reference.py

Unlike the pages of docs/site/hooks.py, this one is committed, so that it can be read without the site.
"""

from __future__ import annotations

import inspect
import re
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final

import click

from zkp_nb.cli import cli
from zkp_nb.cli.help import commands_by_task
from zkp_nb.cli.reading import file_options

PAGE: Final = Path(__file__).parents[1] / "docs/reference/commands.md"
MARKER: Final = "<!-- scripts/command_reference.py generates the rest from the help texts. -->"


def page_text() -> str:
    """The page as it should be."""
    head, _ = PAGE.read_text("utf-8").split(MARKER)
    reading_rows = _option_rows(click.command()(file_options(lambda: None)))
    tasks = commands_by_task(cli)
    blocks = [head + MARKER, "## Commands by task"]
    for title, commands in tasks.items():
        blocks.append(_table(title, map(_summary_row, commands)))
    for commands in tasks.values():
        for command in commands:
            blocks += _command_blocks(command, ["zkp"], reading_rows)
    blocks += ["## Reading options", _table("Option", reading_rows)]
    return "\n\n".join(blocks) + "\n"


def _summary_row(command: click.Command) -> str:
    return f"| [`{command.name}`](#zkp-{command.name}) | {command.get_short_help_str(sys.maxsize)} |"


def _command_blocks(command: click.Command, parents: list[str], reading_rows: list[str]) -> Iterator[str]:
    words = [*parents, str(command.name)]
    yield f"{'#' * len(words)} {' '.join(words)}"
    if not isinstance(command, click.Group):
        usage = command.collect_usage_pieces(click.Context(command))
        yield f"`{' '.join([*words, *usage])}`"
    for text in filter(None, (command.help, command.epilog)):
        yield from map(_paragraph, inspect.cleandoc(text).split("\n\n"))
    rows = _option_rows(command)
    if {*reading_rows} <= {*rows}:
        rows = [row for row in rows if row not in reading_rows]
        rows.append("| [Reading options](#reading-options) | How to parse a table's file. |")
    if rows:
        yield _table("Option", rows)
    if isinstance(command, click.Group):
        for subcommand in command.commands.values():
            if not subcommand.hidden:
                yield from _command_blocks(subcommand, words, reading_rows)


def _paragraph(text: str) -> str:
    if text.startswith("\b"):  # click's mark for lines that are not wrapped
        return f"```text{text[1:]}\n```"
    return _markdown(text)


def _option_rows(command: click.Command) -> list[str]:
    options = (option for option in command.params if isinstance(option, click.Option) and not option.hidden)
    return [f"| {_spelling(option)} | {_meaning(option)} |" for option in options]


def _spelling(option: click.Option) -> str:
    names = ", ".join([*option.opts, *option.secondary_opts])
    if option.is_flag:
        return f"`{names}`"
    if isinstance(option.type, click.Choice):
        value = "|".join(option.type.choices)
    else:
        value = option.metavar or option.type.name.split()[0].upper()
    # GitHub and mkdocs disagree on how to escape a bar in code in a table.
    return f"`{names} {value}`".replace("|", "` or `")


def _meaning(option: click.Option) -> str:
    text = _markdown(option.help or "")
    if option.show_default:
        defaults = option.default if isinstance(option.default, tuple) else [option.default]
        text += f" Default: `{', '.join(map(str, defaults))}`."
    return f"{text} Required." if option.required else text


def _markdown(text: str) -> str:
    """Outside of code, flags become code and Markdown's special characters are escaped."""
    parts = " ".join(text.split()).split("`")
    for index in range(0, len(parts), 2):
        escaped = re.sub(r"[*|\[\]]", r"\\\g<0>", parts[index]).replace("<", "&lt;")
        parts[index] = re.sub(r"(?<!\S)--[a-z-]*", r"`\g<0>`", escaped)
    return "`".join(parts)


def _table(heading: str, rows: Iterable[str]) -> str:
    return "\n".join([f"| {heading} | Description |", "|---|---|", *rows])


if __name__ == "__main__":
    PAGE.write_text(page_text(), "utf-8", newline="\n")
