"""What a notebook's code says about how a frame was made.

`adults = loans[loans.age >= 18]` says that `adults` is a filter of `loans`, and by which predicate. Such
a reading is a guess: it is handed to the project as a hint and counts only where the data agree. So
this module may misread code, but it never runs any: it walks the syntax tree, and of the user's
variables it looks at plain constants, at which names are frames, and at what fitted scalers learned.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Any, Final

from zkp_nb.notebook.code.changehints import Changes
from zkp_nb.notebook.code.constants import Constants
from zkp_nb.notebook.code.expressions import of_one_column, output_name
from zkp_nb.notebook.code.flaghints import read_lists
from zkp_nb.notebook.code.framewide import calculated_frame, of_each_column
from zkp_nb.notebook.code.grouphints import (
    CHOOSING,
    Groups,
    end_of,
    read_choice,
    read_ends,
    read_extreme,
    read_groups,
    read_kept,
    read_order,
    read_places,
    read_top,
)
from zkp_nb.notebook.code.hint import Hint
from zkp_nb.notebook.code.huggingface import AsFrames
from zkp_nb.notebook.code.inlining import Decided, written_out
from zkp_nb.notebook.code.joinhints import bare, of_chosen_members, of_mask
from zkp_nb.notebook.code.keyhints import Indexes, calculated_keys, index_of, with_named_keys
from zkp_nb.notebook.code.partitions import read_part
from zkp_nb.notebook.code.respelling import unstacked
from zkp_nb.notebook.code.sidebyside import listed, made_beside, takes_apart
from zkp_nb.notebook.code.spelling import UNSAID, UnclearError, Writer, column_node, literal, plain
from zkp_nb.notebook.code.timehints import read_hours, read_span
from zkp_nb.notebook.code.totalhints import read_totals
from zkp_nb.statements.expressions.parser import replace_unquoted
from zkp_nb.statements.inference.remaking import Merge
from zkp_nb.statements.inference.totals import Total
from zkp_nb.table.exports import is_of

MAX_STEPS: Final = 6
"""How many assignments are followed backwards from a frame."""


_CHOSEN: Final = "chosen"
"""Name of a column that says which rows are chosen, where a predicate of the frame's own columns does not."""

_GROUP: Final = "group"
"""Begins the name of a column of numbers, one for each key."""

Before = Callable[[str, str], Any]
"""The values that a column of a frame had before the code began; None where nobody knows."""


def read_history(
    name: str,
    cells: Sequence[str],
    variables: Mapping[str, Any],
    before: Before = lambda frame, column: None,
) -> list[Hint]:
    """Hints about the frame called `name`, from the code that assigned it; the likeliest first.

    Args:
        name: the variable that holds the frame.
        cells: source of the executed cells, oldest first.
        variables: the user's variables; only constants are read from them.
        before: of frames that these cells may have changed.
    """
    reader = _Reader(cells, variables, before)
    hints: list[Hint] = []
    predicates: list[str] = []
    for found in reader.steps(name):
        if found.kind != "filter":
            hints.append(found)
            continue
        hints.append(found)
        predicates.insert(0, found.text)
        if len(predicates) > 1:
            hints.append(Hint("filter", " and ".join(f"({each})" for each in predicates)))
    if reader.groups and not any(hint.kind in ("totals", "groups") for hint in hints):
        hints.append(Hint("totals", ""))
    # Tables of the same groups may have been joined.
    own = [total for hint in hints if hint.kind == "totals" for total in hint.values]
    others = [
        total for hint in hints for each in hint.beside if each.kind == "groups" for total in each.values[1]
    ]
    if own and others:
        hints.append(Hint("totals", "", "", (*own, *others)))
    if by := reader.order(name):
        hints.append(Hint("order at last", "", "", by))
    if lacks := reader.unsaid(name):
        hints.insert(0, Hint("unsaid", ", ".join(lacks)))
    return [hint for at, hint in enumerate(hints) if hint not in hints[:at]]


