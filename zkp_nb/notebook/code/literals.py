"""Which values the user wrote in the code that made a frame, and how that code gets values out of the data.

Only the statements that lead to the frame count, back to its parents. Literals that a frame is built from are data,
and so are the values that a followed script had at run time. The code is read and never run.
"""

from __future__ import annotations

import ast
import builtins
import operator
import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import lru_cache
from itertools import islice, product
from types import FrameType, ModuleType
from typing import Any, Final

import numpy as np

from zkp_nb.frontends.python.aliases import history_of
from zkp_nb.frontends.python.files import called_name, statements_of
from zkp_nb.frontends.python.own_modules import OwnFunction, functions_called
from zkp_nb.frontends.python.slicing import Moment, draws_rows, loaded_by, written_by
from zkp_nb.notebook.code.hidden_edits import calls_an_editor
from zkp_nb.notebook.code.module_constants import imported_literals
from zkp_nb.notebook.code.stored_tables import with_stored_tables
from zkp_nb.notebook.code.written_values import date_of, duration_of, plain
from zkp_nb.proving.disclosure.written import Spread, Written
from zkp_nb.proving.project.committed_tables import VariableAt
from zkp_nb.proving.vault.recipes import statement_digest

ARGUMENT: Final = "  # argument"
"""Ends a line with `RUN_TIME` whose code gives the value itself, as the argument of a function does."""

RUN_TIME: Final = "  # from: "
"""Ends a line `name = value` that holds a value from run time. The expression that gave the value follows."""

_MAX_VALUES: Final = 2_000
"""Of one list, or of one expression with loop variables."""


def _words(text: str) -> frozenset[str]:
    return frozenset(text.split())


FRAME_CONSTRUCTORS: Final = _words(
    "DataFrame LazyFrame StringIO from_dict from_dicts from_list from_pydict from_pylist from_records table"
)
_PURE: Final = _words(
    """Decimal Fraction Series Timedelta Timestamp abs append arange array date date_range datetime dict enumerate
    extend float format fromisoformat fromkeys frozenset int items join keys len linspace list lower max min range
    reversed round set sorted split splitlines str strip sum timedelta title to_datetime tolist tuple update upper
    values zip"""
)
"""Functions whose result follows from their arguments alone."""

_QUANTILES: Final = _words(
    "RobustScaler describe median nanmedian nanpercentile nanquantile percentile qcut quantile"
)
_AGGREGATES: Final = _QUANTILES | _words(
    "agg avg count fit fit_transform len mean mode n_unique nanmean nunique shape size std stddev sum var"
)
_EXTREMES: Final = _words("amax amin max min nanmax nanmin ptp")
_SCALED_BY_EXTREMES: Final = _words("MaxAbsScaler MinMaxScaler minmax_scale")
_CELLS: Final = _words(
    "at first iat iloc item last nlargest nsmallest squeeze to_dict to_list to_numpy tolist unique"
)
_INDEXERS: Final = _words("at iat iloc loc")
_FOREIGN: Final = _words("environ getenv input load loads open read read_text readline safe_load")
_FORMATTING: Final = _words("add_prefix add_suffix format repr str")
_GROUPED: Final = _words("agg aggregate cum_max expanding group_by groupby over resample rolling")
_SPREADS: Final[Mapping[Spread, frozenset[str]]] = {
    "flags": _words("LabelBinarizer MultiLabelBinarizer OneHotEncoder get_dummies to_dummies"),
    "pivot": _words("crosstab pivot pivot_table unstack"),
    "transpose": _words("T transpose"),
}
_OPERATORS: Final[Mapping[type[ast.operator], Callable[[Any, Any], Any]]] = {
    ast.Add: operator.add,
    ast.Sub: operator.sub,
    ast.Mult: operator.mul,
    ast.Div: operator.truediv,
    ast.FloorDiv: operator.floordiv,
    ast.Pow: lambda base, power: base**power if abs(power) <= 64 and abs(base) < 2**64 else None,
}
_DEFINITIONS: Final = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)
_QUERY: Final = re.compile(r"\b(select|pivot)\b", re.IGNORECASE)


