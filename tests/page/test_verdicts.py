"""The page gives the verdict of `zkp audit`. The cases are those of tests/methods, so new ones are included."""

import inspect
import json
import re
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.methods import test_audit, test_conditions, test_output_files, test_publishing, test_soundness
from tests.methods.conftest import analyst, notebook, prove_plan  # noqa: F401
from tests.methods.test_dishonest import REASONS, honest_run, parties  # noqa: F401
from tests.methods.test_output_files import make  # noqa: F401
from tests.methods.test_publishing import owner, sent  # noqa: F401
from tests.page.reader import check
from tests.parties.conftest import finished_job, job, repack  # noqa: F401
from tests.strangers import stranger
from zkp_nb.cli import run

# ruff: noqa: F811


def audits_in(*modules):
    """The tests that audit under a method. They run here again, and `compare_audits` repeats each audit in the page."""
    return {
        name: test
        for module in modules
        for name, test in vars(module).items()
        if name.startswith("test_")
        and re.search(r"(audit|failures)\(\s*.*(method|plan)", inspect.getsource(test))
    }


globals().update(audits_in(test_audit, test_conditions, test_output_files, test_publishing, test_soundness))


def toml_of(value):
    if isinstance(value, dict):
        return "{" + ", ".join(f'"{key}" = {toml_of(item)}' for key, item in value.items()) + "}"
    return f"[{', '.join(map(toml_of, value))}]" if isinstance(value, list) else json.dumps(value)


@pytest.fixture(autouse=True)
def compare_audits(page, monkeypatch, tmp_path_factory):
    def audit_twice(receipts, policy=None, *, method=None):
        expected, folder = audit(receipts, policy, method=method), tmp_path_factory.mktemp("given")
        if method is None:
            return expected
        own = [expected.method.save(folder / "own.method")]
        if policy:
            own.append(folder / "policy.toml")
            own[-1].write_text("\n".join(f"{key} = {toml_of(value)}" for key, value in policy.items()))
        files = [
            Path(item).resolve() if isinstance(item, (str, Path)) else item.save(folder / f"{number}.zkp")
            for number, item in enumerate(receipts if isinstance(receipts, list) else [receipts])
        ]
        assert check(page, *files, own=own) == [expected.status], page.inner_text("#verdict")
        assert failed_rules(page) == sorted(it.rule for it in expected.failures if it.status == "failed")
        return expected

    audit = zkp.audit
    monkeypatch.setattr(zkp, "audit", audit_twice)


def failed_rules(page):
    return sorted(page.locator(".zkp-findings tr:has(.zkp-mark-false) td:nth-child(2)").all_text_contents())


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
    result, other = job.result.path.resolve(), Path(__file__).parents[1] / "custody/version-1.slip"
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
