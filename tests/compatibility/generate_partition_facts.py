"""Writes receipts of every fact about partitions: `python -m tests.compatibility.generate_partition_facts FOLDER`."""

from __future__ import annotations

import sys
import tempfile
from contextlib import closing
from math import inf, nan
from pathlib import Path

import pyarrow as pa
import pyarrow.parquet as pq

from zkp_nb.proving import claims as zkp
from zkp_nb.proving.project import Project
from zkp_nb.table.streams import Stream

TRIAL = pa.table(
    {
        "arm": [0, 1, 0, 1, 0, 1],
        "guess": [0, 1, 1, None, 0, 1],
        "dose": [3, 1, 3, 8, None, 5],
        "site": ["a", "b", None, "a", "b", "a"],
        "x": [1 / 3, -20 / 7, nan, 0.0, 9.5, 2.25],
        "wild": [0.1, -inf, 1 / 3, None, inf, 1 / 3],
    }
)
FACTS = {
    "counts": [
        zkp.nulls("site", "x"),
        zkp.not_null("arm"),
        zkp.between("x", -3, 9.5),
        zkp.share("wild > 0.2 or dose == 1"),
        zkp.value_counts("wild"),
        zkp.group_rates("site", "dose > 2"),
        zkp.confusion("arm", "guess"),
        zkp.chi_squared("arm", "site"),
        zkp.conforms({"arm": (0, 1), "site": ["a", "b"], "x": None}),
        zkp.contains({"site": None, "arm": 0}, {"site": "a", "arm": 1}),
        zkp.lacks(dose=4),
        zkp.unique("arm", "x"),
    ],
    "order": [
        zkp.minimum("x"),
        zkp.maximum("dose"),
        zkp.min_max("wild"),
        zkp.group_extremes("site", "x"),
        zkp.group_extremes("arm", ["guess", "arm"]),
        zkp.histogram("wild", [0, 0.25, 1]),
        zkp.median("dose"),
        zkp.quantile("wild", 0.5, 0.9),
    ],
    "sums": [
        zkp.sum("x", "dose"),
        zkp.mean("x"),
        zkp.std("x", "dose"),
        zkp.skewness("dose"),
        zkp.kurtosis("dose"),
        zkp.weighted_mean("dose", "x"),
        zkp.group_by("site", ["x", "dose"]),
        zkp.sum_between("x", 9, 10),
        zkp.mean_between("arm", 0.25, 1),
    ],
    "models": [
        zkp.covariance("dose", "guess"),
        zkp.correlation("x", "dose"),
        zkp.prediction_errors("dose", "x", absolute=True),
        zkp.regression("x", on="dose"),
        zkp.t_test("x", by="arm"),
    ],
}
TOTALS = "SELECT arm, sum(x) AS total, avg(x) AS mean FROM trial GROUP BY arm"


def write_facts(target: Path) -> None:
    """`facts-trial.opening` opens the dataset of all these receipts, of which `facts-trial.parquet` is a copy."""
    target.mkdir(exist_ok=True)
    pq.write_table(TRIAL, path := target / "facts-trial.parquet")
    sums = [1 / 3 + 9.5, -20 / 7 + 2.25]
    totals = pa.table({"arm": [0, 1], "total": sums, "mean": [sums[0] / 2, sums[1] / 3]})
    with tempfile.TemporaryDirectory() as work, closing(Project(Path(work, "project"))) as project:
        widths = dict.fromkeys(("arm", "guess", "dose"), 8)
        trial = project.commit(Stream(path, partition_rows=3), "trial", widths=widths)
        trial.receipt.save(target / "facts-trial")
        project.opening(trial).save(target / "facts-trial")
        for name, claims in FACTS.items():
            project.prove(trial, claims).save(target / f"facts-{name}")
        project.prove(totals, [zkp.query(TOTALS)], name="totals", parents=trial).save(target / "facts-query")


if __name__ == "__main__":
    write_facts(Path(sys.argv[1]))
