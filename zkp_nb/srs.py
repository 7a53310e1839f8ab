"""Trusted setups (SRS): their sizes, where they are stored, and which one is in use.

See `zkp_nb.verification.trust` for how far each can be trusted.
"""

from __future__ import annotations

import hashlib
import os
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import contextmanager, nullcontext, suppress
from contextvars import ContextVar
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Final

import platformdirs

from zkp_nb.errors import ProvingInterrupted, SetupError
from zkp_nb.util.encoding import decode_text
from zkp_nb.util.files import data_folder, save, write_atomically
from zkp_nb.util.locks import file_lock

if TYPE_CHECKING:
    from zkp_nb._core import Srs

LANES: Final = 16_384
"""Lanes of a setup's grids, `B`."""

MIN_LANES: Final = 4
"""Fewest lanes that a program can have, `B'`."""

_FEWEST_LANES: Final = 1024
"""The minimum number of lanes, since even a small table may use this many."""

_FEWEST_HELD_LANES: Final = 512
"""The minimum number of lanes of a deep grid. A small table may fill this many in a proof that also has a large one."""

_FEWEST_NARROW_LANES: Final = 256
"""The same for a narrow setup, whose method has no table of medium size beside a large one."""

BLINDING: Final = 3
"""Blinding positions of a lane."""

MIN_DEPTH: Final = 64
"""Depth `A` of the grids of small tables."""

MAX_DEPTH: Final = 1024
"""That of all others: whatever is done to a lane then stays in a near cache, however many rows there are."""

MAX_SMALL_ROWS: Final = (MIN_DEPTH - BLINDING) * 512 - 1
"""Most rows of a small table: 31,231. With more it would have more lanes than a large one of half a million rows, and a
proof about both takes as long as if the large one had them, too."""

MAX_ROWS: Final = (MAX_DEPTH - BLINDING) * LANES - 1
"""Most rows of a table: 16,728,063."""

DEVELOPMENT: Final = "dev"
"""Names the user's own development setup where another one could be chosen."""

SERVERS: Final = "server"
"""In `$ZKP_NB_SETUP`, names the setup of the project's server. Without a server it means `DEVELOPMENT`."""

POINT_BYTES: Final = 32
"""The size of an encoded point."""

MAX_SENT_POINTS: Final = 2**18
"""Most points of a grid that a server sends in one answer."""

DEVELOPMENT_FOLDER: Final = "dev-srs"
"""Where the engine keeps a development setup, below the folder that it is given."""


@dataclass(frozen=True)
class SetupOverride:
    """The setup that `using` selects.

    Attributes:
        lanes: the lanes of its deepest grid that all parties have. This machine may have more.
    """

    srs_id: str
    lanes: int


_OVERRIDE: Final = ContextVar[SetupOverride | None]("setup", default=None)


def table_depth(n_rows: int) -> int:
    """The depth of a table of `n_rows` rows.

    Raises:
        SetupError: the table has more than `MAX_ROWS` rows.
    """
    if n_rows <= MAX_ROWS:
        return MIN_DEPTH if n_rows <= MAX_SMALL_ROWS else MAX_DEPTH
    raise SetupError(
        f"A table of {n_rows:,} rows is larger than the largest grid.",
        why=f"A setup of this version holds {MAX_ROWS:,} rows.",
        todo='Commit it in partitions: zkp.of(frame, memory="8GB").commit().',
    )


def most_rows(lanes: int, depths: Sequence[int]) -> int:
    """The maximum row count of a table on the grids of such a setup."""
    rows = (max(depths) - BLINDING) * lanes - 1
    return rows if max(depths) > MIN_DEPTH else min(rows, MAX_SMALL_ROWS)


def grids_for(rows: int) -> tuple[int, list[int]]:
    """The lanes and depths of the smallest setup for tables of that many rows."""
    if not 0 < rows <= MAX_ROWS:
        raise SetupError(f"No setup holds tables of {rows:,} rows.", why=f"The largest have {MAX_ROWS:,}.")
    if rows <= MAX_SMALL_ROWS:
        return _FEWEST_LANES, [MIN_DEPTH]
    lanes = _FEWEST_LANES
    while lanes < LANES and rows > most_rows(lanes, [MAX_DEPTH]):
        lanes *= 2
    return lanes, [MIN_DEPTH, MAX_DEPTH]


def lanes_to_send(rows: int, lanes: int, depths: Sequence[int], *, is_narrow: bool = False) -> int:
    """How many lanes of a setup's deepest grid tables of that many rows need."""
    if [*depths] != [MIN_DEPTH, MAX_DEPTH]:
        return lanes
    needed = _FEWEST_NARROW_LANES if is_narrow else _FEWEST_HELD_LANES
    while rows > most_rows(needed, depths):
        needed *= 2
    return min(needed, lanes)


