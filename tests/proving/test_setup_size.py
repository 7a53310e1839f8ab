"""An installed setup computes its lanes on first use, and padding stays within it."""

from contextlib import closing

import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb import _core, srs
from zkp_nb.cli import run
from zkp_nb.errors import SetupError
from zkp_nb.ledger.keys import create_key
from zkp_nb.proving import LocalProver, ceremony
from zkp_nb.proving.setup_size import capacity_of, complete_setup


@pytest.fixture
def install(tmp_path, monkeypatch):
    """Installs and chooses a setup with few lanes, and returns its folder."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "cache"))
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / "data"))

    def install(lanes, depths):
        powers = _core.Ceremony.begin(lanes, depths)
        powers.contribute("Ada")
        powers.write("setup.powers")
        return srs.setups_folder() / ceremony.use("setup.powers")

    return install


@pytest.mark.slow("workflows")
def test_a_large_grid_grows_with_the_tables(install, tmp_path):
    folder = install(128, [64, 1024])
    (tmp_path / "setup.powers").unlink()
    assert not [*folder.glob("grid-1024-*")]
    assert capacity_of(LocalProver().verification_key()) == 128 * 1021 - 1
    with closing(zkp.Project(tmp_path / "project")) as project:
        for rows, files in ((40_000, 1), (70_000, 2)):
            frame = pd.DataFrame({"x": [True] * rows})
            assert project.prove(frame, [zkp.opening([rows - 1])], name=f"t{rows}").verify().valid
            assert len([*folder.glob("grid-1024-*")]) == files


@pytest.mark.slow("circuits")
def test_points_are_computed_from_the_powers_or_reported_missing(install):
    folder = install(16, [16, 64])
    grid, setup = folder / "grid-16-0.bin", _core.Srs.installed(folder)
    assert setup.is_intact()
    assert not grid.exists()
    (folder / "powers").write_bytes(b"damage")
    assert not setup.is_intact()
    with pytest.raises(SetupError, match="missing or damaged"):
        complete_setup(folder)
    assert run(["ceremony", "use", "setup.powers", "--complete"]) == 0
    points = grid.read_bytes()
    for repair in (lambda: ceremony.install("setup.powers"), lambda: setup.prepare(16, 16)):
        grid.write_bytes(points[:-1])
        assert not setup.is_intact()
        repair()
        assert grid.read_bytes() == points
    (folder / "powers").unlink()  # as in the folder of an earlier release, or of a cluster's node
    assert setup.is_intact()


def test_padding_stops_at_the_capacity_of_the_setup(install, tmp_path):
    install(16, [64])
    create_key("hr@example.org")
    pd.DataFrame({"id": range(513)}).to_csv("staff.csv", index=False)
    assert run(["handover", "staff.csv", "--outputs-only", "--project", str(tmp_path / "project")]) == 0
    slip = zkp.check_slip(zkp.make_slips("staff.csv", by="id", only=[512]).files["512"])
    assert (slip.record.is_padded, slip.record.n_rows) == (True, 16 * 61 - 1)
