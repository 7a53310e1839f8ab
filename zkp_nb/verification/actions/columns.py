"""What a plan does to columns. Each column of the result, and of the first table, is accounted for.

An idiom matches a whole definition or nothing, and whatever matches none is shown as its formula.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from itertools import zip_longest
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of
from zkp_nb.formats.plan.expression_text import identifier
from zkp_nb.formats.plan.expressions import Call, Expr, Literal, Opaque
from zkp_nb.formats.plan.operators import Measure
from zkp_nb.verification.actions.formulas import GAP, Leaf, code_span, short_list
from zkp_nb.verification.actions.rows import Reader, Relation

_STATISTICS: Final = {"avg": "mean", "min": "minimum", "max": "maximum"}


class Wording(NamedTuple):
    """The words before and after a list of columns. Columns with the same wording share a sentence.

    Attributes:
        label: the action in two or three words, if "Added columns" or "Changed columns" would say less.
    """

    before: str
    after: str = ""
    label: str = ""


_CHANGES: Final = {
    "lower": Wording("lowercased ", label="Changed case"),
    "upper": Wording("uppercased ", label="Changed case"),
    "title": Wording("put ", " in title case", "Changed case"),
    "to_number": Wording("converted ", " to numbers, or to missing where that fails", "Converted types"),
    "to_string": Wording("converted ", " to strings", "Converted types"),
}

_FILLED: Final = "Filled missing values"

_ZERO, _ONE = (Literal(type="number", value=digit) for digit in "01")


@dataclass
class _Group:
    """The columns of one sentence, and for indicators the value that each stands for."""

    columns: list[str] = field(default_factory=list)
    values: list[str] = field(default_factory=list)
    is_new: bool = False


class ColumnActions:
    """The actions that turn the columns of the first table into those of a result.

    Args:
        models: for the columns that only depend on the scores of a hidden model, its table in the plan and its noun.
    """

    def __init__(self, reader: Reader, rows: Relation, models: Mapping[str, tuple[str, str]]) -> None:
        self._reader, self._formulas, self._rows, self._models = reader, reader.formulas, rows, models

    def labels(self) -> Iterator[str]:
        """Yields the actions in two or three words each, without names or constants."""
        groups, dropped = self._changes
        for steps, group in groups.items():
            verb = "Added" if group.is_new else "Changed"
            yield from (wording.label or f"{verb} columns" for wording in steps)
        if dropped:
            yield (
                "Dropped columns" if groups or len(dropped) <= len(self._rows.columns) else "Selected columns"
            )

    def by_column(self) -> dict[str, str]:
        """Returns a clause for each new or changed column, by its name."""
        clauses = {}
        for steps, group in self._changes[0].items():
            for name, value in zip_longest(group.columns, group.values, fillvalue=""):
                parts = (
                    before + (fence(name) if after or before.endswith(" ") else "") + after + value
                    for before, after, _ in steps
                )
                clauses[name] = ", then ".join(parts)
        return clauses

    @cached_property
    def _changes(self) -> tuple[dict[tuple[Wording, ...], _Group], list[str]]:
        """The new and changed columns by their wordings, and the names of the dropped ones."""
        columns, own = self._rows.columns, self._rows.own
        dropped = {expr: name for name, expr in own.items() if name not in columns}
        groups: dict[tuple[Wording, ...], _Group] = {}
        for name, expr in columns.items():
            if own.get(name) == expr:
                continue
            value = ""
            if name not in own and expr in dropped:
                wordings: Sequence[Wording] = [
                    Wording(f"renamed {fence(dropped.pop(expr))} to ", label="Renamed columns")
                ]
            elif name not in own and (indicator := self._match_indicator(expr)):
                wordings, value = [indicator[0]], indicator[1]
            else:
                wordings = self._column_wordings(name, expr)
            group = groups.setdefault(tuple(wordings), _Group())
            group.columns.append(name)
            group.values += [value] if value else []
            group.is_new = name not in own
        return groups, [*dropped.values()]

    def __iter__(self) -> Iterator[str]:
        columns, own = self._rows.columns, self._rows.own
        same = [name for name, expr in columns.items() if own.get(name) == expr]
        groups, dropped = self._changes
        for steps, group in groups.items():
            for before, after, _ in steps:
                names = short_list(map(fence, group.columns)) if after or before.endswith(" ") else ""
                values = (
                    short_list(group.values) + ", respectively" * (len(group.values) > 1)
                    if group.values
                    else ""
                )
                suffix = ", each" * (len(group.columns) > 1 and after.startswith(" with its "))
                yield before + names + suffix + after + values
        changed = {name for name in own.keys() & columns.keys() if own[name] != columns[name]}
        if any(
            leaf.column in changed - {name}
            for name, expr in columns.items()
            for leaf in self._formulas.source_columns(expr)
        ):
            yield "formulas read the columns as they were before this step"
        same = [] if self._rows.is_grouped else same
        yield from _describe_dropped_and_kept(
            [*map(fence, same)], [*map(fence, dropped)], has_others=bool(groups)
        )

    def _column_wordings(self, name: str, expr: Expr) -> Sequence[Wording]:
        rows, formulas = self._rows, self._formulas
        verb = "replaced" if name in rows.own else "computed" if rows.is_grouped else "added"
        if isinstance(expr, Opaque):
            return [
                Wording("replaced " if name in rows.own else "added ", " with values that are not proven")
            ]
        leaf = formulas.leaf(expr)
        if leaf and leaf.column == name and name not in rows.own and leaf in self._reader.origins:
            return [
                Wording("took ", f" from {fence(leaf.table or self._table_alias(leaf))}", "Joined tables")
            ]
        if name in rows.own and (changes := self._change_wordings(expr, rows.own[name])):
            return changes
        table, noun = self._models.get(name, (None, ""))
        formula = code_span(f"{identifier(name)} = {formulas.sql(expr)}")
        if not noun and GAP not in formula:
            verb = "set" if name in rows.own else verb
            return [Wording(f"{verb} {formula}{formulas.scope_notes(rows.scopes, expr)}")]
        sources = (
            source
            for source in formulas.source_columns(expr)
            if table is None or self._reader.origins.get(source) != table
        )
        read = [*dict.fromkeys(code_span(it.text) if it.table else fence(it.column or "") for it in sources)]
        how = f"the predictions of the hidden {noun} {fence(self._reader.names[table])}" if table else ""
        how = f", based on {how}{' for ' * bool(read)}" if how else f" by a long formula{' of ' * bool(read)}"
        return [
            Wording(
                f"{verb} ",
                f"{how}{short_list(read) if read else ''} {GAP}",
                "Added predictions" if table else "",
            )
        ]

    def _table_alias(self, leaf: Leaf) -> str:
        aliases = (alias for alias, leaves in self._rows.tables.items() if leaf in leaves)
        return next(aliases, self._reader.names[self._reader.origins[leaf]])

    def _change_wordings(self, expr: Expr, source: Expr) -> list[Wording] | None:
        """The idioms that, one after another, turn a column into an expression; None if there are none."""
        if expr == source:
            return []
        inner, wording = self._match_outer_change(expr) or (None, Wording(""))
        earlier = None if inner is None else self._change_wordings(inner, source)
        return None if earlier is None else [*earlier, wording]

    def _match_outer_change(self, expr: Expr) -> tuple[Expr, Wording] | None:
        """The operand of an expression's outermost change, and the words for that change."""
        match expr:
            case Call(function=function, args=(inner,)) if function in _CHANGES:
                return inner, _CHANGES[function]
            case Call(function="trim", args=(inner, characters)) if characters == self._formulas.whitespace:
                return inner, Wording("stripped whitespace from ", label="Stripped whitespace")
            case Call(
                function="round" | "round_even", args=(inner, Literal(type="number", value=digits))
            ) if digits.isdecimal() and len(digits) < 3:
                return inner, Wording(
                    "rounded ", f" to {count_of(int(digits), 'decimal place')}", "Rounded numbers"
                )
            case Call(function="coalesce", args=(inner, Literal() as value)):
                return inner, Wording(
                    "filled missing ", f" with {self._formulas.code_spans(value)[0]}", _FILLED
                )
            case Call(function="coalesce", args=(inner, value)) if fill := self._match_statistic(
                value, inner
            ):
                measure, where = fill
                is_median = measure.function == "quantile" and measure.fraction == "0.5"
                if noun := "median" if is_median else _STATISTICS.get(measure.function):
                    return inner, Wording("filled missing ", f" with its {noun}{where}", _FILLED)
            case Call(function="-", args=(number, one)) if one == _ONE:
                leaf = self._formulas.leaf(number)
                if leaf and leaf.encodes:
                    return leaf.encodes, Wording(
                        "encoded ", f" as {leaf.meaning}, from 0", "Encoded categories"
                    )
            case Call(function="/", args=(Call(function="-", args=(inner, centre)), scale)):
                return self._match_scaling(inner, centre, scale)
        return None

    def _match_scaling(self, inner: Expr, centre: Expr, scale: Expr) -> tuple[Expr, Wording] | None:
        match _without_zero_guard(scale):
            case Call(function="sqrt", args=(variance,)):
                parts = [centre, _without_zero_guard(variance)]
            case Call(function="-", args=(high, low)):
                parts = [centre, high, low]
            case _:
                return None
        statistics = [statistic for part in parts if (statistic := self._match_statistic(part, inner))]
        if len(statistics) < len(parts) or len({where for _, where in statistics}) > 1:
            return None
        where = statistics[0][1]
        match [measure.function for measure, _ in statistics]:
            case ["avg", "var_pop" | "var_samp"] if len(parts) == 2:
                return inner, Wording(
                    "standardized ", f" by the mean and standard deviation{where}", "Scaled columns"
                )
            case ["min", "max", "min"]:
                return inner, Wording(
                    "scaled ", f" from 0 at the minimum to 1 at the maximum{where}", "Scaled columns"
                )
        return None

    def _match_statistic(self, expr: Expr, operand: Expr) -> tuple[Measure, str] | None:
        """The plain aggregate of the operand that an expression is, and the words for its rows."""
        formulas, scopes = self._formulas, self._rows.scopes
        leaf = formulas.leaf(expr)
        measure = leaf and leaf.measure
        if not (leaf and measure and measure.arg) or measure.distinct or measure.frame != (None, None):
            return None
        text, is_clear = formulas.sql(operand), leaf.is_clear_in(scopes)
        if GAP in text or text != formulas.sql(measure.arg):
            return None
        # The same text has the same meaning only among the same rows, or if it holds no statistic.
        if any(it.meaning and not (is_clear and it.is_clear_in(scopes)) for it in formulas.leaves(operand)):
            return None
        if any(it.meaning for it in formulas.leaves(*leaf.partition)):
            return None
        where = f" for each {short_list(formulas.code_spans(*leaf.partition))}" if leaf.partition else ""
        return measure, where + ("" if is_clear else f" {leaf.meaning}")

    def _match_indicator(self, expr: Expr) -> tuple[Wording, str] | None:
        """For a column that tells whether a value is a constant, the wording for that value, and the constant."""
        match expr:
            case Call(function="case", args=(test, one, zero)) if (one, zero) == (_ONE, _ZERO):
                expr = test
            case Call(function="coalesce", args=(test, Literal(type="bool", value="false"))):
                expr = test
        match expr:
            case Call(function="=", args=(subject, Literal() as value)):
                text, constant = self._formulas.code_spans(subject, value)
                notes = self._formulas.scope_notes(self._rows.scopes, subject)
                after = f" to mark where {text}{notes}{',' * bool(notes)} is "
                return Wording("added ", after, "Added indicator columns"), constant
        return None


def _without_zero_guard(scale: Expr) -> Expr:
    """A divisor without the guard that replaces 0 by 1."""
    match scale:
        case Call(function="case", args=(Call(function="=", args=(tested, zero)), one, value)):
            return value if (tested, zero, one) == (value, _ZERO, _ONE) else scale
    return scale


def _describe_dropped_and_kept(
    same: Sequence[str], dropped: Sequence[str], *, has_others: bool
) -> Iterator[str]:
    """The columns that were dropped, and those that are unchanged. Of many, the shorter list is named."""
    if len(dropped) > max(len(same), 4):
        kept = f"kept {short_list(same)} unchanged, and " if same else ""
        yield f"{kept}dropped the {'other ' * bool(same or has_others)}{len(dropped):,} columns"
        return
    if dropped:
        yield f"dropped {short_list(dropped)}"
    if len(same) == 1:
        yield f"{same[0]} is unchanged"
    elif same:
        yield f"{'the other' if has_others or dropped else 'all'} {len(same):,} columns are unchanged"
