"""Made-up sources for the scripts in `jobs/`."""

import numpy as np
import pandas as pd


def write_sources(folder, rows, *, nulls=False, other_category=False, scale=1):
    random = np.random.default_rng(rows)

    def choice(values, other):
        return random.choice([*values, *[other] * other_category], rows)

    def money(low, high):
        return (random.uniform(low, high, rows) * scale).round(2 if scale < 100 else 0)

    sex = choice("FFMM", "X")
    regions = ["North", "South", "East", *["Islands"] * other_category]
    tables = {
        "payroll": {
            "employee_id": range(rows),
            "sex": sex,
            "category": choice(["Sales", "Finance", "Operations"], "Board"),
            "monthly_pay": money(1500, 9000),
            "weekly_hours": choice([20, 30, 37.5, 40], 12.25),
            "bonus": money(200, 9000) * (random.random(rows) < 0.5),
            "on_leave": random.random(rows) < 0.03,
        },
        "applicants": {"sex": sex, "group": choice("BCD", "A"), "score": money(0, 100)},
        "stays": {
            "hospital": random.integers(0, 12, rows),
            "year": choice([2024, 2025], 2023),
            "age": random.integers(1, 99, rows),
            "days": random.integers(0, 20, rows),
            "cost": money(100, 20_000),
        },
        "hospitals": {"hospital": range(11), "region": np.resize(regions, 11)},
    }
    (folder / "out").mkdir(parents=True, exist_ok=True)
    for name, columns in tables.items():
        frame = pd.DataFrame(columns)
        for column in (
            frame.columns.difference(["employee_id", "on_leave", "hospital", "region"]) if nulls else ()
        ):
            frame[column] = frame[column].convert_dtypes().mask(random.random(rows) < 0.04)
        frame.to_csv(folder / f"{name}.csv", index=False)
