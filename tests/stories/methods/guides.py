"""The guides whose examples test_manual.py runs, with what each takes for granted and what it must achieve.

A page may have several parts, each of which starts afresh. `PAGE#HEADING` names the part from that heading to the
page's next part in `GUIDES`, and `PAGE` names the part at its top.
"""

import re
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).parents[3]


class Guide(NamedTuple):
    outcome: str
    """A cell that is true after the examples."""
    given: str = ""
    """Cells that run before them, between blank lines. They can call `fixture(NAME)` and `setenv(NAME, VALUE)`."""


def _blocks(text):
    return re.findall(r"^```(python|sh)\n(.*?)^```", text, re.M | re.S)


def code_blocks(page):
    return _blocks((ROOT / page).read_text("utf-8"))


def _start(name, text):
    heading = name.partition("#")[2]
    return text.index(f"\n## {heading}\n") if heading else 0


def guide_text(name):
    page = name.partition("#")[0]
    text = (ROOT / f"docs/{page}.md").read_text("utf-8")
    start = _start(name, text)
    starts = [_start(part, text) for part in GUIDES if part.startswith(f"{page}#")]
    end = min((other for other in starts if other > start), default=len(text))
    return text[start:end]


def guide_blocks(name):
    blocks = _blocks(guide_text(name))
    if name == "server":  # Its other examples need a running server or a download.
        return [(language, code) for language, code in blocks if "Ledger.open" in code]
    # The job `integrations` installs Dagster, and runs its recipe.
    return [(language, code) for language, code in blocks if "dagster" not in code]


FOUR_STEPS = "methods"
"""The part with the pay gap job, which `run_pay_gap` runs in a shell."""

LOANS = """
loans = pd.DataFrame({"id": range(30), "age": range(8, 38), "income": range(100, 130), "state": "CA"})
adults = loans[loans.age >= 18]
loans.to_parquet("loans.parquet")
adults.to_parquet("adults.parquet")
loans.zkp.commit()
"""
TEST_SET = """
test = pd.DataFrame({"patient": range(20), "ill": [0, 1] * 10, "income": range(20)})
test.to_parquet("test.parquet")
test.zkp.commit()
"""
SALES = """
import pyarrow as pa, pyarrow.parquet as pq
rows = pd.DataFrame({"shop": [1, 2] * 10, "amount": range(0, 1_000_000, 50_000)})
"""
SALES_FOLDER = SALES + "pq.write_to_dataset(pa.table(rows), 'sales')\n"
PAY_GAP = "shutil.copytree(ROOT / 'docs/examples/pay_gap/union', '.', dirs_exist_ok=True)\n"
TO = "setenv('TO', zkp.encryption_key())\n"
KEY = "setenv('KEY', str(zkp.create_key('payroll@example.org')))\n"
OWN_CACHE = "setenv('ZKP_NB_CACHE', str(fixture('tmp_path') / '.cache'))\n"
PAY_NOTEBOOK = f"""
import nbformat
shutil.copy(ROOT / "notebooks/staff.csv", ".")
cell = nbformat.v4.new_code_cell({code_blocks("docs/publishing.md")[0][1]!r})
nbformat.write(nbformat.v4.new_notebook(cells=[cell]), "pay.ipynb")
"""
VISITS_AND_NAMES = """
pd.DataFrame({"code": [1, 2], "condition": ["flu", "gout"]}).to_csv("conditions.csv", index=False)
pd.DataFrame({"code": [1, 2] * 10, "name": ["ab", "cd"] * 10}).to_csv("visits.csv", index=False)
Path("visits.py").write_text('''import pandas as pd
visits = pd.read_csv("visits.csv").merge(pd.read_csv("conditions.csv"), on="code")
visits.groupby("condition", as_index=False).size().to_csv("counts.csv", index=False)''')
Path("names.py").write_text('''import pandas as pd
visits = pd.read_csv("visits.csv")
visits.groupby(visits["name"].str[:1]).size().rename("n").to_csv("initials.csv")''')
"""