class _Reader:
    """Walks assignments backwards through the cells.

    Attributes:
        groups: whether it came by some, of which totals may have been taken.
    """

    def __init__(self, cells: Sequence[str], variables: Mapping[str, Any], before: Before) -> None:
        self._variables = variables
        self._before = before
        statements: list[ast.stmt] = []
        for cell in cells:
            try:
                statements += ast.parse(cell).body
            except (SyntaxError, ValueError):
                continue
        functions = {each.name: each for each in statements if isinstance(each, ast.FunctionDef)}
        told = written_out(map(AsFrames(functions).visit, statements), variables)
        self._statements = [*map(Indexes(variables).visit, told)]
        self._decided = Decided(self._statements)
        self.groups = False
        self._across = False  # whether totals were spread over columns
        self._first = False  # whether rows were chosen by their places
        self._later = False  # whether the code makes more of what is read now
        self._beside = False  # whether a table is read with which another one is joined
        self._read = ""  # the frame whose columns are read
        self._made = ""  # the frame that the code makes of it

    def steps(self, name: str) -> Iterator[Hint]:
        """What made `name`, newest step first."""
        for hint in self._steps(name):
            self._later = True
            yield hint

    def unsaid(self, name: str) -> list[str]:
        """Parts of the query that made `name` which no code says."""
        value, _ = self._assigned(name, len(self._statements))
        found: dict[str, None] = {}
        for node in () if value is None else ast.walk(value):
            match node:
                case ast.Call(func=ast.Name(id=called), args=[ast.Constant(value=str(part)), *_]) if (
                    called == UNSAID
                ):
                    found[part] = None
        return [*found]

    def order(self, name: str) -> tuple[tuple[str, bool], ...]:
        """The columns by which the code sorts `name` after all else, and whether the greatest value comes first."""
        value, position = self._assigned(name, len(self._statements))
        for statement in self._statements[position:]:
            value = _edit_in_place(statement, name) or value
        while isinstance(value, ast.Call) and _called(value) in ("reset_index", "copy", "clone", "collect"):
            value = self._about(value)
        if not isinstance(value, ast.Call) or _called(value) not in ("sort_values", "sort"):
            return ()
        return read_order(value)

    def _steps(self, name: str) -> Iterator[Hint]:
        end = len(self._statements)
        for _ in range(MAX_STEPS):
            self._read = self._made = name
            changes, value, end = self._last_assignment(name, end)
            yield from changes
            if value is None:
                return
            base = self._base_name(value)
            self._read = base or ""
            yield from self._chain(value)
            if base is None:
                return
            name = base

    def _last_assignment(self, name: str, end: int) -> tuple[list[Hint], ast.expr | None, int]:
        """Columns set on `name` before statement `end`, its last assigned value, and where that was."""
        changes: list[Hint] = []
        for position in range(end - 1, -1, -1):
            statement = self._statements[position]
            edit = _edit_in_place(statement, name)
            if edit is not None:
                changes += self._chain(edit)
            for new, given in _inserted(statement, name):
                changes += self._set(new, given, set())
            if not isinstance(statement, ast.Assign):
                continue
            for target in statement.targets:
                column = _column_target(target, name)
                if column is not None:
                    changes += self._set(column, statement.value, set())
                if names := _names_target(target, statement.value, name):
                    changes.append(Hint("rename", "", "", names))
                for mask, column in _rows_target(target, name):
                    changes += self._changes(set()).of_rows(mask, column, statement.value)
                value = _value_for(target, statement.value, name)
                if value is not None:
                    return changes, value, position
        return changes, None, 0

    def _chain(self, value: ast.expr) -> Iterator[Hint]:
        """The steps of a chain of indexing and calls, outermost first."""
        while True:
            if isinstance(value, ast.Subscript):
                inner, mask = value.value, value.slice
                if isinstance(inner, ast.Attribute) and inner.attr == "loc":
                    inner = inner.value
                    if isinstance(mask, ast.Tuple) and mask.elts:
                        mask = mask.elts[0]
                yield from self._rows(value, inner, mask)
                self._later |= not isinstance(mask, (ast.Constant, ast.List))
                value = inner
            elif part := self._part(value):
                yield from part[1]
                value = part[0]
            elif isinstance(value, ast.Call) and (other := unstacked(value)) is not value:
                value = other
            elif groups := self._groups(value):
                if self._across:
                    # Sums and numbers may be those of all rows; else each cell is that of one group: their sum.
                    if groups.taken.adds_up:
                        totals = (each._replace(name="", across=True) for each in groups.taken.totals)
                        yield Hint("totals", "", "", tuple(totals))
                    cells = (Total("sum", name, across=True) for name in groups.taken.results)
                    yield Hint("totals", "", "", tuple(cells))
                yield from self._totals(groups)
                if self._across:
                    self._across = False
                elif groups.taken.plain:
                    yield Hint("totals", "", "", tuple(groups.taken.totals))
                value = groups.frame
            elif calculated := self._taken_apart(value) or self._of_all_columns(value):
                yield from calculated[1]
                value = calculated[0]
            elif isinstance(value, ast.Call) and isinstance(value.func, ast.Attribute):
                yield from self._call(value.func.attr, value)
                self._later |= value.func.attr in CHOOSING
                value = self._about(value)
            elif isinstance(value, ast.Attribute):
                value = value.value
            else:
                return

    def _part(self, value: ast.expr) -> tuple[ast.expr, list[Hint]] | None:
        """The rows of a table that have one key; or the table, and what makes the key where only the data say it."""
        with suppress(UnclearError):
            rows, keys = read_part(value, Writer(self))
            names = {name if key is None else f"{_GROUP} by {name}": key for name, key in keys}
            made = [hint for name, key in names.items() if key for hint in self._set(name, key, set())]
            return rows, [Hint("part", "", "", tuple(names)), *made] if names else []
        return None

    def _of_all_columns(self, value: ast.expr) -> tuple[ast.expr, list[Hint]] | None:
        """A frame, and what is calculated of each of its columns; None where the code makes something else."""
        with suppress(UnclearError):
            frame = calculated_frame(value)
            # Of a frame that no variable holds, the result has the columns.
            held = self._variables.get(frame.id if isinstance(frame, ast.Name) else self._made)
            columns = getattr(held, "columns", None) if hasattr(type(held), "columns") else None
            if columns is None or Writer(self).is_column(frame):
                return None
            made = [*of_each_column(value, frame, [*columns])]
            return frame, [hint for name, each in reversed(made) for hint in self._set(name, each, set())]
        return None

    def _taken_apart(self, value: ast.expr) -> tuple[ast.expr, list[Hint]] | None:
        """A frame, and what `d.code.str.split("-", expand=True)` makes of a column: all that the frame lacks."""
        match value:
            case ast.Call(
                func=ast.Attribute(
                    value=ast.Attribute(
                        value=ast.Attribute(value=frame) | ast.Subscript(value=frame), attr="str"
                    )
                )
            ) if takes_apart(value):
                made, before = (
                    [*map(str, getattr(self._variables.get(name), "columns", ()))]
                    for name in (self._made, self._base_name(frame) or "")
                )
                names = [name for name in reversed(made) if name not in before]
                return frame, [hint for name in names for hint in self._set(name, value, set())]
        return None

    def _rows(self, value: ast.Subscript, frame: ast.expr, mask: ast.expr) -> Iterator[Hint]:
        """Rows that are chosen by their places, by an index of times, as those of groups, or by a predicate."""
        if isinstance(mask, ast.Slice) and (places := read_places(mask)):
            self._first = True
            yield from places
            return
        if isinstance(mask, ast.Slice) or (
            isinstance(mask, ast.Constant)
            and isinstance(value.value, ast.Attribute)
            and value.value.attr == "loc"
        ):
            with suppress(UnclearError):
                yield Hint("filter", read_span(self._times(frame), mask))
            return
        keys, named = self._changes(set()).keyed(_CHOSEN, mask)
        if extreme := read_extreme(named):
            yield from (*extreme, *keys)
        else:
            yield from self._filter([mask])

    def _times(self, frame: ast.expr) -> str:
        """The column that is the index of a frame."""
        column = literal(index_of(frame, Writer(self)) or ast.Constant(None))
        if not isinstance(column, str):
            raise UnclearError
        return column

    def _about(self, call: ast.Call) -> ast.expr:
        """The frame whose method is called; of a function such as `pd.get_dummies` its first argument."""
        match call:
            case ast.Call(func=ast.Attribute(value=ast.Name(id=name)), args=[first, *_]) if not self.is_frame(
                name
            ):
                return first
            case ast.Call(func=ast.Attribute(value=subject)):
                return subject
        return call.func

    def _base_name(self, value: ast.expr) -> str | None:
        while not isinstance(value, ast.Name):
            if isinstance(value, (ast.Subscript, ast.Attribute)):
                value = value.value
            elif isinstance(value, ast.Call):
                value = self._about(value)
            elif isinstance(value, ast.BinOp):
                value = value.right if isinstance(value.left, ast.Constant) else value.left
            else:
                return None
        return value.id

    def _call(self, method: str, call: ast.Call) -> Iterator[Hint]:
        if method == "query" and call.args:
            yield from self._query(call.args[0])
        elif method == "eval" and call.args:
            yield from self._evaluated(call.args[0])
        elif method == "filter" and (of_each := read_choice(call)) is not None:
            yield from self._filter([of_each])
        elif method == "filter":
            equal: list[ast.expr] = [
                ast.Compare(ast.Name(word.arg), [ast.Eq()], [word.value])
                for word in call.keywords
                if word.arg
            ]
            yield from self._filter(call.args, equal)
        elif method == "remove":
            yield from self._filter([ast.UnaryOp(ast.Invert(), each) for each in call.args])
        elif method == "drop" and (dropped := _rows_dropped(call)):
            yield from self._filter([ast.UnaryOp(ast.Invert(), dropped)])
        elif method in ("assign", "with_columns", "select"):
            for word in call.keywords:
                if word.arg:
                    yield from self._set(word.arg, word.value, set())
            for argument in call.args if method != "assign" else []:
                several = argument.elts if isinstance(argument, ast.List) else [argument]
                for each in (one for expression in several for one in of_one_column(expression)):
                    name = output_name(each)
                    if name is not None:
                        yield from self._set(name, each, set())
        elif method in ("groupby", "group_by", "resample", "group_by_dynamic"):
            self.groups = True
            for name, key in calculated_keys(call, Writer(self)):
                yield from self._set(name, key, set())
        elif of_groups := read_ends(with_named_keys(call, Writer(self))):
            self._first = True
            yield from of_groups
            chosen, numbered, *_ = of_groups
            if chosen.text.endswith(("< 1", "is not null")):
                yield Hint("unique", "else", "", numbered.values[0])
        elif method in ("sort_values", "sort") and self._first:
            self._first = False
            if by := read_order(call):
                yield Hint("sorted", "", "", by)
        elif (top := read_top(call)) and top.column:
            yield from top.hints(_CHOSEN)
        elif method in ("head", "limit", "tail"):
            self._first = True
            number = call.args[0] if call.args else ast.Constant(5)
            ends = (ast.UnaryOp(ast.USub(), number), None) if method == "tail" else (None, number)
            yield from read_places(ast.Slice(*ends))
        elif by := _looked_at_in_order(call):
            yield Hint("sorted", "", "", by)
        elif method == "between_time":
            with suppress(UnclearError):
                yield from self._filter([read_hours(column_node(self._times(call.func)), call)])
        elif method in ("with_row_index", "with_row_count"):
            words = {word.arg: literal(word.value) for word in call.keywords}
            names = [*map(literal, call.args), words.get("name", "index")]
            more = [*names[1:-1], words.get("offset", 0)][0]
            number = ast.Call(
                ast.Name("range"), [ast.Constant(more), ast.parse("len(d)", mode="eval").body], []
            )
            yield from self._set(str(names[0]), number, set())
        elif method == "get_dummies" and (flags := read_lists(call, Writer(self))):
            for name, flag in flags:
                yield from self._set(name, flag, set())
        elif method == "unstack":
            self._across = True
        elif totals := read_totals(self._decided.visit(call)):
            if self._across:
                totals, self._across = tuple(each._replace(across=True) for each in totals), False
            if not any(total.root for total in totals):
                yield Hint("totals", "", "", totals)
        elif method in ("pivot_table", "crosstab", "pivot"):
            self.groups = True
        elif method in ("fit_transform", "transform") and len(call.args) == 1:
            for name, column in self._columns(call.args[0]):
                yield from self._set(name, ast.Call(call.func, [column], []), set())
        elif method == "DataFrame":
            for name, column in listed(call):
                yield from self._set(name, column, set())
        elif method in ("concat", "join") and (parts := made_beside(call)):
            for part in parts:
                yield from self._chain(part)
        else:
            if kept := read_kept(call):
                self._first = True
                yield from (*kept, Hint("unique", "else", "", kept[1].values[0]))
                return
            for hint in self._changes(set()).of_frame(call):
                yield replace(hint, beside=self._joined_with(call.args[-1:])) if hint.kind == "join" else hint

    def _columns(self, frame: ast.expr) -> Iterator[tuple[str, ast.expr]]:
        """Names of the columns of a frame, given as a whole or as `d[["x", "y"]]`, and each as code writes it."""
        names: Any = ()
        match frame:
            case ast.Subscript(value=whole, slice=ast.List() | ast.Name() as given):
                with suppress(UnclearError):
                    names = Constants(lambda name: plain(self.constant(name))).plain(given)
                frame = whole
            case ast.Name(id=held) if hasattr(type(self._variables.get(held)), "columns"):
                names = [*self._variables[held].columns]
        for name in names if isinstance(names, list) else ():
            if isinstance(name, str):
                yield name, ast.Subscript(frame, ast.Constant(name))

    def _groups(self, value: ast.expr) -> Groups | None:
        """A table of groups, where it takes several steps, or more is made of it; else its totals say enough."""
        with suppress(UnclearError):
            groups = read_groups(value, Writer(self), self._decided.visit)
            if self._across:
                return groups
            if not groups.taken.plain or groups.chosen or groups.renamed or groups.alone or self._later:
                return groups
        return None

    def _totals(self, groups: Groups) -> Iterator[Hint]:
        """What makes a table of groups, the newest first."""
        taken, keys = groups.taken, groups.keys
        if groups.renamed:
            yield Hint("rename", "", "", ((keys[0], groups.renamed),))
        if groups.top is not None and groups.top.column:
            yield from groups.top.hints(_CHOSEN)
        for name, value in reversed(taken.after.items()):
            yield from self._set(name, value, set())
        before = [
            hint
            for name, value in (*reversed(taken.before), *reversed(groups.calculated))
            for hint in self._set(name, value, set())
        ]
        # Each number of different values is a table of its own, with which the others are joined.
        tables: list[tuple[Hint, ...]] = [
            (
                Hint("groups", "", "", (keys, (Total("count", column, name),))),
                *_different(keys, column),
                Hint("complete", "", "", (*keys, column)),
            )
            for name, column in taken.different
        ]
        for which in dict.fromkeys(which for *_, which in taken.ends):
            # So are their first rows, and their last ones.
            self._first = True
            pairs = tuple((column, name) for name, column, end in taken.ends if end == which)
            tables.append((Hint("rename", "", "", pairs), *end_of(keys, which)))
        if taken.totals:
            tables.append((Hint("groups", "", "", (keys, tuple(taken.totals))),))
        *joined, first = tables
        for table in joined:
            beside = (*table, *before, *self._chain(groups.frame))
            results = tuple(new for _, new in table[0].values) if table[0].kind == "rename" else ()
            yield Hint("join", "", "", Merge(keys, keys, "left", taken=results, one_key=True), beside)
        yield from first
        yield from before

    def _joined_with(self, given: Sequence[ast.expr]) -> tuple[Hint, ...]:
        """What made a table of groups, or one that was changed, the newest first; nothing where the code is none."""
        for value in given:
            found = self.mask_called(value.id) if isinstance(value, ast.Name) else value
            with suppress(UnclearError):
                if found is not None:
                    groups = read_groups(found, Writer(self), self._decided.visit)
                    return (*self._totals(groups), *self._chain(groups.frame))
            # The join itself says new names, and totals of groups that are not read here make no table.
            steps = (
                () if found is None else self._chosen(found if isinstance(value, ast.Name) else bare(found))
            )
            if any(step.kind not in ("rename", "totals") for step in steps):
                return steps
        return ()

    def _chosen(self, table: ast.expr) -> tuple[Hint, ...]:
        """What made a table with which another one is joined; the code may join it with what it was made of."""
        if self._beside:
            return ()
        before = self.groups, self._across, self._later
        self._beside = True
        steps = tuple(self._chain(table))
        self._beside = False
        self.groups, self._across, self._later = before
        return steps

    def _evaluated(self, argument: ast.expr) -> Iterator[Hint]:
        """Columns that are set by text, a line for each."""
        for line in str(literal(argument)).splitlines():
            name, equals, formula = line.partition("=")
            if equals and name.strip().isidentifier():
                with suppress(SyntaxError, UnclearError):
                    value = ast.parse(formula.strip(), mode="eval").body
                    yield Hint("derive", Writer(self, free=True).formula(value), name.strip())

    def _query(self, argument: ast.expr) -> Iterator[Hint]:
        text = literal(argument)
        if not isinstance(text, str):
            return
        # pandas writes a variable as @name and an odd column name in backticks: both become plain names here.
        odd: dict[str, str] = {}

        def plain(match: re.Match[str]) -> str:
            odd[key := f"column_in_backticks_{len(odd)}"] = match["name"]
            return key

        at = {f"variable_{name}": name for name in re.findall(r"@(\w+)", text)}
        source = replace_unquoted("`(?P<name>[^`]+)`", plain, text)
        source = replace_unquoted(r"@(?P<name>\w+)", lambda found: f"variable_{found['name']}", source)
        try:
            tree = ast.parse(f"({source})", mode="eval").body
            yield Hint("filter", Writer(self, names=odd, constants=at, free=True).logic(tree))
        except (SyntaxError, UnclearError):
            return

    def _filter(self, masks: Sequence[ast.expr], equal: Sequence[ast.expr] = ()) -> Iterator[Hint]:
        for mask in masks:
            with suppress(UnclearError):
                yield Hint("join", "", "", of_mask(mask, Writer(self)))
            with suppress(UnclearError):
                merge, table = of_chosen_members(mask, Writer(self))
                if steps := self._chosen(table):
                    yield Hint("join", "", "", merge, steps)
            match mask:
                case ast.Call(func=ast.Attribute(value=column, attr="notna" | "notnull" | "is_not_null")):
                    with suppress(UnclearError):
                        yield Hint("complete", "", "", (Writer(self).column_named(column),))
        try:
            parts = [Writer(self).logic(mask) for mask in masks]
            parts += [Writer(self, free=True).logic(each) for each in equal]
        except UnclearError:
            # What is compared is made first, as in `d[d.x > d.groupby("k").x.transform("mean")]`.
            made = [*self._set(_CHOSEN, masks[0], set())] if len(masks) == 1 and not equal else []
            kinds = [step.kind for step in made[0].values] if made and made[0].kind == "steps" else []
            # What is only looked up in the data, or cut, is no comparison that the code makes.
            if kinds and kinds[0] != "cut" and "reword" not in kinds:
                yield from (Hint("filter", _CHOSEN), *made)
            return
        if parts:
            yield Hint("filter", parts[0] if len(parts) == 1 else " and ".join(f"({part})" for part in parts))

    def _set(self, column: str, value: ast.expr, parameters: set[str]) -> Iterator[Hint]:
        """What is said about a column that gets a value."""
        if isinstance(value, ast.Lambda):
            parameters = {argument.arg for argument in value.args.args}
            value = value.body
        if (
            isinstance(value, ast.Call)
            and isinstance(value.func, ast.Attribute)
            and value.func.attr == "alias"
        ):
            value = value.func.value
        decided = self._decided.visit(value)
        yield from self._changes(parameters).of_value(column, decided)

    def _changes(self, parameters: set[str]) -> Changes:
        def constant(name: str) -> Any:
            return plain(self.constant(name))

        return Changes(Writer(self, frames=parameters), constant)

    def mask_called(self, name: str) -> ast.expr | None:
        """The expression last assigned to a variable that holds a mask."""
        return self._assigned(name, len(self._statements))[0]

    def _assigned(self, name: str, end: int) -> tuple[ast.expr | None, int]:
        """The last value assigned before statement `end`, and where that was."""
        for position in range(end - 1, -1, -1):
            match self._statements[position]:
                case ast.Assign(targets=targets, value=given):
                    found = [
                        value for each in targets if (value := _value_for(each, given, name)) is not None
                    ]
                    if found:
                        return found[0], position
        return None, 0

    def constant(self, name: str) -> Any:
        """A plain constant among the user's variables, or `UnclearError`."""
        if name in self._variables:
            return self._variables[name]
        # A parameter or variable of a function has no value any more, but code that gave it one.
        value: ast.expr | None = ast.Name(name)
        end = len(self._statements)
        while isinstance(value, ast.Name) and value.id not in self._variables:
            value, end = self._assigned(value.id, end)
        found = self._variables[value.id] if isinstance(value, ast.Name) else value and literal(value)
        if found is None:
            raise UnclearError
        return found

    def is_frame(self, name: str) -> bool:
        """Whether a variable holds a frame; one that is gone by now may have been one."""
        # Of the type, as a lazy frame of polars would have to find its columns out, and complains.
        held = type(self._variables.get(name))
        return name not in self._variables or hasattr(held, "columns") or hasattr(held, "column_names")

    def total(self, frame: str, column: str, method: str, arguments: Sequence[object]) -> Any:
        """What a method of pandas or polars makes of a column, as it is now: one number, or edges of bins."""
        try:
            held = self._unchanged(frame if frame in self._variables else self._read, column)
            return getattr(held, method)(*arguments)
        except Exception:  # noqa: BLE001 - whatever such a method complains of, nothing is known
            raise UnclearError from None

    def _unchanged(self, frame: str, column: str) -> Any:
        """A column of a frame as it was before the code set it: `d["x"] = d.x - d.x.mean()` changed what it read."""
        end = len(self._statements)
        for _ in range(MAX_STEPS):
            if not self._sets(frame, column):
                held = self._variables[frame]
                if is_of(held, "datasets", "Dataset"):
                    held = held.select_columns(column).to_pandas()
                # Pivot tables have numbers for names.
                return held[next((each for each in held.columns if str(each) == column), column)]
            values = self._before(frame, column)
            if values is not None:
                return type(self._variables[frame][column])(values)
            value, end = self._assigned(frame, end)
            frame = (value and self._base_name(value)) or frame
        raise UnclearError

    def _sets(self, frame: str, column: str) -> bool:
        """Whether the code gives a column of a frame other values, in place."""
        targets = (at for each in self._statements if isinstance(each, ast.Assign) for at in each.targets)
        return any(
            column in (_column_target(target, frame), *(name for _, name in _rows_target(target, frame)))
            for target in targets
        )


