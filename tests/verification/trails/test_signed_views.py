"""What the author's and a colleague's views say once a source is signed."""

import pytest

import zkp_nb as zkp
from tests.notebook.graph_words_helpers import rows
from tests.notebook.page_helpers import START, Page, outdated
from tests.stories.results.conftest import party
from tests.verification.trails.cards_helpers import card_of
from tests.verification.trails.conftest import READ, STEPS, have_signed, kernel, staff
from zkp_nb.notebook import session
from zkp_nb.views.markup import to_html

pytestmark = pytest.mark.slow("workflows")


def test_signing_takes_the_draft_from_all_views_and_leaves_the_flaws(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("JPY_SESSION_NAME", str(tmp_path / "Untitled.ipynb"))
    staff().to_csv("staff.csv", index=False)
    with party("editor"):
        zkp.create_key("editor@example.org")
    with party("author"), kernel() as notebook:
        page = Page(notebook)
        page.describe(read=READ, paid=STEPS[0], some="some = paid.sample(20)", ages="ages = paid.age")
        page.run_from("start")
        card = page.show_card("paid")
        assert card()["is_draft"]
        have_signed(notebook.run("staff"), "staff")
        advice = "`staff` is signed now. Run again from cell 3."
        assert outdated() == dict.fromkeys(["staff", "paid", "some", "ages"], advice)
        assert card()["problem"] == f"`paid` is out of date: {advice}"
        assert (card()["reservation"], card()["unsigned"]) == ("", ())
        assert page.state()["problem"] == ("read", "cell 3")

        page.run_from("read")
        assert page.counts() == "3 steps, of which 1 is weak"
        shown = session.graph().to_json()
        trust = "A reader trusts editor@example.org for the data and the setup."
        assert card_of(notebook, "paid")[1] == trust
        views = [*card_of(notebook, "paid"), to_html(shown["legend"]), to_html(shown["overview"])]
        assert trust in views[-1].replace("<code>", "").replace("</code>", "")
        for alarm in ("draft", "untrusted", "nobody else", "forge"):
            assert alarm not in " ".join([*views, str(session.graph())])
        page.comm.close()


def test_a_colleague_sees_the_senders_steps_and_an_unknown_signer(delivered):
    with party("colleague"), kernel() as notebook:
        page = Page(notebook)
        page.run(start=START, read="X = pd.read_parquet('out/X_train.parquet')")
        size = session.project().ledger.size
        first, trust, *details = card_of(notebook, "X")
        assert session.project().ledger.size == size
        assert first.startswith("✓ proven X ")
        assert first.endswith(
            "signed by editor@example.org, in 3 exact steps. author@example.org proved them."
        )
        assert trust.startswith("You do not know the key of editor@example.org.")
        assert "not supported" not in " ".join(details)
        assert page.counts() == "3 steps, all exact"

        page.run(filter="older = X[X.age >= 30]")
        assert page.counts() == "4 steps, all exact"
        assert card_of(notebook, "older")[0].endswith(
            "in 4 exact steps. author@example.org proved 3 of them."
        )
        source, *received, own = rows(session.graph().to_json())
        assert "signed by editor@example.org (unknown key)" in source
        assert all("by author" in row and "read_parquet" not in row for row in received)
        assert "age >= 30" in own
        page.comm.close()
