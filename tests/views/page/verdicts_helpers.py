"""What test_verdicts.py shares with other tests."""

import inspect
import json
import re
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.views.page.reader import check


def audits_in(*modules):
    """The tests that audit under a method. They run here again, and `compare_audits` repeats each audit in the page."""
    return {
        name: test
        for module in modules
        for name, test in vars(module).items()
        if name.startswith("test_")
        and re.search(r"(audit|failures)\(\s*.*(method|plan)", inspect.getsource(test))
    }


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
