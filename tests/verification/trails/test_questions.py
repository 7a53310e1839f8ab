"""What `zkp check` answers about the files of a delivery, for honest and for dishonest ones."""

import json
import random
import shutil
import tomllib
from types import SimpleNamespace

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import check, have_signed, kernel
from zkp_nb.verification.trails.draft import draft_trail_policy

START = [
    "%zkp_track on",
    'patients = pd.read_csv("patients.csv")\noutcomes = pd.read_csv("outcomes.csv")',
    "from sklearn.model_selection import train_test_split",
    'clean = patients.drop_duplicates("income")',
    "adults = clean[clean.age >= 25]",
    'X, y = adults[["age", "bmi"]], adults[["ill"]]',
    "Xa, Xb, ya, yb = train_test_split(X, y, random_state=0)",
]
SPLIT = "X_train=Xa, y_train=ya, X_test=Xb, y_test=yb"
QUESTIONS = ("files", "paired", "parts", "fitted", "label", "columns")

HONEST = {
    "split": ([], SPLIT),
    "mean of the training rows": (
        ['Fa = Xa.fillna({"bmi": Xa.bmi.mean()})', 'Fb = Xb.fillna({"bmi": Xa.bmi.mean()})'],
        "X_train=Fa, y_train=ya, X_test=Fb, y_test=yb",
    ),
    "filters by age, and a joined label": (
        [
            'both = patients.merge(outcomes, on="pid")',
            "old, young = both[both.age >= 40], both[both.age < 40]",
        ],
        'X_train=old[["age", "ill"]], y_train=old.died, X_test=young[["age", "ill"]], y_test=young.died',
    ),
}

# The cells, the files, the question that must get no tick, what its answer says, and any cell that runs afterwards.
DISHONEST = {
    "labels reordered after the proof": (
        [],
        SPLIT,
        "files",
        "`y_train.parquet` is not shown to be",
        'ya.sort_values("ill").to_parquet("out/y_train.parquet", index=False)',
    ),
    "labels proven in a chosen order": (
        ['chosen = ya.sort_values("ill")'],
        "X_train=Xa, y_train=chosen",
        "paired",
        "the author could give them different orders",
    ),
    "two samples": (
        ["one, other = X.sample(20, random_state=1), X.sample(9, random_state=2)"],
        "train=one, test=other",
        "parts",
        "rows are in both `train` and `test`",
    ),
    "a mean before the split": (
        ['filled = X.fillna({"bmi": X.bmi.mean()})', "Ga, Gb = train_test_split(filled, random_state=0)"],
        "X_train=Ga, y_train=ya, X_test=Gb, y_test=yb",
        "fitted",
        "the mean of `bmi` over the rows of `X_test` too",
    ),
    "the label in a feature": (
        ['leaky = adults[["age"]].assign(score=adults.age + adults.ill)'],
        "X=leaky, y=y",
        "label",
        "The label `ill` enters `score`",
    ),
    "another column as the label": (
        ['rigged = adults.assign(ill=(adults.income < 50_000).astype(int))[["ill"]]'],
        "X=X, y=rigged",
        "columns",
        "income < 50000",
    ),
    "the same rows as two parts": (
        [],
        'X_train=Xa, X_test=Xa[["age"]], X_val=Xb',
        "parts",
        "All rows of `X_test` are in `X_train` too",
    ),
    "the training rows as rows of another source": (
        ['via = outcomes[["pid"]].merge(patients, on="pid", how="left")'],
        'train=patients[["age", "bmi"]], test=via[["age", "bmi"]]',
        "parts",
        "a join may give `test` the values of the other",
    ),
    "a statistic by way of another source": (
        [
            'via = outcomes[["pid"]].merge(patients, on="pid", how="left")',
            "Va = Xa.assign(age=Xa.age - via.age.min())",
        ],
        "train=Va, test=Xb",
        "fitted",
        "over the rows of `test` too",
    ),
    "rows chosen by the label through a join": (
        [
            'some = outcomes[(outcomes.died == 1) | (outcomes.days < 20)][["pid", "days"]]',
            'found = patients.merge(some, on="pid", how="left").dropna(subset=["days"])',
            'found = found.merge(outcomes[["pid", "died"]], on="pid", how="left")',
        ],
        'X=found[["age", "bmi"]], y=found.died',
        "label",
        "The label `died` has a part in choosing the rows",
    ),
    "the labels of the next patient, by a grouping": (
        [
            'worst = patients.groupby("pid", as_index=False).ill.max()',
            'following = patients[["pid"]].assign(pid=patients.pid + 1).merge(worst, on="pid", how="left")',
        ],
        'X=patients[["age", "bmi"]], y=following.ill',
        "paired",
        "move values of `y` to other rows",
    ),
}