def usable_lanes(srs: Srs) -> int:
    """How many lanes of its deepest grid a table may fill."""
    agreed = override()
    if agreed and agreed.srs_id == srs.srs_id.hex():
        return min(agreed.lanes, srs.held_lanes)
    return srs.held_lanes


def usable_rows(srs: Srs) -> int:
    """The maximum row count of a table under a setup."""
    return most_rows(usable_lanes(srs), srs.grids[1])


def srs_id_of(verification_key: bytes) -> str:
    """`srs_id` in hex: the SHA-256 of a verification key's encoding."""
    return hashlib.sha256(verification_key).hexdigest()


def cache_folder() -> Path:
    """Where trusted setups are stored: `$ZKP_NB_CACHE`, else the user's cache folder."""
    return Path(os.environ.get("ZKP_NB_CACHE") or platformdirs.user_cache_path("zkp-nb"))


def setups_folder() -> Path:
    """Where setups from ceremonies are stored, each in a folder named after its `srs_id`."""
    return cache_folder() / "setups"


def known_key(srs_id: str) -> bytes | None:
    """The verification key of a setup that this user has, whether in use or not."""
    for folder in (setups_folder() / srs_id, cache_folder() / DEVELOPMENT_FOLDER):
        with suppress(OSError):
            key = (folder / "vk").read_bytes()
            if srs_id_of(key) == srs_id:
                return key
    return None


def chosen() -> str | None:
    """The `srs_id` of the setup in use: `$ZKP_NB_SETUP`, else the last `choose`; None is the development setup.

    Raises:
        SetupError: it is not installed.
    """
    agreed = override()
    named = agreed.srs_id if agreed else os.environ.get("ZKP_NB_SETUP")
    try:
        wanted = named or decode_text(_choice().read_bytes()).strip()
    except FileNotFoundError:
        return None
    except (OSError, UnicodeDecodeError) as error:
        raise SetupError(
            f"{_choice()} cannot be read.", why=str(error), todo="Remove it, and choose again."
        ) from error
    if wanted in (DEVELOPMENT, SERVERS):
        return None
    if not (setups_folder() / wanted / "vk").exists():
        raise SetupError(
            f"The setup {wanted[:16]} is in use, but not installed.",
            todo="Install it again with `zkp setup public` or `zkp ceremony use FILE`, "
            "or go back with `zkp ceremony use dev`.",
        )
    return wanted


def is_named() -> bool:
    """Returns whether an agreement or the environment names the setup of this work."""
    return override() is not None or os.environ.get("ZKP_NB_SETUP", "") not in ("", SERVERS)


def is_chosen() -> bool:
    """Returns whether the user has named or chosen a setup. Raises as `chosen`."""
    return is_named() or chosen() is not None


def development_id() -> str:
    """Returns the id of the user's development setup, or "" if they have none. It generates none."""
    with using(DEVELOPMENT):
        return "" if is_unmade() else current_srs().srs_id.hex()


def override() -> SetupOverride | None:
    """The setup of the enclosing `using`, if any."""
    return _OVERRIDE.get()


@contextmanager
def using(srs_id: str, lanes: int = LANES) -> Iterator[None]:
    """Overrides `chosen` with an installed setup, in this thread alone."""
    token = _OVERRIDE.set(SetupOverride(srs_id, lanes))
    try:
        yield
    finally:
        _OVERRIDE.reset(token)


def choose(srs_id: str | None) -> None:
    """Selects an installed setup, or None for the development setup, for everything committed from now on.

    Raises:
        SetupError: the choice cannot be saved.
    """
    try:
        cache_folder().mkdir(parents=True, exist_ok=True)
        write_atomically(_choice(), f"{srs_id or DEVELOPMENT}\n")
    except OSError as error:
        raise SetupError(f"{_choice()} cannot be written.", why=f"{error.strerror}.") from error


def own_folder() -> Path | None:
    """The folder of the setup in use; None if that is a development setup that has yet to be generated.

    Raises:
        SetupError: the chosen setup is not installed.
    """
    if installed := chosen():
        return setups_folder() / installed
    if is_unmade():
        return None
    _development(cache_folder())  # restores what was deleted from the cache
    return cache_folder() / DEVELOPMENT_FOLDER


def is_unmade() -> bool:
    """Returns whether the setup in use is a development setup that has yet to be generated. It loads none."""
    if chosen() or (cache_folder() / DEVELOPMENT_FOLDER / "trapdoor").exists():
        return False
    return bool(os.environ.get("ZKP_NB_CACHE")) or not _kept_secret().exists()


