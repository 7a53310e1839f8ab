"""Chooses the size of an agreement's setup, and finds the outputs that no setup can hold."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Sequence
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.methods.checking.report import Difference
from zkp_nb.methods.evaluation import Tables
from zkp_nb.methods.sizing.estimate import OutputSize
from zkp_nb.srs import MAX_ROWS, MAX_SMALL_ROWS
from zkp_nb.util.shared_work import shared_by

MAX_DEFAULT_SETUP: Final = 1 << 18
"""Unless the user states the rows of the real tables, a setup grows no further. It then takes about 20 MB."""

_NEARLY_DEFAULT: Final = MAX_SMALL_ROWS * 11 // 10
"""The next size of setup costs several times more, so by default an agreement rather holds a few rows less."""


class SetupSize(NamedTuple):
    """The rows of the setup to make, and the lines that its maker should read."""

    rows: int
    notes: Sequence[str]


def oversized_outputs(method: Method, dummies: Tables, rows: int) -> list[Difference]:
    """A difference for each output that no setup holds for sources of `rows` rows."""
    return [
        Difference(
            name,
            f"tables of {rows:,} rows",
            f"its proof would need a setup for about {needed:,} rows, and the largest has {MAX_ROWS:,}. "
            f"The costly step is {_size_of(method, name, dummies).costly_step()}. "
            "Simplify that step, lower --rows, or overrule this estimate with --no-check",
        )
        for name, needed in _needed_rows(method, dummies, rows).items()
        if needed > MAX_ROWS >= rows
    ]


def setup_size(method: Method, dummies: Tables, rows: int | None) -> SetupSize:
    """The setup for sources of `rows` rows, or by default of as many as a setup of moderate size allows."""
    wanted = rows or MAX_SMALL_ROWS
    needs = _needed_rows(method, dummies, wanted)
    notes = [
        f"Note: The size of the proof of {fence(name)} could not be estimated. The handover will check it."
        for name in method.outputs
        if name not in needs
    ]
    name = max(needs, key=needs.__getitem__, default="")
    if not name or needs[name] <= (max(rows, MAX_SMALL_ROWS) if rows else _NEARLY_DEFAULT):
        return SetupSize(wanted, notes)
    notes.append(
        f"Note: For sources of {wanted:,} rows, the proof of {fence(name)} needs a setup for about "
        f"{needs[name]:,} rows. The costly step is {_size_of(method, name, dummies).costly_step()}."
    )
    least = rows or min(needs[name], MAX_DEFAULT_SETUP)
    required = _needed_rows(method, dummies, rows or _dummy_rows(dummies)).values()
    return SetupSize(max([least, *(needed for needed in required if needed <= MAX_ROWS)]), notes)


def fits_narrow_setup(method: Method, dummies: Tables, rows: int | None) -> bool:
    """Whether its proofs have only tables with the rows of one large source, and tiny ones.

    A table of medium size would need more lanes than that source. The handover checks that the real data give none.
    """
    if not rows or rows <= MAX_SMALL_ROWS or len(method.sources) > 1 or method.rule:
        return False
    try:
        return all(_size_of(method, name, dummies).has_one_growing_size() for name in method.outputs)
    except ZkpError:
        return False


def source_capacity(method: Method, dummies: Tables, setup_rows: int) -> int:
    """About how many rows the sources may have under a setup of that size."""

    def most_needed(rows: int) -> int:
        return max(_needed_rows(method, dummies, rows).values(), default=rows)

    return bisect_right(range(1, setup_rows + 1), setup_rows, key=most_needed)


def _needed_rows(method: Method, dummies: Tables, rows: int) -> dict[str, int]:
    """The setup for each output that can be estimated."""
    needs = {}
    for name in method.outputs:
        try:
            needs[name] = _size_of(method, name, dummies).setup_rows(rows)
        except ZkpError:
            continue
    return needs


def _dummy_rows(dummies: Tables) -> int:
    return max(1, *(dummy.table.n_rows for dummy in dummies.values()))


# One command has one set of dummy data, but may make its method several times, with fewer outputs.
@shared_by(lambda method, name, _: (method.outputs[name], method.rule is None))
def _size_of(method: Method, name: str, dummies: Tables) -> OutputSize:
    return OutputSize(method, name, dummies)
