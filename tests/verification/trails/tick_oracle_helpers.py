"""Seeded pipelines, and the truth about their files. Nothing here imports zkp_nb.

The oracle runs a pipeline in plain pandas, on sources whose columns have hidden twins with the id of their row. Code
between « and » exists only in those runs. It then runs the pipeline again with changed labels, changed test rows, or
another result of the function that cannot be proven.
"""

import random
import re
from dataclasses import dataclass
from typing import NamedTuple

import numpy as np
import pandas as pd

PRELUDE = """\
import hashlib
import numpy as np
import pandas as pd
from sklearn.model_selection import GroupKFold, GroupShuffleSplit, train_test_split

def scramble(value):
    return hashlib.sha1(f"{salt}{value}".encode()).digest()[0]

def keep_some(table, column):
    values = table[column].fillna(0).astype(int)  # Dropping just the missing ones would be an exact step.
    return table.iloc[[place for place, value in enumerate(values) if scramble(value + place % 2) > 60]]
"""
TWINS = {
    "people": ("age", "ill", "relapsed", "spend"),
    "outcomes": ("cost", "died"),
    "towns": ("area",),
    "visits": ("fee",),
}
SOURCE_OF = {column: source for source, columns in TWINS.items() for column in columns}
_ROWS = 30


def sources():
    """`income` and `cost` choose no rows in an honest step, so the oracle can change them in the test rows."""
    draw = random.Random(11)
    pids = draw.sample(range(100, 100 + _ROWS), _ROWS)
    people = pd.DataFrame(
        {
            "pid": pid,
            "day": draw.randrange(12),
            "town": draw.randrange(3),
            "age": draw.randrange(20, 60),
            "income": None if row % 7 == 2 else float(draw.randrange(200, 900)),
            "spend": draw.randrange(10, 500),
            "ill": draw.randrange(2),
            "relapsed": draw.choice([1, None]),
        }
        for row, pid in enumerate(pids)
    )
    outcomes = pd.DataFrame(
        {"pid": pid, "ward": draw.randrange(3), "cost": draw.randrange(1, 99), "died": draw.randrange(2)}
        for pid in draw.sample(pids, _ROWS)
    )
    towns = pd.DataFrame({"town": [2, 0, 1], "area": [70, 15, 40]})
    visits = pd.DataFrame({"pid": draw.choice(pids), "fee": draw.randrange(5, 80)} for _ in range(40))
    return {"people": people, "outcomes": outcomes, "towns": towns, "visits": visits}


class Step(NamedTuple):
    """Code that changes `t`. LABEL is the source's column behind the label, and NEW a new feature.

    Attributes:
        is_honest: it deserves every tick, if need be apart from an unproven column.
        adds: the features that it joins.
        repeats_by: the twin that tells apart the rows which it makes of one person.
    """

    code: str
    is_honest: bool = True
    adds: tuple[str, ...] = ()
    repeats_by: str = ""


