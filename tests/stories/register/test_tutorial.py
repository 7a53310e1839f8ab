"""Follows the tutorial on questions and editions. nbval runs its cells, but not the commands in its text."""

import os
import re
import shlex
import shutil
from pathlib import Path

import nbformat
import pytest

from tests.stories.methods.marks.authoring import run_notebook
from tests.stories.questions.answers_helpers import run
from tests.stories.register.conftest import member_of

pytestmark = pytest.mark.slow("methods")

TUTORIAL = Path(__file__).parents[3] / "notebooks/13-answer-a-question.ipynb"


def edit_and_run(notebook, old, new):
    cells = [cell for cell in notebook.cells if cell.cell_type == "code"]
    cells[0].source = cells[0].source.replace(old, new)
    executed = nbformat.read(run_notebook(Path.cwd(), [cell.source for cell in cells]), 4)
    for cell, fresh in zip(cells, executed.cells, strict=True):
        cell.outputs = fresh.outputs
    nbformat.write(notebook, TUTORIAL.name)


def commands_in(text):
    """Yields the arguments of each command, with the output that the text quotes."""
    for block in re.findall(r"^```console\n(.*?)^```", text, re.M | re.S):
        for example in block.split("$ zkp ")[1:]:
            command, _, output = example.partition("\n")
            yield shlex.split(os.path.expandvars(command)), output


def test_each_command_says_what_the_tutorial_quotes(server, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    for path in TUTORIAL, *TUTORIAL.parent.glob("staff*.csv"):
        shutil.copy(path, tmp_path)
    monkeypatch.setattr("sys.stdin.isatty", lambda: True)
    monkeypatch.setattr("sys.stdout.isatty", lambda: True)
    monkeypatch.setattr("click.confirm", lambda *_, **__: True)
    monkeypatch.delenv("LINK", raising=False)
    notebook = nbformat.read(TUTORIAL, 4)
    exit_codes = []
    with member_of(server, "author"):
        for text in (cell.source for cell in notebook.cells):
            if edit := re.search("replace `(.+?)` with `(.+?)`", text):
                edit_and_run(notebook, *edit.groups())
            if script := re.search(r"as `(\w+\.py)`.*?```python\n(.*?)```", text, re.S):
                Path(script[1]).write_text(script[2])
            for arguments, quoted in commands_in(text):
                exit_code, said = run(capsys, *arguments)
                exit_codes.append(exit_code)
                for words in re.split("[…\n]", quoted):
                    assert words.strip() in said, said
                if "LINK" not in os.environ:
                    link = re.search(r"http\S+&id=(\S+)", said)
                    monkeypatch.setenv("LINK", link[0])
                    monkeypatch.setenv("ID", link[1])
    # Only the last command fails: the withdrawn link is not confirmed.
    assert exit_codes == [0] * (len(exit_codes) - 1) + [1]