@dataclass(frozen=True, eq=False)
class _Statement:
    """A statement of a cell.

    Attributes:
        writes: the variables that it assigns or may edit; `replaces`: those whose earlier value does not matter.
        run_time: the value that a followed script had in this variable.
    """

    node: ast.stmt
    writes: frozenset[str]
    replaces: frozenset[str]
    reads: frozenset[str]
    digest: str
    run_time: tuple[object, ...] = ()


def read_written(
    variable: str | None,
    cells: Sequence[str],
    variables: Mapping[str, Any],
    parents: Collection[VariableAt] = (),
    typed: Iterable[str] = (),
) -> Written:
    """The values written in the code that made a variable; for None, in the last cell.

    Args:
        cells: the code that ran, oldest first, as the user wrote it: queries are not translated.
        parents: committed frames; how they were made is not looked at.
        typed: the arguments of a script.
    """
    cells = with_stored_tables(cells)
    placed = [(number, each) for number, cell in enumerate(cells, 1) for each in _statements(cell)]
    edits = {at: loop.aliased & loop.writes for at, loop in history_of((*cells,)) if loop.aliased}
    for place, (number, statement) in enumerate(placed):
        if names := edits.get(Moment(number, statement.node.lineno)):
            placed[place] = number, replace(statement, writes=statement.writes | names)
    statements, outside = _slice(variable, placed, len(cells), parents, variables)
    if not statements:
        return Written()
    written = _Reader(statements, outside, variables).written(variable, typed)
    digests = {statement.digest for statement in statements}
    for function in functions_called([statement.node for statement in statements], variables):
        definition = _statement(function.node, "")
        digests.add(definition.digest)
        in_module = _Reader([definition], definition.reads, function.globals).written(None, ())
        written = written.with_code_of(in_module)
    return replace(written, statements=frozenset(digests))


def all_literals(cells: Sequence[str]) -> Written:
    """The literals of all cells, except those that frames are built from."""
    nodes = (node for cell in cells for each in _statements(cell) for node in _walk(each.node))
    return Written.of(
        node.value if isinstance(node, ast.Constant) else node.arg
        for node in nodes
        if isinstance(node, (ast.Constant, ast.keyword))
    )


@lru_cache(maxsize=64)
def query_literals(query: str, caller: FrameType | None) -> Written:
    """The user-written values of a query in a program that is not tracked.

    The whole query counts, unless a caller has only a prefix of it as a literal: it was then built at run time.
    """
    while caller is not None:
        literals = caller.f_code.co_consts
        texts = [each for each in literals if isinstance(each, str) and _QUERY.search(each)]
        if query not in texts and any(
            query.lstrip().startswith(each.lstrip()) for each in texts if " " in each
        ):
            return Written.of(literals)
        caller = caller.f_back
    return Written.of([query])


def _slice(
    variable: str | None,
    placed: Sequence[tuple[int, _Statement]],
    last: int,
    parents: Collection[VariableAt],
    variables: Mapping[str, Any],
) -> tuple[list[_Statement], set[str]]:
    """The statements that lead to a variable, oldest first, and the names that they read from elsewhere."""
    functions = {each.node.name: each for _, each in placed if isinstance(each.node, _DEFINITIONS)}
    definitions = {name: definition.node for name, definition in functions.items()}
    data = {name for _, each in placed for name in _data_variables(each.node)}
    needed = set() if variable is None else {variable.partition("[")[0]}
    found: list[_Statement] = []
    outside: set[str] = set()
    has_query = False

    def take(statement: _Statement) -> None:
        found.append(statement)
        needed.difference_update(statement.replaces)
        needed.update(statement.reads)
        for name in statement.reads & functions.keys():
            if functions[name] not in found:
                take(functions[name])

    for number, each in reversed(placed):
        made = {name for name, *until in parents if [number, each.node.lineno] <= until}
        if isinstance(each.node, _DEFINITIONS):
            continue
        wanted = each.writes & needed - made
        given = each.reads & needed - made
        if (
            given
            and isinstance(each.node, ast.Expr)
            and calls_an_editor(each.node, given, definitions, variables)
        ):
            wanted |= given
        if found and isinstance(each.node, ast.Assign) and wanted <= data and _is_container(each.node.value):
            outside |= wanted
        elif wanted or (variable is None and number == last) or (has_query and _defines_view(each.node)):
            take(each)
            has_query = has_query or any(_QUERY.search(text) for text in _strings(each.node))
        elif _seeds_numpy(each.node) and any(draws_rows(it.node) for cell, it in placed if cell >= number):
            take(each)
    return found[::-1], outside | needed - functions.keys()


