"""Patroni's `pre_promote` hook, which keeps a lagging server from becoming the primary after etcd was lost.

Patroni records the synchronous standby in etcd, under the key `sync`. Without that key, it promotes whichever server
starts first, and rewinds the others to that server's history. So while etcd has no high-water mark, this hook compares
the servers. Every acknowledged entry is on two of the three, so the longer history of any two is complete.

For example, the server C was stopped while A and B logged an entry. etcd is then lost, and C starts first:

1. C takes Patroni's leader lock, and its hook waits for a second server.
2. B starts. C's hook finds that B has more, names B in `sync`, and fails, so C gives up the lock.
3. B takes the lock. Its hook finds that C has less, writes the marks, and succeeds. The nodes trust those marks.
"""

from __future__ import annotations

import json
import os
import sys
import time
from collections.abc import Mapping, Sequence
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any, Final

import click
import psycopg
import yaml
from psycopg.conninfo import make_conninfo

from zkp_nb.errors import LedgerError
from zkp_nb.server.backups.database import database_logs
from zkp_nb.server.backups.resume import create_marks
from zkp_nb.server.cluster.coordination import Coordination
from zkp_nb.server.cluster.mark import MARK_KEY
from zkp_nb.server.deploy.replicas import Replica, longest, read_replica
from zkp_nb.server.settings import ClusterSection

_PAUSE_SECONDS: Final = 1
_REMINDER_SECONDS: Final = 60


class _Undecided(Exception):
    """The servers cannot be compared yet. The message says why."""


