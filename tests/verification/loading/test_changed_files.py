"""Seeded changes to a file. Whenever the check confirms it without a note, all four libraries load the frame."""

import random
from collections import Counter

import pandas as pd
import pytest

from tests.verification.loading.changed_files_helpers import (
    write_changed_parquet,
)
from tests.verification.loading.conftest import (
    PATIENTS,
    VISITS,
    columns_of,
    loaded_columns,
)
from zkp_nb.verification.loading.csv_files import DUCKDB_GUESSES


def write_changed_csv(path, draw):
    text = PATIENTS.to_csv(index=False, lineterminator="\n")
    pieces = [
        ",",
        " ",
        "\n",
        "\r",
        "\t",
        '"',
        "'",
        "#",
        "0",
        ".0",
        "+",
        "e0",
        "NA",
        "\xa0",
        ",,,,,\n",
        "\x00",
    ]
    piece = draw.choice(pieces)
    if draw.random() < 0.4:
        mark = draw.choice(",\n")
        header, _, body = text.partition("\n")
        text = f"{header}\n{body.replace(mark, draw.choice([piece + mark, mark + piece]))}"
    else:
        places = [0, *(place + draw.randrange(2) for place, letter in enumerate(text) if letter in ",\n")]
        place = draw.choice(places)
        text = text[:place] + piece + text[place:]
    path.write_bytes(text.encode())


def check_changes(committed, frame, path, write, seeds):
    outcomes, expected, misloaded = Counter(), columns_of(frame), []
    for seed in seeds:
        write(path, random.Random(seed))
        comparison = committed.compare(path)
        # Without the Arrow schema, a file has only the instants, which are what is compared here.
        notes = [note for note in comparison.notes if "zone `UTC`" not in note and note != DUCKDB_GUESSES]
        outcomes["noted" if notes else comparison.outcome] += 1
        if comparison.outcome == "matches" and not notes:
            for library, loaded in loaded_columns(path).items():
                if isinstance(loaded, BaseException):  # It misleads nobody, but must stay rare.
                    outcomes["unloadable"] += 1
                elif loaded != expected:
                    misloaded.append((seed, library))
    assert misloaded == []
    assert min(outcomes[name] for name in ("matches", "noted", "differs")) > 0, outcomes
    assert outcomes["unloadable"] < outcomes["matches"] / 4, outcomes


def draw_frame(draw):
    """A few columns whose names and cells may mislead a library's guess of the header or the delimiter."""
    names = [
        "town",
        "Town",
        "age",
        "2023",
        "1.5",
        "true",
        "2024-01-31",
        "k;l",
        "c|d|e",
        "n o",
        "#",
        "'x'",
        "NA",
    ]
    kinds = [
        [3, 40, -7],
        [0.5, 2.25, None],
        [True, False],
        ["Ulm", "Bonn"],
        ["a;b", "c;d", "e"],
        ["a|b|c", "d,e", "g\th"],
    ]
    n_rows = draw.choice([1, 2, 5, 30])
    chosen = draw.sample(names, draw.randint(1, 3))
    return pd.DataFrame({name: draw.choices(draw.choice(kinds), k=n_rows) for name in chosen})


@pytest.mark.slow("workflows")
@pytest.mark.parametrize(
    "seeds",
    [range(30), pytest.param(range(30, 600), marks=pytest.mark.slow("differential"))],
    ids=["few", "many"],
)
def test_default_csv_files_of_generated_frames(commit, tmp_path, seeds):
    path, n_plain, misloaded = tmp_path / "train.csv", 0, []
    for seed in seeds:
        frame = draw_frame(random.Random(seed))
        frame.to_csv(path, index=False)
        comparison = commit(frame).compare(path)
        if comparison.outcome == "matches" and comparison.notes == (DUCKDB_GUESSES,):
            n_plain += 1
            for library, loaded in loaded_columns(path).items():
                if not isinstance(loaded, BaseException) and loaded != columns_of(frame):
                    misloaded.append((seed, library))
    assert misloaded == []
    assert n_plain > len(seeds) / 5


SEEDS = [range(120), pytest.param(range(120, 1500), marks=pytest.mark.slow("differential"))]


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("seeds", SEEDS, ids=["few", "many"])
def test_changed_parquet_files(visits, tmp_path, seeds):
    check_changes(visits, VISITS, tmp_path / "train.parquet", write_changed_parquet, seeds)


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("seeds", SEEDS, ids=["few", "many"])
def test_changed_csv_files(patients, tmp_path, seeds):
    check_changes(patients, PATIENTS, tmp_path / "train.csv", write_changed_csv, seeds)
