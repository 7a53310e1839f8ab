"""What test_evaluations.py shares with other tests."""

import base64
import time

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from tests.verification.auditing.services import witness_vkey
from zkp_nb.formats.endorsements import WitnessKey

KEY = Ed25519PrivateKey.generate()
VKEY = witness_vkey("witness.example", KEY.public_key().public_bytes_raw())


def cosign(request):
    now, text = int(time.time()), request.split(b"\n\n")[1] + b"\n"
    signature = KEY.sign(b"cosignature/v1\ntime %d\n" % now + text)
    payload = base64.b64encode(WitnessKey.parse(VKEY).key_id + now.to_bytes(8) + signature)
    return 200, f"— witness.example {payload.decode()}\n".encode()
