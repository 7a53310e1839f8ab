"""The arguments of a plotting call. One that is not taken or ignored by name goes to `ignore_or_refuse`."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final, NoReturn, TypeVar

import numpy as np

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.symbolic import Symbolic, Unknown
from zkp_nb.stories.compiler.objects.values import is_constant, parts_of
from zkp_nb.stories.compiler.session import current
from zkp_nb.stories.compiler.shown.log import LOG

_T = TypeVar("_T")

COMPUTE_FIRST: Final = "Compute its table first, and draw that with `.plot.bar()` or `.plot.line()`."
ARTIST_STYLES: Final = """
    alpha antialiased clip_on cmap color colors dashes ec edgecolor edgecolors facecolor fc fill hatch linestyle
    linestyles linewidth linewidths ls lw markeredgecolor markeredgewidth markerfacecolor markersize mec mew mfc ms
    rasterized solid_capstyle zorder"""
"""The options of matplotlib's artists that change no number and no label."""

_EACH_COLUMN: Final = "Leave it out, or draw each column in a call of its own."
_LIST_OF_LABELS: Final = "Give a list of the labels, or leave it out."
_REWRITES: Final = {
    "aggregate": "Compute the groups with `groupby(...)` and `reset_index()`, and draw that table.",
    "by": "Draw the groups in a loop over `groupby(...)`.",
    "encode": "Give each channel a column whose name has no `.`, `:` or brackets, and no `alt.condition`.",
    "hue_order": _LIST_OF_LABELS,
    "order": _LIST_OF_LABELS,
    "secondary_y": _EACH_COLUMN,
    "subplots": _EACH_COLUMN,
}
_LEAVE_OUT: Final = "Leave it out, or compute the table first."


def refuse_option(name: str) -> NoReturn:
    """Raises `Unsupported`. The reason is published, so it does not quote the value."""
    raise _unsupported_option(name)


def _unsupported_option(name: str) -> Unsupported:
    return Unsupported(f"A chart with this `{name}` is not supported.", todo=_REWRITES.get(name, _LEAVE_OUT))


def keeps_looks() -> bool:
    """Whether a chart keeps its styles, which are then read from the library's own chart of the same data."""
    return current().script.mode.keeps_looks


def ignore_or_raise(error: Unsupported) -> None:
    """Raises the error, unless the data are the author's own. It then explains a chart that turns out to differ."""
    if not current().script.mode.may_guess:
        raise error
    LOG.get().canvas.ignored.append(f"{error.what} {error.todo}")


def ignore_or_refuse(name: str) -> None:
    """Handles an option that may be only a style, as `ignore_or_raise` does."""
    ignore_or_raise(_unsupported_option(name))


class Arguments:
    """The arguments that have not been handled yet. None stands for an argument's default.

    Attributes:
        given: all that have a name, whether they are handled or not.
    """

    def __init__(self, args: Sequence[object], options: Mapping[str, object]) -> None:
        self.args = [*args]
        self.options = {**options}
        self.given = {**options}

    def bind(self, names: str) -> None:
        """Names the first positional arguments."""
        parameters = names.split()
        self.options |= zip(parameters, self.args, strict=False)
        self.given |= zip(parameters, self.args, strict=False)
        del self.args[: len(parameters)]

    def has(self, name: str) -> bool:
        """Whether an argument is given."""
        return self.options.get(name) is not None

    def take(self, name: str, default: object = None) -> object:
        """An argument of any kind."""
        value = self.options.pop(name, None)
        return default if value is None else value

    def choice(self, name: str, default: _T, *others: _T) -> _T:
        """An argument that is one of some constants. Another value that is ignored counts as the default."""
        value = self.take(name, default)
        for option in (default, *others):
            if isinstance(value, str | int | float | None) and value == option:
                return option
        ignore_or_refuse(name)
        return default

    def flag(self, name: str, *, default: bool = False) -> bool:
        """An argument that is true or false."""
        return self.choice(name, default, not default)

    def require(self, **defaults: object) -> None:
        """Accepts arguments only with these values."""
        for name, default in defaults.items():
            self.choice(name, default)

    def mapping(self, name: str) -> dict[str, object]:
        """An argument that is a dictionary of constants."""
        value = self.take(name, {})
        if not (isinstance(value, dict) and is_constant(value)):
            ignore_or_refuse(name)
            return {}
        return value

    def ignore(self, *groups: str) -> bool:
        """Drops the arguments with these names, and returns whether any was turned on."""
        values = [self.take(name) for names in groups for name in names.split()]
        return any(value is not None and value is not False for value in values)

    def finish(self) -> None:
        """Ignores or refuses the arguments that are left."""
        if self.args:
            error = Unsupported(
                "A chart with so many positional arguments is not supported.",
                todo="Name them, and draw each series in a call of its own.",
            )
            ignore_or_raise(error)
        for name in filter(self.has, self.options):
            ignore_or_refuse(name)

    @property
    def has_data(self) -> bool:
        """Whether an argument holds values of the data."""
        parts = parts_of([self.args, self.options])
        return any(isinstance(part, Symbolic) and not isinstance(part, Unknown) for part in parts)


def constant_list(value: object) -> list[object] | None:
    """The items of a list, a range or an array of constants. None for any other value."""
    if not is_constant(value) or isinstance(value, str | dict | set) or not hasattr(value, "__len__"):
        return None
    items = value.tolist() if hasattr(value, "tolist") else value
    return (
        [item.item() if isinstance(item, np.generic) else item for item in items]
        if np.iterable(items)
        else None
    )
