"""The files of a project that adopts a signature and receives a frame every night, without their proofs."""

import hashlib

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from tests.server.conftest import make_record
from zkp_nb.formats.note import Signer
from zkp_nb.formats.signed_datasets import SignerStatement
from zkp_nb.proving.project.kept_datasets import note_record
from zkp_nb.proving.project.received import ReceivedFrame
from zkp_nb.proving.project.signatures import KeptSignature

EDITOR = Signer("editor", Ed25519PrivateKey.generate())
COLLEAGUE = Signer("colleague", Ed25519PrivateKey.generate())
LOOKUP = "1" * 64
"""A signed source behind every delivery."""


def digest_of(name):
    return hashlib.sha256(name.encode()).digest()


def keep(vault, name, **changes):
    record = make_record(name, **changes)
    vault.put_opening(record.id, bytes(32), digest_of(name), name)
    note_record(vault, record)
    return record


def statement_on(dataset_id, author, signer=EDITOR, **changes):
    fields = {"organisation": "", "period": "", "contribution": "c" * 64, "text": "Seen", "domain": ""}
    return SignerStatement.sign(signer, dataset=dataset_id, author=str(author), **fields | changes)


def adopt(folder, record, author, **changes):
    statement = statement_on(record.id, author, **changes)
    KeptSignature(statement=statement, table=record.name, file="").save(folder)


def receive(folder, record):
    statements = (statement_on(LOOKUP, COLLEAGUE.key),)
    frame = ReceivedFrame(dataset=record.id, trail="0" * 64, author=str(COLLEAGUE.key), statements=statements)
    frame.save(folder, b"")
