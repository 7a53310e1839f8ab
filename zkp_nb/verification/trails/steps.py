"""The id of the steps: a hash of what the author chose, which the same code gives again for other data.

It is the hash of each frame's rows, order and columns as formulas over the sources by name. So it has every operation,
constant and seed that reaches a frame, and no id, row count, fitted value or name of an intermediate table.
"""

from __future__ import annotations

import hashlib
import json
import re
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.formats.trails import TrailManifest
from zkp_nb.verification.auditing.versions import split_version
from zkp_nb.verification.flow.operators import Relation
from zkp_nb.verification.flow.relations import Relations
from zkp_nb.verification.flow.symbols import Kind, Symbol, formula_text, list_of, reached_by
from zkp_nb.verification.provenance import Table
from zkp_nb.verification.trails.course import Course

_MAX_DIFFERENCES: Final = 3
_MAX_NAMED: Final = 8
_MAX_FORMULA: Final = 160
# A share or a shuffle is a text such as "ceil 0.25 of rows DIGEST" or "all of rows DIGEST, seed 0, RandomState".
_DRAW_SETTINGS: Final = {
    "seed": re.compile(r"of rows \w+, seed (\d+)"),
    "fraction": re.compile(r"(?:ceil|floor|round) ([01]\.\d+) of rows"),
}


@dataclass(frozen=True)
class Steps:
    """What the author of a trail chose.

    Attributes:
        frames: by the name of each delivered file. The one frame of a trail has the name "".
        sequences: the groups of those names whose frames have the same rows in the same order.
        label: the name of the column that the author calls the label, if they name one.
        fault: a sentence on why the steps have no id, or "".
        uncompared: a sentence on what the author could change without changing the id, or "".
    """

    frames: Mapping[str, Relation] = field(default_factory=dict)
    sequences: Sequence[Sequence[str]] = ()
    label: str | None = None
    fault: str = ""
    uncompared: str = ""

    @property
    def id(self) -> str | None:
        """64 hexadecimal digits, or None if the steps rest on something that they do not show."""
        if self.fault:
            return None
        frames = {
            name: [
                frame.rows.symbol.digest.hex(),
                list_of(frame.order).digest.hex(),
                [[column, value.digest.hex()] for column, value in frame.columns.items()],
            ]
            for name, frame in self.frames.items()
        }
        named = [] if self.label is None else [self.label]
        content = json.dumps(["zkp-nb/steps/v1", frames, self.sequences, *named], sort_keys=True)
        return hashlib.sha256(content.encode()).hexdigest()

    def differences_from(self, earlier: Steps) -> list[str]:
        """Returns a sentence on each of the first few differences."""
        if self.frames.keys() != earlier.frames.keys():
            return [f"It is {_frames_text(self.frames)}, and the earlier one {_frames_text(earlier.frames)}."]
        # A change early on reaches many columns, so each is named only for the first.
        places: dict[str, str] = {}
        for name, frame in self.frames.items():
            for place, change in _changes(frame, earlier.frames[name], fence(name) if name else "the frame"):
                places.setdefault(change, place)
        sentences = [f"In {place}, {change}." for change, place in places.items()]
        if self.label != earlier.label:
            now, before = (
                "no column" if label is None else fence(label) for label in (self.label, earlier.label)
            )
            sentences.insert(0, f"The author names {now} as the label, and named {before}.")
        return sentences[:_MAX_DIFFERENCES] or ["Other files share their order."]


def steps_of_trail(
    course: Course, manifest: TrailManifest, signed: Collection[str], *, keeps_sort_keys: bool = True
) -> Steps:
    """Returns the steps of a verified trail.

    Args:
        signed: the ids of the sources that have a signature.
        keeps_sort_keys: false gives the id of earlier releases, which lacks the keys of a sort with ties.
    """
    if fault := _fault_of(course, signed):
        return Steps(fault=fault)
    datasets = {file.name: file.dataset for file in manifest.files} or {"": manifest.frames[0]}
    general = Relations(
        course.grade.steps,
        course.facts,
        course.relations.records,
        source_names=_names_of(course.sources),
        keeps_sort_keys=keeps_sort_keys,
    )
    # An order that no plan states has no formula, so the id says which frames share one.
    sequences: dict[object, list[str]] = {}
    for name in sorted(datasets):
        frame = course.relations.of(datasets[name])
        if any(key.kind == Kind.CHOSEN for key in frame.order):
            sequences.setdefault((frame.rows, frame.order), []).append(name)
    frames = {name: general.of(dataset) for name, dataset in datasets.items()}
    return Steps(frames, [*sequences.values()], manifest.label, uncompared=_uncompared_sentence(course))


