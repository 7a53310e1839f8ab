"""Turns a month's departures into a training set. This is ordinary pandas, and knows nothing of proofs."""

import pandas as pd

FEATURES = ["day", "carrier", "origin", "distance"]
LAST_TRAINING_DAY = 21


def clean(departures: pd.DataFrame) -> pd.DataFrame:
    """Drops the cancelled flights, and marks those that left more than 15 minutes late."""
    flown = departures.dropna(subset=["dep_delay"])
    return flown.assign(late=flown.dep_delay > 15)


def split(flights: pd.DataFrame) -> tuple[pd.DataFrame, pd.DataFrame]:
    """Returns the first three weeks for training, and the rest for testing."""
    train = flights.loc[flights.day <= LAST_TRAINING_DAY, [*FEATURES, "late"]]
    test = flights.loc[flights.day > LAST_TRAINING_DAY, [*FEATURES, "late"]]
    return train, test