def _assigns_cell(node: ast.AST) -> bool:
    return (
        isinstance(node, ast.Subscript)
        and isinstance(node.ctx, ast.Store)
        and isinstance(node.slice, ast.Tuple)
    )


def _seeds_numpy(node: ast.stmt) -> bool:
    match node:
        case ast.Expr(value=ast.Call(func=ast.Attribute(value=ast.Attribute(attr="random"), attr="seed"))):
            return True
    return False


@lru_cache(maxsize=4096)
def _statements(cell: str) -> tuple[_Statement, ...]:
    body, lines = statements_of(cell), cell.split("\n")
    return tuple(_statement(each, lines[(each.end_lineno or each.lineno) - 1]) for each in body)


def _statement(node: ast.stmt, line: str) -> _Statement:
    run_time: tuple[object, ...] = ()
    rest = line.encode(errors="replace")[node.end_col_offset :].decode(errors="replace")
    if isinstance(node, ast.Assign) and rest.startswith(RUN_TIME):
        run_time = (node.value.value,) if isinstance(node.value, ast.Constant) else ()
        try:
            source = ast.parse(rest.removeprefix(RUN_TIME), mode="eval").body
        except SyntaxError:
            source = ast.Call(ast.Name("unknown", ast.Load()), [], [])
        node = ast.Assign(node.targets, source, lineno=node.lineno)
    writes, replaces = written_by(node), set[str]()
    match node:
        case ast.Assign(targets=targets):
            replaces = {each.id for each in targets if isinstance(each, ast.Name)}
        case ast.Expr(
            value=ast.Call(func=ast.Attribute(attr="run_cell_magic"), args=[_, ast.Constant(str(to)), _])
        ):
            writes = replaces = {*re.findall(r"\w+", to)[:1]}
    reads = loaded_by(node)
    if isinstance(node, ast.For):
        reads -= written_by(node.target) - loaded_by(node.iter)
    for text in _strings(node):
        reads.update(re.findall(r"@(\w+)", text))
        if _QUERY.search(text):
            reads.update(re.findall(r"\b(?:from|join|pivot)\s+(\w+)", text, re.IGNORECASE))
    digest = statement_digest(node)
    return _Statement(node, frozenset(writes), frozenset(replaces), frozenset(reads), digest, run_time)


def _bound(node: ast.AST) -> set[str]:
    """Names that belong to the functions and comprehensions in a statement."""
    scopes = [each.target for each in ast.walk(node) if isinstance(each, ast.comprehension)]
    names = (
        each for scope in ([node] if isinstance(node, _DEFINITIONS) else scopes) for each in ast.walk(scope)
    )
    stored = {each.id for each in names if isinstance(each, ast.Name) and isinstance(each.ctx, ast.Store)}
    return stored | {each.arg for each in ast.walk(node) if isinstance(each, ast.arg)}


def _walk(node: ast.AST) -> Iterator[ast.AST]:
    """The tree without the cells that a frame is built from. The names of its columns stay."""
    yield node
    children: Iterable[ast.AST] = ast.iter_child_nodes(node)
    if isinstance(node, ast.Call) and called_name(node) in FRAME_CONSTRUCTORS:
        given = [*node.args[:1], *(each.value for each in node.keywords if each.arg in ("data", "index"))]
        inner = [each for argument in given for each in ast.walk(argument)]
        keys = [key for each in inner if isinstance(each, ast.Dict) for key in each.keys if key is not None]
        computed = [each for each in inner if isinstance(each, (ast.Call, ast.keyword))]
        named = [each.value for each in node.keywords if each.arg not in ("data", "index")]
        if all(map(_is_container, given)) and not any(map(_reads_frame_columns, computed)):
            children = [*keys, *node.args[1:], *named]
    for child in children:
        yield from _walk(child)


def _reads_frame_columns(node: ast.AST) -> bool:
    """Whether a call in a constructor's argument calculates a column rather than lists its cells."""
    return called_name(node) in _AGGREGATES - {"len"} | _GROUPED | {
        "where",
        "cut",
        "clip",
        "fillna",
        "map",
        "round",
    } and (isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute))


