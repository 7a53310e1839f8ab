"""Where nobody can be asked, nothing private leaves."""

import subprocess
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.signing.conftest import without_page
from tests.stories.methods.marks.authoring import READ, run_notebook, staff_table
from tests.stories.register.conftest import member_of, running_node
from tests.stories.results.conftest import members_of, party
from zkp_nb import cli
from zkp_nb.errors import MethodError
from zkp_nb.proving.project import project_folder
from zkp_nb.stories.publication.choices import Choices
from zkp_nb.stories.publication.dialog import Dialog, Session
from zkp_nb.util.connection import Connection

STAFF = staff_table()
TOTAL, TOP = "print(staff.pay.sum())", "print(staff.age.sum())"


@pytest.fixture(autouse=True)
def author(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    STAFF.to_csv("staff.csv", index=False)
    with party("author"):
        yield


def published(*cells, **options):
    return zkp.publish_notebook(run_notebook(Path.cwd(), [READ, *cells]), by="Desk", setup="draft", **options)


def tells(file, value):
    return any(
        str(value).encode() in content for name, content in members_of(file).items() if name.endswith(".csv")
    )


def agreed(reading, figure, **options):
    Path("job.py").write_text(
        f"import pandas as pd\nstaff = pd.read_csv('staff.csv'{reading})\nprint({figure})\n"
    )
    key = zkp.create_key("payroll@example.org")
    return zkp.agree("job.py", by="Union", custodians=key, check=False, **options)


def test_a_handover_stops_at_a_finding_and_at_a_correction_until_each_is_accepted():
    agreement = agreed("", "staff.pay.max()")
    with pytest.raises(MethodError, match=r"--accept extreme:line_3.*--leave-out line_3"):
        zkp.make_handover("staff.csv", agreement)
    assert not Path("staff.handover").exists()
    zkp.make_handover("staff.csv", agreement, accept="extreme")

    STAFF.assign(pay=STAFF.pay.mask(STAFF.index == 3, 31_000)).to_csv("staff.csv", index=False)
    with pytest.raises(MethodError, match="--accept correction"):
        zkp.make_handover("staff.csv", agreement, accept="extreme", correction="One typo")
    assert zkp.make_handover("staff.csv", agreement, accept=["extreme", "correction"], correction="One typo")


def test_a_handover_names_the_columns_that_its_method_never_loads():
    agreement = agreed(", usecols=['pay', 'sex']", "staff.pay.sum()")
    with pytest.raises(MethodError, match="also has `name`, `desk`, `age` and `hired`"):
        zkp.make_handover("staff.csv", agreement)
    assert zkp.make_handover("staff.csv", agreement, accept="unread-columns").statements[0].accepted == ()


def test_a_proposal_is_approved_only_with_the_custodians_key():
    proposal = agreed("", "staff.pay.sum()")
    with party("reader"), pytest.raises(MethodError, match="may be the author's own"):
        zkp.agree(proposal.path, by="Reader", out="approved.agreement")


def test_a_withdrawn_result_is_not_served(tmp_path):
    with running_node(tmp_path / "node") as server, member_of(server, "author"):
        server.client.put("/api/v1/register", json={"public": True}).raise_for_status()
        agreement = agreed("", "staff.pay.sum()", ledger=server.url, organisation="Acme", period="2026")
        zkp.prove_result(zkp.make_handover("staff.csv", agreement))
        address = f"{agreement.method.page}/2.result"
        assert server.anyone.get(address).status_code == 200
        zkp.withdraw_handover(agreement, "Wrong year")
        assert server.anyone.get(address).status_code == 401
        assert server.client.get(address).status_code == 200


@pytest.mark.slow("methods", one_in=2)
@pytest.mark.parametrize(
    "reading", ["read_csv('staff.csv', usecols=['pay'])", "read_parquet('staff.parquet', columns=['pay'])"]
)
def test_a_request_names_the_columns_that_its_notebook_never_loads(reading):
    STAFF.to_parquet("staff.parquet")
    notebook = run_notebook(Path.cwd(), [f"import pandas as pd\nstaff = pd.{reading}", TOTAL])
    with pytest.raises(MethodError, match="also has `name`, `sex`"):
        zkp.request_signature(notebook, setup="draft")
    assert zkp.request_signature(notebook, setup="draft", accept_warnings=True).tables == ("staff",)


def test_an_edition_that_reveals_a_leavers_pay_needs_consent():
    by_sex = "staff.groupby('sex').pay.agg(['count', 'sum'])"
    first = members_of(published(by_sex).result)
    STAFF[1:].to_csv("staff.csv", index=False)
    with pytest.raises(MethodError, match="nobody has accepted"):
        published(by_sex, edition="One person has left")
    assert members_of("pay.result") == first


def test_an_edition_leaves_out_what_its_author_left_out_even_if_its_cell_has_moved(capsys):
    assert not tells(published(TOTAL, TOP, without="cell_3").result, STAFF.age.sum())
    run_notebook(Path.cwd(), [READ, "print(len(staff))", TOTAL, TOP])
    command = ["publish", "pay.ipynb", "--setup", "draft", "--edition", "Adds the count"]
    assert cli.run(command) == 0
    said = capsys.readouterr().out
    assert "this is left out: cell_4." in said
    assert "it adds cell_2." in said
    assert (tells("pay.result", STAFF.pay.sum()), tells("pay.result", STAFF.age.sum())) == (True, False)
    assert cli.run([*command, "--include", "cell_4"]) == 0
    assert tells("pay.result", STAFF.age.sum())


@pytest.mark.parametrize(
    ("cells", "patterns"),
    [
        (["a = 1", "new", "print(x)\nprint(pay)"], ("cell_3_2",)),
        (["# Never publish the pay\n\nprint( x )\nprint(pay)  # of three", "a = 1"], ("cell_1_2",)),
        (["print(y)\nprint(pay)", "a = 1"], ()),
        (["a = 1", "something_else()"], ()),
    ],
    ids=["moved", "commented", "corrected", "deleted"],
)
def test_a_result_that_was_left_out_is_found_again_only_by_its_code(cells, patterns):
    choices = Choices(cells=("a = 1", "print(x)\nprint(pay)"), left_out=("cell_2_2",))
    assert choices.moved_to(cells) == patterns
    assert choices.unplaced_in(cells) == ([] if patterns else ["cell_2_2"])


def test_a_choice_that_cannot_be_placed_stops_the_edition_and_is_kept():
    first = members_of(published(TOTAL, TOP, without="cell_3").result)
    moved = [TOTAL, "ages = staff.age.sum()", "print(ages)"]
    with pytest.raises(MethodError, match=r"may now be cell_4.*--without cell_4"):
        published(*moved, edition="Tidied", accept_warnings=True)
    assert members_of("pay.result") == first

    review = reviewed_in_dialog(Dialog(), run_notebook(Path.cwd(), [READ, *moved]))
    assert review["without"] == ["cell_4"]
    assert "may now be cell_4" in str(review["card"])

    published(TOTAL, edition="Without the cell")
    assert not tells(published(TOTAL, TOP, edition="With the cell again").result, STAFF.age.sum())


def reviewed_in_dialog(dialog, notebook):
    arguments = {"notebook": str(notebook), "content": notebook.read_text(), "without": None, "frames": {}}
    return in_dialog(dialog, "review", arguments)["review"]


def in_dialog(dialog, action, arguments):
    updates = []
    dialog.act(action, arguments, Session(Connection(), project_folder(), lambda _: {}, updates.append))
    return updates[-1]


def test_the_dialog_publishes_only_with_a_yes_to_each_finding():
    with_small_desk()
    dialog = Dialog()
    cells = [READ, "print(staff.pay.max())", "print(staff[staff.desk == 'legal'].age.sum())"]
    notebook = run_notebook(Path.cwd(), cells)
    findings = reviewed_in_dialog(dialog, notebook)["findings"]
    assert sorted(finding.partition(" has ")[0] for finding in findings) == [
        "Result 1 (`cell_2`)",
        "Result 2 (`cell_3`)",
    ]
    choices = {"author": "Desk", "setup": "draft"}
    for accepted in ([], findings[:1]):
        assert "have not accepted" in in_dialog(dialog, "publish", choices | {"accepted": accepted})["error"]
    assert not Path("pay.result").exists()
    assert "outcome" in in_dialog(dialog, "publish", choices | {"accepted": findings})


@pytest.mark.slow("methods")
def test_an_edition_carries_the_name_in_the_dialogs_field():
    published(TOTAL, organisation="The Courier")
    dialog = Dialog()
    assert reviewed_in_dialog(dialog, Path("pay.ipynb").absolute())["author"] == "The Courier"
    with without_page():
        update = in_dialog(dialog, "publish", {"author": "Desk", "setup": "draft", "reason": "A new byline"})
    assert "outcome" in update
    assert zkp.check_result("pay.result").method.organisation == "Desk"


def with_small_desk():
    desks = ["legal" if row < 3 else ("news", "arts")[row % 2] for row in range(len(STAFF))]
    STAFF.assign(desk=desks).to_csv("staff.csv", index=False)


def test_a_small_group_that_follows_by_subtraction_is_a_finding():
    with_small_desk()
    others = "staff[staff.desk != 'legal'].groupby('desk').pay.agg(['count', 'sum'])"
    with pytest.raises(
        MethodError, match="`cell_3` has a figure that differs from those in `cell_2` by fewer"
    ):
        published(others, TOTAL)


@pytest.mark.slow("methods")
def test_what_changed_repeats_no_figure_that_had_a_finding(tmp_path):
    with_small_desk()
    by_desk = "staff{}.groupby('desk').pay.sum()"
    with running_node(tmp_path / "node") as server, member_of(server, "author"):
        server.client.put("/api/v1/register", json={"public": True}).raise_for_status()
        published(by_desk.format(""), "print(len(staff[staff.age > 30]))", accept_warnings=True)
        cells = by_desk.format("[staff.desk != 'legal']"), "print(len(staff[staff.age > 45]))"
        with pytest.raises(MethodError, match=r"changes cell_2.*--earlier-figures delete"):
            published(*cells, edition="Drops a desk", accept_warnings=True)
        second = published(*cells, edition="Drops a desk", accept_warnings=True, earlier_figures="keep")
        changes = zkp.check_result(second.result, second.method.agreement_id).changes
    told = f"{list(changes.sentences())} {changes.to_json()}"
    assert "1 figure moved. The author has asked not to repeat" in told
    assert str(STAFF.pay[:3].sum()) not in told
    assert "legal" not in told
    assert f"from `{sum(STAFF.age > 30)}` to `{sum(STAFF.age > 45)}`" in told


@pytest.mark.slow("methods")
def test_an_edition_that_removes_a_result_must_say_what_becomes_of_the_earlier_figures():
    site = {"site": "site", "url": "https://news.example.org"}
    published(TOTAL, TOP, **site)
    (earlier,) = Path("site").rglob("*.result")
    with pytest.raises(MethodError, match=r"removes or changes cell_3.*--earlier-figures delete"):
        published(TOTAL, edition="Removes the ages")
    published(TOTAL, edition="Removes the ages", earlier_figures="delete")
    (newest,) = Path("site").rglob("*.result")
    assert newest != earlier
    assert not tells(newest, STAFF.age.sum())


def test_git_stages_no_slip_and_no_opening():
    subprocess.run(["git", "init", "-q"], check=True)
    zkp.create_key("payroll@example.org")
    zkp.handover("staff.csv")
    zkp.make_slips("staff.csv", by="name", only=["Person 3"])
    STAFF.head(20).to_csv("mine.csv", index=False)
    assert cli.run(["commit", "mine.csv"]) == cli.run(["open", "mine.csv"]) == 0
    staged = subprocess.run(["git", "add", "-n", "."], capture_output=True, text=True, check=True).stdout
    assert "staff.csv" in staged
    assert not {".slip'", ".opening'"} & {line[line.rfind(".") :] for line in staged.splitlines()}
    assert "Person" not in Path("slips/.gitignore").read_text()
