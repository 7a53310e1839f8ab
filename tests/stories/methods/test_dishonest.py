"""A dishonest data owner tries to mislead a reader, with public commands and edited files."""

import pytest

from tests.stories.methods.dishonest_helpers import (
    MEAN_PAY,
    REASONS,
    SOURCE,
    honest_run,  # noqa: F401
    parties,  # noqa: F401
)

# ruff: noqa: F811

pytestmark = pytest.mark.slow("methods")


@pytest.mark.parametrize("republish", [False, True])
def test_an_honest_folder_passes(parties, republish):
    reader, owner = parties
    if republish:
        owner.publish(SOURCE + MEAN_PAY)
    audit = reader.audit(owner)
    assert audit.returncode == 0, audit.stdout + audit.stderr


@pytest.mark.parametrize("cheat", REASONS)
def test_a_dishonest_folder_fails(parties, cheat):
    reader, owner = parties
    cheat(owner)
    audit = reader.audit(owner)
    assert audit.returncode == 1, audit.stdout + audit.stderr
    assert "The audit FAILED" in audit.stderr
    assert REASONS[cheat] in audit.stdout