def _is_container(node: ast.expr) -> bool:
    match node:
        case ast.BinOp(left=left, right=right):
            return _is_container(left) or _is_container(right)
        case ast.Constant(value=str(text)):
            return "\n" in text
        case ast.Call():
            return called_name(node) in ("array", "dict", "list", "zip")
    return isinstance(node, (ast.Dict, ast.List, ast.Tuple, ast.ListComp, ast.DictComp))


@lru_cache(maxsize=4096)
def _data_variables(node: ast.stmt) -> frozenset[str]:
    """Variables that a statement builds a frame from, whole or as one of its columns."""
    given = [
        argument
        for call in ast.walk(node)
        if isinstance(call, ast.Call) and called_name(call) in FRAME_CONSTRUCTORS
        for argument in call.args[:1]
    ]
    columns = [value for each in given if isinstance(each, ast.Dict) for value in each.values]
    return frozenset(each.id for each in (*given, *columns) if isinstance(each, ast.Name))


def _strings(node: ast.AST) -> Iterator[str]:
    return (
        each.value for each in _walk(node) if isinstance(each, ast.Constant) and isinstance(each.value, str)
    )


def _defines_view(node: ast.stmt) -> bool:
    return any(
        re.match(r"\s*create\s.*\bselect\b", text, re.IGNORECASE | re.DOTALL) for text in _strings(node)
    )


def _leaves(value: object) -> Iterator[object]:
    """The scalars in a constant, a list or a dictionary."""
    if isinstance(value, Mapping):
        value = [*value.keys(), *value.values()]
    if isinstance(value, np.ndarray):
        value = value.ravel()
    if isinstance(value, (list, tuple, set, frozenset, range, np.ndarray)) or hasattr(value, "to_list"):
        for each in islice(value, _MAX_VALUES):  # type: ignore[call-overload]
            yield from _leaves(each)
    else:
        yield plain(value)


