"""The graph, the status and the cards follow the notebook as it is now."""

import pytest

from tests.notebook.graph_words_helpers import rows
from tests.notebook.page_helpers import READ, frames, outdated
from tests.notebook.page_helpers import page as page
from zkp_nb.notebook import session
from zkp_nb.notebook.noting import recent_notes
from zkp_nb.notebook.shell import hear_of_notebook
from zkp_nb.views import graph_log
from zkp_nb.views.cards import NOTES_TYPE, receipt_bundle
from zkp_nb.views.conditions import condition_in
from zkp_nb.views.graphview import graph_json
from zkp_nb.views.markup import to_html

SELECT = "train = kept[['age', 'grade']]"


@pytest.mark.slow("workflows")
def test_a_corrected_cell_outdates_its_followers_and_then_replaces_them(page):
    page.run(filter="kept = df[df.age >= 30]", select=SELECT)
    page.run(filter="kept = df[df.age >= 20]")
    cause = "`kept` has changed since. Run again from cell 6."
    assert outdated() == {"train": cause}
    assert page.counts() == "3 steps, all exact; 1 out of date"
    shown = rows(session.graph().to_json())
    assert shown[1].startswith("✓ kept age >= 30 earlier run")
    assert "out of date" in shown[2]
    trail = receipt_bundle(page.notebook.run("train.zkp.prove()"))[NOTES_TYPE]["trail"]
    assert (trail["problem"], trail["cell_id"]) == (f"`train` is out of date: {cause}", "select")
    for call in ("train.zkp.save_trail('t.html')", "zkp.deliver('out', train=train)", "%zkp_track status"):
        assert trail["problem"] in repr(page.notebook.run(call))

    page.run(select=SELECT)
    assert frames() == [("df", "40"), ("kept", "28"), ("train", "28")]
    assert page.counts() == "2 steps, all exact"
    assert "<h1>The trail of train</h1>" in page.notebook.run("train.zkp.save_trail('t')").path.read_text(
        "utf-8"
    )
    whole = graph_json(session.graph().read_whole())
    assert ["earlier run" in row for row in rows(whole)] == [False, True, True, False, False]

    page.restart()
    assert frames() == [("df", "40"), ("kept", "28"), ("train", "28")]


@pytest.mark.slow("workflows")
def test_a_run_that_is_too_old_to_be_listed_still_outdates_its_followers(page):
    page.run(filter="kept = df[df.age >= 30]", select=SELECT)
    for age in range(10, 15):
        page.run(filter=f"kept = df[df.age >= {age}]")
    page.restart()
    assert [note.variable for note in recent_notes(session.project()).values()].count("kept") == 3
    assert outdated() == {"train": "`kept` has changed since. Run again from the top."}
    whole = graph_json(session.graph().read_whole())
    assert sum("earlier run" in row for row in rows(whole)) == 5


def test_a_followed_remedy_takes_the_weak_step_away(page):
    page.run(sample="some = df.sample(20)")
    assert page.counts() == "1 weak step"
    assert page.told["problem"] == ("sample", "cell 5")
    page.run(sample="some = df.sample(20, random_state=1)")
    assert page.counts() == "1 exact step"
    assert page.told["problem"] is None
    assert "random_state" not in repr(session.tracking.status())


@pytest.mark.slow("workflows")
@pytest.mark.parametrize(
    ("stratify", "shape", "count"),
    [("None", "✓", "2 steps, all exact"), ("y", "◐", "2 steps, of which 1 is weak")],
)
def test_a_split_of_features_and_labels_is_one_step(page, stratify, shape, count):
    pytest.importorskip("sklearn")
    parts = "X_train, X_test, y_train, y_test"
    page.run(
        columns="from sklearn.model_selection import train_test_split\nX = df[['age', 'income']]",
        split=f"y = df.grade\n{parts} = train_test_split(X, y, random_state=1, stratify={stratify})\ndel y",
    )
    assert page.counts() == count
    shown = session.graph().to_json()
    assert [row.split()[0] for row in rows(shown)[2:]] == [shape] * 4
    assert all("% of the rows" in row for row in rows(shown)[2:])
    assert "Most rows dropped" not in to_html(shown["overview"])
    frames = ", ".join(f"{part}={part}" for part in parts.split(", "))
    # The files have all the labels, so the stratified split is exact too.
    assert "by 2 steps, all exact." in repr(page.notebook.run(f"zkp.deliver('out', {frames})"))


