"""Clients that log proofs while something breaks, and what they hold against the operator afterwards."""

from __future__ import annotations

import base64
import threading
import time
from collections import defaultdict
from collections.abc import Callable
from contextlib import closing, suppress
from functools import partial
from pathlib import Path

import httpx
import pandas as pd

from tests.server.conftest import bearer, body_of
from tests.server.deploy.cluster import lasting_token, remote_ledger, report, until
from zkp_nb.formats.merkle import verify_consistency
from zkp_nb.formats.note import Checkpoint, VerifierKey
from zkp_nb.ledger import ProofEntry
from zkp_nb.proving import LocalProver, claims
from zkp_nb.proving.project import Project
from zkp_nb.server.deploy.local.cluster import LocalCluster

PAUSE = 0.5
"""Seconds between two requests of a client: the processors are needed for what is tested."""


class Proofs(LocalProver):
    """Real proofs of one filter. Each is blinded anew, so each is another entry, and the node verifies it."""

    def __init__(self, cluster: LocalCluster, folder: Path) -> None:
        super().__init__()
        self._one_at_a_time = threading.Lock()
        people = pd.DataFrame({"age": range(60)})
        with closing(Project(folder / "project", self, remote_ledger(cluster, folder))) as project:
            project.prove(people[people.age >= 18], [claims.filter("age >= 18")], parents=[people])

    def prove(self, task, progress=None):
        self._last_task = task
        return super().prove(task, progress)

    def new(self) -> ProofEntry:
        with self._one_at_a_time:
            task = self._last_task
            texts = tuple(base64.b64encode(each).decode() for each in self.prove(task))
            layouts = task.statement.layouts(task.records)
        return ProofEntry(statement=task.statement.document(), proofs=texts, layouts=layouts, prover="load")


class Load:
    """Proofs from the SDK and from a plain HTTP client of each machine's nginx, each sent until it is acknowledged.

    Readers meanwhile collect checkpoints from every node. At the end, nothing acknowledged may be lost or moved, every
    checkpoint must be part of the one log, and the SDK must have raised nothing.

    Attributes:
        errors: by machine, what its plain client got instead of an acknowledgement.
        acknowledged: by machine, how many of its plain client's proofs.
        by_sdk: how many of the SDK's proofs.
        roots: by size, those of the checkpoints that any node showed.
        gap: longest time without any acknowledgement, in seconds.
    """

    def __init__(self, cluster: LocalCluster, proofs: Proofs, name: str, folder: Path) -> None:
        self._cluster, self._proofs, self._name = cluster, proofs, name
        self._ledger = remote_ledger(cluster, folder)
        self._first = self._ledger.size
        self._indices: dict[bytes, int] = {}
        self._ending, self._given_up, self._lock = threading.Event(), threading.Event(), threading.Lock()
        work = [
            partial(each, machine) for each in (self._submit, self._watch) for machine in cluster.machines
        ]
        self._threads = [
            threading.Thread(target=self._guard, args=[each], daemon=True) for each in (*work, self._append)
        ]
        self._failed: list[BaseException] = []
        self._last: float | None = None
        self.errors: dict[str, list[str]] = defaultdict(list)
        self.acknowledged = dict.fromkeys(cluster.machines, 0)
        self.roots: dict[int, set[bytes]] = defaultdict(set)
        self.by_sdk = 0
        self.gap = 0.0

    def __enter__(self) -> Load:
        for thread in self._threads:
            thread.start()
        self.more()
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        self._ending.set()
        try:
            if kind is None:
                until(self._ended, f"a proof is never acknowledged: {self.all_errors()[-3:]}")
                self._check()
        finally:
            self._given_up.set()
            self._ledger.close()

    def all_errors(self) -> list[str]:
        return [error for errors in list(self.errors.values()) for error in errors]

    def more(self, entries: int = 8) -> None:
        """Wait until so many more proofs are acknowledged."""
        wanted = len(self._indices) + entries
        until(lambda: self._failed or len(self._indices) >= wanted, "no proof is acknowledged")
        if self._failed:
            raise self._failed[0]

    def _ended(self) -> bool:
        return not any(thread.is_alive() for thread in self._threads)

    def _guard(self, work: Callable[[], None]) -> None:
        try:
            work()
        except BaseException as error:  # noqa: BLE001  # raised again where the test sees it
            self._failed.append(error)

    def _client(self, url: str, timeout: float) -> httpx.Client:
        tls = self._cluster.tls()
        tls.load_cert_chain(self._cluster.folder / "ledger-1/node.pem")  # a node asks for it, nginx does not
        headers = bearer(lasting_token(self._cluster))
        return httpx.Client(base_url=url, headers=headers, verify=tls, timeout=timeout, trust_env=False)

    def _note(self, entry: ProofEntry, index: int) -> None:
        with self._lock:
            self._indices[entry.leaf()] = index
            now = time.monotonic()
            self.gap, self._last = max(self.gap, now - (self._last or now)), now

    def _append(self) -> None:
        while not self._ending.wait(PAUSE):
            entry = self._proofs.new()
            self._note(entry, self._ledger.append(entry, verifier=lambda *_: None))
            self.by_sdk += 1

    def _submit(self, machine: str) -> None:
        with self._client(self._cluster.url_of(machine, "public"), 120) as client:
            while not self._ending.wait(PAUSE):
                entry = self._proofs.new()
                while error := self._post(client, entry):
                    self.errors[machine].append(error)
                    if self._given_up.wait(PAUSE):
                        return
                self.acknowledged[machine] += 1

    def _post(self, client: httpx.Client, entry: ProofEntry) -> str | None:
        try:
            answer = client.post("/api/v1/entries", json=body_of(entry))
        except httpx.TransportError as error:
            return repr(error)
        assert not answer.is_client_error, answer.text
        if not answer.is_success:
            return f"{answer.status_code} {answer.text[:300]}"
        self._note(entry, answer.json()["index"])
        return None

    def _watch(self, machine: str) -> None:
        key = VerifierKey.parse(self._ledger.key)
        with self._client(self._cluster.url_of(machine, "node"), 3) as client:
            while not self._ending.wait(PAUSE):
                with suppress(httpx.TransportError):
                    answer = client.get("/api/v1/checkpoint")
                    if answer.is_success:
                        shown = Checkpoint.open(answer.content, key)
                        with self._lock:
                            self.roots[shown.size].add(shown.root)

    def _check(self) -> None:
        if self._failed:
            raise self._failed[0]
        ledger = self._ledger
        head = Checkpoint.open(ledger.checkpoint(), VerifierKey.parse(ledger.key))
        assert {
            each.entry.leaf(): each.index for each in ledger.entries(self._first, head.size)
        } == self._indices
        assert self.roots
        for size, roots in self.roots.items():
            (root,) = roots
            verify_consistency(size, head.size, root, head.root, ledger.consistency(size, head.size))
        report(
            self._name,
            f"{len(self._indices)} proofs acknowledged, none lost; longest write gap {self.gap:.1f} s;"
            f" checkpoints of {len(self.roots)} sizes, one root each;"
            f" {len(self.all_errors())} errors for plain HTTP clients, none for the SDK",
        )
