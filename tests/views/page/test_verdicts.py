"""The page gives the verdict of `zkp audit`. The cases are those of tests/stories/methods, so new ones are included."""

import json
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.stories.methods import (
    test_audit,
    test_conditions,
    test_output_files,
    test_publishing,
    test_soundness,
)
from tests.stories.methods.conftest import analyst, notebook, prove_plan  # noqa: F401
from tests.stories.methods.dishonest_helpers import REASONS, honest_run, parties  # noqa: F401
from tests.stories.methods.output_files_helpers import make  # noqa: F401
from tests.stories.methods.publishing_helpers import owner, sent  # noqa: F401
from tests.stories.results.conftest import finished_job, job, repack  # noqa: F401
from tests.strangers import stranger
from tests.views.page.reader import check
from tests.views.page.verdicts_helpers import (
    audits_in,
    compare_audits,  # noqa: F401
    failed_rules,
)
from zkp_nb.cli import run

# ruff: noqa: F811


globals().update(audits_in(test_audit, test_conditions, test_output_files, test_publishing, test_soundness))


@pytest.fixture
def shared_verdict(page, capsys):
    """The verdict of both, which must fail the same checks. `method` is a path or an id."""

    def compare(result, method=None, policy=None):
        options = [f"--{name}={value}" for name, value in (("method", method), ("policy", policy)) if value]
        capsys.readouterr()
        run(["audit", str(result), "--json", *options])
        expected = json.loads(capsys.readouterr().out)
        own = [file.resolve() for file in (method, policy) if isinstance(file, Path)]
        fields = {"method_id": method} if isinstance(method, str) else {}
        assert check(page, result.resolve(), own=own, **fields) == [expected["status"]], page.inner_text(
            "#verdict"
        )
        assert failed_rules(page) == sorted(
            it["rule"] for it in expected["findings"] if not (it["ok"] or it["unconfirmed"])
        )
        return expected["status"]

    return compare


def test_the_honest_folder(parties, shared_verdict):
    reader, owner = parties
    assert (
        shared_verdict(owner.home / "out", reader.home / "job.method", reader.home / "policy.toml")
        == "confirmed"
    )
    with stranger():  # The page has no setup of its own.
        assert shared_verdict(owner.home / "out", reader.home / "job.method") == "unconfirmed"


@pytest.mark.parametrize("cheat", REASONS)
def test_a_dishonest_folder(parties, shared_verdict, cheat):
    """The setup is not confirmed either, and that must not soften the verdict."""
    reader, owner = parties
    cheat(owner)
    assert shared_verdict(owner.home / "out", reader.home / "job.method") == "failed"


@pytest.mark.standard
def test_a_result_and_its_report(page, job, shared_verdict):
    result, report = job.result.path, zkp.report(job.result).path
    assert shared_verdict(result, job.agreement.path) == "unconfirmed"
    assert shared_verdict(result, "-".join(["aaaaaa"] * 5)) == "failed"
    for file in (result, report):
        assert shared_verdict(file, job.agreement.id) == "confirmed"
        assert "2026 · Data handed over on" in page.inner_text("#verdict")
    assert check(page, result.resolve(), job.agreement.path.resolve()) == ["unconfirmed"]
    assert "not confirmed the method" in page.inner_text("#verdict")
    assert check(page, result.resolve(), Path("payroll.csv").resolve(), method_id=job.agreement.id) == [None]
    report.write_bytes(report.read_bytes().replace(b">4100<", b">4900<"))
    repack(result, {"files/total.csv": b"sex,pay\nF,4900\nM,4900\n"})
    for file in (result, report):
        assert shared_verdict(file, job.agreement.id) == "failed"


def test_a_slip_shows_its_row(page, job):
    slip = zkp.make_slips(job.handover.files[0], by="name", only=["Bo"]).files["Bo"].resolve()
    result, other = job.result.path.resolve(), Path(__file__).parents[2] / "stories/custody/version-1.slip"
    assert check(page, slip) == ["unconfirmed"]
    assert "2900" in page.inner_text(".zkp-row")
    assert check(page, slip, other, result, method_id=job.agreement.id) == [
        "confirmed",
        "failed",
        "confirmed",
    ]
    assert check(page, other, own=[job.agreement.path.resolve()]) == ["failed"]
    slip.write_bytes(slip.read_bytes().replace(b'"Bo"', b'"Cy"'))
    assert check(page, slip) == ["failed"]
    assert page.locator(".zkp-row").count() == 0
