"""Does row 7 of `y_train` belong to row 7 of `X_train`?"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import combinations
from math import isfinite
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, listed
from zkp_nb.verification.flow.joins import Route, routes_of
from zkp_nb.verification.flow.lookups import is_code, lookups_in, sources_behind
from zkp_nb.verification.flow.relations import Relations
from zkp_nb.verification.flow.row_sets import are_disjoint, is_keyed, made_of, own_sources, sources_of
from zkp_nb.verification.flow.symbols import NOTHING, Kind, Symbol, formula_text, value_parts, walk
from zkp_nb.verification.flow.timelines import Timeline, bare_key, order_of, window_reach
from zkp_nb.verification.trails.questions.answers import Answer, Line, Mark
from zkp_nb.verification.trails.questions.delivered import Delivered, File, files_text
from zkp_nb.verification.trails.questions.look_ahead import order_text

_PLACES: Final = (Kind.NUMBER, Kind.POSITION, Kind.CHOSEN)


def answer_pairing(delivered: Delivered) -> Answer:
    """Returns which files hold the same rows in the same order, and which may seem to and are not shown to."""
    relations = delivered.relations
    sequences: dict[object, list[File]] = {}
    for file in delivered.files:
        is_followed = file.loads_in_order and _is_proven(file) and not moved_columns(file, relations)
        sequence = (file.relation.rows, file.relation.order) if is_followed else file
        sequences.setdefault(sequence, []).append(file)
    sequence_of = {file: files for files in sequences.values() for file in files}
    paired, whole, doubts = [], [], []
    for files in sequences.values():
        has_own_label = files[0].label is not None and bool(files[0].features)
        if not (files[1:] or has_own_label):
            continue
        if (
            doubt := _doubt_on_joins(delivered, files)
            if files[1:]
            else _doubt_on_own_label(delivered, files[0])
        ):
            doubts.append(doubt)
        elif files[1:]:
            paired.append(files)
        else:
            whole.append(files[0])
    lines = [*_paired_lines(paired)]
    if whole:
        lines.append(
            Line(Mark.FINE, f"In {files_text(whole)}, each label belongs to the other values of its row.")
        )
    lines += _remarks(delivered, [*(file for files in paired for file in files), *whole])
    lines += doubts
    doubted: set[File] = set()
    for one, other in combinations(delivered.files, 2):
        if (
            sequence_of[one] is not sequence_of[other]
            and not {one, other} <= doubted
            and _seem_paired(one, other)
        ):
            lines.append(_unpaired_line(one, other, relations))
            doubted |= {one, other}
    has_features = any(file.features for file in delivered.files)
    alone = [
        file
        for file in delivered.files
        if file.is_label_file and len(sequence_of[file]) == 1 and file not in doubted
    ]
    if alone and has_features:
        lines.append(Line(Mark.UNKNOWN, f"No other file is shown to hold the rows of {files_text(alone)}."))
    return Answer(tuple(lines), {"files": [[file.name for file in files] for files in paired]})


def _is_proven(file: File) -> bool:
    """Whether the pairing is independent of all that is unproven. An unproven key could give a row any partner."""
    if not file.has_proven_rows or file.label_name in file.unproven:
        return False
    made = made_of(file.relation.rows)
    links = [link for rows in made for link in rows.links]
    links += (lookup.args[1] for lookup in lookups_in(file.relation.columns.values()) if not is_code(lookup))
    keys = [link.args[0] for link in links]
    keys += (key for rows in made if rows.unit.kind == Kind.GROUPS for key in rows.unit.args)
    return all(part.kind != Kind.UNPROVEN for part in walk(keys, value_parts))


def _doubt_on_own_label(delivered: Delivered, file: File) -> Line | None:
    subject = f"the labels of {files_text([file])} belong to their rows"
    if not _is_proven(file):
        return Line(Mark.UNKNOWN, f"It is not known whether {subject}: a step has no proof.")
    if moved_columns(file, delivered.relations):
        return Line(Mark.WARNING, f"It is not shown that {subject}: the steps move values to other rows.")
    return _doubt_on_joins(delivered, [file])


def _doubt_on_joins(delivered: Delivered, files: Sequence[File]) -> Line | None:
    """Returns a line if one row of some files may have values of two rows of a source."""
    relations = delivered.relations
    unknown = f"It is not known whether each row of {files_text(files)} has the values of one row of"
    routes = routes_of((value for file in files for value in file.relation.columns.values()), relations)
    of_labels = routes_of((file.label for file in files if file.label), relations)
    if routes is None or of_labels is None:
        return Line(Mark.UNKNOWN, f"{unknown} each source: the steps have too many joins.")
    for one, other in combinations(sorted((route for route in routes if route.links), key=_route_order), 2):
        if one.source != other.source or one.links == other.links or not one.shares_rows_with(other):
            continue
        # Totals by several keys are ordinary features. Only a label needs to agree with them.
        if one.is_grouped or other.is_grouped:
            is_by_keys = all(map(is_keyed, (*one.links, *other.links)))
            if one.keys == other.keys or not is_by_keys or of_labels.isdisjoint((one, other)):
                continue
        source = delivered.table_name(one.source.table)
        ways = " and ".join(dict.fromkeys(map(_route_text, (one, other))))
        return Line(Mark.UNKNOWN, f"{unknown} {source}: the steps join it twice, {ways}.")
    return None


def _route_order(route: Route) -> tuple[str, tuple[str, ...]]:
    return route.source.table, route.keys


def _route_text(route: Route) -> str:
    return ", then ".join("by position" if keys == "rowid" else f"on {fence(keys)}" for keys in route.keys)


def _remarks(delivered: Delivered, files: Sequence[File]) -> Iterator[Line]:
    """Yields what a reader must know of paired files: each join, and each label that is taken from another row."""
    joins: dict[str, None] = {}
    for file in files:
        routes = routes_of(file.relation.columns.values(), delivered.relations) or ()
        own = own_sources(file.relation.rows)
        for route in sorted(routes, key=_route_order):
            if route.links and route.source not in own and not delivered.is_supplied(route.source):
                joins[f"{delivered.table_name(route.source.table)} {_route_text(route)}"] = None
    if joins:
        yield Line(Mark.REMARK, f"The steps join {listed(joins)}.")
    for file in files:
        windows = [part for part in walk([file.label] if file.label else [], value_parts) if _is_shift(part)]
        if file.label and windows:
            timeline = Timeline.of(windows)
            order = f" in {order_text(delivered, timeline)}" if timeline else ""
            formula = fence(formula_text(file.label) or "…")
            yield Line(Mark.REMARK, f"The label is {formula}, which is taken from other rows{order}.")


def _paired_lines(paired: Sequence[Sequence[File]]) -> Iterator[Line]:
    if paired:
        first, *others = paired
        clauses = [f"{files_text(first)} hold the same {count_of(first[0].count, 'row')} in the same order"]
        clauses += [f"and so do {files_text(files)} ({count_of(files[0].count, 'row')})" for files in others]
        yield Line(Mark.FINE, f"{', '.join(clauses)}.")


def _seem_paired(one: File, other: File) -> bool:
    """Whether a reader could take two files for the columns of one table."""
    if one.relation.columns.keys() == other.relation.columns.keys():
        return False
    first, second = (file.name.casefold().partition("_")[2] for file in (one, other))
    if first and first == second:
        return True
    first_fold, second_fold = (re.findall("[0-9]+", file.name) for file in (one, other))
    if one.role and (one.role, first_fold) == (other.role, second_fold):
        return True
    return one.count == other.count and not are_disjoint(one.relation.rows, other.relation.rows)


def _unpaired_line(one: File, other: File, relations: Relations) -> Line:
    both = files_text([one, other])
    for file in (one, other):
        name = files_text([file])
        if not file.loads_in_order:
            return Line(Mark.WARNING, f"{both} are not paired by position: {name} loads in another order.")
        if not _is_proven(file):
            return Line(
                Mark.UNKNOWN, f"It is not known whether {both} are paired: a step to {name} has no proof."
            )
        if moved_columns(file, relations):
            cause = f"the steps move values of {name} to other rows"
            return Line(Mark.WARNING, f"{both} are not shown to be paired by position: {cause}.")
    if one.relation.rows == other.relation.rows:
        cause = "They hold the same rows, but the author could give them different orders."
        return Line(Mark.WARNING, f"{both} are not shown to be paired by position. {cause}")
    if sources_of(one.relation.rows).isdisjoint(sources_of(other.relation.rows)):
        cause = "They come from different sources, and no step joins those."
        return Line(Mark.UNKNOWN, f"It is not known whether {both} are paired by position. {cause}")
    cause = "The steps choose their rows in different ways."
    return Line(Mark.WARNING, f"{both} are not shown to be paired by position. {cause}")


def moved_columns(file: File, relations: Relations) -> list[str]:
    """Returns the columns that a row may have from another row of the author's choice."""
    own, moved = own_sources(file.relation.rows), []
    for name, value in file.relation.columns.items():
        is_label = name == file.label_name
        parts = walk([value], value_parts)
        if is_label and _is_shifted(parts, relations):
            parts = [part for part in parts if part.kind != Kind.STATISTIC]
        if any(_is_moved(part, own, is_label=is_label) for part in parts):
            moved.append(name)
    return moved


