"""The released development setup."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.compatibility import fixtures


@pytest.fixture(scope="session")
def released_setup(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Its cache folder. Tests share it, as its points take seconds to derive."""
    return fixtures.unpack_setup(tmp_path_factory.mktemp("setup"))
