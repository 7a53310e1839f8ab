"""What test_deliveries.py shares with other tests."""

from tests.verification.trails.conftest import check

TRACK = "%zkp_track on"


def steps_of(path, signed):
    return "\n".join(check(path, signed.editor).lines())
