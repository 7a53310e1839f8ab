"""What cannot be compiled costs only the results that need it."""

import pandas as pd
import pytest

from tests.methods.shown.notebooks import cell_texts, make, staff, statuses
from tests.methods.shown.test_results import short_check  # noqa: F401
from zkp_nb.methods.compilation import OMITTED_LINE
from zkp_nb.methods.evaluation import ConditionFailed, evaluate

REAL = staff(83, seed=2)
STOPPING = """flags = np.zeros(2)
rows = [1]
def work(table):
    if len(table) > 3:
        flags[0] = 1
    {}
done = work(df)"""


@pytest.mark.usefixtures("short_check")
def test_a_text_keeps_its_other_lines(tmp_path):
    code = "print(f'Rows: {len(df)}\\nWave: {np.sin(df.pay).max():.1f}\\nAges: {df.age.sum()}')"
    made = make(tmp_path, "%zkp", code, check=True)
    assert cell_texts(made.method, REAL)[1] == f"Rows: 83\n{OMITTED_LINE}\nAges: {REAL.age.sum()}\n"
    assert any("A line of cell_3" in line and "`sin`" in line for line in made.report)


@pytest.mark.parametrize(
    ("effect", "confirmed"),
    [
        ("return 1", ["cell_2", "cell_4", "cell_5"]),
        ("rows.append(2)", ["cell_2", "cell_4"]),
        ("table['pay'] = 0", ["cell_2"]),
        ("table.dropna(inplace=True)", ["cell_2"]),
        ("assert len(table) > 9", ["cell_2"]),
    ],
)
def test_results_after_a_skipped_statement_do_not_use_what_it_may_change(tmp_path, effect, confirmed):
    later = ["df.pay.sum()", "len(df) + len(rows)", "len(df) + flags[0]", "len(df) + done"]
    method = make(tmp_path, "len(df)", STOPPING.format(effect), *later).method
    assert [name for name, status in statuses(method).items() if status == "confirmed"] == confirmed
    assert statuses(method)["cell_3"] == "unconfirmed"


@pytest.mark.usefixtures("short_check")
def test_dummy_tables_need_not_join(tmp_path):
    floors = pd.DataFrame({"desk": ["city", "arts"], "floor": [1, 2]})
    floors.to_csv(tmp_path / "floors.csv", index=False)
    code = (
        "both = df.merge(pd.read_csv('floors.csv'), on='desk', how='left')\nassert both.floor.notna().all()\n"
    )
    made = make(tmp_path, code + "both.floor.sum()", check=True)
    assert any("tried with matching values" in line for line in made.report)
    with pytest.raises(ConditionFailed):
        evaluate(made.method.outputs["cell_2"], {"staff": REAL, "floors": floors})
