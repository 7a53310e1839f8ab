"""Who made a set-up: both verifiers take the same keys for those of a ceremony, and name the same people.

The secrets are known here, and so whatever their owner could write.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

import pytest
from toy.worlds import RealWorld, encode_key, fold

from zkp_nb.errors import ProofRejected
from zkp_nb.verification.verifiers import ceremony_members, has_native
from zkp_nb.verification.verifiers.reference.encodings import grid_shapes, u32
from zkp_nb.verification.verifiers.reference.field import ORDER, inverse
from zkp_nb.verification.verifiers.reference.transcript import Transcript

pytestmark = pytest.mark.skipif(not has_native(), reason="the compiled module is not built")

LANES, DEPTHS = 4, 4
POINTS = 22 + 128 * 3
WORLD = RealWorld()


def scalar(value: int) -> bytes:
    return value.to_bytes(32, "big")


def absorbed(**messages: bytes) -> Transcript:
    state = Transcript()
    for label, data in messages.items():
        state.absorb(label, data)
    return state


@dataclass(frozen=True)
class Part:
    """A contribution: the secret before and after it, and what its maker says they multiplied it by."""

    before: int
    after: int
    factor: int
    name: bytes = b"Ada"
    nonce: int = 1234
    excess: int = 0

    def written(self, last: bytes) -> tuple[bytes, bytes]:
        """Its bytes in a record, and its id, after the one with the id `last`."""
        point, nonce = WORLD.publish(self.after), WORLD.publish(self.nonce * self.before)
        state = absorbed(
            purpose=b"zkp-grid/1/contribution", before=last, name=self.name, point=point, nonce=nonce
        )
        response = scalar((self.nonce + state.challenge("challenge") * self.factor) % ORDER + self.excess)
        state.absorb("response", response)
        return bytes([len(self.name)]) + self.name + point + nonce + response, state.digest()


def chain(*factors: int, start: int = 1) -> list[Part]:
    parts: list[Part] = []
    for factor in factors:
        before = parts[-1].after if parts else start
        parts.append(Part(before, before * factor % ORDER, factor))
    return parts


def record(parts: Sequence[Part], start: int = 1) -> tuple[bytes, list[bytes]]:
    """Its encoding, and the ids of its contributions."""
    magic, first = b"zkp-grid-tau/1\0\0", WORLD.publish(start)
    last, data, ids = absorbed(purpose=magic, start=first).digest(), b"", []
    for part in parts:
        written, last = part.written(last)
        data += written
        ids.append(last)
    return magic + first + u32(len(parts)) + data, ids


def key(tau: int, said: bytes) -> bytes:
    """The key of a secret, with a record and the proof that it belongs to its last point."""
    points, every = encode_key(LANES, DEPTHS, tau), grid_shapes(LANES, DEPTHS)
    state = absorbed(purpose=b"zkp-grid/1/ceremony-key", points=points, record=said)
    weight = state.challenge("weight")

    def combined(x: int) -> int:
        values = [pow(x, LANES, ORDER), *(fold(LANES, x, *shape) for shape in every)]
        return sum(pow(weight, k, ORDER) * value for k, value in enumerate(values)) % ORDER

    commitment = WORLD.publish(combined(tau))
    state.absorb("commitment", commitment)
    z = state.challenge("point")
    return points + said + commitment + WORLD.publish((combined(tau) - combined(z)) * inverse(tau - z))


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    ("parts", "start", "built_on"),
    [
        pytest.param(chain(7, 11), 1, "nothing", id="two people"),
        pytest.param(chain(7, 11, start=5), 5, "elsewhere", id="on another ceremony"),
        pytest.param([], 5, "elsewhere", id="another ceremony, and nobody since"),
        pytest.param([replace(chain(7)[0], nonce=0)], 1, "nothing", id="a nonce of zero"),
        pytest.param([replace(chain(7)[0], name=b"x" * 100)], 1, "nothing", id="a name of 100 bytes"),
        pytest.param(
            [replace(chain(7)[0], name="\u200b\u2028".encode())], 1, "nothing", id="a name that is not seen"
        ),
        pytest.param(chain(7, *[1] * 249), 1, "nothing", id="250 contributions"),
    ],
)
def test_whoever_knew_their_factor_is_named(parts: list[Part], start: int, built_on: str) -> None:
    said, ids = record(parts, start)
    tau = parts[-1].after if parts else start
    names = [part.name.decode() for part in parts]
    assert ceremony_members(key(tau, said), verifier="both") == (
        built_on,
        list(zip(names, ids, strict=True)),
    )


BO = Part(7, 77, 11, b"Bo")
"""Of an honest ceremony, in which the secret was 7 before."""


@pytest.mark.parametrize(
    "parts",
    [
        pytest.param([*chain(7), BO, Part(77, 5, 3)], id="a known secret in place of a multiple"),
        pytest.param([*chain(9), replace(BO, before=9)], id="somebody's point in another ceremony"),
        pytest.param([Part(1, 0, 0), Part(0, 7, 7)], id="by way of zero"),
        pytest.param([replace(chain(7)[0], excess=ORDER)], id="a response of r and more"),
        pytest.param([replace(chain(7)[0], name="\u00a0\u3000".encode())], id="a blank name"),
        pytest.param([replace(chain(7)[0], name=b"a\nb")], id="a name of two lines"),
        pytest.param([replace(chain(7)[0], name="a\u0085".encode())], id="a control character"),
        pytest.param([replace(chain(7)[0], name=b"\xed\xa0\x80")], id="a surrogate"),
        pytest.param([replace(chain(7)[0], name=b"x" * 101)], id="a name of 101 bytes"),
        pytest.param(chain(7, *[1] * 250), id="251 contributions"),
    ],
)
def test_whoever_did_not_is_refused(parts: list[Part]) -> None:
    with pytest.raises(ProofRejected, match=r"does not hold|malformed|canonical"):
        ceremony_members(key(parts[-1].after, record(parts)[0]), verifier="both")


def test_a_record_belongs_to_one_secret() -> None:
    said, _ = record(chain(7, 11))
    with pytest.raises(ProofRejected, match="not that of its ceremony"):
        ceremony_members(key(78, said), verifier="both")
    honest = key(77, said)
    assert ceremony_members(honest[:POINTS], verifier="both") is None
    for other in (
        honest + b"\0",
        honest[:-32],
        honest[: POINTS - 256] + honest[POINTS - 128 : POINTS] + honest[POINTS - 128 :],
        honest[:-64] + honest[-32:] + honest[-64:-32],
    ):
        with pytest.raises(ProofRejected):
            ceremony_members(other, verifier="both")
