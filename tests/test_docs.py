"""The documentation: it builds without a warning and fetches nothing, and its examples are about what there is."""

from __future__ import annotations

import ast
import json
import re
import subprocess
import sys
from html.parser import HTMLParser
from pathlib import Path

import click
import pytest

import zkp_nb as zkp
from tests.stories.methods.guides import FOUR_STEPS, GUIDES, code_blocks
from zkp_nb.cli import cli
from zkp_nb.notebook.magics import ZkpMagics

ROOT = Path(__file__).parents[1]
PAGES = [
    *(ROOT / name for name in ("README.md", "SECURITY.md", "CONTRIBUTING.md")),
    *sorted((ROOT / "docs").rglob("*.md")),
]
NOT_GUIDES = {
    # Its commands need servers. The job `backups` runs those for a local cluster.
    "deployment",
    # Their commands run benchmarks and tests.
    *("benchmarks", "testing"),
    # Its examples are parts of the package's source.
    "extending",
    # A test of its own runs its first part.
    FOUR_STEPS,
}


class Fetched(HTMLParser):
    """Addresses that a page loads by itself."""

    def __init__(self) -> None:
        super().__init__()
        self.found: list[str] = []

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        given = dict(attrs)
        address = given.get("src") or (given.get("href") if tag == "link" else None)
        if tag != "a" and address and address.startswith(("http:", "https:", "//")):
            self.found.append(address)


@pytest.mark.slow("workflows")
def test_the_site_builds_and_fetches_nothing(tmp_path: Path) -> None:
    command = [
        sys.executable,
        "-m",
        "mkdocs",
        "build",
        "--strict",
        "--quiet",
        "--site-dir",
        str(tmp_path / "site"),
    ]
    built = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
    assert built.returncode == 0, built.stderr
    pages = sorted((tmp_path / "site").rglob("*.html"))
    assert len(pages) > 20
    for page in pages:
        parser = Fetched()
        parser.feed(page.read_text("utf-8"))
        assert parser.found == [], page.name
    claims = (tmp_path / "site" / "models.html").read_text("utf-8")
    assert 'id="zkp_nb.proving.claims.columns.fill_nulls"' in claims


def examples() -> list[tuple[str, str]]:
    """Every block of Python in the documentation, with its page."""
    found = []
    for page in PAGES:
        for block in re.findall(r"^```python\n(.*?)^```", page.read_text("utf-8"), re.M | re.S):
            found.append((page.relative_to(ROOT).as_posix(), block))
    return found


@pytest.mark.parametrize(("page", "code"), examples(), ids=[page for page, _ in examples()])
def test_examples_name_what_there_is(page: str, code: str) -> None:
    for magic in re.findall(r"^%(zkp_\w+)", code, re.M):
        assert hasattr(ZkpMagics, magic), (page, magic)
    tree = ast.parse(re.sub(r"^( *)%.*$", r"\1pass", code, flags=re.M))
    names = {
        node.attr
        for node in ast.walk(tree)
        if isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name) and node.value.id == "zkp"
    }
    for name in names:
        assert hasattr(zkp, name), (page, name)


def mentioned(pattern: str) -> set[tuple[str, str]]:
    """Every match in the documentation, with its page. A pattern that matches nothing checks nothing, and fails."""
    found = {(page.name, each) for page in PAGES for each in re.findall(pattern, page.read_text("utf-8"))}
    assert found, pattern
    return found


def test_files_in_the_text_exist() -> None:
    paths = mentioned(r"(?<![\w/.-])(?![\w/.-]*[*<{])((?:benchmarks|scripts|tests|\.ci)/[\w/.-]*\.\w+)")
    assert {(page, path) for page, path in paths if not (ROOT / path).exists()} == set()


def test_source_files_in_the_text_exist() -> None:
    # A page may leave out the first folders of a path.
    folders = ("zkp_nb", "tests", "deploy", "benchmarks", "scripts", "docs")
    sources = [path.as_posix() for folder in folders for path in (ROOT / folder).rglob("*.py")]
    paths = mentioned(r"`(?!extension/)(\w+/[\w/]*\.py)`")
    missing = {
        (page, path) for page, path in paths if not any(source.endswith(f"/{path}") for source in sources)
    }
    assert missing == set()


def test_tests_in_the_text_exist() -> None:
    sources = (path.read_text("utf-8") for path in (ROOT / "tests").rglob("test_*.py"))
    defined = {name for source in sources for name in re.findall(r"def (test_\w+)", source)}
    assert {(page, name) for page, name in mentioned(r"`(test_\w+_\w+)`") if name not in defined} == set()


