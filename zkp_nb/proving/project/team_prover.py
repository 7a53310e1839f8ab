"""Proves locally under a server's trusted setup, since the trails of a team can join only under one setup."""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from functools import cached_property
from itertools import batched
from typing import TYPE_CHECKING, Final

from zkp_nb import _core, srs
from zkp_nb.ledger.lineage import MAX_DATASETS
from zkp_nb.progress import Progress, stage
from zkp_nb.proving import LocalProver
from zkp_nb.proving.served_setups import ServedSetup, fetched_setup
from zkp_nb.proving.vault import Vault
from zkp_nb.verification.own_setups import remember_servers_setup

if TYPE_CHECKING:
    from zkp_nb.circuits.programs.program import Program
    from zkp_nb.ledger.remote import RemoteLedger

_JOINED_NOTE: Final = "setup of ledger "
_MAX_TABLES: Final = 10_000


class TeamProver(LocalProver):
    """The local prover of a project on a server. It settles its setup on first use.

    It keeps the user's own setup if they have chosen one, if the project has logged tables under their development
    setup, or if the server offers none.

    Args:
        vault: returns the project's vault, which is opened later.
    """

    def __init__(self, ledger: RemoteLedger, vault: Callable[[], Vault]) -> None:
        super().__init__()
        self._ledger = ledger
        self._vault = vault

    @property
    def has_servers_setup(self) -> bool:
        """Whether it works under the server's setup."""
        return self._served is not None

    def has_no_setup_yet(self) -> bool:
        return self._served is None and super().has_no_setup_yet()

    def verification_key(self) -> bytes:
        return self._served.key if self._served else super().verification_key()

    def srs(
        self, depth: int = srs.MIN_DEPTH, lanes: int = 1, progress: Callable[[int, int], None] | None = None
    ) -> _core.Srs:
        if self._served is None:
            return super().srs(depth, lanes, progress)
        self._srs = self._served.with_grid(depth, lanes, progress)
        return self._srs

    def _prepare_for(self, programs: Sequence[Program], progress: Progress | None) -> None:
        for program in programs if self._served else ():
            self.srs(program.depth, _core.lanes_in_use(program.to_json()), stage(progress, "set-up"))

    @cached_property
    def _served(self) -> ServedSetup | None:
        """The server's setup, unless the project keeps the user's own."""
        is_demanded = os.environ.get("ZKP_NB_SETUP") == srs.SERVERS and srs.override() is None
        if not is_demanded and srs.is_chosen():
            return None
        note = _JOINED_NOTE + self._ledger.id
        joined_id = self._vault().note(note)
        own_id = srs.development_id()
        if self._ledger.has_announced(own_id):  # The server runs under this user's account.
            return None
        if own_id and not (joined_id or is_demanded) and self._has_logged_under(own_id):
            return None
        key = self._servers_key(joined_id)
        if key is None or srs.srs_id_of(key) == own_id:
            return None
        served = ServedSetup(self._ledger, key)
        remember_servers_setup(served.id)
        if joined_id != served.id:
            self._vault().put_note(note, "", served.id)
        return served

    def _servers_key(self, joined_id: str | None) -> bytes | None:
        """The key of the server's setup. If it no longer offers one, the project's tables keep their ids."""
        copy = fetched_setup(joined_id) if joined_id else None
        if copy and self._ledger.has_announced(copy.srs_id.hex()):
            return copy.verification_key
        if offered := self._ledger.offered_setup():
            return offered.key
        return copy.verification_key if copy else None

    def _has_logged_under(self, srs_id: str) -> bool:
        """Whether the server's ledger has one of the project's tables under a setup."""
        pages = batched(self._vault().newest(_MAX_TABLES), MAX_DATASETS, strict=False)
        return any(record.srs_id == srs_id for page in pages for record in self._ledger.records(page))