class _Promotion:
    """One attempt to promote this server, whose Patroni holds the leader lock.

    Args:
        patroni: Patroni's settings.
        cluster_id: names the high-water marks.
        database: the name of the ledger's database.
        peers: the name, host and port of each other server.
    """

    def __init__(
        self,
        patroni: Mapping[str, Any],
        cluster_id: str,
        database: str,
        peers: Sequence[tuple[str, str, int]],
    ) -> None:
        etcd, postgres = patroni["etcd3"], patroni["postgresql"]
        settings = ClusterSection(
            cluster_id=cluster_id,
            etcd_endpoints=tuple(f"https://{address}" for address in etcd["hosts"].split(",")),
            etcd_authority=etcd["cacert"],
            etcd_certificate=etcd["cert"],
            etcd_private_key=etcd["key"],
        )
        self._marks = Coordination(settings)
        self._patroni = Coordination(settings, f"/service/{patroni['scope']}/")
        self._name: str = patroni["name"]
        self._by_hand = f"{postgres['bin_dir']}/pg_ctl promote -D {postgres['data_dir']}"
        superuser = dict(postgres["authentication"]["superuser"])
        login = make_conninfo(user=superuser.pop("username"), dbname=database, connect_timeout=3, **superuser)
        own_port = postgres["listen"].rpartition(":")[2]
        self._own = make_conninfo(
            login, host=postgres["parameters"]["unix_socket_directories"], port=own_port
        )
        self._peers = {name: make_conninfo(login, host=host, port=port) for name, host, port in peers}

    def decide(self) -> bool:
        """Waits until it is known whether this server may be promoted."""
        parent, last_reason, last_time = os.getppid(), "", 0.0
        is_comparing = False
        while os.getppid() == parent:  # A Patroni that is killed leaves its hook running.
            try:
                if not is_comparing and self._marks.get(MARK_KEY) is not None:
                    return True
                if not self._holds_lock():
                    return False
                is_comparing = True
                # Patroni has just named this server there, which would bar the others if this one died now.
                self._patroni.delete("sync")
                return self._compare()
            except (_Undecided, LedgerError) as reason:
                if str(reason) != last_reason or time.monotonic() > last_time + _REMINDER_SECONDS:
                    _say(f"{self._name} is not promoted yet. {reason}")
                    last_reason, last_time = str(reason), time.monotonic()
            time.sleep(_PAUSE_SECONDS)
        return False

    def _compare(self) -> bool:
        with ExitStack() as stack:
            own = stack.enter_context(read_replica(self._name, self._own))
            if own.is_primary:
                _say(f"{self._name} was promoted by hand. The nodes sign only after `zkp backups resume`.")
                return self._choose(own)
            peers = []
            for name, conninfo in self._peers.items():
                with suppress(psycopg.Error):
                    peers.append(stack.enter_context(read_replica(name, conninfo)))
            peers = [peer for peer in peers if peer.system == own.system]
            best = _find_longest([own, *peers])
            if best is not own:
                _say(f"{self._name} is not promoted, because {best.name} has a longer history.")
                return self._choose(best)
            # A restored or a new database is alone until it leads, and signs nothing that could conflict.
            if own.stored and not own.is_fenced:
                self._require_witness(peers)
        self._choose(own)
        if own.stored and not own.is_unconfirmed:
            self._write_marks()
            _say(f"{self._name} has every acknowledged entry, and has written the high-water marks again.")
        return True

    def _require_witness(self, peers: Sequence[Replica]) -> None:
        # Patroni fills an empty server from the holder of the lock, even while that is a standby.
        witnesses = [peer for peer in peers if not peer.is_copy_of_standby]
        if len(witnesses) < len(self._peers) - 1:  # Two absent servers may share an entry that no other has.
            copies = "".join(f" {peer.name} was copied from a standby, and does not count." for peer in peers)
            raise _Undecided(
                f"etcd has no high-water mark, and this server may lack entries.{copies}"
                " Start another database server with its data. If the others' data is lost for good,"
                f" run `{self._by_hand}` as PostgreSQL's user, and then `zkp backups resume`."
            )

    def _holds_lock(self) -> bool:
        leader = self._patroni.get("leader")
        return leader is not None and leader.value.decode() == self._name

    def _choose(self, replica: Replica) -> bool:
        """Makes a server the only one that Patroni may promote. Returns whether it is this one."""
        state = {"leader": replica.name, "sync_standby": None, "quorum": 0}
        if not (self._holds_lock() and self._patroni.swap("sync", json.dumps(state).encode(), None)):
            raise _Undecided("Another server has changed Patroni's state.")
        return replica.name == self._name

    def _write_marks(self) -> None:
        with (
            psycopg.connect(self._own, autocommit=True) as session,
            database_logs(session, only_published=True) as published,
        ):
            create_marks(self._marks, published)


def _find_longest(replicas: Sequence[Replica]) -> Replica:
    if replaying := [replica.name for replica in replicas if replica.is_replaying]:
        raise _Undecided(f"The WAL is still being replayed on {' and '.join(replaying)}.")
    best = longest(replicas)
    if best is None:
        raise _Undecided(
            "The servers have published different entries, so the log has forked."
            " Copy their data folders, and see Missing entries in docs/backups.md."
        )
    return best


def _say(text: str) -> None:
    click.echo(f"pre_promote: {text}", err=True)


@click.command()
@click.option("--patroni-config", type=click.Path(path_type=Path, exists=True), required=True)
@click.option("--cluster-id", required=True)
@click.option("--database", required=True)
@click.option("--peer", type=(str, str, int), multiple=True, metavar="NAME HOST PORT")
def main(patroni_config: Path, cluster_id: str, database: str, peer: Sequence[tuple[str, str, int]]) -> None:
    """Exit with 0 once this server may be promoted, and with 1 if it may not."""
    promotion = _Promotion(yaml.safe_load(patroni_config.read_text("utf-8")), cluster_id, database, peer)
    try:
        is_allowed = promotion.decide()
    except psycopg.Error as error:
        _say(f"The servers cannot be compared, and Patroni will try again: {error}")
        is_allowed = False
    sys.exit(0 if is_allowed else 1)


if __name__ == "__main__":
    main()