def _different(keys: tuple[str, ...], column: str) -> Iterator[Hint]:
    """One row for each key and value. Two columns at most tell rows apart: several keys become a number, one after the
    other.
    """
    numbers = [f"{_GROUP} by {name}" for name in keys]
    yield Hint("unique", "", "", (numbers[-1] if len(keys) > 1 else keys[0], column))
    for at in range(len(keys) - 1, 0, -1):
        yield Hint("codes", "", numbers[at], (numbers[at - 1], keys[at]))
    if len(keys) > 1:
        yield Hint("codes", "", numbers[0], keys[:1])


def _value_for(target: ast.expr, value: ast.expr, name: str) -> ast.expr | None:
    """What `name` receives in `target = value`."""
    if isinstance(target, ast.Name):
        return value if target.id == name else None
    if isinstance(target, (ast.Tuple, ast.List)):
        for position, each in enumerate(target.elts):
            if isinstance(each, ast.Name) and each.id == name:
                if isinstance(value, (ast.Tuple, ast.List)) and len(value.elts) == len(target.elts):
                    return value.elts[position]
                return value
    return None


def _column_target(target: ast.expr, name: str) -> str | None:
    """The column set by `name["column"] = ...` or `name.loc[:, "column"] = ...`."""
    match target:
        case ast.Subscript(value=ast.Name(id=frame), slice=ast.Constant(value=str(column))) if frame == name:
            return column
        case ast.Subscript(
            value=ast.Attribute(value=ast.Name(id=frame), attr="loc"),
            slice=ast.Tuple(elts=[ast.Slice(lower=None, upper=None), ast.Constant(value=str(column))]),
        ) if frame == name:
            return column
    return None


