"""Writes jobs with receipts of version 9 and methods of version 4. Run it once, with the released build:

    python -m tests.compatibility.generate_v9 tests/compatibility/v9

All keys, seeds and setups in it were made for this purpose and protect nothing.
"""

import json
import sys
from pathlib import Path

import nbformat
import pandas as pd
from nbclient import NotebookClient

import zkp_nb as zkp
from tests.compatibility.generate_v8 import archiving_jobs
from tests.methods.shown.notebooks import FIRST_CELL, staff, write_notebook
from tests.parties.conftest import members_of, party
from tests.register.conftest import member_of, running_node
from zkp_nb.cli import run
from zkp_nb.parties.publication.preparing import prepare
from zkp_nb.parties.publication.publishing import publish

CHART = "df.groupby('sex').pay.sum().plot.bar(title='Pay in Köln')"
CELLS = [
    CHART,
    "df.pay.max()",
    "df.groupby('name').pay.sum()",
    "pd.read_csv('fines.csv').amount.sum()",
    "df.age.astype(int).sum()",
    *(f"df.pay.sum() + {bonus}" for bonus in range(1, 6)),
    "with open('report.txt', 'w') as file:\n    print(df.pay.min(), file=file)\n    print(len(df), file=file)",
]
"""Eight outputs remain after the handover, which is enough to share a circuit."""

COUNTS = """import pandas as pd
pd.read_csv("staff.csv").groupby("desk").size().rename("people").to_csv("desks.csv")
"""
REVENUE = """import pandas as pd
sales = pd.read_csv("sales.csv")
pd.DataFrame({"revenue": [(sales.units * sales.price).sum()]}).to_csv("revenue.csv", index=False)
"""


def main(target):
    with archiving_jobs(target) as terms:
        agreement_ids = {
            "partial": write_partial_job(terms),
            "blank": write_blank_job(terms),
            "large": write_large_job(terms),
            "own": write_authors_job(),
        }
        Path("expected.json").write_text(json.dumps({"custodian": terms["custodians"], **agreement_ids}))
        for job in agreement_ids:
            extract_receipts(job)


def write_partial_job(terms):
    """A filed notebook with each kind of gap, whose first result is unpublished. Returns the agreement id."""
    write_notebook(Path.cwd(), CELLS)
    pd.DataFrame({"amount": range(100, 130)}).to_csv("fines.csv", index=False)
    with party("analyst"):
        recipient = zkp.encryption_key()
    with running_node(Path("server").absolute()) as server:
        server.client.put("/api/v1/register", json={"public": True}).raise_for_status()
        with member_of(server, "union"):
            agreement = zkp.agree("job.ipynb", ledger=server.url, shown=True, out="partial", **terms)
        file_staff(server, "first", staff(42, seed=2), to=recipient)
        file_staff(server, "partial", staff(42, seed=3), correction="Prämien were missing")
        with member_of(server, "custodian"):
            zkp.unpublish_results(agreement)
            zkp.make_slips("staff.csv", by="name", only=[pd.read_csv("staff.csv").name[0]], out="slips")
        with party("union"):
            assert run(["check", "partial.result", "--method", agreement.id, "--report", "partial.html"]) == 0
    Path("first.handover").unlink()  # Encrypted files do not compress.
    return agreement.id


def file_staff(server, name, table, **options):
    table.assign(age=table.age.where(table.index != 5)).to_csv("staff.csv", index=False)
    with member_of(server, "custodian"):
        handover = zkp.make_handover(
            ["staff.csv", "fines.csv"],
            "partial.agreement",
            leave_out=["cell_5", "cell_12"],
            out=name,
            **options,
        )
    with member_of(server, "analyst"):
        zkp.prove_result(handover, out=name)


def write_blank_job(terms):
    """A result whose rule blanks a small group. Returns the agreement id."""
    Path("blank.py").write_text(COUNTS)
    return write_result("blank", "staff.csv", terms | {"rule": "threshold=9,blank"})


def write_large_job(terms):
    """A result with tight windows. Returns the agreement id."""
    Path("large.py").write_text(REVENUE)
    sales = pd.DataFrame({"units": [1, 2, 3, 4] * 8000, "price": [50, 70] * 16_000})
    sales.to_csv("sales.csv", index=False)
    return write_result("large", "sales.csv", terms | {"setup": None, "rows": len(sales)})


def write_result(job, source, terms):
    """The files that hold a setup stay outside the archive."""
    with party("union"):
        agreement = zkp.agree(f"{job}.py", out=f"../{job}", **terms)
    with party("custodian"):
        handover = zkp.make_handover(source, agreement, out=f"../{job}", project=f"../{job} project")
    with party("analyst"):
        zkp.prove_result(handover, out=job)
    return agreement.id


def write_authors_job():
    """A draft from an author's own data. Returns the agreement id."""
    notebook = nbformat.v4.new_notebook(cells=[*map(nbformat.v4.new_code_cell, [FIRST_CELL, CHART])])
    nbformat.write(NotebookClient(notebook).execute(), "own.ipynb")
    with party("author"):
        published = publish(prepare(Path("own.ipynb").absolute()), by="Zoë", period="2026")
    published.page.unlink()  # It holds a whole verifier.
    Path("own.ipynb").unlink()
    return published.method.agreement_id


def extract_receipts(job):
    for name, content in members_of(f"{job}.result").items():
        if name.endswith(".zkp"):
            Path(f"{job}-{Path(name).name}").write_bytes(content)


if __name__ == "__main__":
    main(Path(sys.argv[1]))
