"""Each column as a formula over one row of a root table, through all steps. What cannot be followed is unknown."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from typing import Final, NamedTuple

from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expression_text import Sql, identifier, to_sql
from zkp_nb.formats.plan.expressions import TRUE, Call, Column, Expr, Literal, call
from zkp_nb.formats.plan.sharing import check_size, tree_size
from zkp_nb.verification.auditing.flow_graph import Derivation
from zkp_nb.verification.auditing.parts import Part, Parts

_MAX_TEXT: Final = 2000
_STATISTICS: Final = ("avg", "var_pop", "var_samp", "min", "max", "quantile")


@dataclass(frozen=True, eq=False, repr=False)
class Term:
    """A formula. Equal formulas of one `Terms` are one object, so shared parts are never expanded.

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


class Relation(NamedTuple):
    """The result of an operator.

    Attributes:
        rows: the rows of the root that it has, each once; None if that is not shown.
        key: if set, it has one row for each value of this formula in `rows` instead.
        is_scalar: it has exactly one row.
    """

    columns: Mapping[str, Term]
    rows: Part | None = None
    key: Term | None = None
    is_scalar: bool = False


class Terms:
    """The formulas of all tables on one root.

    Args:
        models: the ids of the models.
        sources: tables that extend the root by position if they have its length and other columns, as `y` does `X`.
    """

    def __init__(self, parts: Parts, models: Collection[str], sources: Collection[str] = ()) -> None:
        self.parts, self._graph, self._models = parts, parts.graph, models
        self._intern = cache(_build_term)
        self._tables: dict[str, dict[str, Term]] = {}
        records, taken = parts.graph.trace.records, set[str]()
        for table in (parts.root, *sources):
            names = parts.graph.columns(table)
            if records[table].n_rows == records[parts.root].n_rows and taken.isdisjoint(names):
                taken.update(names)
                parts.align_with_root(table)
                self._tables[table] = {name: self._make("COLUMN", name=name) for name in names}
        self.roots = {*self._tables}

    def _make(
        self, kind: str, *args: Term, name: str = "", model: str = "", rows: Part | None = None
    ) -> Term:
        return self._intern(kind, args, name, model, rows)

    def of_table(self, table: str) -> Mapping[str, Term]:
        """The formula of each column. The sender can add derivations, so all must agree."""
        if table not in self._tables:
            names = self._graph.columns(table)
            self._tables[table] = dict.fromkeys(names, UNKNOWN)  # Derivations can form cycles.
            steps = self._graph.derivations(table) if self.parts.view(table) else ()
            versions = [self._step_terms(names, step) for step in steps]
            for name in names:
                if len(terms := {version.get(name, UNKNOWN) for version in versions}) == 1:
                    self._tables[table][name] = terms.pop()
        return self._tables[table]

    def _step_terms(self, names: list[str], step: Derivation) -> dict[str, Term]:
        statement = step.edge.statement
        if not step.edge.proven:
            return {}
        if isinstance(statement, PlanStatement) and statement.version > 1:
            terms = self.relation_of(statement.traced_plan, statement.traced_plan, step).columns.values()
            return {
                name: self._make("ROUNDED", term) if name in statement.rounds else term
                for name, term in zip(names, terms, strict=True)
            }
        carried = [rows for rows in step.flow.carried if rows.table == step.edge.inputs[0]][:1]
        return {new: self.of_table(rows.table)[old] for rows in carried for new, old in rows.names.items()}

    def relation_of(self, plan: op.Plan, whole: op.Plan, step: Derivation) -> Relation:
        """The result of an operator. `whole` is the plan whose tables are the inputs of the step."""
        check_size(tree_size(whole))
        tables = dict(zip(op.tables_of(whole), step.edge.inputs, strict=True))
        view = self.parts.operator_view(plan, whole, step)
        if isinstance(plan, op.Scan):
            table, position = tables[plan.table], {plan.position: UNKNOWN} if plan.position else {}
            if table in self._models and self._graph.trace.records[table].n_rows == 1:
                own = {
                    name: self._make("PARAMETER", name=name, model=table)
                    for name in self._graph.columns(table)
                }
                return Relation(own | position, is_scalar=True)
            return Relation({**self.of_table(table), **position}, view.part if view else None)
        first, *others = (self.relation_of(child, whole, step) for child in op.inputs_of(plan))
        known, rows = first.columns, view.part if view and first.rows else None
        match plan:
            case op.Project():
                return first._replace(
                    columns={new.name: self._term_of(new.expr, known) for new in plan.columns}
                )
            case op.Filter() | op.Sort() | op.Join(how="semi" | "anti"):
                return Relation(known, rows)
            case op.Predict():
                features, outputs = [self._term_of(expr, known) for expr in plan.features], {}
                for output in plan.outputs:
                    kind, name = ("CLASS", "") if output.score is None else ("SCORE", str(output.score))
                    outputs[output.name] = self._make(kind, *features, name=name, model=tables[plan.model])
                return first._replace(columns={**known, **outputs})
            case op.Window():
                measures = {
                    new.name: UNKNOWN if plan.partition else self._measure_term(new, first)
                    for new in plan.measures
                }
                return first._replace(columns={**known, **measures})
            case op.Aggregate(keys=()):
                return Relation(
                    {new.name: self._measure_term(new, first) for new in plan.measures}, is_scalar=True
                )
            case op.Aggregate(keys=(key,), measures=()):
                term = self._term_of(key.expr, known)
                return Relation({key.name: term}, first.rows, term)
            case op.Join():
                (right,) = others
                if plan.on == TRUE and right.is_scalar and plan.how in ("left", "inner"):
                    return first._replace(columns={**known, **right.columns})
                if self.parts.joins_same_row(plan, whole, step):
                    return Relation({**known, **right.columns}, rows)
                codes = self._category_codes(plan, first, right)
                return Relation(
                    {**known, **dict.fromkeys(right.columns, UNKNOWN), **codes}, rows if codes else None
                )
        schemas = {name: self._graph.columns(table) for name, table in tables.items()}
        return Relation(dict.fromkeys(op.names_of(plan, schemas), UNKNOWN))

    def _category_codes(self, join: op.Join, left: Relation, right: Relation) -> dict[str, Term]:
        """The codes that an encoder's join finds for each row's own category."""
        match join.on:
            case Call(function="=" | "not_distinct", args=(value, Column(name=key))) if join.how == "left":
                if (
                    self._term_of(value, left.columns) is right.key is right.columns.get(key)
                    and right.key.sql
                ):
                    return {name: term for name, term in right.columns.items() if term.kind == "CODE"}
        return {}

    def _measure_term(self, measure: op.Measure, source: Relation) -> Term:
        arg = self._term_of(measure.arg, source.columns) if measure.arg else UNKNOWN
        if measure.frame != (None, None) or measure.distinct:
            return UNKNOWN
        if source.is_scalar and measure.function in ("sum", "first", "min", "max"):
            return arg
        if source.rows and source.key:
            order = [(self._term_of(key.expr, source.columns), key.descending) for key in measure.order]
            match measure.function, arg:
                case "row_number", _ if order == [(source.key, False)]:
                    return self._make("CODE", source.key, rows=source.rows)
                case "first", Term(
                    "case", (Term("=", (source.key, category)), source.key, Term("LITERAL", _, "NULL"))
                ):
                    return (
                        category if category.rows == source.rows and category.kind == "CATEGORY" else UNKNOWN
                    )
        elif source.rows and measure.function in _STATISTICS and not measure.order:
            return self._make("STATISTIC", arg, name=measure.function + measure.fraction, rows=source.rows)
        return UNKNOWN

    def _term_of(self, expr: Expr, known: Mapping[str, Term]) -> Term:
        if isinstance(expr, Literal):
            return self._make("LITERAL", name=to_sql(expr, {}).text)
        if not isinstance(expr, Call):
            return known.get(expr.name, UNKNOWN) if isinstance(expr, Column) else UNKNOWN
        args = [self._term_of(arg, known) for arg in expr.args]
        match expr.function, args:
            case "=", [
                Term("-", (Term("CODE") as code, Term("LITERAL", _, "1"))),
                Term("LITERAL", _, number),
            ]:
                return self._make(
                    "=", *code.args, self._make("CATEGORY", *code.args, name=number, rows=code.rows)
                )
            case "+", [weighted, Term("PARAMETER") as intercept] if score := self._match_linear_score(
                weighted, intercept
            ):
                return score
        return self._make(expr.function, *args)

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
