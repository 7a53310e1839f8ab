"""The methods of a polars frame that give a Python object for each row or group."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Final

from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.polars.frame import DataFrame
from zkp_nb.frontends.polars.values import in_python
from zkp_nb.stories.compiler.control_flow.iteration import loop_over_polars_groups, loop_over_rows
from zkp_nb.stories.compiler.control_flow.merging import with_none
from zkp_nb.stories.compiler.libraries.library_calls import in_library
from zkp_nb.stories.compiler.objects.containers import collect
from zkp_nb.stories.compiler.objects.values import Items, Many, Value


def list_method(owner: Value, name: str) -> Callable[..., Value] | None:
    """`owner.name`, if it is one of them."""
    if type(owner) is not DataFrame or name not in _METHODS:
        return None
    return lambda *args, **options: in_library(f"`{name}`", partial(_METHODS[name], owner, *args, **options))


def _rows(frame: DataFrame, *, named: bool = False) -> list[Many]:
    cells = {name: Scalar(in_python(col)) for name, col in frame.cols.items()}
    many = loop_over_rows(frame.as_pandas(), cells if named else tuple(cells.values()))
    row = with_none(many.entries[0])
    many.loop.own([row])
    return [Many(many.loop, [row])]


def _partition_by(
    frame: DataFrame, by: Value, *more_by: Value, maintain_order: bool = True, include_key: bool = True,
    as_dict: bool = False,
) -> Value:  # fmt: skip
    many = loop_over_polars_groups(frame.group_by(by, *more_by, maintain_order=maintain_order))
    ((_, group),) = many.entries
    if not include_key:
        group.cols = group.drop(by, *more_by).cols
    return collect("dict", [many]) if as_dict else [Many(many.loop, [group])]


_METHODS: Final[dict[str, Callable[..., Value]]] = {
    "rows": _rows,
    "iter_rows": lambda frame, *, named=False, buffer_size=0: Items(_rows(frame, named=named)),
    "to_dicts": lambda frame: _rows(frame, named=True),
    "partition_by": _partition_by,
}
