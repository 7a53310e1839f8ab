"""What a trail leaves to its author's word: as findings, as reservations, and in the sentences of the verdict."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.verification.auditing.findings import Finding, Unconfirmed
from zkp_nb.verification.provenance import Table
from zkp_nb.verification.reservations import AUTHORS_NUMBERS, COLUMN, Reservation
from zkp_nb.verification.trails.course import Course, plain_name
from zkp_nb.verification.trails.grading import unproven_sentence
from zkp_nb.verification.trails.holding import Holding

_MAX_NAMED: Final = 4

_EXACT_STEPS: Final = Unconfirmed("the steps", "Ask the author for a trail in which every step is exact.")
_NO_TYPED_ROWS: Final = Unconfirmed("the rows", "Ask the author for a trail without typed rows.")
_UNKNOWN_ROWS: Final = Reservation("asserted", "A step has no proof of where its rows came from.")


def step_findings(course: Course) -> Iterator[Finding]:
    """Yields a finding for typed rows, and for each thing that the flaw of a step reaches."""
    if not course.gap:
        yield Finding("lineage", True, course.origin)
    for reservation in _of_flaws(course):
        yield Finding(
            "lineage", False, reservation.sentence, unconfirmed=_EXACT_STEPS, reservation=reservation
        )
    if course.typed_rows:
        detail = _typed_rows_sentence(course)
        yield Finding("lineage", False, detail, unconfirmed=_NO_TYPED_ROWS, reservation=AUTHORS_NUMBERS)


def _of_flaws(course: Course) -> Iterator[Reservation]:
    grades = course.grade.of_frames
    if any(grade.has_unknown_rows for grade in grades.values()):
        yield _UNKNOWN_ROWS
    for name in course.grade.unproven_columns:
        yield Reservation(COLUMN + name, unproven_sentence([name]), kind="asserted")
    yield from _unproven_choices(course)


def _unproven_choices(course: Course) -> Iterator[Reservation]:
    grades = course.grade.of_frames
    if frames := [frame for frame in course.frames if grades[frame.id].rows]:
        yield Reservation(
            "chosen-rows", f"The author could pick the rows of {_names(frames)}.", kind="asserted"
        )
    if frames := [frame for frame in course.frames if grades[frame.id].order]:
        yield Reservation(
            "chosen-order", f"The author could pick the order of {_names(frames)}.", kind="asserted"
        )


def typed_reservations(course: Course) -> Iterator[Reservation]:
    """Yields one for each column with the author's numbers, and for rows or an order that a typed list chooses."""
    for name in course.typed_columns:
        yield Reservation(COLUMN + name, typed_sentence([name]), kind="authors-numbers")
    for name, sentence in _typed_choices(course).items():
        yield Reservation(name, sentence, kind="authors-numbers")


def _typed_choices(course: Course) -> dict[str, str]:
    choices = {}
    if frames := [frame for frame in course.frames if course.share.lists_rows(frame.id)]:
        choices["chosen-rows"] = f"A list that the author typed chooses the rows of {_names(frames)}."
    if frames := [frame for frame in course.frames if course.share.lists_order(frame.id)]:
        choices["chosen-order"] = f"A list that the author typed chooses the order of {_names(frames)}."
    return choices


def typed_sentence(columns: Iterable[str]) -> str:
    """Returns a sentence on the columns with the author's numbers; "" if there are none."""
    names = [*map(fence, columns)]
    return f"The author's own numbers or text are in {listed(names)}." if names else ""


def _typed_rows_sentence(course: Course) -> str:
    return f"Rows that the author typed enter {fence(course.typed_rows)}."


def what_holds(course: Course, *, is_signed: bool) -> str:
    """Returns a few sentences on what holds and what does not; "" if nothing is left to the author's word.

    Args:
        is_signed: the reader's signers vouch for the sources, so that what is proven is also confirmed.
    """
    if course.typed_rows:  # Their values are in every column.
        return _typed_rows_sentence(course)
    choices = _typed_choices(course)
    holding = Holding.of(course.grade)
    holding = holding._replace(
        columns=[*dict.fromkeys([*holding.columns, *course.typed_columns])],
        has_chosen_rows=holding.has_chosen_rows or "chosen-rows" in choices,
        has_chosen_order=holding.has_chosen_order or "chosen-order" in choices,
    )
    return holding.sentences("confirmed" if is_signed else "proven")


def doubt_sentences(course: Course) -> Iterator[str]:
    """Yields every flaw with its cause, and every column that is the author's word."""
    grade = course.grade
    causes = (flaw for flaw in grade.reaching_flaws if flaw.opens_rows or flaw.kind != "choice")
    yield from dict.fromkeys(flaw.sentence(grade.spread.names) for flaw in causes)
    if unproven := grade.unproven_columns:
        yield unproven_sentence(unproven)
    yield from (reservation.sentence for reservation in _unproven_choices(course))
    if course.typed_columns:
        yield typed_sentence(course.typed_columns)
    yield from _typed_choices(course).values()


def _names(frames: Iterable[Table]) -> str:
    return listed(first_few([fence(plain_name(frame)) for frame in frames], _MAX_NAMED))
