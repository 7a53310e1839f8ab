"""Calls into the stand-ins of libraries. What they refuse becomes an unknown value, never the script's exception."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, ItemsView, Mapping, Sequence, ValuesView
from dataclasses import replace
from types import GeneratorType

from zkp_nb.errors import ZkpError
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas.cols import constant
from zkp_nb.frontends.pandas.conditions import require_ascending
from zkp_nb.frontends.pandas.construction import Blank, Transposed
from zkp_nb.frontends.pandas.groupby import GroupBy
from zkp_nb.frontends.pandas.index import NamedByData
from zkp_nb.frontends.pandas.loops import Turns
from zkp_nb.frontends.pandas.scalars import Row, Scalar
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.table import Level, Table, is_columns
from zkp_nb.frontends.polars import expressions
from zkp_nb.frontends.symbolic import Symbolic, Unknown
from zkp_nb.stories.compiler.control_flow import flow, heap
from zkp_nb.stories.compiler.control_flow.carried import Growing, extend_frame
from zkp_nb.stories.compiler.control_flow.guards import negate
from zkp_nb.stories.compiler.control_flow.iteration import KeyList, iterate
from zkp_nb.stories.compiler.control_flow.merging import is_scalar, note_change, with_none
from zkp_nb.stories.compiler.doubts import UNKNOWN_ROWS, raise_unless_assumed
from zkp_nb.stories.compiler.libraries.unknown_code import derive, gives_selection, run_callbacks, spoil_all
from zkp_nb.stories.compiler.objects import polars_values
from zkp_nb.stories.compiler.objects.constant_tables import constant_stand_in, is_constant_table
from zkp_nb.stories.compiler.objects.dictionaries import distinct_pairs
from zkp_nb.stories.compiler.objects.records import (
    cell,
    fields_of,
    frame_of_records,
    has_items,
    items_in,
    live_options,
    map_entries,
    table_of_list,
    tables_of_list,
    varies_by_row,
)
from zkp_nb.stories.compiler.objects.values import (
    ABSENT,
    Bound,
    Choice,
    Foreign,
    Items,
    Thunk,
    Value,
    is_constant,
    is_instance,
    is_open,
    options_of,
    parts_of,
    unknowns_in,
)
from zkp_nb.stories.compiler.session import current
from zkp_nb.util.reason_kinds import unsupported_call
from zkp_nb.util.reasons import Reason


class LibraryError(BaseException):
    """Carries an exception that the real library would raise past the stand-ins, which catch their own."""

    def __init__(self, error: Exception) -> None:
        self.error = error


def in_library(
    name: str, operation: Thunk, changed: Value = None, given: Sequence[Value] = (), *, is_text: bool = False
) -> Value:
    """Runs an operation of stand-ins.

    Args:
        name: what errors call it.
        changed: the object that it changes in place, if any.
        given: its arguments.
        is_text: see `derive`.
    """
    session, before = current(), heap.read(changed)
    session.count_operation()
    outer = session.calls.is_in_library, session.calls.is_on_scalars
    session.calls.is_in_library = True
    session.calls.is_on_scalars = all(
        isinstance(part, Scalar | Row) or not isinstance(part, Symbolic) for part in given
    )
    try:
        result = operation()
        _refuse_captured_row(result, given)
    except LibraryError as raised:
        raise raised.error from None
    except ZkpError as error:
        result = session.unknown(error.what, error.todo)
    except Exception as error:  # noqa: BLE001 - stand-ins raise whatever Python raises for an unknown argument.
        result = _unknown_for(name, error)
    finally:
        session.calls.is_in_library, session.calls.is_on_scalars = outer
    if isinstance(result, Unknown) and not isinstance(result, Growing):
        if given and _is_blank(given[0]) and flow.current_guard() is not True:
            flow.assume(False)  # Scripts return such a frame for data that they cannot use.
        result = derive([result], is_text=is_text)
        run_callbacks(given, result)
        spoil_all([changed], result)
        return result
    if isinstance(before, heap.StandInState) and not heap.has_same_contents(before, heap.read(changed)):
        note_change(changed, before)
    for reason in session.notes.origins.note([result, changed], session.location()):
        session.note_sides()
        if not is_text:
            flow.may_raise(Unknown(reason))
    owner = given[0] if given else None
    gives_none = polars_values.is_polars(owner) or (isinstance(owner, Table) and owner.container)
    return with_none(result) if gives_none else result


def _is_blank(value: Value) -> bool:
    return isinstance(value, Blank) or (isinstance(value, Table) and not value.cols)


def _refuse_captured_row(result: Value, given: Sequence[Value]) -> None:
    """In a callback a scalar is a column, which another table would take for one of its own."""
    if (
        isinstance(result, Table)
        and not result.group_scope
        and any(join.kind == "callback" for join in current().control.stack)
    ):
        exprs = (part.col.expr for part in parts_of(given) if isinstance(part, Scalar))
        has_group = any(isinstance(part, Table) and part.group_scope for part in parts_of(given))
        if has_group or any(map(varies_by_row, exprs)):
            current().calls.needs_loop = True
            raise Unsupported(
                "The function that is applied here combines its row or group with a whole table.",
                todo="Use a list comprehension or a `for` loop in place of `apply`, or use `merge`.",
            )


def _unknown_for(name: str, error: Exception) -> Foreign:
    if isinstance(error, KeyError):
        cause = f"{name} needs a column or label that is not there: {error}."
        return current().unknown(Reason(cause, code="missing-label"))
    return current().unknown(unsupported_call(name))


def settle(value: Value) -> Value:
    """The value in a form that stand-ins take: without choices, and without open lists or dictionaries."""
    if is_constant_table(value):
        return constant_stand_in(value)
    if isinstance(value, Choice):
        options = [option for _, option in live_options(value)]
        if len(options) == 1:
            return settle(options[0])
        if all(is_scalar(option) or isinstance(option, Unknown) for option in options):
            return Scalar(cell(value))
        raise Unsupported(
            "The type or the columns of a value depend on a branch on the data.",
            todo="Give it the same columns on both sides.",
        )
    if isinstance(value, dict):
        if is_open(value):
            return _table_of_dictionary(value)
        if is_constant(value):
            return value
        settled = {key: settle(item) for key, item in value.items()}
        return defaultdict(factory, settled) if (factory := _default_factory(value)) else settled
    if not isinstance(value, list | tuple | set) or (is_constant(value) and not any(map(is_instance, value))):
        return value
    if is_open(value) or any(map(_is_irregular_record, value)):
        return table_of_list([*value])
    return (tuple if isinstance(value, tuple) else list)(map(settle, value))


def _is_irregular_record(entry: Value) -> bool:
    """Whether an item of a list is a record that the stand-ins do not take as it is."""
    if isinstance(entry, Choice):
        return all(isinstance(option, list) or fields_of(option) for _, option in live_options(entry))
    return (
        not isinstance(entry, Symbolic)
        and bool(fields_of(entry))
        and (is_open(entry) or not isinstance(entry, dict))
    )


def _default_factory(dictionary: dict[Value, Value]) -> Callable[[], Value] | None:
    """What makes the value of a missing key, which `Series.map` uses too."""
    return int if isinstance(dictionary, Counter) else getattr(dictionary, "default_factory", None)


def _table_of_dictionary(dictionary: dict[Value, Value]) -> Value:
    """A series for a dictionary of scalars; for one of records, a frame with a column for each."""
    pairs = distinct_pairs(dictionary)
    records = [fields_of(option) for _, value in items_in(pairs) for _, option in options_of(value)]
    if records and all(records):
        return Transposed(
            frame_of_records(pairs, [*dict.fromkeys(it for record in records for it in record or ())])
        )
    frame = frame_of_records(map_entries(pairs, lambda pair: (pair[0], {"value": pair[1]})), ["value"])
    return frame.series(None, frame.col).but(default_factory=_default_factory(dictionary)).as_container(dict)


def call_stand_in(
    name: str,
    function: Callable[..., Value],
    args: Sequence[Value],
    options: Mapping[str, Value],
    changed: Value,
) -> Value:
    """Calls a function or method of a library."""

    def operation() -> Value:
        if (
            name == "concat"
            and args
            and (joined := _concat(function, args[0], args[1:], options)) is not None
        ):
            return joined
        given, named = [*map(settle, args)], {key: settle(value) for key, value in options.items()}
        # These make an unknown column. Any other might mistake an unknown value for a setting.
        if name not in ("assign", "insert", "DataFrame", "Series") and (
            unknowns := unknowns_in([given, named])
        ):
            raise Unsupported(current().joint_reason(unknowns))
        if args and isinstance(args[0], dict) and is_open(args[0]) and name in ("DataFrame", "from_dict"):
            return _frame_of_dictionary(given[0], *given[1:], **named)
        result = function(*given, **named)
        if name == "DataFrame" and isinstance(result, Table):
            _require_known_rows(*given, **named)
        elif name == "from_dict" and isinstance(result, Table):
            _require_known_rows(*given[:1] or [named["data"]])
        if (
            isinstance(result, GroupBy)
            and name == "groupby"
            and isinstance(named.get("by", [*given, 0][0]), list)
        ):
            return replace(result, by=KeyList(result.by))
        return result

    args = [
        [*argument] if isinstance(argument, Items | GeneratorType | ValuesView | ItemsView) else argument
        for argument in args
    ]
    if name == "DataFrame" and args and isinstance(args[0], Turns):
        args[0] = [*iterate(args[0])]
    for place, entries in enumerate(args):
        if _has_chosen_expressions(entries):

            def call_with(*chosen: Value, place: int = place) -> Value:
                listed = [entry for entry in chosen if entry is not ABSENT]
                return call_stand_in(
                    name, function, [*args[:place], listed, *args[place + 1 :]], options, changed
                )

            return flow.distribute(call_with, *entries)
    owners = [function.owner] if isinstance(function, Bound) else []
    result = in_library(f"`{name}`", operation, changed, [*owners, *args, *options.values()])
    if type(result) is Foreign:
        result.is_selection = gives_selection(name, [*args, *options.values()])
    return result


def _require_known_rows(data: Value = None, index: Value = None, *_: Value, **__: Value) -> None:
    """Takes the arguments of `pd.DataFrame`."""
    columns = data.values() if isinstance(data, dict) and index is None else ()
    unknowns = [column for column in columns if isinstance(column, Unknown)]
    if unknowns:
        raise_unless_assumed(UNKNOWN_ROWS, *unknowns)


def _has_chosen_expressions(entries: Value) -> bool:
    """Whether it is a list in which a branch on the data decides on an expression of polars."""
    choices = (
        [entry for entry in entries if isinstance(entry, Choice)] if isinstance(entries, list | tuple) else []
    )
    return any(isinstance(option, expressions.Expr) for choice in choices for _, option in choice.options)


def _frame_of_dictionary(table: Value, orient: str = "columns", columns: Value = None) -> Value:
    if isinstance(table, Transposed) and columns is None:
        return table.T if orient == "index" else table
    if orient != "index" or isinstance(table, Transposed):
        raise Unsupported(
            "The data decide which columns the table has.", todo="Give it the same ones in every case."
        )
    return table.to_frame(*columns or [0])


def _side_by_side(tables: Value) -> Value:
    """`concat(axis=1)` of a series for each group, with the group's key for its name. It is a pivot of their stack."""

    def with_name_as_level(named: Value) -> Value:
        if not isinstance(named, NamedByData) or any(
            level.col.kind == "time" for level in named.series.levels
        ):
            raise Unsupported(
                "The number of tables depends on the data, so they can only be stacked.",
                todo="Give each series its group's key as its name, or call `concat` without options, and `pivot`.",
            )
        return named.series.called(None).but(levels=[*named.series.levels, Level(None, named.name.col)])

    flow.leave_if(negate(has_items(tables)), ValueError("No objects to concatenate"))
    parts = tables_of_list(map_entries(tables, with_name_as_level))
    if len(parts) != 1:
        raise Unsupported("The series come from several loops.", todo="Stack them, and then call `pivot`.")
    (stack,) = parts
    # The columns of a pivot are sorted, while pandas keeps the order of the list.
    stack = stack.kept(require_ascending(stack, stack.levels[-1].col, constant(True)))
    labels = list(range(len(stack.levels) - 1))
    places = stack.as_type(Series, cols=[stack.places()])
    first_places = places.groupby(level=labels, dropna=False, observed=True).transform("min")
    wide = stack.but(levels=[Level("first place", first_places.col), *stack.levels]).unstack()
    return wide.droplevel(0)