GUIDES = {
    "models": Guide("adults.zkp.verify().exact", LOANS),
    "reference/commands": Guide("'119.5' in str(zkp.trace('.'))", LOANS),
    "methods#Hand over and prove": Guide(
        "len(list(Path('slips').glob('*.slip'))) == 60",
        OWN_CACHE
        + """
shutil.copytree(fixture("pay_gap") / "provider", ".", dirs_exist_ok=True)
Path("payroll.handover").unlink()
setenv("ZKP_NB_PROJECT", ".zkp")
setenv("KEY", str(zkp.public_key("payroll@example.org")))
setenv("ID", zkp.Method.read("pay_gap.agreement").agreement_id)
"""
        + TO,
    ),
    "disclosure": Guide(
        """
logged = {line.index: line.sentence for line in session.project().log()}
assert "`loans`" in logged[size] and "`patients`" in logged[size + 1], "The dry run logged something."
assert "explode" in Path("out.source").read_text()
assert zkp.verify("out/by_region.csv.zkp").exact
"output rule is proven" in str(zkp.audit("checked"))
""",
        """
words = pd.DataFrame({"text": ["a b", "c d"]})
%zkp_track on

out = words.assign(text=words.text.str.split(n=1)).explode("text")

%zkp_track wait
out.zkp.history()[-1].save("out.zkp")
%zkp_track off
size = session.project().ledger.size
""",
    ),
    "index": Guide(
        "zkp.check_result('out', signers=Path('editor.pub').read_text().strip()).verdict == 'confirmed'",
        OWN_CACHE + "shutil.copy(ROOT / 'notebooks/staff.csv', '.')",
    ),
    "large-tables#Exports": Guide("zkp.trace(folder).came_from('adults', 'loans')"),
    "large-tables": Guide(
        """
statuses = [line.status for line in project.log()]
project.close()
assert statuses.count("proven") == 2
zkp.verify("totals.zkp").exact and zkp.verify("high.zkp").exact
""",
        SALES_FOLDER
        + """
pq.write_to_dataset(pa.table(rows[rows.amount >= 750_000]), "large")
pd.DataFrame({"shop": [1, 2], "city": "Oslo"}).to_csv("shops.csv", index=False)
pd.DataFrame({"city": ["Oslo"], "total": rows.amount.sum()}).to_parquet("totals.parquet")

import deltalake
paid = rows.assign(amount=rows.amount + 1)
for _ in range(42):
    deltalake.write_deltalake("payments", paid, mode="overwrite")
paid[paid.amount >= 750_000].to_parquet("high.parquet")
catalog = fixture("catalog")
catalog.create_table("shop.orders", pa.table(paid).schema).append(pa.table(paid))

client = fixture("client")
pq.write_to_dataset(pa.table({"age": range(40)}), "loans")
""",
    ),
    "server": Guide("KnownLogs.open().knows(ledger.key)", "setenv('ZKP_NB_PROJECT', '.zkp')" + TEST_SET),
    "methods#Agree": Guide(
        """
assert "60.0%" in Path("confirmed.ipynb").read_text("utf-8")
method = zkp.Method.read("pay_gap.method")
method.approvals and method.timestamps
""",
        PAY_GAP
        + KEY
        + OWN_CACHE
        + VISITS_AND_NAMES
        + """
shutil.copy(ROOT / "zkp_nb/cli/punctuality.ipynb", ".")
flights = {"day": 1, "carrier": "UA", "origin": ["EWR", "JFK"] * 300, "dep_delay": [0, 5, 20, 30, 40] * 120}
pd.DataFrame(flights).to_csv("departures.csv", index=False)
""",
    ),
    "models#Regressions": Guide(
        """
assert "[proven]" in str(card) and "Training: Its gradient is within" in str(card)
assert ranking.notes.unproven == ()
assert zkp.verify("out/table.csv.zkp").exact
zkp.trace("receipts").came_from("model predictions", "visits").exact
"""
    ),
    "notebook": Guide("totals.zkp.verify().exact and zkp.check_result('out').verdict == 'draft'", OWN_CACHE),
    "notebook#Prove a step or a fact": Guide(
        "receipt.status == 'proven' and len(zkp.verify('out/by_state.csv.zkp').published.rows) == 2",
        OWN_CACHE,
    ),
    "notebook#Prove a script": Guide(
        """
verdict = zkp.verify("costly.parquet.zkp")
verdict.exact and len(verdict.published.rows) == 2
""",
        OWN_CACHE,
    ),
    "publishing": Guide(
        "Path('pay.result.html').exists() and zkp.check_result('pay.result').trace.published",
        OWN_CACHE + PAY_NOTEBOOK,
    ),
    "publishing#Give a story a link": Guide(
        "'The source was wrong' in ''.join(page.read_text() for page in Path('docs').glob('register/*/*.html'))",
        OWN_CACHE + PAY_NOTEBOOK,
    ),
    "trails": Guide(
        """
editor = Path("editor.pub").read_text().strip()
assert editor in Path("site/.well-known/zkp-signers.json").read_text()
assert zkp.check_result("out", signers=editor).verdict == "confirmed"
zkp.check_result("train.html", table="train.parquet", opening="train.opening").to_json()["trail"]["file"]
""",
        OWN_CACHE + 'shutil.copy(ROOT / "notebooks/staff.csv", ".")',
    ),
    "reference/index": Guide(
        "scored.zkp.verify().exact and 'min_rows = 20' in Path('policy.toml').read_text()",
        TEST_SET
        + """
from zkp_nb.integrations import save_receipts
save_receipts(test.zkp.prove(zkp.unique("patient")))
train, weights = pd.DataFrame({"patient": range(20, 40)}), pd.DataFrame({"cutoff": [9]})
QUERY = "SELECT ill, CASE WHEN income > cutoff THEN 1 ELSE 0 END AS guess FROM test CROSS JOIN weights"
scored = zkp.sql(QUERY, test=test, weights=weights)
""",
    ),
    "methods#Standard methods": Guide(
        "'quartiles' in zkp.Method.read('uk-gender-pay-gap.agreement').outputs",
        KEY + TO + OWN_CACHE + "shutil.copy(ROOT / 'docs/examples/payroll.xlsx', '.')\n",
    ),
    "supported": Guide("orphans.zkp.verify().exact and receipt.verify().exact and claimed.verify().exact"),
    "supported#Reading files": Guide("zkp.verify('stock.zkp').exact"),
}
