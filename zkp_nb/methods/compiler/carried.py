"""State that a loop over the data carries from one iteration to the next.

Each piece is replaced by a placeholder while the body runs, and gets its final value from what the body did to that.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from zkp_nb.formats.plan.expressions import Opaque, Unsupported
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.construction import Blank
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.merging import concat
from zkp_nb.frontends.pandas.reductions import Over
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.polars import joining
from zkp_nb.frontends.polars import table as polars
from zkp_nb.frontends.relations.rows import Rows, ascending
from zkp_nb.methods.compiler import heap, polars_values
from zkp_nb.methods.compiler.accumulators import Update
from zkp_nb.methods.compiler.cell_writes import written_column
from zkp_nb.methods.compiler.dictionaries import EarlierPairs, key_cells, stored_key, stored_pairs
from zkp_nb.methods.compiler.heap import Snapshot, StandInState
from zkp_nb.methods.compiler.iteration import as_single_loop, loop_over_rows
from zkp_nb.methods.compiler.merging import changed_labels, is_scalar, merge, store
from zkp_nb.methods.compiler.records import bind, cell, new_parameter, tables_of_list
from zkp_nb.methods.compiler.session import current
from zkp_nb.methods.compiler.values import (
    ABSENT,
    HOOKS,
    DataKey,
    Foreign,
    Gap,
    Loop,
    Many,
    Value,
    is_open,
    options_of,
    parts_of,
)

_END: Final = object()
_WHOLE: Final = object()


def spoil(target: Value, unknown: Foreign) -> None:
    """Makes the contents of an object unknown."""
    contents = heap.read(target)
    if isinstance(contents, StandInState):
        if not isinstance(target, Scalar | Foreign):
            heap.write(target, heap.read(Foreign(unknown.reason)))
    elif isinstance(target, dict) and "__builtins__" not in target:
        heap.write(target, {Gap(unknown): None})
    elif contents is not None:
        store(target, dict.fromkeys(contents, unknown) if isinstance(contents, dict) else [Gap(unknown)])


class Growing(Foreign):
    """A frame to which each iteration appends rows with `concat`.

    Attributes:
        parts: what the current iteration has appended.
    """

    def __init__(
        self, reason: str, slot: object, parts: Sequence[Value] = (), renumbers: bool = False
    ) -> None:
        super().__init__(reason)
        self.slot, self.parts, self.renumbers = slot, parts, renumbers


class Carried:
    """An object that the body changes in no recognised way, so that it is unknown in and after the loop.

    Args:
        unknown: says why a placeholder cannot be read.
    """

    def __init__(self, target: Value, key: object, unknown: Foreign) -> None:
        self.target, self.key, self.unknown = target, key, unknown

    def start(self, loop: Loop) -> None:
        """Puts the placeholder in."""
        self.abandon(self.unknown)

    def finish(self, loop: Loop) -> None:
        """Gives it its value after the loop. Raises `Unsupported` if that is unknown."""
        raise Unsupported(self.unknown.reason)

    def abandon(self, unknown: Foreign) -> None:
        """Makes it unknown."""
        spoil(self.target, unknown)

    def _placeholder(self, loop: Loop, like: Col) -> Col:
        parameter = new_parameter("previous")
        loop.values[parameter.name] = Opaque(reason=self.unknown.reason)
        return replace(like, expr=parameter, values=lambda: None, exact=False)


class _Slot(Carried):
    """A variable, an attribute, or an item with a constant key."""

    def __init__(self, target: Value, key: object, unknown: Foreign, initial: Value) -> None:
        super().__init__(target, key, unknown)
        self._initial, self._sample = initial, self._get()
        self._previous: Col | None = None

    def _get(self) -> Value:
        try:
            return heap.read(self.target)[self.key]
        except LookupError:
            return ABSENT

    def _set(self, value: Value) -> None:
        contents = heap.read(self.target)
        if isinstance(contents, dict) or self._get() is not ABSENT:
            contents[self.key] = value
            store(self.target, contents)

    def start(self, loop: Loop) -> None:
        if _is_value(self._initial) and _is_value(self._sample):
            _, like = c.harmonised([cell(self._initial), cell(self._sample)])
            self._previous = self._placeholder(loop, like)
            self._set(Scalar(self._previous))
        elif isinstance(self._initial, DataFrame | Blank | Growing | polars.Table):
            self._set(Growing(self.unknown.reason, self))
        else:
            self.abandon(self.unknown)

    def finish(self, loop: Loop) -> None:
        updated = self._get()
        if self._previous and _is_value(updated):
            over = Series(loop.rows, None, None, self._previous).over()
            if final := Update(loop, self._previous, cell(updated)).final_value(over, cell(self._initial)):
                return self._set(Scalar(final))
        options = options_of(updated)
        if not all(isinstance(option, Growing) and option.slot is self for _, option in options):
            raise Unsupported(updated.reason if isinstance(updated, Foreign) else self.unknown.reason)
        parts = [merge(guard, part, ABSENT) for guard, option in options for part in option.parts]
        renumbers = any(option.renumbers for _, option in options)
        return self._set(extend_frame(self._initial, tables_of_list([Many(loop, parts)]), renumbers))

    def abandon(self, unknown: Foreign) -> None:
        aliases = [part for part in parts_of([self._initial, self._sample]) if not is_scalar(part)]
        is_display = isinstance(self._sample, Foreign) and self._sample.is_display
        value = Foreign(unknown.reason, is_display=is_display, aliases=aliases)
        is_item = isinstance(self.target, dict) and "__builtins__" not in self.target
        may_lack = is_item and is_open([self._initial, self._sample])
        self._set(merge(current().unknown_guard(unknown), value, ABSENT) if may_lack else value)


def extend_frame(first: Value, others: Sequence[Value], renumbers: bool) -> Value:
    """`concat`, whose first frame may be growing in a loop."""
    if isinstance(first, Growing):
        return Growing(first.reason, first.slot, [*first.parts, *others], renumbers)
    if isinstance(first, polars.Table):
        return joining.concat([first, *(polars_values.like(first, other) for other in others)])
    return concat([first, *others], ignore_index=renumbers)


def _is_value(value: Value) -> bool:
    return all(is_scalar(option) and option is not None for _, option in options_of(value))


class _ListEnd(Carried):
    """The items that are appended to a list."""

    def start(self, loop: Loop) -> None:
        self._place, self._gap = len(self.target), Gap(self.unknown)
        self.target.append(self._gap)

    def finish(self, loop: Loop) -> None:
        entries = [*self.target]
        if len(entries) <= self._place or entries[self._place] is not self._gap:
            raise Unsupported(self.unknown.reason)
        heap.write(self.target, [*entries[: self._place], Many(loop, entries[self._place + 1 :])])


class _DictionaryEnd(Carried):
    """The keys from the data that are added to a dictionary."""

    def start(self, loop: Loop) -> None:
        self._gap = EarlierPairs(self.unknown)
        self.target[self._gap] = None

    def finish(self, loop: Loop) -> None:
        if self._gap not in self.target:
            raise Unsupported(self.unknown.reason)
        keys = [*self.target]
        added = {key: self.target.pop(key) for key in keys[keys.index(self._gap) :] if is_open([key])}
        del added[self._gap]
        many = Many(loop, stored_pairs(added))
        for previous, _ in self._gap.tallies.values():
            loop.values[getattr(previous.expr, "name", "")] = Opaque(reason=self.unknown.reason)
        if self._gap.tallies and (self.target or [*added] != [*self._gap.tallies][:1]):
            raise Unsupported(self.unknown.reason)
        self.target[self._tally(as_single_loop([many])) if self._gap.tallies else many] = None

    def _tally(self, many: Many) -> Many:
        """`counts[key] = counts.get(key, 0) + 1` is a group-by."""
        loop, ((key, updated),) = many.loop, many.entries
        previous, initial = self._gap.tallies[stored_key(key)]
        cols = [bind(loop, col) for col in key_cells(key)]
        groups = loop.rows.group([col.expr for col in cols])
        over = Over(groups.measure, loop.rows.order, cols[0], may_be_empty=False)
        if not (total := Update(loop, previous, cell(updated)).final_value(over, cell(initial))):
            raise Unsupported(self.unknown.reason)
        keys = tuple(Scalar(col.moved(expr)) for col, expr in zip(cols, groups.key, strict=True))
        rows = Rows(groups.members, ascending([groups.measure("min", loop.rows.sequence())]))
        pair = keys if isinstance(key, tuple) else keys[0], Scalar(total)
        return loop_over_rows(Series(rows, None, None, total), pair)


class _Column(Carried):
    """A column of a frame whose cells are assigned."""

    def start(self, loop: Loop) -> None:
        if isinstance(self.target, DataFrame):
            self._initial = self.target[self.key].col if self.key in self.target else c.constant(None)
            self._previous = self._placeholder(loop, self._initial)
            self.target.put(self.key, self._previous)

    def finish(self, loop: Loop) -> None:
        frame = self.target
        if not isinstance(frame, DataFrame) or not (
            col := written_column(loop, frame.rows, frame[self.key].col, self._previous, self._initial)
        ):
            raise Unsupported(self.unknown.reason)
        frame.put(self.key, col)

    def abandon(self, unknown: Foreign) -> None:
        if isinstance(self.target, DataFrame):
            self.target.put(self.key, unknown)


def changes_since(before: Snapshot, unknown: Foreign) -> Iterator[Carried]:
    """The pieces of state that differ from a snapshot."""
    for target, old in [*before.changes()]:
        new = heap.read(target)
        if isinstance(old, dict) and not is_open([*old.keys() - new.keys()]):
            changed = [
                key for key in {**old, **new} if not heap.is_same(old.get(key, ABSENT), new.get(key, ABSENT))
            ]
            for key in changed:
                if isinstance(key, Gap):
                    yield Carried(target, _WHOLE, Foreign(key.unknown.reason))
                elif isinstance(key, DataKey | Many) and key not in old:
                    yield _DictionaryEnd(target, _END, unknown)
                elif not (isinstance(key, str) and key.startswith(HOOKS)):
                    yield _Slot(target, key, unknown, old.get(key, ABSENT))
        elif isinstance(old, list) and len(new) >= len(old):
            for place, entry in enumerate(old):
                if not heap.is_same(entry, new[place]):
                    is_item = not is_open([entry, new[place]])
                    yield (
                        _Slot(target, place, unknown, entry) if is_item else Carried(target, _WHOLE, unknown)
                    )
            if len(new) > len(old):
                yield _ListEnd(target, _END, unknown)
        elif isinstance(old, StandInState) and (labels := changed_labels(old.copy(), target)) is not None:
            yield from (_Column(target, label, unknown) for label in labels)
        else:
            yield Carried(target, _WHOLE, Foreign(target.reason) if isinstance(target, Foreign) else unknown)
