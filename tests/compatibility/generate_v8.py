"""Writes jobs with receipts of version 8, bundles of version 2 and a register. Run it once, with the released build:

    python -m tests.compatibility.generate_v8 tests/compatibility/v8

All keys, seeds and setups in it were made for this purpose and protect nothing.
"""

import json
import os
import sys
import tempfile
from contextlib import chdir, contextmanager
from pathlib import Path
from unittest.mock import patch

import pandas as pd

import zkp_nb as zkp
from tests.compatibility import fixtures, generate, generate_v5
from tests.methods.shown.notebooks import staff, write_notebook
from tests.parties.conftest import DUMMY, PAYROLL, SCRIPT, members_of, party
from tests.register.conftest import member_of, running_node
from zkp_nb import _core, srs
from zkp_nb.cli import run
from zkp_nb.verification.trust import YOU, setup_trust, trust_contribution

CELLS = [
    "# Pay at *Müller AG*",
    "df.head()",
    "print('Fixed text')",
    "np.random.permutation(df.pay)[:5].mean()",
    "len(df)",
    "print(f'The mean is {df.pay.mean():,.2f}.')",
    "df.groupby('sex').pay.sum()",
    "df.groupby('sex').age.sum().plot.bar()",
    "int(df.desk.isin(pd.read_csv('desks.csv').desk).sum())",
    "print(f'{(df.age > 30).mean():.1%} are over 30.')",
    "with open('report.md', 'w', encoding='utf-8') as file:\n    file.write(f'Köln pays {df.pay.sum()}\\n')",
    "df.groupby('sex').size().to_csv('sizes.csv')",
]
"""Eight outputs, which is enough to share a receipt."""

WIDE = """import pandas as pd
sales = pd.read_csv("sales.csv")
for name in "abcdefg":
    sales[name] = sales[name] * sales[name * 2]
sales.groupby("shop")[[*"abcdefg"]].sum().to_csv("revenue.csv")
"""


def main(target):
    with archiving_jobs(target) as terms:
        expected = {
            "custodian": terms["custodians"],
            "notebook": write_notebook_job(terms),
            "wide": write_wide_job(terms),
            "total": write_filed_job(terms),
        }
        Path("expected.json").write_text(json.dumps(expected))
        for job in ("notebook", "wide", "second"):
            extract_receipt(job)


@contextmanager
def archiving_jobs(target):
    """Yields the terms of new parties, and then archives the working directory."""
    if target.exists():
        sys.exit(f"{target} exists. Released fixtures are never regenerated.")
    with tempfile.TemporaryDirectory() as temporary:
        work = Path(temporary)
        files = work / "files"
        files.mkdir()
        os.environ.pop("ZKP_NB_SETUP", None)
        os.environ["ZKP_NB_CACHE"] = str(fixtures.unpack_setup(work))
        with chdir(files):
            yield create_parties(work / "small.bases")
        target.mkdir()
        generate_v5.write_receipts(files, target)


def create_parties(setup):
    """Writes their keys and a small setup of bases. Returns the arguments that all agreements share."""
    with party("custodian"):
        key = zkp.create_key("hr@example.org")
    with party("union"):
        zkp.create_key("union@example.org")
        lanes = generate.CEREMONY_LANES
        bases = _core.Bases.generate(lanes, [srs.MIN_DEPTH], lanes, "Union", None)
        (contribution,) = setup_trust(bases.verification_key).contributions
        trust_contribution(contribution.id, YOU)
        bases.write(setup)
    return {
        "by": "Union",
        "custodians": key,
        "organisation": "Müller AG",
        "period": "2026",
        "setup": setup,
        "check": False,
    }


def write_notebook_job(terms):
    """An encrypted handover with accepted findings, a slip, a result and its report. Returns the agreement id."""
    write_notebook(Path.cwd(), CELLS)
    Path("desks.csv").write_text("desk\ncity\nsport\n")
    with party("union"):
        agreement = zkp.agree(
            "job.ipynb", public="desks.csv", shown=True, with_code=True, out="notebook", **terms
        )
    table = staff(20, seed=2)
    table.loc[0, "desk"] = "City"
    table.loc[20] = ["Total", "F", "city", table.age.sum(), table.pay.sum()]
    table.to_csv("staff.csv", index=False)
    with party("analyst"):
        recipient = zkp.encryption_key()
    with party("custodian"):
        handover = zkp.make_handover(
            "staff.csv", agreement, to=recipient, accept=["totals-row", "similar-labels"], out="notebook"
        )
        zkp.make_slips(handover.files[0], by="name", only=["Total"], out="slips")
    with party("analyst"):
        zkp.prove_result(handover, out="notebook")
        assert run(["check", "notebook.result", "--method", agreement.id, "--report", "notebook.html"]) == 0
    return agreement.id


def write_wide_job(terms):
    """A result whose balances are split to fit proofs of 1,024 bytes. Returns the agreement id."""
    Path("wide.py").write_text(WIDE)
    columns = {name: [1, 2, 4] for letter in "abcdefg" for name in (letter, letter * 2)}
    pd.DataFrame({"shop": [1, 1, 3], **columns}).to_csv("sales.csv", index=False)
    with party("union"):
        agreement = zkp.agree("wide.py", **terms)
    with party("custodian"):
        handover = zkp.make_handover("sales.csv", agreement, out="wide")
    with party("analyst"), patch.dict(os.environ, ZKP_NB_MAX_PROOF_BYTES="1024"):
        zkp.prove_result(handover, out="wide")
    return agreement.id


def write_filed_job(terms):
    """A server's folder with a corrected, a withdrawn and a current result. Returns the agreement id."""
    Path("total.py").write_text(SCRIPT)
    Path("payroll.csv").write_text(DUMMY)
    with running_node(Path("server").absolute()) as server:
        server.client.put("/api/v1/register", json={"public": True}).raise_for_status()
        with member_of(server, "union"):
            agreement = zkp.agree("total.py", ledger=server.url, **terms)
        file_payroll(server, "first", PAYROLL, None)
        file_payroll(server, "second", PAYROLL.assign(pay=3333), "Prämien were missing")
        with member_of(server, "custodian"):
            zkp.withdraw_handover(agreement, "The wrong year")
        file_payroll(server, "third", PAYROLL.assign(pay=4444), "The right year")
        with party("union"):
            assert run(["check", "third.result", "--method", agreement.id, "--report", "third.html"]) == 0
    return agreement.id


def file_payroll(server, name, table, correction):
    with member_of(server, "custodian"):
        handover = zkp.make_handover(table, "total.agreement", correction=correction, out=name)
    with member_of(server, "analyst"):
        zkp.prove_result(handover, out=name)


def extract_receipt(job):
    members = members_of(f"{job}.result")
    (name,) = (name for name in members if name.endswith(".zkp"))
    Path(f"{job}.zkp").write_bytes(members[name])


if __name__ == "__main__":
    main(Path(sys.argv[1]))
