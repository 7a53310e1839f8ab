"""With its arithmetic in WebAssembly, the page's verifier refuses what the others refuse.

The attacks of tests/soundness and tests/verification/verifiers run here again, with the page as their only verifier.
"""

import inspect
import pickle
import random
from functools import partial, wraps
from pathlib import Path

import pytest
from py_ecc.optimized_bn128 import FQ2, G1, G2, Z1, Z2, add, field_modulus, is_inf, multiply, neg, normalize

import zkp_nb as zkp
from tests.verification.verifiers.conftest import good, real_world, small_world  # noqa: F401
from tests.views.page.reader import check

# isort: split
from toy.checking import arguments
from toy.worlds import RealWorld, encode_g1, encode_g2

from tests.soundness import test_false_statements, test_lanes, test_linear_columns, test_replay
from tests.verification.verifiers import test_ceremonies
from tests.verification.verifiers.agreement_helpers import IDENTITY, spoilt_proofs
from tests.verification.verifiers.encodings_helpers import NO_POINT, of_wrong_order, spoilt_keys
from tests.verification.verifiers.pairing_helpers import _encoded
from zkp_nb.errors import ProofRejected
from zkp_nb.verification.verifiers.reference.field import ORDER
from zkp_nb.verification.verifiers.reference.group import Bn254

# ruff: noqa: F811

# `inside` is the variable of worker.js.
CALL = """([source, given]) => {
    const builtins = inside.sys.modules.get("builtins");
    const names = builtins.dict();
    builtins.exec(source, names);
    return names.get("call")(given);
}"""
CALLEE = """
import pickle
from zkp_nb.errors import ProofRejected
from zkp_nb.verification.verifiers import ceremony_members, reference
from zkp_nb.verification.verifiers.reference.encodings import decode_key
from zkp_nb.verification.verifiers.reference.group import Bn254

assert type(Bn254.arithmetic).__name__ == "CompiledArithmetic"
group = Bn254()

def call(given):
    name, arguments = pickle.loads(bytes.fromhex(given))
    try:
        outcome = eval(name)(*arguments), None
    except ProofRejected as refusal:
        outcome = None, str(refusal)
    return pickle.dumps(outcome).hex()
"""
SMALL_ORDER = 10069
"""The least prime factor of the twist's cofactor."""


def in_this_job(test):
    """The test without its marker of a suite."""

    @wraps(test)
    def again(**fixtures):
        test(**fixtures)

    again.pytestmark = [mark for mark in getattr(test, "pytestmark", ()) if mark.name == "parametrize"]
    return again


for module in (test_false_statements, test_lanes, test_linear_columns, test_replay):
    globals().update(
        (name, in_this_job(test))
        for name, test in vars(module).items()
        if name.startswith("test_") and "world" in inspect.signature(test).parameters
    )


@pytest.fixture
def in_page(page):
    """Calls a function of `CALLEE` in the page's worker."""

    def call(name, *given):
        (worker,) = page.workers
        answer = worker.evaluate(CALL, [CALLEE, pickle.dumps((name, given)).hex()])
        value, refusal = pickle.loads(bytes.fromhex(answer))
        if refusal is not None:
            raise ProofRejected(refusal)
        return value

    return call


@pytest.fixture
def world(real_world, in_page, monkeypatch):
    monkeypatch.setattr(RealWorld, "verifiers", {"page": partial(in_page, "reference.verify")})
    return real_world


@pytest.mark.standard
def test_good_proofs_pass_and_spoilt_ones_do_not(good, real_world, in_page):
    verify = partial(in_page, "reference.verify")
    off_the_curve = (0x80 << 248 | NO_POINT).to_bytes(32, "big")
    replacements = [IDENTITY, off_the_curve, *(real_world.publish(k) for k in (1, 2, 3))]
    for seed, (claim, attempt) in enumerate(good):
        verify(real_world.key_bytes, *arguments(claim, attempt))
        for proof in spoilt_proofs(attempt, 30, replacements, seed):
            with pytest.raises(ProofRejected):
                verify(real_world.key_bytes, *arguments(claim, attempt, proof=proof))
    for key in spoilt_keys(real_world.key_bytes).values():
        with pytest.raises(ProofRejected, match="verification key"):
            in_page("lambda key: decode_key(key).fold(4, 4)", key)


@pytest.mark.standard
def test_points_off_the_curve_or_outside_the_subgroup(in_page):
    for x in (*range(12), field_modulus - 1, field_modulus):
        for flags in range(4):
            encoded = (flags << 254 | x).to_bytes(32, "big")
            assert in_page("group.decode", encoded) == Bn254().decode(encoded)

    outside = of_wrong_order()
    x_i, x, y_i, y = (int.from_bytes(outside[at : at + 32], "big") for at in range(0, 128, 32))
    cofactor = 2 * field_modulus - ORDER
    small = multiply((FQ2([x, x_i]), FQ2([y, y_i]), FQ2.one()), ORDER * (cofactor // SMALL_ORDER))
    assert not is_inf(small)
    assert is_inf(multiply(small, SMALL_ORDER))
    off_the_curve = encode_g2(5)[:-1] + bytes([encode_g2(5)[-1] ^ 1])
    almost = [_encoded(*normalize(point)) for point in (small, add(G2, small))]
    for encoded in (outside, *almost, off_the_curve, bytes(128)):
        assert in_page("group.decode_g2", encoded) is None
    assert in_page("group.decode_g2", encode_g2(5)) == Bn254().decode_g2(encode_g2(5))


@pytest.mark.parametrize("count", [0, 1, 2, 7, 40, 200, 513, 1100])
def test_sums_of_multiples(count, real_world, in_page):
    """mcl changes its algorithm with the number of terms. Points repeat and cancel, as a forger could arrange."""
    generator = random.Random(count)
    points = [Z1]
    for _ in range(count):
        points.append(add(points[-1], G1))
    terms, total = [], 0
    for logarithm, point in enumerate(points):
        scalar = generator.choice([0, 1, -1, ORDER, 2**128, *(generator.randrange(ORDER) for _ in range(9))])
        terms.append((scalar, point))
        if logarithm % 5 == 1:
            terms.append((scalar, neg(point)))
        else:
            total += scalar * logarithm
    assert encode_g1(in_page("group.combine", terms)) == real_world.publish(total)
    assert is_inf(in_page("group.combine", [*terms, (1, multiply(G1, -total % ORDER))]))


def test_products_of_pairings(in_page):
    pairs = [(multiply(G1, 3), multiply(G2, 5)), (Z1, G2), (G1, Z2)]
    for exponent in (14, 15, 16):
        assert in_page("group.product_is_one", [*pairs, (neg(multiply(G1, exponent)), G2)]) == (
            exponent == 15
        )


def test_a_record_belongs_to_one_secret(in_page, monkeypatch):
    monkeypatch.setattr(
        test_ceremonies, "ceremony_members", lambda key, verifier: in_page("ceremony_members", key)
    )
    test_ceremonies.test_whoever_knew_their_factor_is_named(test_ceremonies.chain(7, 11), 1, "nothing")
    test_ceremonies.test_a_record_belongs_to_one_secret()


def test_forged_receipts(page):
    files = sorted((Path(__file__).parents[2] / "compatibility/forged").glob("*.zkp"))
    # The last one breaks only a type that its format assumes, which no verifier can see.
    expected = ["failed", "failed", "failed", "unconfirmed"]
    assert [zkp.audit(file).status for file in files] == expected
    assert [check(page, file) for file in files] == [[status] for status in expected]
    assert "assumes its column types, so its maker could have made it false" in page.inner_text("#verdict")
