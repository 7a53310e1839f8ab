"""Following a column lights all that can alter it, and nothing that no formula or condition on its way reads.

The page's own script runs in QuickJS. What alters a column is found by changing the sources and running plain pandas.
"""

from __future__ import annotations

import json
import random
import re
from importlib.resources import files

import numpy as np
import pandas as pd
import pytest
import quickjs

from zkp_nb.notebook import session

ROWS = 60


def sources(seed):
    draw = np.random.default_rng(seed)
    t0 = pd.DataFrame({name: draw.integers(0, 50, ROWS) for name in "abcde"}).assign(
        k=draw.integers(0, 12, ROWS)
    )
    return {
        "t0": t0,
        "other": pd.DataFrame({"key": range(12), "u": draw.permutation(12), "v": range(20, 32)}),
    }


class Pipeline:
    """Random steps. For each column it notes the source columns in its formulas, and in the conditions on its way."""

    def __init__(self, seed):
        self.draw = random.Random(seed)
        self.cells = []
        self.formulas = {name: {("t0", name)} for name in "abcdek"}
        self.conditions = set()
        self.frames = {}
        steps = [
            self.compute,
            self.compute,
            self.filter,
            self.sort,
            self.window,
            self.rename,
            self.drop,
            self.dedupe,
        ]
        for step in [
            *self.draw.sample([*steps, self.join], 5),
            *self.draw.sample([self.group, self.compute], 1),
        ]:
            self.number = len(self.cells) + 1
            self.cells.append(f"t{self.number} = {step(f't{self.number - 1}')}")
            self.frames[f"t{self.number}"] = dict(self.formulas), set(self.conditions)

    def pick(self, count):
        return self.draw.sample(sorted(self.formulas.keys() - {"k"}), count)

    def compute(self, frame):
        x, y = self.pick(2)
        target = self.draw.choice([x, f"n{self.number}"])
        self.formulas[target] = self.formulas[x] | self.formulas[y]
        return f"{frame}.assign({target}={frame}.{x} * 2 + {frame}.{y})"

    def filter(self, frame):
        (x,) = self.pick(1)
        self.conditions |= self.formulas[x]
        return f"{frame}[{frame}.{x} % 5 != 1]"

    def sort(self, frame):
        (x,) = self.pick(1)
        self.conditions |= self.formulas[x]
        return f"{frame}.sort_values('{x}', kind='stable').head(30)"

    def window(self, frame):
        (x,) = self.pick(1)
        self.conditions |= self.formulas["k"]
        self.formulas[f"n{self.number}"] = self.formulas[x]
        return f"{frame}.assign(n{self.number}={frame}.groupby('k').{x}.transform('sum'))"

    def rename(self, frame):
        (x,) = self.pick(1)
        self.formulas[f"n{self.number}"] = self.formulas.pop(x)
        return f"{frame}.rename(columns={{'{x}': 'n{self.number}'}})"

    def drop(self, frame):
        (x,) = self.pick(1)
        del self.formulas[x]
        return f"{frame}.drop(columns='{x}')"

    def dedupe(self, frame):
        (x,) = self.pick(1)
        self.conditions |= self.formulas[x]
        return f"{frame}.drop_duplicates('{x}')"

    def join(self, frame):
        self.conditions |= self.formulas["k"] | {("other", "key")}
        self.formulas |= {name: {("other", name)} for name in ("key", "u", "v")}
        return f"{frame}.merge(other, how='left', left_on='k', right_on='key')"

    def group(self, frame):
        (x,) = self.pick(1)
        self.conditions |= self.formulas["k"]
        self.formulas = {name: self.formulas[name] for name in ("k", x)}
        return f"{frame}.groupby('k', as_index=False).{x}.sum()"

    def run(self, tables):
        variables = dict(tables)
        exec("\n".join(self.cells), variables)  # noqa: S102
        return variables


def follower(nodes):
    """A function from a frame's name and a column to the ways of `followColumn`, as sets of such pairs."""
    script = (files("zkp_nb.views") / "static" / "graph.js").read_text("utf-8")
    context = quickjs.Context()
    context.eval(re.sub(r"^export (default .*)?", "", script, flags=re.MULTILINE))
    context.eval(f"const nodes = indexed({json.dumps(nodes)});")
    named = "[...way].flatMap(([id, at]) => [...at].map((it) => [nodes.get(id).name, nodes.get(id).columns[it][0]]))"

    def follow(frame, column):
        node = next(node for node in nodes if node["name"] == frame)
        ways = f"followColumn(nodes, '{node['id']}', {[name for name, _ in node['columns']].index(column)})"
        found = context.eval(f"JSON.stringify(Object.entries({ways}).map(([name, way]) => [name, {named}]))")
        return {name: {*map(tuple, columns)} for name, columns in json.loads(found)}

    return follow


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("seed", range(24))
def test_the_lit_columns_are_those_that_matter(notebook, seed):
    pipeline, tables = Pipeline(seed), sources(seed)
    notebook.set(**tables)
    notebook.run(f"%zkp_commit {' '.join(tables)}")
    for cell in ("%zkp_track on --log-all", *pipeline.cells, "%zkp_track wait"):
        notebook.run(cell)
    nodes = session.graph().to_json()["nodes"]
    assert not any(node["flow"]["has_open_rows"] for node in nodes)
    follow = follower(nodes)
    plain = pipeline.run(tables)
    changed = {
        (name, column): pipeline.run(tables | {name: table.assign(**{column: np.roll(table[column], 1) + 1})})
        for name, table in tables.items()
        for column in table
    }
    # A step that changed nothing has no node.
    for frame in pipeline.frames.keys() & {node["name"] for node in nodes}:
        formulas, conditions = pipeline.frames[frame]
        for column in plain[frame]:
            ways = follow(frame, column)
            lit = (ways["back"] | ways["deciding"]) & changed.keys()
            values = plain[frame][column].tolist()
            altering = {source for source, run in changed.items() if run[frame][column].tolist() != values}
            assert altering
            assert altering <= lit <= formulas[column] | conditions, (pipeline.cells, frame, column)
            assert ways["back"] & changed.keys() <= formulas[column] | {("t0", "k"), ("other", "key")}
            for source in changed:
                onward = follow(*source)
                assert ((frame, column) in onward["forward"]) == (source in ways["back"])
                assert ((frame, column) in onward["forward"] | onward["decided"]) == (source in lit)
