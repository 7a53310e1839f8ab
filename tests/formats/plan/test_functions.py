"""The declarations of scalar functions agree with their circuits, their callers, DuckDB and numpy."""

import ast
from pathlib import Path

import duckdb
import numpy as np
import pytest

import zkp_nb
from zkp_nb.circuits.plans import calls, functions, quantizing
from zkp_nb.circuits.plans.strings import functions as strings
from zkp_nb.circuits.plans.strings import mixed
from zkp_nb.formats.plan.expression_text import to_sql
from zkp_nb.formats.plan.expressions import Call, Column, Unsupported, call
from zkp_nb.formats.plan.functions import FUNCTIONS
from zkp_nb.formats.plan.time_windows import QUALIFIERS


def test_the_declared_functions_are_those_with_a_circuit():
    assert FUNCTIONS.keys() == {
        *calls.FUNCTIONS,
        *functions.FUNCTIONS,
        *quantizing.FUNCTIONS,
        *strings.FUNCTIONS,
        *mixed.FUNCTIONS,
        "pair",
        *QUALIFIERS,
    }


BUILDERS = {"expressions": "call", "building": "of", "cols": "computed"}


def names_in(tree):
    """The names of the functions whose calls a module builds or matches."""
    imports = (node for node in tree.body if isinstance(node, ast.ImportFrom))
    builders = {BUILDERS.get(node.module.rpartition(".")[2]) for node in imports if node.module}
    for node in ast.walk(tree):
        match node:
            case ast.Call(
                ast.Name(builder) | ast.Attribute(ast.Name("c"), builder), [ast.Constant(name), *_]
            ) if builder in builders:
                yield name
            case ast.MatchClass(ast.Name("Call"), kwd_attrs=["function", *_], kwd_patterns=[pattern, *_]):
                yield from (part.value for part in ast.walk(pattern) if isinstance(part, ast.Constant))


@pytest.mark.slow("circuits")
def test_the_source_names_only_declared_functions():
    sources = (path.read_text() for path in Path(zkp_nb.__file__).parent.rglob("*.py"))
    trees = (ast.parse(text) for text in sources if "formats.plan" in text or "computed(" in text)
    named = {name for tree in trees for name in names_in(tree)}
    assert {"coalesce", "add_months", "neg"} <= named
    in_templates = {"category", "for_each"}
    in_terms = {"tables", "union", "window"}  # The terms of questions are compared, and never proven.
    assert named - FUNCTIONS.keys() == in_templates | in_terms


def test_duckdb_and_numpy_have_the_declared_names():
    with duckdb.connect() as connection:
        known = {
            name for (name,) in connection.sql("SELECT function_name FROM duckdb_functions()").fetchall()
        }
    assert {f.sql for f in FUNCTIONS.values() if f.sql} - known == {
        "coalesce",
        "shuffled",
        "read_time",
        *("normal_sf", "t_sf", "chi2_sf", "t_isf"),
    }  # syntax, and ours
    for function in FUNCTIONS.values():
        assert not function.numpy or getattr(np, function.numpy).nin == function.arity


def test_a_template_has_a_field_for_each_argument():
    for function in FUNCTIONS.values():
        assert not function.template or function.arity in (None, function.template.count("{"))


def test_an_unknown_function_parses_is_quoted_and_is_refused():
    unknown = Call.model_validate_json(call("no such", Column(name="x")).model_dump_json())
    assert to_sql(unknown, {}).text == '"no such"(x)'
    with pytest.raises(Unsupported, match="The function 'no such' is not supported"):
        functions.apply(None, unknown.function, [])
