"""A reader can always tell a result from prepared data from one that is proven from a file."""

import json
import re
from contextlib import chdir

import pytest

import zkp_nb as zkp
from tests.stories.methods.marks.authoring import READ, run_notebook, staff_table
from tests.stories.results.conftest import members_of, party
from zkp_nb import cli
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import Method
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.proposing import propose
from zkp_nb.stories.publication.publishing import publish
from zkp_nb.verification.auditing.conclusions import trace_as_trusted
from zkp_nb.views.markup import to_html
from zkp_nb.views.shown_notebook import NotebookView

ALLOWED = ["draft", "authors-numbers", "prepared-data"]
CELLS = [
    READ,
    "import zlib\nstaff['arm'] = staff.pay.map(lambda pay: zlib.adler32(b'secret salt %d' % pay) % 2)",
    "print(staff.pay.sum())\nprint(staff[staff.arm == 1].pay.sum())\nprint('in all')\nprint(len(staff))",
    "staff.groupby('arm').pay.sum().to_csv('arms.csv')",
    "print(f'The gap is {staff.assign(gap=0.021).gap.mean():.1%}.')",
    "pd.DataFrame({'rate': [1.5, 2.5]}).rate.sum()",
    "staff.groupby('sex').agg(pay=('pay', 'sum')).assign(year=2024)",
]


@pytest.fixture(scope="module")
def publication(tmp_path_factory):
    return prepare(run_notebook(tmp_path_factory.mktemp("notebook"), CELLS))


@pytest.fixture(scope="module")
def published(publication, tmp_path_factory):
    with chdir(tmp_path_factory.mktemp("parties")), party("author"):
        return publish(publication)


@pytest.fixture(scope="module")
def checked(published):
    return zkp.check_result(published.result, published.method.agreement_id, allow=ALLOWED)


@pytest.mark.slow("methods")
def test_the_author_is_told_of_the_step(publication):
    assert "Results: 5 can be confirmed, 2 from prepared data." in list(publication.lines())
    assert any("is prepared data from cell 2, line 2" in line for line in publication.disclosed)


@pytest.mark.slow("methods")
def test_prepared_results_have_their_own_mark_and_count(checked):
    assert checked.status == "confirmed"
    assert "2 of 7 results rest on data that the author prepared" in checked.summary
    marks = [line.partition(" (")[0] for line in checked.lines() if line.startswith(("Draft", "◐"))]
    prepared, typed = "◐ From prepared data, draft", "◐ With the author's numbers, draft"
    assert marks == ["Draft", prepared, "Draft", typed, typed, typed, prepared]
    assert checked.is_draft
    assert set(checked.prepared) == {"cell_3_2", "arms"}
    assert "(80 rows) is prepared data: the author says that cell 2, line 2" in str(checked)

    page = to_html(NotebookView(checked.method, "✓ Confirmed", is_authors_word=True).whole(checked._shown))
    assert page.count("zkp-shown-prepared") == page.count("zkp-shown-vouched") == 2
    assert page.count("zkp-shown-typed") == 3
    assert "zlib.adler32" in page


def test_the_id_of_a_draft_does_not_make_its_setup_a_trusted_one(checked):
    assert {receipt.verdict.origin for receipt in trace_as_trusted(checked).receipts} == {"strangers"}


def test_the_json_keeps_them_apart(checked):
    fields = json.loads(json.dumps(checked.to_json()))
    assert set(fields["outputs"]) == {"cell_3", "cell_3_4", "cell_5", "cell_6", "cell_7"}
    assert set(fields["prepared"]) == {"cell_3_2", "arms"}
    (step,) = fields["prepared"]["arms"]["steps"].values()
    assert (step["cell"], step["inputs"]) == (2, ["staff"])
    assert {table["name"] for table in fields["published"] if table.get("prepared")} == {"cell_3_2", "arms"}
    assert fields["outputs"]["cell_3"]["values"] == [[str(staff_table().pay.sum())]]


def test_a_typed_figure_does_not_pass_for_one_from_the_data(checked):
    assert checked.to_json()["typed"] == {"cell_5": ["value"], "cell_6": ["value"], "cell_7": ["year"]}
    lines = list(checked.lines())
    named = [re.findall(r"The author typed (.*?)\.(?: |$)", line) for line in lines]
    assert list(filter(None, named)) == [["0.021"], ["1.5 and 2.5"], ["2024"]]


def test_no_literal_of_the_step_is_published(published):
    assert b"secret salt" not in b"".join(members_of(published.result).values())


@pytest.mark.parametrize(
    ("changes", "error"),
    [
        ({"version": 4}, "field of version 5"),
        ({"author_vouches": False}, "Only an author's own notebook"),
        ({"notebook": None}, "Only an author's own notebook"),
    ],
)
def test_prepared_data_need_a_version_and_a_place_that_show_them(published, changes, error):
    fields = {name: getattr(published.method, name) for name in Method.model_fields}
    with pytest.raises(MethodError, match=error):
        Method.model_validate(fields | changes)


def test_a_method_without_the_step_does_not_fit_the_proofs(published, tmp_path):
    method = published.method
    sources = {name: source.model_copy(update={"prepared": None}) for name, source in method.sources.items()}
    stripped = method._with_fields(sources=sources)
    assert zkp.check_result(published.result, stripped).status == "failed"

    fields = json.loads(method.to_bytes())
    for source in fields["sources"].values():
        source.pop("prepared", None)
    with pytest.raises(MethodError, match="edited"):
        Method.from_bytes(json.dumps(fields).encode(), "edited.method")


@pytest.mark.slow("methods")
def test_a_proposal_has_no_prepared_data(publication, tmp_path):
    proposal = propose(publication, out=tmp_path / "pay.method")
    assert list(proposal.method.sources) == ["staff"]
    assert any(
        "custodian would have to sign the table of cell 2, line 2" in line for line in proposal.lines()
    )


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    ("requirement", "cause"),
    [
        ("all-results", ""),
        ("public-setup", "require the public trusted setup"),
        ("custodian", "require an independent custodian"),
        ("no-prepared-data", "require results without prepared data"),
    ],
)
def test_a_reader_can_require_more_than_a_draft_has(published, capsys, requirement, cause):
    check = ["check", str(published.result), "--method", published.method.agreement_id]
    check += [f"--allow={name}" for name in ALLOWED]
    assert cli.run([*check, "--json", "--require", requirement]) == (1 if cause else 0)
    fields = json.loads(capsys.readouterr().out)
    assert fields["verdict"] == ("failed" if cause else "draft")
    assert [cause in finding["detail"] for finding in fields["findings"] if not finding["ok"]] == [
        True
    ] * bool(cause)
