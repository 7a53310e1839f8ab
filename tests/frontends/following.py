"""Runs code on real frames and on stand-ins, and fits the plan to the real result without making proofs."""

from __future__ import annotations

import ast
import copy
import warnings
from dataclasses import replace

from tests.circuits.statements.frames import committed
from zkp_nb.errors import StatementError
from zkp_nb.frontends.python.slicing import Moment
from zkp_nb.frontends.python.translation import Anchor, Code, translate
from zkp_nb.proving.planner.search import Search
from zkp_nb.proving.planner.sources import ClassSizes, Layout, source_of
from zkp_nb.table import from_frame
from zkp_nb.table.frames import as_frame

IMPORTS = "import math, re\nimport numpy as np\nimport pandas as pd"


class Followed:
    """The last expression of some code, or else its variable `t`."""

    def __init__(self, code: str, frames: dict) -> None:
        *first, last = ast.parse(code).body
        is_value = isinstance(last, ast.Expr) and "inplace" not in ast.unparse(last)
        ending = [*first, ast.parse(f"out = {ast.unparse(last)}")] if is_value else [*first, last]
        code = "\n".join(map(ast.unparse, ending))
        name = "out" if is_value else "t"
        variables = {key: copy.deepcopy(each) for key, each in frames.items()}
        with warnings.catch_warnings(action="ignore"):
            exec(f"{IMPORTS}\n{code}", variables)  # noqa: S102
        self.real = variables[name]
        self.tables = {key: committed(each, key) for key, each in frames.items()}
        sources = {
            key: source_of(key, self.tables[key].table, Layout.of(each)) for key, each in frames.items()
        }
        anchors = [Anchor(key, Moment(2, 0), each) for key, each in sources.items()]
        session = Code(
            [IMPORTS, code], Moment(3, 0), variables, anchors, result_rows=len(as_frame(self.real))
        )
        session = replace(session, class_sizes=ClassSizes(self.tables))
        self.readings = translate(session, name, list(as_frame(self.real).columns), self._added)

    def _added(self, frame, name):
        name = f"{len(self.tables)} {name}"
        self.tables[name] = committed(frame, name)
        return source_of(name, self.tables[name].table, Layout.of(frame))

    def fit(self, real=None, *, partial=False):
        """Raises a `StatementError` unless the plan of some reading gives the table."""
        table, fits, errors = from_frame(self.real if real is None else real), [], []
        for reading in self.readings:
            try:
                fits.append(Search(reading.result, self.tables, table, partial=partial).run())
            except StatementError as error:
                errors.append(error)
        if not fits:
            raise errors[0]
        return min(fits, key=lambda each: len(each.unproven))
