"""What code says about joins: `a.merge(b, left_on="id", right_on="customer")`, and `a[a.id.isin(b.customer)]`.

Which tables were joined, and how, the data decide. See hints.py for what hints are.
"""

from __future__ import annotations

import ast
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace
from typing import Any, Final

from zkp_nb.notebook.code.hint import Hint, Steps, dictionary
from zkp_nb.notebook.code.keyhints import index_names
from zkp_nb.notebook.code.spelling import UnclearError, Writer, column_text, duration_of, literal
from zkp_nb.statements.expressions.formula import formula_of
from zkp_nb.statements.inference.remaking import Merge

_SAME_VALUES: Final = ("unique", "tolist", "to_list", "drop_duplicates", "dropna", "drop_nulls", "implode")
"""Methods of a column after which it has the same values, in whatever number."""


def of_merge(method: str, call: ast.Call, words: Mapping[str, Any], writer: Writer, *, made: bool) -> Hint:
    """What `merge` or `join` says in its arguments: keys, which rows are kept, and what names of both tables get.

    Args:
        made: the right table is one of groups, which has its own names, and is made with them.
    """
    left, right, by_index = _keys(method, call, words, writer)
    how, suffixes = words.get("how", "inner"), words.get("suffixes", ("_x", "_y"))
    if method == "join":
        ends_of_right = words.get("rsuffix", words.get("suffix", "_right"))
        suffixes = words.get("suffixes", (words.get("lsuffix"), ends_of_right))
        if by_index:  # that is pandas, which keeps all rows
            how = words.get("how", "left")
    if how == "cross":
        raise UnclearError  # every row with every other one, by no key
    both = method == "merge" and left is None and right is None
    keys = ((), ()) if both else (_names(left), _names(right))
    match suffixes:
        case [first, second] if len(keys[0]) == len(keys[1]):
            ends = str(first or ""), str(second or "")
        case _:
            raise UnclearError
    merge = Merge(*keys, how, ends, one_key=method == "join" or by_index or left == right)
    return Hint("join", "", "", _taken_from(call.args[-1], merge) if call.args and not made else merge)


def _keys(
    method: str, call: ast.Call, words: Mapping[str, Any], writer: Writer
) -> tuple[object, object, bool]:
    """The key columns of both tables, None for those that both have; and whether one is the index of its table."""
    left, right = (words.get(side, words.get("on")) for side in ("left_on", "right_on"))
    *_, first, second = (None, getattr(call.func, "value", None), *call.args)
    by_index = [words.get("left_index"), words.get("right_index")]
    if method == "join" and "left_on" not in words and second and index_names(second, writer):
        by_index = [left is None, True]  # polars has no index
    if by_index[0] and first:
        left = index_names(first, writer)
    if by_index[1] and second:
        right = index_names(second, writer)
    return left, right, any(by_index)


def of_indicator(call: ast.Call, merge: Merge, words: Mapping[str, Any]) -> Hint | None:
    """What `indicator=True` adds to a merge: a column that says which of both tables has the key of a row."""
    name = {True: "_merge", False: None, None: None}.get(words.get("indicator"), words.get("indicator"))
    if not isinstance(name, str) or not merge.left:
        return None
    *_, left, right = (None, getattr(call.func, "value", None), *call.args)
    tables = [each.id if isinstance(each, ast.Name) else "" for each in (left, right)]
    in_right = Hint("known", "", name, Merge(merge.left, merge.right, "semi", table=merge.table))
    in_left = Hint("known", "", name, Merge(merge.right, merge.left, "semi", table=tables[0]))
    steps: Steps
    match merge.how:
        case "left":
            steps = in_right, dictionary(name, [(True, "both"), (False, "left_only")], "null")
        case "right":
            steps = in_left, dictionary(name, [(True, "both"), (False, "right_only")], "null")
        case "outer" if merge.one_key:
            other = f"{name}, part 2"
            cases = tuple(
                (f"{column_text(column)} == False", formula_of(value))
                for column, value in ((name, "left_only"), (other, "right_only"))
            )
            chosen = Hint("choose", "", name, (cases, formula_of("both")))
            steps = in_right, replace(in_left, column=other), chosen
        case "inner":
            return Hint("choose", "", name, ((), formula_of("both")))
        case _:
            return None
    return Hint("steps", "", name, steps)


