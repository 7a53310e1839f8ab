"""The page's fields take what readers paste into them."""

import pytest

from zkp_nb.formats.note import VerifierKey
from zkp_nb.views.page.checking import Confirmations, _entered_keys, _read_confirmations

pytestmark = pytest.mark.standard

KEYS = [str(VerifierKey(name, bytes([251] * 32))) for name in ("ann@example.org", "andy,b")]


@pytest.mark.parametrize("separator", [" ", ",", ", ", " ; ", " and ", ", and ", ""])
def test_two_keys_with_anything_usual_between_them(separator):
    assert _entered_keys(separator.join(KEYS)) == KEYS


def test_the_field_for_the_signer_takes_two_keys():
    _, policy = _read_confirmations(Confirmations({}, signer=", ".join(KEYS)))
    assert all(key in str(policy.model_dump()) for key in KEYS)
