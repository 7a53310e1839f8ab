"""On every route, each plan that is proven comes from `build_circuits`."""

import sys
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import patch

import pytest

import zkp_nb as zkp
from tests.signing.conftest import without_page
from tests.stories.methods.conftest import analyst, notebook  # noqa: F401
from tests.stories.methods.marks.authoring import READ, run_notebook
from tests.stories.questions.conftest import asked, reviewed
from tests.stories.results.conftest import PAYROLL, party
from zkp_nb.proving.disclosure.gate import Gate
from zkp_nb.signing.signed_tables import adopt_file
from zkp_nb.stories.custody.handover import sign_source
from zkp_nb.stories.custody.preview import make_preview
from zkp_nb.stories.in_notebook.script_runs import run
from zkp_nb.stories.methods.proving import circuits
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.publishing import publish
from zkp_nb.stories.publication.reviewed import publish_reviewed
from zkp_nb.stories.questions.answering import publish_answer
from zkp_nb.stories.questions.articles import Article

WATCHED = {function.__code__ for function in (adopt_file, make_preview, sign_source, publish_reviewed)}


@contextmanager
def tracing():
    """Yields the plans for which circuits are built, those that are proven, and the watched functions that run."""
    trace = SimpleNamespace(built=[], proven=[], calls=set())
    method_circuit = circuits.MethodCircuit
    state_plan = Gate.state_plan

    def note_circuit(kind, plans, evaluation):
        assert sys._getframe(1).f_code.co_qualname.startswith("build_circuits")
        trace.built += plans.values()
        return method_circuit(kind, plans, evaluation)

    def note_statement(gate, planned, *others):
        trace.proven.append(planned)
        return state_plan(gate, planned, *others)

    def note_call(frame, *_):
        if frame.f_code in WATCHED:
            trace.calls.add(frame.f_code.co_name)

    before = sys.gettrace()
    with (
        patch.object(circuits, "MethodCircuit", note_circuit),
        patch.object(Gate, "state_plan", note_statement),
    ):
        sys.settrace(note_call)
        try:
            yield trace
        finally:
            sys.settrace(before)


def assert_proves_what_it_built(trace):
    assert trace.proven
    assert all(any(planned is built for built in trace.built) for planned in trace.proven)


def assert_rehearsed(rehearsal, proof):
    assert_proves_what_it_built(proof)
    assert [planned.plan for planned in rehearsal.built] == [planned.plan for planned in proof.proven]


@pytest.mark.parametrize("least_to_share", [2, circuits.MIN_OUTPUTS])
@pytest.mark.slow("methods")
def test_a_notebook_and_a_question(least_to_share, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(circuits, "MIN_OUTPUTS", least_to_share)
    path = run_notebook(tmp_path, [READ, "staff.groupby('sex').pay.sum()", "staff.pay.mean()"])
    with party("author"), without_page():
        with tracing() as marks:
            publication = prepare(path)
        with tracing() as article:
            published = publish(publication)
        question = asked(Article.read(published.result), "total.sql", "SELECT sum(pay) total FROM staff")
        with tracing() as review:
            answer = reviewed(question.path)
        with tracing() as answering:
            publish_answer(answer)
    assert_rehearsed(marks, article)
    assert_rehearsed(review, answering)
    assert article.calls == answering.calls == {"publish_reviewed"}


@pytest.mark.slow("methods")
def test_a_handover(job):
    with tracing() as rehearsal:
        zkp.make_method("total.py", check=False)
    with party("analyst"), tracing() as proof:
        zkp.prove_result(job.handover, out="again")
    assert_rehearsed(rehearsal, proof)
    assert proof.calls == {"adopt_file"}


@pytest.mark.slow("methods")
def test_a_run(job):
    method = zkp.make_method("total.py", check=False)
    PAYROLL[["sex", "pay"]].to_csv("payroll.csv", index=False)
    with tracing() as trace:
        assert run("total.py", method=method.save("total.method"), out=Path("out"), quiet=True).code == 0
    assert_proves_what_it_built(trace)


@pytest.mark.slow("methods")
def test_a_published_frame(analyst):  # noqa: F811
    code = "out = staff.groupby('sex', as_index=False).pay.sum()"
    method = analyst.method(code)
    with tracing() as trace:
        analyst.publish(code, method)
    assert_proves_what_it_built(trace)
