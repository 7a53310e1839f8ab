"""Settings and made-up tables for the standard methods."""

from pathlib import Path
from tempfile import TemporaryDirectory

import numpy as np
import pandas as pd

import zkp_nb as zkp
from zkp_nb.proving.evaluation.plans import evaluate
from zkp_nb.table.recorded.libraries import read_source

UK, EU, NYC = "uk-gender-pay-gap", "eu-pay-transparency", "nyc-bias-audit"

RACES = {
    "hispanic": "Hispanic or Latino",
    "white": "White",
    "black": "Black or African American",
    "pacific_islander": "Native Hawaiian or Other Pacific Islander",
    "asian": "Asian",
    "native_american": "American Indian or Alaska Native",
    "two_or_more": "Two or More Races",
}
COMMON = {"file": "people.csv", "sex": "Gender", "men": "M", "women": ["F", "Female"]}
SETTINGS = {
    UK: COMMON | {
        "other": ["N/A", ""], "pay_status": "On leave", "full_pay": False, "reduced_pay": True,
        "hourly_pay": "Rate (£)", "bonus": "Bonus", "empty_bonus": "zero",
    },
    EU: COMMON | {
        "other": ["N/A", ""], "category": "Grade", "basic_pay": "Salary", "variable_pay": "Bonus",
        "empty_variable_pay": "zero", "hours": "Hours",
    },
    NYC: COMMON | RACES | {
        "unknown_sex": ["N/A", ""], "race": "Ethnicity", "unknown_race": "", "outcome": "Interview", "selected": 1,
        "not_selected": 0, "score": "Score",
    },
}  # fmt: skip


def standard_method(name, **changes):
    return zkp.make_method(name, SETTINGS[name] | changes, progress=None)


def people(count, seed=0):
    """Has the columns of all three, with ties, empty cells and small groups."""
    random = np.random.default_rng(seed)
    sex = random.choice(["M", "F", "Female", "N/A", None], count, p=[0.46, 0.4, 0.08, 0.03, 0.03])
    rate = (12.21 + 0.37 * random.integers(0, count // 8, count) % 30 + 1.11 * (sex == "M")).round(2)
    hours = random.choice([975, 1462.5, 1950], count)
    return pd.DataFrame(
        {
            "Gender": sex,
            "On leave": random.random(count) < 0.1,
            "Rate (£)": rate,
            "Bonus": np.where(random.random(count) < 0.6, random.uniform(50, 4000, count).round(2), np.nan),
            "Grade": [9, 9, *random.integers(1, 4, count - 2)],
            "Salary": (rate * hours).round(2),
            "Hours": hours,
            "Ethnicity": random.choice(
                [*RACES.values(), None], count, p=[0.2, 0.3, 0.2, 0.01, 0.15, 0.01, 0.05, 0.08]
            ),
            "Interview": random.integers(0, 2, count),
            "Score": random.integers(0, 40, count) / 4,
        }
    )


def results(method, frame, *outputs):
    """The rows of each output, from the witness of its circuit, after the frame has passed through its file."""
    ((name, source),) = method.sources.items()
    with TemporaryDirectory() as folder:
        path = Path(folder, source.reading.file)
        (frame.to_csv if path.suffix == ".csv" else frame.to_excel)(path, index=False)
        read = read_source(source.reading, path)
    return {
        output: rows_of(evaluate(method.outputs[output], {name: read}))
        for output in outputs or method.outputs
    }


def rows_of(frame):
    return frame.astype(object).where(frame.notna(), None).to_numpy().tolist()