def other_setup(named: str, used: str) -> SetupError:
    """The error for a client that commits under another setup than its server."""
    return SetupError(
        f"The server commits under the setup {used[:16]}, not {named[:16]}, so nothing was logged.",
        why="Its setup has changed since you connected.",
        todo="Connect again or restart the kernel, and repeat the step.",
    )


def development_secret_path() -> Path:
    """Returns the lasting place of the secret from which the user's development setup is generated."""
    if os.environ.get("ZKP_NB_CACHE"):
        return cache_folder() / DEVELOPMENT_FOLDER / "trapdoor"
    return _kept_secret()


def _kept_secret() -> Path:
    return data_folder() / "development-set-up"


def _choice() -> Path:
    return cache_folder() / "in-use"


def current_srs(
    depth: int = MIN_DEPTH,
    lanes: int = 1,
    progress: Callable[[int, int], None] | None = None,
    known: Srs | None = None,
) -> Srs:
    """The trusted setup in use. Its points are computed as far as they are needed.

    Args:
        depth, lanes: the grid that is needed.
        known: the setup, if it is already loaded.

    Raises:
        SetupError: it cannot be made, read or written, or is too small.
        ProvingInterrupted: it was stopped; what was finished is kept.
    """
    from zkp_nb import _core

    folder = cache_folder()
    installed = None if known else chosen()
    try:
        folder.mkdir(parents=True, exist_ok=True)
        srs = known or (
            _core.Srs.installed(setups_folder() / installed) if installed else _development(folder)
        )
        check_grid(srs, depth, lanes)
        srs.prepare(depth, lanes, progress)
        return srs
    except _core.Interrupted as error:
        raise ProvingInterrupted("Making the setup was stopped.", todo="Run it again to go on.") from error
    except _core.Rejected as error:
        raise wrong_bases(error) from None
    except (_core.CoreError, OSError) as error:
        raise SetupError(
            "The setup cannot be used.",
            why=str(error),
            todo=f"See that {folder} can be written and has room, or name another folder in ZKP_NB_CACHE.",
        ) from error


def wrong_bases(cause: Exception) -> SetupError:
    """The error for points of an installed setup that fail their check when they are first needed."""
    return SetupError(
        "The setup's points for a table of this size are wrong, so they were not used.",
        why=str(cause),
        todo="Ask for the file that brought the setup again, and repeat the command with it.",
    )


def check_grid(srs: Srs, depth: int, lanes: int) -> None:
    """Refuses a grid that the setup does not have.

    Raises:
        SetupError: the setup is too small.
    """
    most, depths = srs.grids
    if depth == max(depths):
        most = usable_lanes(srs)
    if depth not in depths or lanes > most:
        raise SetupError(
            f"The setup in use holds tables of {usable_rows(srs):,} rows at most.",
            todo="Get a larger one with `zkp agree --rows N`, `zkp setup public --rows N` or a new ceremony, "
            "or commit the table in parts.",
        )


def check_mixed_sizes(srs: Srs, sizes: Collection[int]) -> None:
    """Refuses tables with these row counts if each fits a narrow setup, but one proof cannot have them all.

    Raises:
        SetupError: a small table has more lanes than the deep grid of a large one.
    """
    small = max((rows for rows in sizes if rows <= MAX_SMALL_ROWS), default=0)
    lanes = usable_lanes(srs)
    if max(sizes, default=0) > MAX_SMALL_ROWS and small > most_rows(lanes, [MIN_DEPTH]):
        raise SetupError(
            f"The setup is too small for a proof about tables of {max(sizes):,} and {small:,} rows together.",
            todo=f"Ask for a new agreement from `zkp agree --rows {most_rows(_FEWEST_HELD_LANES, [MAX_DEPTH])}`.",
        )


def _development(folder: Path) -> Srs:
    """The user's development setup, which is generated once.

    Some systems empty caches on their own, and a commitment stays bound to its setup. So the secret from which the
    setup is generated is also kept in the user's data folder. Naming another cache folder gives a separate setup.
    """
    from zkp_nb import _core

    if os.environ.get("ZKP_NB_CACHE"):
        return _core.Srs.dev(folder)
    used, kept = folder / DEVELOPMENT_FOLDER / "trapdoor", _kept_secret()
    # Containers that share the data folder but not the cache must not each draw a secret.
    with nullcontext() if kept.exists() else file_lock(kept):
        if kept.exists() and not used.exists():
            used.parent.mkdir(parents=True, exist_ok=True)
            save(used, "", kept.read_bytes(), "The setup", private=True)
        srs = _core.Srs.dev(folder)
        if not kept.exists() or kept.read_bytes() != used.read_bytes():
            save(kept, "", used.read_bytes(), "The setup", private=True)
    return srs
