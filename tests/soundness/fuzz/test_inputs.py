"""Replays the inputs of the fuzz targets: seeds are valid, and what once failed is handled."""

from __future__ import annotations

from contextlib import suppress

import pytest

from tests.soundness.fuzz.targets import INPUTS, NATIVE, PYTHON
from zkp_nb.errors import ZkpError

TARGETS = PYTHON | NATIVE


@pytest.mark.parametrize("name", TARGETS)
def test_seeds_pass_and_damaged_ones_raise_only_our_errors(name):
    seeds = [path.read_bytes() for path in (INPUTS / name).glob("seed-*")]
    assert seeds
    for data in seeds:
        TARGETS[name](data)
        for damaged in (b"", data[: len(data) // 2], data[::-1]):
            with suppress(ZkpError):
                TARGETS[name](damaged)


FOUND = sorted(path for path in INPUTS.glob("*/*") if not path.name.startswith("seed-"))


@pytest.mark.parametrize("path", FOUND, ids=lambda path: f"{path.parent.name}/{path.name}")
def test_found_inputs_raise_only_our_errors(path):
    with suppress(ZkpError):
        TARGETS[path.parent.name](path.read_bytes())