def _is_shift(value: Symbol) -> bool:
    return (value.kind, value.name) == (Kind.STATISTIC, "lag")


def _is_shifted(parts: Sequence[Symbol], relations: Relations) -> bool:
    """Whether a label with these parts is that of a forecast: it reads nearby rows in an order of the data."""
    windows = [
        part for part in parts if _is_moved(part, set(), is_label=True) and part.kind == Kind.STATISTIC
    ]
    if not any(map(_is_shift, windows)) or any(part.kind == Kind.PICKED for part in parts):
        return False
    keys = [bare_key(key) for window in windows for key in (*window.args[1].args, *order_of(window))]
    is_drawn = any(
        part.kind in ("shuffled", Kind.UNPROVEN) or relations.is_free(part)
        for part in walk(keys, value_parts)
    )
    reaches = map(window_reach, windows)
    return not is_drawn and all(isfinite(reach.first) and isfinite(reach.last) for reach in reaches)


def _is_moved(value: Symbol, own: set[Symbol], *, is_label: bool) -> bool:
    """A feature may well be the value of the day before, or be looked up by a key that is calculated."""
    if value.kind == Kind.STATISTIC:
        measured, keys, order = value.args
        return is_label and measured != NOTHING and bool(keys.args or order.args)
    if value.kind == Kind.COMPUTED:
        return is_label and value.rows is not None
    if value.kind != Kind.JOINED or value.args[0].kind == Kind.LITERAL:
        return False
    link = value.args[1]
    is_foreign = own.isdisjoint(sources_behind(value))
    if link.rows is None or (is_foreign and is_keyed(link)):
        return False
    if any(part.kind in _PLACES for part in walk(link.args[:1], value_parts)):
        return True
    if is_label:
        return not is_code(value)
    return not is_foreign and link.rows.unit.kind != Kind.GROUPS