def of_nearest(call: ast.Call, words: Mapping[str, Any]) -> Hint:
    """What `pd.merge_asof(a, b, on="time", by="id")` says, and `a.join_asof(b, on="time", by="id")`."""
    times = [words.get(side, words.get("on")) for side in ("left_on", "right_on")]
    keys: list[Any] = [
        next((words[name] for name in names if name in words), [])
        for names in (("left_by", "by_left", "by"), ("right_by", "by_right", "by"))
    ]
    left, right = (
        (*(_names(key) if key else ()), *_names(time)) for key, time in zip(keys, times, strict=True)
    )
    direction = words.get("direction", words.get("strategy", "backward"))
    if len(left) != len(right) or direction not in ("backward", "forward"):
        raise UnclearError
    far = next((_distance(word.value, words) for word in call.keywords if word.arg == "tolerance"), None)
    suffixes = tuple(words.get("suffixes", ("", words["suffix"]) if "suffix" in words else ("_x", "_y")))
    other = call.args[-1] if call.args else None
    table = other.id if isinstance(other, ast.Name) else ""
    exact = bool(words.get("allow_exact_matches", True))
    return Hint("nearest", "", "", (left, right, direction == "forward", exact, far, suffixes, table))


def _distance(value: ast.expr, words: Mapping[str, Any]) -> object:
    """How far two times may be apart: a duration, as text too, or a number."""
    match value:
        case ast.Call():
            return duration_of(value)
        case ast.Constant(value=str()):
            return duration_of(ast.Call(ast.Name("Timedelta"), [value], []))
    if "tolerance" not in words:
        raise UnclearError
    return words["tolerance"]


def _taken_from(table: ast.expr, merge: Merge) -> Merge:
    """The same by the names that the right table has before the call chooses columns, renames them, or makes them the
    index.
    """
    match table:
        case ast.Name(id=name):
            return merge._replace(table=name)
        case ast.Call(func=ast.Attribute(value=inner, attr="set_index"), args=[named]):
            return _taken_from(inner, merge._replace(right=_names(literal(named))))
        case ast.Subscript(value=inner, slice=ast.List() as chosen):
            return _taken_from(inner, merge._replace(taken=merge.taken or _names(literal(chosen))))
        case (
            ast.Call(func=ast.Attribute(value=inner, attr="rename"), args=[ast.Dict() as names])
            | ast.Call(
                func=ast.Attribute(value=inner, attr="rename"),
                keywords=[ast.keyword(value=ast.Dict() as names)],
            )
        ):
            before = {new: old for old, new in (literal(names) or {}).items()}
            right, taken = (
                tuple(before.get(name, name) for name in each) for each in (merge.right, merge.taken)
            )
            called = tuple((old, new) for new, old in before.items())
            return _taken_from(inner, merge._replace(right=right, taken=taken, called=called))
    return merge


def bare(table: ast.expr) -> ast.expr:
    """The right table of a join before the call chooses columns, renames them, or makes them the index."""
    match table:
        case (
            ast.Call(func=ast.Attribute(value=inner, attr="set_index" | "rename"))
            | ast.Subscript(value=inner, slice=ast.List())
        ):
            return bare(inner)
    return table


def of_mask(mask: ast.expr, writer: Writer) -> Merge:
    """The keys of a mask that asks whether a column's values are in a column of another frame; whether the rows are
    those that have such a key ("semi") or those that have none ("anti").

    Raises:
        UnclearError: it asks for something else.
    """
    match mask:
        case ast.UnaryOp(op=ast.Invert(), operand=inner):
            merge = of_mask(inner, writer)
            return merge._replace(how="semi" if merge.how == "anti" else "anti")
        case ast.Call(func=ast.Attribute(value=column, attr="isin" | "is_in"), args=[members]):
            found = _values_of(members, writer)
            key = writer.column_named(found)
            match found:
                case ast.Attribute(value=ast.Name(id=table)) | ast.Subscript(value=ast.Name(id=table)):
                    return Merge((writer.column_named(column),), (key,), "semi", table=table)
    raise UnclearError


def of_chosen_members(mask: ast.expr, writer: Writer) -> tuple[Merge, ast.expr]:
    """The same of a frame whose rows the code chooses first, `d[d.id.isin(e[e.late].id)]`; and that frame's code.

    Raises:
        UnclearError: it asks for something else.
    """
    match mask:
        case ast.UnaryOp(op=ast.Invert(), operand=inner):
            merge, chosen_of = of_chosen_members(inner, writer)
            return merge._replace(how="anti"), chosen_of
        case ast.Call(func=ast.Attribute(value=column, attr="isin" | "is_in"), args=[members]):
            match _values_of(members, writer):
                case ast.Subscript(
                    value=ast.Attribute(attr="loc") as rows,
                    slice=ast.Tuple(elts=[chosen, ast.Constant(value=str(key))]),
                ):
                    table: ast.expr = ast.Subscript(rows, chosen)
                case (
                    ast.Subscript(
                        value=ast.Subscript() | ast.Call() as table, slice=ast.Constant(value=str(key))
                    )
                    | ast.Attribute(value=ast.Subscript() | ast.Call() as table, attr=key)
                ):
                    pass
                case _:
                    raise UnclearError
            return Merge((writer.column_named(column),), (key,), "semi"), table
    raise UnclearError


