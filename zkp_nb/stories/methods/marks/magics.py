"""Writes the magics of an author's notebook in Python, or as a call that tells the compiler what they may change.

    %cd data                 import os as _zkp_os; _zkp_os.path.isdir("data") and _zkp_os.chdir("data"); pass
    %run helpers.ipynb       the code of that notebook
    rows = %sql SELECT 1     __zkp_marks__.not_run("magic", "rows"); pass

A call stands where its magic stood, so one in a branch that is not taken costs nothing.
"""

from __future__ import annotations

import ast
import builtins
import keyword
import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final, NamedTuple

from zkp_nb.errors import ZkpError
from zkp_nb.frontends.python.script import read_source, without_magics
from zkp_nb.stories.compiler.conventions.statement_marks import MARKS

_MAX_DEPTH: Final = 4
"""Of notebooks that run other notebooks."""

_MAGIC: Final = re.compile(r"(?:(?P<targets>[\w, ]+)=\s*)?(?P<name>!+|%+\w*)\s*(?P<arguments>.*)")
_SHELLS: Final = ("!", "!!", "%sx", "%system", "%%bash", "%%sh", "%%script", "%%sx", "%%writefile", "%%cmd")
_INSTALLS: Final = re.compile(r"(\S*python\S* -m |\{sys\.executable\} -m |uv )?(pip3?|conda|mamba) ")
_FUTURE: Final = re.compile(r"from __future__ import [\w, ]+$")
_ONE_PATH: Final = re.compile(r"""(?:-[iq] +)?(?:"([^"{$]+)"|'([^'{$]+)'|([^-\s{$#][^\s{$]*))\s*(?:#.*)?""")
_SETTING: Final = re.compile(r"(\w+)(?:=| +)([^{$]*)")
_OUTPUT_OPTION: Final = re.compile(r"(\w+)\s*<<|--(?:out|err)[ =]+(\w+)")
_INPUT: Final = re.compile(r"(?:-i|--input)[ =]+\S+|\{[^}]*\}|[-$]+\w+")


_AUTOMAGIC: Final = re.compile(
    r"\s*(cd|pushd|popd|run|env|set_env|store|reset|time|timeit|matplotlib|load_ext|config|precision|pip|conda|ls|ll|"
    r"pwd|whos?|cat|cp|mv|rm|mkdir)(?: +[^\s=,(].*)?\s*"
)
_PROMPT: Final = re.compile(r"^(?:>>>|\.\.\.|In \[\d+\]:| *\.{3,}:)(?: |$)", re.MULTILINE)


class Line(NamedTuple):
    """A line of code, with the number of the typed line that it stands for."""

    text: str
    number: int


def as_ipython_reads(cell: str, notebook: str) -> str:
    """A cell without pasted prompts, and with the `%` that IPython supplies in a cell of one line.

    Args:
        notebook: all its code. A variable hides the magic of the same name.
    """
    if cell.lstrip().startswith((">>> ", "In [")):
        return _PROMPT.sub("", cell)
    magic = _AUTOMAGIC.fullmatch(cell)
    if not magic:
        return cell
    binding = (
        rf"\b(?:import|as|def|class|for) +(?:\w+, *)*{magic[1]}\b|(?<![\w.]){magic[1]}(?:, *\w+)* *=(?!=)"
    )
    return cell if re.search(binding, notebook) else f"%{cell.strip()}"


def translate_magics(typed: list[str], folder: Path, depth: int = 0) -> list[Line]:
    """The lines of a cell without the magics that the compiler does not know. Harmless ones stay as they are."""
    cell = "\n".join(typed)
    code, unknown = without_magics(cell)
    if unknown and len(code) == 1 and cell.lstrip().startswith("%%") and not _is_timed(cell.lstrip()):
        return [Line(_not_run(cell.lstrip().partition("\n")[0]), 1)]
    lines: list[Line] = []
    for offset, text in enumerate(typed):
        if offset in unknown and not (_is_timed(text) or cell.lstrip().startswith("%%timeit")):
            python = _translate_line(text, folder_after(typed[:offset], folder), depth)
            lines += (Line(line, offset + 1) for line in python)
        else:
            lines.append(Line(text, offset + 1))
    return lines


