"""The rows, their order and each column are graded apart, and a reservation excuses only what it names."""

import itertools
import re
import shlex
import shutil
from contextlib import chdir
from pathlib import Path

import pytest

from tests.stories.results.conftest import party
from tests.verification.trails.conftest import READ, check, kernel
from zkp_nb import cli
from zkp_nb.views.markup import to_html
from zkp_nb.views.page.checking import Confirmations, check_files

TAGGED = """import zlib
tagged = staff.assign(tag=staff.age.map(lambda age: zlib.adler32(b"%d" % age) % 89))"""
UNKNOWN = """def widened(table):
    copy = pickle.loads(pickle.dumps(table))
    return copy.assign(tag=[zlib.adler32(b"%d" % age) % 89 for age in copy.age])"""
AGES = [*range(20, 62, 3)]

# The code of each frame, and the narrowest reservations that it needs.
FLAWS = {
    "clean": ("tagged.drop(columns='tag')", set()),
    "column": ("tagged.copy()", {"column=tag"}),
    "derived": ("tagged.assign(twice=tagged.tag * 2).drop(columns='tag')", {"column=twice"}),
    "typed": ("staff.assign(pay=staff.pay.where(staff.team == 'north', 50_000))", {"column=pay"}),
    "filtered": ("tagged[tagged.tag > 30].drop(columns='tag')", {"chosen-rows"}),
    "listed": (f"staff[staff.age.isin({AGES})]", {"chosen-rows"}),
    "ordered": ("tagged.sort_values('tag', kind='stable').drop(columns='tag')", {"chosen-order"}),
    "sampled": ("staff.sample(20)", {"chosen-rows", "chosen-order"}),
    "centred": ("filtered.assign(rest=filtered.age - filtered.age.min())", {"chosen-rows", "column=rest"}),
    "restacked": (
        "pd.concat([filtered, staff.assign(age=staff.age + 1)], ignore_index=True)",
        {"chosen-rows", "chosen-order", "column=age"},
    ),
    "cut": ("sampled.head(5)", {"chosen-rows", "chosen-order"}),
    "unknown": ("pd.DataFrame({'n': [zlib.adler32(staff.to_csv().encode()), 1]})", {"asserted"}),
}
OF_AUTHORS_NUMBERS = {"typed", "listed"}
NARROW = [
    "column=tag",
    "column=twice",
    "column=pay",
    "column=rest",
    "column=age",
    "chosen-rows",
    "chosen-order",
]
SETTINGS = {"asserted": "asserted", "authors-numbers": "authors_numbers"}


@pytest.fixture(scope="module")
def flawed(signed_frame, tmp_path_factory):
    folder = shutil.copytree(signed_frame.folder, tmp_path_factory.mktemp("flawed") / "work")
    with chdir(folder), party("author"), kernel("%zkp_track on", READ, TAGGED) as notebook:
        for name, (code, _) in FLAWS.items():
            notebook.run(f"{name} = {code}")
            notebook.run(f"{name}.zkp.save_trail('{name}.html')")
    return folder


@pytest.fixture
def editor(flawed, signed_frame, monkeypatch):
    monkeypatch.chdir(flawed)
    return signed_frame.editor


def allowances(flaw):
    """Yields what a reader may allow, and whether that covers the flaw."""
    needed = FLAWS[flaw][1]
    yield sorted(needed), True
    wide = "authors-numbers" if flaw in OF_AUTHORS_NUMBERS else "asserted"
    yield [wide], True
    others = [name for name in (*NARROW, *SETTINGS) if name != wide]
    for missing in needed:
        yield [name for name in others if name != missing], False


def in_python(flaw, editor, allow, capsys):
    return check(f"{flaw}.html", editor, allow=allow).ok


def in_terminal(flaw, editor, allow, capsys):
    options = itertools.chain.from_iterable(("--allow", name) for name in allow)
    with party("reader"):
        return cli.run(["check", f"{flaw}.html", "--signer", str(editor), *options]) == 0


def by_policy(flaw, editor, allow, capsys):
    settings = {name.replace("-", "_"): True for name in allow if "=" not in name}
    if columns := [name.removeprefix("column=") for name in allow if "=" in name]:
        settings["columns"] = columns
    return check(f"{flaw}.html", editor, policy={"allow": settings}).ok


def in_page(flaw, editor, allow, capsys):
    return page_verdict(flaw, editor, " ".join(f"--allow {name}" for name in allow))[1].ok


def page_verdict(flaw, editor, entered=""):
    files = {"trail.html": Path(f"{flaw}.html").read_bytes()}
    with party("reader"):
        return check_files(files, Confirmations({}, signer=str(editor), allow=entered))


