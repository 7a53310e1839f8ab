"""Makes the constants of plans. A script is run several times, and each run needs the same ones."""

from __future__ import annotations

import typing
from typing import Final, TypeAlias
from weakref import WeakValueDictionary

from zkp_nb.formats.plan.expressions import Literal

LiteralType: TypeAlias = typing.Literal["number", "string", "bool", "date", "timestamp"]

_live_literals: Final = WeakValueDictionary[tuple[LiteralType, str], Literal]()


def typed_literal(type_: LiteralType, value: str) -> Literal:
    """A constant. An equal node that is still alive is reused, with all that is cached on it."""
    node = _live_literals.get((type_, value))
    if node is None:
        node = Literal(type=type_, value=value)
        _live_literals[type_, value] = node
    return node