_OF_OUTCOMES = 'outcomes[["pid", "cost", "died"«, "cost_id", "died_id"»]]'
OUTCOME_JOINS = (
    Step(f't = t.merge({_OF_OUTCOMES}, on="pid")', adds=("cost",)),
    Step(f't = t.merge({_OF_OUTCOMES}, on="pid", how="left")', adds=("cost",)),
    Step(f't = {_OF_OUTCOMES}.merge(t, on="pid", validate="one_to_one")', adds=("cost",)),
    Step('t = t.merge(outcomes[outcomes.ward < 2], on="pid")', adds=("cost",)),
    Step(
        't = t.join(outcomes[["cost"«, "cost_id"»]])\n'
        't = t.merge(outcomes[["pid", "died"«, "died_id"»]], on="pid", how="left", validate="one_to_one")',
        False,
        ("cost",),
    ),
    Step(
        't = t.join(outcomes[["cost"«, "cost_id"»]])\n'
        'worst = outcomes.groupby("pid", as_index=False)[["died"«, "died_id"»]].max()\n'
        't = t.merge(worst, on="pid", how="left")',
        False,
        ("cost",),
    ),
    Step(
        't = t.merge(outcomes.head(9), left_on="town", right_on="ward", suffixes=("", "_o"))',
        False,
        ("cost",),
        "cost_id",
    ),
    Step(
        't = t.head(6).merge(outcomes.head(9), left_on="town", right_on="ward", suffixes=("", "_o"))',
        False,
        ("cost",),
        "cost_id",
    ),
    Step(
        f"t = t.assign(key=100 + t.pid.map(scramble) % {_ROWS})\n"
        f't = t.merge({_OF_OUTCOMES}.rename(columns={{"pid": "key"}}), on="key", how="left")',
        False,
        ("cost",),
    ),
)
OTHER_JOINS = (
    Step('t = t.merge(towns, on="town")', adds=("area",)),
    Step('t = t.merge(towns, on="town", how="left")', adds=("area",)),
    Step('t = t.merge(visits, on="pid")', False, ("fee",), "fee_id"),
    Step('t = t.merge(visits, on="pid")', False, (), "fee_id"),
    Step('t = visits.merge(t, on="pid")', False, (), "fee_id"),
)
ROW_STEPS = (
    Step("t = t[t.age >= 24]"),
    Step("t = t[t.day != 3]"),
    Step('t = t.dropna(subset=["income"])'),
    Step('t = t.dropna(subset=["LABEL"])'),
    Step('t = t.drop_duplicates(["age", "town"])'),
    Step("t = t.sample(frac=0.9, random_state=2)"),
    Step('t = t.sort_values("pid")'),
    Step('t = t.sort_values(["town", "age"], ascending=False)'),
    Step('t = t.sort_values("day", kind="stable")'),
    Step("t = pd.concat([t[t.age < 40], t[t.age >= 40]], ignore_index=True)"),
    Step('t = t.sort_values("town")', False),
    Step('t = t.sort_values("LABEL")', False),
    Step('t = t.sort_values("LABEL", kind="stable", ascending=False)', False),
    Step("t = t[(t.LABEL == 1) | (t.age < 50)]", False),
    Step("t = t[~(t.income >= t.income.max())]", False),
    Step("t = pd.concat([t, t], ignore_index=True)", False),
    Step('t = pd.concat([t, t]).sort_values("pid", kind="stable").reset_index(drop=True)', False),
    Step("t = pd.concat([t[t.age < 45], t[t.age >= 35]], ignore_index=True)", False),
    Step("t = t.sample(frac=0.9)", False),
    Step('t = keep_some(t, "LABEL")', False),
    Step("t = t.assign(NEW=t.LABEL.map(scramble) + t.pid.map(scramble))\nt = t[t.NEW > 130]", False),
    Step('t = t.assign(NEW=t.income.map(scramble)).sort_values(["NEW", "pid"])', False),
)
COLUMN_STEPS = (
    Step("t = t.assign(NEW=t.income + t.age)"),
    Step("t = t.assign(NEW=t.age > t.day)"),
    Step("t = t.assign(NEW=t.pid.map(scramble))"),
    Step("t = t.assign(NEW=t.income.map(scramble))\nt = t.assign(NEW=t.NEW + t.age)"),
    Step("t = t.assign(NEW=t.LABEL.map(scramble))", False),
    Step(
        't = t.assign(key=t.pid.map(scramble) % 3)\nt = t.assign(NEW=t.groupby("key").age.transform("max"))',
        False,
    ),
    Step("t = t.assign(NEW=t.age + t.LABEL)", False),
    Step("t = t.assign(NEW=t.income - t.income.max())", False),
    Step('t = t.assign(NEW=t.groupby("town").income.transform("max"))', False),
    Step('t = t.assign(NEW=t.groupby("town").LABEL.transform("sum"))', False),
    Step('known = t.dropna(subset=["LABEL"])\nt = t.assign(NEW=t.pid.isin(known.pid))', False),
    Step("t = t.assign(NEW=t.income.shift(-1))", False),
    Step("t = t.assign(NEW=t.LABEL.shift(-1))", False),
    Step("t = t.assign(NEW=t.LABEL.shift(1).shift(-1))", False),
    Step("t = t.assign(NEW=t.LABEL.rolling(2).sum())", False),
    Step(
        't = t.reset_index(drop=True)\nmoved = t.sort_values(["age", "pid"]).reset_index(drop=True)\n'
        "t = t.assign(LABEL=moved.LABEL«, LABEL_id=moved.LABEL_id»)",
        False,
    ),
    Step("t = t.assign(LABEL=(t.age > 40).astype(int))", False),
)
LOOKS_BACK = (
    Step("t = t.assign(NEW=t.income.shift(1))"),
    Step("t = t.assign(NEW=t.LABEL.shift(1))"),
    Step('t = t.assign(NEW=t.groupby("town").LABEL.shift(1))'),
    Step("t = t.assign(NEW=t.LABEL.shift(1).rolling(2).sum())"),
    Step("t = t.assign(NEW=t.income.cumsum())"),
    Step('t = t.assign(NEW=t.LABEL.shift(2)).dropna(subset=["NEW"])'),
)
TIME_ORDERS = (
    Step("t = t.copy()"),
    Step('t = t.sort_values("pid")'),
    Step('t = t.sort_values("pid", ascending=False)'),
    Step('t = t.sort_values("day", kind="stable")'),
    Step('t = t.sort_values("day")', False),
    Step('t = t.sort_values("LABEL", kind="stable")', False),
)
TIME_SPLITS = (
    Step("train, test = train_test_split(t, shuffle=False)"),
    Step("train, test = t.iloc[:14], t.iloc[14:]"),
    Step("test, train = t.iloc[:8], t.iloc[8:]", False),
    Step("train, test = t[t.pid < 120], t[t.pid >= 120]", False),
    Step("train, test = t[t.day <= 7], t[t.day > 7]", False),
    Step("train, test = train_test_split(t, random_state=1)", False),
)
SPLITS = (
    Step("train, test = train_test_split(t, random_state=1)"),
    Step("train, test = train_test_split(t, test_size=0.4, random_state=7)"),
    Step("train, test = t[t.age < 45], t[t.age >= 45]"),
    Step("train, test = t.iloc[:10], t.iloc[10:]"),
    Step("train, test = train_test_split(t)", False),
    Step("train, test = t.sample(frac=0.7, random_state=1), t.sample(frac=0.3, random_state=2)", False),
    Step("train, test = t[t.age < 48], t[t.age >= 40]", False),
)
AFTER_SPLITS = (
    Step(
        "train = train.assign(NEW=train.income - train.income.max())\n"
        "test = test.assign(NEW=test.income - train.income.max())"
    ),
    Step(
        "train = train.assign(NEW=train.income - test.income.max())\n"
        "test = test.assign(NEW=test.income - test.income.max())",
        False,
    ),
    Step("train = pd.concat([train, test.head(2)], ignore_index=True)", False),
)


