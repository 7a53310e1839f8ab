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
from email.parser import BytesParser
from pathlib import Path
from zipfile import ZIP_DEFLATED, ZipFile, ZipInfo

ROOT = Path(__file__).parents[1]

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


def repack(wheel: Path) -> Path:
    """Writes the verifier's wheel and returns its path."""
    old, new = "zkp_nb-", "zkp_nb_verifier-"
    if not wheel.name.startswith(old):
        sys.exit(f"{wheel} is not a wheel of zkp-nb.")
    target, record = wheel.with_name(wheel.name.replace(old, new, 1)), io.StringIO()
    rows = csv.writer(record, lineterminator="\n")
    with ZipFile(wheel) as source, ZipFile(target, "w") as packed:
        for entry in source.infolist():
            folder, _, inner = entry.filename.partition("/")
            is_info = folder.endswith(".dist-info")
            if is_info:
                folder = info = folder.replace(old, new, 1)
            # The data folder holds the JupyterLab extension.
            if entry.is_dir() or folder.endswith(".data") or (is_info and inner == "RECORD"):
                continue
            if not is_info and not inner.startswith(INCLUDED):
                continue
            content = metadata(source.read(entry)) if is_info and inner == "METADATA" else source.read(entry)
            copy = ZipInfo(f"{folder}/{inner}", entry.date_time)
            copy.external_attr = entry.external_attr
            packed.writestr(copy, content, ZIP_DEFLATED)
            digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).rstrip(b"=").decode()
            rows.writerow([copy.filename, f"sha256={digest}", len(content)])
        rows.writerow([f"{info}/RECORD", "", ""])
        packed.writestr(ZipInfo(f"{info}/RECORD"), record.getvalue(), ZIP_DEFLATED)
    return target


if __name__ == "__main__":
    for each in sys.argv[1:]:
        print(repack(Path(each)))
