"""A reader gets the proven number of rows at each step, and nobody can change a count or an edge."""

import re
from contextlib import chdir
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.methods.explanation.conftest import select
from tests.stories.methods.marks.authoring import READ, run_notebook, staff_table
from tests.stories.results.conftest import members_of, party, repack
from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.methods.row_counts import Precision, counting_template
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, call
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.stories.methods.assembly.row_counts import with_row_counts
from zkp_nb.stories.publication.dialog import Dialog, Session
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.preview import preview_content
from zkp_nb.stories.publication.publishing import publish
from zkp_nb.util.connection import Connection
from zkp_nb.verification.row_flow import RowFlow
from zkp_nb.views.frontpage import data_and_method
from zkp_nb.views.markup import to_html
from zkp_nb.views.shown_notebook import NotebookView

CELLS = [
    f"{READ}\nfloors = pd.read_csv('floors.csv')",
    "staff[staff.age > 30].merge(floors, on='desk').groupby('floor').pay.mean()",
]
RECEIPT = "files/out/row_counts.csv.zkp"
OLDER = staff_table().query("age > 30")
JOINED = OLDER[OLDER.desk.isin(["city", "sport"])]


@pytest.fixture(scope="module")
def notebook(tmp_path_factory):
    folder = tmp_path_factory.mktemp("notebook")
    (folder / "floors.csv").write_text("desk,floor\ncity,1\nsport,2\n")
    return run_notebook(folder, CELLS)


@pytest.fixture(scope="module")
def publication(notebook):
    return prepare(notebook)


@pytest.fixture(scope="module")
def published(publication, tmp_path_factory):
    with chdir(tmp_path_factory.mktemp("parties")), party("author"):
        return publish(publication)


@pytest.fixture(scope="module")
def checked(published):
    return zkp.check_result(published.result, published.method.agreement_id)


def words_of(*content):
    return re.sub("<[^>]*>", "", to_html(*content))


@pytest.mark.slow("methods")
def test_author_and_reader_are_told_the_same(publication, checked):
    line = f"Rests on {len(JOINED)} of 80 rows of `staff`, with `floors`."
    assert publication.marked.marks[0].rests_on == line
    (told,) = (text for text in checked.lines() if f"on {len(JOINED)} of 80 rows of `staff`" in text)
    assert "joined with `floors`" in told
    assert (
        publication.marked.marks[0].told
        == f"Readers get “✓ Confirmed”. {told} If you publish a draft, it has no tick."
    )
    assert not publication.warnings

    page = words_of(NotebookView(checked.method, "Draft").whole(checked._shown))
    for shown in (page, words_of(preview_content(publication))):
        assert (
            f"Kept the rows where age is more than 30: {len(OLDER)} rows, {80 - len(OLDER)} fewer." in shown
        )
        assert f"left out the rows without a partner. {len(JOINED)} rows" in shown
        assert "→ Result 1" in shown
        assert "row_counts" not in shown
        assert "keeps only the groups" not in shown


def test_a_table_that_is_looked_up_stands_before_its_join(checked):
    html = to_html(NotebookView(checked.method, "Draft").whole(checked._shown))
    assert re.findall(r"zkp-flow-step [^>]*><small>(\d)", html) == ["1", "2", "3", "4"]
    assert html.count("zkp-flow-input") == 1


def test_the_authors_key_is_spelled_out_once(checked):
    words = words_of(data_and_method(checked))
    assert words.count("own key") == 2
    assert words.count(" Key ") == 1


def test_the_json_keeps_the_counts_apart(checked):
    fields = checked.to_json()
    assert list(fields["outputs"]) == [table["name"] for table in fields["published"]] == ["cell_2"]
    steps = fields["flow"]["steps"]
    assert [(step["inputs"], step["rows"]["min"]) for step in steps] == [
        ([], 80),
        ([1], len(OLDER)),
        ([], 2),
        ([2, 3], len(JOINED)),
    ]
    assert fields["flow"]["rests_on"] == {"cell_2": [4]}


@pytest.mark.slow("methods")
def test_a_reader_is_told_that_the_counts_are_off(notebook):
    publication = prepare(notebook, row_counts=False)
    assert list(publication.method.outputs) == ["cell_2"]
    page = words_of(preview_content(publication))
    assert (
        "on uncounted rows that may repeat some and omit others of the 80 of staff, joined with floors"
        in page
    )
    assert "No row counts were published" in page


@pytest.mark.parametrize("column", range(3))
def test_a_changed_count_is_refused(published, tmp_path, column):
    members = members_of(published.result)
    receipt = ReceiptFile.parse(members[RECEIPT])
    (values,) = receipt.values_by_table().values()
    (row,) = values.rows
    forged_row = tuple("80" if place == column else text for place, text in enumerate(row))
    table = members[RECEIPT.removesuffix(".zkp")].replace(
        ",".join(row).encode(), ",".join(forged_row).encode()
    )
    forged = receipt.with_values(values.model_copy(update={"rows": (forged_row,)}))
    (tmp_path / "forged.result").write_bytes(published.result.read_bytes())
    path = repack(
        tmp_path / "forged.result", {RECEIPT: forged.to_bytes(), RECEIPT.removesuffix(".zkp"): table}
    )
    failures = zkp.check_result(path, published.method.agreement_id).failures
    assert any("repacked" not in failure.detail for failure in failures)


def without_step(plan, kind):
    """The plan in which the edge into each operator of a kind goes past it."""
    bypassed = op.fold(plan, lambda step, inputs: inputs[0] if kind(step) else op.with_inputs(step, inputs))
    return bypassed[plan]


def is_age_filter(step):
    return isinstance(step, op.Filter) and any("age" in name for name in op.columns_read_by(step))


