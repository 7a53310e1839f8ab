"""A card, the status and a saved trail say the same of a frame's whole trail."""

import re

import pytest

import zkp_nb as zkp
from tests.notebook.conftest import notebook as notebook
from tests.verification.trails.cards_helpers import (
    card_of,
    lines_of,
    tracked,  # noqa: F401
)
from tests.verification.trails.conftest import READ, STEPS, check, first_line, kernel, staff
from zkp_nb.notebook import session
from zkp_nb.notebook.card_actions import prepare_trail, request_signature_of
from zkp_nb.notebook.tracking.tracker import current
from zkp_nb.views.cards import NOTES_TYPE, dataset_bundle, receipt_bundle
from zkp_nb.views.markup import to_html
from zkp_nb.views.receiptview import receipt_view

# ruff: noqa: F811

SMOOTH = 'smooth = paid[["pay", "age"]].ewm(span=5).std()'


@pytest.mark.slow("workflows")
def test_the_first_line_tells_the_whole_trail(tracked):
    first, second, *_ = card_of(tracked, "older")
    sentence = f"older ({tracked.run('len(older)')} rows) comes from staff.csv in 2 exact steps."
    assert first == f"✓ proven, draft {sentence}"
    assert second == "Draft: others cannot rely on it until staff.csv is signed."
    claim, *others = card_of(tracked, "older", "zkp.mean('pay')")
    assert claim.startswith("✓ proven, draft Mean of pay")
    assert any(line.endswith(sentence) for line in others)
    assert "by 2 steps, all exact" in tracked.run("older.zkp.save_trail('older.html')").audit.claim


@pytest.mark.slow("workflows")
def test_an_asserted_step_upstream_is_named_with_its_cell(tracked):
    tracked.run(SMOOTH)
    tracked.run("high = smooth[smooth.age > 35]")
    first, problem, _, _, link, last, *_ = card_of(tracked, "high")
    counts = "by 3 steps, of which 1 is asserted."
    assert re.fullmatch(r"~ not proven high \(\d+ rows\) is said to come from staff.csv in 3 steps.", first)
    assert problem.startswith("The step to smooth, in cell 5, is asserted.")
    assert link.startswith("The step to smooth, in cell 5, is asserted. Of exponential windows")
    assert last.startswith("Last step: ✓ proven")
    assert link in repr(current().status()).replace("`", "")
    receipt = tracked.run("high.zkp.prove()")
    assert (receipt.status, receipt.exact) == ("proven", True)
    assert "is asserted" in receipt_bundle(receipt)["text/plain"]
    assert counts in tracked.run("high.zkp.save_trail('high.html')").audit.claim


@pytest.mark.slow("workflows")
def test_the_remedy_for_a_weak_step_works(tracked):
    tracked.run("some = paid.sample(20)")
    status = repr(tracked.run("%zkp_track wait"))
    assert status.startswith("Tracking is on: 1 committed, 2 proven, 1 weak.")
    assert current().counts() == {"committed": 1, "proven": 2, "weak": 1}, "as the status bar gets them"
    assert re.search(r"The step to `some`, in cell 5, is weak\..*random_state", status)
    assert card_of(tracked, "some")[0].startswith("◐ partly proven some (20 rows) comes")
    tracked.run("some = paid.sample(20, random_state=1)")
    assert card_of(tracked, "some")[0].endswith("in 2 exact steps.")


@pytest.mark.slow("workflows")
def test_an_asserted_column_harms_only_the_frames_that_use_it(tracked):
    tracked.run("odd = paid.assign(code=paid.team.map(hash))")
    tracked.run("clean = odd.drop(columns='code')[odd.age > 25]")
    tracked.run("tainted = odd[odd.age > 25]")
    assert card_of(tracked, "clean")[0].startswith("✓ proven")
    claim = tracked.run("clean.zkp.save_trail('clean.html')").audit.claim
    assert "by 3 steps, all exact but for unused columns." in claim
    assert card_of(tracked, "tainted")[1].startswith("The step to odd, in cell 5, is weak.")


def words_in_view(notebook, call):
    shown = notebook.shell.display_formatter.format(notebook.run(call))[0]["text/html"].partition("<details")[
        0
    ]
    assert shown.count('class="zkp-badge') == 1
    lines = [line for line in lines_of(shown) if not line.startswith(("Next: ", "Privacy: "))]
    return " ".join(lines).split()


@pytest.mark.slow("workflows")
def test_a_card_is_short_in_every_state(tracked):
    teams = [f"pd.DataFrame({{'team': ['north', 'south', 'west'], 'x{n}': [1, 2, {n}]}})" for n in range(3)]
    tracked.run(f"a, b, c = {', '.join(teams)}\njoined = paid.merge(a).merge(b).merge(c)")
    steps = {
        "staff": "● source",
        "older": "✓ proven",
        "joined": "✓ proven",
        "joined.sample(20)": "◐ partly proven",
        "paid.assign(code=paid.team.map(hash))": "◐ partly proven",
        SMOOTH.partition(" = ")[2]: "~ not proven",
        "pd.read_csv('staff.csv', nrows=20)": "● source",
    }
    for code, badge in steps.items():
        tracked.run(f"frame = {code}")
        words = words_in_view(tracked, "frame.zkp.commit()" if "source" in badge else "frame.zkp.prove()")
        assert " ".join(words).startswith(badge)
        assert len(words) <= 60, " ".join(words)
        assert "See Details." not in " ".join(words) or "source" in badge


