"""Chooses the size of an agreement's setup, and finds the outputs that no setup can hold."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.proving.evaluation.plans import Tables
from zkp_nb.srs import MAX_ROWS, MAX_SMALL_ROWS
from zkp_nb.stories.methods.checks.report import Difference
from zkp_nb.stories.methods.checks.sizing.estimate import OutputSize
from zkp_nb.util.reason_kinds import warning_note
from zkp_nb.util.shared_work import shared_by

MAX_DEFAULT_SETUP: Final = 1 << 18
"""Unless the user states the rows of the real tables, a setup grows no further. It then takes about 20 MB."""

_NEARLY_DEFAULT: Final = MAX_SMALL_ROWS * 9 // 10
"""The next size of setup costs several times more, so by default an agreement rather holds a few rows less."""

_HEADROOM: Final = 2
"""Real strings may be so many times longer or more varied than the dummy ones, and a join have as many more pairs."""


class SetupSize(NamedTuple):
    """The rows of the setup to make, and the lines that its maker should read."""

    rows: int
    notes: Sequence[str]


def oversized_outputs(method: Method, dummies: Tables, rows: int) -> list[Difference]:
    """A difference for each output that no setup holds for sources of `rows` rows."""
    if all(needed <= MAX_ROWS for needed in _needed_rows(method, dummies, rows).values()):
        return []
    return [
        Difference(
            name,
            f"tables of {rows:,} rows",
            f"its proof would need a setup for about {needed:,} rows, and the largest has {MAX_ROWS:,}. "
            f"The costly step is {_size_of(method, (name,), dummies).costly_step()}. "
            "Simplify that step, lower --rows, or overrule this estimate with --no-check",
        )
        for (name,), needed in _needed_alone(method, dummies, rows).items()
        if needed > MAX_ROWS >= rows
    ]


def setup_size(method: Method, dummies: Tables, rows: int | None) -> SetupSize:
    """The setup for sources of `rows` rows, or by default of as many as a setup of moderate size allows."""
    wanted = rows or MAX_SMALL_ROWS
    needs = _needed_rows(method, dummies, wanted)
    notes = [
        f"Note: The size of the proof of {fence(name)} could not be estimated. The handover will check it."
        for name in method.outputs
        if not any(name in names for names in needs)
    ]
    if _setup_rows(method, dummies, rows or _NEARLY_DEFAULT) <= max(wanted, MAX_SMALL_ROWS):
        return SetupSize(wanted, notes)
    names = max(needs, key=needs.__getitem__)
    if needs[names] > wanted:
        size = _size_of(method, names, dummies)
        notes.append(
            f"Note: For sources of {wanted:,} rows, the proof of {fence(size.costly_output())} needs a setup for "
            f"about {needs[names]:,} rows. The costly step is {size.costly_step()}."
        )
    least = rows or min(_setup_rows(method, dummies, wanted), MAX_DEFAULT_SETUP)
    promised = rows or _dummy_rows(dummies)
    if oversized := [fence(difference.output) for difference in oversized_outputs(method, dummies, promised)]:
        notes.append(
            warning_note(
                f"no setup is large enough for {listed(oversized)} on {promised:,} rows, so expect the handover "
                "to fail. Simplify the costly step, or leave that result out."
            )
        )
        others = (
            needed for needed in _needed_alone(method, dummies, promised).values() if needed <= MAX_ROWS
        )
        return SetupSize(max([least, *others]), notes)
    return SetupSize(max(least, min(_setup_rows(method, dummies, promised), MAX_ROWS)), notes)


def fits_narrow_setup(method: Method, dummies: Tables, rows: int | None) -> bool:
    """Whether its proofs have only tables with the rows of one large source, and tiny ones.

    A table of medium size would need more lanes than that source. The handover checks that the real data give none.
    """
    if not rows or rows <= MAX_SMALL_ROWS or len(method.sources) > 1 or method.rule:
        return False
    try:
        return _size_of(method, (*method.outputs,), dummies).has_one_growing_size()
    except ZkpError:
        return False


def source_capacity(method: Method, dummies: Tables, setup_rows: int) -> int:
    """About how many rows the sources may have under a setup of that size."""
    needed = partial(_setup_rows, method, dummies)
    # From below, since sources that no setup holds take an estimate for each output.
    limit = 1
    while limit < setup_rows and needed(limit) <= setup_rows:
        limit *= 2
    return bisect_right(range(1, min(limit, setup_rows) + 1), setup_rows, key=needed)


def _setup_rows(method: Method, dummies: Tables, rows: int) -> int:
    """The setup for all outputs that can be estimated, with headroom where the real values matter."""
    sizes = [rows]
    for names, needed in _needed_rows(method, dummies, rows).items():
        is_uncertain = needed > rows and _size_of(method, names, dummies).depends_on_values()
        sizes.append(max(needed, min(_HEADROOM * needed, MAX_ROWS)) if is_uncertain else needed)
    return max(sizes)


def _needed_rows(method: Method, dummies: Tables, rows: int) -> dict[tuple[str, ...], int]:
    """The setup for all outputs together. If that cannot be estimated or made, for each that can be alone."""
    names = (*method.outputs,)
    with suppress(ZkpError):
        if (needed := _size_of(method, names, dummies).setup_rows(rows)) <= MAX_ROWS:
            return {names: needed}
    return _needed_alone(method, dummies, rows)


def _needed_alone(method: Method, dummies: Tables, rows: int) -> dict[tuple[str, ...], int]:
    needs: dict[tuple[str, ...], int] = {}
    for name in method.outputs:
        with suppress(ZkpError):
            needs[name,] = _size_of(method, (name,), dummies).setup_rows(rows)
    return needs


def _dummy_rows(dummies: Tables) -> int:
    return max(1, *(dummy.table.n_rows for dummy in dummies.values()))


# One command has one set of dummy data, but may make its method several times, with fewer outputs.
@shared_by(lambda method, names, _: (names, *(method.outputs[name] for name in names), method.rule is None))
def _size_of(method: Method, names: tuple[str, ...], dummies: Tables) -> OutputSize:
    return OutputSize(method, names, dummies)
