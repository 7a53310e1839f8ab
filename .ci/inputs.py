"""Prints the digest of a slow job's inputs: `python3 .ci/inputs.py JOB`, in the root of a git checkout.

The inputs are the job's script, its "# covers:" pathspecs, the tests and scripts that it runs, what those tests import,
and the Markdown pages that they read. Imports are not followed within the package, where they lead almost everywhere.
"""

from __future__ import annotations

import ast
import hashlib
import json
import re
import subprocess
import sys
import tomllib
from collections.abc import Sequence
from functools import cache
from pathlib import Path

LINTERS = ("importlinter", "mypy", "ruff")
"""Tables below `tool` in pyproject.toml that no slow job reads."""


def matching_files(pathspecs: Sequence[str]) -> set[Path]:
    # Given both at once, git excludes too much where the included paths share a folder.
    if excluded := [pathspec[2:] for pathspec in pathspecs if pathspec.startswith(":!")]:
        included = [pathspec for pathspec in pathspecs if not pathspec.startswith(":!")]
        return matching_files(included) - matching_files(excluded)
    if not pathspecs:
        return set()
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", *pathspecs]
    listing = subprocess.run(command, stdout=subprocess.PIPE, check=False)
    if listing.returncode:
        sys.exit(listing.returncode)
    return set(filter(Path.is_file, map(Path, listing.stdout.decode().split("\0"))))


def is_test_module(file: Path) -> bool:
    return file.parts[0] == "tests" and file.suffix == ".py"


@cache
def imported_files(file: Path) -> set[Path]:
    """The files of the repository that a test module imports, or that pytest loads for it."""
    candidates = [folder / "conftest" for folder in file.parents]
    for node in ast.walk(ast.parse(file.read_bytes(), file)):
        if isinstance(node, ast.Import):
            candidates += [Path(*alias.name.split(".")) for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            base = file.parents[node.level - 1] if node.level else Path()
            module = base.joinpath(*(node.module or "").split("."))
            candidates += [module, *(module / alias.name for alias in node.names)]
    paths = (path for module in candidates for path in (Path(f"{module}.py"), module / "__init__.py"))
    return set(filter(Path.is_file, paths))


def page_pathspecs(test: Path) -> set[str]:
    """The pages that a test names in a string of their own. A field of an f-string stands for its other strings."""
    strings = re.findall(r'"([\w*{][\w./*{}-]*)"', test.read_text("utf-8"))
    pages = {re.sub(r"\{.*?\}", word, page) for page in strings if page.endswith(".md") for word in strings}
    return {f":(glob){folder}{page}" for page in pages if ".." not in page for folder in ("", "docs/**/")}


def selected_tests(job: str) -> list[str]:
    """The paths of `pytest --slow=JOB`. The plugin is parsed, since pytest may not be installed yet."""
    for node in ast.parse(Path("tests/selection.py").read_bytes()).body:
        match node:
            case ast.AnnAssign(target=ast.Name("RULES"), value=ast.Dict(jobs, rules)):
                patterns = dict(zip(map(ast.literal_eval, jobs), rules, strict=True))[job].keys
                return ["tests/" + re.split(r"::|\*", pattern.value)[0] + "*" for pattern in patterns]
    sys.exit("tests/selection.py does not define RULES.")


def named_files(script: Path) -> set[Path]:
    """The tests and scripts that the commands of a shell script name."""
    commands = re.sub(r"(?m)^\s*#.*", "", script.read_text("utf-8"))
    path = r"(?<=\s)((?:\.ci|notebooks|scripts|tests)/[\w./-]+)(?:\{([\w,]+)\}([\w./-]*))?"
    pathspecs = [
        prefix + choice + suffix
        for prefix, choices, suffix in re.findall(path, commands)
        for choice in choices.split(",")
    ]
    for job in re.findall(r"--slow=(\w+)", commands):
        pathspecs += selected_tests(job)
    return matching_files([str(script), *pathspecs, ":!*.md", ":!.ci/passed"])


def with_dependencies(files: set[Path]) -> set[Path]:
    pending, reached = set(files), set[Path]()
    while pending:
        reached.add(file := pending.pop())
        if is_test_module(file):
            pending |= imported_files(file) - reached
        elif file.suffix == ".sh" or (file.parts[0] == ".ci" and not file.suffix):
            pending |= named_files(file) - reached
    return reached


def job_inputs(job: str) -> set[Path]:
    """The files whose change makes a job due."""
    script = Path(".ci/jobs", job)
    pathspecs = " ".join(re.findall(r"^# covers: (.*)", script.read_text("utf-8"), re.M)).split()
    covered = with_dependencies(matching_files([*pathspecs, ":!*.md"]))
    executed = with_dependencies({script})
    # Markdown counts where it is named. A README in a covered folder does not.
    pages = [pathspec for pathspec in pathspecs if pathspec.endswith(".md")]
    pages += [pathspec for test in filter(is_test_module, executed) for pathspec in page_pathspecs(test)]
    return covered | executed | matching_files(pages)


def relevant_content(name: str) -> bytes:
    content = Path(name).read_bytes()
    if name != "pyproject.toml":
        return content
    settings = tomllib.loads(content.decode())
    settings["tool"] = {
        tool: table for tool, table in settings.get("tool", {}).items() if tool not in LINTERS
    }
    return json.dumps(settings, sort_keys=True).encode()


if __name__ == "__main__":
    names = sorted(map(str, job_inputs(sys.argv[1])))
    lines = (f"{hashlib.sha256(relevant_content(name)).hexdigest()}  {name}\n" for name in names)
    print(hashlib.sha256("".join(lines).encode()).hexdigest())
