"""A real timestamp authority (`openssl ts`) and a real witness (litewitness), on loopback."""

from __future__ import annotations

import base64
import hashlib
import os
import shutil
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

_TSA = """
[tsa]
default_tsa = ours
[ours]
serial = serial
signer_cert = tsa.pem
signer_key = tsa.key
certs = root.pem
signer_digest = sha256
default_policy = 1.2.3.4
digests = sha256
accuracy = secs:1
ess_cert_id_alg = sha256
"""


def program(name: str) -> str:
    """The path of a program; the test is skipped without it."""
    found = shutil.which(name) or shutil.which(name, path=os.environ.get("ZKP_NB_PROGRAMS", ""))
    return found or pytest.skip(f"there is no {name} on this machine")


def _run(folder: Path, name: str, *arguments: str, **options) -> bytes:
    command = [program(name), *arguments]
    return subprocess.run(command, cwd=folder, check=True, capture_output=True, **options).stdout


@contextmanager
def answering(answer: Callable[[bytes], tuple[int, bytes]]) -> Iterator[str]:
    """The URL of a server that answers POST requests with a status and a body."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            status, body = answer(self.rfile.read(int(self.headers["Content-Length"])))
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_: object) -> None:
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


@dataclass(frozen=True)
class Authority:
    url: str
    root: Path
    reply: Callable[[bytes], bytes]


@contextmanager
def timestamp_authority(folder: Path) -> Iterator[Authority]:
    new = ("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2")
    _run(folder, "openssl", *new, "-subj", "/CN=Test root", "-keyout", "root.key", "-out", "root.pem")
    _run(
        folder,
        "openssl",
        *(*new, "-subj", "/CN=Test TSA", "-keyout", "tsa.key", "-out", "tsa.pem"),
        *("-CA", "root.pem", "-CAkey", "root.key", "-addext", "basicConstraints=critical,CA:FALSE"),
        *("-addext", "extendedKeyUsage=critical,timeStamping"),
    )
    (folder / "tsa.cnf").write_text(_TSA)
    (folder / "serial").write_text("01\n")

    def reply(query: bytes) -> bytes:
        (folder / "query.tsq").write_bytes(query)
        return _run(folder, "openssl", "ts", "-reply", "-config", "tsa.cnf", "-queryfile", "query.tsq")

    with answering(lambda query: (200, reply(query))) as url:
        yield Authority(url, folder / "root.pem", reply)


def witness_vkey(name: str, public: bytes) -> str:
    key_id = hashlib.sha256(f"{name}\n".encode() + b"\x04" + public).hexdigest()[:8]
    return f"{name}+{key_id}+{base64.b64encode(bytes([4]) + public).decode()}"


@dataclass(frozen=True)
class Witness:
    url: str
    vkey: str
    folder: Path

    def add_log(self, vkey: str) -> None:
        log = ("-db", "witness.db", "-origin", vkey.partition("+")[0])
        _run(self.folder, "witnessctl", "add-log", *log)
        _run(self.folder, "witnessctl", "add-key", *log, "-key", vkey)


@contextmanager
def litewitness(folder: Path, name: str) -> Iterator[Witness]:
    _run(folder, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", "key")
    blob = base64.b64decode((folder / "key.pub").read_text().split()[1])
    fingerprint = "SHA256:" + base64.b64encode(hashlib.sha256(blob).digest()).decode().rstrip("=")
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    with ExitStack() as stack:

        def start(name: str, *arguments: str, ready: Callable[[], bool]) -> None:
            log = stack.enter_context((folder / f"{name}.log").open("wb"))
            command = [program(name), *arguments]
            process = stack.enter_context(subprocess.Popen(command, cwd=folder, stdout=log, stderr=log))
            stack.callback(process.kill)
            while not ready():  # the test's timeout ends this
                assert process.poll() is None, (folder / f"{name}.log").read_text()
                time.sleep(0.05)

        def has_key() -> bool:
            environment = os.environ | {"SSH_AUTH_SOCK": "agent"}
            added = subprocess.run(
                [program("ssh-add"), "key"], cwd=folder, env=environment, capture_output=True
            )
            return added.returncode == 0

        def listens() -> bool:
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        start("ssh-agent", "-D", "-a", "agent", ready=has_key)
        options = ("-db", "witness.db", "-name", name, "-key", fingerprint, "-ssh-agent", "agent")
        start("litewitness", *options, "-listen", f"127.0.0.1:{port}", ready=listens)
        yield Witness(f"http://127.0.0.1:{port}", witness_vkey(name, blob[-32:]), folder)
