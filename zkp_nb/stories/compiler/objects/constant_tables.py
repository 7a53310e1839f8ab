"""Tables that hold no data, such as a public code list.

    codes = pd.read_csv("codes.csv")        # public, so this is a real frame
    names = [f"seen_{code}" for code in codes["code"]]
    visits.merge(codes, on="code")          # here its cells become constants of the plan

The script works on the real frame with pandas itself, so its values can name columns and files. The frame becomes
a stand-in only where it meets the data.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Final

import pandas as pd

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.merging import counter
from zkp_nb.frontends.pandas.table import Level, Table
from zkp_nb.frontends.relations.combining import one_row
from zkp_nb.stories.compiler.control_flow.merging import is_scalar
from zkp_nb.stories.compiler.objects.values import parts_of
from zkp_nb.stories.compiler.session import current
from zkp_nb.util.reasons import Reason

_MAX_ROWS: Final = 1000


def is_constant_table(value: object) -> bool:
    """Whether it is a real frame or series that may come from a public file, and that a plan can hold."""
    if not (isinstance(value, pd.DataFrame | pd.Series) and current().script.public):
        return False
    return isinstance(value, pd.DataFrame) or all(map(is_scalar, value))


def has_constant_table(value: object) -> bool:
    """Whether it is or holds such a table."""
    return bool(current().script.public) and any(map(is_constant_table, parts_of(value)))


def constant_stand_in(table: pd.DataFrame | pd.Series) -> Table:
    """The stand-in with the same labels and cells."""
    if not 0 < len(table) <= _MAX_ROWS:
        raise Unsupported(
            Reason(
                f"A public table that is combined with the data must have between 1 and {_MAX_ROWS:,} rows.",
                code="public-option",
            ),
            todo="Leave out its --public, and have it handed over as a source.",
        )
    numbers = counter(one_row([]), len(table))
    levels = None
    if table.index.name is not None or not table.index.equals(pd.RangeIndex(len(table))):
        levels = [
            Level(name, _column(numbers.col, pd.Series(table.index.get_level_values(level))))
            for level, name in enumerate(table.index.names)
        ]
    frame = pd.DataFrame(table)
    cols = [c.guarded(_column, numbers.col, column) for _, column in frame.items()]
    stand_in = DataFrame(numbers.rows, levels, frame.columns.copy(), cols)
    return stand_in if isinstance(table, pd.DataFrame) else stand_in.series(table.name, stand_in.col)


def _column(row_number: Col, cells: pd.Series) -> Col:
    categories = getattr(cells.dtype, "categories", None)
    return replace(
        c.once(c.mapped(row_number, dict(enumerate(cells)))),
        nullable=cells.hasnans,
        masked=getattr(cells.dtype, "na_value", None) is pd.NA,
        categories=None if categories is None else tuple(map(c.plain, categories)),
        is_python=False,
    )
