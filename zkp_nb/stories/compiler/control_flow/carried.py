"""State that a loop over the data carries from one iteration to the next.

Each piece is replaced by a placeholder while the body runs, and gets its final value from what the body did to that.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial
from typing import Final

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.equivalents.calls import LibraryObject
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
from zkp_nb.stories.compiler.control_flow import flow, heap
from zkp_nb.stories.compiler.control_flow.accumulators import Accumulator, ScalarType, placeholder
from zkp_nb.stories.compiler.control_flow.cell_writes import written_column
from zkp_nb.stories.compiler.control_flow.guards import any_of, both, column_of, negate
from zkp_nb.stories.compiler.control_flow.heap import Snapshot, StandInState
from zkp_nb.stories.compiler.control_flow.iteration import loop_over_rows
from zkp_nb.stories.compiler.control_flow.merging import changed_labels, is_scalar, merge, spoil, store
from zkp_nb.stories.compiler.control_flow.row_writes import Filling
from zkp_nb.stories.compiler.objects import polars_values
from zkp_nb.stories.compiler.objects.dictionaries import (
    EarlierPairs,
    distinct_pairs,
    has_distinct_keys,
    is_ambiguous_key,
    key_cells,
    stored_pairs,
)
from zkp_nb.stories.compiler.objects.key_order import Moved, presence_of
from zkp_nb.stories.compiler.objects.records import bind, holds_in_some_iteration, tables_of_list
from zkp_nb.stories.compiler.objects.twins import stale_reason
from zkp_nb.stories.compiler.objects.values import (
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
from zkp_nb.stories.compiler.session import current

_END: Final = object()
_WHOLE: Final = object()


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

    def widen(self) -> bool:
        """Whether the body gave it a wider type than its placeholder had, so that the body must run again."""
        return False

    def solve(self, loop: Loop) -> bool:
        """Tries to give the placeholder its value in each iteration. Says whether this call did so."""
        return False

    def finish(self, loop: Loop) -> None:
        """Gives it its value after the loop. Raises `Unsupported` if that is unknown."""
        raise Unsupported(self.unknown.reason)

    def abandon(self, unknown: Foreign) -> None:
        """Makes it unknown."""
        spoil(self.target, unknown)


class _Slot(Carried):
    """A variable, an attribute, or an item with a constant key."""

    def __init__(self, target: Value, key: object, unknown: Foreign, initial: Value) -> None:
        super().__init__(target, key, unknown)
        self._initial, self._sample = initial, self._get()
        self._type = ScalarType.of([initial, self._sample])
        self._accumulator: Accumulator | None = None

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
        self._accumulator = (
            Accumulator(loop, self._type, self._initial, self.unknown.reason) if self._type else None
        )
        if self._accumulator:
            self._set(self._accumulator.previous)
        elif isinstance(self._initial, DataFrame | Blank | Growing | polars.Table):
            self._set(Growing(self.unknown.reason, self))
        else:
            self.abandon(self.unknown)

    def widen(self) -> bool:
        old = self._type
        if self._accumulator:
            self._type = ScalarType.of([self._accumulator.previous, self._get()])
        return self._type != old

    def solve(self, loop: Loop) -> bool:
        return bool(self._accumulator and self._accumulator.solve(self._get()))

    def finish(self, loop: Loop) -> None:
        if self._accumulator and self._accumulator.is_solved:
            return self._set(self._accumulator.value_after(loop.rows))
        updated = self._get()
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
        if derivations := current().derivations:
            derivations.note_merge(value, [self._sample])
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
    """The keys from the data that are added to a dictionary. `counts[key] += 1` is a group-by."""

    def __init__(self, target: Value, unknown: Foreign, sample: Value) -> None:
        super().__init__(target, _END, unknown)
        self._type = ScalarType.of([ABSENT, sample], ABSENT)
        self._tallies: dict[DataKey, Accumulator] = {}

    def start(self, loop: Loop) -> None:
        self._gap, self._tallies = EarlierPairs(self.unknown, partial(self._earlier_value, loop)), {}
        self.target[self._gap] = None

    def _earlier_value(self, loop: Loop, key: DataKey) -> Value:
        if self._type and key not in self._tallies:
            self._tallies[key] = Accumulator(loop, self._type, ABSENT, self.unknown.reason)
        return self._tallies[key].previous if self._type else self.unknown

    def widen(self) -> bool:
        old = self._type
        if values := [value for key, value in self.target.items() if isinstance(key, DataKey)]:
            self._type = old and ScalarType.of([ABSENT, Scalar(old.like), *values], ABSENT)
        return self._type != old

    def solve(self, loop: Loop) -> bool:
        match [*self.target]:
            case [gap, DataKey() as key] if gap is self._gap and self._type:
                value, cols = self.target[key], [c.guarded(bind, loop, col) for col in key_cells(key.value)]
                may_repeat = not has_distinct_keys([Many(loop, [(key.value, value)])], set())
                if (may_repeat or key in self._tallies) and all(map(c.is_known, cols)):
                    updated = merge(presence_of(value), value, self._earlier_value(loop, key))
                    return self._tallies[key].solve(updated, [col.expr for col in cols])
        return False

    def finish(self, loop: Loop) -> None:
        if self._gap not in self.target:
            raise Unsupported(self.unknown.reason)
        keys = [*self.target]
        added = {
            key: self.target.pop(key)
            for key in keys[keys.index(self._gap) :]
            if is_open([key.key if isinstance(key, Moved) else key])
        }
        del added[self._gap]
        solved = [self._totals(loop, key, tally) for key, tally in self._tallies.items() if tally.is_solved]
        self.target[solved[0] if solved else Many(loop, stored_pairs(added))] = None
        if self._gap.is_bypassed:
            distinct_pairs(self.target)

    @staticmethod
    def _totals(loop: Loop, key: DataKey, tally: Accumulator) -> Many:
        cells = key_cells(key.value)
        flow.assume(
            negate(
                holds_in_some_iteration(loop, both(tally.is_started, any_of(map(is_ambiguous_key, cells))))
            )
        )
        groups = loop.rows.group([bind(loop, col).expr for col in cells])
        _, total = tally.columns_after(Over(groups.measure, loop.rows.order, cells[0], may_be_empty=False))
        starts = c.case(
            [(bind(loop, column_of(tally.is_started)), Col(loop.rows.sequence(), "int", False))],
            c.constant(None),
        )
        first = starts.moved(groups.measure("min", starts.expr))
        rows = Rows(groups.members, ascending([first.expr])).filter(c.not_null(first).expr)
        keys = tuple(Scalar(col.moved(expr)) for col, expr in zip(cells, groups.key, strict=True))
        pair = keys if isinstance(key.value, tuple) else keys[0], Scalar(total)
        return loop_over_rows(Series(rows, None, None, total), pair)


class _KeyOrder(Carried):
    """The order in which the iterations add constant keys to a dictionary."""

    def __init__(self, target: Value, unknown: Foreign, initial: dict[Value, Value]) -> None:
        super().__init__(target, Moved, unknown)
        self._initial = initial

    def abandon(self, unknown: Foreign) -> None:
        for key in [*self.target]:
            if isinstance(key, Moved) and key not in self._initial and not is_open([key.key]):
                self.target[key] = merge(current().unknown_guard(unknown), None, ABSENT)


class _EmptyFrame(Carried):
    """A frame that gets its rows in the loop."""

    def start(self, loop: Loop) -> None:
        filling = Filling([*self.target.columns])
        heap.write(self.target, heap.read(filling))
        appended, labelled = filling.added.values()
        self._parts = _ListEnd(appended, _END, self.unknown), _DictionaryEnd(labelled, self.unknown, None)
        for part in self._parts:
            part.start(loop)

    def finish(self, loop: Loop) -> None:
        if not isinstance(self.target, Filling):
            raise Unsupported((self.target if isinstance(self.target, Foreign) else self.unknown).reason)
        for part in self._parts:
            part.finish(loop) if len(part.target) > 1 else part.target.clear()
        heap.write(self.target, heap.read(self.target.as_frame()))


class _Column(Carried):
    """A column of a frame whose cells are assigned."""

    def start(self, loop: Loop) -> None:
        if isinstance(self.target, DataFrame):
            self._initial = self.target[self.key].col if self.key in self.target else c.constant(None)
            self._previous = placeholder(loop, self._initial, self.unknown.reason)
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


class _Refitted(Carried):
    """An object of a library that the iterations fit. It keeps the settings that they do not change."""

    def __init__(self, target: Value, unknown: Foreign, initial: StandInState) -> None:
        super().__init__(target, _WHOLE, unknown)
        self._initial, self._changed = initial, set[str]()
        self.widen()

    def widen(self) -> bool:
        count = len(self._changed)
        for _, option in options_of(self.target):
            fields = self._initial.fields.items()
            self._changed |= {
                name for name, value in fields if not heap.is_same(value, vars(option).get(name))
            }
        return len(self._changed) > count

    def abandon(self, unknown: Foreign) -> None:
        heap.write(self.target, self._initial)
        self.target.__dict__.update(dict.fromkeys(self._changed, unknown))
        self.target.forget(unknown.reason)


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
                    yield _DictionaryEnd(target, unknown, new[key])
                elif isinstance(key, Moved):
                    yield _KeyOrder(target, unknown, old)
                elif not (isinstance(key, str) and key.startswith(HOOKS)):
                    yield _Slot(
                        target,
                        key,
                        Foreign(stale_reason(new.get(key)) or unknown.reason),
                        old.get(key, ABSENT),
                    )
        elif isinstance(old, list) and len(new) >= len(old):
            for place, entry in enumerate(old):
                if not heap.is_same(entry, new[place]):
                    is_item = not is_open([entry, new[place]])
                    yield (
                        _Slot(target, place, unknown, entry) if is_item else Carried(target, _WHOLE, unknown)
                    )
            if len(new) > len(old):
                yield _ListEnd(target, _END, unknown)
        elif isinstance(old, StandInState) and issubclass(old.cls, LibraryObject):
            yield _Refitted(target, unknown, old)
        elif isinstance(old, StandInState) and old.cls is Blank and old.copy().empty:
            yield _EmptyFrame(target, _WHOLE, unknown)
        elif isinstance(old, StandInState) and (labels := changed_labels(old.copy(), target)) is not None:
            yield from (_Column(target, label, unknown) for label in labels)
        else:
            yield Carried(target, _WHOLE, Foreign(target.reason) if isinstance(target, Foreign) else unknown)
