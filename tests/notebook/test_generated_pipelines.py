"""Seeded pipelines run three ways: with tracking, without, and with a restart at a random cell.

Tracking never gives a worse verdict than `prove()` alone, and the restart gives the same one. The same code
also has the same steps under `zkp.track()` and `zkp run`. To run further pipelines,
set `ZKP_NB_PIPELINES` to `FIRST_SEED:COUNT`.
"""

from __future__ import annotations

import ast
import inspect
import os
import random
import runpy
import subprocess
import sys
import textwrap
from pathlib import Path
from typing import NamedTuple

import pytest

import zkp_nb as zkp
from tests.notebook.generated_pipelines_helpers import (
    COUNT,
    FILTERS,
    FIRST_SEED,
    IMPORTS,
    kernel,
    staff_table,
    thinned,
)
from zkp_nb.integrations import save_receipts
from zkp_nb.notebook import session

READ_THE_ORDER = (
    "NEW = OLD.iloc[3:]",
    "NEW = OLD.sample(frac=0.9, random_state=3)",
    "NEW, rest = train_test_split(OLD, test_size=0.15, random_state=0)",
)
STEPS = (
    *FILTERS,
    *READ_THE_ORDER,
    "NEW = OLD.drop_duplicates(['team', 'age'])",
    "NEW = OLD.fillna({'pay': 0})",
    "NEW = OLD.assign(pay=OLD.pay.fillna(OLD.pay.median()))",
    "NEW = OLD.assign(senior=OLD.age >= 45, team=OLD.team.str.upper().str.lower())",
    "NEW = OLD.assign(team_pay=OLD.groupby('team').pay.transform('max'))",
    "NEW = OLD.copy()\nNEW[['scaled']] = StandardScaler().fit_transform(OLD[['age']])",
    "NEW = OLD.sort_values('age', kind='stable')",
    "NEW = OLD.sort_values(['team', 'number'], ascending=False)",
    "NEW = OLD.sort_index()",
    "NEW = OLD.reset_index(drop=True)",
    "NEW = OLD.assign(label=OLD.index)",
    "NEW = OLD[OLD.index % 7 > 0]",
    "NEW = OLD.drop(index=[LABEL])",
    "NEW = OLD.copy()\nNEW.loc[LABEL, 'age'] = 33",
    "NEW = OLD.drop(OLD[OLD.age > 57].index)",
    "NEW = OLD\nfor label in OLD.index:\n    if OLD.loc[label, 'age'] % 9 == 0:\n        NEW = NEW.drop(label)",
    "NEW = OLD.assign(trend=OLD.age.ewm(span=5).std())",
    "NEW = thinned(OLD)",
)


class Verdict(NamedTuple):
    is_proven: bool
    is_exact: bool
    exact_columns: frozenset[str]


def pipeline(draw):
    """Some cells, and the variable of their result. The cells run here too, to find labels that exist."""
    variables = {"staff": staff_table(), "thinned": thinned}
    exec(IMPORTS, variables)  # noqa: S102
    cells, old = [], "staff"
    steps = draw.choices(STEPS, k=draw.randint(2, 5))
    if draw.random() < 0.5:
        # A later step reads the row order of a filter.
        steps = [
            *steps[:-2],
            draw.choice(FILTERS),
            *steps[-1:] * draw.randint(0, 1),
            draw.choice(READ_THE_ORDER),
        ]
    for number, step in enumerate(steps):
        reuses_name = old != "staff" and "\n" not in step and draw.random() < 0.3
        new = old if reuses_name else f"frame{number}"
        code = (
            step.replace("NEW", new)
            .replace("OLD", old)
            .replace("LABEL", str(draw.choice(variables[old].index)))
        )
        exec(code, variables)  # noqa: S102
        if cells and draw.random() < 0.2:
            cells[-1] += f"\n{code}"
        else:
            cells.append(code)
        old = new
    return cells, old


def run_tracked(notebook, cells):
    for cell in ("%zkp_track on --log-all", "staff = staff_table()", *cells, "%zkp_track wait"):
        notebook.run(cell)


