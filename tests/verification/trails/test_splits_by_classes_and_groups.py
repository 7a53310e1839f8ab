"""Class sizes leave the project only beside all their labels, and a reader is told of groups that stay whole."""

# ruff: noqa: E501 - one case is one line

import re
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import check, have_signed, kernel, parts_of
from tests.verification.trails.deliveries_helpers import TRACK

ROWS = range(48)
VISITS = pd.DataFrame(
    {
        "person": [100 + row * 5 % 24 for row in ROWS],
        "age": [20 + row * 7 % 45 for row in ROWS],
        "ill": [int(row % 3 == 0) for row in ROWS],
        "north": [int(row >= 32) for row in ROWS],  # It has the class sizes of `ill`.
    }
)
READ = "from sklearn.model_selection import *\nvisits = pd.read_csv('visits.csv')"
SPLIT = "train, test = train_test_split(visits, test_size=12, random_state=0, stratify=visits.ill)"
SIZES = b"classes 32 16"


@pytest.fixture(autouse=True)
def editor(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    VISITS.to_csv("visits.csv", index=False)
    with party("editor"):
        key = zkp.create_key("editor@example.org")
    with party("author"):
        have_signed(pd.read_csv("visits.csv"), "visits")
        yield key


def tells_sizes(trail):
    return (
        any(SIZES in receipt.to_bytes() for receipt in parts_of(trail)[1])
        or SIZES in Path(trail).read_bytes()
    )


def test_class_sizes_leave_the_project_only_beside_all_labels(editor):
    with kernel(TRACK, READ, SPLIT) as notebook:
        delivery = notebook.run("zkp.deliver('both', train=train, test=test, label='ill')")
        shown = repr(delivery)
        assert SIZES.decode() not in shown + delivery._repr_html_()
        assert "is weak" not in shown
        assert "pass on the folder only as a whole" in shown
        assert tells_sizes("both/trail.html")
        assert check("both", editor).status == "confirmed"

        notebook.run("train.zkp.save_trail('train.html')")
        notebook.run("blind = test.drop(columns='ill')")
        notebook.run("zkp.deliver('blind', train=train, test=blind)")
        notebook.run("unlinked = visits[['ill']].sort_values('ill', kind='stable')")
        notebook.run("zkp.deliver('sorted', train=train.drop(columns='ill'), test=blind, labels=unlinked)")
        assert "in a delivery whose files have the labels" in repr(
            notebook.run("zkp.deliver('one', train=train)")
        )
    assert not any(
        map(tells_sizes, ["train.html", "one/trail.html", "sorted/trail.html", "blind/trail.html"])
    )
    ledger = [*Path("author project").glob("ledger.sqlite*")]
    assert ledger
    assert not any(SIZES in file.read_bytes() for file in ledger)

    with party("colleague"), kernel(TRACK, "train = pd.read_parquet('both/train.parquet')") as notebook:
        zkp.create_key("colleague@example.org")
        notebook.run("older = train[train.age > 30]")
        graph = str(notebook.run("older.zkp.graph()")._repr_mimebundle_())
        assert "classes …" in graph
        assert SIZES.decode() not in graph
        for passing_on in ("zkp.deliver('on', older=older)", "older.zkp.save_trail('on')"):
            with pytest.raises(zkp.ZkpError, match="class sizes of a stratified split"):
                notebook.run(passing_on)
        assert not [*Path().glob("on*.html"), *Path().glob("on")]
        notebook.run("test = pd.read_parquet('both/test.parquet')")
        notebook.run("zkp.deliver('whole', train=train, test=test)")
        notebook.run("zkp.set_disclosure(publish=['class-sizes'])")
        notebook.run("zkp.deliver('on', older=older)")


ARE_EXACT = {
    "a second split": (
        "rest, test = train_test_split(visits, random_state=0, stratify=visits.ill)\n"
        "train, val = train_test_split(rest, random_state=0, stratify=rest.ill)",
        "train=train, val=val, test=test",
    ),
    "a plain split of a part": (
        f"{SPLIT}\nfit, val = train_test_split(train, random_state=0)",
        "train=fit, val=val, test=test",
    ),
    "features and labels apart": (
        "X, X_test, y, y_test = train_test_split(visits[['age']], visits.ill, random_state=0, stratify=visits.ill)",
        "X_train=X, X_test=X_test, y_train=y, y_test=y_test",
    ),
    "folds in a loop": (
        "for fit, held in StratifiedKFold(3, shuffle=True, random_state=0).split(visits, visits.ill):\n"
        "    train, test = visits.iloc[fit], visits.iloc[held]",
        "train=train, test=test",
    ),
    "a list of folds": (
        "folds = list(StratifiedKFold(3, shuffle=True, random_state=0).split(visits, visits.ill))\n"
        "train, test = visits.iloc[folds[1][0]], visits.iloc[folds[1][1]]",
        "train=train, test=test",
    ),
    "bins of a delivered column": (
        "train, test = train_test_split(visits, random_state=0, stratify=visits.age > 40)",
        "train=train, test=test",
    ),
    "a target encoding": (
        "from sklearn.preprocessing import TargetEncoder\n"
        "encoder = TargetEncoder(cv=StratifiedKFold(3, shuffle=True, random_state=0))\n"
        "coded = visits.assign(risk=encoder.fit_transform(visits[['north']], visits.ill)[:, 0])",
        "coded=coded",
    ),
}


@pytest.mark.slow("workflows")
@pytest.mark.parametrize(("code", "frames"), ARE_EXACT.values(), ids=ARE_EXACT)
def test_a_delivery_of_all_labels_is_confirmed(editor, code, frames):
    with kernel(TRACK, READ, code) as notebook:
        notebook.run(f"zkp.deliver('out', {frames})")
    assert check("out", editor).status == "confirmed"


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("tracking", [TRACK, ""], ids=["tracked", "untracked"])
def test_a_later_session_delivers_the_exact_split_too(editor, tracking):
    for folder in ("first", "second"):
        with kernel(tracking, READ, SPLIT) as notebook:
            notebook.run(f"zkp.deliver('{folder}', train=train, test=test)")
        assert check(folder, editor).status == "confirmed"


HELD = "held = visits[['person']].drop_duplicates().sample(frac=0.25, random_state=0)"
BY_GROUPS = {
    "shuffled groups": "fit, held = next(GroupShuffleSplit(1, random_state=0).split(visits, groups=visits.person))",
    "chosen groups": "fit, held = next(GroupKFold(3).split(visits, groups=visits.person))",
    "one group": "fit, held = next(LeaveOneGroupOut().split(visits, groups=visits.north))",
    "sampled keys": f"{HELD}\nis_held = visits.person.isin(held.person)\ntrain, test = visits[~is_held], visits[is_held]",
    "rows": "fit, held = next(ShuffleSplit(1, random_state=0).split(visits))",
    "groups and another key": "fit, held = next(GroupKFold(3, shuffle=True, random_state=0).split(visits, groups=visits.age))",
    "two seeds": "\n".join(
        f"{parts} = next(GroupShuffleSplit(1, random_state={seed}).split(visits, groups=visits.person))"
        for seed, parts in enumerate(["fit, _", "_, held"])
    ),
    "the groups of other rows": "X = visits.sort_values('age', kind='stable').rename(columns={'person': 'who'})\n"
    "fit, held = next(GroupShuffleSplit(1, random_state=0).split(X, groups=visits.person))\n"
    "train, test = X.iloc[fit], X.iloc[held]",
    "a rank of rows": "rank = visits.person.rank(method='first')\ntrain, test = visits[rank > 9], visits[rank <= 9]",
    "another column of that name": "fit, held = next(GroupShuffleSplit(1, random_state=0).split(visits, groups=visits.person))\n"
    "train, test = (visits.assign(person=visits.north).iloc[rows] for rows in (fit, held))",
}  # fmt: skip
WHOLE = {
    "shuffled groups": "person",
    "chosen groups": "person",
    "one group": "north",
    "sampled keys": "person",
    "groups and another key": "age",
}


@pytest.mark.slow("workflows", one_in=10)
@pytest.mark.parametrize("case", BY_GROUPS)
def test_the_reader_is_told_of_whole_groups_only_if_the_files_have_them(editor, case):
    code = BY_GROUPS[case]
    parts = "" if "train, test" in code else "train, test = visits.iloc[fit], visits.iloc[held]"
    with kernel(TRACK, READ, code, parts) as notebook:
        notebook.run("zkp.deliver('out', train=train, test=test)")
    sentences = " ".join(line.sentence for line in check("out", editor).answers.lines())
    told = re.findall(r"by `(\w+)`, and no such group is in two parts", sentences)
    if case in ("one group", "shuffled groups"):
        assert (check("out", editor).status == "confirmed") == (case == "shuffled groups")
    assert told == ([WHOLE[case]] if case in WHOLE else [])
    train, test = (
        pd.read_parquet(f"out/{part}.parquet").rename(columns={"who": "person"}) for part in ("train", "test")
    )
    assert {*train[WHOLE.get(case, "person")]}.isdisjoint(test[WHOLE.get(case, "person")]) == bool(told)