@pytest.mark.slow("workflows")
def test_a_card_that_a_reader_confirms_has_thirty_words_at_most(signed):
    with kernel("%zkp_track on", READ, *STEPS) as notebook:
        for call in ("staff.zkp.commit()", "older.zkp.prove()"):
            words = words_in_view(notebook, call)
            assert len(words) <= 30
            assert "rely" not in words


def test_the_author_is_not_warned_of_their_own_key(signed):
    with kernel("%zkp_track on", READ) as notebook:
        receipt = notebook.run("staff.zkp.commit()").receipt
        assert "ask the custodian" not in str(receipt_view(receipt.to_bytes(), "here"))


def test_another_projects_receipt_has_no_trail(tracked, tmp_path):
    other = zkp.Project(tmp_path / "other")
    receipt = other.prove(staff().dropna(), parents=other.commit(staff(), "staff"), name="paid")
    other.close()
    assert NOTES_TYPE not in receipt_bundle(receipt)


@pytest.mark.slow("workflows")
def test_the_buttons_of_a_signed_trail(signed, tmp_path):
    with kernel("%zkp_track on", READ, *STEPS) as notebook:
        assert "staff.csv, signed by editor@example.org, in 2 exact steps." in card_of(notebook, "older")[0]
        trail = receipt_bundle(notebook.run("older.zkp.prove()"))[NOTES_TYPE]["trail"]
        ((dataset_id, _),) = trail["frames"]
        file = prepare_trail(dataset_id)
        assert "age &gt;= 30" in to_html(file.preview)
        (tmp_path / file.name).write_bytes(file.content)
        assert first_line(check(tmp_path / "older.html", signed.editor)).startswith("Confirmed")
        assert notebook.run("%zkp_verify older.html").status == "unconfirmed"

        notebook.run('more = staff.copy()\nmore.loc[48] = ["west", 33, 90_000]')
        assert card_of(notebook, "more")[1] == "Typed rows enter at more. No signature covers them."

        notebook.run("rates = pd.DataFrame({'rate': range(12)})")
        trail = dataset_bundle(notebook.run("rates.zkp.commit()"))[NOTES_TYPE]["trail"]
        ((dataset_id, _),) = trail["unsigned"]
        assert "Wrote rates.request" in to_html(request_signature_of(dataset_id))
        notebook.run("rates = None")
        with pytest.raises(zkp.ZkpError, match="No variable holds"):
            request_signature_of(dataset_id)


@pytest.mark.parametrize("start", ["%zkp_track on", "%load_ext zkp_nb"])
def test_a_signature_is_requested_after_the_variable_has_changed(notebook, start):
    staff().to_csv("staff.csv", index=False)
    notebook.run(f"import pandas as pd\n{start}")
    notebook.run(READ)
    dataset_id = notebook.run("staff.zkp.commit()").id
    notebook.run("staff = staff.dropna()")
    assert "Wrote staff.request." in to_html(request_signature_of(dataset_id))
    told = " ".join(zkp.inspect_request("staff.request").tables["staff"].sentences())
    assert "48 rows" in told
    assert "a file of theirs, unchanged" in told
    assert "in place of an earlier request" in to_html(request_signature_of(dataset_id))
    staff().head(30).to_csv("staff.csv", index=False)
    with pytest.raises(zkp.ZkpError, match="No variable holds"):
        request_signature_of(dataset_id)
    notebook.run("%zkp_track off")


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    "call",
    [
        "staff[staff.age >= 40].zkp.prove()",
        "limit = 40; zkp.of(\n    staff[staff.age >= limit]\n).prove()",
        "%zkp_prove staff[staff.age>=40]",
        "zkp.deliver('out', older=staff[staff.age >= 40], ages=staff[['age']])",
    ],
)
def test_a_frame_without_a_variable_is_proven_from_its_code(notebook, call):
    staff().to_csv("staff.csv", index=False)
    notebook.run(f"import pandas as pd, zkp_nb as zkp\n{READ}")
    notebook.run(call)
    graph = session.graph().read()
    assert {node.state for node in graph.nodes} == {"committed", "proven"}
    assert any("age >= 40" in node.sentence for node in graph.nodes)


@pytest.mark.slow("workflows")
def test_a_merge_after_dropped_rows_is_a_step_of_its_own(tracked):
    tracked.run("teams = pd.DataFrame({'team': ['north', 'south', 'west'], 'floor': [1, 2, 3]})")
    tracked.run("joined = older.merge(teams, on='team', how='left')")
    assert card_of(tracked, "joined")[0].endswith("in 3 exact steps.")


@pytest.mark.slow("workflows")
def test_the_graph_names_the_signer_of_a_source(signed, tmp_path):
    with kernel("%zkp_track on", READ, *STEPS, "%zkp_track wait") as notebook:
        shown = notebook.run("older.zkp.graph()").to_json()
        notebook.run(f"older.zkp.save_trail({str(tmp_path / 'older.html')!r})")
    assert "staff.csv</button> as staff, 48 rows, signed by editor@example.org" in to_html(shown["overview"])
    assert "2 steps, all exact" in to_html(shown["legend"])
    picture = (tmp_path / "older.html").read_text("utf-8").partition("<svg")[2]
    assert "signed by editor@example.org</tspan>" in picture
    assert "staff.csv" not in picture