SUBTLE = {
    "another seed for the labels": (
        ["Sa, Sb = train_test_split(y, random_state=1)"],
        "X_train=Xa, y_train=Sa, X_test=Xb, y_test=Sb",
        "paired",
        "choose their rows in different ways",
    ),
    "labels moved before the split": (
        [
            'moved = y.sort_values("ill", ascending=False, kind="stable").reset_index(drop=True)',
            "beside = pd.concat([X.reset_index(drop=True), moved], axis=1)",
            "beside = beside[beside.age > 30]",
        ],
        'X=beside[["age", "bmi"]], y=beside.ill',
        "paired",
        "move values of `y` to other rows",
    ),
    "the labels of the other part": (
        [
            "Hx, Hy = X.head(20), y.head(20)",
            "Ha, Hb, ha, hb = train_test_split(Hx, Hy, test_size=0.5, random_state=0)",
        ],
        "X_train=Ha, y_train=hb, X_test=Hb, y_test=ha",
        "paired",
        "`X_train` and `y_train` are not shown to be paired",
    ),
    "hard test rows dropped": (["easy = Xb[Xb.age < 60]"], "train=Xa, test=easy", "parts", "in neither"),
    "rows repeated before the split": (
        ["twice = pd.concat([X, X], ignore_index=True)", "Ta, Tb = train_test_split(twice, random_state=0)"],
        "train=Ta, test=Tb",
        "parts",
        "may have repeated rows",
    ),
    "test rows added to the training rows": (
        ["more = pd.concat([Xa, Xb.head(2)], ignore_index=True)"],
        "train=more, test=Xb",
        "parts",
        "whether any row is in both",
    ),
    "the mean of the test rows": (
        ['Ma = Xa.fillna({"bmi": Xb.bmi.mean()})'],
        "train=Ma, test=Xb",
        "fitted",
        "over the rows of `test`.",
    ),
    "outliers dropped before the split": (
        ["usual = X[X.age < X.age.max()]", "Ua, Ub = train_test_split(usual, random_state=0)"],
        "train=Ua, test=Ub",
        "fitted",
        "the maximum of `age` over the rows of `test` too",
    ),
    "a mean of the joined table": (
        [
            "centred = outcomes.assign(days=outcomes.days - outcomes.days.min())",
            'wide = patients.merge(centred, on="pid", how="left")[["age", "days"]]',
            "Wa, Wb = train_test_split(wide, random_state=0)",
        ],
        "train=Wa, test=Wb",
        "fitted",
        "whether rows of `test` enter",
    ),
    "rows chosen by the label": (
        ["kept = adults[(adults.ill == 1) | (adults.age < 50)]"],
        'X=kept[["age", "bmi"]], y=kept.ill',
        "label",
        "choosing the rows of `X` and `y`",
    ),
    "rows sorted by the label": (
        ['ranked = adults.sort_values("ill", kind="stable")'],
        'X=ranked[["age", "bmi"]], y=ranked.ill',
        "label",
        "ordering the rows of `X`",
    ),
    "a target encoding": (
        ['coded = adults.assign(rate=adults.groupby("city").ill.transform("max"))[["age", "rate"]]'],
        "X=coded, y=y",
        "label",
        "enters `rate`",
    ),
    "a renamed column as the label": (
        ['swapped = adults[["age"]].rename(columns={"age": "ill"})'],
        "X=X, y=swapped",
        "columns",
        "is not the column of the source",
    ),
    "a label that is a join's key": (
        ['keyed = patients.merge(outcomes[["died"]].drop_duplicates(), left_on="ill", right_on="died")'],
        'X=keyed[["age", "city"]], y=keyed.died',
        "columns",
        "is not shown to be a column of a source",
    ),
    "a flag from the test rows": (
        ["seen = Xa.assign(seen=Xa.age.isin(Xb.age))"],
        "train=seen, test=Xb",
        "fitted",
        "over the rows of `test`",
    ),
    "labels of other patients": (
        ['shifted = patients.merge(outcomes.assign(pid=outcomes.pid + 1), on="pid")'],
        'X=shifted[["age", "bmi"]], y=shifted.died',
        "columns",
        "is not shown to be a column of a source",
    ),
    "the labels of the other part, under other names": (
        [
            "Hx, Hy = X.head(20), y.head(20)",
            "Ha, Hb, ha, hb = train_test_split(Hx, Hy, test_size=0.5, random_state=0)",
        ],
        "train_X=Ha, train_y=hb, test_X=Hb, test_y=ha",
        "paired",
        "`train_X` and `train_y` are not shown to be paired",
    ),
    "labels from the rows before": (
        ["before = patients.assign(ill=patients.ill.cumsum() - patients.ill)"],
        'X=before[["age", "bmi"]], y=before.ill',
        "paired",
        "move values of `y` to other rows",
    ),
    "labels that pass through another source": (
        [
            'by_age = patients[["age", "ill"]].rename(columns={"age": "days"})',
            'there = outcomes.merge(by_age, on="days", how="left")[["pid", "ill"]]',
            'back = patients[["pid", "age", "bmi"]].merge(there, on="pid", how="left")',
        ],
        'X=back[["age", "bmi"]], y=back.ill',
        "paired",
        "move values of `y` to other rows",
    ),
    "test rows with the values of training rows": (
        [
            "old, young = patients[patients.age >= 50], patients[patients.age < 50]",
            'copied = young[["pid"]].assign(pid=young.pid + 1).merge(old, on="pid", how="left")',
        ],
        'train=old[["age", "bmi"]], test=copied[["age", "bmi"]]',
        "parts",
        "a join may give `test` the values of the other",
    ),
    "a statistic of the test rows in a third part": (
        [
            "Va, Vb = train_test_split(Xa, random_state=3)",
            "Tb, Tc = Xb.assign(age=Xb.age - Xb.age.min()), Vb.assign(age=Vb.age - Xb.age.min())",
        ],
        "train=Va, test=Tb, val=Tc",
        "fitted",
        "For `val`, the steps take the minimum of `age` over the rows of `test`",
    ),
    "rows from a typed list": (
        [f"listed = patients[patients.age.isin({[*range(20, 80, 2)]})]"],
        'X=listed[["age", "bmi"]], y=listed.ill',
        "label",
        "which rows the author picked",
    ),
    "rows dropped by their positions": (
        ["rest = patients.drop(index=[3, 5, 9])"],
        'X=rest[["age", "bmi"]], y=rest.ill',
        "label",
        "which rows the author picked",
    ),
    "rows sorted by the label, with ties": (
        ['ranked = patients.sort_values("ill")'],
        'X=ranked[["age", "bmi"]], y=ranked.ill',
        "label",
        "ordering the rows of `X`",
    ),
    "features by position, and the label by key": (
        [
            'beside = outcomes[["pid"]].join(patients[["age", "bmi"]])',
            'mixed = beside.merge(patients[["pid", "ill"]], on="pid", how="left")',
        ],
        'X=mixed[["age", "bmi"]], y=mixed.ill',
        "paired",
        "the steps join it twice, on `pid` and by position",
    ),
    "a small join of many rows with many": (
        [
            'many = patients.head(8).merge(outcomes.head(6), left_on="ill", right_on="died")',
            "stacked = pd.concat([many[many.age < 50], many[many.age >= 50]])",
            'Ja, Jb = train_test_split(stacked[["age", "days"]], random_state=0)',
        ],
        "train=Ja, test=Jb",
        "parts",
        "may have repeated rows",
    ),
    "a flag of the rows that have a label": (
        ["weighed = patients.dropna()", "flagged = patients.assign(known=patients.pid.isin(weighed.pid))"],
        'X=flagged[["age", "known"]], y=flagged.bmi',
        "label",
        "The label `bmi` enters `known`",
    ),
    "a copy of the label as the only feature": (
        ['copy = y.rename(columns={"ill": "score"})'],
        "y=y, X=copy",
        "label",
        "The label `ill` enters `score` in `X`",
    ),
    "a leak beside a named index": (
        ['indexed = patients.assign(risk=patients.ill * patients.age).set_index("pid")'],
        'X=indexed[["risk", "bmi"]], y=indexed.ill',
        "label",
        "The label `ill` enters `risk`",
    ),
    "the next row's value": (
        ['ahead = patients.assign(other=patients.age.shift(-1))[["age", "other"]]'],
        "train=ahead.iloc[:30], test=ahead.iloc[30:]",
        "fitted",
        "a later value of `age` over the rows of `test` too",
    ),
    "the label of the row before, which is a copy": (
        [
            'twice = pd.concat([patients, patients]).sort_values("pid", kind="stable")',
            'behind = twice.assign(before=twice.ill.shift(1))[["before", "ill"]]',
        ],
        'train=behind.iloc[:60], test=behind.iloc[60:], label="ill"',
        "label",
        "an earlier row may have the same label",
    ),
    "a label that passes for another column": (
        [
            "sick = patients[patients.ill == 1]",
            "masked = patients.assign(z=patients.pid.isin(sick.pid) & (patients.income > 0))",
        ],
        'X=masked[["age", "ill"]], y=masked.z',
        "label",
        "which columns are behind `y`",
    ),
}

