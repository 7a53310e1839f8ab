"""Functions of the standard library that row functions apply to a value: regular expressions, formats and dates."""

from __future__ import annotations

import re
import zlib
from collections.abc import Iterable, Sequence
from datetime import date, datetime
from functools import reduce
from string import Formatter
from typing import Any

import numpy as np

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import arithmetic, strings, times
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.formatting import conversions_of
from zkp_nb.frontends.pandas.scalars import Parts, Row, Scalar
from zkp_nb.frontends.pandas.values import method
from zkp_nb.frontends.symbolic import Symbolic


class Match(Symbolic):
    """What `re.search` gives, or None."""

    def __init__(self, col: Col, pattern: str) -> None:
        self._col, self._pattern = col, pattern

    def _found(self) -> Scalar:
        return Scalar(strings.applied("contains", self._col, re.compile(self._pattern), na=False))

    def __bool__(self) -> bool:
        return bool(self._found())

    def group(self, number: int = 0) -> Scalar:
        return Scalar(strings.extracted(self._col, self._pattern, number))

    __getitem__ = group

    def as_argument_of(self, builtin: str, *args: Any, **options: Any) -> Any:
        return ~self._found() if (builtin, args) == ("is", (None,)) else super().as_argument_of(builtin)


def _joined(parts: Iterable[Any]) -> Scalar:
    return Scalar(reduce(arithmetic.add, (c.constant(each) for each in parts if not _is_empty(each))))


def _is_empty(value: Any) -> bool:
    return isinstance(value, str) and not value


def _formatted(fields: Iterable[Sequence[Any]], /, *args: Any, **named: Any) -> Scalar:
    """Takes a template as `string.Formatter` parses it."""
    parts, following = [], iter(args)
    for text, field, spec, *_ in fields:
        parts.append(text)
        if field is not None:
            value = named[field] if field in named else args[int(field)] if field else next(following)
            if not isinstance(value, Symbolic):
                value = {"d": int, "s": str}.get(spec[-1:], lambda it: it)(value)
                parts.append(format(value, spec))
            else:
                is_cut = spec.endswith("d") and value.col.kind == "float"
                parts.append(
                    (value.as_argument_of("int") if is_cut else value).as_argument_of("format", spec)
                )
    return _joined(parts)


def _regular(name: str, pattern: Any, *args: Any, flags: int = 0) -> Any:
    col = args[-1].col
    if name == "sub":
        return Scalar(strings.replaced(col, pattern, args[0], flags=flags, regex=True))
    if name == "split":
        return Parts(
            Scalar, strings.replaced(col, pattern, "\x1f", flags=flags, regex=True), "\x1f", -1, reverse=False
        )
    if name not in ("search", "match", "fullmatch"):
        raise Unsupported(f"`re.{name}` is not supported. Use `search`, `sub` or `split`.")
    start, end = {"search": ("", ""), "match": ("^(?:", ")"), "fullmatch": ("^(?:", ")$")}[name]
    pattern = re.compile(pattern, flags)
    return Match(col, strings.pattern_of(f"{start}{pattern.pattern}{end}", flags=pattern.flags & ~re.UNICODE))


@method(Scalar, Row)
def passed_to(self: Scalar | Row, function: Any, *args: Any, **options: Any) -> Any:
    """See `Symbolic`."""
    owner, name = getattr(function, "__self__", None), getattr(function, "__name__", "")
    if isinstance(owner, re.Pattern):
        return _regular(name, owner, *args, **options)
    if getattr(function, "__module__", "") == "re":
        return _regular(name, *args, **options)
    if isinstance(owner, str) and name == "format":
        return _formatted(Formatter().parse(owner), *args, **options)
    if isinstance(owner, str) and name == "__mod__":
        return _formatted(conversions_of(owner), *args, **options)
    if isinstance(owner, str) and name == "join":
        return _joined([part for each in args[0] for part in (owner, each)][1:])
    if owner is datetime and name == "strptime":
        return Scalar(times.to_datetime(self.col, format=args[1]))
    if function in (date, datetime) and len(args) == 3:
        return Scalar(c.computed("make_date", "time", *args))
    if isinstance(function, type) and issubclass(function, np.number) and len(args) == 1:
        return self.astype(function)
    if function is zlib.crc32 and len(args) == 1 and isinstance(self, Scalar) and self.col.dtype == np.int64:
        return Scalar(c.computed("crc32", "int", self))
    raise Unsupported(f"`{name}` is not supported here.")
