"""Archives the files that a released build writes, as the fixtures of its release."""

import json
import os
import sys
import tempfile
from contextlib import chdir, contextmanager
from pathlib import Path

import zkp_nb as zkp
from tests.compatibility import fixtures
from tests.stories.results.conftest import members_of, party
from zkp_nb import _core, srs
from zkp_nb.verification.trust import YOU, setup_trust, trust_contribution

CEREMONY_LANES = 64


@contextmanager
def archiving_jobs(target):
    """Yields the terms of new parties, and then archives the working directory."""
    if target.exists():
        sys.exit(f"{target} exists. Released fixtures are never regenerated.")
    with tempfile.TemporaryDirectory() as temporary:
        work = Path(temporary)
        files = work / "files"
        files.mkdir()
        os.environ.pop("ZKP_NB_SETUP", None)
        os.environ["ZKP_NB_CACHE"] = str(fixtures.unpack_setup(work))
        with chdir(files):
            yield create_parties(work / "small.bases")
        target.mkdir()
        write_receipts(files, target)


def create_parties(setup):
    """Writes their keys and a small setup of bases. Returns the arguments that all agreements share."""
    with party("custodian"):
        key = zkp.create_key("hr@example.org")
    with party("union"):
        zkp.create_key("union@example.org")
        lanes = CEREMONY_LANES
        bases = _core.Bases.generate(lanes, [srs.MIN_DEPTH], lanes, "Union", None)
        (contribution,) = setup_trust(bases.verification_key).contributions
        trust_contribution(contribution.id, YOU)
        bases.write(setup)
    return {
        "by": "Union",
        "custodians": key,
        "organisation": "Müller AG",
        "period": "2026",
        "setup": setup,
        "check": False,
    }


def write_receipts(folder: Path, target: Path) -> None:
    """An archive of the folder, and a manifest of the receipts in it."""
    fixtures.write_archive(folder, target / "receipts.tar.xz")
    files = fixtures.archived(target / "receipts.tar.xz")
    names = sorted(name for name in files if name.endswith(".zkp"))
    pins = (f"{json.dumps(name)}: {json.dumps(fixtures.pinned(files[name]))}" for name in names)
    (target / "manifest.json").write_text("{\n" + ",\n".join(pins) + "\n}\n")


def extract_receipts(job):
    for name, content in members_of(f"{job}.result").items():
        if name.endswith(".zkp"):
            Path(f"{job}-{Path(name).name}").write_bytes(content)
