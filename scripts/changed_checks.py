"""Runs only the checks that a change can reach, for use between commits.

    python scripts/changed_checks.py [--list] [COMMIT]

A test is reached if it imports a changed module, also through other modules or its `conftest.py`. A change of any other
file reaches the checks in `BY_PATH`, or else all tests. Tests that reach code in other ways need `.ci/run`.
"""

from __future__ import annotations

import argparse
import re
import shlex
import subprocess
import sys
from collections.abc import Collection, Iterable, Iterator
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Final

import grimp

import zkp_nb

ROOT: Final = Path(__file__).parents[1]
PYTEST: Final = (sys.executable, "-m", "pytest", "-q")
DOCS: Final = (*PYTEST, "tests/test_docs.py", "tests/test_audit_guide.py")

BY_PATH: Final = {
    "*.md": [DOCS],
    "docs/images/*": [DOCS],
    "mkdocs.yml": [DOCS],
    "notebooks/*": [(*PYTEST, "-n0", "--nbval", "notebooks")],
    "extension/*": [(".ci/lint", "javascript")],
    "core/*": [(".ci/lint", "rust"), (*PYTEST, "--suite=standard")],
    ".ci/*": [(".ci/lint", "scripts"), (*PYTEST, "tests/test_ci.py")],
    ".github/*": [(".ci/lint", "scripts"), (*PYTEST, "tests/test_ci.py")],
}

LOADED_BY_NAME: Final = {
    "zkp_nb.cli": "zkp_nb.cli",
    "zkp_nb.circuits.kinds": "zkp_nb.circuits",
    "zkp_nb.frontends.python.libraries": "zkp_nb.frontends",
    "zkp_nb.server": "zkp_nb.server",
    "zkp_nb.frontends.equivalents.registry": "zkp_nb.frontends.equivalents",
}
"""Modules that import any module of a package by its name."""

ENTRY_POINTS: Final = {
    r'"zkp(_nb)?",': "zkp_nb.cli",
    r"%%?zkp_|load_ext": "zkp_nb.notebook.magics",
    r"\.zkp\.": "zkp_nb.notebook.accessors",
}
"""What the text of a test shows it to run without an import."""


def changed_files(commit: str) -> list[str]:
    """Returns the files that differ from a commit, with those that git does not track yet."""
    commands = (
        ["diff", "--name-only", "--no-renames", commit],
        ["ls-files", "--others", "--exclude-standard"],
    )
    outputs = (
        subprocess.check_output(["git", words[0], "-z", *words[1:]], cwd=ROOT, text=True)
        for words in commands
    )
    return [name for output in outputs for name in output.split("\0") if name]


def commands_for(changed: Collection[str]) -> list[tuple[str, ...]]:
    """Returns the commands that check a change of these files."""
    commands: list[tuple[str, ...]] = []
    modules = []
    for name in changed:
        pattern = next((pattern for pattern in BY_PATH if fnmatchcase(name, pattern)), None)
        if name.endswith(".py"):
            commands.append((".ci/lint", "python"))
        if name.endswith(".py") and name.startswith(("zkp_nb/", "tests/")) and (ROOT / name).exists():
            modules.append(module_of(Path(name)))
        else:
            commands += BY_PATH[pattern] if pattern else [(*PYTEST, "--suite=standard")]
    if modules:
        tests = reached_tests(modules)  # If no test imports them, all run.
        commands += [(*PYTEST, f"--suite={suite}", *tests) for suite in ("quick", "standard")]
    return list(dict.fromkeys(commands))


def reached_tests(modules: Iterable[str]) -> list[str]:
    """Returns the test files that import one of these modules, directly or not."""
    graph = grimp.build_graph("zkp_nb", exclude_type_checking_imports=True, cache_dir=None)
    for loader, package in LOADED_BY_NAME.items():
        for module in graph.find_descendants(package) - {loader}:
            graph.add_import(importer=loader, imported=module)
    files = {module_of(path.relative_to(ROOT)): path for path in (ROOT / "tests").rglob("*.py")}
    for module in files:
        graph.add_module(module)
    known = graph.modules
    for module, path in files.items():
        for imported in known.intersection(imports_of(path)) - {module}:
            graph.add_import(importer=module, imported=imported)
    changed = known.intersection(modules)
    reached = changed.union(*map(graph.find_downstream_modules, changed))
    paths = (files[module].relative_to(ROOT) for module in reached & files.keys())
    return sorted(path.as_posix() for path in paths if path.name.startswith("test_"))


def imports_of(test: Path) -> Iterator[str]:
    """Yields all that a file of the tests may import. It is read as text, since tests keep scripts in strings."""
    text = test.read_text("utf-8")
    yield from re.findall(r"\b(?:zkp_nb|tests)(?:\.\w+)*", text)
    for package, names in re.findall(r"from ([\w.]+) import (\([^)]*\)|.*)", text):
        for name in re.findall(r"\w+", names):
            yield zkp_nb._HOMES.get(name, f"zkp_nb.{name}") if package == "zkp_nb" else f"{package}.{name}"
    yield from (zkp_nb._HOMES.get(name, f"zkp_nb.{name}") for name in re.findall(r"\bzkp\.(\w+)", text))
    yield from (module for pattern, module in ENTRY_POINTS.items() if re.search(pattern, text))
    yield from (module_of(folder / "conftest.py") for folder in test.relative_to(ROOT).parents)


def module_of(path: Path) -> str:
    """Returns the name of the module in a file."""
    return ".".join(path.with_suffix("").parts).removesuffix(".__init__")


def main() -> int:
    """Runs or lists the commands, and returns 1 if one has failed."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("commit", nargs="?", default="HEAD")
    parser.add_argument("--list", action="store_true", help="only print the commands")
    arguments = parser.parse_args()
    has_failed = False
    for command in commands_for(changed_files(arguments.commit)):
        print(shlex.join(command), flush=True)
        if not arguments.list:
            # pytest exits with 5 if these files have no test of a suite.
            has_failed |= subprocess.run(command, cwd=ROOT, check=False).returncode not in (0, 5)
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