def test_two_samples_with_one_seed_are_two_steps(page):
    page.run(few="few = df.sample(12, random_state=1)", more="more = df.sample(20, random_state=1)")
    assert page.counts() == "2 steps, all exact"


def test_a_cell_that_changes_its_own_input(page):
    page.run(filter="df = df[df.age >= 30]")
    page.run(filter="df = df[df.age >= 30]")
    assert not page.notebook.shell.run_cell("df = df[", True, cell_id="filter").success
    assert not outdated()
    page.run(filter="df = df[df.age >= 20]")
    assert [*outdated().values()] == ["`df` still holds an earlier run of cell 10. Run again from cell 3."]
    page.run(read=READ, filter="df = df[df.age >= 20]")
    assert frames() == [("df", "40"), ("df", "28")]
    assert not outdated()


def test_a_deleted_cell_and_a_renamed_variable_are_gone(page):
    hear_of_notebook("Untitled.ipynb", ["start", "read", "filter", "select"])
    page.run(filter="kept = df[df.age >= 30]", select=SELECT)
    hear_of_notebook("Untitled.ipynb", ["start", "read", "select"])
    assert outdated()["train"].startswith("no cell makes `kept` any more.")
    page.run(select="features = df[['age']]")
    assert frames() == [("df", "40"), ("features", "40")]


def test_a_frame_hangs_off_a_variable_of_its_own_cell(page):
    page.run(both=f"kept = df[df.age >= 30]\n{SELECT}\nassert train.zkp.history()")
    _, kept, train = session.graph().read().nodes
    assert train.parents == (kept.id,)


@pytest.mark.slow("workflows")
def test_notebooks_that_began_under_one_name_keep_their_own_steps(page):
    page.run(filter="kept = df[df.age >= 30]\nkept.to_parquet('kept.parquet', index=False)")
    hear_of_notebook("clean.ipynb", ["start", "read", "filter"])
    assert [node["cell_id"] for node in session.graph().to_json()["nodes"]] == ["read", "filter"]

    page.restart()
    hear_of_notebook("Untitled.ipynb", ["other", "back", "columns"])
    assert frames() == []
    page.run(
        other="import pandas as pd\n%zkp_track on",
        back="kept = pd.read_parquet('kept.parquet')",
        columns=SELECT,
    )
    shown = graph_json(session.graph().read())
    assert [node["cell_id"] for node in shown["nodes"]] == ["", "", "columns"]
    assert page.counts() == "2 steps, all exact"
    assert "loans.csv" not in str(session.graph().to_json())

    page.restart()
    hear_of_notebook("clean.ipynb", ["start", "read", "filter"])
    assert frames() == [("df", "40"), ("kept", "18")]


@pytest.mark.slow("workflows")
def test_only_the_steps_to_the_notebooks_frames_are_read(page, monkeypatch):
    for age in range(10, 15):
        page.run(filter=f"kept = df[df.age >= {age}]")
    page.run(fact="half = kept.assign(x=kept.age / 3)\nhalf.zkp.prove()\nhalf.zkp.prove(zkp.mean('x'))")
    graph_log._readers.clear()
    monkeypatch.setattr(graph_log, "_ENTRIES_PER_FRAME", 1)
    read, step_facts = [], graph_log.step_facts
    monkeypatch.setattr(graph_log, "step_facts", lambda *given: read.append(given) or step_facts(*given))
    graph = session.graph().read()
    assert len(read) == len(graph.nodes) - 1
    assert any("mean" in fact for node in graph.nodes for fact in node.facts)


def test_a_join_tells_what_it_drops_on_each_side(page):
    page.run(
        join="grades = pd.DataFrame({'grade': ['a'], 'rate': [2]})\nrated = grades.merge(df, on='grade')"
    )
    shown = session.graph().to_json()
    assert "\N{MINUS SIGN}26 of df" in rows(shown)[-1]
    assert "dropped at least 26 of the 40 rows of df" in to_html(shown["overview"])


@pytest.mark.parametrize(
    ("code", "condition"),
    [
        ("b = a[(a.age > 3) & a['team'].isin(teams)]", "(age > 3) & team.isin(teams)"),
        ("mask = a.age > limit\nb = a.loc[mask, ['age']]", "age > limit"),
        ("b = a.query('age > 3')", "age > 3"),
        ("b = a.filter(pl.col('age') > 3)", "age > 3"),
        ("b = a[['age']]", ""),
        ("b = a[\n…", ""),
    ],
)
def test_a_filter_shows_its_condition(code, condition):
    assert condition_in(code) == condition
