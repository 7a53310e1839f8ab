"""If a signer is told without a note that all rows match, plans give the same figures on both tables."""

import random
from collections import Counter

import pandas as pd
import polars as pl
import pytest

from tests.signing.comparison_helpers import in_folder, requested_frame  # noqa: F401 - the fixture is used
from zkp_nb.errors import TableError


def calls(draw):
    rows = range(draw.randrange(8, 30))
    start = pd.Timestamp("2024-03-01", tz=draw.choice(["UTC", "Etc/GMT-1", "Europe/Paris", None]))
    return pd.DataFrame(
        {
            "at": [start + pd.Timedelta(hours=draw.randrange(2_000)) for _ in rows],
            "weeks": [draw.choice([3, 9, 12, 45]) for _ in rows],
            "pay": [draw.randrange(30, 60) * 1_000 + draw.choice([100, 250]) for _ in rows],
            "rate": [draw.choice([1.5, 2.25, 10.5, None]) for _ in rows],
            "team": [draw.choice(["a", "b", "c", None]) for _ in rows],
        }
    )


def in_zone(frame, draw):
    zone, times = draw.choice(["UTC", "Etc/GMT-1", "Europe/Paris", "Asia/Tokyo", None]), frame["at"].dt
    if times.tz is not None and draw.random() < 0.7:
        return frame.assign(at=times.tz_convert(zone))
    return frame.assign(at=times.tz_localize(None).dt.tz_localize(zone, nonexistent="shift_forward"))


def as_text(frame, draw):
    name = draw.choice(["at", "weeks", "pay", "rate"])
    return frame.assign(**{name: frame[name].map(str, na_action="ignore")})


CHANGES = [
    in_zone,
    lambda frame, draw: frame.astype({draw.choice(["weeks", "pay"]): draw.choice(["float64", "int32"])}),
    lambda frame, draw: frame.sort_values(draw.choice(["pay", "at"]), ignore_index=True),
    lambda frame, draw: frame.fillna(draw.choice([{"team": ""}, {"team": "NA"}, {"rate": 0}])),
    lambda frame, draw: frame.assign(pay=frame.pay / 1_000),  # 40.100 is taken for 40.1.
    as_text,
]


def export(frame, draw):
    form = draw.choice(["parquet", "csv", "grouped", "polars"])
    if form == "parquet":
        frame.to_parquet("own.parquet")
        return "own.parquet"
    if form == "polars":
        pl.from_pandas(frame).write_csv("own.csv")
    elif form == "grouped":
        grouped = frame.assign(pay=frame.pay.map("{:,}".format).str.replace(",", "."))
        grouped.to_csv("own.csv", index=False, sep=";", decimal=",")
    else:
        frame.to_csv("own.csv", index=False)
    return "own.csv"


def plan(draw):
    """Returns an expression of pandas: some rows, grouped or not, and one measure."""
    rows = draw.choice(["t", "t.head(5)", "t.drop_duplicates('weeks')", "t[t.team.isna()]", "t.dropna()"])
    groups = draw.choice(["lambda _: 0", "'team'", "'weeks'", "t['at'].dt.hour", "t['at'].dt.day"])
    column, measure = draw.choice(["weeks", "pay", "rate"]), draw.choice(["max", "sum", "count", "first"])
    return f"{rows}.groupby({groups})['{column}'].{measure}().to_dict()"


def figures(expression, table):
    try:
        found = eval(expression, {"t": table})  # noqa: S307
    except AttributeError, TypeError:  # A column is text.
        return None
    return {group: None if pd.isna(figure) else figure for group, figure in found.items()}


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize("seed", range(3))
def test_a_match_without_a_note_means_the_same_figures(seed):
    draw, outcomes = random.Random(seed), Counter()
    for _ in range(60):
        own = signed = calls(draw)
        for position in sorted(draw.sample(range(len(CHANGES)), draw.choice([0, 1, 1, 1, 2]))):
            signed = CHANGES[position](signed, draw)
        try:
            comparison = requested_frame(signed).compare(export(own, draw))
        except TableError:
            outcomes["ambiguous"] += 1
            continue
        if comparison.matches and not comparison.notes:
            outcomes["same"] += 1
            for expression in (plan(draw) for _ in range(12)):
                assert figures(expression, signed) == figures(expression, own), expression
        else:
            outcomes["note" if comparison.matches else "different"] += 1
            assert comparison.matches or not signed.equals(own), comparison
    assert min(outcomes["same"], outcomes["different"]) >= 8, outcomes
