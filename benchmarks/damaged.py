"""Measures the processor time and peak memory of refusing damaged documents, and fails above 5 s or 500 MB.

Each kind is damaged in several ways, at its size limit. JSON is also tried with the most values that pass the count
before parsing. Each case runs in a forked process, after the imports. Needs Linux.
"""

from __future__ import annotations

import argparse
import hashlib
import json
import os
import resource
import struct
import sys
import tempfile
import threading
import traceback
from collections.abc import Callable, Iterator
from functools import partial
from http.server import HTTPServer, SimpleHTTPRequestHandler
from pathlib import Path
from typing import NamedTuple

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from zkp_nb.circuits import statement
from zkp_nb.errors import ZkpError
from zkp_nb.formats import bundles, embedded, leaves, log_export, records
from zkp_nb.formats.methods.document import MAX_BYTES, MAX_PLANS_BYTES, Method
from zkp_nb.formats.note import Checkpoint, Signer
from zkp_nb.formats.parsing import _WEIGHTS, MAX_WEIGHT
from zkp_nb.formats.receipt import MAX_RECEIPT_BYTES, ReceiptFile
from zkp_nb.formats.slips import SlipFile
from zkp_nb.ledger import http, remote
from zkp_nb.verification import openings
from zkp_nb.verification.auditing import policy

MAX_SECONDS, MAX_MEGABYTES = 5, 500
BODY_BYTES = 4 * 2**20
MARGIN = 1000  # For what surrounds the damage.


