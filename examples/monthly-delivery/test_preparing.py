"""Fails as soon as a change to `preparing` adds a step that cannot be proven exactly."""

import pandas as pd
from preparing import clean, split

import zkp_nb as zkp


def test_every_step_is_exact(tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "project"))  # Keeps test data out of the real ledger.
    rows = range(120)
    departures = pd.DataFrame(
        {
            "day": [1 + row % 30 for row in rows],
            "carrier": ["AA", "B6", "UA"] * 40,
            "origin": ["EWR", "JFK"] * 60,
            "distance": [200 + 17 * row for row in rows],
            "dep_delay": [None if row % 11 == 0 else row % 40 - 5 for row in rows],
        }
    )

    with zkp.track() as tracking:
        flights = clean(departures)
        train, test = split(flights)

    assert (len(train), len(test)) == (76, 33)
    status = tracking.status()
    assert (status.counts, status.weak) == ({"committed": 1, "proven": 4}, 0), status
