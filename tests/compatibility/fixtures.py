"""What the generator and the tests share: the tables behind the stored data, and what is pinned of a receipt."""

from __future__ import annotations

import hashlib
import json
import lzma
import tarfile
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import pyarrow as pa

from tests.server.conftest import JWT_SECRET, serving
from zkp_nb.circuits.programs.program import Program
from zkp_nb.circuits.statement import parse
from zkp_nb.formats.methods.steps import condition_sentences, step_sentences
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.records import DatasetRecord, Layout
from zkp_nb.server import Settings, create_app
from zkp_nb.verification.verdict import read_receipt, verify

SERVER_ANSWERS = ("entries", "keys", "audit", "jobs")
"""Listings of the API that are recorded beside a server folder."""

PASSPHRASE = "of the encrypted snapshot"


def loans() -> pd.DataFrame:
    """A column of each family of types, some with nulls. The vault finds a table by a digest of these values."""
    return pd.DataFrame(
        {
            "id": np.arange(12, dtype=np.uint8),
            "age": pd.array([17, 34, None, 52, 18, 71, 16, None, 45, 29, 63, 38], "Int64"),
            "state": ["CA", "NY", "Zürich", None, "CA", "NY", "", "CA", "東京", "NY", None, "CA"],
            "amount": [12.5, 980.0, 0.01, 47.25, None, 310.1, 5.0, 66.6, 1200.0, 8.75, 19.99, 250.0],
            "score": [(at - 4) / 7 for at in range(12)],
            "ratio": [at / 3 for at in range(12)],
            "repaid": [at % 3 > 0 for at in range(12)],
            "opened": pd.date_range("2024-03-30", periods=12, freq="17h", tz="Europe/Paris", unit="us"),
        }
    )


def visits() -> pd.DataFrame:
    """A small table, for the ceremony's setup and for the server."""
    return pd.DataFrame({"days": np.array([3, 0, 14, 7, 2], np.uint8)})


def trips() -> pd.DataFrame:
    """For format version 4: `city` is committed packed, and `hours` as floats."""
    return pd.DataFrame(
        {
            "id": np.arange(6, dtype=np.uint8),
            "city": ["Oslo", "Zürich", None, "Oslo", "東京", "Rome"],
            "driver": ["a", "b", "a", "c", "b", "a"],
            "hours": [1 / 3, 7 / 3, np.nan, 22 / 7, 5 / 9, 1 / 7],
        }
    )


def speeds() -> pd.DataFrame:
    """The stored query's result for `trips()`."""
    known = trips().dropna().reset_index(drop=True)
    return pd.DataFrame({"id": known.id, "city": known.city, "speed": 100 / known.hours})


def sales() -> pa.Table:
    """Stored as a dataset with partitions of two rows."""
    return pa.table(
        {"shop": [1, 2, 1, 3, 2], "amount": [5, None, 20, 7, 1], "item": ["a", "b", "a", "c", "b"]}
    )


@contextmanager
def server(folder: Path) -> Iterator[str]:
    """The address of a node in this process that keeps its data in the folder."""
    settings = Settings(
        server={"data_folder": folder},
        monitoring={"prometheus_port": 0},
        secrets={"jwt_secret": JWT_SECRET},
        performance={"max_worker_threads": 2},
    )
    with serving(create_app(settings)) as url:
        yield url


def archived(path: Path) -> dict[str, bytes]:
    """The files of an archive, by name."""
    with tarfile.open(path) as archive:
        return {each.name: archive.extractfile(each).read() for each in archive if each.isfile()}


def unpack(files: Mapping[str, bytes], folder: Path) -> Path:
    """Writes the files of an archive, with the private modes that vaults and keys require."""
    for name, content in files.items():
        (folder / name).parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        (folder / name).touch(mode=0o600)
        (folder / name).write_bytes(content)
    return folder


def unpack_setup(folder: Path) -> Path:
    """A cache folder with the development setup under which all stored data is committed."""
    files = archived(Path(__file__).with_name("v1") / "stored.tar.xz")
    return unpack({name: files[name] for name in files if name.startswith("cache/")}, folder) / "cache"


def write_archive(folder: Path, path: Path) -> None:
    """An archive keeps the modes of private files, and no test can migrate it in place."""

    def anonymous(member: tarfile.TarInfo) -> tarfile.TarInfo:
        member.uid = member.gid = 0
        member.uname = member.gname = ""
        return member

    with tarfile.open(path, "w:xz") as archive:
        for each in sorted(folder.iterdir()):
            archive.add(each, each.name, filter=anonymous)


