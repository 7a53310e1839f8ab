"""An S3 server with TLS on the loopback interface: `rclone serve s3` on a folder."""

from __future__ import annotations

import secrets
import socket
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import psutil
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec

from zkp_nb.server.backups.config import BackupError, Bucket
from zkp_nb.server.backups.programs import environment, find
from zkp_nb.server.deploy.credentials import certificate, pem


@contextmanager
def s3_server(folder: Path) -> Iterator[Bucket]:
    """Serves one new bucket with new keys. Its objects are the files below `folder/objects/ledger`."""
    (folder / "objects/ledger").mkdir(parents=True)
    signer, key = (ec.generate_private_key(ec.SECP256R1()) for _ in range(2))
    authority = certificate("drill", signer, 1, None, signer, [])
    issuer = x509.load_pem_x509_certificate(authority.encode()).subject
    own = certificate("localhost", key, 1, issuer, signer, [x509.DNSName("localhost")])
    (folder / "authority.pem").write_text(authority)
    (folder / "server.pem").touch(0o600)
    (folder / "server.pem").write_text(own + pem(key))
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        port = probe.getsockname()[1]
    keys = secrets.token_hex(8), secrets.token_hex(16)
    words = [
        find("rclone"), "serve", "s3", f"{folder}/objects", f"--addr=127.0.0.1:{port}", "--config=",
        f"--cert={folder}/server.pem", f"--key={folder}/server.pem",
        "--dir-cache-time=100ms",  # with 0, the timer that expires each folder spins
        f"--cache-dir={folder}/cache", "--etag-hash=",  # else each ranged read hashes the whole object
    ]  # fmt: skip
    variables = environment({"RCLONE_AUTH_KEY": f'"{",".join(keys)}"'})
    with (folder / "log").open("wb") as log:
        process = subprocess.Popen(words, env=variables, stdout=log, stderr=log)
    try:
        while not _listens(port):
            if process.poll() is not None:
                raise BackupError(
                    "The S3 server does not start.",
                    why=(folder / "log").read_text().strip().rpartition("\n")[2],
                    todo="It needs rclone 1.65 or newer, such as that of conda-forge.",
                )
            time.sleep(0.1)
        yield Bucket(f"https://localhost:{port}", "ledger", "", "us-east-1", folder / "authority.pem", *keys)
    finally:
        process.kill()
        process.wait()


@contextmanager
def frozen(folder: Path) -> Iterator[None]:
    """Meanwhile, the server of `s3_server(folder)` accepts connections and answers nothing."""
    [server] = [child for child in psutil.Process().children() if f"{folder}/objects" in _command(child)]
    server.suspend()
    try:
        yield
    finally:
        server.resume()


def _command(process: psutil.Process) -> list[str]:
    try:
        return process.cmdline()
    except psutil.Error:  # it has ended
        return []


def variables_of(bucket: Bucket) -> dict[str, str]:
    """Returns the environment with which `zkp backups` reaches a bucket."""
    return {
        "S3_ENDPOINT": bucket.endpoint,
        "S3_BUCKET": bucket.name,
        "S3_ACCESS_KEY": bucket.access_key,
        "S3_SECRET_KEY": bucket.secret_key,
        "ZKP_LEDGER_BACKUP__S3_AUTHORITY": str(bucket.authority),
    }


def _listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0
