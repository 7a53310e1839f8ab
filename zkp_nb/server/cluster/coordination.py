"""A minimal etcd client: get, put, delete, compare-and-swap, and keys with a lease."""

from __future__ import annotations

import base64
from collections.abc import Callable
from dataclasses import dataclass
from typing import TypeVar
from urllib.parse import urlsplit

from etcd3gw import Etcd3Client
from etcd3gw.exceptions import Etcd3Exception
from requests import Session

from zkp_nb.errors import LedgerError
from zkp_nb.server.settings import ClusterSection
from zkp_nb.server.spans import span

T = TypeVar("T")


@dataclass(frozen=True)
class Kept:
    """A value in etcd.

    Attributes:
        key: its name within the cluster.
        value: its bytes.
        created: etcd's revision when the key was made; of two keys, the older has the lower one.
        modified: etcd's revision when it was last written.
    """

    key: str
    value: bytes
    created: int
    modified: int


class Coordination:
    """The cluster's keys in etcd. Every answer is of a majority of its members (a linearizable read).

    Args:
        settings: endpoints and certificates; the cluster's name is the beginning of all keys.
        prefix: another beginning, for the keys of another program.
    """

    def __init__(self, settings: ClusterSection, prefix: str = "") -> None:
        self._prefix = prefix or f"/zkp-ledger/{settings.cluster_id}/"
        self._clients = [_client(each, settings) for each in settings.etcd_endpoints]
        self.failures = 0
        """How often no member has answered."""

    def get(self, key: str) -> Kept | None:
        """The value of a key, None where there is none.

        Raises:
            LedgerError: no majority answers.
        """
        return next(iter(self._ask(lambda client: self._read(client, key, None))), None)

    def below(self, folder: str) -> list[Kept]:
        """All keys that begin with `folder`, the oldest first."""
        end = self._prefix + folder[:-1] + chr(ord(folder[-1]) + 1)
        return self._ask(lambda client: self._read(client, folder, end))

    def swap(self, key: str, value: bytes, before: Kept | None) -> bool:
        """Write a key unless somebody has written it since `before` was read; whether it was written.

        Where the answer is lost, the write may have happened; read again to see.
        """
        encoded = _encode((self._prefix + key).encode())
        condition = {
            "key": encoded,
            "target": "MOD",
            "result": "EQUAL",
            "mod_revision": 0 if before is None else before.modified,
        }
        put = {"request_put": {"key": encoded, "value": _encode(value)}}
        answer = self._ask(lambda client: client.transaction({"compare": [condition], "success": [put]}))
        return bool(answer.get("succeeded", False))

    def delete(self, key: str) -> None:
        """Remove a key, if it exists."""
        self._ask(lambda client: client.delete(self._prefix + key))

    def lease(self, seconds: int) -> int:
        """A new lease: keys that are written under it vanish once it has not been kept for so long."""
        return self._ask(lambda client: int(client.lease(seconds).id))

    def keep(self, lease: int) -> bool:
        """Keep a lease; False where it has run out."""
        url = "/lease/keepalive"
        answer = self._ask(lambda client: client.post(client.get_url(url), json={"ID": lease}))
        return int(answer["result"].get("TTL", 0)) > 0

    def put(self, key: str, value: bytes, lease: int) -> None:
        """Write a key under a lease, or for good if that is 0."""
        body = {"key": _encode((self._prefix + key).encode()), "value": _encode(value), "lease": lease}
        self._ask(lambda client: client.post(client.get_url("/kv/put"), json=body))

    def revoke(self, lease: int) -> None:
        """End a lease, and with it its keys."""
        self._ask(lambda client: client.post(client.get_url("/lease/revoke"), json={"ID": lease}))

    def _read(self, client: Etcd3Client, key: str, end: str | None) -> list[Kept]:
        found = client.get(
            self._prefix + key, metadata=True, sort_order="ascend", sort_target="create", range_end=end
        )
        return [
            Kept(
                about["key"].decode().removeprefix(self._prefix),
                value, int(about["create_revision"]), int(about["mod_revision"]),
            )
            for value, about in found
        ]  # fmt: skip

    def _ask(self, question: Callable[[Etcd3Client], T]) -> T:
        """The first answer; the member that gave it is asked first the next time."""
        for client in list(self._clients):
            try:
                with span("etcd"):
                    answer = question(client)
            except Etcd3Exception:
                continue
            if client is not self._clients[0]:
                self._clients = [client, *(each for each in self._clients if each is not client)]
            return answer
        self.failures += 1
        raise LedgerError(
            "The cluster's etcd does not answer.",
            why="None of [cluster] etcd_endpoints does, or they have no majority.",
            todo="Reading goes on. Try again in a few seconds; see to etcd if it lasts.",
        )


def _client(endpoint: str, settings: ClusterSection) -> Etcd3Client:
    address = urlsplit(endpoint)
    session = Session()
    # Else a proxy or an authority that the environment names for the outside would win over the settings.
    session.trust_env = False
    if settings.etcd_authority is not None:
        session.verify = str(settings.etcd_authority)
    if settings.etcd_certificate is not None:
        session.cert = (str(settings.etcd_certificate), str(settings.etcd_private_key))
    return Etcd3Client(
        host=address.hostname or "", port=address.port or 2379, protocol=address.scheme,
        timeout=settings.etcd_timeout, session=session,
    )  # fmt: skip


def _encode(value: bytes) -> str:
    return base64.b64encode(value).decode()