@dataclass(frozen=True)
class Pipeline:
    """Cells that make some files.

    Attributes:
        label: the source's column behind the label, which the files call `label_name`.
        is_wide: `train` and `test` hold the label, which the author names.
        identity: the twins that tell which row of the sources a delivered row is.
    """

    cells: tuple[str, ...]
    label: str
    label_name: str
    is_wide: bool
    is_honest: bool
    identity: tuple[str, ...]

    @property
    def files(self):
        return ("train", "test") if self.is_wide else ("X_train", "y_train", "X_test", "y_test")

    @property
    def public_cells(self):
        return [re.sub("«[^»]*»", "", cell) for cell in self.cells]


def _steps_of(draw, label):
    """Returns the steps up to the split. Most flaws come alone, since each could hide a false tick on another."""
    is_in_time = draw.random() < 0.3
    pools = [OUTCOME_JOINS] if label == "died" or draw.random() < 0.15 else []
    pools += [OTHER_JOINS] if draw.random() < 0.25 else []
    pools += draw.choices(
        (ROW_STEPS, COLUMN_STEPS), k=draw.randint(0, 1) if is_in_time else draw.randint(1, 3)
    )
    pools += [TIME_ORDERS, LOOKS_BACK, TIME_SPLITS] if is_in_time else [SPLITS]
    pools += [AFTER_SPLITS] if draw.random() < 0.25 else []
    flawed = draw.sample(range(len(pools)), draw.choice([0, 0, 1, 1, 1, 2]))
    steps = [
        draw.choice([step for step in pool if step.is_honest != (place in flawed)] or pool)
        for place, pool in enumerate(pools)
    ]
    if is_in_time and label == "spend":
        forecast = 't = t.assign(coming=t.spend.shift(-1)«, spend_id=t.spend_id.shift(-1)»).dropna(subset=["coming"])'
        steps.insert(pools.index(LOOKS_BACK) + 1, Step(forecast, False))  # It reads a later row.
    return steps


def pipeline_of(seed):
    draw = random.Random(seed)
    label = draw.choice(["ill", "ill", "died", "died", "relapsed", "spend"])
    return pipeline_with(_steps_of(draw, label), label, draw)