def folder_after(typed: Iterable[str], folder: Path) -> Path:
    """The working directory after these lines, as far as `%cd` at the top level changes it."""
    for line in typed:
        if line.startswith("%cd ") and (target := folder / _path_in(line[4:].strip())).is_dir():
            folder = target
    return folder


def awaiting_statements(module: ast.Module) -> Iterator[ast.stmt]:
    """Yields the top-level statements that only Jupyter's event loop can run."""
    for statement in module.body:
        try:
            compile(ast.Module([statement], []), "cell", "exec", dont_inherit=True)
        except SyntaxError:
            if any(
                isinstance(node, ast.Await | ast.AsyncFor | ast.AsyncWith) for node in ast.walk(statement)
            ):
                yield statement


def not_run_call(kind: str, variables: Iterable[str]) -> str:
    """The code that stands for a line of this kind, which may change these variables."""
    arguments = ", ".join(map(repr, [kind, *variables]))
    return f"{MARKS}.not_run({arguments}); pass"


def variables_among(words: Iterable[str]) -> list[str]:
    """The words that could be the names of the author's variables."""
    names = filter(str.isidentifier, dict.fromkeys(words))
    return [name for name in names if not (keyword.iskeyword(name) or hasattr(builtins, name))]


def _is_timed(line: str) -> bool:
    """The compiler reads the code of a `timeit` at the top level itself."""
    return line.startswith(("%timeit ", "%%timeit"))


def _translate_line(line: str, folder: Path, depth: int) -> list[str]:
    command = line.strip()
    indent = line[: len(line) - len(line.lstrip())]
    magic = _MAGIC.fullmatch(command)
    assert magic
    if magic["name"].startswith("%zkp"):
        return [line]
    name = "" if magic["targets"] else magic["name"]
    path = _path_in(magic["arguments"])
    if name == "!" and _INSTALLS.match(magic["arguments"]):
        return [f"{indent}pass"]
    if name == "%cd" and path:
        # IPython only prints a message if the folder is missing.
        return [
            f"{indent}import os as _zkp_os; _zkp_os.path.isdir({path!r}) and _zkp_os.chdir({path!r}); pass"
        ]
    if name in ("%env", "%set_env") and (setting := _SETTING.fullmatch(magic["arguments"])):
        return [f"{indent}import os as _zkp_os; _zkp_os.environ[{setting[1]!r}] = {setting[2].strip()!r}"]
    if name == "%run" and path and not indent and depth < _MAX_DEPTH:
        lines = _lines_of(path, folder, depth)
        if lines is not None:
            return [*lines, "pass"]
    return [indent + _not_run(command)]


def _path_in(arguments: str) -> str:
    match = _ONE_PATH.fullmatch(arguments)
    return str(Path(next(filter(None, match.groups()))).expanduser()) if match else ""


def _lines_of(name: str, folder: Path, depth: int) -> list[str] | None:
    """The code of a script or a notebook that `%run` names. None if it cannot be read."""
    path = folder / name
    try:
        source = read_source(path if path.suffix else path.with_suffix(".py"), folder)
    except ZkpError:
        return None
    lines = []
    for cell in source.cells or [source.code]:
        translated = translate_magics(re.split(r"\r\n?|\n", cell), folder, depth + 1)
        lines += without_magics("\n".join(line.text for line in translated))[0]
    return [line for line in lines if not _FUTURE.match(line)]


def _not_run(command: str) -> str:
    magic = _MAGIC.fullmatch(command.strip())
    assert magic
    arguments = magic["arguments"]
    is_shell = magic["name"] in _SHELLS
    words = re.findall(r"\w+", magic["targets"] or "")
    words += ("".join(groups) for groups in _OUTPUT_OPTION.findall(arguments))
    if not is_shell and "sql" not in magic["name"]:
        # Any other magic may assign what its first line names, as `%store -r df` and `%%R -o df` do.
        words += re.findall(r"\w+", _INPUT.sub(" ", arguments))
    return not_run_call("shell" if is_shell else "magic", variables_among(words))