def holds(now: Any, before: Any) -> bool:
    """Whether a document has all that it had; objects may have gained fields."""
    if isinstance(before, dict):
        return all(name in now and holds(now[name], value) for name, value in before.items())
    if isinstance(before, list):
        return len(now) == len(before) and all(map(holds, now, before))
    return now == before


def receipts(folder: Path) -> dict[str, bytes]:
    """The receipts of a format version, by group and name."""
    loose = {f"receipts/{path.name}": path.read_bytes() for path in sorted(folder.glob("receipts/*.zkp"))}
    return loose | archived(folder / "variants.tar.xz") | archived(folder / "large.tar.xz")


def proof_entries(file: Any) -> list[Any]:
    """The receipt of a commitment has none."""
    return [entry for entry in file.entries if hasattr(entry, "statement")]


def claims_of(receipt: bytes) -> list[dict[str, Any]]:
    """Kind, parameters and results of each claim of a receipt, as this version reads them."""
    statements = [parse(entry.statement) for entry in proof_entries(read_receipt(receipt))]
    documents = [part.document() for statement in statements for part in statement.parts]
    return [{name: each[name] for name in ("kind", "parameters", "results")} for each in documents]


def program_digests(receipt: bytes) -> list[str]:
    """A digest of each program that this version compiles for the proofs of a receipt."""
    file = read_receipt(receipt)
    return [
        program_digest(program)
        for entry in proof_entries(file)
        for each in (entry, *getattr(entry, "type_proofs", ()))  # The build of version 1 knows none.
        for program in parse(each.statement).programs(file.records(), each.layouts)
    ]


def program_digest(program: Program) -> str:
    """Of everything but the labels of columns, on which no proof depends."""
    document = program.document()
    for column in (*document["operands"], *document["aux"], *document["helpers"]):
        del column["label"]
    return digest(document)


def plan_pins(version: int) -> dict[str, Any]:
    """Those of a version of `plan`, by name."""
    path = Path(__file__).with_name("plan_pins") / f"v{version}" / "pins.json.xz"
    return json.loads(lzma.decompress(path.read_bytes()))


def compiled_pin(pin: dict[str, Any]) -> dict[str, Any]:
    """Digests of what this version compiles from a statement, its records and its layouts."""
    records = [DatasetRecord.model_validate_json(json.dumps(record)) for record in pin["records"]]
    layouts = [Layout.model_validate_json(json.dumps(layout)) for layout in pin["layouts"]]
    statement, by_id = parse(pin["statement"]), {record.id: record for record in records}
    usage = statement.type_usage(by_id, layouts)
    # A receipt lacks the type proofs for anything that its statement did not rely on when it was issued.
    types = [
        sorted((use.dataset, use.column, use.properties.value) for use in uses)
        for uses in (usage.relied, usage.proven)
    ]
    digests = {"programs": [*map(program_digest, statement.programs(by_id, layouts))], "types": digest(types)}
    if statement.kind == "plan" and statement.binds_programs:
        # A method file whose steps would be worded otherwise is refused as edited.
        template = Template.model_construct(plan=statement.plan)
        digests["steps"] = digest([step_sentences(template), condition_sentences(template)])
    if any(part.binds_programs for part in statement.parts):
        digests["transcript"] = digest(statement.transcript_bytes(layouts, by_id).hex())
    return digests


def digest(document: object) -> str:
    """64 bits of a hash: enough to notice a change, and short enough for a readable manifest."""
    return hashlib.sha256(json.dumps(document, sort_keys=True).encode()).hexdigest()[:16]


def pinned(receipt: bytes) -> dict[str, Any]:
    """What the manifest holds of a receipt."""
    file, claims = read_receipt(receipt), claims_of(receipt)
    kinds = [entry.statement["kind"] for entry in proof_entries(file)] + [each["kind"] for each in claims]
    return {"kinds": sorted(set(kinds)), "claims": digest(claims), "programs": program_digests(receipt)}


def assert_verifies_as_pinned(receipt: bytes, pin: Mapping[str, Any]) -> None:
    """Checks that a stored receipt keeps its meaning, and that both verifiers accept it."""
    assert pinned(receipt) == pin, "A released statement or program has changed: see docs/compatibility.md."
    verdict = verify(receipt, verifier="both")
    assert not verdict.failure, verdict.failure
    assert verdict.status == ("proven" if pin["kinds"] else "committed")
