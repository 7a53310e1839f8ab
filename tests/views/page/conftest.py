"""The page, written once, and receipts to drop on it."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.views.page.reader import open_page
from zkp_nb.views.page.writing import PageError, write_page

pytestmark = pytest.mark.slow("page")


@pytest.fixture(scope="session")
def page_file(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The page as a file. Its parts are fetched from where they are published."""
    try:
        return write_page(tmp_path_factory.mktemp("page") / "check.html")[0]
    except PageError as error:
        pytest.skip(str(error))


@pytest.fixture(scope="module")
def page(browser, page_file):
    with open_page(browser, page_file) as opened:
        yield opened
