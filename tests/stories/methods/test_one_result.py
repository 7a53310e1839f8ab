"""A sender who proves the agreed plan cannot rearrange, respell or add to its result."""

import shutil
from pathlib import Path

import pyarrow as pa
import pytest

import zkp_nb as zkp
from tests.stories.methods.alone_helpers import OUT, adopt, agree, attempt, folder, publish  # noqa: F401
from tests.stories.methods.rule_helpers import COUNTS, failures, write_staff
from tests.stories.methods.running import LENIENT
from zkp_nb.proving.project.outputs import OutputStep

pytestmark = pytest.mark.slow("methods")

RANGE = "t = staff.groupby('sex').pay.agg(['min', 'max'])"
CHANGES = {
    "keys of JSON": (
        "import json\nt = {'low': int(staff.pay.min()), 'high': int(staff.pay.max())}",
        "with open('out/t.json', 'w') as file: json.dump(t, file)",
        lambda table: table.select([1, 0]),
        "columns are not in",
    ),
    "levels of an index": (
        "t = staff.groupby(['team', 'sex']).pay.count()",
        "t.to_csv('out/t.csv')",
        lambda table: table.select([0, 2, 1]),
        "columns are not in",
    ),
    "no header": (
        RANGE,
        "t.to_csv('out/t.csv', header=False)",
        lambda table: table.select([1, 0, 2]),
        "columns are not in",
    ),
    "rows without labels": (
        "import polars as pl\nt = pl.read_csv('staff.csv').group_by('sex').agg(pl.col('pay').mean())",
        "t.select('pay').write_csv('out/t.csv')",
        lambda table: table.take([1, 0]),
        "rows are not in",
    ),
    "time zone": (
        "t = staff.assign(day=pd.to_datetime(staff.day).dt.tz_localize('Europe/Paris')).groupby('sex')[['day']].min()",
        "t.to_parquet('out/t.parquet')",
        lambda table: table.set_column(0, "day", table["day"].cast(pa.timestamp("us", "America/Lima"))),
        "must have the time zone",
    ),
}


@pytest.mark.parametrize("case", CHANGES)
def test_the_same_cells_cannot_be_shown_otherwise(case, monkeypatch):
    code, writing, change, reason = CHANGES[case]
    adopt(method := agree(code, writing))
    publish(method)
    use_result = OutputStep.use_result
    monkeypatch.setattr(OutputStep, "use_result", lambda step, table: use_result(step, change(table)))
    (output,) = attempt(method).outputs
    assert reason in (" ".join(output.reasons) or failures(method))


def test_an_exponent_cannot_shift_the_digits():
    adopt(method := agree("t = staff.groupby('sex').pay.count()"))
    publish(method)
    for spelling in ("3000e-2", "0.3e2"):
        OUT.write_text(f"sex,pay\nF,{spelling}\nM,30\n")
        assert "another value" in failures(method)


def test_a_release_under_a_rule_has_its_files_and_no_others():
    write_staff(3)
    method = agree(COUNTS, "t.to_csv('out/t.csv')\nt.to_frame().to_parquet('out/t.parquet')", rule="acro")
    adopt(method)
    method.save("out/job.method")
    publish(method)
    assert len(zkp.trace("out").order.changes) == 1
    first = Path("out/t.csv.zkp").read_bytes()
    publish(method, "job.py")
    Path("out/t.csv.zkp").write_bytes(first)
    repeated = zkp.audit("out", LENIENT, method=method)
    assert (repeated.ok, len(repeated.trace.order.changes)) == (True, 2)

    Path("out/.ipynb_checkpoints").mkdir()
    names = (".ipynb_checkpoints/raw.csv", ".raw", "log.txt", "raw.method", "staff.csv")
    for name in names:
        shutil.copy("staff.csv", f"out/{name}")
    shutil.copy("signed/staff.signed.opening", "out/staff.csv.opening")
    refusal = failures(method)
    assert [name for name in (*names, "staff.csv.opening") if name not in refusal] == []
