"""In the code that auditors read, a variable's name says what it holds. Ruff has no rule that bans names."""

import ast
from pathlib import Path

import pytest

SOURCE = Path(__file__).parent.parent / "zkp_nb"
PACKAGES = ("verification", "circuits", "formats", "proving/project")
VAGUE = {"each", "it", "found"}
COMPREHENSIONS = (ast.ListComp, ast.SetComp, ast.DictComp, ast.GeneratorExp)


def bound_name(node):
    match node:
        case ast.Name(id=name, ctx=ast.Store()) | ast.arg(arg=name) | ast.ExceptHandler(name=name):
            return name
        case ast.MatchAs(name=name) | ast.MatchStar(name=name) | ast.MatchMapping(rest=name):
            return name
    return None


def vague_names(node, exempt=False):
    """The line and name of every vague variable or parameter outside a one-line comprehension."""
    if not exempt and (name := bound_name(node)) in VAGUE:
        yield node.lineno, name
    exempt = exempt or (isinstance(node, COMPREHENSIONS) and node.lineno == node.end_lineno)
    for child in ast.iter_child_nodes(node):
        if isinstance(node, ast.ClassDef) and isinstance(child, ast.AnnAssign):
            # The name of a field may be stored or public.
            yield from vague_names(child.value or child.annotation)
        elif isinstance(node, ast.NamedExpr) and child is node.target:
            yield from vague_names(child)  # it outlives the comprehension
        else:
            yield from vague_names(child, exempt)


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("package", PACKAGES)
def test_variables_name_what_they_hold(package):
    paths = sorted((SOURCE / package).rglob("*.py"))
    assert paths
    violations = [
        f"{path.relative_to(SOURCE.parent)}:{line}: {name}"
        for path in paths
        for line, name in vague_names(ast.parse(path.read_bytes()))
    ]
    assert not violations, "Name these variables after what they hold:\n" + "\n".join(violations)


@pytest.mark.parametrize(
    "code",
    [
        "found = 1",
        "first, *found = rows",
        "def f():\n found: int = 1",
        "for each in rows: pass",
        "def f(*, it): pass",
        "lambda it: it",
        "with f() as it: pass",
        "try: pass\nexcept OSError as it: pass",
        "match row:\n case int(found): pass",
        "match row:\n case [*found]: pass",
        "match row:\n case {**found}: pass",
        "[each\n for each in rows]",
        "[found for row in rows if (found := row)]",
        "class Row:\n key: Key = lambda it: it",
    ],
)
def test_a_vague_name_is_detected(code):
    assert len(list(vague_names(ast.parse(code)))) == 1


@pytest.mark.parametrize(
    "code",
    [
        "[each for each in rows]",
        "[sum(it for it in row)\n for row in rows]",
        "found_rows = search(each=result.found)",
        "class Result:\n found: int",
    ],
)
def test_other_uses_are_allowed(code):
    assert not list(vague_names(ast.parse(code)))