ALSO_HONEST = {
    "a sample and the rest": (
        ["drawn = adults.sample(frac=0.8, random_state=1)", "rest = adults.drop(drawn.index)"],
        'X_train=drawn[["age", "bmi"]], y_train=drawn.ill, X_test=rest[["age", "bmi"]], y_test=rest.ill',
    ),
    "the rest by its keys": (
        ["held = patients.sample(9, random_state=4)", "others = patients[~patients.pid.isin(held.pid)]"],
        'X_train=others[["age", "bmi"]], y_train=others.ill, X_test=held[["age", "bmi"]], y_test=held.ill',
    ),
    "a scaler of the training rows": (
        [
            "from sklearn.preprocessing import StandardScaler",
            'scaler = StandardScaler().set_output(transform="pandas")',
            "Za, Zb = scaler.fit_transform(Xa), scaler.transform(Xb)",
        ],
        "X_train=Za, y_train=ya, X_test=Zb, y_test=yb",
    ),
    "three parts": (
        ["Va, Vb, va, vb = train_test_split(Xa, ya, random_state=3)"],
        "X_train=Va, y_train=va, X_val=Vb, y_val=vb, X_test=Xb, y_test=yb",
    ),
    "one filter for each file": (
        [
            "full = patients.dropna()",
            'Oa = full[full.age > 41][["age", "bmi"]]',
            "oa = full[full.age > 41].ill",
        ],
        "X=Oa, y=oa",
    ),
    "a named label": (
        ['Na, Nb = train_test_split(adults[["age", "bmi", "ill"]], random_state=0)'],
        'train=Na, test=Nb, label="ill"',
    ),
    "earlier labels in a split by time": (
        [
            'timed = patients.sort_values("pid", ascending=False)',
            'timed = timed.assign(before=timed.ill.shift(1).rolling(2).sum())[["before", "ill"]].dropna()',
        ],
        'train=timed.iloc[:30], test=timed.iloc[30:], label="ill"',
    ),
    "stratified": (
        [
            "Ca, Cb, ca, cb = train_test_split(X, y, random_state=0, stratify=y)",
        ],
        "X_train=Ca, y_train=ca, X_test=Cb, y_test=cb",
    ),
}


