"""Where in the script each expression was made, and what the script calls it."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from zkp_nb.formats.documents import is_printable
from zkp_nb.formats.methods.steps import step_numbers
from zkp_nb.formats.methods.template import Note, Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Opaque, walk
from zkp_nb.frontends.categories import PLACEHOLDER
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.python.script import Location
from zkp_nb.frontends.relations import deferred
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.symbolic import Symbolic
from zkp_nb.stories.compiler.objects.values import Value
from zkp_nb.stories.compiler.table_names import Origin, ScriptTables

_MAX_NAME: Final = 200


class Origins:
    """The origins of the values of one run."""

    def __init__(self) -> None:
        self._exprs: dict[Expr, Origin] = {}
        self._steps: dict[object, Origin] = {}
        self._tables = ScriptTables()
        self._opaques: dict[int | str, Location] = {}
        self._seen: dict[int, Expr] = {}

    def note(self, values: Iterable[Value], location: Location) -> list[str]:
        """Records the results of an operation. Returns the reasons of the unknown columns that it made."""
        reasons = []
        for value in values:
            if rows := _rows_of(value):
                self._tables.add(rows, location)
            for key in _step_keys(value):
                self._steps.setdefault(key, Origin(location))
            pending = [col.expr for col in _cols_of(value)]
            while pending:
                if id(expr := pending.pop()) in self._seen:
                    continue
                self._seen[id(expr)] = expr
                if isinstance(expr, Call):
                    pending += expr.args
                elif isinstance(expr, Column) and deferred.is_deferred(expr.name):
                    self._steps.setdefault(expr.name, Origin(location))
                elif isinstance(expr, Opaque):
                    self._opaques[id(expr)] = location
                    self._opaques.setdefault(expr.reason, location)
                    reasons.append(expr.reason)
        return reasons

    def add_name(self, name: str, value: Value, location: Location) -> None:
        """Records the first name of a table, a column or a scalar."""
        if not is_printable(name) or len(name) > _MAX_NAME or PLACEHOLDER.search(name):
            return
        if rows := _rows_of(value):
            self._tables.add_name(rows, name, [col.expr for col in _cols_of(value)])
        match _cols_of(value):
            case [Col(expr=Call() as expr)]:
                self._exprs.setdefault(expr, Origin(location, name))
            case [Col(expr=Column() as expr)] if deferred.is_deferred(expr.name):
                self._exprs.setdefault(expr, Origin(location, name))

    def add_condition(self, condition: Expr, location: Location) -> None:
        """Records the line that needs a condition."""
        self._exprs.setdefault(condition, Origin(location))

    def location_of(self, opaque: Opaque) -> Location | None:
        """Where an unknown column was made."""
        return self._opaques.get(id(opaque)) or self._opaques.get(opaque.reason)

    def annotate(self, template: Template, plan: op.Plan, renamed: op.Plan, written_at: Location) -> Template:
        """The template with its notes, given the plan of this run before and after its columns were renamed."""
        numbers, noted = step_numbers(template), set[Expr]()
        notes = [_note(numbers[template.plan], Origin(written_at))]
        tables = self._tables.origins_in(plan)
        for own, final in zip(op.operators_of(plan), op.operators_of(renamed), strict=True):
            if final not in numbers:
                continue
            origins = [self._steps[key] for key in _operator_keys(own) if key in self._steps]
            if origins:
                notes.append(_note(numbers[final], tables.get(own, origins[0])))
            for exprs in zip(op.expressions_of(own), op.expressions_of(final), strict=True):
                for part, final_part in zip(*map(walk, exprs), strict=True):
                    if part in self._exprs and part not in noted:
                        noted.add(part)
                        notes.append(_note(numbers[final], self._exprs[part], final_part))
        return template.model_copy(
            update={"notes": tuple(sorted(dict.fromkeys(notes), key=lambda note: note.step))}
        )


def _note(step: int, origin: Origin, expr: Expr | None = None) -> Note:
    file, line, cell = origin.location
    return Note(step=step, name=origin.name, file=file, line=line, cell=cell, expr=expr)


def _cols_of(value: Value) -> list[Col]:
    cols = vars(value).get("cols", ()) if isinstance(value, Symbolic) else ()
    return [*(cols.values() if isinstance(cols, dict) else cols)]


def _rows_of(value: Value) -> deferred.RowSet | None:
    rows = vars(value).get("rows") if isinstance(value, Symbolic) else None
    return rows.members if isinstance(rows, Rows) else None


def _step_keys(value: Value) -> list[object]:
    """What the operator that gave a table its rows does, whatever its input. It finds a line, but never a name."""
    if (rows := _rows_of(value)) is None:
        return []
    step, base = rows.step, rows.lineage[-1].step
    keys: list[object] = [base.keys] if isinstance(base, deferred.Groups) and base.keys else []
    if isinstance(step, deferred.Base):
        return _operator_keys(step.plan)
    return [*keys, step.predicate] if isinstance(step, deferred.Where) else keys


def _operator_keys(operator: op.Plan) -> list[object]:
    match operator:
        case op.Scan():
            return [("scan", operator.table)]
        case op.Filter():
            return [operator.predicate]
        case op.Join() if isinstance(operator.on, Call):
            return [operator.on]
        case op.Aggregate():
            return [operator.keys, *(measure.name for measure in operator.measures)]
        case op.Window():
            return [measure.name for measure in operator.measures]
    return []
