"""Writes what an analyst receives for three jobs: a script, its method and a signed table; and a slip for one row.

Run it once, with the released build:

    python -m tests.compatibility.generate_handovers tests/compatibility/methods/handovers.tar.xz

All keys and seeds in it were made for this purpose and protect nothing.
"""

import os
import sys
import tempfile
from pathlib import Path

import pandas as pd

from tests.compatibility import fixtures, generate_v6
from tests.methods.running import zkp_in
from zkp_nb.ledger.keys import create_key

GAP = """import pandas as pd
staff = pd.read_csv("staff.csv")
pay = staff[staff["id"] > 0].groupby("sex")["pay"].agg(["mean", "median"])
mean_gap = (1 - pay.loc["F", "mean"] / pay.loc["M", "mean"]) * 100
median_gap = (1 - pay.loc["F", "median"] / pay.loc["M", "median"]) * 100
gaps = pd.DataFrame({"measure": ["mean", "median"], "percent": [mean_gap, median_gap]})
gaps.round(1).to_csv("sent/gaps.csv", index=False)
"""
CATEGORIES = """import pandas as pd
staff = pd.read_csv("staff.csv")
counts = pd.crosstab(staff["sex"], staff["team"])
counts.to_csv("sent/counts.csv")
"""
JOBS = {"gap": (GAP, []), "categories": (CATEGORIES, []), "padded": (generate_v6.JOB, ["--outputs-only"])}


def write_staff(folder, teams):
    rows = [(row, team, "FMM"[row % 3], 100 + row**2) for row, team in enumerate(teams)]
    pd.DataFrame(rows, columns=["id", "team", "sex", "pay"]).to_csv(folder / "staff.csv", index=False)


def main(target):
    with tempfile.TemporaryDirectory() as temporary:
        work = Path(temporary)
        os.environ |= {"ZKP_NB_CACHE": str(fixtures.unpack_setup(work)), "ZKP_NB_DATA": str(work / "keys")}
        key = create_key("hr@example.org")
        for job, (script, options) in JOBS.items():
            folder, project = work / "files" / job, {"ZKP_NB_PROJECT": str(work / job)}
            (folder / "sent").mkdir(parents=True)
            (folder / "job.py").write_text(script)
            (folder / "custodian.txt").write_text(key)
            write_staff(folder, "ab" * 9)
            zkp_in(folder, "method", "make", "--custodian", key, "job.py", **project)
            zkp_in(folder, "method", "sign", "job.method", **project)
            for dummy_output in (folder / "sent").iterdir():
                dummy_output.unlink()
            write_staff(folder, "a" * 12 + "b" * 9 + "cc")
            zkp_in(folder, "handover", *options, "--method", "job.method", "staff.csv", **project)
            zkp_in(folder, "slip", "make", "staff.csv", "--by=id", "--only=7", "--out=slips", **project)
        fixtures.write_archive(work / "files", target)


if __name__ == "__main__":
    main(Path(sys.argv[1]))