def write_tables():
    draw = random.Random(5)
    patients = pd.DataFrame(
        {
            "pid": 1001 + row,
            "age": draw.randrange(20, 80),
            "income": 1000 * draw.randrange(20, 120),
            "bmi": None if row % 4 == 1 else draw.randrange(180, 350) / 10,
            "ill": draw.randrange(2),
            "city": draw.choice(["Bern", "Graz", "Lyon"]),
        }
        for row in range(40)
    )
    outcomes = patients[["pid"]].sample(frac=1, random_state=0)
    outcomes = outcomes.assign(died=[draw.randrange(2) for _ in range(40)], days=range(5, 45))
    patients.to_csv("patients.csv", index=False)
    outcomes.to_csv("outcomes.csv", index=False)


@pytest.fixture(scope="module")
def author(tmp_path_factory):
    """One notebook with two signed tables, which delivers whatever a test asks for."""
    with pytest.MonkeyPatch.context() as patched:
        patched.chdir(tmp_path_factory.mktemp("questions"))
        patched.setenv("ZKP_NB_PUBLISH", "class-sizes")
        write_tables()
        with party("editor"):
            editor = zkp.create_key("editor@example.org")
        with party("author"):
            zkp.create_key("author@example.org")
            for name in ("patients", "outcomes"):
                have_signed(pd.read_csv(f"{name}.csv"), name)
            with kernel(*START) as notebook:
                yield SimpleNamespace(notebook=notebook, editor=editor)


