"""Says what a statement reads and writes, and picks the statements of a notebook that one variable depends on.

Lineage, literals, notes and the interpreter all take these facts from here, so that they agree.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import lru_cache
from typing import Final, NamedTuple

from zkp_nb.frontends.python.files import called_name, statements_of
from zkp_nb.util.graphs import reachable

_CHANGES_OWNER: Final = re.compile(
    "add|add_argument|append|clear|discard|drop_in_place|extend|fill|fit|insert.*|partial_fit|set_params|partition|pop.*|put|remove|replace_column"
    "|resize|reverse|scatter|setdefault|sort|subtract|.*update"
)
_ALWAYS_CHANGES_OWNER: Final = re.compile(
    "append|drop_in_place|extend|fit|fit_transform|insert|insert_column|pop|replace_column|update"
)
"""These methods count as edits even where their result is used."""
_CHANGES_ARGUMENT: Final = re.compile("copyto|fill_diagonal|heap.*|insort.*|place|put.*|shuffle")
_DRAWS_ROWS: Final = re.compile("sample|shuffle|permutation|train_test_split")

# Among the reads of a statement, these mark its use of random generators. No variable can have such a name.
_DRAWS: Final = "draws rows"
_SEEDS: Final = "seeds a generator"


class Moment(NamedTuple):
    """A line of a cell. Cells are numbered from 1."""

    cell: int
    line: int


@dataclass(frozen=True, eq=False)
class Statement:
    """A statement of a cell.

    Attributes:
        writes: names that it binds, or whose object it assigns into.
        may_change: names whose object it passes to a call that is not assigned, or calls a method of.
        defines: it only binds its names, whatever they held before.
        aliased: names whose object it may edit through a loop variable; see aliases.py.
    """

    node: ast.stmt
    reads: frozenset[str]
    writes: frozenset[str]
    may_change: frozenset[str]
    defines: bool
    aliased: frozenset[str] = frozenset()


@lru_cache(maxsize=4096)
def analyzed_statements(cell: str) -> tuple[Statement, ...]:
    """The statements of a cell; none if it cannot be parsed."""
    return tuple(map(analyze, statements_of(cell)))


def analyze(node: ast.stmt) -> Statement:
    """Finds the names that a statement reads and changes."""
    may_change = edited_by(node).union(_changed(node))
    return Statement(
        node, frozenset(_inputs(node)), frozenset(_writes(node)), frozenset(may_change), _defines(node)
    )


def written_by(node: ast.AST) -> set[str]:
    """The variables that some code assigns, deletes or edits. Definitions and imports are left out."""
    parts = [*outside_functions(node)]
    names = {part.id for part in parts if isinstance(part, ast.Name) and not isinstance(part.ctx, ast.Load)}
    captured = {part.name for part in parts if isinstance(part, ast.MatchAs | ast.MatchStar) and part.name}
    return names | captured | edited_by(node)


def edited_by(node: ast.AST) -> set[str]:
    """The variables whose object some code edits in place, as far as its spelling tells."""
    edited: list[ast.expr] = []
    for part in outside_functions(node):
        match part:
            case ast.Subscript(ctx=ast.Store() | ast.Del()) | ast.Attribute(ctx=ast.Store() | ast.Del()):
                edited.append(part)
            case ast.AugAssign(target=target):
                edited.append(target)
            # A cell that ends in polars' `df.sort(...)` only displays a copy, and sorting a list adds nothing to it.
            case ast.Expr(value=value) if called_name(value) != "sort":
                edited += changed_by(value)
            case ast.Call(func=ast.Attribute(value=owner, attr=method), keywords=keywords):
                is_in_place = any(
                    ast.unparse(word.value) == "True" for word in keywords if word.arg == "inplace"
                )
                if is_in_place or _ALWAYS_CHANGES_OWNER.fullmatch(method):
                    edited.append(owner)
    return {name for part in edited for name in _base(part)}


def loaded_by(node: ast.AST) -> set[str]:
    """The global variables that some code names, also in the bodies of the functions that it defines."""
    match node:
        case ast.Name(id=name, ctx=context):
            return {name} if isinstance(context, ast.Load) else set()
        case ast.AugAssign(target=ast.Name(id=name), value=value):
            return {name} | loaded_by(value)
        case ast.ListComp() | ast.SetComp() | ast.DictComp() | ast.GeneratorExp():
            targets = set[str]().union(*(written_by(clause.target) for clause in node.generators))
            # The first iterable is evaluated outside (Python reference, 6.2.4).
            return (_loaded_by_all(ast.iter_child_nodes(node)) - targets) | loaded_by(node.generators[0].iter)
        case ast.Lambda() | ast.FunctionDef() | ast.AsyncFunctionDef():
            body: Sequence[ast.AST] = node.body if isinstance(node.body, list) else [node.body]
            outside = (child for child in ast.iter_child_nodes(node) if child not in body)
            return (_loaded_by_all(body) - _local_names(node.args, body)) | _loaded_by_all(outside)
    return _loaded_by_all(ast.iter_child_nodes(node))


def _loaded_by_all(nodes: Iterable[ast.AST]) -> set[str]:
    return set[str]().union(*map(loaded_by, nodes))


def _local_names(parameters: ast.arguments, body: Sequence[ast.AST]) -> set[str]:
    parts = [part for statement in body for part in outside_functions(statement)]
    declared = {name for part in parts if isinstance(part, ast.Global) for name in part.names}
    assigned = {part.id for part in parts if isinstance(part, ast.Name) and isinstance(part.ctx, ast.Store)}
    named = {part.arg for part in ast.iter_child_nodes(parameters) if isinstance(part, ast.arg)}
    return (assigned - declared) | named


def needed(
    history: Sequence[Statement], names: Collection[str], known_after: Mapping[int, Collection[str]]
) -> set[int]:
    """The places in the history of the statements that lead to the last values of some variables.

    Args:
        known_after: for a place, the variables whose values after that statement are given.
    """
    bodies: dict[str, set[str]] = {}
    imported = set[str]()
    for each in history:
        if isinstance(each.node, (ast.Import, ast.ImportFrom)):
            imported |= each.writes
        elif _defines_function(each):
            for name in each.writes:
                bodies.setdefault(name, set()).update(each.reads)
    wanted, found = _with_bodies(names, bodies), set[int]()
    first_seed = next((place for place, statement in enumerate(history) if _SEEDS in statement.reads), None)
    for place in reversed(range(len(history))):
        each = history[place]
        wanted.difference_update(known_after.get(place, ()))
        # A draw depends on the state that the seeds and draws before it have left.
        moves_generator = (
            _DRAWS in wanted
            and first_seed is not None
            and place >= first_seed
            and {_DRAWS, _SEEDS} & _with_bodies(each.reads, bodies)
        )
        if moves_generator or wanted & (each.writes | (each.may_change - imported)):
            found.add(place)
            wanted = (wanted - each.writes if each.defines else wanted) | _with_bodies(each.reads, bodies)
    return found


def last_shared_draw(history: Sequence[Statement], places: Collection[int]) -> int:
    """The last of some places that draws rows, if a seed and another draw are among them; otherwise 0."""
    bodies = {
        name: {*it.reads} for it in history if isinstance(it.node, ast.FunctionDef) for name in it.writes
    }
    draws = [place for place in places if _DRAWS in _with_bodies(history[place].reads, bodies)]
    return max(draws) if draws[1:] and any(_SEEDS in history[place].reads for place in places) else 0


def _defines_function(statement: Statement) -> bool:
    if isinstance(statement.node, ast.ClassDef):
        return any(isinstance(node, (ast.FunctionDef, ast.Lambda)) for node in ast.walk(statement.node))
    return isinstance(statement.node, ast.FunctionDef) or _is_lambda(statement)


def _is_lambda(statement: Statement) -> bool:
    return isinstance(statement.node, ast.Assign) and isinstance(statement.node.value, ast.Lambda)


def _with_bodies(names: Collection[str], bodies: Mapping[str, set[str]]) -> set[str]:
    """The names, and the globals of the functions among them, which are read when these are called."""
    return reachable(names, lambda name: bodies.get(name, ()))


def _defines(statement: ast.stmt) -> bool:
    if isinstance(statement, ast.Assign):
        return all(isinstance(each, ast.Name) for each in statement.targets)
    return isinstance(statement, (ast.FunctionDef, ast.ClassDef, ast.Import, ast.ImportFrom))


def _inputs(statement: ast.stmt) -> set[str]:
    """What it reads from earlier statements. Loops that reuse a variable do not depend on each other."""
    if not isinstance(statement, ast.For) or statement.orelse:
        return {*_reads(statement)}
    names = set[str]()
    for inner in reversed(statement.body):
        names = names.difference(_writes(inner) if _defines(inner) else ()) | _inputs(inner)
    targets = (node.id for node in ast.walk(statement.target) if isinstance(node, ast.Name))
    return names.difference(targets).union(_reads(statement.target), _reads(statement.iter))


def _reads(statement: ast.AST) -> Iterator[str]:
    """Its names, and the words of strings that may be queries, which name variables and tables."""
    yield from loaded_by(statement)
    for node in ast.walk(statement):
        match node:
            case ast.Constant(value=str(text)) if re.search(r"@|\bfrom\b", text, re.IGNORECASE):
                yield from re.findall(r"\w+", text)
            case ast.Call(func=ast.Name(id=name) | ast.Attribute(attr=name)):
                if name in ("seed", "default_rng", "RandomState"):
                    yield _SEEDS
                elif _may_share_generator(name, node):
                    yield _DRAWS


def draws_rows(statement: ast.stmt) -> bool:
    """Whether it may draw rows from a generator that another statement has seeded."""
    return _DRAWS in _reads(statement)


def _may_share_generator(name: str, call: ast.Call) -> bool:
    """Whether a call looks like a draw of rows without a literal seed of its own."""
    options = {word.arg: word.value for word in call.keywords}
    seed = options.get("random_state", options.get("seed"))
    if isinstance(seed, ast.Constant) and seed.value is not None:
        return False
    if name == "choice":
        return "replace" in options or len(call.args) > 2
    if name == "split":  # A splitter takes a table, and a string takes a separator.
        return bool(call.args) and not isinstance(call.args[0], ast.Constant)
    return bool(_DRAWS_ROWS.fullmatch(name))


def outside_functions(node: ast.AST) -> Iterator[ast.AST]:
    """A node and those of its descendants that are in the same scope."""
    yield node
    if not isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef, ast.Lambda)):
        for child in ast.iter_child_nodes(node):
            yield from outside_functions(child.iter if isinstance(child, ast.comprehension) else child)


def _writes(statement: ast.stmt) -> Iterator[str]:
    for node in outside_functions(statement):
        match node:
            case ast.FunctionDef(name=name) | ast.ClassDef(name=name):
                yield name
            case ast.MatchAs(name=str(name)) | ast.MatchStar(name=str(name)):
                yield name
            case ast.alias(name=name, asname=alias):
                yield alias or name.partition(".")[0]
            case ast.Name() | ast.Subscript() | ast.Attribute() if not isinstance(node.ctx, ast.Load):
                yield from _base(node)
            case ast.keyword(arg="inplace"):
                yield from _changed(statement)


def changed_by(statement: ast.expr) -> list[ast.expr]:
    """What a call whose result is not used changes in place, as far as its spelling tells."""
    if not isinstance(statement, ast.Call):
        return []
    name = called_name(statement)
    changed = [word.value for word in statement.keywords if word.arg == "out"]
    if isinstance(statement.func, ast.Attribute) and _CHANGES_OWNER.fullmatch(name):
        changed.append(statement.func)
    return changed + (statement.args[:1] if _CHANGES_ARGUMENT.fullmatch(name) else [])


def _changed(statement: ast.stmt) -> Iterator[str]:
    for node in outside_functions(statement):
        match node:
            case ast.Call(func=ast.Attribute(value=subject, attr=method)) if method.startswith(
                ("fit", "pop")
            ):
                yield from _base(subject)
            case ast.Expr(value=ast.Call(func=ast.Attribute(value=subject))):
                yield from _base(subject)
            case ast.Expr(value=ast.Call(func=ast.Name(id=name), args=args)) if name not in (
                "print",
                "display",
            ):
                yield from (each.id for each in args if isinstance(each, ast.Name))


def _base(node: ast.expr) -> list[str]:
    match node:
        case ast.Subscript(value=inner) | ast.Attribute(value=inner) | ast.Starred(value=inner):
            return _base(inner)
        case ast.Call(func=ast.Attribute(value=inner, attr="set_output" | "set_params")):
            return _base(inner)
    return [node.id] if isinstance(node, ast.Name) else []
