"""Patroni's `pre_promote` hook, which keeps a lagging server from becoming the primary after etcd was lost.

Patroni records the synchronous standby in etcd, under the key `sync`. Without that key, it promotes whichever server
starts first, and rewinds the others to that server's history. So while etcd has no high-water mark, this hook compares
the servers by the rule of `succession.py`.

For example, the server C was stopped while A and B logged an entry. etcd is then lost, and C starts first:

1. C takes Patroni's leader lock, and its hook waits for a second server.
2. B starts. C's hook finds that B has more, names B in `sync`, and fails, so C gives up the lock.
3. B takes the lock. Its hook finds that C has less, writes the marks, and succeeds. The nodes trust those marks.
"""

from __future__ import annotations

import sys
from pathlib import Path
from typing import Final

import click
import psycopg

from zkp_nb.errors import LedgerError
from zkp_nb.server.backups.database import database_logs
from zkp_nb.server.backups.resume import create_marks
from zkp_nb.server.cluster.mark import MARK_KEY
from zkp_nb.server.deploy.database_server import CREATED_KEY, DatabaseServer, Reporter, attempts
from zkp_nb.server.deploy.succession import TooFewWitnesses, Undecided, choose_primary, vouches_for_marks

_LOG: Final = Reporter("pre_promote")


def may_promote(server: DatabaseServer) -> bool:
    """Waits until it is known whether this server, which holds the leader lock, may be promoted."""
    is_comparing = False
    for _ in attempts():
        try:
            if not is_comparing and server.marks.get(MARK_KEY) is not None:
                return True
            if server.leader() != server.name:
                return False
            is_comparing = True
            # The key may name only this server, which would bar the others if this one died now. Patroni has just
            # written it so, or in quorum mode has left it as an earlier hook wrote it.
            server.patroni.delete("sync")
            return _compare(server)
        except TooFewWitnesses as reason:
            _LOG.say(
                f"{server.name} is not promoted yet. etcd has no high-water mark, and this server may lack entries."
                f" {reason} Start another database server with its data. If the others' data is lost for good,"
                f" compare the backups with this server, which has published {_published_sizes(server)}."
                " `zkp backups check --restore-from=LOCATION` prints their sizes, and `./deploy.sh restore` compares"
                " them by itself. Restore from the backups unless they have less or are unusable. Only then"
                f" run `{server.programs}/pg_ctl promote -D {server.data}` as PostgreSQL's user,"
                " and then `zkp backups resume`."
            )
        except (Undecided, LedgerError) as reason:
            _LOG.say(f"{server.name} is not promoted yet. {reason}")
    return False


def _published_sizes(server: DatabaseServer) -> str:
    with (
        psycopg.connect(server.conninfo, autocommit=True) as session,
        database_logs(session, only_published=True) as published,
    ):
        sizes = [f"{log.reader.size():,} entries of {log.key.name}" for log in published]
    return ", ".join(sizes) or "nothing"


def _compare(server: DatabaseServer) -> bool:
    is_new = server.marks.get(CREATED_KEY) is not None
    with server.read_own() as own, server.read_peers() as peers:
        best = choose_primary(own, peers, server.count, is_new=is_new)
    if server.leader() != own.name or not server.nominate(best.name, None):
        raise Undecided("Another server has changed Patroni's state.")
    if best is not own:
        _LOG.say(f"{own.name} is not promoted, because {best.name} has a longer history.")
    elif own.is_primary:
        _LOG.say(f"{own.name} was promoted by hand. The nodes sign only after `zkp backups resume`.")
    elif vouches_for_marks(own):
        _write_marks(server)
        _LOG.say(f"{own.name} has every acknowledged entry, and has written the high-water marks again.")
    return best is own


def _write_marks(server: DatabaseServer) -> None:
    with (
        psycopg.connect(server.conninfo, autocommit=True) as session,
        database_logs(session, only_published=True) as published,
    ):
        create_marks(server.marks, published)


@click.command()
@click.argument("patroni_config", type=click.Path(path_type=Path, exists=True))
def main(patroni_config: Path) -> None:
    """Exit with 0 once this server may be promoted, and with 1 if it may not."""
    try:
        is_allowed = may_promote(DatabaseServer(patroni_config))
    except psycopg.Error as error:
        _LOG.say(f"The servers cannot be compared, and Patroni will try again: {error}")
        is_allowed = False
    sys.exit(0 if is_allowed else 1)


if __name__ == "__main__":
    main()
