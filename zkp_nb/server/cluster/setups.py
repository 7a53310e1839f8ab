"""Gives a node the trusted setup of its cluster, through a local cache, and gives the cluster the node's own."""

from __future__ import annotations

import re
import shutil
import sys
import tempfile
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Final

from zkp_nb import srs
from zkp_nb.errors import SetupError, ZkpError
from zkp_nb.server.cluster.setup_store import KEY_FILE, SetupStore, StoredSetup, describe_folder
from zkp_nb.server.logs import describe, log

if TYPE_CHECKING:
    from zkp_nb._core import Srs
    from zkp_nb.proving import Prover

POLL_SECONDS: Final = 5.0
"""How often a node looks for a new setup, to fetch it before a job needs it. Jobs ask the database themselves."""


class ClusterSetups:
    """The cluster's setups, as one node uses them. Every method may raise `LedgerError` and `SetupError`.

    Args:
        store: where they are.
        make_prover: returns a prover for a setup.
    """

    def __init__(self, store: SetupStore, make_prover: Callable[[Srs], Prover]) -> None:
        self.is_overruled = False
        """Whether this node is configured with a ceremony's setup that is not the cluster's."""
        self._store = store
        self._make_prover = make_prover
        self._joining, self._loading = threading.Lock(), threading.Lock()
        self._has_joined = False
        self._own: StoredSetup | None = None
        # Only the last one, because a setup's points may take a large part of the node's memory.
        self._provers: dict[str, Prover] = {}
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._follow, name="zkp-setup", daemon=True)

    def start(self) -> None:
        """Joins the cluster and follows its setup in the background, as a large one takes minutes to copy."""
        self._thread.start()

    def stop(self) -> None:
        """Stops following it."""
        self._stopping.set()
        if self._thread.is_alive():
            self._thread.join(POLL_SECONDS)

    def current(self) -> StoredSetup:
        """The setup under which tables are committed."""
        with self._joining:
            if not self._has_joined:
                self._join()
        while (current := self._store.current()) is None:  # the database was restored to an earlier time
            self._join()
        return current

    def current_id(self) -> str | None:
        """The id of the `current` setup; None if there is none yet. It never waits for a setup to be copied."""
        current = self._store.current()
        return current.srs_id if current else None

    def rows_under(self, srs_id: str) -> int:
        """The most rows of a table under one of the cluster's setups; 0 for any other setup."""
        current = self.current()
        setup = current if current.srs_id == srs_id else self._store.get(srs_id)
        return setup.rows if setup else 0

    def prover(self, srs_id: str) -> Prover:
        """A prover for one of the cluster's setups."""
        with self._loading:
            if srs_id not in self._provers:
                if (setup := self._store.get(srs_id)) is None:
                    raise SetupError(
                        f"The cluster does not have the setup {srs_id[:16]}.",
                        todo="Connect again, and commit the tables again.",
                    )
                self._provers = {srs_id: self._make_prover(self._load(setup))}
            return self._provers[srs_id]

    def _join(self) -> None:
        """Stores the setup that this node already has, so that its commitments stay provable on every node."""
        from zkp_nb._core import Srs

        try:
            with _cache_errors():
                if (folder := srs.own_folder()) is not None:
                    srs_id = srs.srs_id_of((folder / KEY_FILE).read_bytes())
                    self._own = self._store.get(srs_id) or self._store.add(folder)
                    self._store.offer(self._own)
        except SetupError as error:
            log("error", "this node's own setup cannot be used, so it takes the cluster's", why=str(error))
        if self._store.current() is None:
            # Nodes that start together each draw a secret. One is stored, and the others leave no trace.
            with _temporary_folder() as drawn:
                Srs.dev(drawn)
                self._store.add_first(drawn / srs.DEVELOPMENT_FOLDER)
        self._has_joined = True

    def _load(self, setup: StoredSetup) -> Srs:
        from zkp_nb._core import Srs

        with _cache_errors():
            folder = _cached_folder(setup)
            self._store.fetch(setup, folder)
            loaded = Srs.dev(folder.parent) if setup.is_development else Srs.installed(folder)
        if loaded.srs_id.hex() != setup.srs_id:
            raise SetupError(
                f"The secret of the setup {setup.srs_id[:16]} does not belong to its verification key.",
                todo="The cluster's operator must install a setup with `zkp setup cluster FILE`.",
            )
        return loaded

    def _follow(self) -> None:
        followed, failure = "", ""
        while True:
            try:
                if (current := self.current()).srs_id != followed:
                    self.prover(current.srs_id)
                    self._announce(current)
                    followed = current.srs_id
                failure = ""
            except ZkpError as error:  # these messages hold nothing of a request
                if str(error) != failure and not self._stopping.is_set():
                    log("error", "the cluster's setup is not available", why=str(error), **describe(error))
                failure = str(error)
            if self._stopping.wait(POLL_SECONDS):
                return

    def _announce(self, current: StoredSetup) -> None:
        if current.is_development:
            log(
                "warning",
                "the cluster has a development setup, under which its operators could forge proofs",
                srs_id=current.srs_id,
                todo="Install a ceremony's setup with `zkp setup cluster FILE`.",
            )
        else:
            log("info", "the cluster has a ceremony's setup", srs_id=current.srs_id)
        own = self._own
        self.is_overruled = own is not None and not own.is_development and own.srs_id != current.srs_id
        if own is None or own.srs_id == current.srs_id:
            return
        todo = f"To commit under the node's setup, run `zkp setup cluster {own.srs_id}`."
        if not own.is_development:
            todo += " Otherwise remove the node's setup.powers, and run `zkp ceremony use dev` on it."
        log(
            # Nobody configured a development setup, so a ceremony is expected to replace it.
            "info" if own.is_development and not current.is_development else "error",
            "this node's own setup is not the cluster's, and serves only tables that were committed under it",
            own_srs_id=own.srs_id,
            srs_id=current.srs_id,
            todo=todo,
        )


