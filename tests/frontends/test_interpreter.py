"""The interpreter follows Python's own constructs, and runs none of the user's code."""

from __future__ import annotations

import sys

import pandas as pd
import pytest

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.plan.operators import Project
from zkp_nb.formats.plan.text import describe
from zkp_nb.frontends.python.slicing import Moment
from zkp_nb.frontends.python.translation import Anchor, Code, translate
from zkp_nb.frontends.symbolic import Source

SOURCE = Source("t", ("a", "b"), pd.DataFrame({"a": [1], "b": [1]}).head(0), 9)


def readings(*cells, **variables):
    code = Code(
        ["", *cells], Moment(len(cells) + 1, sys.maxsize), variables, [Anchor("t", Moment(1, 1), SOURCE)]
    )
    return translate(code, "out", (), None)


def text(reading):
    return describe(Project(input=reading.result.plan, columns=reading.result.columns), {"t": "t"})


@pytest.mark.parametrize(
    "cells",
    [
        ["low = 2 * 3", "out = t[t.a > low]", "low = 9"],
        ["def above(d, *, at=6):\n    return d[d.a > at]", "out = above(t)"],
        ["def above(d):\n    return d[d.a > LOW]", "LOW = 6", "out = t.pipe(above)"],
        [
            "class Cut:\n    def __init__(self, at):\n        self.at = at\n"
            "    def run(self, d):\n        return d[d.a > self.at]\nout = Cut(6).run(t)"
        ],
        ["for at in (5, 6, 7):\n    if at == 7:\n        break\n    out = t[t.a > at]"],
        ["first, *rest = [6, 7, 8]\nname = f'{chr(97)}'\nout = t[t[name] > first]"],
        ["parts = {k: t[t.a > k] for k in range(8)}\nout = parts[6]"],
        ["cuts = [*pair for pair in ([4, 5], [6, 7])]\nout = t[t.a > cuts[2]]"],
        ["cuts = {**part for part in ({'a': 5}, {'a': 6})}\nout = t[t.a > cuts['a']]"],
        ["lazy import math\nout = t[t.a > 6]"],
        ["try:\n    out = t[t.a > 6]\nexcept KeyError:\n    out = t"],
        ["import matplotlib.pyplot as plt\nplt.plot(t.a)\nprint(t)\nt.to_csv('x')", "out = t[t.a > 6]"],
    ],
)
def test_code_is_followed(cells):
    (reading,) = readings(*cells)
    assert text(reading) == text(readings("out = t[t.a > 6]")[0])
    assert not reading.computed


def test_a_value_from_the_session_counts_as_computed():
    (reading,) = readings("low = load()", "out = t[t.a > low]", low=6)
    assert "a > 6" in text(reading)
    assert reading.computed


def test_a_condition_on_the_data_gives_both_readings():
    first, second = readings("if unknown():\n    out = t[t.a > 6]\nelse:\n    out = t[t.b > 6]")
    assert ("a > 6" in text(first), "b > 6" in text(second)) == (True, True)


def test_nothing_is_run(tmp_path):
    ran, path = [], str(tmp_path / "file")
    cell = f"import os, numpy as np\nx = [open({path!r}, 'w'), os.mkdir({path!r}), np.array([1]).tofile({path!r})]"
    with pytest.raises(Unsupported, match=r"trap\(t, x, '\.\.\.'\)"):
        readings(cell, "out = trap(t, x, 'secret')", trap=lambda *_: ran.append(1))
    assert (ran, [*tmp_path.iterdir()]) == ([], [])


@pytest.mark.parametrize("cell", ["while True:\n    out = 1", "def f():\n    return f()\nout = f()"])
def test_endless_code_ends(cell):
    with pytest.raises(Unsupported):
        readings(cell)
