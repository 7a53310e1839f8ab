"""Generated pages of the site: tutorials, two references, the verifier page, and the root's Markdown files.

Run by mkdocs (mkdocs.yml). Pages are made in memory; nothing is written next to their sources.
"""

from __future__ import annotations

import ast
import re
from pathlib import Path
from typing import Any

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files
from nbconvert import MarkdownExporter

from zkp_nb.proving import claims
from zkp_nb.views.page.writing import page_html

ROOT = Path(__file__).parents[2]

PAGES = {"SECURITY.md": "security.md", "CHANGELOG.md": "changes.md", "CONTRIBUTING.md": "contributing.md"}
"""Pages of the repository's root, and where the site has them."""


def on_files(files: Files, config: MkDocsConfig) -> Files:
    """Adds the pages that have no file in docs/."""
    for path in sorted((ROOT / "notebooks").glob("*.ipynb")):
        files.append(File.generated(config, f"tutorials/{path.stem}.md", content=_tutorial(path)))
    for source, target in PAGES.items():
        text = (ROOT / source).read_text("utf-8")
        files.append(File.generated(config, target, content=text.replace("](docs/", "](")))
    files.append(File.generated(config, "reference/operations.md", content=_operations()))
    files.append(File.generated(config, "check-receipts.html", content=page_html()))
    return files


def on_page_markdown(markdown: str, *, page: Any, **_: Any) -> str:
    """Appends the claims to their page, and leads links to the repository's root to the site's own pages."""
    if page.file.src_uri == "models.md":
        markdown += f"\n{_claims()}"
    depth = page.file.src_uri.count("/")
    up = "../" * depth
    for source, target in {**PAGES, "README.md": "index.md"}.items():
        markdown = re.sub(rf"\]\((?:\.\./)*{re.escape(source)}", f"]({up}{target}", markdown)
    markdown = re.sub(r"\]\((?:\.\./)+notebooks/([\w-]+)\.ipynb\)", rf"]({up}tutorials/\1.md)", markdown)
    # Folders of the repository are no pages.
    return re.sub(r"\[([^\]]*)\]\((?:\.\./)*(?:notebooks|config|benchmarks)/?\)", r"\1", markdown)


def _tutorial(path: Path) -> str:
    text, _ = MarkdownExporter().from_filename(str(path))
    text = text.replace("](../docs/", "](../").replace(".ipynb)", ".md)")
    # Code fences of magics are Python to a reader; colours of a terminal are nothing.
    return re.sub(r"\x1b\[[0-9;]*m", "", text)


def _claims() -> str:
    """A section for each claim that the package offers, so that none is missing."""
    parts = [
        "## All claims",
        "Claims are written as `zkp.NAME(...)`.",
        "The examples assume `import pandas as pd` and `import zkp_nb as zkp`.",
    ]
    names = (name for name in claims.__all__ if name not in claims.ALIASES)
    parts += [f"::: {getattr(claims, name).__module__}.{name}" for name in names]
    return "\n\n".join(parts) + "\n"


def _operations() -> str:
    """The functions and methods in the cells that the tests prove exactly, each with its shortest cell."""
    found: dict[str, dict[str, str]] = {"pandas and numpy": {}, "polars": {}}
    for path in sorted((ROOT / "tests/notebook/corpus").glob("*.txt")):
        _, *cells = path.read_text("utf-8").split("# %%\n")
        for cell in cells:
            is_polars = path.stem == "polars" or re.search(r"\bpl\.|group_by|join_asof|_nulls", cell)
            examples = found["polars" if is_polars else "pandas and numpy"]
            calls = (each.func for each in ast.walk(ast.parse(cell)) if isinstance(each, ast.Call))
            for name in (each.attr for each in calls if isinstance(each, ast.Attribute)):
                examples[name] = min(examples.get(name, cell), cell, key=len)
    parts = [
        "# Tested examples",
        "The test suite proves each example exactly. Many more spellings work; "
        "[Supported code](../supported.md) has the overview, and says what happens to those that do not.",
    ]
    for library, examples in found.items():
        rows = (f"| `{name}` | `{'; '.join(cell.splitlines())}` |" for name, cell in sorted(examples.items()))
        parts += [f"## {library}", "\n".join(["| Operation | Example |", "|---|---|", *rows])]
    return "\n\n".join(parts) + "\n"
