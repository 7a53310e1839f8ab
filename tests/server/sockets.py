"""A fixture for test modules that kill a peer, which leaves sockets of libraries unclosed."""

import gc
import warnings

import pytest


@pytest.fixture(scope="module", autouse=True)
def abandoned_sockets():
    """Collects them after the module. Otherwise their warnings would fail whichever test runs the collector next."""
    yield
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", ResourceWarning)
        gc.collect()
