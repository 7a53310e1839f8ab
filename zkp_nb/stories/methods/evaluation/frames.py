"""The columns of a pandas or polars frame, by the names that a commitment gives them."""

from __future__ import annotations

from collections.abc import Sequence

import pandas as pd

from zkp_nb.table.index import name_text
from zkp_nb.table.recorded.libraries import Frame


def column_names(frame: Frame) -> list[str]:
    """The committed names of a frame's columns, without its index."""
    return [*map(name_text, frame.columns.tolist() if isinstance(frame, pd.DataFrame) else frame.columns)]


def select_columns(frame: Frame, names: Sequence[str]) -> Frame:
    """The frame with only those of its columns, and at least one."""
    numbers = [number for number, name in enumerate(column_names(frame)) if name in names] or [0]
    return frame.iloc[:, numbers] if isinstance(frame, pd.DataFrame) else frame[:, numbers]