def _uncompared_sentence(course: Course) -> str:
    """The id says where the author had a choice, and not what they chose."""
    relations, flaws = course.relations, course.grade.flaws.values()

    def is_open(symbol: Symbol) -> bool:
        return symbol.kind == Kind.UNPROVEN or relations.is_free(symbol)

    frames = [relations.of(frame.id) for frame in course.frames]
    columns = [column for frame in frames for column in frame.columns.items()]
    rows, orders = [frame.rows.symbol for frame in frames], [list_of(frame.order) for frame in frames]
    reached = reached_by([*rows, *orders, *(value for _, value in columns)], is_open)
    names = [name for name, value in columns if value in reached]
    names += (name for flaw in flaws for name in flaw.columns)
    gaps = []
    if names:
        gaps.append(f"the values of {listed(first_few([*map(fence, dict.fromkeys(names))], _MAX_NAMED))}")
    if reached.intersection(rows) or any(flaw.kind == "rounding" and flaw.opens_rows for flaw in flaws):
        gaps.append("the author's choice of rows")
    elif reached.intersection(orders):
        gaps.append("the order of the rows")
    return f"The comparison of the steps does not cover {listed(gaps)}, which no proof fixes." if gaps else ""


def _fault_of(course: Course, signed: Collection[str]) -> str:
    for table in course.tables:
        flaw = course.grade.flaws.get(table.id)
        if flaw and flaw.kind in ("unproven", "grows"):
            return f"The step to {fence(table.name)} is {'weak' if flaw.grade == 'weak' else 'not proven'}."
    if course.typed_rows:
        return f"Rows that the author typed enter {fence(course.typed_rows)}."
    for source in course.sources:
        # In a trail without any signature, the data cannot be told from constants but by their shape.
        is_constant = bool(signed) or source.model or source.rows == 1 or source.record.made_for_a_proof
        if source.id not in signed and is_constant:
            return f"They read {fence(source.name)}, whose values the author supplied and does not show."
    if any(table.record.is_padded for table in course.tables):
        return "They read a padded table."
    return ""


def _names_of(sources: Sequence[Table]) -> dict[str, str]:
    """Next month's table may be a later version of the same name. Sources that differ only so keep their versions."""
    plain = {source.id: split_version(source.record.name)[0] for source in sources}
    uses = Counter(plain.values())
    return {source.id: plain[source.id] if uses[plain[source.id]] == 1 else source.name for source in sources}


def _frames_text(names: Collection[str]) -> str:
    return "the trail of one frame" if "" in names else f"a delivery of {listed(map(fence, sorted(names)))}"


def _changes(now: Relation, before: Relation, frame: str) -> Iterator[tuple[str, str]]:
    """Yields where each change is, and a clause on what it is."""
    if now.rows != before.rows:
        yield f"the rows of {frame}", _change(now.rows.symbol, before.rows.symbol)
    if added := [fence(name) for name in now.columns if name not in before.columns]:
        yield f"the columns of {frame}", f"{listed(added)} {'is' if len(added) == 1 else 'are'} new"
    if removed := [fence(name) for name in before.columns if name not in now.columns]:
        yield f"the columns of {frame}", f"{listed(removed)} {'is' if len(removed) == 1 else 'are'} gone"
    if not (added or removed) and [*now.columns] != [*before.columns]:
        yield f"the columns of {frame}", "the order is another"
    for name, value in now.columns.items():
        if before.columns.get(name, value) != value:
            yield f"{fence(name)} of {frame}", _change(value, before.columns[name])
    if now.rows == before.rows and now.order != before.order:
        yield f"the order of {frame}", _change(list_of(now.order), list_of(before.order))


def _change(now: Symbol, before: Symbol) -> str:
    """Follows a difference down to the smallest formulas that show it."""
    clause = "an operation is another"
    while True:
        if now.kind == before.kind == Kind.SOURCE:
            return f"the source is {fence(now.table)}, and was {fence(before.table)}"
        if setting := _changed_draw_setting(now, before):
            return setting
        texts = [formula_text(symbol) for symbol in (now, before)]
        is_part_of_test = now.kind in (Kind.LITERAL, Kind.COLUMN) and clause.endswith("`")
        if (
            all(0 < len(text) <= _MAX_FORMULA for text in texts)
            and texts[0] != texts[1]
            and not is_part_of_test
        ):
            clause = f"{fence(texts[0])} has replaced {fence(texts[1])}"
        if (now.kind, now.name, now.settings) != (before.kind, before.name, before.settings):
            return clause
        added = [part for part in now.parts if part not in before.parts]
        removed = [part for part in before.parts if part not in now.parts]
        # The simplest part that has changed is the cause, if others were built on it.
        added.sort(key=lambda part: part.depth)
        removed.sort(key=lambda part: part.depth)
        if now.kind == Kind.LIST and len(added) != len(removed):
            is_new = len(added) > len(removed)
            text = formula_text(added[0] if is_new else removed[0])
            subject = fence(text) if 0 < len(text) <= _MAX_FORMULA else "an operation"
            return f"{subject} is {'new' if is_new else 'gone'}"
        if not (added and removed):
            return clause
        now, before = added[0], removed[0]


def _changed_draw_setting(now: Symbol, before: Symbol) -> str:
    """Returns a clause on the seed or the fraction in which two draws differ, or "" for any other difference."""
    if not now.kind == before.kind == Kind.LITERAL:
        return ""
    for setting, pattern in _DRAW_SETTINGS.items():
        new, old = pattern.search(now.name), pattern.search(before.name)
        if new and old and new[1] != old[1]:
            return f"the {setting} {new[1]} has replaced {old[1]}"
    return ""