def _names_target(target: ast.expr, value: ast.expr, name: str) -> tuple[str, ...]:
    """The names in `name.columns = ["a", "b"]`."""
    match target:
        case ast.Attribute(value=ast.Name(id=frame), attr="columns") if frame == name:
            names = literal(value)
            if isinstance(names, (list, tuple)) and all(isinstance(each, str) for each in names):
                return tuple(names)
    return ()


def _rows_target(target: ast.expr, name: str) -> Iterator[tuple[ast.expr, str]]:
    """Mask and column of `name.loc[mask, "column"] = ...`, and of several columns in a list."""
    match target:
        case ast.Subscript(
            value=ast.Attribute(value=ast.Name(id=frame), attr="loc"), slice=ast.Tuple(elts=[mask, columns])
        ) if frame == name and not isinstance(mask, ast.Slice):
            for column in columns.elts if isinstance(columns, ast.List) else [columns]:
                if isinstance(column, ast.Constant) and isinstance(column.value, str):
                    yield mask, column.value


def _edit_in_place(statement: ast.stmt, name: str) -> ast.expr | None:
    """The call of `name.method(..., inplace=True)`."""
    match statement:
        case ast.Expr(
            value=ast.Call(func=ast.Attribute(value=ast.Name(id=frame)), keywords=words) as call
        ) if frame == name and any(word.arg == "inplace" for word in words):
            return call
    return None