class _Reader:
    """Reads the statements that lead to one frame."""

    def __init__(
        self, statements: Sequence[_Statement], outside: Collection[str], variables: Mapping[str, Any]
    ) -> None:
        self._statements, self._variables = statements, variables
        self._nodes = [node for each in statements for node in _walk(each.node)]
        self._names = {*outside}.union(*(each.reads for each in statements))
        self._outside = outside
        self._pure = self._pure_variables()

    def written(self, variable: str | None, typed: Iterable[str]) -> Written:
        literals = [each.value for each in self._nodes if isinstance(each, ast.Constant)]
        # Values that are calculated are kept whole: what stands inside a string counts only where the user typed it.
        calculated = [
            value for each in self._nodes if isinstance(each, ast.expr) for value in self._values(each)
        ]
        calculated += (
            leaf for each in imported_literals(self._nodes, self._variables) for leaf in _leaves(each)
        )
        found = Written.of(literals)
        identifiers = {
            name
            for each in self._nodes
            for key in ("id", "attr", "arg")
            if (name := getattr(each, key, None))
        }
        used = {each.attr for each in self._nodes if isinstance(each, ast.Attribute)}
        used |= {*map(called_name, self._nodes)} | {
            each for each in literals if each in _AGGREGATES | _EXTREMES
        }
        for text in (each for each in literals if isinstance(each, str) and _QUERY.search(each)):
            used |= {*re.findall(r"\w+(?=\s*\()|\bpivot\b", text.lower())}
        computed = [name for name in self._names - self._pure.keys() if self._may_hold_data(name)]
        extremes = frozenset(self._extremes(used))
        reads_data = used & (_AGGREGATES | _EXTREMES | _CELLS)
        written = replace(
            found,
            values=found.values | Written.of(calculated).values,
            words=found.words | identifiers,
            known=True,
            closed=not (computed or extremes or reads_data or used & _FOREIGN),
            foreign=bool(used & _FOREIGN) or any(map(self._is_foreign, computed)),
            outside=any(name in self._outside for name in computed),
            picks=any(map(self._is_picked, computed)),
            indexes_cells=bool(used & _INDEXERS) or any(map(_assigns_cell, self._nodes)),
            extremes=extremes,
            quantiles=bool(used & _QUANTILES) or bool(used & {"SimpleImputer", "StandardScaler"}),
            formats=any(map(self._formats_data, self._nodes)),
            spreads=frozenset(kind for kind, names in _SPREADS.items() if used & names),
            frames=tuple(
                self._variables[name] for name in sorted(self._names - {variable}) if self._is_source(name)
            ),
        )
        return written.with_arguments(typed)

    def _formats_data(self, node: ast.AST) -> bool:
        """Whether an expression turns a value into a string, and that value is not made from literals alone."""
        match node:
            case ast.FormattedValue(value=value) | ast.BinOp(ast.Constant(str()), ast.Mod(), value):
                values = [value]
            case ast.Call() if called_name(node) in _FORMATTING:
                values = [*node.args, *(keyword.value for keyword in node.keywords)]
            case _:
                return False
        return not all(self._is_pure(value, set(), self._pure.keys()) for value in values)

    def _is_frame(self, name: str) -> bool:
        held = type(self._variables.get(name))
        return hasattr(held, "columns") or hasattr(held, "column_names")

    def _is_source(self, name: str) -> bool:
        """Whether a variable holds a frame in memory that the code does not make from another frame."""
        makers = (each for each in self._statements if name in each.writes)
        in_memory = type(self._variables.get(name)).__name__ == "DataFrame"
        return in_memory and not any(self._is_frame(it) for each in makers for it in each.reads - {name})

    def _may_hold_data(self, name: str) -> bool:
        """Whether a variable may hold values that were computed, or read from elsewhere."""
        if name not in self._variables:
            return name in self._outside and not hasattr(builtins, name) and not name.islower()
        held = self._variables[name]
        is_mask = str(getattr(held, "dtype", "")).lower() in ("bool", "boolean") and hasattr(held, "to_list")
        is_code = (
            isinstance(held, ModuleType | OwnFunction) or callable(held) or type(held).__name__ == "Expr"
        )
        return not (is_code or is_mask or self._is_frame(name))

    def _pure_variables(self) -> dict[str, list[object]]:
        """The values of the variables that are made from literals alone."""
        pure: dict[str, list[object]] = {}
        impure = {*self._outside}
        for statement in self._statements:
            for names, nodes, values in self._assignments(statement):
                own = {*names, *_bound(statement.node)}
                if all(self._is_pure(each, own, pure.keys() - impure) for each in nodes):
                    for name in names:
                        pure.setdefault(name, []).extend(values(pure))
                else:
                    impure |= names
        last = {name: [*_leaves(self._variables[name])] for name in pure if name in self._variables}
        return {name: [*values, *last.get(name, ())] for name, values in pure.items() if name not in impure}

    def _assignments(
        self, statement: _Statement
    ) -> Iterator[tuple[set[str], list[ast.AST], Callable[[Mapping[str, list[object]]], list[object]]]]:
        """For each assignment in a statement: its variables, what decides their values, and those values."""
        node = statement.node
        if isinstance(node, ast.For):
            names = written_by(node.target)
            yield names, [node.iter], lambda pure: _calculated(node.iter, pure)
            for inner in node.body:
                yield from self._assignments(_statement(inner, ""))
        elif isinstance(node, ast.Assign):
            yield (
                {*statement.writes},
                [node],
                lambda pure: [*statement.run_time, *_calculated(node.value, pure)],
            )
        elif not isinstance(node, _DEFINITIONS):
            yield {*statement.writes}, [node], lambda pure: []

    def _is_pure(self, tree: ast.AST, own: Collection[str], pure: Collection[str]) -> bool:
        for node in ast.walk(tree):
            if isinstance(node, ast.Call) and called_name(node) not in _PURE:
                return False
            name = node.id if isinstance(node, ast.Name) else None
            is_known = name is None or name in pure or name in own or name in _PURE
            if not is_known and not isinstance(self._variables.get(name or ""), ModuleType):
                return False
            if isinstance(node, ast.Attribute) and node.attr not in {*_PURE, "inf", "nan", "pi"}:
                return False
        return True

    def _values(self, node: ast.expr) -> list[object]:
        return [] if isinstance(node, (ast.Constant, ast.List, ast.Tuple)) else _calculated(node, self._pure)

    def _is_picked(self, name: str) -> bool:
        """Whether a variable holds one number or time that comes from a frame, and from no aggregate of it."""
        held = plain(self._variables.get(name))
        if not isinstance(held, (int, float)) and not hasattr(held, "isoformat"):
            return False
        names, nodes = self._code_behind(name)
        used = {getattr(each, "attr", None) or called_name(each) for each in nodes}
        return any(map(self._is_frame, names)) and not used & (_AGGREGATES | _EXTREMES)

    def _is_foreign(self, name: str) -> bool:
        """Whether a variable that is not made from literals holds numbers or settings that come from no frame."""
        held = self._variables.get(name)
        is_setting = isinstance(plain(held), int | float | dict | list | tuple) or hasattr(held, "isoformat")
        return is_setting and not any(map(self._is_frame, self._code_behind(name)[0]))

    def _code_behind(self, name: str) -> tuple[set[str], list[ast.AST]]:
        """The variables and the code that lead to a variable, back to frames."""
        names, nodes = {name}, list[ast.AST]()
        for each in reversed(self._statements):
            if any(not self._is_frame(it) for it in each.writes & names):
                names |= each.reads
                nodes += ast.walk(each.node)
        return names, nodes

    def _is_one_number(self, node: ast.expr) -> bool:
        held = self._variables.get(node.id) if isinstance(node, ast.Name) else getattr(node, "value", None)
        return isinstance(plain(held), int)

    def _extremes(self, used: Collection[str]) -> Iterator[str]:
        """Columns whose minimum or maximum over all rows is taken; "" for those that a statement computes with."""
        if not _SCALED_BY_EXTREMES.isdisjoint(used):
            yield ""
        grouped = {
            id(each)
            for call in self._nodes
            if called_name(call) in ("agg", "over")
            for each in ast.walk(call)
        }
        for call in (each for each in self._nodes if isinstance(each, ast.Call) and id(each) not in grouped):
            bins = [*call.args[1:2], *(each.value for each in call.keywords if each.arg == "bins")]
            if called_name(call) == "cut" and bins and self._is_one_number(bins[0]):
                yield ""  # bins of equal width start at the minimum and end at the maximum
            if called_name(call) not in _EXTREMES or len(call.args) > 1 or call.keywords:
                continue
            inner = [*ast.walk(call.args[0] if call.args else call.func)]
            if _GROUPED.isdisjoint(map(called_name, inner)):
                said = {getattr(each, "attr", None) or getattr(each, "value", None) for each in inner}
                yield from {each for each in said if isinstance(each, str)} - _EXTREMES or {""}