def pipeline_with(steps, label, draw):
    """The pipeline of some steps. `draw` chooses the form of its files, and its cells."""
    lines, features = ["t = people"], ["age", "income"]
    for number, step in enumerate(steps):
        if re.search("^(train, test|test, train) = ", step.code, re.MULTILINE):
            lines.append("«t = t.assign(row_id=range(len(t)))»")
        lines.append(step.code.replace("LABEL", label).replace("NEW", f"made{number}"))
        features += [*step.adds, *([f"made{number}"] if "NEW" in step.code else [])]
    label_name = "coming" if any("coming" in step.code for step in steps) else label
    features += ["spend"] if label_name == "coming" else []
    identity = ("age_id", *(step.repeats_by for step in steps if step.repeats_by))
    form = draw.choices(["wide", "four", "indexed", "labels apart"], [5, 4, 2, 1])[0]
    lines += _delivery_lines(form, features, label, label_name, identity)
    # Steps in one cell are proven as one plan, and those in several as several.
    cut = draw.randrange(1, len(lines) + 1)
    cells = tuple(filter(None, ["\n".join(lines[:cut]), "\n".join(lines[cut:])]))
    is_honest = all(step.is_honest for step in steps) and form != "labels apart"
    return Pipeline(cells, label, label_name, form == "wide", is_honest, identity)


def _delivery_lines(form, features, label, label_name, identity):
    twins = [f"{name}_id" for name in features if name in SOURCE_OF and name != label]
    hidden = [*(f"{name}_of_row" for name in identity), "row_id"]
    copies = ", ".join(f"{name}_of_row=PART.{name}" for name in identity)
    of_features = f"{str(features)[1:-1]}«, {str([*twins, *hidden])[1:-1]}»"
    lines = [f"«PART = PART.assign({copies})»"]
    lines += ['PART = PART.set_index("pid")'] if form == "indexed" else []
    if form == "wide":
        lines.append(f'PART = PART[[{of_features}, "{label_name}"«, "{label}_id"»]]')
    else:
        labelled = 'PART.sort_values(["age", "pid"])' if form == "labels apart" else "PART"
        lines.append(f"X_PART = PART[[{of_features}]]")
        lines.append(f'y_PART = {labelled}[["{label_name}"«, "{label}_id", "row_id"»]]')
    return ["\n".join(lines).replace("PART", part) for part in ("train", "test")]


class Part(NamedTuple):
    """The features and the labels of one part, with their twins."""

    features: pd.DataFrame
    labels: pd.DataFrame


def visible(table):
    return table[[name for name in table if not name.endswith(("_id", "_id_of_row"))]]


def _are_equal(one, other, ignored=()):
    first, second = (visible(table).drop(columns=[*ignored], errors="ignore") for table in (one, other))
    return first.shape == second.shape and np.array_equal(
        first.to_numpy(float, na_value=np.nan), second.to_numpy(float, na_value=np.nan), equal_nan=True
    )


def _people_in(parts):
    return sorted(person for part in parts for person in part.features.age_id)