def unknown_words(line: str) -> list[str]:
    """The subcommand or the options of a command line that `zkp` does not have."""
    words = line.split()
    command: click.Command = cli
    while isinstance(command, click.Group) and words and re.fullmatch(r"[a-z][a-z-]*", words[0]):
        if words[0] not in command.commands:
            return words[:1]
        command = command.commands[words.pop(0)]
    options = {"--help"}.union(*([*option.opts, *option.secondary_opts] for option in command.params))
    return [word for word in words if word.startswith("--") and word.partition("=")[0] not in options]


def command_lines(text: str, program: str) -> list[str]:
    """The arguments of each call of a program in a page's code, also after `&&` and over several lines."""
    lines = []
    for block, inline in re.findall(r"^ *```\w*\n(.*?)^ *```|`([^`\n]+)`", text, re.M | re.S):
        code = (block or inline).replace("\\\n", " ")
        code = re.sub(r"""(?<= )("[^"\n]*"|'[^'\n]*')""", "TEXT", code)
        lines += re.findall(rf"(?:^|[ (]|bin/){re.escape(program)} ([^\n|&;#)]*)", code, re.M)
    return lines


def calls(program: str) -> set[tuple[str, str]]:
    """The arguments of each call of a program in the documentation, with its page."""
    lines = {(page.name, line) for page in PAGES for line in command_lines(page.read_text("utf-8"), program)}
    assert lines, program
    return lines


def test_every_call_in_a_page_is_seen() -> None:
    page = "Run `zkp log`.\n```sh\ncd a && K=$(zkp key show)\nzkp sign --by 'A & B' \\\n--yes # --no\n```\n"
    lines = [line.split() for line in command_lines(page, "zkp")]
    assert lines == [["log"], ["key", "show"], ["sign", "--by", "TEXT", "--yes"]]


def test_commands_and_options_in_the_text_exist() -> None:
    assert unknown_words("key crate") == ["crate"]
    assert unknown_words("check out --signer KEY --singer KEY") == ["--singer"]
    assert {(page, line) for page, line in calls("zkp") if unknown_words(line)} == set()


@pytest.mark.skipif(sys.platform == "win32", reason="these scripts are for a POSIX shell")
@pytest.mark.parametrize("script", ["./deploy.sh", "scripts/disaster-recovery.sh"])
def test_options_of_the_scripts_in_the_text_exist(script: str) -> None:
    # `deploy.sh token` and `deploy.sh restore` pass their options on.
    usages = [
        subprocess.check_output(["bash", path, "--help"], cwd=ROOT, text=True)
        for path in (script, "scripts/disaster-recovery.sh")
    ]
    known = {"--help", "--role", *re.findall(r"--[a-z][a-z-]*", "".join(usages))}
    for page, line in calls(script):
        own_words = re.split(r"\b(?:compose|zkp) | -- ", line)[0]
        assert set(re.findall(r"--[a-z][a-z-]*", own_words)) <= known, (page, line)


def test_the_guides_keep_to_their_budget() -> None:
    for_developers = {"architecture.md", "design.md", "extending.md", "testing.md", "CONTRIBUTING.md"}
    guides = [page for page in PAGES if "specification" not in page.parts and page.name not in for_developers]
    guides.remove(ROOT / "docs/reference/commands.md")
    assert sum(len(page.read_text("utf-8").split()) for page in guides) <= 40_000


def test_the_python_reference_has_every_export() -> None:
    # The module of errors is listed whole, and only IPython calls the hook.
    elsewhere = {"ZkpError", "load_ipython_extension"}
    assert set(zkp.__all__) - elsewhere <= {name for _, name in mentioned(r"::: \S+\.(\w+)")}


def test_functions_in_the_text_exist() -> None:
    names = mentioned(r"`zkp\.(\w+)\(")
    assert {(page, name) for page, name in names if not hasattr(zkp, name)} == set()


def test_the_examples_of_every_guide_are_run() -> None:
    pages = [page for page in (ROOT / "docs").rglob("*.md") if "specification" not in page.parts]
    names = {
        page.relative_to(ROOT / "docs").with_suffix("").as_posix() for page in pages if code_blocks(page)
    }
    assert names - NOT_GUIDES == {name for name in GUIDES if "#" not in name}


@pytest.mark.parametrize("path", sorted((ROOT / "notebooks").glob("*.ipynb")), ids=lambda path: path.stem)
def test_tutorials_are_saved_without_widget_state(path: Path) -> None:
    # With it, a page made of the notebook would fetch the widget instead of showing the picture.
    assert "widgets" not in json.loads(path.read_text("utf-8"))["metadata"]
