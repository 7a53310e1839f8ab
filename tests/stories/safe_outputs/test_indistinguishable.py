"""Sources in one bucket that give the same output leave the same files, receipts and log."""

import json
import re
from contextlib import closing

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.methods.running import LENIENT, zkp_in

pytestmark = pytest.mark.slow("methods")

START = """
import pandas as pd
patients = pd.read_csv("patients.csv")
adults = patients[patients["age"] >= 18]
"""

JOBS = {
    "count": """
table = adults.groupby("diagnosis").size().reset_index(name="n")
table["n"] = (table["n"].where(table["n"] > 7) / 5).round() * 5
table.to_csv("out/table.csv", index=False)
""",
    "crosstab": """
counts = pd.crosstab(adults["region"], adults["diagnosis"])
safe = (counts.where(counts > 7) / 5).round() * 5
safe.to_csv("out/safe.csv")
epilepsy = adults[adults["diagnosis"] == "epilepsy"]
deaths = epilepsy[epilepsy["died"] == 1]
by_sex = deaths.groupby("sex").size().reset_index(name="n")
by_sex["n"] = (by_sex["n"].mask(by_sex["n"] <= 7) / 5).round() * 5
by_sex.to_csv("out/epilepsy_deaths.csv", index=False)
""",
    "join": """
regions = pd.read_csv("regions.csv")
joined = adults.merge(regions, on="region")
table = joined.groupby(["board", "diagnosis"]).size().reset_index(name="n")
table = table[table["n"] > 14]
table.to_csv("out/table.csv", index=False)
""",
    "mean": """
table = adults.groupby("diagnosis").agg(n=("cost", "count"), cost=("cost", "mean")).reset_index()
table["cost"] = table["cost"].where(table["n"] > 14).round(1)
table = table[["diagnosis", "cost"]]
table.to_csv("out/table.csv", index=False)
""",
    # pandas keeps the exact counts under the mask and in the index.
    "leftovers": """
table = adults.groupby("diagnosis").size().reset_index(name="n")
table.index = table["n"].to_numpy()
table["n"] = table["n"].astype("Int64").where(table["n"] > 7)
table.to_csv("out/a.csv")
table.to_parquet("out/b.parquet")
table.to_feather("out/c.arrow")
""",
    "formats": """
table = adults.groupby("diagnosis").size().to_frame("n")
table["n"] = table["n"].astype("Int64").where(table["n"] > 7)
table.to_csv("out/a.csv.gz")
table.to_parquet("out/b.parquet")
table.to_feather("out/c.arrow")
table.to_excel("out/d.xlsx")
table.to_json("out/e.json")
table.to_latex("out/f.tex")
table.to_markdown("out/g.md")
""",
}

RANDOM = re.compile(r"[A-Za-z0-9+/]{32,}=*|\d{4}-\d\d-\d\dT[\d:]{8}Z")


def patients(variant, job):
    """The variants differ in their row count, their rare group, its magnitudes and digits, and their nulls."""
    random, rows = np.random.default_rng(1), 300
    common = pd.DataFrame(
        {
            "age": random.integers(18, 90, rows),
            "sex": random.choice([*"FM"], rows),
            "region": random.choice(["North", "South"], rows),
            "diagnosis": random.choice(["asthma", "diabetes"], rows),
            "died": random.integers(0, 2, rows),
            "cost": random.integers(100, 9000, rows) / 10,
        }
    )
    # In the crosstab, the rare label reaches ten rows in only one variant.
    count = (12 if job == "crosstab" else 7) if variant else 2
    rare = [
        (
            30 + 80 * variant,
            "FM"[row % 2],
            ["North", "South"][row % 2],
            "epilepsy",
            1,
            [0.5, -9876543.125][variant],
        )
        for row in range(count)
    ]
    excluded = [(None, None, "Abroad", "measles", 0, None)] * 40 * variant
    others = pd.DataFrame(rare + excluded, columns=common.columns)
    return pd.concat([common, others]).sample(frac=1, random_state=variant)


def public_view(folder, job, variant, *options):
    """The bytes of the tables, and the receipts and the log with each random string replaced by its length."""
    (folder / "out").mkdir(parents=True)
    patients(variant, job).to_csv(folder / "patients.csv", index=False)
    (folder / "regions.csv").write_text("region,board\nNorth,A\nSouth,B\n" + "Islands,A\n" * variant)
    (folder / "job.py").write_text(START + JOBS[job])
    if "--method" in options:
        zkp_in(folder, "method", "make", "--no-check", "job.py")
    zkp_in(folder, "run", *options, "job.py")
    assert zkp.audit(folder / "out", LENIENT, method=folder / "job.method" if "--method" in options else None)
    files = sorted((folder / "out").iterdir())
    receipts = [file for file in files if file.suffix == ".zkp"]
    tables = {file.name: file.read_bytes() for file in files if file.suffix not in (".zkp", ".opening")}
    assert len(receipts) == len(tables.keys() - {".gitignore"}) > 0
    with closing(zkp.Project(folder / ".zkp")) as project:
        texts = {file.name: file.read_text() for file in files if file.name not in tables}
        for index in range(project.ledger.size):
            texts[index] = json.dumps(project.receipt(index).file.entry.model_dump(mode="json"))
        masked = {name: mask(text.replace(project.ledger_id, "log")) for name, text in texts.items()}
    return tables, masked


def mask(text):
    text = re.sub(r"log\+[0-9a-f]{8}\+", "key ", text.replace("\\n", " "))
    return RANDOM.sub(lambda match: f"<{len(match[0])}>", text).split(",")


@pytest.mark.standard(cases=["count-options0"])
@pytest.mark.parametrize(
    ("job", "options"),
    [
        ("count", ["--publish", "out"]),
        ("crosstab", []),
        ("join", []),
        ("mean", ["--publish", "out"]),
        ("leftovers", []),
        ("formats", ["--method", "job.method"]),
    ],
)
def test_suppressed_cells_leave_no_trace(tmp_path, job, options):
    (tables, first), (same_tables, second) = (
        public_view(tmp_path / str(variant), job, variant, "--outputs-only", *options) for variant in (0, 1)
    )
    assert tables == same_tables
    assert first.keys() == second.keys()
    for name in first:
        assert first[name] == second[name], name


def test_without_the_setting_they_do(tmp_path):
    (tables, first), (same_tables, second) = (
        public_view(tmp_path / str(variant), "count", variant, "--publish", "out") for variant in (0, 1)
    )
    assert tables == same_tables
    assert first != second
