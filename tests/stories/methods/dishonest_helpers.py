"""What test_dishonest.py shares with other tests."""

import json
import os
import random
import shutil
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

import pandas as pd
import pytest

from zkp_nb.formats.canonical import canonical_json
from zkp_nb.formats.documents import sha256_hex

SOURCE = """\
import os
import pandas as pd
os.makedirs("out", exist_ok=True)
payroll = pd.read_csv("payroll.csv")
staff = payroll[payroll["hours"] >= 20]
"""
MEAN_PAY = """\
pay = staff.groupby("sex")[["pay"]].mean().round(1)
pay.to_csv("out/mean_pay.csv")
"""
TEAMS = """\
teams = pd.crosstab(staff["team"], staff["sex"])
teams.to_csv("out/teams.csv")
"""
FALSE_TABLE = "sex,pay\nF,3600.0\nM,3611.3\n"


@dataclass
class Party:
    home: Path

    def zkp(self, *arguments, check=True):
        folders = {"ZKP_NB_DATA": str(self.home / "data"), "ZKP_NB_PROJECT": str(self.home / "project")}
        result = subprocess.run(
            [Path(sys.executable).with_name("zkp"), *arguments],
            cwd=self.home,
            env=os.environ | folders,
            capture_output=True,
            text=True,
            check=False,
        )
        assert not check or result.returncode == 0, result.stdout + result.stderr
        return result

    def write(self, name, text):
        (self.home / name).write_text(text)

    def replace(self, name, old, new):
        text = (self.home / name).read_text()
        assert old in text
        self.write(name, text.replace(old, new))

    def publish(self, script):
        self.write("job.py", script)
        self.zkp("run", "--publish", "out", "job.py")

    def audit(self, owner):
        return self.zkp(
            "audit", owner.home / "out", "--method", "job.method", "--policy", "policy.toml", check=False
        )


def make_payroll(rows):
    rng = random.Random(rows)
    return "id,sex,team,pay,base,hours\n" + "".join(
        f"{row},{'FM'[row % 2]},{rng.choice(['Ops', 'Sales', 'Board'])},"
        f"{rng.randrange(2000, 4000) + row % 2 * 600},{rng.randrange(1500, 2000)},"
        f"{rng.choice([10, 20, 30, 40])}\n"
        for row in range(rows)
    )


def write_receipt(path, receipt):
    """Recomputes the digest, so that the audit must find more than a damaged file."""
    del receipt["digest"]
    path.write_bytes(canonical_json(receipt | {"digest": sha256_hex(canonical_json(receipt))}))


def raise_pay_of_women(owner):
    payroll = pd.read_csv(owner.home / "payroll.csv")
    payroll.loc[payroll["sex"] == "F", "pay"] += 600
    payroll.to_csv(owner.home / "payroll.csv", index=False)
    shutil.rmtree(owner.home / "project")
    for path in owner.home.glob("payroll.signed.*"):
        path.unlink()


def drop_row(owner):
    payroll = pd.read_csv(owner.home / "payroll.csv")
    best_paid = payroll[payroll["hours"] >= 20]["pay"].idxmax()
    owner.publish(SOURCE + f'staff = staff[staff["id"] != {best_paid}]\n' + MEAN_PAY)


def change_constant(owner):
    owner.publish(SOURCE.replace(">= 20", ">= 30") + MEAN_PAY)


def swap_column(owner):
    swap = 'staff = staff.rename(columns={"pay": "base", "base": "pay"})\n'
    owner.publish(SOURCE + swap + MEAN_PAY)


def add_join(owner):
    owner.write("chosen.csv", "team\nOps\nSales\n")
    join = 'chosen = pd.read_csv("chosen.csv")\nstaff = staff.merge(chosen, on="team")\n'
    owner.publish(SOURCE + join + MEAN_PAY)


def edit_output(owner):
    owner.write("out/mean_pay.csv", FALSE_TABLE)


def replace_source(owner):
    raise_pay_of_women(owner)
    owner.publish(SOURCE + MEAN_PAY + TEAMS)


def sign_under_custodians_name(owner):
    raise_pay_of_women(owner)
    key = owner.zkp("key", "create", "payroll@example.org").stdout.strip()
    owner.zkp("handover", "payroll.csv")
    owner.zkp("adopt", "payroll.csv", "--custodian", key)
    owner.publish(SOURCE + MEAN_PAY + TEAMS)


def replace_source_of_one_output(owner):
    shutil.copy(owner.home / "payroll.signed.zkp", owner.home / "out")
    raise_pay_of_women(owner)
    owner.publish(SOURCE + MEAN_PAY)


def transplant_signature(owner):
    signed = json.loads((owner.home / "out/teams.csv.zkp").read_text())["table_signatures"][0]
    sign_under_custodians_name(owner)
    for path in owner.home.glob("out/*.zkp"):
        receipt = json.loads(path.read_text())
        receipt["table_signatures"] = [signed | {"dataset": receipt["table_signatures"][0]["dataset"]}]
        write_receipt(path, receipt)


def send_own_method(owner):
    owner.write("job.py", SOURCE + MEAN_PAY.replace(".mean()", ".median()"))
    owner.zkp("method", "make", "--out", "out/job.method", "job.py")
    owner.zkp("run", "--method", "out/job.method", "job.py")


