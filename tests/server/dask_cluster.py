"""A real Dask cluster on loopback, in the test's process."""

import socket

import distributed

from zkp_nb.server.jobs import dask_prover
from zkp_nb.server.settings import CryptoSection


class Dask:
    """A scheduler's address, at which a cluster can be started and stopped."""

    def __init__(self):
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", 0))
            self.port = probe.getsockname()[1]
        self.setting = {"dask_scheduler": f"tcp://127.0.0.1:{self.port}"}
        self.cluster = None

    def start(self, n_workers=1, memory_limit=0):
        self.cluster = distributed.LocalCluster(
            n_workers=n_workers, threads_per_worker=1, processes=False, memory_limit=memory_limit,
            protocol="tcp://", host="127.0.0.1", scheduler_port=self.port, dashboard_address="127.0.0.1:0",
            scheduler_kwargs={"dashboard": False},
        )  # fmt: skip

    def close(self):
        if self.cluster:
            self.cluster.close()

    @property
    def tasks_run(self):
        return sum(each.state.executed_count for each in self.cluster.workers.values())

    def prover(self):
        return dask_prover.DaskProver(CryptoSection(**self.setting))
