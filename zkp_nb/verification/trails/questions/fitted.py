"""Did the test rows enter the scaler, or the mean that fills a column?"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from zkp_nb.circuits.wording import listed
from zkp_nb.verification.auditing.fitting import Contact, HeldRows, statistics_of, statistics_text
from zkp_nb.verification.flow.influence import Reading
from zkp_nb.verification.flow.row_sets import contains
from zkp_nb.verification.flow.symbols import Kind
from zkp_nb.verification.trails.questions.answers import Answer, Line, Mark
from zkp_nb.verification.trails.questions.delivered import Delivered, File, Part, files_text, names_text


def answer_fitting(delivered: Delivered) -> Answer:
    """Returns over which rows the statistics in each part were taken."""
    parts = delivered.parts
    training = _training_part(parts)
    held = {part: HeldRows([file.relation for file in part.files]) for part in parts}
    # A statistic that the training part uses is named only for that part.
    of_training = _statistics_of(training)
    uses = [(reading, training) for reading in of_training]
    for part in parts:
        uses += ((reading, part) for reading in _statistics_of(part) if reading not in of_training)
    groups: dict[tuple[Part, tuple[Contact, ...], bool], list[Reading]] = {}
    for reading, user in uses:
        contacts = tuple(held[part].contact(reading) for part in parts)
        is_own = any(contains(part.rows, reading.rows) for part in (training, user))
        if is_own or any(contact != "avoids" for contact in contacts):
            groups.setdefault((user, contacts, is_own), []).append(reading)
    lines, details = [], []
    for (user, contacts, is_own), readings in groups.items():
        by_part = dict(zip(parts, contacts, strict=True))
        lines.append(_line_on(statistics_text(readings), user, training, by_part, is_own=is_own))
        details.append(
            {
                "statistics": statistics_text(readings),
                "used_by": [file.name for file in user.files],
                "rows_of": {file.name: by_part[part] for part in parts for file in part.files},
            }
        )
    lines += unfollowed_lines(delivered, delivered.files, "were fitted on")
    if not lines:
        lines.append(Line(Mark.FINE, "Nothing was fitted: no value depends on other rows of these files."))
    return Answer(tuple(lines), {"statistics": details})


def _statistics_of(part: Part) -> dict[Reading, None]:
    return dict.fromkeys(reading for file in part.files for reading in statistics_of(file.relation))


def _training_part(parts: Sequence[Part]) -> Part:
    """The part on which its reader will train: one that is called so, or else the largest."""
    return max(parts, key=lambda part: (any("train" in file.role for file in part.files), part.count))


def _line_on(
    statistics: str, user: Part, training: Part, contacts: dict[Part, Contact], *, is_own: bool
) -> Line:
    """A part may use statistics of the training rows, and of its own."""
    subject = f"For {user.name}, the steps take {statistics}"
    others = [part for part in contacts if part is not user and contacts[part] != "avoids"]
    if contacts[user] == "avoids":
        others = [part for part in others if part is not training]
    if read := [part.name for part in others if contacts[part] == "reads"]:
        too = " too" if contacts[user] == "reads" else ""
        return Line(Mark.WARNING, f"{subject} over the rows of {listed(read)}{too}.")
    if others:
        names = listed(part.name for part in others)
        return Line(Mark.UNKNOWN, f"{subject}. It is not known whether rows of {names} enter that.")
    if is_own:
        owner = training if contacts[user] == "avoids" else user
        return Line(
            Mark.FINE,
            f"{subject} over {'its own rows' if owner is user else f'the rows of {owner.name}'} alone.",
        )
    if len(contacts) == 1:
        return Line(Mark.UNKNOWN, f"{subject} over rows that may be outside this delivery too.")
    return Line(Mark.FINE, f"{subject} without the rows of any other part.")


def unfollowed_lines(delivered: Delivered, files: Sequence[File], verb: str) -> Iterator[Line]:
    """Yields what the steps do not show the origin of. `verb` completes "It is not known what ..."."""
    if unproven := [file for file in files if not file.is_proven]:
        cause = "a step has no proof"
    else:
        unproven = [file for file in files if any(symbol.kind == Kind.STEP for symbol in file.symbols)]
        cause = "a step makes new rows"
    if unproven:
        yield Line(
            Mark.UNKNOWN, f"It is not known what the values of {files_text(unproven)} {verb}: {cause}."
        )
    if tables := dict.fromkeys(table for file in files for table in delivered.supplied_tables(file)):
        names = listed(map(delivered.table_name, tables))
        yield Line(
            Mark.UNKNOWN, f"It is not known what the values of {names}, which the author supplied, {verb}."
        )
    if typed := [name for file in files for name in file.typed]:
        yield Line(
            Mark.UNKNOWN, f"It is not known what the author's own values in {names_text(typed)} {verb}."
        )