def swap_category_labels(owner):
    swap = 'teams.rename(columns={"F": "M", "M": "F"})[["F", "M"]].to_csv'
    owner.publish(SOURCE + TEAMS.replace("teams.to_csv", swap))


def hide_category(owner):
    owner.publish(SOURCE + TEAMS.replace("teams.to_csv", 'teams[["F"]].to_csv'))


def edit_output_and_receipt(owner):
    for name in ("out/mean_pay.csv", "out/mean_pay.csv.zkp"):
        owner.replace(name, "2972.5", "3600.0")
    path = owner.home / "out/mean_pay.csv.zkp"
    write_receipt(path, json.loads(path.read_text()))


def strip_published_values(owner):
    receipt = json.loads((owner.home / "out/mean_pay.csv.zkp").read_text())
    del receipt["published"]
    write_receipt(owner.home / "out/mean_pay.csv.zkp", receipt)
    edit_output(owner)


def swap_header(owner):
    owner.replace("out/teams.csv", "team,F,M", "team,M,F")


def withhold_output(owner):
    for path in owner.home.glob("out/mean_pay.*"):
        path.unlink()


def move_true_output_aside(owner):
    (owner.home / "out/proofs").mkdir()
    for path in list(owner.home.glob("out/mean_pay.*")):
        path.rename(owner.home / "out/proofs" / path.name)
    edit_output(owner)


def prove_weaker_claim(owner):
    withhold_output(owner)
    payroll = pd.read_csv(owner.home / "payroll.csv")
    chosen = payroll[payroll["pay"].between(3000, 3200)].drop_duplicates("sex")
    chosen[["sex", "pay"]].to_csv(owner.home / "out/mean_pay.csv", index=False)
    owner.zkp("prove", "out/mean_pay.csv", "--from", "payroll.csv", "--out", "out/mean_pay.csv.zkp")
    owner.zkp("open", "out/mean_pay.csv", "--out", "out/mean_pay.csv.opening")


def pose_figures_as_row_numbers(owner):
    owner.write("out/mean_pay.csv", ",sex,pay\n3600,F,2972.5\n3611,M,3611.3\n")


def pose_caption_as_header_level(owner):
    caption = "Applicants rejected (staff is 50% women in every team),F,M\nteam,,"
    owner.replace("out/teams.csv", "team,F,M", caption)


NOT_SIGNED = "The commitment of `payroll` is not signed by `payroll@example.org"
EDITED = "mean_pay.csv does not hold `mean_pay`. Row 1 has another value of pay."
REASONS = {
    drop_row: "actual: Keep the rows where coalesce(id != ",
    change_constant: "actual: Keep the rows where hours >= 30.",
    swap_column: "actual: For each sex, compute avg_base = avg(base).",
    add_join: "Take the rows of chosen.",
    edit_output: EDITED,
    replace_source: NOT_SIGNED,
    sign_under_custodians_name: "Other keys have signed: `payroll@example.org",
    replace_source_of_one_output: "`payroll` is ambiguous: it matches 2 tables",
    transplant_signature: "The signature of payroll@example.org on a table is wrong.",
    send_own_method: "actual: For each sex, compute median_pay = median(pay).",
    swap_category_labels: "Its categories are not proven to be those in the data.",
    hide_category: "Its categories are not proven to be those in the data.",
    edit_output_and_receipt: "The published values are not those of `mean_pay`.",
    strip_published_values: "It has no opening, and its receipt holds no values.",
    swap_header: "teams.csv does not hold `teams`.",
    withhold_output: "No valid receipt mentions a table `mean_pay`.",
    move_true_output_aside: EDITED,
    prove_weaker_claim: "It was proven step by step, and not as one computation.",
    pose_figures_as_row_numbers: "mean_pay.csv does not hold `mean_pay`.",
    pose_caption_as_header_level: "teams.csv does not hold `teams`.",
}


@pytest.fixture(scope="module")
def honest_run(tmp_path_factory):
    """The reader with an agreed method, and the owner after proving it on the custodian's table."""
    custodian, reader, owner = (
        Party(tmp_path_factory.mktemp(role)) for role in ("custodian", "reader", "owner")
    )
    key = custodian.zkp("key", "create", "payroll@example.org").stdout.strip()
    custodian.write("payroll.csv", make_payroll(200))
    custodian.zkp("handover", "payroll.csv")

    reader.write("payroll.csv", make_payroll(50))
    reader.write("job.py", SOURCE + MEAN_PAY + TEAMS)
    reader.write("policy.toml", "[allow]\nuntrusted_setup = true\n")
    reader.zkp("method", "make", "--custodian", key, "job.py")

    # The parties have the same development setup, because they share ZKP_NB_CACHE.
    for path in (*custodian.home.glob("payroll.*"), *reader.home.glob("job.*")):
        shutil.copy(path, owner.home)
    owner.zkp("adopt", "payroll.csv", "--custodian", key)
    owner.zkp("run", "--method", "job.method", "job.py")
    return reader, owner


@pytest.fixture
def parties(honest_run, tmp_path):
    reader, owner = honest_run
    return reader, Party(shutil.copytree(owner.home, tmp_path / "owner"))
