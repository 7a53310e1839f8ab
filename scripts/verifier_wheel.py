"""Repacks wheels of zkp-nb as zkp-nb-verifier: the code and the dependencies that verifying needs.

    python scripts/verifier_wheel.py dist/zkp_nb-*.whl

Each new wheel is written beside its source. The dependencies are the `verifier` groups of pyproject.toml.
"""

from __future__ import annotations

import base64
import csv
import hashlib
import io
import runpy
import sys
import tomllib
from collections.abc import Iterable, Iterator
from email.parser import BytesParser
from pathlib import Path
from zipfile import ZIP_DEFLATED, ZipFile, ZipInfo

ROOT = Path(__file__).parents[1]
OLD_NAME, NEW_NAME = "zkp_nb-", "zkp_nb_verifier-"

INCLUDED = (
    *runpy.run_path(str(ROOT / "zkp_nb" / "views" / "page" / "runtime.py"))["INCLUDED"],
    "_core.", "py.typed", "__main__.py", "integrations/",
    "table/",  # for `--table`, where the data libraries are installed
    "frontends/__init__.py", "frontends/building.py", "frontends/sql/",  # for `--query`
    "notebook/__init__.py", "notebook/accessors.py",  # imported if pandas or polars is
    # The command line, which lists all commands but imports their code only to run them.
    *(f"cli/{path.name}" for path in (ROOT / "zkp_nb" / "cli").glob("*.py")),
    "server/__init__.py", "server/command.py", "server/tokens.py", "server/deploy/__init__.py",
    *(
        f"server/{package}/{module}.py"
        for package in ("backups", "deploy/drill", "deploy/local") for module in ("__init__", "command")
    ),
)  # fmt: skip
"""The packages and modules of `zkp_nb` in the wheel: those of the browser page, and these."""

DESCRIPTION = """`zkp audit`, `zkp verify` and `zkp trace` from zkp-nb, without the data libraries.
Both distributions provide the package `zkp_nb`, so install only one of them in an environment.
"""


def metadata(original: bytes) -> bytes:
    """The metadata of zkp-nb, with another name and other dependencies."""
    groups = tomllib.loads((ROOT / "pyproject.toml").read_text("utf-8"))["dependency-groups"]
    replaced = ("Name", "Summary", "Requires-Dist", "Provides-Extra")
    fields = [
        (name, value) for name, value in BytesParser().parsebytes(original).items() if name not in replaced
    ]
    fields += [("Name", "zkp-nb-verifier"), ("Summary", "Verifies and audits the receipts of zkp-nb")]
    fields += [("Requires-Dist", each) for each in groups["verifier"]]
    for group, needs in groups.items():
        if group.startswith("verifier-"):
            extra = group.removeprefix("verifier-")
            fields += [
                ("Provides-Extra", extra),
                *(("Requires-Dist", f"{it}; extra == '{extra}'") for it in needs),
            ]
    return ("".join(f"{name}: {value}\n" for name, value in fields) + f"\n{DESCRIPTION}").encode()


def write_wheel(target: Path, files: Iterable[tuple[ZipInfo, bytes]]) -> None:
    """Writes a wheel of these files, with a new RECORD."""
    record = io.StringIO()
    rows = csv.writer(record, lineterminator="\n")
    with ZipFile(target, "w") as packed:
        for entry, content in files:
            if entry.filename.endswith(".dist-info/RECORD"):
                record_name = entry.filename
            elif not entry.is_dir():
                packed.writestr(entry, content, ZIP_DEFLATED)
                digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).rstrip(b"=").decode()
                rows.writerow([entry.filename, f"sha256={digest}", len(content)])
        rows.writerow([record_name, "", ""])
        packed.writestr(ZipInfo(record_name), record.getvalue(), ZIP_DEFLATED)


def verifier_files(source: ZipFile) -> Iterator[tuple[ZipInfo, bytes]]:
    """Yields the files of the verifier's wheel."""
    for entry in source.infolist():
        folder, _, inner = entry.filename.partition("/")
        is_info = folder.endswith(".dist-info")
        if is_info:
            folder = folder.replace(OLD_NAME, NEW_NAME, 1)
        # The data folder holds the JupyterLab extension.
        if folder.endswith(".data") or not (is_info or inner.startswith(INCLUDED)):
            continue
        content = metadata(source.read(entry)) if is_info and inner == "METADATA" else source.read(entry)
        copy = ZipInfo(f"{folder}/{inner}", entry.date_time)
        copy.external_attr = entry.external_attr
        yield copy, content


def repack(wheel: Path) -> Path:
    """Writes the verifier's wheel and returns its path."""
    if not wheel.name.startswith(OLD_NAME):
        sys.exit(f"{wheel} is not a wheel of zkp-nb.")
    target = wheel.with_name(wheel.name.replace(OLD_NAME, NEW_NAME, 1))
    with ZipFile(wheel) as source:
        write_wheel(target, verifier_files(source))
    return target


if __name__ == "__main__":
    for each in sys.argv[1:]:
        print(repack(Path(each)))
