"""The function `crc32`: equal to zlib's, and binding for the prover."""

import zlib

import numpy as np
import polars as pl
import pytest

from tests.circuits.statements.plans.building import P, T, X, number, ordered, select
from tests.circuits.statements.plans.checking import check
from tests.circuits.statements.plans.forger import Forger, table
from tests.circuits.statements.plans.forgeries_helpers import proven
from zkp_nb.circuits.plans.constraints import Nonnegative, Zero
from zkp_nb.errors import ZkpError
from zkp_nb.formats.cells.encoding import FIELD_MODULUS
from zkp_nb.formats.plan.expressions import Unsupported, call
from zkp_nb.verification.verifiers import verify_all

PLAN = select(ordered(T, P), x=call("crc32", X))
OF_ZERO = zlib.crc32(bytes(8))  # odd


def forger(ids, checksums=None, lies=None, plan=PLAN, version=3):
    checksums = checksums or [None if id_ is None else zlib.crc32(np.int64(id_)) for id_ in ids]
    return Forger(plan, {"t": table(x=ids)}, table(x=checksums), lies or {}, version=version)


def test_the_checksums_are_those_of_zlib():
    ids = [0, -1, 2**63 - 1, -(2**63), *(3**power for power in range(39))]
    checksums = [zlib.crc32(np.int64(id_)) for id_ in ids]
    check(PLAN, {"t": pl.DataFrame({"x": [*ids, None]})}, pl.DataFrame({"x": [*checksums, None]}))
    assert forger([0, 5, None]).violated() == []


@pytest.mark.parametrize(
    ("checksum", "lies", "kind"),
    [
        (zlib.crc32(np.int64(1)), {"_twos_complement 0": [1]}, Zero),
        (OF_ZERO, {"_twos_complement 0": [2], "_twos_complement 1": [-1]}, Zero),
        (OF_ZERO - 1, {"_parity 0": [0]}, Zero),
        (OF_ZERO - 2, {"_parity 0": [-1], "_parity 1": [1]}, Zero),
        (OF_ZERO - 1, {"_parity 0": [0], "_parity 1": [pow(2, -1, FIELD_MODULUS)]}, Nonnegative),
    ],
    ids=["other_integer", "input_is_no_bit", "other_parity", "parity_is_no_bit", "half_in_the_field"],
)
def test_forged_witnesses(checksum, lies, kind):
    assert kind in forger([0], [checksum], lies).violated(with_output=False)


def test_an_integer_beyond_int64_has_no_proof():
    plan = select(ordered(T, P), x=call("crc32", call("*", X, number(4))))
    assert Zero in forger([2**62], [OF_ZERO], plan=plan).violated()


def test_released_versions_and_fractions_are_refused():
    with pytest.raises(Unsupported, match="not supported"):
        forger([0], version=2)
    with pytest.raises(Unsupported, match="takes an integer"):
        forger([0], plan=select(T, x=call("crc32", call("/", X, number(2)))))


@pytest.mark.parametrize("verifier", ["native", "reference"])
def test_both_verifiers_accept_only_the_true_checksum(verifier, monkeypatch):
    verify_all(*proven(PLAN, forger([0]), monkeypatch), verifier=verifier)
    forged = forger([0], [OF_ZERO - 1], {"_parity 0": [0]})
    with pytest.raises(ZkpError):
        verify_all(*proven(PLAN, forged, monkeypatch), verifier=verifier)