def replace_setup(store: SetupStore, source: str, progress: Callable[[int, int], None] | None) -> str:
    """Makes a setup the cluster's, and returns its id.

    Args:
        source: a ceremony's file, "-" for one on standard input, or the id of a stored setup.

    Raises:
        SetupError: the ceremony does not hold, or there is no such file or setup. The cluster is then unchanged.
    """
    from zkp_nb.proving import ceremony

    if re.fullmatch(r"[0-9a-f]{64}", source):
        if (setup := store.get(source)) is None:
            raise SetupError(
                f"The cluster does not have the setup {source[:16]}.",
                todo="Name its ceremony's file, or one of the ids that `zkp setup cluster` lists.",
            )
    else:
        with _temporary_folder() as folder:
            path = Path(source) if source != "-" else _save_input(folder / "standard-input")
            setup = store.add(srs.setups_folder() / ceremony.install(path, progress), progress)
    store.choose(setup)
    return setup.srs_id


def _save_input(path: Path) -> Path:
    with path.open("wb") as file:
        shutil.copyfileobj(sys.stdin.buffer, file)
    if not path.stat().st_size:
        raise SetupError(
            "Standard input is empty.",
            todo="Redirect the ceremony's file to it, and pass -i to kubectl exec.",
        )
    return path


def _cached_folder(setup: StoredSetup) -> Path:
    if not setup.is_development:
        return srs.setups_folder() / setup.srs_id
    own = srs.cache_folder() / srs.DEVELOPMENT_FOLDER
    if (own / KEY_FILE).exists() and describe_folder(own) == setup:
        return own  # it may hold many generated points
    return srs.cache_folder() / "cluster-setups" / setup.srs_id / srs.DEVELOPMENT_FOLDER


@contextmanager
def _temporary_folder() -> Iterator[Path]:
    """A folder in the cache, since a container's /tmp is in memory."""
    with _cache_errors():
        srs.cache_folder().mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=srs.cache_folder()) as folder:
            yield Path(folder)


@contextmanager
def _cache_errors() -> Iterator[None]:
    from zkp_nb._core import CoreError

    try:
        yield
    except (CoreError, OSError) as error:
        raise SetupError(
            "A node cannot use its cache of the trusted setup.",
            why=str(error),
            todo="Its operator must see that the folder ZKP_NB_CACHE can be written and has room.",
        ) from error
