"""Every file and test that the guide for a cryptographic audit cites exists."""

import re
from pathlib import Path

ROOT = Path(__file__).parents[1]
GUIDE = (ROOT / "docs/specification/cryptographic-audit.md").read_text("utf-8")


def test_cited_files_exist():
    paths = []
    for section in GUIDE.split("\n## "):
        folder = re.search(r"Files are in `(.+?)`", section)
        for name in re.findall(r"`([\w/]+(?:/|\.py|\.rs))`", section):
            is_from_root = name.startswith(("core/", "tests/", "zkp_nb/"))
            paths.append(ROOT / name if is_from_root else ROOT / folder[1] / name)
    assert paths
    assert [path for path in paths if not path.exists()] == []


def test_cited_tests_exist():
    citations = re.findall(r"([\w/.]*)::(\w+)", GUIDE)
    assert citations
    file = ""
    for cited_file, name in citations:
        file = cited_file or file  # `::name` is in the file cited before it.
        folder, prefix = ("core", r"#\[test\]\s+fn") if file.endswith(".rs") else ("tests", r"\ndef")
        source = (ROOT / folder / file.removeprefix("tests/")).read_text("utf-8")
        assert re.search(rf"{prefix} {name}\(", source), f"{file}::{name}"
