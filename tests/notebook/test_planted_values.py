"""Marked names, ids and extremes go through generated pipelines, and must reach nothing that is public.

`ZKP_NB_PLANTED=FIRST:COUNT` chooses other seeds.
"""

import base64
import os
import random
import re
import subprocess
import sys
from contextlib import closing

import pandas as pd
import pytest

from tests.server.conftest import RunningNode, token
from zkp_nb.notebook import session
from zkp_nb.proving.project import Project

FIRST_SEED, COUNT = map(int, os.environ.get("ZKP_NB_PLANTED", "0:16").split(":"))

ROLES = ("who", "number", "illness", "team", "month", "amount")
HEADINGS = (
    ("name", "patient_id", "diagnosis", "team", "month", "income"),
    ("c1", "c2", "c3", "c4", "c5", "c6"),
    ("item", "unit", "kind", "x", "t", "value"),
)
NAMES = ("Qzx{} Vantor", "qzx{}.bell17", "Qzx{}")
TOP, BOTTOM = 98_765_431, 1_234_567
# Digits inside a hash or a proof have a letter or a digit beside them.
MARKS = re.compile(
    r"(?<![A-Za-z0-9+/])(?:7304\d{4}|98765431|123456[67])(?![\w+/])|(?<![A-Za-z0-9+/])[Qq][Zz][Xx][A-Za-z]+[ .\"_]"
)

IMPORTS = """import sys
import pandas as pd
from sklearn.preprocessing import LabelEncoder
"""

# Each makes `out` from `src`. Operations that an exact statement must cover come first.
EXACT = {
    "codes": "out = src.assign(code=src['{who}'].astype('category').cat.codes)[['code', '{month}']]",
    "codes of a stored category": "typed = src.astype({{'{who}': 'category'}})\n"
    "out = typed.assign(code=typed['{who}'].cat.codes)[['code', '{month}']]",
    "codes of ids": "out = src.assign(code=src['{number}'].astype('category').cat.codes)[['code', '{month}']]",
    "factorize": "out = src.assign(code=pd.factorize(src['{who}'])[0])[['code', '{month}']]",
    "encoder": "out = src.assign(code=LabelEncoder().fit_transform(src['{who}']))[['code', '{month}']]",
    "dummies of an illness": "slim = src[['{illness}', '{month}']]\nout = pd.get_dummies(slim, columns=['{illness}'])",
    "fill": "out = src.assign(filled=src['{amount}'].where(src['{month}'] > 2).fillna(src['{amount}'].max()))",
    "fill with the commonest": "out = src.assign(filled=src['{who}'].where(src['{month}'] > 2)"
    ".fillna(src['{who}'].mode()[0]))",
}
OTHERS = {
    "dummies": "out = pd.get_dummies(src[['{who}', '{month}']], columns=['{who}'], dtype=int)",
    "dummies of ids": "out = pd.get_dummies(src[['{number}', '{month}']], columns=['{number}'])",
    "dummies of changed names": "loud = src.assign(**{{'{who}': src['{who}'].str.upper()}})[['{who}', '{month}']]\n"
    "out = pd.get_dummies(loud, columns=['{who}'])",
    "pivot": "out = src.pivot_table(index='{month}', columns='{who}', values='{amount}', aggfunc='sum')",
    "quantile bins": "banded = src.assign(band=pd.qcut(src['{amount}'], 2))[['band', '{month}']]\n"
    "out = pd.get_dummies(banded, columns=['band'], dtype=int)",
    "equal bins": "banded = src.assign(band=pd.cut(src['{amount}'], 2, precision=9).astype(str))\n"
    "out = pd.crosstab(banded['{team}'], banded.band)",
    "broadcast extreme": "topped = src.assign(top=src['{amount}'].max())[['top', '{month}']]\n"
    "out = pd.get_dummies(topped, columns=['top'])",
    "dummies in the step that changes names": "out = pd.get_dummies(src['{who}'].str.upper(), dtype=int)",
    "pivot in the step that changes names": "out = pd.crosstab(src['{month}'], src['{who}'].str.upper())",
    "dummies in the step that takes an extreme": "out = pd.get_dummies("
    "src.assign(top=src['{amount}'].max())[['top', '{month}']], columns=['top'])",
    "a formatted name": "first = src['{who}'].iloc[0]\n"
    "out = src.assign(**{{f'is_{{first.upper()}}': src['{who}'] == first}})",
    "a formatted extreme": "top = src['{amount}'].max()\n"
    "out = src.assign(**{{f'below_{{top}}': src['{amount}'] < top}})",
    "erasure of a written name": "out = src[src['{who}'] != {someone!r}]",
}
ERASURES = (
    "kept = src[src['{who}'] != sys.argv[1]]",
    "kept = src[~src['{number}'].isin([int(sys.argv[2])])]",
    "kept = src[~src['{who}'].str.contains(sys.argv[1], regex=False)]",
    "kept = src[(src['{number}'] != int(sys.argv[2])) & (src['{who}'] != sys.argv[3])]",
)


