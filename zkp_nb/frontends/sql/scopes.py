"""What names in a query refer to."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Literal, TypeAlias

from zkp_nb.formats.plan.expressions import Column, Expr, Unsupported, call
from zkp_nb.formats.plan.operators import Measure, Named, Plan, Project, Schemas, names_of
from zkp_nb.frontends.sql.kinds import kind_of
from zkp_nb.frontends.sql.syntax import Syntax, folded, unsupported
from zkp_nb.util.reasons import Reason

Use: TypeAlias = Literal["result", "table", "exists", "scalar"]
"""What a query is translated for. `exists` includes IN."""


class Names:
    """Hands out column names, none twice, and knows the kind of each column."""

    def __init__(self, schemas: Schemas) -> None:
        self.schemas = schemas
        self._taken: set[str] = set()
        self._kinds: dict[str, str] = {}
        self._typed: dict[int, tuple[Expr, str]] = {}

    def fresh(self, wanted: str, kind: str = "") -> str:
        """This name if it is free, or else with a number."""
        name, number = wanted, 1
        while folded(name) in self._taken:
            number += 1
            name = f"{wanted}_{number}"
        self._taken.add(folded(name))
        self._kinds[name] = kind
        return name

    def columns(self, plan: Plan) -> dict[str, None]:
        """The columns of a plan that may read those of an enclosing query, as an ordered set."""
        return dict.fromkeys(names_of(plan, self.schemas, set()))

    def free_columns(self, plan: Plan) -> set[str]:
        """The columns of enclosing queries that a plan reads."""
        free: set[str] = set()
        names_of(plan, self.schemas, free)
        return free

    def kind(self, expr: Expr | Measure) -> str:
        """The kind of the values; empty if it is not known."""
        if id(expr) in self._typed:
            return self._typed[id(expr)][1]
        return self._kinds.get(expr.name, "") if isinstance(expr, Column) else kind_of(expr, self.kind)

    def merge(self, column: Expr, other: Expr) -> None:
        """Notes that a column of a set operation also holds the values of another."""
        if isinstance(column, Column):
            self._kinds[column.name] = self.kind(call("coalesce", column, other))

    def typed(self, expr: Expr, kind: str) -> Expr:
        """A copy that has this kind. A cast may change the kind of a value and nothing else."""
        copy = expr.model_copy()
        self._typed[id(copy)] = copy, kind
        return copy


@dataclass(frozen=True)
class Field:
    """A column as the query sees it. An expression without an alias has no name.

    Attributes:
        kind: of its values, if `expr` does not tell.
    """

    name: str | None
    expr: Expr
    table: str | None = None
    kind: str = ""


def find(fields: Iterable[Field], name: str) -> Expr | None:
    """The one field with this name, if there is any."""
    found = {each.expr for each in fields if each.name is not None and folded(each.name) == folded(name)}
    if len(found) > 1:
        raise Unsupported(f"The column name {name!r} is ambiguous in the query.")
    return found.pop() if found else None


@dataclass(frozen=True)
class Relation:
    """A translated query.

    Attributes:
        fields: its output, as expressions over `plan`.
        correlation: the conditions that a join with the enclosing query must apply.
        is_single: at most one row meets these conditions, and `fields` are right if none does.
    """

    plan: Plan
    fields: Sequence[Field]
    correlation: Sequence[Expr] = ()
    is_single: bool = False

    def projected(self, names: Names, *, rename: bool = False) -> Relation:
        """The same relation, whose plan has exactly one column for each field."""
        columns, own = list[Named](), names.columns(self.plan)
        for each in self.fields:
            expr, kind = each.expr, each.kind or names.kind(each.expr)
            is_free = not rename and all(expr != other.expr for other in columns)
            if (
                isinstance(expr, Column)
                and expr.name in own
                and is_free
                and kind == names.kind(Column(name=expr.name))
            ):
                name = expr.name
            else:
                name = names.fresh(each.name or "value", kind)
            columns.append(Named(name=name, expr=expr))
        pairs = zip(self.fields, columns, strict=True)
        fields = [Field(f.name, Column(name=c.name), kind=names.kind(Column(name=c.name))) for f, c in pairs]
        return Relation(Project(input=self.plan, columns=tuple(columns)), fields)


@dataclass(frozen=True)
class Scope:
    """The columns of a FROM clause.

    Attributes:
        visible: what `*` and unqualified names see; USING merges two columns into one.
        qualified: the columns of each table.
        aliases: the folded aliases of the SELECT list, which hide the columns of enclosing queries.
    """

    visible: Sequence[Field] = ()
    qualified: Sequence[Field] = ()
    aliases: frozenset[str] = frozenset()

    def of_table(self, table: str) -> list[Field]:
        """The columns of one table."""
        return [each for each in self.qualified if each.table == folded(table)]

    def beside(self, other: Scope) -> Scope:
        """The columns of both."""
        if twice := {f.table for f in self.qualified if f.table} & {
            f.table for f in other.qualified if f.table
        }:
            raise Unsupported(
                Reason(f"The query has two tables called {min(twice)!r}.", "Give one an alias.")
            )
        return Scope([*self.visible, *other.visible], [*self.qualified, *other.qualified], self.aliases)


@dataclass(frozen=True)
class Context:
    """What surrounds a part of a query.

    Attributes:
        scopes: innermost first.
        ctes: each definition with its own context; None for one that is defined later.
    """

    scopes: Sequence[Scope] = ()
    ctes: Mapping[str, tuple[Syntax, Context] | None] = field(default_factory=dict)

    def inside(self, scope: Scope) -> Context:
        """The context with a further scope."""
        return Context([scope, *self.scopes], self.ctes)

    def column(self, name: str, table: str | None) -> Expr:
        """The column that a reference means."""
        for scope in self.scopes:
            fields = scope.visible if table is None else scope.of_table(table)
            if found := find(fields, name):
                return found
            if table is not None and fields:
                break
            if table is None and (folded(name) in {"rowid", *scope.aliases} or scope.of_table(name)):
                raise unsupported(f"the name {name!r} where it is not a column of a table")
        raise Unsupported(f"The query reads a column {name!r} that its tables do not have.")