def _calculated(node: ast.expr, pure: Mapping[str, list[object]]) -> list[object]:
    """The values that an expression of literals can have; none if it needs anything else."""
    found: Iterable[object] = ()
    with suppress(ArithmeticError, TypeError, ValueError):
        match node:
            case ast.Constant(value=value):
                found = [value]
            case ast.Name(id=name):
                found = pure.get(name, ())
            case ast.List(elts=members) | ast.Tuple(elts=members) | ast.Set(elts=members):
                found = (value for each in members for value in _calculated(each, pure))
            case ast.UnaryOp(op=ast.USub(), operand=operand):
                found = map(operator.neg, _calculated(operand, pure))  # type: ignore[arg-type]
            case ast.FormattedValue(value=value, format_spec=spec):
                specs = [""] if spec is None else _calculated(spec, pure)
                found = (format(each, str(how)) for each, how in product(_calculated(value, pure), specs))
            case ast.JoinedStr(values=parts):
                found = (
                    "".join(map(str, each)) for each in product(*(_calculated(it, pure) for it in parts))
                )
            case ast.BinOp(left=left, op=op, right=right) if type(op) in _OPERATORS:
                lefts, rights = _calculated(left, pure), _calculated(right, pure)
                # A column that is divided is stated as one that is multiplied.
                pairs = product(lefts or ([1] if isinstance(op, ast.Div) else []), rights)
                repeats = isinstance(op, ast.Mult) and any(
                    isinstance(each, (str, bytes)) for each in lefts + rights
                )
                found = () if repeats else (_OPERATORS[type(op)](*each) for each in pairs)
            case ast.Call(args=given) if called_name(node) == "range":
                found = (
                    value
                    for ends in product(*(_calculated(it, pure) for it in given))
                    for value in range(*ends)  # type: ignore[call-overload]
                )
            case ast.Call() if called_name(node) in ("timedelta", "Timedelta"):
                found = [duration_of(node)]
            case ast.Call(args=[_, *_] as given) if all(isinstance(each, ast.Constant) for each in given):
                found = [date_of(node)]
        return [*islice(found, _MAX_VALUES)]
    return []