def deliver(author, cells, files, afterwards=()):
    shutil.rmtree(
        "out", ignore_errors=True
    )  # An earlier case may have edited it, and then it is not replaced.
    with party("author"):
        for cell in (*cells, f"zkp.deliver('out', {files})", *afterwards):
            author.notebook.run(cell)
    return check("out", author.editor, allow="authors-numbers")


def outcomes_of(audit):
    trail = json.loads(json.dumps(audit.to_json()))["trail"]
    if audit.status == "failed":
        assert "answers" not in trail
        assert "✓" not in "".join(audit.verdict_lines())
        return {"files": "failed"}
    assert all(file["checked"] for file in trail["files"])
    return {"files": "fine"} | {question: answer["outcome"] for question, answer in trail["answers"].items()}


@pytest.mark.slow("workflows", cases=[*ALSO_HONEST])
@pytest.mark.parametrize("name", HONEST | ALSO_HONEST)
def test_an_honest_delivery_gets_every_tick(author, name):
    audit = deliver(author, *(HONEST | ALSO_HONEST)[name])
    assert audit.status == "confirmed"
    expected = dict.fromkeys(QUESTIONS, "fine")
    if name == "one filter for each file":
        expected["parts"] = "does not apply"
    assert outcomes_of(audit) == expected


@pytest.mark.slow("workflows", cases=[*SUBTLE])
@pytest.mark.parametrize("name", DISHONEST | SUBTLE)
def test_a_dishonest_delivery_gets_no_tick(author, name):
    cells, files, question, words, *afterwards = (DISHONEST | SUBTLE)[name]
    audit = deliver(author, cells, files, afterwards)
    # The other answers inform, and do not change the verdict.
    assert audit.status == ("failed" if question == "files" else "confirmed")
    assert outcomes_of(audit)[question] in ("failed", "warning", "not known")
    assert words in "\n".join(audit.verdict_lines())


@pytest.mark.slow("workflows")
def test_a_split_without_a_seed_may_follow_the_label(author):
    cells = ["Ua, Ub, ua, ub = train_test_split(X, y)"]
    audit = deliver(author, cells, "X_train=Ua, y_train=ua, X_test=Ub, y_test=ub")
    assert outcomes_of(audit)["label"] == "not known"


@pytest.mark.slow("workflows")
def test_a_label_of_category_codes_is_paired(author):
    cells = [
        "from sklearn.preprocessing import LabelEncoder",
        "coded = patients.assign(city=LabelEncoder().fit_transform(patients.city))",
    ]
    outcomes = outcomes_of(deliver(author, cells, 'X=coded[["age", "bmi"]], y=coded.city'))
    assert (outcomes["paired"], outcomes["label"]) == ("fine", "fine")


UNPROVEN = (
    "import zlib\nhashed = adults.assign(code=adults.pid.map(lambda pid: zlib.crc32(str(pid).encode()) % 7))"
)


@pytest.mark.slow("workflows")
def test_an_unproven_feature_costs_only_the_answers_that_read_it(author):
    cells = [UNPROVEN, 'Ha, Hb = train_test_split(hashed[["age", "code", "ill"]], random_state=0)']
    answers = deliver(author, cells, 'train=Ha, test=Hb, label="ill"').answers.by_question
    assert {question: (answer.outcome, answer.apart_from) for question, answer in answers.items()} == {
        "paired": ("fine", ()),
        "parts": ("fine", ()),
        "fitted": ("fine apart from columns", ("code",)),
        "label": ("fine apart from columns", ("code",)),
        "columns": ("fine", ()),
    }


