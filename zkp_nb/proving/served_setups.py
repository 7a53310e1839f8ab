"""The copy of a server's trusted setup, which grows with the tables (specification: ceremonies, "A server's setup").

The server may know the setup's secret, and wrong points could make a proof reveal cells. So the engine checks each
point before its first use. The copy is kept apart from installed setups, and cannot be chosen as one.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

from zkp_nb import _core, srs
from zkp_nb.errors import ProvingInterrupted, SetupError
from zkp_nb.proving.setup_size import key_grids
from zkp_nb.util.files import write_atomically
from zkp_nb.util.interruption import is_cancelled

if TYPE_CHECKING:
    from zkp_nb.ledger.remote import RemoteLedger

    Progress = Callable[[int, int], None]


def fetched_setup(srs_id: str) -> _core.Srs | None:
    """Returns this user's copy of a server's setup, or None if there is none."""
    with suppress(_core.CoreError):
        setup = _core.Srs.installed(_folder() / srs_id)
        if setup.srs_id.hex() == srs_id:
            return setup
    return None


def _folder() -> Path:
    return srs.cache_folder() / "server-setups"


class ServedSetup:
    """The setup that a server offers. Its points are fetched when a table needs them."""

    def __init__(self, server: RemoteLedger, key: bytes) -> None:
        self._server = server
        self._setup: _core.Srs | None = None
        self.key = key
        self.id = srs.srs_id_of(key)

    def with_grid(self, depth: int, lanes: int, progress: Progress | None) -> _core.Srs:
        """Returns the setup with the checked points for that many lanes of a grid.

        Raises:
            SetupError: it is too small, its points are wrong, or they cannot be stored.
            LedgerError: the server cannot be reached, or refuses.
        """
        most_lanes, depths = key_grids(self.key)
        if depth not in depths or lanes > most_lanes:
            raise _too_small(srs.most_rows(most_lanes, depths))
        try:
            self._setup = setup = self._setup or fetched_setup(self.id) or self._install(progress)
            if lacking := setup.lacking(depth, lanes):
                self._check_room(srs.most_rows(lanes, [depth]))
            for file, start, end in lacking:
                write_atomically(file, self._fetch_lanes(depth, start, end, progress))
            setup.prepare(depth, lanes, progress)
        except _core.Interrupted as error:
            raise _stopped() from error
        except _core.Rejected as error:
            raise _wrong_points(str(error)) from None
        except (_core.CoreError, OSError) as error:
            self._setup = None
            raise SetupError(
                "The copy of the server's trusted setup cannot be used.",
                why=str(error),
                todo=f"Delete {_folder() / self.id}, and see that its parent can be written and has room.",
            ) from error
        return setup

    def _check_room(self, rows: int) -> None:
        """A server may have fewer lanes than its key allows."""
        offered = self._server.offered_setup()
        if offered and offered.key == self.key and rows > offered.rows:
            raise _too_small(offered.rows)

    def _install(self, progress: Progress | None) -> _core.Srs:
        if progress:
            progress(0, 0)
        return _core.Srs.install_first_points(
            self.key, self._server.first_points(self.id), _folder(), progress
        )

    def _fetch_lanes(self, depth: int, start: int, end: int, progress: Progress | None) -> Iterator[bytes]:
        step = max(1, srs.MAX_SENT_POINTS // depth)
        for first in range(start, end, step):
            if is_cancelled():
                raise _stopped()
            if progress:
                progress(first - start, end - start)
            last = min(first + step, end)
            points = self._server.lane_points(self.id, depth, first, last)
            if len(points) != (last - first) * depth * srs.POINT_BYTES:
                raise _wrong_points("Some are missing, or there are too many.")
            yield points


def _too_small(rows: int) -> SetupError:
    return SetupError(
        f"The server's trusted setup holds tables of {rows:,} rows at most.",
        todo=f"Ask its operator for a larger one, or use your own with ZKP_NB_SETUP={srs.DEVELOPMENT}.",
    )


def _stopped() -> ProvingInterrupted:
    return ProvingInterrupted("Fetching the server's setup was stopped.", todo="Run it again to go on.")


def _wrong_points(cause: str) -> SetupError:
    return SetupError(
        "The server sent wrong points for its trusted setup, so they were not used.",
        why=cause,
        todo=f"Tell its operator. To work under your own setup meanwhile, set ZKP_NB_SETUP={srs.DEVELOPMENT}.",
    )
