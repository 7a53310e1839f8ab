"""Commits the arguments of a call, and proves where they came from as far as the session's code shows it."""

from __future__ import annotations

import ast
import builtins
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

import numpy as np
import pandas as pd

from zkp_nb.errors import StatementError
from zkp_nb.frontends.python.files import called_name, statements_of
from zkp_nb.frontends.python.slicing import analyzed_statements
from zkp_nb.notebook import frame_proofs, session, state
from zkp_nb.notebook.derivations import FromCode, remember_layout
from zkp_nb.notebook.shell import cells, current_shell, variables
from zkp_nb.notebook.tracking.versions import is_followed
from zkp_nb.progress import Progress
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.project.committed_tables import VariableAt
from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.table.exports import is_of

if TYPE_CHECKING:
    from zkp_nb.proving.project.derivations import Inputs, Reading


@dataclass(frozen=True)
class _Alternatives:
    """Several codes that may give the same frame."""

    codes: Sequence[FromCode]

    def readings(self, inputs: Inputs) -> list[Reading]:
        """See `Derivation`."""
        found: list[Reading] = []
        for code in self.codes:
            with suppress(StatementError):
                found += code.readings(inputs)
        return found or self.codes[0].readings(inputs)


class Arguments:
    """The arguments of a running call. Expressions over them may use `_pd` and `_np`.

    Args:
        function, positional: the name of the function, and those of its positional parameters.
        values: the arguments, by parameter.
    """

    def __init__(
        self, function: str, positional: Sequence[str], values: Mapping[str, Any], progress: Progress | None
    ) -> None:
        self._project, self._progress, self._values = session.project(), progress, values
        self._moment = state.at_this_moment("")
        self._typed = _typed_arguments(function, positional, self._moment.line)
        self._bound: dict[str, Dataset] = {}

    def code_of(self, parameter: str) -> str | None:
        """An expression that gives an argument: its variable, or what was typed in the call."""
        if current_shell() is None:
            return None
        return state.variable_of(self._values[parameter]) or self._typed.get(parameter)

    def untransformed(self, parameter: str) -> str | None:
        """The variable of the table from which `transform` calls made an argument.

        Returns "" if no variable holds that table any more, and None if the code shows no such call.
        """
        code = self.code_of(parameter)
        if code is None:
            return None
        *earlier, running = map(analyzed_statements, ["", *cells()])
        history = [statement for cell in earlier for statement in cell]
        history += (statement for statement in running if statement.node.lineno <= self._moment.line)
        expression, overwritten = ast.parse(code, mode="eval").body, set[str]()
        source = _transformed_variable(expression)
        for statement in reversed(history):
            overwritten |= statement.writes
            if (name := source or code) in statement.writes:
                previous = _transformed_variable(_assigned_value(statement.node, name))
                if previous is None:
                    break
                if previous in overwritten:
                    return ""
                source = previous
        return source

    def table(self, parameter: str, frame: Any, code: str | None, name: str) -> Dataset:
        """The dataset of a frame, with a proof that it is what the code gives. Expressions call it `_parameter`."""
        has_parents = code is not None and bool(self.parents(code))
        dataset = self._project.dataset(frame)
        if dataset is None and code is not None and has_parents:
            self.prove(frame, [code], name)
        dataset = self._project.dataset(frame) or self._project.commit(
            frame, name, written=self._written(code), progress=self._progress
        )
        self._bound[f"_{parameter}"] = dataset
        remember_layout(self._moment._replace(name=f"_{parameter}"), frame)
        return dataset

    def prove(self, frame: Any, codes: Sequence[str], name: str, public: Sequence[object] = ()) -> Receipt:
        """Commits a frame, and proves that it is what one of the codes gives. Plans may name the `public` values."""
        parents = [self.parents(code) for code in codes]
        known = {**variables(), "_pd": pd, "_np": np, "_model": self._values.get("model")}
        until = self._moment.cell, self._moment.line
        readings = [
            FromCode(code, until, cells(), known, [*frame.columns], ids)
            for code, ids in zip(codes, parents, strict=True)
        ]
        workspace = self._project.workspace
        records = (workspace.tables[table].record for table in dict.fromkeys(parents[0].values()))
        return self._project.prove(
            frame,
            name=name,
            parents=[*map(workspace.recorder.dataset, records)],
            written=self._written(codes[0]).with_values(public),
            derivation=_Alternatives(readings),
            progress=self._progress,
        )

    def parents(self, code: str) -> dict[VariableAt, str]:
        """The nearest committed tables that an expression reads. Its sources are committed if they are new."""
        found: dict[VariableAt, str] = {}
        for name in _names(ast.parse(code)):
            at, value = self._moment._replace(name=name), variables().get(name)
            dataset = self._bound.get(name) or (self._project.dataset(value) if is_followed(value) else None)
            if dataset is None and name in variables():
                frame_proofs.commit_beginnings(at, value, self._progress, _is_table)
                found |= (nearest := self._project.parentage.parents_by_variable(at))
                if not nearest and _is_table(value):
                    dataset = self._project.commit(value, progress=self._progress)
            if dataset is not None:
                found[at] = dataset.id
                if name not in self._bound:
                    remember_layout(at, value)
        return found

    def _written(self, code: str | None) -> Written:
        """The literals of the running cell and of the code that leads to it, and the names in an expression."""
        written = state.written_for(None, [*self.parents(code)] if code else ())
        if written.known:
            return written
        nodes = ast.walk(ast.parse(code or ""))
        return Written.of(node.value for node in nodes if isinstance(node, ast.Constant))


