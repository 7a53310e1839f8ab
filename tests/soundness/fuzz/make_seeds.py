"""Writes the valid inputs that fuzzing starts from: `python -m tests.soundness.fuzz.make_seeds`."""

from __future__ import annotations

import base64
import struct
import tempfile
from pathlib import Path

import zkp_nb as zkp
from tests.soundness.fuzz.targets import FRAME, INPUTS
from zkp_nb import _core
from zkp_nb.circuits.statement import parse
from zkp_nb.proving.wire import table_chunks
from zkp_nb.table import from_frame

PREDICATES = [
    "1 <= n < 40 and s in ['a', 'b'] or not flag",
    "(`price` * 2 - n >= -0.5) & ~s.isna() | (ratio != 1e-9)",
    "t + timedelta(days=1) > '2024-01-02' and seconds(d) < 7200",
    "price.between(1, 2.5) or s is not null or n not in (1, 3) or t == '2024-01-01T00:00'",
]


def write(target: str, name: str, data: bytes) -> None:
    (INPUTS / target).mkdir(parents=True, exist_ok=True)
    (INPUTS / target / f"seed-{name}").write_bytes(data)


def write_proof(name: str, receipt: zkp.Receipt) -> None:
    """The receipt, and its first program and proof."""
    write("receipt", name, receipt.to_bytes())
    entry, records = receipt.file.entry, receipt.file.records()
    statement = parse(entry.statement)
    program = statement.programs(records, entry.layouts)[0]
    points = [records[table].columns[at].commitments[part] for table, at, part in program.commitments]
    parts = [
        base64.b64decode(receipt.file.verification_key),
        receipt.ledger_id.encode(),
        statement.transcript_bytes(entry.layouts, records),
        bytes.fromhex("".join(points)),
        program.to_json(),
    ]
    write("program", name, program.to_json())
    write("proof", name, b"".join(len(each).to_bytes(2) + each for each in parts) + entry.proof_bytes()[0])


def short_ptau() -> bytes:
    """The sections of the engine's sample that are read, cut to the 256 powers that the target asks for."""
    data = (Path(__file__).parents[3] / "core/engine/tests/data/snarkjs-8.ptau").read_bytes()
    sections, at = [], 12
    for most in (None, 256 * 64, 256 * 128):
        kind, length = struct.unpack_from("<IQ", data, at)
        content = data[at + 12 : at + 12 + length][:most]
        sections.append(struct.pack("<IQ", kind, len(content)) + content)
        at += 12 + length
    return data[:8] + struct.pack("<I", len(sections)) + b"".join(sections)


def main(folder: Path) -> None:
    project = zkp.Project(folder / "project")
    write("receipt", "commit", project.commit(FRAME, "frame").receipt.to_bytes())
    write("opening", "frame", project.opening(FRAME).to_bytes().partition(b"\n")[0])
    small = FRAME[["n", "price", "s"]]
    project.commit(small, "small")
    write_proof("facts", project.prove(small, [zkp.mean("price"), zkp.value_counts("s"), zkp.median("n")]))
    kept = small[small.n > 0]
    write_proof("filter", project.prove(kept, [zkp.filter("n > 0")], parents=small))
    doubled = small.assign(m=small.n * 2)
    write_proof("derive", project.prove(doubled, [zkp.derive(m="n * 2")], parents=small))
    project.close()
    for number, text in enumerate(PREDICATES):
        write("predicate", str(number), text.encode())
    write("upload", "frame", b"".join(table_chunks(from_frame(FRAME))))
    write("ptau", "snarkjs", short_ptau())
    powers = _core.Ceremony.begin(16, [16])
    powers.contribute("first")
    powers.write(folder / "ceremony")
    write("ceremony", "one", (folder / "ceremony").read_bytes()[:-32])


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        main(Path(temporary))
