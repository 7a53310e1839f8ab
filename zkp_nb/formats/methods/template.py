"""A plan that holds for any data, and the one plan that it stands for once the categories in the data are known."""

from __future__ import annotations

import re
import typing
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from decimal import Decimal
from itertools import starmap
from typing import Annotated, Final, TypeAlias, TypeVar, cast

from pydantic import Field

from zkp_nb.errors import MethodError
from zkp_nb.formats.documents import is_printable
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import conditions_of
from zkp_nb.formats.plan.expressions import (
    NULL,
    TRUE,
    Call,
    Column,
    Expr,
    Literal,
    Node,
    Opaque,
    Unsupported,
    call,
    distinct_nodes,
    folded_on_nodes,
    nodes_of,
    sum_of,
)
from zkp_nb.formats.plan.guards import with_guards
from zkp_nb.formats.plan.sharing import MAX_SIZE, check_extent, check_limits, check_size
from zkp_nb.util.shared_work import shared_by

MAX_CATEGORIES: Final = 128
"""Of one rule."""

MAX_NODES: Final = 20_000
"""Operators and expressions of a template of version 1, which shares none."""

CATEGORY: Final = "category"
"""`category(rule)` is the current category of a rule."""

FOR_EACH: Final = "for_each"
"""`for_each(category(rule), x)` stands for one argument `x` for each category."""

FOLDS: Final = ("+", "and", "or", "least", "greatest")
"""The functions that take `for_each`. The order of their arguments does not matter."""

_FORMS: Final = {
    "number": re.compile(r"0|-?[1-9][0-9]{0,18}|-?(0|[1-9][0-9]{0,18})\.[0-9]{0,17}[1-9]"),
    "bool": re.compile("true|false"),
    "string": re.compile(".*", re.DOTALL),
}

Categories: TypeAlias = Mapping[str, Sequence[str]]
"""By the name of a rule, its values as the text of literals."""

Part = TypeVar("Part")


class CategoryRule(Node):
    """The distinct values, without null, of an expression over some rows.

    Attributes:
        rows: has that expression as its only column.
        drop_first: the least value gets no columns.
        values: the only values that the data may have, for code that treats them one by one. Otherwise None.
    """

    name: Annotated[str, Field(pattern=r"^[^{}]{1,100}$")]
    type: typing.Literal["string", "number", "bool"]
    rows: op.Project
    drop_first: bool = False
    values: tuple[str, ...] | None = None

    @property
    def token(self) -> str:
        """Stands for a category in the name of a column."""
        return f"{{{self.name}}}"

    @property
    def variable(self) -> Call:
        """Stands for a category in an expression."""
        return call(CATEGORY, Literal(type="string", value=self.name))

    def sorted_literals(self, values: Collection[str]) -> list[Literal]:
        """The values in ascending order.

        Raises:
            MethodError: there are none or too many, or one is not in the canonical form of its type.
        """
        if not 0 < len(values) <= MAX_CATEGORIES or not all(map(_FORMS[self.type].fullmatch, values)):
            raise MethodError(
                f"The categories of {self.token} must be 1 to {MAX_CATEGORIES} values of the type {self.type}.",
                todo="Use a group-by, which gives a row for each category.",
            )
        ascending = sorted({*values}, key=Decimal if self.type == "number" else str)
        return [Literal(type=self.type, value=value) for value in ascending]


class Note(Node):
    """The script's own name and place for a step, or for an expression in it. Nothing proves a note.

    Attributes:
        step: its number in `steps.step_numbers`.
        name: may be empty.
        cell: of a notebook, from 1; 0 for any other file.
    """

    step: Annotated[int, Field(ge=1, lt=2**31)]
    name: Annotated[str, Field(max_length=200)]
    file: Annotated[str, Field(min_length=1, max_length=400)]
    line: Annotated[int, Field(ge=1, lt=2**31)]
    cell: Annotated[int, Field(ge=0, lt=2**31)] = 0
    expr: Expr | None = None