def _is_table(value: object) -> bool:
    return is_followed(value) or is_of(value, "pandas", "Series")


def _is_matrix(value: object) -> bool:
    if isinstance(value, np.ndarray):
        return value.ndim == 2
    return isinstance(value, pd.DataFrame) or is_of(value, "polars", "DataFrame")


def _names(code: ast.AST) -> list[str]:
    return [*dict.fromkeys(node.id for node in ast.walk(code) if isinstance(node, ast.Name))]


def _assigned_value(statement: ast.AST, name: str) -> ast.AST:
    """The variable's own part of an assignment such as `a, b = f(), g()`; otherwise the whole statement."""
    match statement:
        case ast.Assign(targets=[ast.Tuple(elts=targets)], value=ast.Tuple(elts=values)):
            return dict(zip(map(ast.unparse, targets), values, strict=False)).get(name, statement)
    return statement


def _transformed_variable(code: ast.AST) -> str | None:
    """The variable that the code passes to scikit-learn's transformers, if there is exactly one."""
    names = set[str]()
    for node in ast.walk(code):
        match node:
            case ast.Call(func=ast.Attribute(attr="transform" | "fit_transform"), args=[table, *_]):
                names.update(name for name in _names(table) if _is_matrix(variables().get(name)))
    return names.pop() if len(names) == 1 else None


def _typed_arguments(function: str, positional: Sequence[str], line: int) -> dict[str, str]:
    """The arguments that read only global variables, if the running line has one call of the function."""
    calls = [
        node
        for statement in statements_of(next(reversed(cells()), ""))
        for node in ast.walk(statement)
        if isinstance(node, ast.Call)
        and called_name(node) == function
        and node.lineno <= line <= (node.end_lineno or 0)
    ]
    if len(calls) != 1 or any(isinstance(arg, ast.Starred) for arg in calls[0].args):
        return {}
    given = [*zip(positional, calls[0].args, strict=False), *((it.arg, it.value) for it in calls[0].keywords)]
    return {
        parameter: f"({ast.unparse(node)})"
        for parameter, node in given
        if parameter and all(name in variables() or hasattr(builtins, name) for name in _names(node))
    }