@pytest.mark.slow("workflows", one_in=12)
@pytest.mark.parametrize("is_accepted", [in_python, in_terminal, by_policy, in_page])
@pytest.mark.parametrize("flaw", FLAWS)
def test_a_reservation_excuses_no_other_flaw(editor, capsys, flaw, is_accepted):
    for allow, covers in allowances(flaw):
        assert is_accepted(flaw, editor, allow, capsys) == covers, allow


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize("flaw", FLAWS)
def test_the_check_proposes_exactly_what_a_trail_needs(editor, flaw):
    audit = check(f"{flaw}.html", editor)
    proposed = re.findall("`(--allow[^`]*)`", "\n".join(audit.verdict_lines()))
    assert len(proposed) == bool(FLAWS[flaw][1])
    assert set(shlex.split("".join(proposed))[1::2]) == FLAWS[flaw][1]


def test_the_page_proposes_the_same(editor):
    assert "--allow column=tag" in to_html(page_verdict("column", editor)[0])


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    ("flaw", "beginning"),
    [
        ("column", "Not confirmed. The rows and 3 of 4 columns are confirmed. `tag` is the author's word. "),
        (
            "centred",
            "Not confirmed. 3 of 4 columns are confirmed. The author could pick the rows. `rest` is ",
        ),
        (
            "ordered",
            "Not confirmed. The rows and every column are confirmed. The author could pick their order.",
        ),
        ("unknown", "Not confirmed. No proof covers where the rows came from."),
    ],
)
def test_the_first_line_says_what_holds(editor, capsys, flaw, beginning):
    with party("reader"):
        cli.run(["check", f"{flaw}.html", "--signer", str(editor)])
    assert capsys.readouterr().err.startswith(beginning)


def test_nothing_is_called_confirmed_without_a_signer(editor):
    assert "The rows and 3 of 4 columns are proven." in check("column.html").first_line


def test_the_verdict_stands_before_the_steps(editor, capsys):
    with party("reader"):
        cli.run(["check", "clean.html", "--signer", str(editor)])
    lines = capsys.readouterr().out.splitlines()
    assert lines[0].startswith("Confirmed. ")
    assert any(line.startswith("• Source") for line in lines[1:])


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize("name", ["a b", "it's; echo $HOME", "back`tick", "two\nlines"])
def test_the_name_of_a_column_stays_text_in_the_proposed_options(signed, name):
    renamed = f"frame = tagged.rename(columns={{'tag': {name!r}}})"
    with kernel("%zkp_track on", READ, TAGGED, renamed, "frame.zkp.save_trail('frame.html')"):
        pass
    *_, last = check("frame.html", signed.editor).verdict_lines()
    option, allowed = shlex.split(re.search("`(--allow[^`]*)`", last)[1])
    escaped = name.replace("`", r"\x60").replace("\n", r"\n")
    assert (option, allowed) == ("--allow", f"column={escaped}")
    assert check("frame.html", signed.editor, allow=allowed).ok


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    ("code", "needed"),
    [
        ("widened(staff)", {"column=tag"}),
        ("widened(staff.iloc[[9, 2, 4, 30]])", {"column=tag", "chosen-rows", "chosen-order"}),
        ("widened(staff).assign(age=staff.age.tolist()[::-1])", {"column=tag", "column=age"}),
    ],
)
def test_the_copies_of_an_unknown_call_are_proven_from_the_data(signed, code, needed):
    cells = ["import pickle, zlib", UNKNOWN, f"frame = {code}", "frame.zkp.save_trail('frame.html')"]
    with kernel("%zkp_track on", READ, *cells):
        pass
    assert {reservation.name for reservation in check("frame.html", signed.editor).reservations} == needed


def test_a_choice_of_rows_does_not_hide_that_rounding_decides_a_column(signed):
    cells = [
        "few = staff.dropna().sample(20)",
        "roots = few.assign(root=few.pay ** 0.5)",
        "roots = roots.sample(10)",  # A test right after the root would be proven with it.
        "frame = roots.assign(is_high=roots.root.map(abs) > 200).drop(columns='root')",
    ]
    with kernel("%zkp_track on", READ, *cells, "frame.zkp.save_trail('frame.html')"):
        pass
    assert check("frame.html", signed.editor).course.grade.unproven_columns == ["is_high"]


