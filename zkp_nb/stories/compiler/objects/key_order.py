"""The order of a dictionary's keys, where it differs between paths."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from zkp_nb.stories.compiler.control_flow.guards import Guard, any_of, both, negate
from zkp_nb.stories.compiler.objects.values import ABSENT, Choice, Value, options_of


@dataclass(eq=False)
class Moved:
    """As a key of a dictionary: on the paths where this has a value, an earlier key stands here instead."""

    key: Value


def presence_of(value: Value) -> Guard:
    """Where it is not `ABSENT`."""
    return any_of(guard for guard, option in options_of(value) if option is not ABSENT)


def move_to_end(dictionary: dict[Value, Value], key: Value, guard: Guard) -> None:
    """Makes a key the last one on some paths."""
    if guard is not False:
        dictionary[Moved(key)] = Choice([(guard, None), (negate(guard), ABSENT)])


def placed_keys(dictionary: dict[Value, Value]) -> Iterator[tuple[Value, Guard]]:
    """Each place of each key in order, with the paths on which the key would stand there."""
    places: list[tuple[Value, Guard]] = []
    is_later: dict[Value, Guard] = {}
    for stored, value in reversed(dictionary.items()):
        key, guard = (stored.key, presence_of(value)) if isinstance(stored, Moved) else (stored, True)
        if key in dictionary and (here := both(guard, negate(is_later.get(key, False)))):
            places.append((key, here))
            is_later[key] = any_of([guard, is_later.get(key, False)])
    return reversed(places)


def keep_order(merged: dict[Value, Value], side: dict[Value, Value], guard: Guard) -> None:
    """Gives the keys of a merged dictionary, on the paths of one side, the order that they have in that."""
    remaining = iter(merged)
    if not all(key in remaining for key in side):
        for key, place in placed_keys(side):
            move_to_end(merged, key, both(guard, place))