class Planted:
    """A table of people. Only the first has the marked illness and the top amount, and only the second the lowest."""

    def __init__(self, seed):
        self.draw = random.Random(seed)
        people, rows_each = ((30, 1), (6, 12), (14, 11), (6, 12))[seed % 4]
        self.headings = dict(zip(ROLES, HEADINGS[seed // 2 % 3], strict=True))
        # Nothing can tell a few plain words under a heading of groups from a category.
        form = self.draw.choice(NAMES[:2] if seed // 2 % 3 == 2 else NAMES)
        self.names = [
            form.format(chr(ord("a") + person % 26) * (1 + person // 26)) for person in range(people)
        ]
        self.numbers = [73_040_000 + person for person in range(people)]
        self.has_plain_names = form == NAMES[2]
        amounts = [TOP, BOTTOM, *self.draw.sample(range(2_000_000, 9_000_000), people - 2)]
        rows = [
            (
                self.names[person],
                self.numbers[person],
                self.draw.choice(["flu", "cold"]) if person else "qzxpox",
                "ab"[person % 2],
                self.draw.randrange(1, 13),
                amounts[person],
            )
            for person in range(people)
            for _ in range(rows_each)
        ]
        self.draw.shuffle(rows)
        pd.DataFrame(rows, columns=[*self.headings.values()]).to_csv("src.csv", index=False)

    def code(self, template):
        return template.format(**self.headings, someone=self.names[3])

    def operations(self, seed):
        """Six of them, such that four seeds in a row have all, and each meets another kind of table later."""
        names = [*EXACT, *OTHERS]
        names = [names[(seed + seed // 4 + 4 * step) % len(names)] for step in range(6)]
        # A written word is public unless its column is known to name people.
        is_unknown = self.has_plain_names or self.headings["who"] == "item"
        return [name for name in names if not (is_unknown and name.startswith("erasure"))]


def public_text(project):
    """The receipt of every entry."""
    return "\n".join(project.receipt(line.index).to_bytes().decode() for line in project.log(1000))


def trail_text(path):
    page = path.read_text()
    receipts = re.findall(r' data-receipt="[^"]*"(?:>| href="data:[^,"]*,)([^<"]*)', page)
    assert receipts
    words = re.sub(r"(?s)<script.*?</script>", "", page)
    return "\n".join([words, *(base64.b64decode(receipt).decode() for receipt in receipts)])


def zkp(*words, **variables):
    command = [sys.executable, "-m", "zkp_nb", *words]
    return subprocess.run(command, capture_output=True, text=True, env=os.environ | variables, check=False)


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + COUNT))
def test_tracked_values_stay_private(notebook, tmp_path, seed):
    planted = Planted(seed)
    notebook.run(f"{IMPORTS}%zkp_track on --skip-displayed")
    notebook.run("src = pd.read_csv('src.csv')")
    for name in planted.operations(seed):
        for line in planted.code((EXACT | OTHERS)[name]).splitlines():
            notebook.run(line)
        receipt = notebook.run("out.zkp.prove()")
        assert not MARKS.findall(public_text(session.project())), name
        if name in EXACT:
            assert receipt.exact, name
            assert ": constants" not in receipt.sentence, name
    notebook.run("out.zkp.save_trail('trail.html')")
    assert not MARKS.findall(trail_text(tmp_path / "trail.html"))


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + COUNT // 2))
def test_the_values_of_a_script_stay_private(tmp_path, monkeypatch, seed):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "project"))
    planted = Planted(seed)
    erasure = ERASURES[(seed + seed // 4) % len(ERASURES)]
    operation = (EXACT | OTHERS)[planted.operations(seed)[seed // 2 % 3]].replace("src", "kept")
    lines = ["src = pd.read_csv('src.csv')", erasure, "kept.to_parquet('kept.parquet')", operation]
    lines.append("out.rename(columns=str).to_csv('out.csv')")
    (tmp_path / "job.py").write_text(IMPORTS + planted.code("\n".join(lines)))

    # The third key is in no row, as that of a person who is only in another table.
    done = zkp("run", "job.py", planted.names[2], str(planted.numbers[4]), "qzxgone.bell17")

    assert "Traceback" not in done.stderr
    with closing(Project.open()) as project:
        text = public_text(project)
    assert '"rows-of"' in text, done.stderr
    receipts = [path.read_text() for path in tmp_path.glob("*.zkp") if path.is_file()]
    assert receipts
    assert not MARKS.findall("\n".join([text, *receipts]))


@pytest.mark.slow("workflows")
def test_a_server_learns_no_planted_value(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "project"))
    planted = Planted(3)
    operations = (OTHERS[name].replace("src", "kept") for name in ("dummies", "quantile bins"))
    lines = ["src = pd.read_csv('src.csv')", ERASURES[0]]
    lines += (f"{code}\nout.to_csv('out{number}.csv', index=False)" for number, code in enumerate(operations))
    (tmp_path / "job.py").write_text(IMPORTS + planted.code("\n".join(lines)))
    (tmp_path / "node").mkdir()
    node = RunningNode(tmp_path / "node", "", gate=tmp_path).start().wait()
    try:
        zkp("run", "job.py", planted.names[2], ZKP_NB_SERVER=node.url, ZKP_NB_TOKEN=token())
        log = zkp("log", ZKP_NB_SERVER=node.url, ZKP_NB_TOKEN=token()).stdout
    finally:
        node.stop()

    assert "hidden 1" in log
    stored = [
        path.read_bytes().decode("latin-1") for path in (tmp_path / "node").rglob("*") if path.is_file()
    ]
    assert any('"rows-of"' in text for text in stored)
    assert not MARKS.findall("\n".join([log, *stored]))


KEEPING = """kept = src[src['{number}'] != int(sys.argv[1])]
out = kept.groupby('{team}', as_index=False)['{month}'].sum()"""


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("options", [["--outputs-only"], ["--publish", "out.csv"]], ids=["safe", "published"])
def test_a_whole_output_does_not_publish_a_key_from_the_command_line(tmp_path, monkeypatch, options):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "project"))
    planted = Planted(2)
    code = f"src = pd.read_csv('src.csv')\n{KEEPING}\nout.to_csv('out.csv', index=False)"
    (tmp_path / "job.py").write_text(IMPORTS + planted.code(code))
    done = zkp("run", *options, "job.py", str(planted.numbers[4]))
    assert done.returncode == 1
    assert "somebody's key" in " ".join(done.stderr.split())
    with closing(Project.open()) as project:
        assert not MARKS.findall(public_text(project))


@pytest.mark.slow("workflows")
def test_thresholds_dates_seeds_and_categories_from_the_command_line_are_public(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "project"))
    days = pd.date_range("2027-01-01", periods=60)
    pd.DataFrame({"team": ["north", "south"] * 30, "age": range(20, 80), "day": days}).to_parquet(
        "src.parquet"
    )
    (tmp_path / "job.py").write_text("""import sys
import pandas as pd
team, age, day, seed, batch = sys.argv[1:]
src = pd.read_parquet("src.parquet")
some = src[(src.team == team) & (src.age >= int(age)) & (src.day != pd.Timestamp(day))]
out = some.sample(12, random_state=int(seed)).assign(batch=batch)
out.to_parquet("out.parquet")
""")
    done = zkp("run", "job.py", "north", "31", "2027-01-21", "4711", "winter")
    assert done.returncode == 0, done.stderr
    with closing(Project.open()) as project:
        text = public_text(project)
    assert all(value in text for value in ('"north"', "2027-01-21", "4711", '"winter"'))
    assert '"rows-of"' not in text
    assert ": constants" not in text
