"""The trusted setups that clients send, so that a server proves under any number of agreements.

A client uploads the bases of its agreement in a `setup` job. If they pass their check, that upload is kept for a while,
and any node installs it in its cache when a job needs it. Nothing here must last: a client sends a lost setup again.
"""

from __future__ import annotations

import os
import shutil
import tempfile
import time
from collections.abc import Callable
from contextlib import suppress
from io import BufferedReader
from pathlib import Path
from typing import TYPE_CHECKING, Final
from weakref import WeakKeyDictionary

from zkp_nb import srs
from zkp_nb.errors import ProvingInterrupted, SetupError
from zkp_nb.progress import Progress, stage
from zkp_nb.server.jobs.model import Claimed, SentSetup
from zkp_nb.server.jobs.store import SqlJobs
from zkp_nb.server.jobs.uploads import Digested

if TYPE_CHECKING:
    from zkp_nb._core import Srs
    from zkp_nb.proving.protocol import Prover

_UNUSED_SECONDS: Final = 600.0
"""A cached setup is deleted once no node has marked it for this long. Several nodes may share a cache."""


class SentSetups:
    """The sent setups, as one node uses them. Every method may raise `LedgerError`.

    Args:
        jobs: keeps their uploads.
        make_prover: returns a prover for a setup.
    """

    def __init__(self, jobs: SqlJobs, make_prover: Callable[[Srs], Prover]) -> None:
        self._jobs = jobs
        self._make_prover = make_prover
        self._in_use: WeakKeyDictionary[Prover, str] = WeakKeyDictionary()

    def find(self, srs_id: str) -> SentSetup | None:
        """The kept upload of this setup that holds the most rows."""
        uploads = [
            setup
            for setup in self._jobs.sent_setups()
            if setup.srs_id == srs_id and not self._jobs.drop_if_lost(setup)
        ]
        return max(uploads, key=lambda setup: setup.rows, default=None)

    def receive(self, claimed: Claimed, report: Progress) -> dict[str, str | int]:
        """Runs a `setup` job, and returns its result. Raises `SetupError` if the bases are malformed."""
        with claimed.open(0) as upload:
            installed = _install(claimed.id, upload, claimed.request.uploads[0].sha256, report)
        return {"srs_id": installed.srs_id.hex(), "rows": srs.usable_rows(installed)}

    def prover(self, setup: SentSetup, report: Progress) -> Prover:
        """A prover for one job, so that the setup's points leave the memory when the job ends."""
        installed = _cached(setup)
        if installed is None:
            with self._jobs.open_upload(setup.job, 0) as upload:
                installed = _install(setup.job, upload, setup.sha256, report)
        prover = self._make_prover(installed)
        self._in_use[prover] = setup.job
        return prover

    def tidy(self) -> None:
        """Marks the cached setups that are still needed, and deletes those that no node has marked lately."""
        needed = {setup.job for setup in self._jobs.sent_setups()} | {*self._in_use.values()}
        for folder in _cache().glob("*"):
            with suppress(OSError):
                if folder.name in needed:
                    os.utime(folder)
                elif time.time() - folder.stat().st_mtime > _UNUSED_SECONDS:
                    shutil.rmtree(folder)


def _cache() -> Path:
    return srs.cache_folder() / "sent-setups"


def _cached(setup: SentSetup) -> Srs | None:
    from zkp_nb import _core

    with suppress(_core.CoreError):
        installed = _core.Srs.installed(_cache() / setup.job / setup.srs_id)
        if srs.usable_rows(installed) == setup.rows and installed.is_intact(installed.held_lanes):
            return installed
    return None


def _install(job: str, upload: BufferedReader, sha256: str, report: Progress) -> Srs:
    from zkp_nb import _core

    folder = _cache() / job
    progress = stage(report, "set-up")
    try:
        folder.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=folder) as scratch:  # A container's /tmp is in memory.
            file = Path(scratch, "upload")
            digested = Digested(upload, sha256)
            with file.open("wb") as copy:
                shutil.copyfileobj(digested, copy)
            digested.check()
            try:
                bases = _core.Bases.read(file, progress)
            except _core.CoreError:
                raise _malformed("It is no file of bases.") from None
        return bases.install(folder, progress)
    except _core.Rejected as error:
        raise _malformed(str(error)) from None
    except _core.Interrupted as error:
        raise ProvingInterrupted("Installing the setup was stopped.") from error
    except (_core.CoreError, OSError) as error:
        raise SetupError(
            "A node cannot store the agreement's trusted setup.",
            todo="Its operator must see that the folder ZKP_NB_CACHE can be written and has room.",
        ) from error


def _malformed(why: str) -> SetupError:
    return SetupError(
        "The uploaded setup is malformed.", why=why, todo="Send the setup.bases of an agreement."
    )
