"""What the page lacks is nothing that a verifier needs."""

from __future__ import annotations

import os
import subprocess
import sys
from hashlib import sha512
from pathlib import Path

import pytest
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey

import zkp_nb as zkp
from zkp_nb.cli.benchmark.cases import CASES, numbers
from zkp_nb.srs import cache_folder
from zkp_nb.views.page.runtime import parts
from zkp_nb.views.page.writing import PageError, _fetched

CHECK = """
import sys
from pathlib import Path

sys.modules |= dict.fromkeys(["numpy", "pyarrow", "psutil"])  # as where they are not installed
from zkp_nb.views.page import inside

inside.preload()
from zkp_nb.views.summary import summary_of
from zkp_nb.verification.verdict import verify

for file in sorted(Path(sys.argv[1]).iterdir()):
    verdict = verify(file.read_bytes(), verifier="reference")
    print(file.stem, verdict.status if verdict.ok else verdict.failure)
    summary_of(verdict.results, verdict.sentence)

# The page leaves out the prover's packages, so none of them may be needed.
used = {name.replace(".", "/") for name in sys.modules if name.startswith("zkp_nb.") and name != "zkp_nb._core"}
from zkp_nb.views.page.runtime import own_files

held = own_files()
assert not (missing := {it for it in used if not {f"page/{it}.py", f"page/{it}/__init__.py"} & held.keys()}), missing
"""


def test_every_statement_is_verified_without_data_libraries(tmp_path: Path) -> None:
    frame = numbers(100)
    for name, make in CASES.items():
        case = make(frame)
        project = zkp.Project(tmp_path / "projects" / name)
        for number, other in enumerate(case.others):
            project.commit(other, f"other{number}")
        source = frame if case.parent is None else case.parent
        parents = () if case.child is source else (project.commit(source, "data"),)
        receipt = project.prove(case.child, case.claims, parents=parents)
        project.close()
        (tmp_path / "receipts").mkdir(exist_ok=True)
        receipt.save(tmp_path / "receipts" / f"{name}.zkp")
    # Like the page, it has no list of known logs in common with this process.
    done = subprocess.run(
        [sys.executable, "-c", CHECK, str(tmp_path / "receipts")],
        env=os.environ | {"ZKP_NB_DATA": str(tmp_path / "reader")},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    assert dict(line.split(" ", 1) for line in done.stdout.splitlines()) == dict.fromkeys(CASES, "proven")


SIGNATURES = """
import sys
sys.path[:0] = sys.argv[1:3]
import ecdsa
from zkp_nb.views.page import inside

inside.signatures_by(ecdsa)
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

for line in sys.stdin:
    key, signature, text = (bytes.fromhex(each.strip("-")) for each in line.split())
    try:
        Ed25519PublicKey.from_public_bytes(key).verify(signature, text)
        print("holds")
    except InvalidSignature:
        print("fails")
"""

ORDER = 2**252 + 27742317777372353535851937790883648493
"""Of the group of Ed25519, RFC 8032, section 5.1."""


def test_signatures_are_checked_alike() -> None:
    needed = [each for each in parts() if each.name.startswith(("ecdsa ", "six "))]
    try:
        assert all(map(_fetched, needed))
    except PageError as error:
        pytest.skip(str(error))
    libraries = [str(cache_folder() / "page" / each.file) for each in needed]
    key = Ed25519PrivateKey.generate()
    public = key.public_key().public_bytes_raw()
    tried = []
    for text in (b"", b"a checkpoint\n", bytes(1000)):
        good = key.sign(text)
        scalar = int.from_bytes(good[32:], "little")
        flipped = [bytearray(good) for _ in range(64)]
        for at, each in enumerate(flipped):
            each[at] ^= 1
        signatures = [
            good,
            good[:32] + (scalar + ORDER).to_bytes(32, "little"),
            bytes(64),
            *map(bytes, flipped),
        ]
        tried += [(public, each, text) for each in signatures] + [(public, good, text + b"!")]
        tried += [(public, good + bytes(1), text), (public, good[:32] + bytes(32), text)]
        tried += [(bytes([number]) * 32, good, text) for number in range(1, 5)]
    with_torsion = list(_signatures_with_torsion())
    assert {_holds(*case) for case in with_torsion} == {True, False}
    tried += with_torsion
    lines = "\n".join(" ".join(each.hex() or "-" for each in case) for case in tried)
    done = subprocess.run(
        [sys.executable, "-c", SIGNATURES, *libraries],
        input=lines,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    assert done.stdout.split() == ["holds" if _holds(*case) else "fails" for case in tried]


def _signatures_with_torsion():
    """Signatures under the base point plus the point of order 2. They hold if the reduced challenge is even."""
    prime = 2**255 - 19
    base_y = 4 * pow(5, -1, prime) % prime
    base = base_y.to_bytes(32, "little")
    public = (prime - base_y + 2**255).to_bytes(32, "little")
    for text in map(bytes, range(12)):
        challenge = int.from_bytes(sha512(base + public + text).digest(), "little")
        yield public, base + ((1 + challenge) % ORDER).to_bytes(32, "little"), text


def _holds(public: bytes, signature: bytes, text: bytes) -> bool:
    try:
        Ed25519PublicKey.from_public_bytes(public).verify(signature, text)
    except InvalidSignature:
        return False
    return True
