"""The runtime that comes with the package."""

from __future__ import annotations

import base64
import io
import re
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest

from zkp_nb.views.page import runtime, writing
from zkp_nb.views.page.runtime import Runtime, own_files, read_bundle, source_key, tarred, write_bundle


def test_the_package_is_compressed_again_only_after_a_change(monkeypatch: pytest.MonkeyPatch) -> None:
    sources = own_files()
    built = {runtime._archive_key(sources): b"as it was built"}
    assert runtime.package_archive(built) == b"as it was built"
    monkeypatch.setattr(runtime, "own_files", lambda: sources | {"page/zkp_nb/views/card.css": b"edited"})
    with tarfile.open(fileobj=io.BytesIO(runtime.package_archive(built))) as archive:
        assert archive.extractfile("page/zkp_nb/views/card.css").read() == b"edited"


def test_a_page_is_written_from_the_bundle_and_never_from_stale_bytecode(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    current, edited = "page/zkp_nb/errors.py", "page/zkp_nb/receipt.py"
    bytecode = {
        source_key(current, own_files()[current]): b"current",
        source_key(edited, b"before"): b"stale",
    }
    made = Runtime(tarred({"pyodide.mjs": b""}), bytecode)
    write_bundle(made, tmp_path / "runtime.zip")
    assert read_bundle(tmp_path / "runtime.zip") == made
    assert read_bundle(tmp_path / "missing.zip") is None
    assert not runtime.is_current(made)

    monkeypatch.setattr(writing, "read_bundle", lambda: made)
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "cache"))
    html = writing.write_page(tmp_path / "page.html")[0].read_text("utf-8")
    assert not (tmp_path / "cache").exists(), "nothing was downloaded"
    (own,) = re.findall('data-part="zkp_nb">([^<]*)', html)
    with tarfile.open(fileobj=io.BytesIO(base64.b64decode(own))) as archive:
        assert {current, f"{current}c", edited, f"{edited}c"} & {*archive.getnames()} == {
            f"{current}c",
            edited,
        }


@pytest.mark.standard
def test_the_modules_are_valid_under_the_python_of_the_browser(tmp_path):
    version = next(part.name for part in runtime.parts() if part.name.startswith("Pyodide ")).split()[1]
    target = f"--target-version=py{version.partition('.')[0]}"

    def faults(*paths):
        command = [sys.executable, "-m", "ruff", "check", "--isolated", "--no-cache", "--select=F821", target]
        return subprocess.run([*command, "--quiet", *paths], capture_output=True, text=True).stdout

    for code in ("lazy import json", "[*row for row in []]", "frozendict()"):
        (tmp_path / "newer.py").write_text(code)
        assert faults(tmp_path / "newer.py"), code
    root = runtime.HERE.parents[2]
    modules = [root / name.removeprefix("page/") for name in own_files() if name.endswith(".py")]
    assert faults(*modules) == ""
