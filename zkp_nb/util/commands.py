"""Spells the commands that we print, so that they can be pasted into the user's own shell."""

from __future__ import annotations

import os
import re
import shlex
import sys
from typing import Final, Literal, TypeAlias

Shell: TypeAlias = Literal["posix", "cmd", "powershell"]

_PLAIN_ON_WINDOWS: Final = re.compile(r"[\w+=:./\\-]+")
_ACTIVE_IN_POWERSHELL: Final = re.compile('["$`\u201c-\u201e]')
"""What PowerShell interprets between double quotes. It takes typographic quotes for plain ones."""

_POWERSHELL_QUOTE: Final = re.compile("['\u2018-\u201b]")


def users_shell() -> Shell:
    """The shell that this process was probably started from. Git Bash sets `MSYSTEM`, and cmd sets `PROMPT`."""
    is_windows = sys.platform == "win32"
    if not is_windows or "MSYSTEM" in os.environ:
        return "posix"
    return "cmd" if "PROMPT" in os.environ else "powershell"


def shell_word(word: str | os.PathLike[str], shell: Shell | None = None) -> str:
    """One argument. On Windows it has double quotes where cmd and PowerShell both read them as plain text."""
    text = os.fspath(word)
    shell = shell or users_shell()
    if shell == "posix":
        return shlex.quote(text)
    if _PLAIN_ON_WINDOWS.fullmatch(text):
        return text
    if shell == "powershell" and _ACTIVE_IN_POWERSHELL.search(text):
        return "'" + _POWERSHELL_QUOTE.sub(r"\g<0>\g<0>", text) + "'"
    if shell == "powershell":
        return f'"{text}"'
    # cmd expands variables between quotes too, so a percent sign is escaped outside them.
    return "^%".join(map(_quoted_for_cmd, text.split("%")))


def shell_command(
    program: str | os.PathLike[str], *arguments: str | os.PathLike[str], shell: Shell | None = None
) -> str:
    """A command line."""
    shell = shell or users_shell()
    words = [shell_word(word, shell) for word in (program, *arguments)]
    if shell == "powershell" and words[0] != os.fspath(program):
        words.insert(0, "&")  # A quoted word alone is only a string there.
    return " ".join(words)


def _quoted_for_cmd(text: str) -> str:
    """A program takes backslashes before a quote for escapes, and two quotes for one."""
    doubled = re.sub(r'(\\+)(?="|\Z)', r"\1\1", text)
    return '"' + doubled.replace('"', '""') + '"'