def _concat(concat: Value, tables: Value, args: Sequence[Value], options: Mapping[str, Value]) -> Value:
    """`concat` of tables whose number depends on the data. None for any other."""
    if isinstance(tables, dict) and is_open(tables):
        (name,) = options.get("names", [None])[:1]
        options = {key: value for key, value in options.items() if key != "names"}
        pairs = distinct_pairs(tables)
        tables = map_entries(
            pairs, lambda pair: pair[1].but(levels=[Level(name, cell(pair[0])), *pair[1].levels])
        )
    if not isinstance(tables, list | tuple) or not tables:
        return None
    if not is_open(tables) and any(isinstance(table, Choice) for table in tables):
        return flow.distribute(
            lambda *chosen: call_stand_in("concat", concat, [chosen, *args], options, None), *tables
        )
    if not is_open(tables) and not isinstance(tables[0], Growing):
        return None
    if not args and options.keys() == {"axis"} and is_columns(options["axis"]):
        return _side_by_side(tables)
    is_stacking = options.get("how", "vertical").startswith(("vertical", "diagonal"))
    if (
        args
        or not is_stacking
        or is_columns(options.get("axis"))
        or options.keys() & {"keys", "join"}
        or options.get("sort")
    ):
        raise Unsupported(
            "The number of tables depends on the data, so they can only be stacked.",
            todo="Add the key as a column, call `concat` without options, and then `pivot`.",
        )
    if isinstance(tables[0], Growing):
        return extend_frame(tables[0], tables_of_list(tables[1:]), options.get("ignore_index", False))
    flow.leave_if(negate(has_items(tables)), ValueError("No objects to concatenate"))
    parts = tables_of_list(map_entries(tables, lambda table: None if isinstance(table, Blank) else table))
    if len({frozenset(part.columns) for part in parts if part.ndim == 2}) > 1:
        raise Unsupported(
            "The data decide which columns the table has.", todo="Give all parts the same columns."
        )
    first = next(items_in(tables))
    return concat([polars_values.like(first, part) for part in parts], **options)