class Template(Node):
    """The whole computation of one output.

    Attributes:
        plan: scans the sources by their names. A column whose name has a rule's token exists once for each category.
        notes: from version 2 of methods on.
    """

    plan: op.Project
    categories: Annotated[tuple[CategoryRule, ...], Field(max_length=16)] = ()
    notes: tuple[Note, ...] = Field(default=(), exclude_if=lambda notes: not notes)

    @property
    def plans(self) -> tuple[op.Project, ...]:
        """The plans of its rules, then its own."""
        return (*(rule.rows for rule in self.categories), self.plan)

    @property
    def sources(self) -> tuple[str, ...]:
        """The tables that it reads, in the order in which an instance first does."""
        plans = (self.plan, *(rule.rows for rule in self.categories))
        return tuple(dict.fromkeys(table for plan in plans for table in op.tables_of(plan)))

    @shared_by()
    def check(self, version: int = 2) -> None:
        """Refuses a template that is too large, or whose steps would not say what its instances do.

        Raises:
            MethodError: with the reason.
        """
        rules = self.categories
        if any(len(rule.rows.columns) != 1 or rule.values == () for rule in rules):
            raise MethodError("A rule for categories must have one column, and no empty list of values.")
        if len({rule.name for rule in rules}) < len(rules):
            raise MethodError("Two rules for categories have the same name.")
        if not all(is_printable(note.name + note.file) for note in self.notes):
            raise MethodError("A name in a note has an unprintable character.", todo="Rename it.")
        if version == 1:
            _check_node_limit(sum(1 for _ in nodes_of(self)))
        else:
            with as_method_error():
                check_limits(self)
                check_extent([condition.predicate for condition in conditions_of(*self.plans)])
        if not (rules or _has_placeholder(self.plan)):
            return
        # One category is enough to show whether each `category` and `for_each` has a meaning.
        labels = {
            rule.token: [_Label(rule.token, rule.variable, NULL, "")] for rule in rules if rule.values is None
        }
        for node in distinct_nodes((*rules, _Expansion(labels, sum_of).expand(self.plan, None))):
            if isinstance(node, Opaque):
                raise MethodError("The method leaves a column open.")
            if isinstance(node, Call) and node.function in (CATEGORY, FOR_EACH):
                raise MethodError("The method uses a category outside a repetition over its rule.")

    def with_sources(self, names: Mapping[str, str]) -> Template:
        """The template with other names for some of its sources."""
        rules = (
            rule.model_copy(update={"rows": op.with_renamed_tables(rule.rows, names)})
            for rule in self.categories
        )
        return Template(
            plan=op.with_renamed_tables(self.plan, names), categories=tuple(rules), notes=self.notes
        )

    def instance(self, categories: Categories, columns: Sequence[str]) -> op.Project:
        """The plan to prove. It has a proof only if these are exactly the categories in the data.

        Args:
            columns: those of the result. If they are the plan's, they give its order of columns.

        Raises:
            MethodError: as `CategoryRule.sorted_literals`, or the plan is too large.
        """
        guards = (
            _category_check_plan(rule, rule.sorted_literals(rule.values or categories.get(rule.name, ())))
            for rule in self.categories
        )
        plan = with_guards(self.expand(categories, columns), guards)
        with as_method_error():
            check_limits(plan)
        return plan

    def expand(
        self, categories: Categories, columns: Sequence[str], add: Callable[[Sequence[Expr]], Expr] = sum_of
    ) -> op.Project:
        """As `instance`, without the proof that the categories are right. `add` builds the sums of `for_each`."""
        labels = {}
        for rule in (rule for rule in self.categories if rule.values is None):
            literals = rule.sorted_literals(categories.get(rule.name, ()))[rule.drop_first :]
            patterns = [column.name for column in self.plan.columns if rule.token in column.name]
            labels[rule.token] = [
                _Label(
                    rule.token,
                    rule.variable,
                    literal,
                    _category_spelling(literal, rule.token, patterns, columns),
                )
                for literal in literals
            ]
        plan = _Expansion(labels, add).expand(self.plan, None) if labels else self.plan
        if sorted(column.name for column in plan.columns) != sorted(columns):
            return plan
        places = {name: place for place, name in enumerate(columns)}
        ordered = sorted(plan.columns, key=lambda column: places[column.name])
        return op.Project(input=plan.input, columns=tuple(ordered))


@folded_on_nodes
def _has_placeholder(node: Node, children: list[bool]) -> bool:
    is_repeated = isinstance(node, Call) and node.function in (CATEGORY, FOR_EACH)
    return is_repeated or isinstance(node, Opaque) or any(children)


def stated_categories(plan: op.Plan) -> dict[str, list[str]]:
    """The categories that a plan seems to be an instance for. Only comparing it with that instance confirms them."""
    categories = {}
    for operator in op.operators_of(plan):
        match operator:
            case op.Aggregate(
                measures=(_, op.Measure(name=name, arg=Call(args=(Call(function="in", args=values), *_))))
            ) if name.startswith("listed "):
                literals = (value for value in values if isinstance(value, Literal))
                categories[name.removeprefix("listed ")] = [literal.value for literal in literals]
    return categories


