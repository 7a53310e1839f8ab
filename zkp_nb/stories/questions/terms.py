"""Writes the expressions of plans in terms of source columns, so that those of two methods can be compared.

A *term* is an expression without checks whose only columns are those of sources. In
`staff.assign(rate=staff.pay / staff.hours).rate.mean()`, the mean takes the term `pay / hours`, whatever the script
calls it and whichever library computes it.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.formats.documents import sha256_hex
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import conditions_of, is_check, is_guard, without_checks
from zkp_nb.formats.plan.expression_text import Sql, identifier, to_sql
from zkp_nb.formats.plan.expressions import (
    NULL,
    TRUE,
    Call,
    Column,
    Expr,
    Literal,
    call,
    columns_of,
    conjuncts,
    content_text,
    substitute,
    walk,
)
from zkp_nb.formats.plan.sharing import tree_size
from zkp_nb.stories.questions.joins import optional_sides

MAX_PRINTED: Final = 300
"""The most operators and operands of a term that is shown to a person."""

_MARK: Final = "\0"
"""Separates the name of a table, which cannot hold it, from that of a column. Other terms have no table."""

POSITION: Final = Column(name=f"{_MARK}row number")
"""The place of a row in its file, or the first such place in a group."""

GROUPED: Final = Column(name=f"{_MARK}aggregate")
"""Any other column of a grouped table."""

Partners: TypeAlias = tuple[Expr, tuple[frozenset[Expr], ...]]
"""The step of a join, and the history of each of its `optional_sides`."""


class Relation(NamedTuple):
    """What an operator yields.

    Attributes:
        terms: the term of each column.
        is_grouped: all its rows are computed from aggregates.
        history: the filters and the `step_of` each operator that chose its rows.
    """

    terms: Mapping[str, Expr]
    is_grouped: bool = False
    history: frozenset[Expr] = frozenset()


class Terms:
    """The terms of some plans over the same tables."""

    def __init__(self, schemas: op.Schemas) -> None:
        self.schemas = schemas
        self._relations: dict[op.Plan, Relation] = {}

    def relation(self, plan: op.Plan) -> Relation:
        """What a plan yields."""
        if plan not in self._relations:
            for operator in op.operators_of(plan):
                if operator not in self._relations:
                    self._relations[operator] = self._relation(operator)
        return self._relations[plan]

    def term(self, operator: op.Plan, expr: Expr) -> Expr:
        """The term of one of an operator's expressions."""
        inputs = [self.relation(source).terms for source in op.inputs_of(operator)]
        terms = {Column(name=name): own[name] for name in columns_of(expr) for own in inputs if name in own}
        return substitute(without_checks(expr), terms)

    def reads_rows(self, operator: op.Plan) -> bool:
        """Whether one of its inputs has source rows, and not groups."""
        return not all(self.relation(source).is_grouped for source in op.inputs_of(operator))

    def checks(self, operator: op.Plan) -> Iterator[tuple[Expr, Expr]]:
        """Yields the terms of the condition and the value of each check of an operator."""
        for check in filter(is_check, op.parts_of(operator)):
            yield self.term(operator, check.args[0]), self.term(operator, check.args[1])

    def branch_checks(self, operator: op.Plan) -> Iterator[tuple[Expr, Expr]]:
        """Yields the condition of each check that only some rows reach, and what it requires of all rows."""
        for condition in conditions_of(operator):
            if condition.operator == operator and condition.where != TRUE:
                yield self.term(operator, condition.holds), self.term(operator, condition.predicate)

    def step_of(self, operator: op.Plan) -> Expr:
        """A term that two joins, or two unions, share if they combine the same tables in the same way."""
        inputs = op.inputs_of(operator)
        tables = [call("tables", *map(_text, sorted(op.tables_of(source)))) for source in inputs]
        if isinstance(operator, op.Join):
            return call(operator.how, *tables, self.term(operator, operator.on))
        return call(operator.op, *tables)

    def partners_of(self, join: op.Join) -> Partners:
        """What chose the rows of each side whose absence a join shows."""
        histories = (self.relation(side).history - {TRUE} for side in optional_sides(join))
        return self.step_of(join), tuple(histories)

    def _relation(self, operator: op.Plan) -> Relation:
        if isinstance(operator, op.Scan):
            terms: dict[str, Expr] = {
                name: source_column(operator.table, name) for name in self.schemas[operator.table]
            }
            return Relation(terms if operator.position is None else terms | {operator.position: POSITION})
        first, *others = map(self.relation, op.inputs_of(operator))
        match operator:
            case op.Filter():
                added = (self.term(operator, part) for part in conjuncts(operator.predicate))
                return first._replace(history=first.history.union(added))
            case op.Project():
                return first._replace(
                    terms={own.name: self._column(operator, own) for own in operator.columns}
                )
            case op.Aggregate():
                terms = {key.name: self._grouped(operator, [key.expr]) for key in operator.keys}
                terms |= {
                    own.name: self._grouped(operator, filter(None, [own.arg])) for own in operator.measures
                }
                return Relation(terms, is_grouped=True)
            case op.Window():
                terms = {own.name: self._window(operator, own) for own in operator.measures}
                return first._replace(terms={**first.terms, **terms})
            case op.Regress():
                return Relation({output.name: GROUPED for output in operator.outputs}, is_grouped=True)
            case op.Predict():
                return Relation({**first.terms, **{output.name: GROUPED for output in operator.outputs}})
            case op.Sort():
                return first._replace(history=first.history | {GROUPED}) if operator.limit else first
        return self._combined(operator, [first, *others])

    def _combined(self, operator: op.Plan, inputs: Sequence[Relation]) -> Relation:
        is_grouped = all(source.is_grouped for source in inputs)
        history = frozenset[Expr]().union(*(source.history for source in inputs))
        if not any(map(is_guard, op.inputs_of(operator))):
            history |= {self.step_of(operator)}
        if isinstance(operator, op.Join):
            joined = {**inputs[0].terms, **inputs[1].terms, **dict(self._markers(operator))}
            return Relation(joined, is_grouped, history)
        terms: dict[str, Expr] = {}
        for name, *stacked in zip(
            inputs[0].terms, *(source.terms.values() for source in inputs), strict=False
        ):
            if POSITION in stacked:
                terms[name] = POSITION
            else:
                terms[name] = GROUPED if is_grouped else call("union", *stacked)
        return Relation(terms, is_grouped, history)

    def _markers(self, join: op.Join) -> Iterator[tuple[str, Expr]]:
        """Yields the constants that an outer join makes null in some rows. They then tell which rows have a partner."""
        for side in optional_sides(join):
            for name, term in self.relation(side).terms.items():
                if not columns_of(term):
                    yield name, call("case", self.term(join, join.on), term, NULL)

    def _column(self, operator: op.Project, column: op.Named) -> Expr:
        if self.reads_rows(operator):
            return self.term(operator, column.expr)
        return self._grouped(operator, [column.expr])

    def _grouped(self, operator: op.Plan, exprs: Iterable[Expr]) -> Expr:
        return POSITION if any(has_position(self.term(operator, expr)) for expr in exprs) else GROUPED

    def _window(self, operator: op.Window, measure: op.Measure) -> Expr:
        if not self.reads_rows(operator):
            return self._grouped(operator, filter(None, [measure.arg]))
        order = [self.term(operator, key.expr) for key in measure.order]
        if measure.function == "row_number" and not operator.partition and order == [POSITION]:
            return POSITION
        # A window depends on which rows it sees, so its term holds the history of those rows.
        history = sorted(map(content_text, self.relation(operator.input).history))
        unnamed = measure.model_copy(update={"name": ""})
        parts = op.map_expressions((unnamed, *operator.partition), lambda expr: self.term(operator, expr))
        return call(
            "window", _text(measure.function), _text(sha256_hex(content_text([history, parts]).encode()))
        )