def _inserted(statement: ast.stmt, name: str) -> Iterator[tuple[str, ast.expr]]:
    """Column and value of `name.insert(0, "column", value)`."""
    match statement:
        case ast.Expr(
            value=ast.Call(
                func=ast.Attribute(value=ast.Name(id=frame), attr="insert"),
                args=[_, ast.Constant(value=str(column)), value],
            )
        ) if frame == name:
            yield column, value


def _looked_at_in_order(call: ast.Call) -> tuple[tuple[str, bool], ...]:
    """The columns by which a query sorts rows for its windows, and whether the greatest value comes first."""
    match call:
        case ast.Call(func=ast.Attribute(attr="in_order"), args=[by], keywords=[ast.keyword(value=down)]):
            names, ways = (
                found if isinstance(found, list) else [found] for found in map(literal, (by, down))
            )
            if len(names) == len(ways) and all(isinstance(name, str) for name in names):
                return tuple(zip(names, map(bool, ways), strict=True))
    return ()


def _called(call: ast.Call) -> str:
    return call.func.attr if isinstance(call.func, ast.Attribute) else ""


def _rows_dropped(call: ast.Call) -> ast.expr | None:
    """The mask of `name.drop(name[mask].index)`."""
    match [*call.args, *(word.value for word in call.keywords if word.arg == "index")]:
        case [ast.Attribute(value=ast.Subscript(slice=mask), attr="index")]:
            return mask
    return None
