"""Seeded pipelines run in one cell, in many, and across two notebooks.

The card's grade is always the reader's, and the division changes no verdict. To run further pipelines, set
`ZKP_NB_PIPELINES` to `FIRST_SEED:COUNT`.
"""

import random

import pytest

import zkp_nb as zkp
from tests.notebook.generated_pipelines_helpers import COUNT, FILTERS, FIRST_SEED, kernel
from zkp_nb.notebook import session
from zkp_nb.notebook.tracking.tracker import current

# Each makes NEW from OLD, and keeps the columns number, team, age and pay. None reads row labels, which a file lacks.
STEPS = (
    *FILTERS,
    "NEW = OLD.iloc[3:]",
    "NEW = OLD.sample(frac=0.9, random_state=3)",
    "NEW, rest = train_test_split(OLD, test_size=0.15, random_state=0)",
    "NEW = OLD.drop_duplicates(['team', 'age'])",
    "NEW = OLD.assign(pay=OLD.pay.fillna(OLD.pay.mean()))",
    "NEW = OLD.assign(pay=OLD.pay.fillna(OLD.pay.median()))",
    "NEW = OLD.assign(ratio=OLD.pay / OLD.age)",
    "NEW = OLD[OLD.pay / OLD.age > 601]",
    "NEW = OLD.assign(scaled=(OLD.pay - OLD.pay.mean()) / OLD.pay.std())",
    "NEW = OLD.copy()\nNEW[['scaled']] = StandardScaler().fit_transform(OLD[['pay']])",
    "NEW = OLD.assign(team_pay=OLD.groupby('team').pay.transform('max'))",
    "NEW = OLD.sort_values(['team', 'number'], ascending=False)",
    "NEW = OLD.assign(trend=OLD.age.ewm(span=5).std())",
)


def pipeline(draw):
    """Some cells, of which each makes `frameN` from the frame before."""
    steps = draw.choices(STEPS, k=draw.randint(2, 4))
    return [
        step.replace("NEW", f"frame{number}").replace("OLD", f"frame{number - 1}" if number else "staff")
        for number, step in enumerate(steps)
    ]


def run(notebook, *cells):
    for cell in ("%zkp_track on", *cells, "%zkp_track wait"):
        notebook.run(cell)


def grade_of(notebook, name, context):
    """Whether the reader calls the frame's trail exact. Its card, the graph and the status must say the same."""
    frame = notebook.run(name)
    card = session.trail_of(frame.zkp.prove(quiet=True))
    reader = zkp.check_result(frame.zkp.save_trail("trail.html", quiet=True)).course.grade
    assert card.grade == reader.grade, context
    states = {node.id: node.state for node in session.graph().read().nodes}
    statuses = {version.dataset.id: version.grade for version in current().versions() if version.dataset}
    for table in reader.tables:
        if table.steps:
            assert states[table.id] == reader.of_step(table), context
            assert statuses.get(table.id) in (reader.of_step(table), None, "committed"), context
    return reader.grade == "proven"


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + COUNT))
def test_the_card_agrees_with_the_reader_however_the_code_is_divided(seed, tmp_path, monkeypatch):
    draw = random.Random(seed)
    cells = pipeline(draw)
    cut = draw.randint(1, len(cells) - 1)
    result, handed_on = f"frame{len(cells) - 1}", f"frame{cut - 1}"
    code = "\n".join(cells)
    source = "staff = staff_table()"

    with kernel(tmp_path / "one", monkeypatch) as notebook:
        run(notebook, source, code)
        in_one_cell = grade_of(notebook, result, f"In one cell:\n{code}")
    with kernel(tmp_path / "many", monkeypatch) as notebook:
        run(notebook, source, *cells)
        in_many_cells = grade_of(notebook, result, f"In many cells:\n{code}")
    with kernel(tmp_path / "two", monkeypatch) as notebook:
        run(notebook, source, *cells[:cut], f"{handed_on}.to_parquet('between.parquet', index=False)")
    with kernel(tmp_path / "two", monkeypatch) as notebook:
        run(notebook, f"{handed_on} = pd.read_parquet('between.parquet')", *cells[cut:])
        in_two_notebooks = grade_of(notebook, result, f"In two notebooks, cut at {cut}:\n{code}")

    assert in_one_cell == in_many_cells == in_two_notebooks, f"Cut at {cut}:\n{code}"
