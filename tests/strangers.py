"""A reader to whom the test run's setups and keys are somebody else's."""

from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest


@contextmanager
def stranger():
    """Gives the block empty user folders. It yields the patch that undoes this, for further variables."""
    with TemporaryDirectory() as folder, pytest.MonkeyPatch.context() as patch:
        for name in ("CACHE", "DATA", "PROJECT"):
            patch.setenv(f"ZKP_NB_{name}", str(Path(folder, name.lower())))
        yield patch
