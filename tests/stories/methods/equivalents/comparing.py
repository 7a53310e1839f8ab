"""Compares the method of a few lines with the real libraries on generated tables."""

import ast
import re
import warnings
from pathlib import Path

import numpy as np
import pandas as pd
import pytest

from tests.frontends.following import Followed
from zkp_nb.frontends.python.script import Script
from zkp_nb.proving.evaluation.plans import ConditionFailed, evaluate
from zkp_nb.stories.compiler.passes import compile_script
from zkp_nb.stories.methods.evaluation.comparison import compare

IMPORTS = {
    "sk": "from sklearn import metrics as sk",
    "fl": "import fairlearn.metrics as fl",
    "sm": "import statsmodels.api as sm",
    "stats": "from scipy import stats",
    "KaplanMeierFitter": "from lifelines import KaplanMeierFitter",
    "logrank_test": "from lifelines.statistics import logrank_test",
}


def generate(rows, groups="ab"):
    random = np.random.default_rng(rows)

    def shuffled(values):
        return random.permutation(np.resize(values, rows))

    return pd.DataFrame(
        {
            "g": shuffled([*groups]), "h": shuffled([*"uv"]), "y": shuffled([0, 1]), "p": shuffled([1, 0, 1]),
            "a": shuffled([*"klm"]), "b": shuffled([*"kln"]), "t": random.integers(1, 7, rows),
            "w": random.integers(1, 5, rows), "x": random.integers(1, 12, rows) / 4,
            "s": random.integers(1, 10, rows) / 10,
        }
    )  # fmt: skip


DUMMY, TIES = generate(14), generate(23, "cab")
TABLES = {
    "ties": TIES,
    "nulls": TIES.assign(**{name: TIES[name].drop(at) for at, name in enumerate("xtsbp")}),
    "floats": TIES.assign(x=np.sqrt(TIES.x), s=np.sqrt(TIES.s)),
    # Group c has one class and no `v`, nobody in b is selected, and numbers reach their bounds.
    "edges": TIES.assign(
        y=TIES.y.mask(TIES.g == "c", 1), p=TIES.p.mask(TIES.g == "b", 0), h=TIES.h.mask(TIES.g == "c", "u"),
        w=TIES.w - 1, t=TIES.t - 1, s=TIES.s.replace({0.1: 0, 0.9: 1}), x=TIES.x.mask(TIES.g == "c", 2),
    ),
}  # fmt: skip


def read_cases(name):
    """The paragraphs of a file, by their first line."""
    blocks = Path(__file__).with_name(name).read_text().strip().split("\n\n")
    return [pytest.param(block, id=re.match(r"# ([\w -]+)", block)[1].replace(" ", "_")) for block in blocks]


def script_of(case):
    """It makes the frame `out` from the last expression. A tuple becomes one row."""
    *first, last = ast.parse(case).body
    value = ast.unparse(last)
    value = f"[[*{value}]]" if isinstance(last.value, ast.Tuple) else value
    imports = [line for name, line in IMPORTS.items() if re.search(rf"\b{name}\b", case)]
    ending = f"out = pd.DataFrame({value})"
    return "\n".join(["import numpy as np, pandas as pd", *imports, *map(ast.unparse, first), ending])


def compile_case(case, folder):
    DUMMY.to_csv(folder / "d.csv", index=False)
    code = f"import pandas as pd\nd = pd.read_csv('d.csv')\n{script_of(case)}\nout.to_csv('out.csv')"
    (folder / "job.py").write_text(code)
    compilation = compile_script(Script("job.py", folder))
    assert not compilation.problems
    return compilation.outputs[0]


def run_case(case, table):
    variables = {"d": table.copy()}
    with warnings.catch_warnings(action="ignore"), np.errstate():
        exec(script_of(case), variables)  # noqa: S102
    return variables["out"]


def assert_method_agrees(case, folder):
    """It has no result where the library raises, and on the tables that the case lists after `no result:`."""
    output = compile_case(case, folder)
    assert not output.problems
    excluded = case.splitlines()[0].partition("no result:")[2]
    for name, table in TABLES.items():
        if name == "floats" and not re.search(r"\b[xs]\b", case):
            continue
        try:
            expected = None if name in excluded else run_case(case, table)
        except ValueError, TypeError, ZeroDivisionError:
            assert name != "ties"
            expected = None
        if expected is None:
            with pytest.raises(ConditionFailed):
                evaluate(output.template, {"d": table})
        else:
            assert not compare(output.template, {"d": table}, expected), name


def assert_tracked(case):
    assert not Followed(f"{script_of(case)}\nout", {"d": TIES}).fit().unproven


def assert_refused(call, cause, folder):
    output = compile_case(f"{call},", folder)
    assert output.template is None
    assert cause in str(output.problems)
