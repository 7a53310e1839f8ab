"""Stands for `urllib.parse`. Each part of a URL is a group of a regular expression."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, Final

from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas import conversions, strings
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.python.libraries import Library
from zkp_nb.frontends.symbolic import Symbolic

__all__ = ["parse", "urlparse", "urlsplit"]

_SCHEME: Final = "[A-Za-z][-+.0-9A-Za-z]*"
_BEFORE_PATH: Final = f"^(?:{_SCHEME}:)?(?://[^/?#]*)?"
_BEFORE_HOST: Final = f"^(?:{_SCHEME}:)?//(?:[^/?#]*@)?"
_PATTERNS: Final = {
    "scheme": f"^({_SCHEME}):",
    "netloc": f"^(?:{_SCHEME}:)?//([^/?#]*)",
    "path": f"{_BEFORE_PATH}([^?#]*)",
    "query": r"^[^?#]*\?([^#]*)",
    "fragment": "#(.*)",
}


class Url(Symbolic):
    """What `urlsplit` gives, or with `has_params` what `urlparse` gives."""

    def __init__(self, url: Any, /, *, has_params: bool) -> None:
        self._col, self._has_params = c.once(c.constant(url)), has_params
        self._fields = [*_PATTERNS]
        self._fields[3:3] = ["params"] * has_params

    def _group(self, pattern: str) -> c.Col:
        return c.filled(strings.extracted(self._col, pattern, 1), c.constant(""))

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_") or name not in self._fields:
            return super().__getattr__(name)
        if name == "params":
            return Scalar(
                c.filled(strings.extracted(self._group(_PATTERNS["path"]), ";([^/]*)$", 1), c.constant(""))
            )
        found = self._group(_PATTERNS[name])
        if name == "path" and self._has_params:
            found = strings.replaced(found, ";[^/]*$", "", regex=True)
        return Scalar(strings.applied("lower", found) if name == "scheme" else found)

    def __getitem__(self, at: int) -> Any:
        return getattr(self, self._fields[at])

    def __iter__(self) -> Iterator[Any]:
        return (getattr(self, name) for name in self._fields)

    @property
    def hostname(self) -> Scalar:
        host = strings.extracted(self._col, rf"{_BEFORE_HOST}(\[[^\]]*|[^/?#:]+)", 1)
        return Scalar(strings.applied("lower", strings.applied("lstrip", host, "[")))

    @property
    def port(self) -> Scalar:
        digits = strings.extracted(self._col, rf"{_BEFORE_HOST}[^/?#@]*:(\d+)(?:[/?#]|$)", 1)
        return Scalar(conversions.cast(digits, "Int64"))


parse = Library("urllib")


def urlparse(url: Any) -> Url:
    """The six parts."""
    return Url(url, has_params=True)


def urlsplit(url: Any) -> Url:
    """The five parts."""
    return Url(url, has_params=False)
