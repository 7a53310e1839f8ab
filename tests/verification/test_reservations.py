"""Each reservation keeps each check from succeeding, until the reader allows it. No allowance excuses a forgery."""

import base64
import json
from contextlib import chdir, closing
from pathlib import Path
from typing import NamedTuple

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.methods.marks.authoring import READ, run_notebook
from tests.stories.register.conftest import TOKEN, running_node
from tests.stories.results.conftest import members_of
from tests.strangers import stranger
from tests.verification.trails.conftest import kernel, staff
from zkp_nb import cli, integrations, srs
from zkp_nb.errors import ReceiptError
from zkp_nb.formats.bundles import MANIFEST, write_bundle
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.integrations import ci
from zkp_nb.proving.remote import RemoteProver
from zkp_nb.verification.reservations import NAMES
from zkp_nb.views.markup import to_html
from zkp_nb.views.page.checking import Confirmations, check_files

FORMAT_1 = Path(__file__).parents[1] / "compatibility/v1/receipts/sum.zkp"
LOANS = pd.DataFrame({"age": [17, 40, 65]})
STORIES = {
    "story": "print(staff.pay.sum())",
    "typed": "print(staff.assign(pay=staff.pay.where(staff.sex == 'M', 61_000)).pay.sum())",
    "prepared": "import zlib\nstaff['arm'] = staff.pay.map(lambda pay: zlib.adler32(b'%d' % pay) % 2)\n"
    "print(staff[staff.arm == 1].pay.sum())",
}


class Sent(NamedTuple):
    """What a reader gets, with the id of a story or the name of a table, and the same with an invalid proof."""

    path: Path
    forged: Path
    story_id: str = ""
    table: str = "loans"


def with_false_proof(content):
    file = ReceiptFile.parse(content)
    first, *others = file.entry.proofs
    proof = bytearray(base64.b64decode(first))
    proof[40] ^= 1
    entry = file.entry.model_copy(update={"proofs": (base64.b64encode(proof).decode(), *others)})
    return file.model_copy(update={"entry": entry}).to_bytes()


def sent_folder(name, proven, others=(), table="loans"):
    for folder, content in ((name, proven), (f"forged {name}", with_false_proof(proven))):
        Path(folder).mkdir()
        for file, data in {"proven.zkp": content, **dict(others)}.items():
            Path(folder, file).write_bytes(data)
    return Sent(Path(name).absolute(), Path(f"forged {name}").absolute(), table=table)


def sent_story(name):
    Path(name).mkdir()
    notebook = run_notebook(Path(name).absolute(), [READ, STORIES[name]])
    published = zkp.publish_notebook(notebook, by="Desk", setup="draft", accept_warnings=True)
    members = members_of(published.result)
    del members[MANIFEST]
    receipt = min(member for member in members if member.endswith(".zkp"))
    members[receipt] = with_false_proof(members[receipt])
    write_bundle(Path(name, "forged.result"), "result", members)
    return Sent(published.result.absolute(), Path(name, "forged.result").absolute(), published.id)


