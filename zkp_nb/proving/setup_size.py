"""The size of a trusted setup: the rows that it holds, and computing its points for all of them."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

from zkp_nb.errors import ProvingInterrupted, SetupError
from zkp_nb.proving.setup_headers import held_lanes, key_of_bases, parse_bases_header
from zkp_nb.srs import POINT_BYTES, lanes_to_send, most_rows, setups_folder, srs_id_of, usable_lanes

_LANES: Final = slice(14, 18)
_SUM_OF_DEPTHS: Final = slice(18, 22)
"""Fields of a verification key (docs/specification/encodings.md)."""


def key_grids(verification_key: bytes) -> tuple[int, list[int]]:
    """The lanes and the depths of a setup."""
    total = int.from_bytes(verification_key[_SUM_OF_DEPTHS])
    depths = [1 << bit for bit in range(total.bit_length()) if total >> bit & 1]
    return int.from_bytes(verification_key[_LANES]), depths


def size_of_bases(beginning: bytes) -> int | None:
    """Returns the length of the file of bases that begins with these bytes; None if it is no such file."""
    if (header := parse_bases_header(beginning)) is None:
        return None
    lanes, depths = key_grids(header.key)
    if not depths or header.lanes > lanes:
        return None
    *smaller, deepest = depths
    grid_points = lanes * sum(smaller) + header.lanes * deepest
    return header.size + POINT_BYTES * (16 * max(deepest, lanes) + 3 * lanes + grid_points)


def capacity_of(verification_key: bytes) -> int:
    """The most rows of a table under a setup. The key may be all that the client of a remote prover has."""
    from zkp_nb import _core

    lanes, depths = key_grids(verification_key)
    with suppress(_core.CoreError):
        lanes = usable_lanes(_core.Srs.installed(setups_folder() / srs_id_of(verification_key)))
    return most_rows(lanes, depths)


def has_room(rows: int, held_lanes: int, lanes: int, depths: Sequence[int]) -> bool:
    """Whether a setup with these grids, and that many lanes of the deepest, serves tables of up to that many rows."""
    return rows <= most_rows(held_lanes, depths) and lanes_to_send(rows, lanes, depths) <= held_lanes


def bases_with_room(folder: Path, rows: int) -> list[Path]:
    """The files of bases in a folder that are named after their setup and hold that many rows, the smallest first."""
    files = []
    for file in folder.glob("[!.]*.bases"):
        with suppress(OSError):
            key = key_of_bases(file)
            if srs_id_of(key) == file.stem and has_room(rows, held_lanes(file), *key_grids(key)):
                files.append((file.stat().st_size, file))
    return [file for _, file in sorted(files)]


def installed_has_room(srs_id: str, rows: int) -> bool:
    """Whether an installed setup is intact, and serves tables of up to that many rows."""
    from zkp_nb import _core

    with suppress(_core.CoreError, _core.Rejected):
        setup = _core.Srs.installed(setups_folder() / srs_id)
        return has_room(rows, setup.held_lanes, *setup.grids) and setup.is_intact()
    return False


def complete_setup(folder: Path, progress: Callable[[int, int], None] | None = None) -> None:
    """Computes all points that an installed setup still lacks.

    Raises:
        SetupError: it is damaged, or the folder cannot be written.
        ProvingInterrupted: it was stopped; what was finished is kept.
    """
    from zkp_nb import _core

    try:
        setup = _core.Srs.installed(folder)
        lanes, depths = setup.grids
        for depth in depths:
            setup.grid_files(depth, setup.held_lanes if depth == max(depths) else lanes, progress)
    except _core.Interrupted as error:
        raise ProvingInterrupted("Making the setup was stopped.", todo="Run it again to go on.") from error
    except _core.CoreError as error:
        raise SetupError(
            "The setup cannot be completed.",
            why=str(error),
            todo=f"See that {folder} can be written and has room, and install the setup again.",
        ) from error
