"""Proxies and trusted certificates, against a server and proxies on this machine."""

from __future__ import annotations

import os
import select
import socket
import ssl
import threading
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from datetime import datetime
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from socketserver import BaseServer, StreamRequestHandler, TCPServer

import certifi
import pytest
import trustme

from zkp_nb.errors import LedgerError
from zkp_nb.ledger.http import Http
from zkp_nb.util.http_client import client_for, uses_proxy
from zkp_nb.verification.register import fetching

FAR = "https://ledger.test"
"""Only the tests' proxies know this name."""


@pytest.fixture(autouse=True)
def _clean_environment(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in list(os.environ):
        if name.lower().endswith("_proxy") or name.startswith("SSL_CERT_"):
            monkeypatch.delenv(name)


class Echo(BaseHTTPRequestHandler):
    """Answers with the Authorization header."""

    def do_GET(self) -> None:
        self.send_response(200)
        self.send_header("Content-Length", str(len(self.headers["Authorization"])))
        self.end_headers()
        self.wfile.write(self.headers["Authorization"].encode())


class Tunnel(StreamRequestHandler):
    """An HTTP and SOCKS 5 proxy that records what it is asked, and connects everybody to the test's server."""

    def handle(self) -> None:
        asked = self.request.recv(4096)
        if asked.startswith(b"\x05"):
            self.request.sendall(b"\x05\x00")
            asked = self.request.recv(4096)
            self.request.sendall(b"\x05\x00\x00\x01" + bytes(6))
        else:
            self.request.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
        self.server.asked.append(asked)
        with socket.create_connection(("127.0.0.1", self.server.upstream)) as upstream:
            other = {self.request: upstream, upstream: self.request}
            while (ready := select.select(other, [], [], 10)[0]) and (data := ready[0].recv(65536)):
                other[ready[0]].sendall(data)


@contextmanager
def running(server: BaseServer) -> Iterator[int]:
    thread = threading.Thread(target=server.serve_forever, args=(0.01,))
    thread.start()
    with server:
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()
            thread.join()


@contextmanager
def proxy(upstream: int) -> Iterator[tuple[str, list[bytes]]]:
    server = TCPServer(("127.0.0.1", 0), Tunnel)
    server.upstream, server.asked = upstream, []
    with running(server) as port:
        yield f"127.0.0.1:{port}", server.asked


@pytest.fixture
def secure(tmp_path: Path) -> Iterator[tuple[int, str]]:
    """Port of a TLS server, and the PEM file of its private authority."""
    authority, context = trustme.CA(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    authority.issue_cert("127.0.0.1", "ledger.test").configure_cert(context)
    authority.cert_pem.write_to_path(str(tmp_path / "authority.pem"))
    server = HTTPServer(("127.0.0.1", 0), Echo)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    with running(server) as port:
        yield port, str(tmp_path / "authority.pem")


def ask(url: str) -> bytes:
    with closing(Http(url, "token", None, 0.0)) as http:
        return http.content("/")


@pytest.mark.parametrize("variable", ["HTTP_PROXY", "http_proxy", "ALL_PROXY"])
def test_a_token_for_this_machine_never_goes_to_a_proxy(
    monkeypatch: pytest.MonkeyPatch, variable: str
) -> None:
    with running(HTTPServer(("127.0.0.1", 0), Echo)) as port, proxy(port) as (address, asked):
        monkeypatch.setenv(variable, f"http://{address}")
        assert ask(f"http://127.0.0.1:{port}") == b"Bearer token"
        assert asked == []
        assert not any(map(uses_proxy, ["http://localhost:1", "http://[::1]:1"]))


@pytest.mark.parametrize("prefix", ["", "http://", "socks5://", "socks5h://"])
def test_other_servers_are_reached_through_the_proxy(
    monkeypatch: pytest.MonkeyPatch, secure: tuple[int, str], prefix: str
) -> None:
    monkeypatch.setenv("SSL_CERT_FILE", secure[1])
    with proxy(secure[0]) as (address, asked):
        monkeypatch.setenv("ALL_PROXY", prefix + address)
        assert ask(FAR) == b"Bearer token"
    (request,) = asked
    assert b"ledger.test" in request
    assert b"token" not in request


def test_an_exempt_host_needs_no_usable_proxy(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HTTPS_PROXY", "socks4://proxy.test")
    monkeypatch.setenv("NO_PROXY", "a.test, ledger.test")
    client_for(FAR).close()
    assert [uses_proxy(FAR), uses_proxy("https://other.test")] == [False, True]


@pytest.mark.parametrize("address", ["socks4://me:hunter2@proxy.test", "http://me:hunter2@proxy.test:x"])
def test_an_unusable_proxy_is_named_without_its_password(
    monkeypatch: pytest.MonkeyPatch, address: str
) -> None:
    monkeypatch.setenv("HTTPS_PROXY", address)
    with pytest.raises(LedgerError, match=r"add ledger\.test to NO_PROXY") as raised:
        client_for(FAR)
    assert "hunter2" not in str(raised.value)
    assert raised.value.__context__ is None


def test_a_proxy_that_does_not_answer_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{closed.getsockname()[1]}"
        monkeypatch.setenv("HTTPS_PROXY", f"http://me:hunter2@{address}")
        with pytest.raises(LedgerError, match="Check the address and the proxy") as raised:
            ask(FAR)
    assert "hunter2" not in str(raised.value)


def test_an_unknown_authority_is_refused(secure: tuple[int, str]) -> None:
    with pytest.raises(LedgerError, match=r"certificate is not trusted.*SSL_CERT_FILE"):
        ask(f"https://127.0.0.1:{secure[0]}")


@pytest.mark.parametrize(
    ("name", "dates", "message"),
    [
        ("ledger.test", {}, "for another host name"),
        ("127.0.0.1", {"not_after": datetime(2020, 1, 1)}, "has expired"),
        ("127.0.0.1", {"not_before": datetime(2900, 1, 1)}, "not valid yet"),
    ],
)
def test_a_trusted_certificate_is_refused_for_its_real_fault(name, dates, message, tmp_path, monkeypatch):
    authority = trustme.CA()
    authority.cert_pem.write_to_path(str(tmp_path / "authority.pem"))
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "authority.pem"))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    authority.issue_cert(name, **dates).configure_cert(context)
    server = HTTPServer(("127.0.0.1", 0), Echo)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    with running(server) as port, pytest.raises(LedgerError, match=message) as raised:
        ask(f"https://127.0.0.1:{port}")
    assert "SSL_CERT_FILE" not in str(raised.value)


def test_the_store_of_the_system_is_trusted(monkeypatch: pytest.MonkeyPatch, secure: tuple[int, str]) -> None:
    """The test must not change the real store, so it moves the place where a Linux distribution keeps it."""
    store = pytest.importorskip("truststore._openssl")
    monkeypatch.setattr(ssl, "get_default_verify_paths", lambda: ssl.DefaultVerifyPaths(*[None] * 6))
    monkeypatch.setattr(store, "_CA_FILE_CANDIDATES", [secure[1]])
    assert ask(f"https://127.0.0.1:{secure[0]}") == b"Bearer token"
    monkeypatch.setenv("SSL_CERT_FILE", certifi.where())  # replaces the store
    with pytest.raises(LedgerError, match="certificate is not trusted"):
        ask(f"https://127.0.0.1:{secure[0]}")


class Site(BaseHTTPRequestHandler):
    """Redirects one path, and answers any other without end."""

    def do_GET(self) -> None:
        self.send_response(302 if self.path == "/moved" else 200)
        self.send_header("Location", "/endless")
        self.end_headers()
        with suppress(OSError):
            while self.path != "/moved":
                self.wfile.write(bytes(4096))


def test_a_fetch_follows_no_redirect_and_has_limits(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(fetching, "MAX_HISTORY_BYTES", 10_000)
    with running(HTTPServer(("127.0.0.1", 0), Site)) as port:
        assert fetching.fetch_public(f"http://127.0.0.1:{port}/moved") == (302, b"")
        assert 10_000 < len(fetching.fetch_public(f"http://127.0.0.1:{port}/endless")[1]) < 100_000
        monkeypatch.setattr(fetching, "MAX_HISTORY_BYTES", 2**40)
        monkeypatch.setattr(fetching, "_SECONDS", 0.02)
        with pytest.raises(LedgerError, match="cannot be reached"):
            fetching.fetch_public(f"http://127.0.0.1:{port}/endless")


def test_a_fetch_needs_tls_and_a_trusted_certificate(
    monkeypatch: pytest.MonkeyPatch, secure: tuple[int, str]
) -> None:
    with proxy(secure[0]) as (address, asked):
        monkeypatch.setenv("ALL_PROXY", address)
        with pytest.raises(LedgerError, match="does not begin with https"):
            fetching.fetch_public("http://ledger.test/")
    assert asked == []
    with pytest.raises(LedgerError, match=r"certificate is not trusted.*SSL_CERT_FILE"):
        fetching.fetch_public(f"https://127.0.0.1:{secure[0]}/")