def verdict_on(notebook, name):
    frame = notebook.run(name)
    trace = zkp.trace(save_receipts(frame, folder="receipts"))
    dataset_id = session.project().dataset(frame).id
    answer = trace.came_from(dataset_id, "staff")
    return Verdict(answer.ok, answer.exact, frozenset(answer.unbroken))


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + COUNT))
def test_tracking_is_never_worse_and_a_restart_changes_nothing(seed, tmp_path, monkeypatch):
    draw = random.Random(seed)
    cells, result = pipeline(draw)
    before_restart = cells[: max(len(cells) - draw.choice([0, 1, 1, 1, 2, 3]), 1)]
    code = "\n\n".join(cells)

    with kernel(tmp_path / "untracked", monkeypatch) as notebook:
        notebook.begin("staff = staff_table()", "staff")
        for cell in (*cells, f"{result}.zkp.prove()"):
            notebook.run(cell)
        untracked = verdict_on(notebook, result)
    with kernel(tmp_path / "tracked", monkeypatch) as notebook:
        run_tracked(notebook, cells)
        tracked = verdict_on(notebook, result)
    with kernel(tmp_path / "restarted", monkeypatch) as notebook:
        run_tracked(notebook, before_restart)
    with kernel(tmp_path / "restarted", monkeypatch) as notebook:
        run_tracked(notebook, cells)
        restarted = verdict_on(notebook, result)

    assert all(with_tracking >= without for with_tracking, without in zip(tracked, untracked, strict=True)), (
        f"{tracked} is worse than {untracked}:\n{code}"
    )
    assert restarted == tracked, f"After a restart at cell {len(before_restart)}:\n{code}"
    if "thinned" not in code and "ewm" not in code and "sample" not in code and "split" not in code:
        assert tracked.is_exact, code


def grades_and_steps():
    """What a reader finds in the delivery of the working directory."""
    trail = zkp.check_result("out").to_json()["trail"]
    files = [file | {"frame": None} for file in trail["files"]]
    return {"files": files} | {
        name: trail[name] for name in ("steps_id", "steps", "exact", "unproven_columns")
    }


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + COUNT))
def test_a_notebook_a_block_and_a_script_have_the_same_steps(seed, tmp_path, monkeypatch):
    cells, result = pipeline(random.Random(seed))
    # A notebook has one step for each cell, and a script one for each statement.
    statements = [ast.unparse(node) for cell in cells for node in ast.parse(cell).body]
    statements = ["staff = pd.read_csv('../staff.csv')", *statements, f"zkp.deliver('out', result={result})"]
    staff_table().to_csv(tmp_path / "staff.csv", index=False)
    (tmp_path / "thinning.py").write_text(inspect.getsource(thinned))
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setenv("PYTHONPATH", str(tmp_path), prepend=os.pathsep)
    start = f"{IMPORTS}import zkp_nb as zkp\nfrom thinning import thinned"
    code = "\n".join(statements)
    trails = {}

    for way in ("notebook", "restarted"):
        with kernel(tmp_path / "notebook", monkeypatch) as notebook:
            for cell in (start, "%zkp_track on", *statements):
                notebook.run(cell)
        trails[way] = grades_and_steps()
    scripts = {"block": f"with zkp.track():\n{textwrap.indent(code, '    ')}", "script": code}
    for way, script in scripts.items():
        (tmp_path / way).mkdir()
        monkeypatch.chdir(tmp_path / way)
        monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / way / "project"))
        Path("job.py").write_text(f"{start}\n{script}\n")
        if way == "block":
            runpy.run_path(os.path.abspath("job.py"), run_name="__main__")
            session.close()
        else:
            subprocess.run([sys.executable, "-m", "zkp_nb.cli", "run", "-q", "job.py"], check=True)
        trails[way] = grades_and_steps()

    for way, trail in trails.items():
        assert trail == trails["notebook"], f"{way}:\n{code}"
    assert trails["notebook"]["steps_id"] or not trails["notebook"]["exact"]
