"""The downtime that Prometheus derives from the probes, on a simulated clock."""

from random import Random
from statistics import mean

import pytest

from zkp_nb.server.deploy.probe import ProbeHistory

INTERVAL = 15
TIMEOUT = 10
OUTAGE_START = 60
TICKS = range(0, 300, INTERVAL)


def scraped_values(random, outage, *, hangs):
    """One exporter's samples. Its probes and its scrapes each have their own phase."""
    probe_phase = random.uniform(-2 * INTERVAL, -INTERVAL)
    scrape_phase = random.uniform(0, INTERVAL)
    probes = []
    for tick in TICKS:
        started = tick + probe_phase
        remaining = max(0, OUTAGE_START + outage - started) if started >= OUTAGE_START else 0
        patience = TIMEOUT if hangs else 0
        probes.append((started, started + min(remaining, patience), remaining <= patience))
    history = ProbeHistory(INTERVAL)
    for tick in TICKS:
        now = tick + scrape_phase
        while probes and probes[0][1] <= now:
            started, ended, has_succeeded = probes.pop(0)
            history.add(started, ended, has_succeeded=has_succeeded)
        yield history.is_available(now)


@pytest.mark.parametrize("hangs", [True, False])
@pytest.mark.parametrize("outage", [0, 30, 100])
def test_three_exporters_measure_the_length_of_an_outage(outage, hangs):
    random = Random(outage)
    downtimes = []
    for _ in range(300):
        exporters = [scraped_values(random, outage, hangs=hangs) for _ in range(3)]
        failed_samples = sum(not any(values) for values in zip(*exporters, strict=True))
        downtimes.append(INTERVAL * failed_samples)
    assert mean(downtimes) == pytest.approx(outage, rel=0.25)


def test_the_first_success_is_reported_at_once():
    history = ProbeHistory(INTERVAL)
    history.add(0, 10, has_succeeded=False)
    assert not history.is_available(12)
    history.add(15, 16, has_succeeded=True)
    assert history.is_available(16)
