"""A step whose code has a plan is proven once, with its row order."""

from __future__ import annotations

import pytest

import zkp_nb as zkp
from zkp_nb.notebook import session
from zkp_nb.notebook.scripts.outputs import saved
from zkp_nb.notebook.tracking.tracker import current
from zkp_nb.views.graph import graph_of

pytestmark = pytest.mark.slow("workflows")


@pytest.fixture
def prove(notebook, loans):
    notebook.set(loans=loans)
    notebook.begin("import pandas as pd", "loans")

    def run(cell):
        notebook.run(cell)
        return notebook.run(f"%zkp_prove {cell.split()[0]}")

    return run


def proofs():
    project = session.project()
    return [project.receipt(line.index) for line in project.log(100)[::-1] if line.status == "proven"]


def kinds():
    return [receipt.file.entry.statement["kind"] for receipt in proofs()]


def test_the_order_of_filters_is_proven_with_their_rows(prove):
    first = [
        prove("adults = loans[loans.age >= 18]"),
        prove("older = adults.assign(age=adults.age + 1)"),
        prove("rich = older[older.income > 1500]"),
        prove("total = rich.groupby('grade').income.sum()"),
    ]
    assert kinds() == ["plan"] * 4
    top = prove("top = rich.head(3)")
    assert top.exact
    assert prove("sums = rich.assign(sum=rich.age.cumsum())").exact
    assert kinds() == ["plan"] * 6

    trace = zkp.trace(proofs())
    assert trace.ok
    assert trace.came_from("top", "loans").exact
    assert trace.unbroken("sums") == ("age", "income", "grade", "sum")
    assert {node.state for node in graph_of(session.project()).nodes} == {"committed", "proven"}
    assert zkp.trace([*first, top]).came_from("top", "loans").exact


def test_a_frame_in_another_order_than_its_code_gives_stays_open(notebook, prove):
    notebook.run("adults = loans[loans.age >= 18].copy()")
    notebook.set(adults=notebook.shell.user_ns["adults"][::-1])
    assert notebook.run("%zkp_prove adults").exact
    assert not prove("top = adults.head(3)").exact
    assert kinds() == ["plan", "plan"]


def test_a_copy_of_an_unrelated_table_proves_no_order(loans, notebook):
    project, adults = session.project(), loans[loans.age >= 18][::-1]
    other = adults.assign(extra=1)
    receipts = [
        project.prove(adults, [zkp.filter("age >= 18")], name="adults", parents=loans),
        project.prove(adults, [zkp.query("SELECT age, income, grade FROM t ORDER BY age DESC", t=other)]),
        project.prove(adults.head(3), [zkp.slice(0, 3)], name="top", parents=adults),
    ]
    assert not zkp.trace(receipts).came_from("top", project.dataset(loans).id).exact


def test_tracking_adds_the_order_to_a_filter_that_was_logged_without_it(notebook, loans):
    notebook.set(loans=loans)
    session.project().prove(loans[loans.age >= 18], [zkp.filter("age >= 18")], name="adults", parents=loans)
    for cell in (
        "%zkp_track on",
        "adults = loans[loans.age >= 18]",
        "top = adults.head(13)",
        "%zkp_track wait",
    ):
        notebook.run(cell)
    assert kinds() == ["filter", "plan", "plan"]
    assert notebook.run("top.zkp.prove()").exact


def test_the_receipts_of_a_script_include_the_order(notebook, loans, tmp_path):
    notebook.set(loans=loans)
    for cell in (
        "%zkp_commit loans",
        "%zkp_track on",
        "adults = loans[loans.age >= 18]",
        "top = adults.head(3)",
        "%zkp_track wait",
    ):
        notebook.run(cell)
    versions = {version.dataset.id: version for version in current().versions()}
    notebook.run("%zkp_track off")
    assert saved(tmp_path / "top.csv", [*versions.values()][-1], versions, tmp_path / "top").exact


@pytest.mark.parametrize(
    "code",
    [
        "loans.assign(due=loans.income * rate)[loans.income > limit]",
        "loans.groupby('grade').income.max().to_frame() - limit",
        "loans.sort_values('income', key=lambda income: (income - limit).abs(), kind='stable')",
    ],
)
def test_a_table_of_constants_keeps_the_order(notebook, prove, code):
    notebook.set(rate=1.0375, limit=1411)
    prove(f"due = {code}")
    assert prove("top = due.head(2)").exact
    trace = zkp.trace(proofs())
    assert {table.name for table in trace.sources} == {"loans", "due: constants"}
    assert trace.came_from("top").exact
