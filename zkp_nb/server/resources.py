"""Metrics of the processor, memory, disk and network, so that a node needs no separate exporter."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

import psutil
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily, Metric
from prometheus_client.registry import Collector

from zkp_nb.util.memory import container_memory


class Resources(Collector):
    """Reads the operating system's counters at each scrape.

    Args:
        data_folder: the disk that holds it is reported.
        memory_limit: bytes that the node's process may use.
    """

    def __init__(self, data_folder: Path, memory_limit: int) -> None:
        self._folder = data_folder.absolute()
        self._limit = memory_limit

    def collect(self) -> Iterator[Metric]:
        """Whatever this system reports; a sandbox may hide some of it."""
        for part in (self._processor, self._memory, self._disk, self._network):
            with suppress(OSError, psutil.Error):
                yield from part()

    def _processor(self) -> Iterator[Metric]:
        times = psutil.cpu_times()._asdict()
        # Linux counts guests' time in `user` and `nice` too.
        total = sum(seconds for mode, seconds in times.items() if not mode.startswith("guest"))
        idle = times["idle"] + times.get("iowait", 0.0)
        yield CounterMetricFamily("zkp_machine_cpu_seconds", "Time of all processors.", total)
        yield CounterMetricFamily("zkp_machine_cpu_idle_seconds", "Idle time of all processors.", idle)
        own = psutil.Process().cpu_times()
        yield CounterMetricFamily(
            "zkp_node_cpu_seconds", "Processor time of the node.", own.user + own.system
        )

    def _memory(self) -> Iterator[Metric]:
        machine = psutil.virtual_memory()
        scopes = {
            "node": (psutil.Process().memory_info().rss, self._limit),
            "machine": (machine.total - machine.available, machine.total),
        }
        container = container_memory()
        if container is not None and container[1] < machine.total:
            scopes["container"] = container
        used = GaugeMetricFamily("zkp_memory_used_bytes", "Memory in use.", labels=["scope"])
        limit = GaugeMetricFamily("zkp_memory_limit_bytes", "Memory that may be used.", labels=["scope"])
        for scope, (taken, most) in scopes.items():
            used.add_metric([scope], taken)
            limit.add_metric([scope], most)
        fullest = max(100 * taken / most for taken, most in scopes.values())
        yield from (used, limit)
        yield GaugeMetricFamily("memory_usage_percent", "Use of the memory limit that is fullest.", fullest)

    def _disk(self) -> Iterator[Metric]:
        # A cluster's node may never create its data folder.
        folder = next(each for each in (self._folder, *self._folder.parents) if each.exists())
        disk = psutil.disk_usage(str(folder))
        yield GaugeMetricFamily("zkp_disk_free_bytes", "Free space for the data folder.", disk.free)
        yield GaugeMetricFamily("zkp_disk_used_bytes", "Used space on the data folder's disk.", disk.used)

    def _network(self) -> Iterator[Metric]:
        interfaces = psutil.net_io_counters(pernic=True).values()
        traffic = CounterMetricFamily("zkp_network_bytes", "Traffic of all interfaces.", labels=["direction"])
        traffic.add_metric(["received"], sum(each.bytes_recv for each in interfaces))
        traffic.add_metric(["sent"], sum(each.bytes_sent for each in interfaces))
        yield traffic
