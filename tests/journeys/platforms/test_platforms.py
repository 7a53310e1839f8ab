"""What differs between the platforms of a release, as far as Linux can show it."""

import ast
import json
import ntpath
import subprocess
import sys
import tomllib
from pathlib import Path
from types import SimpleNamespace

import pytest

from zkp_nb.util import files
from zkp_nb.util.commands import shell_command, shell_word, users_shell
from zkp_nb.util.version import package_version

PACKAGE = Path(__file__).parents[3] / "zkp_nb"

CLUSTER_ONLY = ("server/deploy/", *(f"server/backups/{name}.py" for name in ("cluster", "replay", "restore")))
"""They run beside a cluster's PostgreSQL, on Linux."""


def unguarded_nodes(node):
    """The syntax tree without the functions and branches that check the platform themselves."""
    yield node
    for child in ast.iter_child_nodes(node):
        guard = child if isinstance(child, ast.FunctionDef) else getattr(child, "test", None)
        if not (guard and "sys.platform" in ast.unparse(guard)):
            yield from unguarded_nodes(child)


def standard_names(source):
    """The pairs of module and name that a file takes from the standard library."""
    nodes = list((unguarded_nodes if "sys.platform" in source else ast.walk)(ast.parse(source)))
    modules = {alias.name for node in nodes if isinstance(node, ast.Import) for alias in node.names}
    modules &= sys.stdlib_module_names
    for node in nodes:
        if isinstance(node, ast.ImportFrom) and node.module in sys.stdlib_module_names:
            yield from ((node.module, alias.name) for alias in node.names)
        elif isinstance(node, ast.Attribute) and getattr(node.value, "id", None) in modules:
            yield node.value.id, node.attr


@pytest.mark.slow("workflows")
def test_windows_has_every_standard_name_in_use(tmp_path):
    # mypy knows each platform's names. It takes seconds on this list, and minutes on the package.
    imports = {
        f"from {module} import {name}"
        for path in PACKAGE.rglob("*.py")
        if not path.relative_to(PACKAGE).as_posix().startswith(CLUSTER_ONLY)
        for module, name in standard_names(path.read_text("utf-8"))
        if not name.startswith("__")
        if (path.name, module) != ("folder_locks.py", "fcntl")  # It has another branch for Windows.
    }
    lines = ["from os import forkpty  # shows that the check works", *sorted(imports)]
    (tmp_path / "names.py").write_text("\n".join(lines))
    command = [sys.executable, "-m", "mypy", "--platform=win32", "--no-site-packages", "names.py"]
    report = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True).stdout
    missing = [lines[int(line.split(":")[1]) - 1] for line in report.splitlines() if "[attr-defined]" in line]
    assert missing == lines[:1]


def test_a_file_on_another_drive_has_a_path(monkeypatch):
    monkeypatch.setattr(files, "os", SimpleNamespace(path=ntpath))
    assert files.path_from("C:/work", "C:/data/staff.csv") == r"..\data\staff.csv"
    assert files.path_from("C:/work", "S:/staff.csv") == r"S:\staff.csv"


@pytest.mark.parametrize(
    ("word", "posix", "cmd", "powershell"),
    [
        ("pay.result", "pay.result", "pay.result", "pay.result"),
        ("pay gap", "'pay gap'", '"pay gap"', '"pay gap"'),
        ("a,b", "a,b", '"a,b"', '"a,b"'),
        (r"C:\data", r"'C:\data'", r"C:\data", r"C:\data"),
        ("$5 o'clock", """'$5 o'"'"'clock'""", '"$5 o\'clock"', "'$5 o''clock'"),
        ("%PATH%", "%PATH%", '""^%"PATH"^%""', '"%PATH%"'),
        ('a" & b', """'a" & b'""", '"a"" & b"', """'a" & b'"""),
    ],
)
def test_a_printed_word_stays_one_word_in_each_shell(word, posix, cmd, powershell):
    assert [shell_word(word, shell) for shell in ("posix", "cmd", "powershell")] == [posix, cmd, powershell]


def test_commands_are_printed_for_the_users_shell(monkeypatch):
    monkeypatch.delenv("MSYSTEM", raising=False)
    monkeypatch.delenv("PROMPT", raising=False)
    with monkeypatch.context() as windows:
        windows.setattr(sys, "platform", "win32")
        assert shell_command(r"C:\My env\zkp", "demo") == r'& "C:\My env\zkp" demo'
        windows.setenv("PROMPT", "$P$G")
        assert shell_command(r"C:\My env\zkp", "demo") == r'"C:\My env\zkp" demo'
        windows.setenv("MSYSTEM", "MINGW64")
        assert users_shell() == "posix"


def test_every_part_of_a_release_has_the_same_version():
    root = PACKAGE.parent
    version = package_version()
    assert tomllib.loads((root / "pyproject.toml").read_text("utf-8"))["project"]["version"] == version
    assert json.loads((root / "extension/package.json").read_text("utf-8"))["version"] == version
    assert f"=={version}\n" in (root / ".github/actions/audit/action.yml").read_text("utf-8")
    assert f"\n## {version}\n" in (root / "CHANGELOG.md").read_text("utf-8")
