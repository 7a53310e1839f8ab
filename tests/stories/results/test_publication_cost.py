"""One publication does each costly thing once."""

import sys
from collections import Counter
from contextlib import contextmanager

import pytest

from tests.stories.methods.marks.authoring import READ, run_notebook
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.publishing import publish
from zkp_nb.util.shared_work import sharing_work

COUNTED = ("read_csv", "evaluate_shared", "audit")


@contextmanager
def counting_calls():
    calls = Counter()

    def note(frame, event, _):
        if frame.f_code.co_name in COUNTED:
            calls[frame.f_code.co_name] += 1

    before = sys.gettrace()
    sys.settrace(note)
    try:
        yield calls
    finally:
        sys.settrace(before)


@pytest.mark.slow("methods")
def test_a_publication_reads_builds_and_audits_once(tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / "keys"))
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "project"))
    sums = [f"staff.groupby('sex').pay.sum() + {number}" for number in range(8)]
    notebook = run_notebook(tmp_path, [READ, "staff.groupby('name').pay.sum()", *sums])
    with counting_calls() as calls, sharing_work():
        published = publish(prepare(notebook))
    assert len(published.method.outputs) >= 8
    # The compiler reads the file, and the handover its copy. The plain run, in another process, is the third reader.
    assert calls["read_csv"] == 2
    assert calls["evaluate_shared"] == 1
    assert calls["audit"] == 1


@pytest.mark.slow("methods")
def test_the_review_says_if_the_proofs_will_not_fit_in_memory(tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "project"))
    monkeypatch.setattr("zkp_nb.stories.methods.proving.effort.available_memory", lambda: 0)
    lines = prepare(run_notebook(tmp_path, [READ, "staff.pay.sum()"])).lines()
    assert any("GB of memory, but only 0.0 GB are free" in line for line in lines)
