"""What test_results.py shares with other tests."""

import pytest

from zkp_nb.stories.methods.checks.self_check import search


@pytest.fixture
def short_check(monkeypatch):
    monkeypatch.setattr(search, "TABLES_BY_SIZE", ((0, 2),))
