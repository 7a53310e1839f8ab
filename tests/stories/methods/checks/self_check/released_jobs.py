"""Scripts for which release 891fcd8 made a method that is wrong on tables unlike the dummy data.

To store the method of a new job in `released/`, run this file with that release.
"""

from contextlib import chdir
from pathlib import Path
from tempfile import TemporaryDirectory

import pandas as pd

import zkp_nb as zkp

FOLDER = Path(__file__).with_name("released")
STAFF = pd.DataFrame(
    {
        "person": range(24),
        "hours": [10, 30, 40, 35] * 6,
        "grade": [1, 2, 2.5] * 8,
        "town": ["Kiel Ost", "Bonn"] * 12,
        "hired": ["2024-03-05", "2024-02-01", "2024-06-11", "2024-01-25"] * 6,
    }
)
SCRIPT = """import pandas as pd
df = pd.read_csv("staff.csv"{})
pd.DataFrame(dict(n=[{}])).to_csv("out.csv", index=False)
"""
JOBS = {
    "dropna": SCRIPT.format("", "len(df.dropna())"),
    "similar_names": SCRIPT.format("", 'df.filter(like="hour").sum(axis=1).sum()'),
    "position": SCRIPT.format("", "df.iloc[:, 1].nunique()"),
    "letters": SCRIPT.format("", r'df.town.str.extract(r"^(\w+)")[0].nunique()'),
    "number_type": SCRIPT.format("", '(df.grade.astype(str) == "2").sum()'),
    "labels": SCRIPT.format(', index_col="person"', "len(df.drop(df[df.hours < 20].index))"),
    "week": SCRIPT.format("", "(pd.to_datetime(df.hired).dt.isocalendar().week - 2 < 4).sum()"),
    "int16": SCRIPT.format(', dtype={"hours": "int16"}', "(df.hours + 1).max()"),
    "int64": SCRIPT.format("", "(df.hours * df.hours > 50).sum()"),
}


def write_job(name):
    STAFF.to_csv("staff.csv", index=False)
    Path("job.py").write_text(JOBS[name])


if __name__ == "__main__":
    for job in JOBS:
        with TemporaryDirectory() as scratch, chdir(scratch):
            write_job(job)
            print(job, zkp.make_method("job.py", check=False).save(FOLDER / f"{job}.method"))