def category_groups(guard: op.Plan) -> op.Aggregate | None:
    """The distinct values that a plan names, if it is exactly the guard of a rule's categories."""
    match guard:
        case op.Project(
            input=op.Filter(
                input=op.Aggregate(
                    input=op.Aggregate(input=op.Project(columns=(_,)) as rows) as groups,
                    measures=(
                        _,
                        op.Measure(name=name, arg=Call(args=(Call(function="in", args=values), *_))),
                    ),
                )
            )
        ):
            rule = CategoryRule.model_construct(name=name.removeprefix("listed "), type="string", rows=rows)
            if guard == _category_check_plan(rule, [value for value in values if isinstance(value, Literal)]):
                return groups
    return None


@contextmanager
def as_method_error() -> Iterator[None]:
    """Reports a plan beyond the limits as a fault of its method."""
    try:
        yield
    except Unsupported as error:
        raise MethodError(error.what, todo=error.todo) from None


def _check_node_limit(nodes: int) -> None:
    if nodes > MAX_NODES:
        raise MethodError(
            f"The plan of an output has more than {MAX_NODES:,} operators and expressions.",
            todo="Split the output, or use a group-by, which gives a row for each category.",
        )


def _category_check_plan(rule: CategoryRule, literals: Sequence[Literal]) -> op.Plan:
    """One row without columns. It has a proof only if the rule has n distinct values, all among the n literals."""
    value, count = Column(name=rule.rows.columns[0].name), Literal(type="number", value=str(len(literals)))
    distinct = op.Aggregate(input=rule.rows, keys=(op.Named(name=value.name, expr=value),))
    if_listed = call("case", call("in", value, *literals), TRUE, NULL)
    measures = (
        op.Measure(name=f"distinct {rule.name}", function="count", arg=value),
        op.Measure(name=f"listed {rule.name}", function="count", arg=if_listed),
    )
    is_complete = call("and", *(call("=", Column(name=measure.name), count) for measure in measures))
    counts = op.Aggregate(input=distinct, measures=measures)
    return op.Project(input=op.Filter(input=counts, predicate=call("checked", is_complete, TRUE)), columns=())


def _category_spelling(
    literal: Literal, token: str, patterns: Sequence[str], columns: Collection[str]
) -> str:
    """A category in the names of columns. pandas writes `True`, and `2.0` if a column of integers has nulls."""
    text = literal.value
    is_integer = literal.type == "number" and "." not in text
    other = f"{text}.0" if is_integer else text.title() if literal.type == "bool" else text
    return other if patterns and patterns[0].replace(token, other) in columns else text


class _Label(typing.NamedTuple):
    token: str
    variable: Call
    literal: Literal
    spelling: str


class _Expansion:
    def __init__(self, labels: Mapping[str, Sequence[_Label]], add: Callable[[Sequence[Expr]], Expr]) -> None:
        self._labels, self._add = labels, add
        self._nodes = 0
        self._done: dict[tuple[Node, _Label | None], Node] = {}

    def expand(self, part: Part, label: _Label | None) -> Part:
        """A part of a plan, in which `label` is the current category."""
        if isinstance(part, tuple):
            copies = (copy for item in part for copy in self._copies(item, label))
            return cast(Part, tuple(starmap(self.expand, copies)))
        if not isinstance(part, Node):
            return part
        self._nodes += 1
        if self._nodes > MAX_SIZE:
            with as_method_error():
                check_size(self._nodes)
        if (part, label) in self._done:
            return cast(Part, self._done[part, label])
        if label and part == label.variable:
            return cast(Part, label.literal)
        node: Node = part
        repeats = any(
            _for_each_token(item) for _, value in node if isinstance(value, tuple) for item in value
        )
        if repeats and not (isinstance(node, Call) and node.function in FOLDS):
            raise MethodError(f"Only these functions can be taken over all categories: {', '.join(FOLDS)}.")
        fields = {field: self.expand(value, label) for field, value in node}
        if label and "name" in fields:
            fields["name"] = fields["name"].replace(label.token, label.spelling)
        if isinstance(part, Call) and repeats:
            args = fields["args"]
            if args and (part.function == "+" or len(args) == 1):
                return cast(Part, self._done.setdefault((node, label), self._add(args)))
        return cast(Part, self._done.setdefault((node, label), node.model_copy(update=fields)))

    def _copies(self, item: object, label: _Label | None) -> Iterator[tuple[object, _Label | None]]:
        labels: Sequence[_Label | None] = [label]
        if isinstance(item, op.Named | op.Measure):
            labels = next((own for token, own in self._labels.items() if token in item.name), labels)
        elif isinstance(item, Call) and (token := _for_each_token(item)) in self._labels:
            item, labels = item.args[1], self._labels[token]
        return ((item, current) for current in labels)


def _for_each_token(expr: object) -> str:
    """The token of the rule that a `for_each` repeats over; "" for any other expression."""
    match expr:
        case Call(function="for_each", args=(Call(function="category", args=(Literal(value=name),)), _)):
            return f"{{{name}}}"
    return ""
