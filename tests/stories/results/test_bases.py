"""The bases that an agreement carries. The engine's own tests try a sender who knows the secret."""

import shutil
from contextlib import closing
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.results.bases_helpers import BLINDS, GRID, MONOMIALS, negated, with_point
from tests.stories.results.conftest import PAYROLL, members_of, party, repack
from zkp_nb import _core, srs
from zkp_nb.errors import SetupError
from zkp_nb.proving import ceremony
from zkp_nb.proving.setup_size import capacity_of


@pytest.fixture
def empty_cache(tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "cache"))


@pytest.fixture
def small_ceremony(tmp_path):
    powers = _core.Ceremony.begin(16, [64])
    powers.contribute("Employer")
    powers.write(tmp_path / "joint.powers")
    return tmp_path / "joint.powers"


def test_malformed_bases_are_refused_before_anything_is_committed(job, empty_cache, small_ceremony):
    agreement = zkp.agree(
        "total.py", by="Union", custodians=job.key, setup=small_ceremony, rows=9, check=False, out="small"
    )
    shutil.rmtree(srs.setups_folder())
    honest = members_of(agreement)["setup.bases"]
    _core.Bases.generate(16, [64], 16, "Union").write("other.bases")
    other = Path("other.bases").read_bytes()
    for content, reason in [
        (negated(honest, MONOMIALS + 700), "the monomials"),
        (negated(honest, BLINDS + 5), "the blinding points"),
        (negated(honest, GRID + 3), "the first lane"),
        (negated(honest, GRID + 64 * 9), "the later lanes"),
        (negated(honest, -1), "the later lanes"),
        (with_point(honest, GRID + 61, b"\x40" + bytes(31)), "would not hide"),
        (with_point(honest, GRID, b"\x80" + (4).to_bytes(31)), "damaged"),  # No point of the curve has x = 4.
        (honest[: 32 * MONOMIALS] + other[32 * MONOMIALS :], "the monomials"),
        (honest.replace(b"Union", b"Onion"), "contribution 2"),
        (honest[:16] + (8).to_bytes(4) + honest[20:], "damaged"),
        (honest[:-32], "damaged"),
        (honest + b"\0", "damaged"),
        (b"", "damaged"),
    ]:
        with pytest.raises(SetupError, match=reason):
            zkp.make_handover(PAYROLL, repack(agreement, {"setup.bases": content}), project="new", out="new")
        assert not srs.setups_folder().exists()
    with pytest.raises(SetupError, match="not the one that the method names"):
        zkp.make_handover(PAYROLL, repack(agreement, {"setup.bases": other}), project="new", out="new")
    assert not [*Path().glob("new*")]


def test_an_agreement_with_a_whole_ceremony_takes_further_contributions(job, empty_cache, small_ceremony):
    with party("union"):
        proposal = zkp.agree(
            "total.py", by="Union", custodians=job.key, setup=small_ceremony, check=False, out="joint"
        )
    assert "setup.powers" in members_of(proposal)
    with party("council"):
        approved = zkp.agree(
            "total.py", by="Council", custodians=job.key, setup=proposal, rows=9, check=False, out="final"
        )
    assert "setup.bases" in members_of(approved)
    assert approved.method.setup.contributors == ("Employer", "Union", "Council")


@pytest.mark.parametrize("kind", ["powers", "bases"])
def test_a_file_is_checked_again_only_if_it_or_its_points_change(
    empty_cache, small_ceremony, kind, monkeypatch
):
    file = small_ceremony
    if kind == "bases":
        _core.Bases.generate(16, [64], 16, "Union").write(file)
    srs_id = ceremony.install(file)
    with monkeypatch.context() as patch:
        patch.delattr(_core, "Bases")
        patch.delattr(_core, "Ceremony")
        assert ceremony.install(file) == srs_id
    grid = srs.setups_folder() / srs_id / "grid-64-0.bin"
    points = grid.read_bytes()
    grid.write_bytes(points[:-1])
    ceremony.install(file)
    assert grid.read_bytes() == points
    file.write_bytes(negated(file.read_bytes(), -1))
    with pytest.raises(SetupError):
        ceremony.install(file)


@pytest.mark.slow("methods")
def test_a_partial_setup_proves_a_join_with_a_small_table_of_more_lanes(empty_cache, tmp_path):
    ceremony.write_new_bases(tmp_path / "bases", "Union", 100_000)
    assert (tmp_path / "bases").stat().st_size < 20_000_000
    srs_id = ceremony.use(tmp_path / "bases")
    assert capacity_of(srs.known_key(srs_id)) == 512 * 1021 - 1
    with srs.using(srs_id, lanes=64):
        assert capacity_of(srs.known_key(srs_id)) == 64 * 1021 - 1
    staff = pd.DataFrame({"team": [*range(31_000)] * 2})
    teams = pd.DataFrame({"team": range(31_000), "floor": [1, 2] * 15_500})  # 509 lanes of depth 64
    with closing(zkp.Project(tmp_path / "project")) as project:
        joined = staff.merge(teams, how="left")
        assert project.prove(
            joined, [zkp.left_join(teams, on="team")], parents=[staff], name="joined"
        ).verify()
        with pytest.raises(SetupError, match="522,751 rows at most"):
            project.commit(pd.DataFrame({"x": [True] * 530_000}), "long")


@pytest.mark.slow("methods")
def test_a_narrow_setup_proves_its_method_and_refuses_a_medium_table_early(job, empty_cache):
    options = {"by": "Union", "custodians": job.key, "check": False}
    narrow = zkp.agree("total.py", rows=100_000, out="narrow", **options)
    assert Path(narrow).stat().st_size < 12_000_000
    payroll = pd.DataFrame({"sex": [*"FM"] * 20_000, "pay": range(40_000)})
    handover = zkp.make_handover(
        payroll, narrow, project="narrow project", out="narrow", on_findings="publish"
    )
    assert zkp.check_result(zkp.prove_result(handover, out="narrow"), narrow).status == "confirmed"

    stacking = Path("total.py").read_text().replace("payroll.groupby", "pd.concat([payroll] * 2).groupby")
    Path("stacked.py").write_text(stacking)
    stacked = zkp.agree("stacked.py", setup=narrow, **options)
    with pytest.raises(SetupError, match=r"(?s)31,232 and 15,616 rows together.*--rows 522751"):
        zkp.make_handover(payroll[:15_616], stacked, project="stacked project", out="stacked")
    assert not Path("stacked.handover").exists()
