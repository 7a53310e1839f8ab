"""Full openings: checks that given cells are the committed ones (openings.md), in plain Python."""

from __future__ import annotations

import hashlib
from collections.abc import Sequence
from operator import mul

from zkp_nb.errors import ProofRejected
from zkp_nb.verification.verifiers.reference.encodings import decode_key, decode_point, u32
from zkp_nb.verification.verifiers.reference.field import ORDER, axis_points, inverse, lagrange_basis, powers
from zkp_nb.verification.verifiers.reference.group import Bn254
from zkp_nb.verification.verifiers.reference.transcript import Transcript


def check_table(
    verification_key: bytes,
    depth: int,
    columns: Sequence[Sequence[int]],
    labels: Sequence[bytes],
    seed: bytes,
    commitments: Sequence[bytes],
    context: bytes,
    opening: bytes,
) -> None:
    """Check an opening.

    Args:
        columns: the cells of each, as integers.
        labels, seed: the blinding of each column is derived from them.
        commitments: 32 bytes to each column.
        context: what the opening is bound to.

    Raises:
        ProofRejected: the cells are not those of the commitments.
    """
    group, key = Bn254(), decode_key(bytes(verification_key))
    lanes = max(1, -(-len(columns[0]) // (depth - 3)))
    used = max(4, 1 << (lanes - 1).bit_length())
    over_all = key.fold(depth, used)  # first, because a grid that is in no setup may have any size
    if len(opening) != 96:
        raise ProofRejected("The opening has a wrong length.")
    sent = [opening[start : start + 32] for start in (0, 32, 64)]
    fold, quotient, last = (decode_point(group, each, "one of the opening") for each in sent)
    points = [decode_point(group, bytes(each), "a commitment") for each in commitments]

    transcript = Transcript()
    for name, message in (("protocol", b"zkp-opening/1"), ("curve", b"bn254"), ("depth", u32(depth))):
        transcript.absorb(name, message)
    transcript.absorb("srs", key.srs_id)
    transcript.absorb("context", context)
    blinding = [_derive_blinding(seed, key.srs_id, depth, label) for label in labels]
    for cells, label, commitment, hidden in zip(columns, labels, commitments, blinding, strict=True):
        transcript.absorb("column", label)
        transcript.absorb("commitment", bytes(commitment))
        encoded = b"".join((cell % ORDER).to_bytes(32, "big") for cell in cells)
        transcript.absorb("cells", hashlib.sha256(encoded).digest())
        transcript.absorb("blinding", hidden.to_bytes(32, "big"))
    rho, beta = transcript.challenge("rho"), transcript.challenge("beta")
    for name, element in zip("Fq", sent, strict=False):
        transcript.absorb(name, element)
    z = transcript.challenge("z")
    transcript.absorb("W", sent[2])
    xi = transcript.challenge("xi")

    # F(b_j), from the cells of each lane and their Lagrange polynomials at beta.
    data, weights = depth - 3, powers(rho, len(columns))
    over_depth = lagrange_basis(axis_points(depth), depth, beta)
    folded = [0] * lanes
    for cells, weight in zip(columns, weights, strict=True):
        for lane, start in enumerate(range(0, len(cells), data)):
            folded[lane] += weight * sum(map(mul, cells[start : start + data], over_depth))
    folded[0] += over_depth[data] * sum(w * b for w, b in zip(weights, blinding, strict=True))
    over_lanes = lagrange_basis(axis_points(used)[:lanes], used, z)
    value = sum(each * at for each, at in zip(folded, over_lanes, strict=True)) % ORDER

    vanishing = pow(beta, depth, ORDER) - 1
    for point in axis_points(depth)[data:]:
        vanishing = vanishing * inverse(beta - point) % ORDER
    terms = [
        *zip(weights, points, strict=True),
        (beta, quotient),
        (xi, fold),
        (-xi * value, group.generator),
        (xi * z, last),
    ]
    pairs = [
        (group.combine(terms), group.generator2),
        (group.combine([(-inverse(vanishing), fold)]), over_all),
        (group.combine([(-1, quotient)]), key.tau_lanes),
        (group.combine([(-xi, last)]), key.tau),
    ]
    if not group.product_is_one(pairs):
        raise ProofRejected("These cells are not the committed ones.")


def _derive_blinding(seed: bytes, srs_id: bytes, depth: int, label: bytes) -> int:
    """The blinding value of a commitment (encodings.md, "Blinding")."""
    state = Transcript()
    state.absorb("purpose", b"zkp-grid/1/commitment")
    state.absorb("seed", seed)
    state.absorb("srs", srs_id)
    state.absorb("depth", u32(depth))
    state.absorb("column", label)
    return state.challenge("")
