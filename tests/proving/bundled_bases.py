"""Runs the release's step that adds the public setup to a wheel."""

import runpy
from pathlib import Path
from zipfile import ZipFile

import pytest

SCRIPTS = Path(__file__).parents[2] / "scripts"
RECORD = "zkp_nb-0.dist-info/RECORD"


def unpack_wheel_with_bases(source, folder):
    """Returns the file of bases in the unpacked wheel. Its other files are left out, since they take minutes."""
    wheel = folder.with_name("zkp_nb-0-py3-none-any.whl")
    with ZipFile(wheel, "w") as packed:
        packed.writestr("zkp_nb/__init__.py", "")
        packed.writestr(RECORD, "")
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(SCRIPTS)
        runpy.run_path(SCRIPTS / "public_bases.py")["add_to_wheels"](str(source), [wheel])
    with ZipFile(wheel) as packed:
        packed.extractall(folder)
        listed = [line.partition(",")[0] for line in packed.read(RECORD).decode().splitlines()]
        assert listed == packed.namelist()
    return folder / "zkp_nb/proving/public.bases"