def test_an_accepted_column_does_not_hide_that_rounding_decides_the_rows(signed):
    cells = [
        "paid = staff.dropna()",
        "roots = paid.assign(root=paid.pay ** 0.5).sample(frac=1)",
        "frame = roots[roots.root > 200][['age']].assign(tag=lambda rows: np.random.rand(len(rows)))",
    ]
    with kernel("%zkp_track on", "import numpy as np", READ, *cells, "frame.zkp.save_trail('frame.html')"):
        pass
    audit = check("frame.html", signed.editor, allow=["column=tag", "chosen-order"])
    assert [reservation.name for reservation in audit.reservations] == ["chosen-rows"]


@pytest.mark.slow("workflows")
def test_a_figure_is_marked_by_what_it_reads(signed):
    facts = "tagged.zkp.prove(zkp.sum('age'))\ntagged.zkp.prove(zkp.sum('tag'))"
    with kernel("%zkp_track on", READ, TAGGED, facts, "tagged.zkp.save_trail('frame.html')"):
        pass

    def marks(**options):
        figures = check("frame.html", signed.editor, **options).to_json()["trail"]["figures"]
        return {"tag" in figure["sentence"].replace("tagged", ""): figure["mark"] for figure in figures}

    assert marks() == {False: "Proven after the steps", True: "Not confirmed"}
    assert marks(allow="column=tag") == {False: "Proven after the steps", True: "On the author's word"}


def test_a_required_answer_needs_each_column_that_it_leaves_out(signed):
    cells = [TAGGED, "X, y = tagged[['team', 'tag']], tagged.pay", "zkp.deliver('out', X=X, y=y)"]
    with kernel("%zkp_track on", READ, *cells):
        pass
    policy = {"trail": {"answers": ["paired", "label"]}}
    assert check("out", signed.editor, policy=policy, allow="column=tag").ok
    assert check("out", signed.editor, policy=policy, allow="asserted").status == "failed"


def test_a_fact_about_an_invented_table_meets_no_claim(signed):
    cells = ["test = staff[staff.age < 30]", "train = pd.DataFrame({'age': range(500, 520)})"]
    fact = "test.zkp.prove(zkp.disjoint_keys(train, 'age'))"
    with kernel("%zkp_track on", READ, *cells, fact, "test.zkp.save_trail('invented.html')") as notebook:
        for cell in ("other = staff[staff.age < 28]", "rest = staff[staff.age >= 30]"):
            notebook.run(cell)
        notebook.run("other.zkp.prove(zkp.disjoint_keys(rest, 'age'))\nother.zkp.save_trail('honest.html')")

    def policy(*tables):
        return {"claims": [{"kind": "disjoint_keys", "tables": [*tables], "columns": ["age"]}]}

    assert check("honest.html", signed.editor, policy=policy("other", "rest")).ok
    audit = check("invented.html", signed.editor, policy=policy("test", "train"))
    assert audit.status == "failed"
    assert "`train`, which the trail does not confirm" in audit.first_line


@pytest.mark.slow("workflows")
def test_an_error_without_a_limit_is_not_confirmed(signed):
    cells = [
        "from sklearn.linear_model import LogisticRegression\npaid = staff.dropna()",
        "paid = paid.assign(high=(paid.pay > 40_000).astype(int))",
        "model = LogisticRegression(solver='newton-cholesky', tol=1e-8).fit(paid[['age']], paid.high)",
        "frame = paid.assign(score=model.predict_proba(paid[['age']])[:, 1])",
    ]
    with kernel("%zkp_track on", READ, *cells, "frame.zkp.save_trail('frame.html')"):
        pass
    audit = check("frame.html", signed.editor)
    assert [reservation.name for reservation in audit.reservations] == ["column=score"]
    assert "by inf" not in str(audit)


@pytest.mark.slow("workflows")
def test_a_verdict_names_no_version(signed):
    cells = [
        "data = staff[staff.age > 21]",
        "data.zkp.prove()",
        "data = staff[staff.age > 22]",
        "data['n'] = data.age",
    ]
    with kernel("%zkp_track on", READ, *cells, "data.zkp.save_trail('frame.html')"):
        pass
    audit = check("frame.html", signed.editor)
    assert audit.first_line.startswith("Confirmed. `data` (")
    assert "version" not in "\n".join([*audit.verdict_lines(), *audit.course_lines()])


@pytest.mark.slow("workflows")
def test_the_card_and_the_graph_mark_the_unproven_column(signed):
    with kernel("%zkp_track on", READ, TAGGED, "frame = tagged[tagged.tag > 30]") as notebook:
        (card,) = notebook.shown("display(frame.zkp.prove())")
        nodes = notebook.run("frame.zkp.graph()").read().nodes
    assert "3 of 4 columns are proven" in card["text/html"]
    assert {node.name: node.unlinked for node in nodes} == {
        "staff": (),
        "tagged": ("tag",),
        "frame": ("tag",),
    }