def of_lookup(value: ast.expr, writer: Writer) -> tuple[ast.expr, Merge]:
    """What is looked up in another frame, `d.city.map(cities.set_index("name")["zone"])`, and by which of its columns.

    Raises:
        UnclearError: the code does something else.
    """
    match value:
        case ast.Call(
            func=ast.Attribute(value=subject, attr="map" | "replace" | "replace_strict"), args=[table, *_]
        ):
            key, column = _pairs(table, writer)
            match column:
                case ast.Attribute(value=ast.Name(id=name)) | ast.Subscript(value=ast.Name(id=name)):
                    names = writer.column_named(key), writer.column_named(column)
                    return subject, Merge((), names[:1], "left", taken=names[1:], table=name)
    raise UnclearError


def of_own_groups(value: ast.expr, writer: Writer) -> ast.expr:
    """`d.k.map(d.groupby("k").x.mean())` as `d.groupby("k").x.transform("mean")`, and numbers of rows alike.

    Raises:
        UnclearError: the code looks up something else.
    """
    match value:
        case ast.Call(func=ast.Attribute(value=subject, attr="map"), args=[table]):
            key = writer.column_named(subject)
            while isinstance(table, ast.Name):
                table = writer.assigned(table.id)
            match table:
                case ast.Call(
                    func=ast.Attribute(
                        value=ast.Attribute(value=ast.Call(func=ast.Attribute(attr="groupby"), args=[by]))
                        | ast.Subscript(
                            value=ast.Call(func=ast.Attribute(attr="groupby"), args=[by])
                        ) as groups,
                        attr=method,
                    ),
                    args=[],
                    keywords=[],
                ) if literal(by) == key:
                    return ast.Call(ast.Attribute(groups, "transform"), [ast.Constant(method)], [])
                case ast.Call(
                    func=ast.Attribute(
                        value=ast.Attribute(value=frame) | ast.Subscript(value=frame) as column,
                        attr="value_counts",
                    ),
                    args=[],
                    keywords=words,
                ) if writer.column_named(column) == key:
                    by = ast.Constant(key)
                    groups = ast.Subscript(ast.Call(ast.Attribute(frame, "groupby"), [by], []), by)
                    count = ast.Call(ast.Attribute(groups, "transform"), [ast.Constant("count")], [])
                    if not words:
                        return count
                    if [(word.arg, literal(word.value)) for word in words] == [("normalize", True)]:
                        return ast.BinOp(count, ast.Div(), ast.Call(ast.Attribute(column, "count"), [], []))
    raise UnclearError


def _pairs(table: ast.expr, writer: Writer) -> tuple[ast.expr, ast.expr]:
    """The columns of keys and values, of which code made a series or a dictionary."""
    match table:
        case ast.Name(id=name):
            return _pairs(writer.assigned(name), writer)
        case ast.Call(func=ast.Attribute(value=inner, attr="to_dict" | "copy"), args=[]):
            return _pairs(inner, writer)
        case ast.Call(
            func=ast.Name(id="dict"), args=[ast.Call(func=ast.Name(id="zip"), args=[key, column], keywords=_)]
        ):
            return key, column
        case ast.Subscript(
            value=ast.Call(func=ast.Attribute(value=frame, attr="set_index"), args=[key]), slice=column
        ):
            return ast.Subscript(frame, key), ast.Subscript(frame, column)
        case ast.Attribute(
            value=ast.Call(func=ast.Attribute(value=frame, attr="set_index"), args=[key]), attr=name
        ):
            return ast.Subscript(frame, key), ast.Subscript(frame, ast.Constant(name))
    raise UnclearError


def _values_of(node: ast.expr, writer: Writer) -> ast.expr:
    """The column of which code took the values."""
    match node:
        case ast.Call(func=ast.Attribute(value=inner, attr=method)) if method in _SAME_VALUES:
            return _values_of(inner, writer)
        case ast.Call(func=ast.Name(id="set" | "list"), args=[inner]):
            return _values_of(inner, writer)
        case ast.Name(id=name):
            with suppress(UnclearError):
                assigned = writer.assigned(name)
                if not isinstance(assigned, ast.Name):
                    return _values_of(assigned, writer)
    return node


def _names(given: object) -> tuple[str, ...]:
    listed = given if isinstance(given, (list, tuple)) else [given]
    names = tuple(each for each in listed if isinstance(each, str))
    if not names or len(names) < len(listed):
        raise UnclearError
    return names