class Damage(NamedTuple):
    """An item that is repeated between a head and a tail. `#` in it stands for a serial number."""

    name: str
    item: str
    head: str = ""
    tail: str = "0"

    def counts(self, size: int, is_json: bool) -> set[int]:
        """How many items reach the size limit, and how many the limit on values."""
        count = (size - MARGIN) // len(self.item.replace("#", "000000"))
        weight = sum(weight * self.item.encode().count(mark) for mark, weight in _WEIGHTS.items())
        return {count, min(count, (MAX_WEIGHT - MARGIN) // weight)} if is_json and weight else {count}

    def text(self, count: int) -> str:
        """The damage with that many items. Beyond the limit on values, the last one is repeated."""
        distinct = min(count, MAX_WEIGHT // 3) if "#" in self.item else 0
        items = "".join(self.item.replace("#", f"{number:06x}") for number in range(distinct))
        return self.head + items + self.item.replace("#", "ffffff") * (count - distinct) + self.tail


class Kind(NamedTuple):
    """A kind of document. The damage replaces `@` in `frame`, and `seal` adds a matching checksum."""

    name: str
    size: int
    read: Callable[[Path], object]
    frame: str
    damages: list[Damage]
    seal: Callable[[str], str | bytes] = str
    is_json: bool = True
    error: type[Exception] = ZkpError


def json_damages(valid_item: str) -> list[Damage]:
    """Ways to damage an array of objects."""
    return [
        Damage("bad objects", "{},"),
        Damage("bad numbers", "0.5,"),
        Damage("unknown keys", '"#":0,', "{", valid_item[1:]),
        Damage("valid, then bad", valid_item + ","),
        Damage("nested objects", '{"a":' * 100 + "0" + "}" * 100 + ","),
        Damage("nested arrays", "[" * 100 + "]" * 100 + ","),
        Damage("endless nesting", "["),
    ]


def sha256(text: str) -> str:
    """In hexadecimal."""
    return hashlib.sha256(text.encode()).hexdigest()


def read_answer(path: Path) -> object:
    """Serves the file on a port of this machine, and reads it as the client reads an entry."""
    server = HTTPServer(("127.0.0.1", 0), partial(QuietHandler, directory=str(path.parent)))
    threading.Thread(target=server.handle_request, daemon=True).start()
    return remote._logged(http.Http(f"http://127.0.0.1:{server.server_port}", None, None, 0).json(path.name))


class QuietHandler(SimpleHTTPRequestHandler):
    """Serves files."""

    def log_message(self, format: str, *args: object) -> None:
        """Logs nothing."""


def read_stored_entry(path: Path) -> object:
    """Reads the file as a record that a ledger keeps beside its leaf."""
    leaf = records.HashedDatasetLeaf(record_sha256=sha256(path.read_text()))
    return leaves.parse_leaf(leaf.canonical(), path.read_bytes())


def as_central_directory(entries: str) -> bytes:
    """A ZIP archive that consists of these entries."""
    return entries.encode() + struct.pack("<4s8xL6x", b"PK\x05\x06", len(entries))


def as_result(method: str) -> bytes:
    """A result with this method."""
    with tempfile.TemporaryDirectory() as folder:
        bundles.write_bundle(path := Path(folder, "result"), "result", {bundles.METHOD: method.encode()})
        return path.read_bytes()


def read_bundle(path: Path) -> object:
    """Opens an agreement, a handover or a result, and reads its method."""
    with bundles.open_bundle(path) as bundle, tempfile.TemporaryDirectory() as folder:
        return Method.read(bundle.extract(bundles.METHOD, Path(folder)))


def kinds() -> Iterator[Kind]:
    """Every kind. Keys are sorted where a digest needs the canonical form."""
    columns = json_damages('{"commitments":{},"name":"","nullable":true,"type":{}}')
    record = f'{{"columns":[@],"created":"2026-01-01T00:00:00Z","depth":4,"n_rows":1,"name":"t","srs_id":"{"0" * 64}"}}'
    entry = f'{{"kind":"dataset","record":{record}}}'
    scan = '{"op":"scan","table":"t","position":null}'
    nodes = json_damages('{"op":"scan","table":"#"}')
    union = '{"op":"union","inputs":[@]}'
    method = '{"kind":"method","version":%d,"name":"m","sources":{},"outputs":{%s}}'
    yield Kind("method 1", MAX_BYTES, Method.read, method % (1, f'"t":{{"plan":{{"input":{union}}}}}'), nodes)
    yield Kind("method 2", MAX_BYTES, Method.read, method % (2, '"t":[@]'), nodes)
    yield Kind("method 2, one plan", 2**20, Method.read, method % (2, f'"t":[{union},0]'), nodes)
    for version, output in enumerate(
        (
            f'{{"plan":{{"input":{scan},"columns":[]}}}}',
            f'[{scan},{{"op":"project","input":{{"ref":0}},"columns":[]}},{{"plan":{{"ref":1}},"categories":[],"notes":[]}}]',
        ),
        1,
    ):
        outputs = [Damage("valid, then bad", f'"#":{output},', tail='"z":0')]
        yield Kind(f"method {version}, outputs", MAX_BYTES, Method.read, method % (version, "@"), outputs)
    chain = "".join(f'{{"op":"project","input":{{"ref":{number}}},"columns":[]}},' for number in range(100))
    plans = Damage(
        "valid, then bad",
        f'"#":[{scan},{chain}{{"plan":{{"ref":100}},"categories":[],"notes":[]}}],',
        tail='"z":0',
    )
    yield Kind("method 2, plans", MAX_PLANS_BYTES, Method.read, method % (2, "@"), [plans])
    yield Kind("bundle, method", MAX_BYTES, read_bundle, method % (2, '"t":[@]'), nodes, as_result)
    members = [Damage("empty members", struct.pack("<4s24xH16xc", b"PK\x01\x02", 1, b"a").decode(), tail="")]
    for size in (bundles.MAX_READ_BYTES, bundles.MAX_UNPACKED_BYTES):
        yield Kind("bundle, directory", size, read_bundle, "@", members, as_central_directory, is_json=False)
    yield Kind("slip", MAX_RECEIPT_BYTES, SlipFile.read, f'{{"slip":1,"record":{record}}}', columns)
    for name, frame in (("receipt", f'"entry":{entry}'), ("receipt, datasets", '"datasets":[@],"entry":{}')):
        yield Kind(
            name,
            MAX_RECEIPT_BYTES,
            lambda path: ReceiptFile.read(path.read_bytes()),
            f'{{{frame},"version":1}}',
            columns,
            lambda text: f'{{"digest":"{sha256(text)}",{text[1:]}',
        )
    yield Kind(
        "statement",
        records.MAX_LARGE_ENTRY_BYTES,
        lambda path: statement.parse(json.loads(path.read_bytes())),
        '{"kind":"plan","version":1,"inputs":[@],"parameters":{},"results":{}}',
        [*nodes[:2], Damage("valid, then bad", f'"{"0" * 58}#",'), *nodes[4:6]],
    )
    yield Kind("ledger entry", MAX_RECEIPT_BYTES, read_stored_entry, record, columns)
    yield Kind(
        "opening",
        openings._MAX_BYTES,
        openings.Opening.read,
        '{"seed":[@]}',
        columns,
        lambda text: f"{text}\n{sha256(text)}",
    )
    yield Kind(
        "answer", http.MAX_ANSWER, read_answer, f'{{"index":0,"logged_at":"","entry":{entry}}}', columns
    )
    signer = Signer("log", Ed25519PrivateKey.generate())
    read_log = partial(log_export.LogExport.read, key=str(signer.key))
    yield Kind("log export, one line", log_export._MAX_LINE_BYTES, read_log, f"[]\n{entry}", columns)
    lines = Damage("other entries", "x" * 2047 + "\n", tail="")
    (count,) = lines.counts(log_export._MAX_BYTES, is_json=False)
    notes = json.dumps([signer.sign(Checkpoint("log", count, bytes(32)).text()).decode()])
    yield Kind("log export", log_export._MAX_BYTES, read_log, f"{notes}\n@", [lines], is_json=False)
    toml = [
        Damage("bad items", "0,", "trust.setups=[", "]"),
        Damage("unknown keys", "#=0\n", tail=""),
        Damage("unknown keys of a rule", "#=0\n", "[output_rule]\n", ""),
        Damage("valid, then bad", "[tables.#]\n", tail="z=0"),
        Damage("nested tables", "[#" + ".a" * 15 + "]\n", tail=""),
        Damage("endless key", "aaaaaaaaaaaa.", tail="a=0"),
        Damage("endless nesting", "[", "a="),
    ]
    yield Kind("policy", policy._MAX_BYTES, policy.AuditPolicy.read, "@", toml, is_json=False)
    yield Kind(
        "report",
        embedded.MAX_HTML_BYTES,
        lambda path: [ReceiptFile.read(data) for _, data in embedded.embedded_receipts(path)],
        "@",
        [Damage(f"receipts of {size:,} B", f' data-receipt="">{"A" * size}<') for size in (0, 1024)]
        + [Damage("one endless receipt", "A", ' data-receipt="">')],
        is_json=False,
    )

    # Imported late, so that their memory counts only for the kinds that need them.
    from zkp_nb.proving import ceremony
    from zkp_nb.proving.disclosure import source

    yield Kind("ceremony", 10**8, ceremony.contributions, "@", [Damage("wrong checksum", "0")], is_json=False)
    yield Kind("revealed source", source._MAX_BYTES, source.RevealedSource.read, '{"code":[@]}', columns)

    from zkp_nb.integrations import intoto

    read_attestation = partial(intoto.read_attestation, signers=[str(signer.key)])
    signature = {"keyid": intoto._public(signer.key).keyid, "sig": "A" * 86 + "=="}
    envelope = json.dumps({"payload": "@", "payloadType": intoto.PAYLOAD_TYPE, "signatures": [signature]})
    yield Kind(
        "attestation",
        intoto._MAX_BYTES,
        read_attestation,
        envelope,
        [Damage("other payload", "AAAA", tail="")],
    )
    yield Kind("attestation", intoto._MAX_BYTES, read_attestation, '{"signatures":[@]}', columns[:3])

    from zkp_nb.server.api import jobs, submissions
    from zkp_nb.server.http import parse_body
    from zkp_nb.server.problems import Problem

    yield Kind(
        "submission",
        BODY_BYTES,
        lambda path: submissions._parse(submissions.Batch, path.read_bytes()),
        f'{{"entries":[{entry}]}}',
        columns,
        error=Problem,
    )
    yield Kind(
        "job request",
        BODY_BYTES,
        lambda path: parse_body(jobs.REQUEST.validate_json, path.read_bytes()),
        f'{{"task":"open","record":{record}}}',
        columns,
        error=Problem,
    )


def write(kind: Kind, damage: Damage, count: int, path: Path) -> None:
    """Writes the damaged document."""
    content = kind.seal(kind.frame.replace("@", damage.text(count)))
    path.write_bytes(content.encode() if isinstance(content, str) else content)


def refuse(kind: Kind, path: Path) -> None:
    """Reads the document, and replaces it with the refusal."""
    resource.setrlimit(resource.RLIMIT_CPU, (4 * MAX_SECONDS,) * 2)
    resource.setrlimit(resource.RLIMIT_DATA, (4 * MAX_MEGABYTES * 10**6,) * 2)
    try:
        kind.read(path)
    except kind.error as error:
        path.write_text(getattr(error, "why", "") or str(error).replace(str(path), path.name))
    else:
        raise AssertionError("The document was accepted.")


def run_forked(work: Callable[[], None]) -> tuple[bool, float, float]:
    """Whether the work succeeded, its processor seconds, and its peak megabytes."""
    if not (child := os.fork()):
        try:
            work()
            os._exit(0)
        except Exception:  # noqa: BLE001
            traceback.print_exc(limit=-2)
        finally:
            os._exit(1)
    _, status, usage = os.wait4(child, 0)
    return status == 0, usage.ru_utime + usage.ru_stime, usage.ru_maxrss * 1024 / 10**6


def main() -> int:
    """Prints a line for each case."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("kinds", nargs="*", default=[""], help="only the kinds whose names start like this")
    prefixes, failed = tuple(parser.parse_args().kinds), False
    cases = (
        (kind, damage, count)
        for kind in kinds()
        if kind.name.startswith(prefixes)
        for damage in kind.damages
        for count in sorted(damage.counts(kind.size, kind.is_json))
    )
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "document")
        for kind, damage, count in cases:
            written, _, _ = run_forked(partial(write, kind, damage, count, path))
            size = path.stat().st_size / 2**20
            refused, seconds, megabytes = run_forked(partial(refuse, kind, path))
            passed = written and refused and seconds <= MAX_SECONDS and megabytes <= MAX_MEGABYTES
            failed |= not passed
            print(
                f"{'ok' if passed else 'FAIL':5}{kind.name:22}{damage.name:26}{size:6.1f} MiB{seconds:5.1f} s",
                f"{megabytes:4.0f} MB  {path.read_text()[:90] if refused else 'not refused'}",
                flush=True,
            )
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
