"""Fuzz targets: each takes any bytes, and may only return or raise a `ZkpError`.

Checksums are repaired first, as a forger would; otherwise no mutation would get past them.
"""

from __future__ import annotations

import base64
import io
import json
import tempfile
from contextlib import suppress
from functools import cache
from pathlib import Path

import pandas as pd

from zkp_nb import _core
from zkp_nb.circuits.expressions.formula import predicate_text
from zkp_nb.circuits.expressions.resolved import holds, normalize, resolve
from zkp_nb.errors import ProofRejected, ZkpError
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.formats.records import ProofEntry, canonical_json, sha256_hex
from zkp_nb.proving.bound_table import uncommitted
from zkp_nb.proving.statements.expressions.parser import read_formula, read_predicate
from zkp_nb.proving.wire import read_table, table_chunks
from zkp_nb.receipt import Receipt
from zkp_nb.srs import LANES
from zkp_nb.table import from_frame
from zkp_nb.verification import verifiers
from zkp_nb.verification.openings import Opening
from zkp_nb.verification.verdict import verify, verify_entry
from zkp_nb.verification.verifiers.reference import program as reference_program

INPUTS = Path(__file__).parent / "inputs"

FRAME = pd.DataFrame(
    {
        "n": [1, -2, 3, 40],
        "price": [1.5, None, 19.99, 0.25],
        "ratio": [1 / 3, 2 / 3, 1e-9, 1e30],
        "s": ["a", "b", None, "a"],
        "flag": [True, False, True, True],
        "t": pd.date_range("2024", periods=4),
        "d": pd.to_timedelta([1, 2, 3, 4], "h"),
    }
)


def fields(data: bytes, count: int) -> list[bytes]:
    """Splits an input as `core/fuzz` does: each field but the last begins with its length in two bytes."""
    found = []
    for _ in range(count - 1):
        end = 2 + int.from_bytes(data[:2])
        found.append(data[2:end])
        data = data[end:]
    return [*found, data]


def receipt(data: bytes) -> None:
    """The file, and its entries without the log's signature: a forger signs with a log of their own."""
    with suppress(ValueError, RecursionError, AttributeError, TypeError, ZkpError):
        document = json.loads(data)
        document.pop("digest", None)
        data = canonical_json(document | {"digest": sha256_hex(canonical_json(document))})
    assert "no check has words" not in verify(data).failure
    file = ReceiptFile.parse(data)
    records, key = file.records(), base64.b64decode(file.verification_key or "")
    for entry in file.entries:
        if isinstance(entry, ProofEntry):
            # A changed record has a new id, which the statement gets too.
            named = {each for other in file.entries for ids in other.named().values() for each in ids}
            text = entry.model_dump_json()
            for old, new in zip(sorted(named - {*records}), sorted({*records} - named), strict=False):
                text = text.replace(old, new)
            with suppress(ProofRejected):
                verify_entry(ProofEntry.model_validate_json(text), records, key, file.ledger_id)
    if {each for entry in file.entries for ids in entry.named().values() for each in ids} == {*records}:
        str(Receipt.of(file))


def opening(data: bytes) -> None:
    with suppress(ZkpError):
        Opening.read(data)
    held = Opening.read(data + b"\n" + sha256_hex(data).encode())
    assert Opening.read(held.to_bytes()) == held
    file = _committed()
    held.check(FRAME, file.entry.record, base64.b64decode(file.verification_key))


def predicate(data: bytes) -> None:
    """Parsed, printed, and evaluated on a table with columns of every common type."""
    text = data.decode(errors="surrogateescape")
    with suppress(ZkpError):
        read_formula(text)
    parsed = read_predicate(text)
    predicate_text(parsed)
    source = _source()
    holds(resolve(normalize(parsed, source), source), len(FRAME))


def program(data: bytes) -> None:
    """The reference verifier and the native one accept the same programs."""
    try:
        reference_program.read(data, lanes=LANES)
        valid = True
    except ProofRejected:
        valid = False
    try:
        verifiers.verify(_key(), data, b"", b"", 0, [], b"", verifier="native")
    except ProofRejected as error:
        # After parsing, the next check is the number of commitments, and the one after it gives no reason.
        parsed = "commitments for a program" in error.why or not error.why
    else:
        raise AssertionError("an empty proof is accepted")
    assert parsed == valid


def upload(data: bytes) -> None:
    table = _source().table
    read = read_table(io.BufferedReader(io.BytesIO(data)), table.n_rows, table.schema_json(), len(data))
    assert b"".join(table_chunks(read))


def proof(data: bytes) -> None:
    key, context, statement, commitments, document, encoded = fields(data, 6)
    points = [commitments[at : at + 32] for at in range(0, len(commitments) - 31, 32)]
    verifiers.verify(key, document, context, statement, 0, points, encoded, verifier="native")


def ptau(data: bytes) -> None:
    _powers(data, lambda path: _core.Ceremony.read_ptau(path, 16, [16]))


def ceremony(data: bytes) -> None:
    _powers(data + bytes.fromhex(sha256_hex(data)), _core.Ceremony.read)


PYTHON = {each.__name__: each for each in (receipt, opening, predicate, program, upload)}
"""Fuzzed with atheris."""

NATIVE = {each.__name__: each for each in (proof, ptau, ceremony)}
"""Fuzzed with cargo-fuzz, as `program` is too; these functions replay the inputs."""


def _powers(data, read):
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "powers")
        path.write_bytes(data)
        try:
            read(path).check()
        except (_core.CoreError, _core.Rejected) as error:
            raise ZkpError(str(error)) from None


@cache
def _committed():
    return ReceiptFile.parse((INPUTS / "receipt" / "seed-commit").read_bytes())


@cache
def _key():
    return base64.b64decode(_committed().verification_key)


@cache
def _source():
    return uncommitted(from_frame(FRAME), "frame", _committed().entry).source
