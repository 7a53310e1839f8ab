"""Every method comes from `make`, and a publication needs one temporary project."""

import sys
from contextlib import contextmanager

import pytest

import zkp_nb as zkp
from tests.signing.conftest import without_page
from tests.stories.methods.marks.authoring import READ, run_notebook
from tests.stories.results.conftest import party
from zkp_nb.circuits.plans.shared.outputs import SharedLowering
from zkp_nb.proving.project import Project
from zkp_nb.stories.methods.making.pipeline import make
from zkp_nb.stories.methods.marks.marking import mark_notebook
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.publishing import publish
from zkp_nb.util.shared_work import sharing_work


@contextmanager
def tracing():
    """Yields each purpose that `make` gets, the checks that it calls, and each project that is opened."""
    events = []

    def note(frame, event, _):
        if frame.f_code is make.__code__:
            events.append(frame.f_locals["purpose"].name)
        elif frame.f_back and frame.f_back.f_code is make.__code__ and "draft" in frame.f_locals:
            events.append(frame.f_code.co_name)
        elif frame.f_code is Project.__init__.__code__:
            events.append("project")

    before = sys.gettrace()
    sys.settrace(note)
    try:
        yield events
    finally:
        sys.settrace(before)


@pytest.mark.slow("methods")
def test_marks_a_publication_and_an_agreement_pass_through_one_function(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    notebook = run_notebook(tmp_path, [READ, "staff.groupby('sex').pay.sum()"])
    with party("author"):
        with tracing() as marks:
            mark_notebook(notebook)
        with tracing() as publication, sharing_work():
            published = publish(prepare(notebook))
        with tracing() as agreement:
            zkp.agree(notebook.name, by="Union", custodians=published.method._author_key, check=False)
    checks = [
        "check_figures",
        "check_against_notebook",
        "check_aggregates",
        "check_privacy",
        "check_fixed_text",
        "add_row_counts",
        "check_provable",
    ]
    assert marks == ["marks", *checks]
    on_article = [
        "check_unchanged_files",
        "check_data_files",
        "check_earlier_figures",
        "check_earlier_editions",
        "check_names",
        "check_kept_outputs",
    ]
    assert publication == ["publication", *checks, "article", *on_article, "project"]
    assert agreement == ["agreement", "check_rehearsal", "drop_failed_files"]


@pytest.mark.slow("methods")
def test_a_publication_lowers_its_circuit_once_with_the_witness_and_once_without(tmp_path, monkeypatch):
    """The second is the verifier's circuit, from the statement alone. The proof and the audit share it."""
    monkeypatch.chdir(tmp_path)
    notebook = run_notebook(
        tmp_path, [READ, *(f"staff.groupby('sex').pay.sum() + {number}" for number in range(8))]
    )
    builders = []
    run_all = SharedLowering.run_all

    def counted(lowering, *arguments):
        builders.append(sys._getframe(1).f_globals["__name__"])
        return run_all(lowering, *arguments)

    monkeypatch.setattr(SharedLowering, "run_all", counted)
    with party("author"), without_page(), sharing_work():
        publish(prepare(notebook))
    assert builders == ["zkp_nb.proving.statements.plans.shared", "zkp_nb.circuits.plans.shared.statement"]
