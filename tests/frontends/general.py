"""Translates code for any data from dummy frames, and compares the plan with pandas on other frames."""

from __future__ import annotations

import ast
import copy
import warnings
from dataclasses import replace

from tests.frontends.following import IMPORTS
from zkp_nb.frontends.categories import Spreads
from zkp_nb.frontends.python.slicing import Moment
from zkp_nb.frontends.python.translation import Anchor, Code, translate
from zkp_nb.notebook.derivations import Layout, source_of
from zkp_nb.proving.evaluation.plans import bind_frames
from zkp_nb.proving.planner.templates import canonical_plan, listing_template, whole_plan
from zkp_nb.proving.statements.plans.distinct import distinct_values
from zkp_nb.stories.methods.evaluation.comparison import compare


class General:
    """The last expression of some code, or else its variable `t`."""

    def __init__(self, code, dummies, *, may_guess=False):
        *first, last = ast.parse(code).body
        is_value = isinstance(last, ast.Expr) and "inplace" not in ast.unparse(last)
        ending = f"out = {ast.unparse(last)}" if is_value else f"{ast.unparse(last)}\nout = t"
        self.code = "\n".join([*map(ast.unparse, first), ending])
        tables = bind_frames(dummies)
        schemas = {name: table.table.names for name, table in tables.items()}

        def anchor(name):
            source = source_of(name, tables[name].table, Layout.of(dummies[name]))
            source = replace(source, rows=None, nullable=frozenset(source.names), distinct=lambda _: None)
            return Anchor(name, Moment(2, 0), source)

        def spreads():
            return Spreads(lambda _, plan: distinct_values(canonical_plan(plan, schemas), tables), None)

        anchors = [*map(anchor, dummies)]
        session = Code([IMPORTS, self.code], Moment(3, 0), {}, anchors, spreads=spreads, may_guess=may_guess)
        translation, *others = translate(session, "out", (), None)
        assert may_guess or not others, "it guessed"
        self.template = listing_template(
            whole_plan(translation.result, schemas), translation.spreads, schemas
        )

    def run(self, frames):
        variables = copy.deepcopy(frames)
        with warnings.catch_warnings(action="ignore"):
            exec(f"{IMPORTS}\n{self.code}", variables)  # noqa: S102
        return variables["out"]

    def mismatch(self, frames):
        return compare(self.template, frames, self.run(frames))
