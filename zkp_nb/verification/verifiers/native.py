"""The native verifier, with the errors of this package (milliseconds a proof)."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import TYPE_CHECKING

from zkp_nb.errors import ProofRejected
from zkp_nb.formats.cells.encoding import ints_to_field_bytes
from zkp_nb.util.arrays import np

if TYPE_CHECKING:
    from zkp_nb.verification.verifiers import OpenedTable


def verify(
    verification_key: bytes,
    program: object,
    context: bytes,
    statement: bytes,
    part: int,
    commitments: Sequence[bytes],
    proof: bytes,
) -> None:
    """Check one proof with the compiled module; arguments as in `zkp_nb.verification.verifiers.reference.verify`.

    Raises:
        ProofRejected: it does not verify; `what` names the check.
        ImportError: the compiled module is not installed.
    """
    _verify(verification_key, context, statement, [(part, program, commitments, proof)])


def verify_all(
    verification_key: bytes,
    context: bytes,
    statement: bytes,
    claims: Sequence[tuple[object, Sequence[bytes], bytes]],
) -> None:
    """Check all proofs of a statement in one product of pairings (argument.md, section 6, "Several proofs").

    Args:
        claims: program, commitments and proof of each part, from part 0.

    Raises:
        ProofRejected: one does not verify; `what` names the check.
        ImportError: the compiled module is not installed.
    """
    _verify(verification_key, context, statement, [(part, *claim) for part, claim in enumerate(claims)])


def _verify(
    verification_key: bytes,
    context: bytes,
    statement: bytes,
    claims: Sequence[tuple[int, object, Sequence[bytes], bytes]],
) -> None:
    encoded = []
    for part, program, commitments, proof in claims:
        if not 0 <= part < 2**32:
            raise ProofRejected("The part is not a number of 32 bits.")
        encoded.append((part, _program_json(program), [bytes(each) for each in commitments], bytes(proof)))
    from zkp_nb import _core

    with _translate_errors():
        _core.verify(verification_key, context, statement, encoded)


def check_table(verification_key: bytes, table: OpenedTable, opening: bytes) -> None:
    """Check an opening; see `zkp_nb.verification.verifiers.check_table`."""
    from zkp_nb import _core

    arrays = (ints_to_field_bytes(cells) if isinstance(cells, list) else cells for cells in table.columns)
    columns = [_core.Column(np.ascontiguousarray(cells)) for cells in arrays]
    with _translate_errors():
        _core.check_table(verification_key, table.with_columns(columns), opening)


def ceremony_members(verification_key: bytes) -> tuple[str, list[tuple[str, bytes]]] | None:
    """The contributors to a trusted setup; see `zkp_nb.verification.verifiers.ceremony_members`."""
    from zkp_nb import _core

    with _translate_errors():
        return _core.ceremony_members(verification_key)


@contextmanager
def _translate_errors() -> Iterator[None]:
    from zkp_nb import _core

    try:
        yield
    except _core.Rejected as error:
        raise ProofRejected(str(error)) from None
    except _core.CoreError as error:
        raise ProofRejected("What is to be verified is malformed.", why=str(error)) from None


def _program_json(program: object) -> bytes:
    if callable(method := getattr(program, "to_json", None)):
        program = method()
    if isinstance(program, bytes | bytearray):
        return bytes(program)
    try:
        return json.dumps(program, separators=(",", ":")).encode()
    except TypeError, ValueError, RecursionError:
        raise ProofRejected("The program is not valid.", why="It cannot be written as JSON.") from None
