"""Adds the public setup for 31,231 rows to wheels of zkp-nb, so that their users need no download.

    python scripts/public_bases.py SOURCE dist/zkp_nb-*.whl

SOURCE is as for `zkp setup public --from`. It has no default, so that only a release contacts a ceremony's host.
The points are checked against the built-in one here, and again on each user's machine. zkp_nb must be installed.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Sequence
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch
from zipfile import ZipFile, ZipInfo

from verifier_wheel import write_wheel

from zkp_nb.errors import ZkpError
from zkp_nb.proving.ceremony import write_installed_bases
from zkp_nb.proving.public_setup import BUNDLED_BASES, install_public
from zkp_nb.srs import MAX_SMALL_ROWS

MEMBER = f"zkp_nb/proving/{BUNDLED_BASES.name}"


def public_bases(source: str) -> bytes:
    """The file of bases, from the powers at a source. They are installed in a temporary cache."""
    with TemporaryDirectory() as cache, patch.dict(os.environ, ZKP_NB_CACHE=cache):
        file = Path(cache, BUNDLED_BASES.name)
        write_installed_bases(file, install_public(MAX_SMALL_ROWS, source, None, None).srs_id, MAX_SMALL_ROWS)
        return file.read_bytes()


def add_to_wheels(source: str, wheels: Sequence[Path]) -> None:
    """Rewrites each wheel with the bases."""
    bases = public_bases(source)
    entry = ZipInfo(MEMBER)
    entry.external_attr = 0o100644 << 16
    for wheel in wheels:
        with ZipFile(wheel) as packed:
            files = [(old, packed.read(old)) for old in packed.infolist() if old.filename != MEMBER]
        write_wheel(wheel, [(entry, bases), *files])


if __name__ == "__main__":
    if len(sys.argv) < 3 or not sys.argv[1]:
        sys.exit(__doc__)
    try:
        add_to_wheels(sys.argv[1], [Path(name) for name in sys.argv[2:]])
    except ZkpError as error:
        sys.exit(str(error))