@pytest.fixture(scope="module")
def author(tmp_path_factory):
    """Publishing makes a key, with which later tests would sign their receipts."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("ZKP_NB_DATA", str(tmp_path_factory.mktemp("author")))
        yield


@pytest.fixture(scope="module")
def sent(author, tmp_path_factory):
    with chdir(tmp_path_factory.mktemp("sent")), closing(zkp.Project("project")) as project:
        loans = project.commit(LOANS, "loans")
        total = project.prove(LOANS, [zkp.sum("age")]).to_bytes()
        asserted = project.prove(pd.DataFrame({"score": [3.5, 1.25]}), name="scores", parents=[loans])
        old_name = zkp.trace(FORMAT_1).tables[0].name
        return {
            "draft": sent_folder("draft", total),
            "asserted": sent_folder("asserted", total, {"scores.zkp": asserted.to_bytes()}),
            "unchecked-files": sent_folder("files", total, {"loans_final.csv": b"age\n99\n"}),
            "assumed-types": sent_folder("old", FORMAT_1.read_bytes(), table=old_name),
            **{name: sent_story(name) for name in STORIES},
        }


@pytest.fixture(autouse=True)
def own_folder(sent, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def in_terminal(*command):
    def check(sent, allow):
        options = [word for name in allow for word in ("--allow", name)]
        if command[0] == "check" or sent.story_id:
            Path("policy.toml").write_text(policy_for(sent))
            options += ["--policy", "policy.toml", *(["--method", sent.story_id] if sent.story_id else [])]
        exit_code = cli.run([*command, str(sent.path), *options])
        assert exit_code in (0, 1)
        return exit_code == 0

    return check


def policy_for(sent):
    """Receipts without a method are confirmed only if the reader demands something of them."""
    return 'name = "Reader"\n' if sent.story_id else f"[tables.{sent.table}]\n"


def in_page(sent, allow):
    exceptions = "".join(f"{name.replace('-', '_')} = true\n" for name in set(allow))
    own = Confirmations({"policy.toml": f"{policy_for(sent)}[allow]\n{exceptions}".encode()}, sent.story_id)
    files = sent.path.iterdir() if sent.path.is_dir() else [sent.path]
    view, _ = check_files({file.name: file.read_bytes() for file in files}, own)
    html = to_html(view)
    assert 'data-status="confirmed"' in html or "zkp-banner-confirmed" not in html
    return 'data-status="confirmed"' in html


def by_check_result(sent, allow):
    policy = {} if sent.story_id else {"tables": {sent.table: {}}}
    audit = zkp.check_result(sent.path, sent.story_id or None, policy, allow=allow)
    assert bool(audit) == (audit.status == "confirmed") == audit.to_json()["ok"]
    return audit.ok


def by_metrics(sent, allow):
    try:
        integrations.metrics(sent.path, allow=allow)
    except ReceiptError:
        return False
    return True


OF_RESULTS = {
    "zkp check": in_terminal("check"),
    "zkp audit": in_terminal("audit"),
    "check_result": by_check_result,
    "page": in_page,
}
OF_FOLDERS = OF_RESULTS | {
    "zkp verify": in_terminal("verify"),
    "audit": lambda sent, allow: zkp.audit(sent.path, allow=allow).ok,
}
OF_RECEIPTS = OF_FOLDERS | {
    "zkp trace": in_terminal("trace"),
    "zkp export": in_terminal("export", "metrics"),
    "verify": lambda sent, allow: all(zkp.verify(file, allow=allow) for file in sent.path.glob("*.zkp")),
    "trace": lambda sent, allow: zkp.trace(sent.path, allow=allow).ok,
    "metrics": by_metrics,
}
CASES = [
    pytest.param(name, reservation, check, id=f"{name}-{check_name}")
    for name, reservation, checks in (
        ("draft", "draft", OF_RECEIPTS),
        ("asserted", "asserted", OF_RECEIPTS),
        ("assumed-types", "assumed-types", OF_RECEIPTS),
        ("unchecked-files", "unchecked-files", OF_FOLDERS),
        ("story", "draft", OF_RESULTS),
        ("typed", "authors-numbers", OF_RESULTS),
        ("prepared", "prepared-data", OF_RESULTS),
    )
    for check_name, check in checks.items()
]


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(("name", "reservation", "check"), CASES)
def test_a_reservation_is_a_success_only_if_it_is_allowed(sent, name, reservation, check):
    files = sent[name]
    with stranger():
        assert not check(files, [])
        assert not check(files, [other for other in NAMES if other != reservation])
        assert check(files, ["draft", reservation])
        assert not check(files._replace(path=files.forged), NAMES)


@pytest.mark.parametrize("name", ["draft", "asserted", "assumed-types", "unchecked-files", "story", "typed"])
def test_a_reservation_is_no_failure_and_says_how_to_accept_it(sent, name):
    with stranger():
        audit = zkp.check_result(sent[name].path, sent[name].story_id or None)
    assert audit.status == "unconfirmed"
    assert audit.reservations
    for reservation in audit.reservations:
        assert f"--allow {reservation.name}" in str(audit)
    assert json.loads(json.dumps(audit.to_json()))["reservations"][0]["name"] == audit.reservations[0].name
    assert b"<failure" in ci.junit_xml(audit)


def test_a_verdict_with_a_reservation_still_says_what_the_proofs_state(sent):
    with stranger():
        verdict = zkp.verify(sent["draft"].path / "proven.zkp")
        answer = zkp.trace(sent["draft"].path).came_from("loans", "loans")
    assert (verdict.ok, verdict.trusted, answer.ok) == (False, False, False)
    assert (verdict.valid, verdict.status, verdict.exact, verdict.failure) == (True, "proven", True, "")
    assert [result.value for result in verdict.results] == [122]


@pytest.mark.parametrize("name", ["draft", *STORIES])
def test_your_own_draft_succeeds_and_is_called_a_draft(sent, name):
    assert by_check_result(sent[name], [])
    assert zkp.check_result(sent[name].path, sent[name].story_id or None).summary.startswith("Draft")


@pytest.mark.parametrize("name", ["asserted", "unchecked-files"])
def test_your_own_draft_excuses_no_missing_proof(sent, name):
    assert [reservation.name for reservation in zkp.audit(sent[name].path).reservations] == [name]


def test_a_project_that_came_with_the_files_makes_no_draft_your_own(sent, monkeypatch):
    story = sent["story"]
    assert list(story.path.parent.glob(".zkp/setups/*"))
    monkeypatch.chdir(story.path.parent)
    with stranger():
        monkeypatch.setenv("ZKP_NB_PROJECT", ".zkp")
        assert not by_check_result(story, [])


def test_a_colleagues_setup_is_not_your_own(sent):
    story = sent["story"]
    (bases,) = story.path.parent.glob(".zkp/setups/*")
    with stranger():
        assert cli.run(["ceremony", "use", str(bases)]) == 0
        assert srs.known_key(bases.stem)
        assert not by_check_result(story, [])


def test_a_servers_setup_is_your_own_only_once_it_has_proven_for_you(tmp_path):
    with running_node(tmp_path) as node, stranger() as patch:
        patch.setenv("ZKP_NB_SERVER", node.url)
        patch.setenv("ZKP_NB_TOKEN", TOKEN)
        prover = RemoteProver(node.url, TOKEN, tell=lambda _: None)
        with stranger(), closing(prover), closing(zkp.Project("colleague", prover)) as project:
            path = project.prove(LOANS, [zkp.sum("age")]).save("sum.zkp")
            assert zkp.verify(path).ok
        assert not zkp.verify(path).ok


def test_a_changed_file_beside_its_receipt_fails_and_one_without_an_opening_is_not_confirmed():
    LOANS.to_csv("loans.csv", index=False)
    assert cli.run(["prove", "loans.csv", "--claim", 'sum("age")', "--out", "loans.csv.zkp"]) == 0
    assert [reservation.name for reservation in zkp.verify("loans.csv.zkp").reservations] == [
        "unchecked-files"
    ]
    assert cli.run(["open", "loans.csv"]) == 0
    assert zkp.verify("loans.csv.zkp").ok
    LOANS.assign(age=99).to_csv("loans.csv", index=False)
    assert not zkp.verify("loans.csv.zkp").ok
    assert cli.run(["verify", "loans.csv.zkp"]) == 1


def test_verify_refuses_a_result_whose_table_was_changed(sent):
    members = members_of(sent["story"].path)
    del members[MANIFEST]
    table = min(name for name in members if name.endswith(".csv"))
    write_bundle(Path("changed.result"), "result", members | {table: members[table].rstrip() + b"7\n"})
    assert [cli.run(["verify", str(path)]) for path in (sent["story"].path, "changed.result")] == [0, 1]


def test_a_slip_is_confirmed_only_with_its_custodian_and_a_setup_that_is_accepted():
    LOANS.assign(id=[7, 8, 9]).to_csv("payroll.csv", index=False)
    with stranger():
        key = zkp.create_key("payroll@example.org")
        zkp.handover("payroll.csv")
        zkp.make_slips("payroll.csv", by="id", only=["7"])
        assert zkp.check_slip("slips/7.slip", custodian=key).ok
    command = ["slip", "check", "slips/7.slip"]
    assert cli.run([*command, "--custodian", key]) == 1
    assert cli.run([*command, "--allow", "draft"]) == 1
    assert cli.run([*command, "--custodian", key, "--allow", "draft"]) == 0


def test_a_trail_is_a_success_for_its_author_and_with_each_reservation_that_a_reader_allows():
    staff().to_csv("staff.csv", index=False)
    typed = "train = staff.assign(age=staff.age.where(staff.team == 'north', 40))"
    with kernel("%zkp_track on", READ, typed, "zkp.deliver('delivery', train=train)"):
        own = zkp.check_result("delivery")
    assert (own.ok, own.summary[:5]) == (True, "Draft")
    Path("delivery/train_final.csv").write_text("age\n99\n")
    needed = ["draft", "authors-numbers", "unchecked-files"]
    with stranger():
        assert zkp.check_result("delivery", allow=needed).ok
        for name in needed:
            audit = zkp.check_result("delivery", allow=[other for other in NAMES if other != name])
            assert (audit.status, [reservation.name for reservation in audit.reservations]) == (
                "unconfirmed",
                ["column=age" if name == "authors-numbers" else name],
            )


def test_an_unknown_name_is_refused(sent):
    with pytest.raises(zkp.ZkpError, match="no reservation 'drafts'"):
        zkp.audit(sent["draft"].path, allow=["drafts"])