class Vocabulary:
    """The terms and the steps that an article applies to source rows.

    Attributes:
        checks: its conditions, each with the value that it guards.
        steps: its joins and unions.
    """

    def __init__(self, article: Method) -> None:
        self._terms = Terms(article.schemas)
        self._known: set[Expr] = set()
        self._used: dict[Expr, None] = {}
        self.checks: set[tuple[Expr, Expr]] = set()
        self.branch_checks: set[tuple[Expr, Expr]] = set()
        self.steps: set[Expr] = set()
        self.partners: set[Partners] = set()
        plans = (plan for template in article.outputs.values() for plan in grouping_plans(template))
        for operator in dict.fromkeys(operator for plan in plans for operator in op.operators_of(plan)):
            if self._terms.reads_rows(operator):
                self._add_operator(operator)

    def __contains__(self, term: object) -> bool:
        return term in self._known

    def has_column(self, table: str, column: str) -> bool:
        """Whether the article uses the values of a column."""
        return source_column(table, column) in self._known

    def formulas(self) -> list[Expr]:
        """The whole formulas by which it groups or which it aggregates, as far as an asker could write them."""
        formulas = (term for term in self._used if isinstance(term, Call) and term in self._known)
        return [
            term
            for term in formulas
            if tree_size(term) <= MAX_PRINTED
            and not any(
                isinstance(part, Call) and part.function in ("window", "category") for part in walk(term)
            )
        ]

    def _add_operator(self, operator: op.Plan) -> None:
        self.checks.update(self._terms.checks(operator))
        self.branch_checks.update(self._terms.branch_checks(operator))
        if isinstance(operator, op.Join | op.Union):
            self.steps.add(self._terms.step_of(operator))
        if isinstance(operator, op.Join):
            self.partners.add(self._terms.partners_of(operator))
        # A column that is only passed on, or only tells duplicates apart, is not used for its values.
        if isinstance(operator, op.Project | op.Window):
            return
        for expr in op.expressions_of(operator):
            term = self._terms.term(operator, expr)
            self._add_term(term)
            if isinstance(operator, op.Aggregate | op.Regress):
                self._used[term] = None

    def _add_term(self, term: Expr) -> None:
        pending = [term]
        seen = set[Expr]()
        while pending:
            part = pending.pop()
            if part in seen or part in self._known:
                continue
            seen.add(part)
            if columns_of(part).isdisjoint((POSITION.name, GROUPED.name)):
                self._known.add(part)
            # `dropna()` tests every column, and that must not open them all.
            if isinstance(part, Call) and part.function != "is_null":
                pending += part.args


def grouping_plans(template: Template) -> list[op.Plan]:
    """Its plans, with each rule for categories as the group-by that it amounts to."""
    rules = (rule.rows for rule in template.categories)
    return [*(op.Aggregate(input=rows.input, keys=rows.columns) for rows in rules), template.plan]


def source_column(table: str, column: str) -> Column:
    """The term of a column of a source."""
    return Column(name=f"{table}{_MARK}{column}")


def table_and_column(name: str) -> tuple[str, str]:
    """The inverse of `source_column`, given the name in its term. The table is "" for `POSITION` and `GROUPED`."""
    table, _, column = name.partition(_MARK)
    return table, column


def has_position(term: Expr) -> bool:
    """Whether a term depends on the place of a row."""
    return POSITION.name in columns_of(term)


def term_text(term: Expr) -> str:
    """A term as SQL. It must have at most `MAX_PRINTED` parts."""
    columns = {name: Sql(identifier(table_and_column(name)[1])) for name in columns_of(term)}
    return to_sql(term, columns).text


def _text(value: str) -> Literal:
    return Literal(type="string", value=value)