def is_desk_join(step):
    return isinstance(step, op.Join) and bool(op.columns_read_by(step))


@pytest.mark.parametrize(
    ("output", "kind"),
    [("cell_2", is_age_filter), ("row_counts", is_age_filter), ("row_counts", is_desk_join)],
)
def test_a_changed_edge_is_refused(published, output, kind):
    method = published.method
    template = method.outputs[output]
    forged = template.model_copy(update={"plan": without_step(template.plan, kind), "notes": ()})
    assert forged.plan != template.plan
    audit = zkp.check_result(
        published.result, method._with_fields(outputs={**method.outputs, output: forged})
    )
    assert any(
        f"`{output}` is not shown to follow the method" in failure.detail for failure in audit.failures
    )


def test_a_count_of_other_rows_is_not_taken_for_a_step(publication):
    """A dishonest author can prove any plan under the name of the counts."""
    marked = publication.marked
    records = {name: table.record for name, table in marked.tables.items()}
    plans = [without_step(plan, is_age_filter) for plan in marked.row_counts.counted]
    method = with_row_counts(marked.method, dict.fromkeys(plans, Precision()))._with_fields(
        author_vouches=True
    )
    flow = RowFlow(method, records, {"count 1": "80", "count 2": "54", "count 3": "54"})
    assert flow.summary(["cell_2"]) == "Rests on an uncounted part of the 80 rows of `staff`, with `floors`."
    assert not flow.shows_all_counts

    counts = counting_template([(plan, Precision()) for plan in marked.row_counts.counted])
    swapped = tuple(
        column.model_copy(update={"expr": Column(name="count 1")}) for column in counts.plan.columns
    )
    forged = counts.model_copy(update={"plan": counts.plan.model_copy(update={"columns": swapped})})
    method = method._with_fields(outputs={**method.outputs, "row_counts": forged})
    flow = RowFlow(method, records, dict.fromkeys(["count 1", "count 2", "count 3"], str(len(OLDER))))
    assert "uncounted" in flow.summary(["cell_2"])
    assert not flow.shows_all_counts


def test_a_result_cannot_be_hidden_as_the_counts(published):
    with pytest.raises(MethodError, match="not an output of their own"):
        published.method._with_fields(row_counts="cell_2")


@pytest.mark.slow("methods")
def test_an_agreement_has_rounded_counts_on_request(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    staff_table().head(30).to_csv("staff.csv", index=False)
    Path("pay.py").write_text(f"{READ}\nprint(staff[staff.age > 30].pay.sum())\nprint(staff.age.max())")
    with party("custodian"):
        key = zkp.create_key("payroll@example.org")
    with party("union"):
        agreement = zkp.agree("pay.py", by="Union", custodians=key, check=False, row_counts=True)
        ruled = {"rule": "threshold=10", "without": ["line_4"], "out": "ruled"}
        with pytest.raises(MethodError, match="undo what an output rule hides"):
            zkp.agree("pay.py", by="Union", custodians=key, check=False, row_counts=True, **ruled)
    staff = pd.concat([staff_table()] * 5, ignore_index=True).drop(columns="name").assign(name="-")
    low = 5 * len(OLDER) // 10 * 10
    with party("custodian"):
        staff = staff[list(staff_table().columns)]
        preview = zkp.make_handover(staff, agreement, dry_run=True)
        assert f"Kept the rows where `age` is more than 30: {low} to {low + 9} rows." in str(preview)
        assert not preview.findings
        assert (
            "row_counts" not in zkp.make_handover(staff, agreement, dry_run=True, leave_out="line_4").tables
        )
        with monkeypatch.context() as patch:
            patch.setenv("ZKP_NB_OUTPUTS_ONLY", "1")
            with pytest.raises(ZkpError, match="undo the padding"):
                zkp.make_handover(staff, agreement, dry_run=True)
        handover = zkp.make_handover(staff, agreement, on_findings="publish")
    with party("analyst"):
        result = zkp.prove_result(handover, script="pay.py")
    lines = list(zkp.check_result(result.path, agreement.id).lines())
    assert f"Rests on {low} to 400 of 400 rows of `staff`, depending on the figure." in lines


def test_a_hostile_method_gets_no_summary(publication):
    """Each join doubles the paths to the source."""
    plan = op.Union(inputs=(select(op.Scan(table="staff"), c0=Column(name="age")),) * 2)
    for _ in range(30):
        partner = select(plan, c1=Column(name="c0"))
        join = op.Join(
            how="left", left=plan, right=partner, on=call("=", Column(name="c0"), Column(name="c1"))
        )
        plan = select(join, c0=Column(name="c0"))
    total = op.Aggregate(input=plan, measures=(op.Measure(name="n", function="count"),))
    outputs = {"n": Template(plan=select(total, n=Column(name="n")))}
    method = publication.method.model_copy(
        update={"outputs": outputs, "row_counts": "", "author_vouches": True}
    )
    flow = RowFlow(method, {"staff": publication.marked.tables["staff"].record})
    assert "too long for a summary" in flow.summary(["n"])
    assert flow.graph() is None


@pytest.mark.slow("methods")
def test_the_dialog_has_switches_for_the_counts_and_the_code(notebook, tmp_path):
    updates = []
    session = Session(Connection(), tmp_path, lambda names: {}, updates.append)
    without = ["row-counts", "private-code"]
    arguments = {"notebook": str(notebook), "content": notebook.read_text(), "without": without, "frames": {}}
    Dialog().act("review", arguments, session)
    card = to_html(updates[-1]["review"]["card"])
    assert re.findall(r'data-results="([^"]*)"[^>]*?( checked)?(?:="")?>', card)[-2:] == [
        (name, "") for name in without
    ]
    assert "No row counts were published" in card
    assert ".merge(floors" in card
