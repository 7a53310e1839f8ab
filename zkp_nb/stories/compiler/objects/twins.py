"""Records that are one object in Python, and several here: taking one out of a list from the data copies it."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field

from zkp_nb.frontends.pandas.scalars import Row
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.control_flow import heap
from zkp_nb.stories.compiler.control_flow.merging import spoil
from zkp_nb.stories.compiler.objects.values import (
    ABSENT,
    Foreign,
    Value,
    is_instance,
    is_open,
    options_of,
    parts_of,
)
from zkp_nb.stories.compiler.session import current


@dataclass(eq=False)
class Watch:
    """A record with its former contents, and the objects that miss any later change."""

    record: Value
    contents: Value
    twins: dict[int, Value] = field(default_factory=dict)


def link_twins(copy: Value, originals: Iterable[Value]) -> None:
    """Notes that the records in a copy may be any of those in the originals."""
    records = {id(part): part for original in originals for part in _records_in(original)}
    for watch in [watch for watch in current().links.watches if id(watch.record) in records]:
        records |= watch.twins
    for part in _records_in(copy):
        for record in records.values():
            if type(record) is type(part) and record is not part:
                _watch(record).twins[id(part)] = part
                _watch(part).twins[id(record)] = record


def _records_in(value: Value) -> list[Value]:
    return [part for part in parts_of(value) if isinstance(part, dict | list | Row) or is_instance(part)]


def _watch(record: Value) -> Watch:
    watches, contents = current().links.watches, heap.read(record)
    for watch in watches:
        if watch.record is record and heap.has_same_contents(watch.contents, contents):
            return watch
    watches.append(Watch(record, contents))
    return watches[-1]


def spoil_twins() -> None:
    """Makes each field that the script has changed in a record unknown in its twins."""
    for watch in current().links.watches:
        old, new = watch.contents, heap.read(watch.record)
        if heap.has_same_contents(old, new):
            continue
        if not isinstance(new, dict) or is_open([*new]):
            if not any(map(stale_reason, parts_of(watch.record))):
                for twin in watch.twins.values():
                    if not any(map(stale_reason, parts_of(twin))):
                        spoil(twin, _stale())
            continue
        for key in {**old, **new}:
            if not heap.is_same(old.get(key, ABSENT), value := new.get(key, ABSENT)) and not stale_reason(
                value
            ):
                for twin in watch.twins.values():
                    if not stale_reason((contents := heap.read(twin)).get(key)):
                        heap.write(twin, {**contents, key: _stale()})


def _stale() -> Foreign:
    return current().unknown(
        "A record was changed after it had been picked from a list or dictionary, which has it too.",
        "Change the records in a plain loop over all of them, before you pick or sort them.",
        code="changed-twin",
    )


def stale_reason(value: Value) -> str:
    """That of the unknown value which `spoil_twins` has put in this place; otherwise empty."""
    for _, option in options_of(value):
        problems = current().causes.get(option.reason, ()) if isinstance(option, Unknown) else ()
        if any(problem.code == "changed-twin" for problem in problems):
            return str(option.reason)
    return ""
