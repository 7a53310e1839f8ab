"""What the runs of one compilation share about prepared data."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from zkp_nb.frontends.python.script import Location
from zkp_nb.stories.compiler.conventions.cut_points import CutPoint, RefusedStep, RowsRequest
from zkp_nb.stories.compiler.conventions.saved_rows import Cells


class PlainValues(NamedTuple):
    """What a plain run has saved, the top-level statements at which it raised an error, and its first refusal."""

    saved: Mapping[CutPoint, Path]
    failed: Collection[Location]
    refusal: RefusedStep | None


class LastChange(NamedTuple):
    """The last statement that changes a variable.

    Attributes:
        origins: the files of the sources that the variable then depends on.
        is_missing: it depends on code that a plain run skips, or that fails there.
    """

    line: int
    origins: frozenset[Path]
    is_missing: bool


@dataclass(eq=False)
class Preparation:
    """How one compilation gets prepared data.

    Attributes:
        folder: gets the files of the prepared sources. It must outlive the method's handover.
        scratch: gets the saved values. The plain run must be allowed to write there.
        run_plain: runs the notebook, and saves the values that are asked for.
        write: writes named columns to a Parquet file. The compiler's own calls cannot write.
        given: the values that the author's kernel holds.
        tries_steps: each changed table is computed on the data, and a column that fails counts as unknown.
        request, values: set by the survey, if the notebook needs one.
        last_changes: set by the compilation, for each variable that may hold rows.
        files: the file of each cut point and choice of its columns.
    """

    folder: Path
    scratch: Path
    run_plain: Callable[[RowsRequest], PlainValues]
    write: Callable[[Mapping[str, Cells], Path], None]
    given: Mapping[CutPoint, Path] = field(default_factory=dict)
    tries_steps: bool = False
    request: RowsRequest | None = None
    values: PlainValues | None = None
    last_changes: Mapping[str, LastChange] = field(default_factory=dict)
    files: dict[object, Path] = field(default_factory=dict)