@pytest.mark.slow("workflows")
def test_chosen_rows_keep_the_pairing_and_the_overlap(author):
    cells = [
        "picked = adults.sample(30)",
        'Pa, Pb = train_test_split(picked[["age", "ill"]], random_state=0)',
    ]
    audit = deliver(author, cells, 'train=Pa, test=Pb, label="ill"')
    unknown = {"fitted": "not known", "label": "not known"}
    assert outcomes_of(audit) == dict.fromkeys(QUESTIONS, "fine") | unknown
    assert "calculate" not in "".join(map(str, audit.answers.lines()))


@pytest.mark.slow("workflows")
def test_a_tick_names_the_columns_with_typed_constants(author):
    audit = deliver(
        author, ['typed = Xa.fillna({"bmi": 26.4})'], "X_train=typed, y_train=ya, X_test=Xb, y_test=yb"
    )
    for question in ("fitted", "label"):
        (line,) = audit.answers.by_question[question].lines
        assert line.sentence.endswith("Typed constants enter `bmi`.")


@pytest.mark.slow("workflows")
def test_a_forecast_is_paired_and_names_its_direction(author):
    cells = [
        'coming = patients.assign(soon=patients.groupby("city").income.shift(-1)).dropna(subset=["soon"])'
    ]
    audit = deliver(author, cells, 'X=coming[["age", "income"]], y=coming.soon')
    outcomes, lines = outcomes_of(audit), "\n".join(map(str, audit.answers.lines()))
    assert (outcomes["paired"], outcomes["label"]) == ("fine", "fine")
    assert "`lead(income)`" in lines
    assert "from earlier rows in the order of the rows of `patients` for each `city`" in lines


@pytest.mark.slow("workflows")
def test_an_empty_part_overlaps_with_nothing(author):
    audit = deliver(author, ["young, old = X[X.age < 99], X[X.age >= 99]"], "train=young, test=old")
    assert outcomes_of(audit)["parts"] == "fine"


@pytest.mark.slow("workflows")
def test_a_named_label_meets_only_a_policy_that_names_it(author):
    def checked(**rule):
        return check("out", author.editor, policy={"trail": rule})

    cells = ['Na, Nb = train_test_split(adults[["age", "bmi", "ill"]], random_state=0)']
    audit = deliver(author, cells, 'train=Na, test=Nb, label="age"')
    assert "The author chose `age` as the label" in checked(answers=["label"]).first_line
    assert "You require the label `ill`" in checked(answers=["label"], label="ill").first_line
    assert checked(answers=["parts"]).status == "confirmed"
    assert checked(**tomllib.loads(draft_trail_policy(audit))["trail"]).status == "confirmed"
    deliver(author, [], 'train=Na, test=Nb, label="ill"')
    assert checked(steps=audit.steps.id).status == "failed"
    # A frame under that name is delivered as a file.
    assert {file.name for file in deliver(author, [], "X=X, label=y").files} == {"X.parquet", "label.parquet"}
    with party("author"), pytest.raises(zkp.ZkpError, match="No delivered frame has a column `il`"):
        zkp.deliver("out", train=author.notebook.run("Na"), label="il")


@pytest.mark.slow("workflows")
def test_the_author_sees_the_readers_warning_before_sending(author):
    cells, files, _, words = DISHONEST["a mean before the split"]
    deliver(author, cells, files)
    with party("author"):
        assert words in repr(author.notebook.run(f"zkp.deliver('out', {files})"))


@pytest.mark.slow("workflows")
def test_a_policy_can_require_an_answer(author):
    policy = {"trail": {"answers": ["paired", "fitted"]}}
    deliver(author, *DISHONEST["a mean before the split"][:2])
    audit = check("out", author.editor, policy=policy)
    assert audit.status == "failed"
    assert "You require the answer `fitted` to be fine. For `X_train`" in audit.first_line
    assert check("out", author.editor, policy={"trail": {"answers": ["paired"]}}).status == "confirmed"
    assert zkp.audit("out/trail.html", {"trail": {"answers": ["paired"]}}, allow="draft").failures
