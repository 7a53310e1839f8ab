"""PostgreSQL, etcd and Valkey for tests: real ones, each a process of its own that ends with the tests.

They are looked for on the PATH and in the folder that `ZKP_NB_PROGRAMS` names; tests that need one that is not there
are skipped, and say so.
"""

from __future__ import annotations

import atexit
import os
import random
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

import pytest

PASSWORD = "a password for tests"


def program(name: str) -> str:
    """Path of a program; skips the test where there is none."""
    folders = os.pathsep.join([os.environ.get("ZKP_NB_PROGRAMS", ""), os.environ.get("PATH", "")])
    found = shutil.which(name, path=folders)
    if found is None:
        pytest.skip(f"there is no {name} on this machine")
    return found


def free_port() -> int:
    """A TCP port that stays free until its server has started.

    It is below the ephemeral range, from which any socket may take one, and below that of local clusters. The UDP
    port of the same number reserves it against other calls, also those of other processes.
    """
    for port in random.SystemRandom().sample(range(10_000, 20_000), 1000):
        with ExitStack() as held, socket.socket() as probe, suppress(OSError):
            held.enter_context(socket.socket(type=socket.SOCK_DGRAM)).bind(("127.0.0.1", port))
            probe.bind(("127.0.0.1", port))
            atexit.register(held.pop_all().close)
            return port
    pytest.fail("no port is free")


def listens(port: int) -> bool:
    """Whether somebody listens on a port."""
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def wait_for(ready: Callable[[], bool], process: subprocess.Popen[bytes], log: Path) -> None:
    """Wait until a service answers; fails with its log where it ends or takes a minute."""
    for _ in range(600):
        if ready():
            return
        if process.poll() is not None:
            break
        time.sleep(0.1)
    raise AssertionError(log.read_text())


@dataclass(frozen=True)
class Postgres:
    """A running server.

    Attributes:
        port: on 127.0.0.1.
        process: its first process; signals sent to it are signals to the server.
        run: runs one of its programs against it and gives what that prints.
    """

    port: int
    process: subprocess.Popen[bytes]
    run: Callable[..., str]

    def database(self, name: str) -> str:
        """Make an empty database; its name."""
        self.run("createdb", name)
        return name


@contextmanager
def postgres(settings: Mapping[str, object] | None = None, data: Path | None = None) -> Iterator[Postgres]:
    """A server with nothing in it, or on the `data` of another one. Started by root, it runs as nobody, for it refuses
    to be root."""
    server, initdb = program("postgres"), program("initdb")
    user = "nobody" if os.geteuid() == 0 else None
    folder, port = Path(tempfile.mkdtemp(prefix="zkp-postgres-")), free_port()
    if user is not None:
        shutil.chown(folder, user)
    secret = folder / "password"
    secret.write_text(PASSWORD)
    secret.chmod(0o644)
    environment = {"LC_ALL": "C", "PATH": f"{Path(server).parent}:/usr/bin:/bin"}
    words = [
        "-D",
        str(folder / "data"),
        "-U",
        "zkp_ledger",
        "--pwfile",
        str(secret),
        "-A",
        "scram-sha-256",
        "-E",
        "UTF8",
    ]
    if data is None:
        subprocess.run(
            [initdb, *words, "--no-sync"],
            check=True,
            env=environment,
            capture_output=True,
            user=user,
            cwd=folder,
        )
    more = [word for name, value in (settings or {}).items() for word in ("-c", f"{name}={value}")]

    def run(name: str, *arguments: str) -> str:
        where = ["-h", "127.0.0.1", "-p", str(port), "-U", "zkp_ledger"]
        ended = subprocess.run(
            [program(name), *where, *arguments],
            env=environment | {"PGPASSWORD": PASSWORD},
            capture_output=True,
            text=True,
        )
        assert ended.returncode == 0, ended.stderr
        return ended.stdout

    def answers() -> bool:
        asked = [program("pg_isready"), "-h", "127.0.0.1", "-p", str(port)]
        return subprocess.run(asked, env=environment, capture_output=True).returncode == 0

    log = folder / "log"
    with log.open("wb") as file:
        process = subprocess.Popen(
            [
                server, "-D", data or folder / "data", "-p", str(port), "-k", folder,
                "-c", "listen_addresses=127.0.0.1", "-c", "fsync=off", *more,  # the machine itself does not die
            ],
            env=environment, user=user, cwd=folder, stdout=file, stderr=file,
        )  # fmt: skip
    try:
        wait_for(answers, process, log)
        yield Postgres(port, process, run)
    finally:
        process.send_signal(signal.SIGQUIT)  # at once: nobody needs what it holds
        process.wait(20)
        shutil.rmtree(folder, ignore_errors=True)


@contextmanager
def etcd(certificates: Path | None = None) -> Iterator[str]:
    """An etcd of one member; its endpoint. With a folder of certificates, it requires mutual TLS of clients."""
    server, folder = program("etcd"), Path(tempfile.mkdtemp(prefix="zkp-etcd-"))
    client, peer = (f"http://127.0.0.1:{free_port()}" for _ in range(2))
    tls: list[str | Path] = []
    if certificates is not None:
        client = client.replace("http:", "https:")
        tls += ["--cert-file", certificates / "server.crt", "--key-file", certificates / "server.key"]
        tls += ["--client-cert-auth", "--trusted-ca-file", certificates / "authority.pem"]
    log = folder / "log"
    with log.open("wb") as file:
        process = subprocess.Popen(
            [
                server, "--data-dir", folder / "data", *tls,
                "--listen-client-urls", client, "--advertise-client-urls", client,
                "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                "--initial-cluster", f"default={peer}",
            ],
            stdout=file, stderr=file,
        )  # fmt: skip

    try:
        wait_for(lambda: listens(int(client.rpartition(":")[2])), process, log)
        yield client
    finally:
        process.kill()
        process.wait(20)
        shutil.rmtree(folder, ignore_errors=True)


@contextmanager
def valkey() -> Iterator[tuple[str, subprocess.Popen[bytes]]]:
    """A Valkey that writes nothing down: its address as `limits` writes it, and its process."""
    port, folder = free_port(), Path(tempfile.mkdtemp(prefix="zkp-valkey-"))
    words = ["--port", str(port), "--bind", "127.0.0.1", "--save", "", "--dir", str(folder)]
    log = folder / "log"
    with log.open("wb") as file:
        process = subprocess.Popen([program("valkey-server"), *words], stdout=file, stderr=file)
    try:
        wait_for(lambda: listens(port), process, log)
        yield f"redis://127.0.0.1:{port}", process
    finally:
        process.kill()
        process.wait(20)
        shutil.rmtree(folder, ignore_errors=True)
