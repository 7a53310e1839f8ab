"""Code that ran before tracking, or under a timing magic, is read like any other."""

import pytest

from zkp_nb.notebook.shell import untimed
from zkp_nb.notebook.tracking.tracker import current

READ = "import pandas as pd\nvisits = pd.DataFrame({'age': range(20, 80), 'wait': range(60)})"


def steps(notebook):
    notebook.run("%zkp_track wait")
    return {version.name: version for version in current().versions()}


@pytest.fixture
def committed(notebook):
    yield notebook.begin(READ, "visits")
    notebook.run("%zkp_track off")


@pytest.mark.parametrize(
    "cell",
    [
        "%%time\n\nlimit = 1\nyoung = visits[visits.age < 30]\nreceipt = young.zkp.prove()",
        "limit = 1\n%time young = visits[visits.age < 30]\n%time receipt = young.zkp.prove()",
        "young = %time visits[visits.age < 30]\nreceipt = young.zkp.prove()",
    ],
    ids=["cell", "lines", "value"],
)
def test_a_timed_filter_is_exact(committed, cell):
    committed.run(cell)
    assert committed.run("receipt.exact")
    assert "age < 30" in committed.run("str(receipt)")


@pytest.mark.slow("workflows")
def test_a_timed_cell_is_tracked_up_to_its_error(committed):
    committed.run("%zkp_track on")
    with pytest.raises(ZeroDivisionError):
        committed.run("%%time\nlimit = 1\nyoung = visits[visits.age < 30]\n1 / 0\nfew = visits.head(3)")
    young = steps(committed)["young"].receipt
    assert young.exact
    assert "age < 30" in young.sentence


def test_other_magics_stay(notebook):
    for cell in "%timeit x = 1", "%%time --no-raise-error\nx = 1", "%time !ls":
        transformed = notebook.shell.transform_cell(cell)
        assert untimed(transformed) == transformed


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("afterwards", ["pass", "visits = None"], ids=["held", "replaced"])
def test_an_existing_frame_is_traced_to_the_committed_one(committed, afterwards):
    committed.run("older = visits[visits.age >= 50]\noldest = older[older.age >= 70]")
    committed.run(f"other = pd.DataFrame({{'x': range(9)}})\nsome = other.head(4)\n{afterwards}")
    committed.run("%zkp_track on")
    versions = steps(committed)
    assert "FROM visits WHERE age >= 50" in versions["older"].receipt.sentence
    assert "FROM older WHERE age >= 70" in versions["oldest"].receipt.sentence
    assert (versions["other"].state, versions["some"].state) == ("committed", "proven")
    assert committed.run("%zkp_graph")
