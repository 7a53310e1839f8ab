"""A log's name and key.

An embedded log is named after its own key: "zkp-nb.local/" and the first 8 bytes of the key's
SHA-256 in hexadecimal. Nobody else can sign under that name, and a proof that is bound to the name
is bound to the log. Logs of a service carry the name that their operator chose.
"""

from __future__ import annotations

from pathlib import Path

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from zkp_nb.errors import LedgerError
from zkp_nb.formats.note import Signer, VerifierKey, local_log_name
from zkp_nb.util.files import write_private


def create_signer(ledger: Path) -> Signer:
    """Generates a key from the system's randomness and writes it beside the ledger file, readable only by its
    owner.

    Raises:
        OSError: it cannot be written.
    """
    private = Ed25519PrivateKey.generate()
    signer = Signer(local_log_name(private.public_key().public_bytes_raw()), private)
    pem = private.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
    write_private(_key_path(ledger, signer.name), pem)
    return signer


def load_signer(ledger: Path, key: VerifierKey) -> Signer:
    """The private key of the ledger file whose public key is `key`.

    Raises:
        LedgerError: the key file is missing, unreadable or another log's.
    """
    path = _key_path(ledger, key.name)
    todo = "The log can still be read. To write to it again, put its key file back."
    private = _read_key(path, todo)
    if Signer(key.name, private).key != key:
        raise LedgerError(f"The signing key {path} is not the key of this log.", todo=todo)
    return Signer(key.name, private)


def read_signer(path: Path) -> Signer:
    """The private key in a file, named after its own public key.

    Raises:
        LedgerError: there is none, or it cannot be read.
    """
    private = _read_key(path, "Make one with: openssl genpkey -algorithm ed25519")
    return Signer(local_log_name(private.public_key().public_bytes_raw()), private)


def derive_signer(signer: Signer, namespace: str) -> Signer:
    """The key of a namespace's log, derived from a cluster's key (HKDF, RFC 5869), which it does not reveal."""
    kdf = HKDF(hashes.SHA256(), 32, salt=None, info=f"zkp-nb namespace {namespace}".encode())
    private = Ed25519PrivateKey.from_private_bytes(kdf.derive(signer.private.private_bytes_raw()))
    return Signer(local_log_name(private.public_key().public_bytes_raw()), private)


def _read_key(path: Path, todo: str) -> Ed25519PrivateKey:
    try:
        private = serialization.load_pem_private_key(path.read_bytes(), password=None)
    except OSError as error:
        why = f"The system says: {error.strerror}."
        raise LedgerError(f"The signing key {path} cannot be read.", why=why, todo=todo) from None
    except ValueError, TypeError:
        raise LedgerError(f"The signing key {path} is damaged.", todo=todo) from None
    if not isinstance(private, Ed25519PrivateKey):
        raise LedgerError(f"The signing key {path} is not an Ed25519 key.", todo=todo)
    return private


def _key_path(ledger: Path, name: str) -> Path:
    return ledger.with_suffix(f".{name.rpartition('/')[2]}.key")
