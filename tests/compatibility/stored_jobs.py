"""Fixtures that continue the jobs in a test module's `FILES`."""

import socket
from datetime import UTC, datetime, timedelta
from urllib.parse import urlsplit

import pytest

from tests.compatibility import fixtures
from tests.stories.register.conftest import running_node
from tests.stories.results.conftest import party
from zkp_nb.verification.register import fetching

AFTER_WRITING = datetime(2027, 1, 4, 23, tzinfo=UTC)


@pytest.fixture(autouse=True)
def later_clock(monkeypatch):
    """A history from the future is refused, so these tests would fail on a machine whose clock is behind."""
    lag = max(AFTER_WRITING - datetime.now(UTC), timedelta(0))

    class Clock(datetime):
        @classmethod
        def now(cls, tz=None):
            return datetime.now(tz) + lag

    monkeypatch.setattr("zkp_nb.formats.documents.datetime", Clock)


@pytest.fixture
def files(request, released_setup, tmp_path, monkeypatch):
    """The working directory has the parties' files, and the user is none of them."""
    monkeypatch.setenv("ZKP_NB_CACHE", str(released_setup))
    monkeypatch.chdir(fixtures.unpack(request.module.FILES, tmp_path))
    with party("stranger"):
        yield tmp_path


@pytest.fixture
def server(files, monkeypatch):
    """A node on the stored folder. The agreed port may be taken by now, so requests go to the node's new one."""
    fetch_history = fetching.fetch_history
    with running_node(files / "server") as node:
        monkeypatch.setattr("zkp_nb.ledger.register.safe_url", lambda _: node.url)
        monkeypatch.setattr(fetching, "fetch_history", lambda _, *query: fetch_history(node.url, *query))
        yield node


@pytest.fixture
def linked_server(request, files, monkeypatch):
    """A node on the stored folder that stored links reach: their port resolves to the node's new one."""
    address = request.module.EXPECTED["address"]
    getaddrinfo = socket.getaddrinfo
    with running_node(files / "server") as node:
        ports = {urlsplit(address).port: urlsplit(node.url).port}

        def resolve(host, port, *arguments, **options):
            return getaddrinfo(host, ports.get(port, port), *arguments, **options)

        monkeypatch.setattr(socket, "getaddrinfo", resolve)
        node.url = address
        yield node
