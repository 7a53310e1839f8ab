"""Did the test rows enter the scaler, or the mean that fills a column?"""

from __future__ import annotations

from collections.abc import Iterator

from zkp_nb.circuits.wording import listed
from zkp_nb.verification.auditing.fitting import Contact, HeldRows, statistics_of, statistics_text
from zkp_nb.verification.flow.influence import Reading
from zkp_nb.verification.flow.row_sets import contains
from zkp_nb.verification.flow.symbols import Kind, Symbol, reached_by, walk
from zkp_nb.verification.flow.timelines import window_reach
from zkp_nb.verification.trails.questions.answers import Answer, Line, Mark
from zkp_nb.verification.trails.questions.coverage import (
    columns_with_constants,
    covering_line,
    has_new_rows,
    uncovered_columns,
)
from zkp_nb.verification.trails.questions.delivered import Delivered, Part, files_text
from zkp_nb.verification.trails.questions.look_ahead import TimeSplit, comes_first_text, time_split
from zkp_nb.verification.trails.questions.overlap import split_rows


def answer_fitting(delivered: Delivered) -> Answer:
    """Returns over which rows the statistics in each part were taken."""
    parts, training = delivered.parts, delivered.training
    held = {part: HeldRows([file.relation for file in part.files]) for part in parts}
    # A statistic that the training part uses is named only for that part.
    of_training = _statistics_of(training)
    uses = [(reading, training) for reading in of_training]
    for part in parts:
        uses += ((reading, part) for reading in _statistics_of(part) if reading not in of_training)
    groups: dict[tuple[Part, tuple[Contact, ...], bool, TimeSplit | None], list[Reading]] = {}
    for reading, user in uses:
        contacts = tuple(held[part].contact(reading) for part in parts)
        is_own = any(contains(part.rows, reading.rows) for part in (training, user))
        if is_own or any(contact != "avoids" for contact in contacts):
            looks_back = not is_own and window_reach(reading.symbol).last <= 0
            in_time = time_split(delivered, [reading.symbol]) if looks_back else None
            groups.setdefault((user, contacts, is_own, in_time), []).append(reading)
    lines, details = [], []
    for (user, contacts, is_own, in_time), readings in groups.items():
        statistics, by_part = statistics_text(readings), dict(zip(parts, contacts, strict=True))
        if in_time:
            lines.append(_line_on_earlier_rows(delivered, statistics, in_time))
        else:
            lines.append(_line_on(statistics, user, training, by_part, is_own=is_own))
        details.append(
            {
                "statistics": statistics,
                "used_by": [file.name for file in user.files],
                "rows_of": {file.name: by_part[part] for part in parts for file in part.files},
                "earlier_rows_in": in_time.order_text if in_time else None,
            }
        )
    lines += _lines_on_rows(delivered)
    uncovered = [
        *dict.fromkeys(name for file in delivered.files for name in uncovered_columns(delivered, file))
    ]
    columns = {file: file.relation.columns.keys() for file in delivered.files}
    with_constants = columns_with_constants(columns, uncovered)
    if not lines:
        sentence = "nothing was fitted: no value depends on other rows of these files."
        lines.append(covering_line(sentence, uncovered, with_constants))
    elif (uncovered or with_constants) and all(line.mark == Mark.FINE for line in lines):
        lines.append(covering_line("the steps take no other statistic.", uncovered, with_constants))
    return Answer(tuple(lines), {"statistics": details, "with_constants": with_constants}, tuple(uncovered))


def _statistics_of(part: Part) -> dict[Reading, None]:
    return dict.fromkeys(reading for file in part.files for reading in statistics_of(file.relation))


def _line_on_earlier_rows(delivered: Delivered, statistics: str, in_time: TimeSplit) -> Line:
    taken = f"The steps take {statistics} from no later row in {in_time.order_text}"
    if in_time.is_strict:
        return Line(Mark.FINE, taken + comes_first_text(delivered))
    return Line(Mark.UNKNOWN, f"{taken}, but no proof shows that key to be unique.")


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


def _lines_on_rows(delivered: Delivered) -> Iterator[Line]:
    """Yields a line on each kind of step that may have fitted something to choose or to make rows."""
    files = delivered.files
    if made := has_new_rows(files):
        unknown = f"It is not known what the values of {files_text(made)} were fitted on"
        yield Line(Mark.UNKNOWN, f"{unknown}: a step makes new rows.")
    # A split into the delivered parts fits nothing. A cut that drops rows may leave out what a model calls outliers.
    split = split_rows(delivered)
    before_split = delivered.row_symbols if split is None else {*walk([split.symbol])}

    def is_chosen(symbol: Symbol) -> bool:
        if symbol.kind in (Kind.UNPROVEN, Kind.PICKED) or delivered.is_supplied(symbol):
            return True
        return symbol in before_split and delivered.relations.is_free(symbol)

    chosen = reached_by((file.relation.rows.symbol for file in files), is_chosen)
    if picked := [file for file in files if file.relation.rows.symbol in chosen]:
        unknown = f"It is not known what the choice of the rows of {files_text(picked)} was fitted on"
        yield Line(Mark.UNKNOWN, f"{unknown}: no proof derives it from the sources.")
