"""Each column as a formula over one row of a root table, in the words by which a policy names it.

A `Term` says what a symbol means for an evaluation: a score, a statistic of drawn rows, the code of a category.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from typing import Final

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expression_text import Sql, identifier, to_sql
from zkp_nb.formats.plan.expressions import Column, call
from zkp_nb.verification.auditing.flow_graph import Derivation, FlowGraph
from zkp_nb.verification.auditing.root_views import RootViews
from zkp_nb.verification.flow.draws import Part
from zkp_nb.verification.flow.operators import join_keys, prediction_of
from zkp_nb.verification.flow.symbols import ONE, ONE_ROW, TOLERANCE, YES, Kind, Rows, Symbol, window_of

_MAX_TEXT: Final = 2000
_STATISTICS: Final = ("avg", "var_pop", "var_samp", "min", "max", "quantile")


@dataclass(frozen=True, eq=False, repr=False)
class Term:
    """A formula. Equal formulas of one `Formulas` are one object, so shared parts are never expanded.

    Attributes:
        kind: a function of plans, or in capitals: COLUMN of the root, LITERAL, PARAMETER of a model, its SCORE or
            CLASS of features, a STATISTIC, CATEGORY or category CODE that is learned from `rows`, ROUNDED, UNKNOWN.
        name: of the column, parameter or statistic; the number of the score or category; the literal as SQL.
        sql: how a policy names it; None if it is unknown or too long.
    """

    kind: str
    args: tuple[Term, ...] = ()
    name: str = ""
    model: str = ""
    rows: Part | None = None
    sql: Sql | None = None

    def walk(self, ends: Collection[str] = ()) -> list[Term]:
        """Its distinct parts, without the arguments of the kinds in `ends`."""
        queue, seen = [self], {self}
        for term in queue:
            if term.kind not in ends:
                queue += [arg for arg in dict.fromkeys(term.args) if arg not in seen]
                seen.update(term.args)
        return queue


UNKNOWN: Final = Term("UNKNOWN")


def _build_term(kind: str, args: tuple[Term, ...], name: str, model: str, rows: Part | None) -> Term:
    texts = {str(at): arg.sql for at, arg in enumerate(args) if arg.sql}
    sql: Sql | None
    if kind in ("SCORE", "CLASS"):
        sql = Sql(f"{kind.lower()}({name})")
    elif len(texts) < len(args) or sum(len(text.text) for text in texts.values()) > _MAX_TEXT:
        sql = None
    elif kind in ("COLUMN", "LITERAL", "PARAMETER"):
        sql = Sql({"COLUMN": identifier(name), "LITERAL": name}.get(kind, f"model.{identifier(name)}"))
    elif kind.isupper():
        sql = Sql(f"{'' if kind == 'STATISTIC' else kind.lower()}{name}({texts['0'].text})")
    else:
        sql = to_sql(call(kind, *(Column(name=at) for at in texts)), texts)
    return Term(kind, args, name, model, rows, sql)


class Formulas:
    """The formulas of all tables on one root. The sender can add derivations, so all must agree.

    Args:
        models: the ids of the models.
        sources: tables that extend the root by position if they have its length and other columns, as `y` does `X`.
    """

    def __init__(
        self, graph: FlowGraph, root: str, models: Collection[str], sources: Collection[str] = ()
    ) -> None:
        self._graph, self._models = graph, models
        self._intern, self._term_of = cache(_build_term), cache(self._read)
        self.views = RootViews(graph, root, sources, self._agree)

    def of_table(self, table: str) -> Mapping[str, Term]:
        """Returns the formula of each column."""
        if self.views.view(table) is None:
            return dict.fromkeys(self._graph.columns(table), UNKNOWN)
        return {name: self._term_of(value) for name, value in self.views.relation(table).columns.items()}

    def of_plan(
        self, plan: op.Plan, whole: op.Plan, step: Derivation
    ) -> tuple[Part | None, Mapping[str, Term]]:
        """Returns the drawn rows of a plan, and its formulas. The tables of `whole` are the inputs of the step."""
        relation = self.views.plan_result(plan, whole, step)
        formulas = {name: self._term_of(value) for name, value in relation.columns.items()}
        return self.views.draws.part_of(relation.rows), formulas

    def _agree(self, values: Sequence[Symbol]) -> bool:
        return len({*map(self._term_of, values)}) == 1

    def _make(
        self, kind: str, *args: Term, name: str = "", model: str = "", rows: Part | None = None
    ) -> Term:
        return self._intern(kind, args, name, model, rows)

    def _read(self, value: Symbol) -> Term:
        value = value.as_written or value
        if literal := value.literal:
            return self._make("LITERAL", name=to_sql(literal, {}).text)
        match value:
            case Symbol(Kind.COLUMN, _, name, Rows() as rows):
                if rows == self.views.rows:
                    return self._make("COLUMN", name=name)
                if rows.unit.name == ONE_ROW and rows.unit.table in self._models:
                    return self._make("PARAMETER", name=name, model=rows.unit.table)
            case Symbol(Kind.ROUNDED, (exact,), name):
                return (
                    self._term_of(exact) if name == TOLERANCE else self._make("ROUNDED", self._term_of(exact))
                )
            case Symbol(Kind.COMPUTED) if prediction := prediction_of(value):
                features = map(self._term_of, prediction.features)
                kind, score = ("CLASS", "") if prediction.score is None else ("SCORE", str(prediction.score))
                return self._make(kind, *features, name=score, model=prediction.model)
            case Symbol(Kind.STATISTIC, rows=Rows() as rows):
                return self._statistic(value, rows)
            case Symbol(Kind.JOINED, (looked_up, link)):
                return self._looked_up(looked_up, link)
            case Symbol(Kind.GROUP_KEY, (key, _)):
                return self._term_of(key)
            case Symbol(Kind.NUMBER) if code := self._code(value):
                return self._make("-", code, self._term_of(ONE))
            case Symbol("+", (number, one)) if one == ONE and (code := self._code(number)):
                return code
            case Symbol(function, args) if not isinstance(function, Kind):
                return self._call(function, [*map(self._term_of, args)])
        return UNKNOWN

    def _categories(self, rows: Rows | None) -> tuple[Symbol, Part] | None:
        """Returns the key and the drawn rows, if these are all groups of such rows by one key."""
        match rows:
            case Rows(Symbol(Kind.GROUPS, (key,), _, Rows() as grouped), (), conditions) if not conditions:
                part = self.views.draws.part_of(grouped)
                return (key, part) if part else None
        return None

    def _code(self, number: Symbol) -> Term | None:
        """Returns the code of a category, from 1, if a row number counts the categories in ascending order."""
        categories = self._categories(number.rows) if number.kind == Kind.NUMBER else None
        if categories is None or number.rows is None:
            return None
        key, part = categories
        order = [
            step.args[0] if step.kind == Kind.NULLS_FIRST else step
            for step in number.args
            if step.kind != Kind.TIE
        ]
        is_ascending = order == [Symbol(Kind.GROUP_KEY, (key, number.rows.unit))]
        return self._make("CODE", self._term_of(key), rows=part) if is_ascending else None

    def _looked_up(self, value: Symbol, link: Symbol) -> Term:
        """Only a model's parameters and the code of a row's own category are followed through a join."""
        term, categories = self._term_of(value), self._categories(link.rows)
        if link.rows is None:
            return UNKNOWN
        if link.args[0] == YES and link.rows == Rows(link.rows.unit) and link.rows.unit.name == ONE_ROW:
            return term
        match join_keys(link.args[0]):
            case [(ours, theirs)] if categories and theirs.kind == Kind.GROUP_KEY:
                key = self._term_of(categories[0])
                is_code = "CODE" in (
                    term.kind,
                    *(arg.kind for arg in term.args[:1] if value.kind == Kind.NUMBER),
                )
                return term if is_code and key.sql and self._term_of(ours) is key else UNKNOWN
        return UNKNOWN

    def _statistic(self, statistic: Symbol, rows: Rows) -> Term:
        measured, groups, order = statistic.args
        settings, term = window_of(statistic), self._term_of(measured)
        if groups.args or settings.distinct or any(bound is not None for bound in settings.frame):
            return UNKNOWN
        if (
            rows == Rows(rows.unit)
            and rows.unit.name == ONE_ROW
            and statistic.name in ("sum", "first", "min", "max")
        ):
            return term
        if categories := self._categories(rows):
            key, part = self._term_of(categories[0]), categories[1]
            match statistic.name, term:
                case "first", Term(
                    "case", (Term("=", (tested, category)), chosen, Term("LITERAL", _, "NULL"))
                ):
                    is_category = tested is chosen is key and (category.kind, category.rows) == (
                        "CATEGORY",
                        part,
                    )
                    return category if is_category else UNKNOWN
        drawn = self.views.draws.part_of(rows)
        if drawn and statistic.name in _STATISTICS and not order.args:
            return self._make("STATISTIC", term, name=statistic.name + settings.fraction, rows=drawn)
        return UNKNOWN

    def _call(self, function: str, args: Sequence[Term]) -> Term:
        match function, args:
            case "=", [
                Term("-", (Term("CODE") as code, Term("LITERAL", _, "1"))),
                Term("LITERAL", _, number),
            ]:
                category = self._make("CATEGORY", *code.args, name=number, rows=code.rows)
                return self._make("=", *code.args, category)
            case "+", [weighted, Term("PARAMETER") as intercept] if score := self._match_linear_score(
                weighted, intercept
            ):
                return score
        return self._make(function, *args)

    def _match_linear_score(self, weighted: Term, intercept: Term) -> Term | None:
        """The score of a linear model, if the sum has each coefficient of the intercept's target once, in order."""
        names = self._graph.columns(intercept.model)
        intercepts = [name for name in names if name.startswith("intercept_")]
        if intercept.name not in intercepts:
            return None
        width = sum(name.startswith("coef_") for name in names) // len(intercepts)
        target, features = intercepts.index(intercept.name), list[Term]()
        for at, product in enumerate(_summands(weighted), target * width):
            coefficient = self._make("PARAMETER", name=f"coef_{at}", model=intercept.model)
            if product.kind != "*" or product.args[1:] != (coefficient,):
                return None
            features.append(product.args[0])
        if len(features) != width or intercept.name != f"intercept_{target}":
            return None
        return self._make("SCORE", *features, name=str(target), model=intercept.model)


def _summands(term: Term) -> Iterator[Term]:
    if term.kind == "+":
        for arg in term.args:
            yield from _summands(arg)
    else:
        yield term
