"""Asks all questions about a delivery."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from typing import Final

from zkp_nb.verification.auditing.policy import Question
from zkp_nb.verification.provenance import Trace
from zkp_nb.verification.trails.course import Course
from zkp_nb.verification.trails.questions.answers import Answer, Answers, Line, Mark
from zkp_nb.verification.trails.questions.columns import answer_columns
from zkp_nb.verification.trails.questions.delivered import Delivered, File, with_labels
from zkp_nb.verification.trails.questions.fitted import answer_fitting
from zkp_nb.verification.trails.questions.label import answer_label
from zkp_nb.verification.trails.questions.overlap import answer_overlap
from zkp_nb.verification.trails.questions.pairing import answer_pairing

_QUESTIONS: Final[Mapping[Question, Callable[[Delivered], Answer]]] = {
    "paired": answer_pairing,
    "parts": answer_overlap,
    "fitted": answer_fitting,
    "label": answer_label,
    "columns": answer_columns,
}
_TOO_DEEP: Final = Answer((Line(Mark.UNKNOWN, "The steps are nested too deeply to answer every question."),))


def answer_questions(
    trace: Trace,
    course: Course,
    datasets: Mapping[str, str],
    *,
    signed: Collection[str] = (),
    out_of_order: Collection[str] = (),
    named_label: str | None = None,
) -> Answers:
    """Returns what the verified steps show about some files.

    Args:
        datasets: the id of each file's frame, by the file's name.
        signed: the ids of the sources for which a signer of the reader's vouches.
        out_of_order: the names of the files that do not load in the order of their frames.
        named_label: the name of the column that the author calls the label.
    """
    files = [
        File(
            name,
            dataset,
            trace.records[dataset].n_rows,
            course.relations.of(dataset),
            typed=course.columns[dataset].typed,
            with_constants=course.columns[dataset].with_constants,
            unbounded=_unbounded_columns(course, dataset),
            loads_in_order=name not in out_of_order,
        )
        for name, dataset in datasets.items()
    ]
    rounds_rows = any(flaw.kind == "rounding" and flaw.opens_rows for flaw in course.grade.flaws.values())
    delivered = Delivered(
        with_labels(files, named_label),
        course.relations,
        trace,
        course.facts,
        signed,
        has_picked_rows=course.picks_rows or rounds_rows,
        named_label=named_label,
    )
    answers = {}
    for question, answer in _QUESTIONS.items():
        try:
            answers[question] = answer(delivered)
        except RecursionError:
            answers[question] = _TOO_DEEP
    labels = dict.fromkeys(file.label_name for file in delivered.files if file.label_name is not None)
    return Answers(answers, tuple(labels))


def _unbounded_columns(course: Course, dataset: str) -> list[str]:
    """Unlike any other flaw, that of rounding has no symbol of its own."""
    flaws_by_column = course.grade.of_frames[dataset].columns
    return [
        name
        for name, flaws in flaws_by_column.items()
        if any(flaw.kind in ("rounding", "unbounded") for flaw in flaws)
    ]
