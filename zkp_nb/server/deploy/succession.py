"""Decides which database server may lead, and what an empty one may do. The hooks of Patroni carry this out.

The invariant: **of any two servers that have forgotten nothing, at least one has each acknowledged entry.** An entry is
acknowledged once two of the three servers have it, and any two pairs of three share a server.

A server that has forgotten nothing is a *witness*. It has kept its disk, or has since caught up with a primary, which
had every entry. An empty server is no witness. Neither is a copy of a standby, which has only what that standby had.
So the longest history among two witnesses is complete, whichever server holds Patroni's lock.

Where no witness is left, nothing shows that the key has signed before. A database is therefore created only with a
*permit*. One server gets it when the signing key is generated, and creating the database uses it up.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum, auto

from zkp_nb.server.deploy.replicas import Replica, longest


class Undecided(Exception):
    """The servers cannot be compared yet. The message says why."""


class TooFewWitnesses(Undecided):
    """The servers that answer may all lack an acknowledged entry."""


def choose_primary(own: Replica, peers: Sequence[Replica], servers: int, *, is_new: bool) -> Replica:
    """Returns the server to which the holder of the lock yields, or the holder if it may be promoted.

    Args:
        own: the holder of the lock, while etcd has no high-water mark.
        peers: the other servers that answer.
        servers: how many the cluster has.
        is_new: etcd is older than the database, so it would have the mark of any entry.

    Raises:
        Undecided: the holder must wait.
    """
    if own.is_primary:  # It was promoted by hand, and the nodes fence it.
        return own
    replicas = [own, *(peer for peer in peers if peer.system == own.system)]
    best = _find_longest(replicas)
    # A restored or a new database is alone until it leads, and signs nothing that could conflict.
    may_lead_alone = own.is_fenced or (is_new and not own.stored)
    if best is own and not may_lead_alone:
        _require_witnesses(replicas, servers)
    return best


def vouches_for_marks(chosen: Replica) -> bool:
    """Whether the logs of the server that `choose_primary` lets lead may become the high-water marks."""
    return bool(chosen.stored) and not chosen.is_unconfirmed


def choose_successor(peers: Sequence[Replica], servers: int) -> Replica:
    """Returns the server that has every acknowledged entry, for an empty one whose place it takes.

    Raises:
        Undecided: the empty server must wait.
    """
    replicas = [peer for peer in peers if peer.system == peers[0].system]
    _require_witnesses(replicas, servers)
    return _find_longest(replicas)


@dataclass(frozen=True)
class Election:
    """What etcd says about the database.

    Attributes:
        has_database: whether it knows of a database or of a log.
        leader: the holder of Patroni's lock.
        candidates: the servers that Patroni's key `sync` names as complete; empty without that key.
    """

    has_database: bool
    leader: str | None
    candidates: frozenset[str]


class Admission(Enum):
    """What an empty server does next."""

    CREATE = auto()
    COPY = auto()
    RESIGN = auto()
    WAIT = auto()


def admit_empty_server(name: str, election: Election, *, has_permit: bool) -> Admission:
    """Returns what a server without data does next."""
    if has_permit and not election.has_database:
        return Admission.CREATE
    if election.candidates == {name}:  # Patroni would wait for the lost disk for ever.
        return Admission.RESIGN if election.leader is None else Admission.WAIT
    # A lock in this server's name is a leftover, which will expire.
    return Admission.WAIT if election.leader in (None, name) else Admission.COPY


def _require_witnesses(replicas: Sequence[Replica], servers: int) -> None:
    witnesses = [replica for replica in replicas if not replica.is_copy_of_standby]
    if len(witnesses) >= servers - 1:
        return
    sentences = [f"{servers - 1} servers must answer with their own data, and {len(witnesses)} did."]
    for replica in replicas:
        if replica.is_copy_of_standby:
            sentences.append(f"{replica.name} was copied from a standby, and does not count.")
    raise TooFewWitnesses(" ".join(sentences))


def _find_longest(replicas: Sequence[Replica]) -> Replica:
    if replaying := [replica.name for replica in replicas if replica.is_replaying]:
        raise Undecided(f"The WAL is still being replayed on {' and '.join(replaying)}.")
    best = longest(replicas)
    if best is None:
        raise Undecided(
            "The servers have published different entries, so the log has forked."
            " Copy their data folders, and see Missing entries in the manual."
        )
    return best
