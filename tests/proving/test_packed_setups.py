"""The later lanes of a file of bases are unpacked and checked only when a table needs them."""

import numpy as np
import pandas as pd
import pytest

from tests.stories.results.bases_helpers import negated, with_point
from zkp_nb import _core, srs
from zkp_nb.errors import SetupError
from zkp_nb.proving import ceremony
from zkp_nb.proving.local import LocalProver
from zkp_nb.table import from_frame

DEPTH = srs.MAX_DEPTH
LANES = 128
"""The first file of the grid has half of them."""
SECOND_HALF = -DEPTH * LANES // 2


@pytest.fixture(scope="module")
def honest(tmp_path_factory):
    file = tmp_path_factory.mktemp("bases") / "honest"
    _core.Bases.generate(LANES, [DEPTH], LANES, "Union").write(file)
    return file


@pytest.fixture(autouse=True)
def empty_cache(tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "cache"))


def installed(file):
    return _core.Srs.installed(srs.setups_folder() / ceremony.install(file))


def grid_files(setup):
    folder = srs.setups_folder() / setup.srs_id.hex()
    return {file.name.removeprefix(f"grid-{DEPTH}-"): file for file in folder.glob("grid-*")}


@pytest.mark.slow("methods")
def test_lanes_are_unpacked_as_needed_and_equal_those_of_a_whole_check(honest, tmp_path):
    setup = installed(honest)
    assert (setup.held_lanes, setup.is_intact()) == (LANES, True)
    srs.current_srs(DEPTH, LANES // 2, known=setup)
    assert grid_files(setup).keys() == {"0.bin", "64.packed"}
    srs.current_srs(DEPTH, LANES // 2 + 1, known=setup)
    assert grid_files(setup).keys() == {"0.bin", "64.bin"}
    _core.Bases.read(honest).install(tmp_path / "whole")
    for file in grid_files(setup).values():
        assert file.read_bytes() == (tmp_path / "whole" / setup.srs_id.hex() / file.name).read_bytes()


def with_wrong_second_half(content):
    """Each lane is wrong by the same factor, so they agree with each other, and only lane 0 shows it."""
    forged = bytearray(content)
    forged[32 * SECOND_HALF :: 32] = bytes(byte ^ 0x40 for byte in content[32 * SECOND_HALF :: 32])
    return bytes(forged)


def test_a_wrong_second_half_is_never_used(honest, tmp_path):
    content = honest.read_bytes()
    forgeries = [
        (with_wrong_second_half(content), "the later lanes do not belong"),
        (negated(content, SECOND_HALF + 5), "the later lanes do not belong"),
        (with_point(content, -1, b"\x40" + bytes(31)), "would not hide"),
        (with_point(content, -1, b"\x80" + (4).to_bytes(31)), "damaged"),
    ]
    (tmp_path / "forged").write_bytes(forgeries[0][0])
    setup = installed(tmp_path / "forged")
    srs.current_srs(DEPTH, LANES // 2, known=setup)
    packed = grid_files(setup)["64.packed"]
    for forged, reason in forgeries:
        packed.write_bytes(forged[32 * SECOND_HALF :])
        with pytest.raises(SetupError, match=f"(?s)were not used.*{reason}"):
            srs.current_srs(DEPTH, LANES, known=setup)
        assert grid_files(setup).keys() == {"0.bin"}
    assert not setup.is_intact()
    srs.current_srs(DEPTH, LANES, known=installed(honest))


@pytest.mark.slow("methods")
def test_no_table_is_committed_with_a_wrong_second_half(honest, tmp_path):
    (tmp_path / "forged").write_bytes(with_wrong_second_half(honest.read_bytes()))
    rows_of_half = (DEPTH - srs.BLINDING) * LANES // 2
    small, large = (from_frame(pd.DataFrame({"x": np.arange(rows_of_half + extra)})) for extra in (-1, 1))
    prover = LocalProver(installed(tmp_path / "forged"))
    assert prover.commit(small, DEPTH, bytes(32))
    with pytest.raises(SetupError, match="were not used"):
        prover.commit(large, DEPTH, bytes(32))
    # The engine checks them too, for a caller that has not prepared the lanes.
    with pytest.raises(_core.Rejected, match="the later lanes do not belong"):
        _core.commit(
            installed(tmp_path / "forged"), DEPTH, [prover._column(large, 0, "value")], [b"x"], bytes(32)
        )