class Oracle:
    """Each method returns what makes a tick false, or "" if it finds nothing."""

    def __init__(self, pipeline):
        self.pipeline, self.sources = pipeline, sources()
        self.files = self._files(self.sources)
        self.train, self.test = self._parts(self.files)

    def _files(self, tables, salt=""):
        variables = {"salt": salt}
        for name, table in tables.items():
            variables[name] = table.assign(**{f"{column}_id": range(len(table)) for column in TWINS[name]})
        np.random.seed(0)  # Draws without a seed use this state.
        exec("\n".join([PRELUDE, *self.pipeline.cells]).replace("«", "").replace("»", ""), variables)  # noqa: S102
        return {name: variables[name] for name in self.pipeline.files}

    def _parts(self, files):
        if not self.pipeline.is_wide:
            return [Part(files[f"X_{part}"], files[f"y_{part}"]) for part in ("train", "test")]
        names = [self.pipeline.label_name, f"{self.pipeline.label}_id"]
        return [Part(table.drop(columns=names), table[[*names, "row_id"]]) for table in files.values()]

    def _with_other_labels(self, rows):
        name, source = self.pipeline.label, SOURCE_OF[self.pipeline.label]
        table = self.sources[source]
        others = {"relapsed": table[name].isna().map({True: 1, False: np.nan}), "spend": table[name] + 700}
        changed = table[name].where(~table.index.isin(rows), others.get(name, 1 - table[name]))
        return self._parts(self._files(self.sources | {source: table.assign(**{name: changed})}))

    def _ids(self, part):
        """Returns, for each source, the columns with the ids of its rows."""
        twins = [
            part.features[name]
            for name in part.features
            if name.removesuffix("_id") in SOURCE_OF and name.endswith("_id")
        ]
        if (
            self.pipeline.label_name == self.pipeline.label
        ):  # A forecast's label is meant to be another row's.
            twins.append(part.labels[f"{self.pipeline.label}_id"])
        ids = {}
        for twin in twins:
            ids.setdefault(SOURCE_OF[twin.name.removesuffix("_id")], []).append(twin.to_numpy(float))
        return ids

    def paired(self, answer):
        for part in (self.train, self.test):
            if [*part.features.row_id] != [*part.labels.row_id]:
                return "The labels are in another order."
            for source, twins in self._ids(part).items():
                if (pd.DataFrame(twins).nunique() > 1).any():
                    return f"A row has the values of two rows of {source}."
        return ""

    def parts(self, answer):
        if {*self.train.features.row_id} & {*self.test.features.row_id}:
            return "A row is in both parts."
        train, test = self._ids(self.train), self._ids(self.test)
        if all({*np.concatenate(train[source])} & {*np.concatenate(test[source])} for source in train):
            return "Both parts have the same rows of every source."
        return ""

    def fitted(self, answer):
        train, test = self._ids(self.train), self._ids(self.test)
        for source, name in (("people", "income"), ("outcomes", "cost")):
            table = self.sources[source]
            only_tested = {*np.concatenate(test.get(source, [[]]))} - {
                *np.concatenate(train.get(source, [[]]))
            }
            changed = table.assign(**{name: table[name] + 5000 * table.index.isin(only_tested)})
            again = self._parts(self._files(self.sources | {source: changed}))
            if _people_in(again) != _people_in([self.train, self.test]):
                return f"Which rows are delivered changes with `{name}` of the test rows."
            # After a sort by an unproven column, the same rows may be split in another way.
            is_same_split = [*again[0].features.age_id] == [*self.train.features.age_id]
            if is_same_split and not _are_equal(
                again[0].features, self.train.features, answer.get("apart_from", ())
            ):
                return f"The training rows change with `{name}` of the test rows."
        return ""

    def label(self, answer):
        twin, ignored = f"{self.pipeline.label}_id", answer.get("apart_from", ())
        parts = (self.train, self.test)
        if self.pipeline.label == "relapsed" and all(part.labels.relapsed.notna().all() for part in parts):
            return ""  # All labels are 1, since the files' own filter has dropped the others.
        if "enters no feature" in " ".join(answer["lines"]):
            again = self._with_other_labels(range(_ROWS))
            if not all(
                _are_equal(new.features, old.features, ignored) for new, old in zip(again, parts, strict=True)
            ):
                return "The features change with the labels."
            return ""
        again = self._with_other_labels(self.test.labels[twin])
        if not _are_equal(again[0].features, self.train.features, ignored):
            return "The training rows change with the test labels."
        for number, part in enumerate(parts):
            for place in range(0, len(part.labels), 3):
                features = self._with_other_labels([part.labels[twin].iloc[place]])[number].features
                so_far = (part.features.row_id <= part.labels.row_id.iloc[place]).to_numpy()
                if len(features) != len(so_far) or not _are_equal(
                    features[so_far], part.features[so_far], ignored
                ):
                    return "A row, or one before it, changes with its label."
        return ""

    def columns(self, answer):
        name = self.pipeline.label
        for part in (self.train, self.test):
            signed = self.sources[SOURCE_OF[name]][name].reindex(part.labels[f"{name}_id"]).to_frame()
            if not _are_equal(signed, part.labels):
                return "The label is not the source's column."
        return ""

    def columns_that_follow_unproven_ones(self):
        """Returns the delivered columns that change, for some row of the sources, with the unproven function."""

        def values_by_cell(parts):
            table, values = pd.concat(part.features for part in parts), {}
            rows = [*zip(*(table[f"{name}_of_row"] for name in self.pipeline.identity), strict=True)]
            for name in visible(table):
                for row, value in zip(rows, table[name].astype(float).fillna(-1), strict=True):
                    values.setdefault((name, row), set()).add(value)
            return values

        before = values_by_cell([self.train, self.test])
        after = values_by_cell(self._parts(self._files(self.sources, salt="another")))
        return {
            name
            for (name, row), values in before.items()
            if values.isdisjoint(after.get((name, row), values))
        }
