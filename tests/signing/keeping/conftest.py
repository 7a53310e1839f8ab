"""An author's story as `tests/signing` has it, and a backup of it."""

from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.signing.conftest import signed_story, story  # noqa: F401
from tests.stories.results.conftest import finished_job, job, party  # noqa: F401


def files_below(*folders):
    """The content of each file, without locks and the leftovers of a killed write."""
    paths = [path for folder in folders for path in Path(folder).rglob("*") if path.is_file()]
    return {path: path.read_bytes() for path in paths if path.suffix not in (".lock", ".tmp")}


def back_up(name="desk.age", **options):
    """Encrypts to a colleague, since a passphrase costs a second each time."""
    with party("colleague"):
        key = zkp.encryption_key()
    return zkp.write_backup(name, to=key, **options)


def restore(name="desk.age", **options):
    return zkp.restore_backup(name, identity="colleague/encryption.key", **options)


@pytest.fixture
def backup(story):  # noqa: F811
    return back_up()
