"""The search for how a table was derived, limited to statements that the disclosure screen allows."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, Final

from pydantic import BaseModel

from zkp_nb.circuits.expressions.formula import And
from zkp_nb.circuits.rows.filters import Filter
from zkp_nb.circuits.statement import Statement
from zkp_nb.circuits.wording import count_of, listed, quoted
from zkp_nb.proving.bound_table import BoundTable, uncommitted
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.disclosure.screen import Screen, sort_key
from zkp_nb.proving.disclosure.witnesses import hidden_flags, with_witness
from zkp_nb.proving.inference.chance import origin
from zkp_nb.proving.inference.direct import vetoing
from zkp_nb.proving.inference.empty import empty_origin
from zkp_nb.proving.inference.paths import path
from zkp_nb.proving.statements.conjunctions import conjunction
from zkp_nb.proving.statements.gadgets.predicate_witness import with_bits
from zkp_nb.table import Table
from zkp_nb.verification.disclosure.constants import Use, constants_of
from zkp_nb.verification.disclosure.fields import Role
from zkp_nb.verification.disclosure.report import Basis

_ROUNDS: Final = 4
"""Searches, each without the private constants that those before it ran into."""

_UNORDERED: Final[Mapping[str, Callable[[Any], object]]] = {
    "IsIn.values": lambda value: value,
    "OneHot.others": lambda value: value,
    "Parsed.missing": lambda value: value,
    "Replace.pairs": lambda pair: pair.old,
}
"""Lists whose order means nothing to the statement, but may be that of the rows; and what they are sorted by."""

PRIVATE_CONSTANT: Final = "The statement that proves this step would publish a private cell value."
HIDDEN_COLUMNS: Final = "Some columns are named after private cell values, which a statement would publish."
_HIDDEN_FLAGS: Final = "The flags of private values are proven with witness tables, without the values."

Judged = Sequence[tuple[Use, Basis | None]]


@dataclass
class Found:
    """How a table came to be, as far as that may be public.

    Attributes:
        steps: the statements, the first step first; empty if the step can only be asserted.
        why: it can only be asserted.
        judged: each part of the steps, with the basis of each of its constants.
        withheld: what was kept private and what is logged instead, one sentence each.
    """

    steps: Sequence[Statement] = ()
    why: str = ""
    judged: list[tuple[Statement, Judged]] = field(default_factory=list)
    withheld: list[str] = field(default_factory=list)


class Search:
    """One search.

    Args:
        subject: the table, with its parents.
        tables: gives any table that a statement names, by id.
        hidden: the names that the table's record has for its hidden columns.
    """

    def __init__(
        self,
        subject: BoundTable,
        screen: Screen,
        tables: Callable[[str], BoundTable],
        hidden: Collection[str],
    ) -> None:
        self._subject, self._screen, self._tables = subject, screen, tables
        self._hidden = [name for name in hidden if name not in screen.public]
        self._private: dict[str, Use] = {}
        self._private_names: set[str] = set()
        self._earlier: list[str] = []

    def run(self, hints: Sequence[Claim], chosen: Collection[str] | None, *, made_from: bool) -> Found:
        """The strongest statements that hold and publish nothing private; arguments as for `origin`."""
        subject, why = self._subject, ""
        for _ in range(_ROUNDS):
            with vetoing(self._is_vetoed):
                if subject.table.n_rows and subject.parents:
                    steps, why = origin(subject, hints, chosen, made_from=made_from)
                else:
                    steps, why = empty_origin(subject, hints)
            if not steps:
                break
            if found := self._screened(steps):
                return found
        for parent in self._subject.parents if self._hidden else ():
            if found := self._screened(hidden_flags(parent, self._subject, self._hidden, hints)):
                return replace(found, withheld=[_HIDDEN_FLAGS])
        if self._private or self._private_names:
            return Found(why=PRIVATE_CONSTANT, withheld=self._instead("The step is only asserted."))
        return Found(why=HIDDEN_COLUMNS if self._hidden else why)

    def _screened(self, steps: Sequence[Statement]) -> Found | None:
        """The steps, with a substitute for each that has private constants; None if one has no substitute."""
        found, result = Found(), list[Statement]()
        weaker = self._instead("A weaker statement is proven instead.")
        self._earlier = []
        for step in steps:
            parts = [[*self._public(self._in_order(part), found)] for part in step.parts]
            if not all(parts):
                return None
            self._earlier += step.inputs
            result += [each for part in parts for each in part[:-1]]
            result.append(conjunction([part[-1] for part in parts]))
        found.steps, found.withheld = result, found.withheld or weaker
        return found if result else None

    def _in_order(self, statement: Statement) -> Statement:
        """The statement with its lists of values sorted."""
        claimed = _sorted(statement.claimed, self._screen)
        if claimed is statement.claimed:
            return statement
        if statement.claimed is not statement:
            return self._restated(statement, claimed)
        ordered: Statement = claimed
        if not statement.witnesses:
            return ordered
        # A long predicate has a witness table of bits, one for each stretch of its lists.
        tests = [dict(ordered)["predicate"]]
        return with_bits(ordered.model_copy(update={"witnesses": ()}), tests, *self._sides(statement))

    def _restated(self, statement: Statement, operation: Any) -> Statement:
        """The statement of another operation about the same tables. Its plan repeats the constants."""
        from zkp_nb.proving.statements.operations import state_operation

        return state_operation(operation, [*map(self._tables, statement.inputs)], self._sides(statement)[1])

    def _sides(self, statement: Statement) -> tuple[BoundTable, BoundTable]:
        """The first input of a step, and its output, which can commit witness tables."""
        before, after = self._tables(statement.inputs[0]), self._tables(statement.outputs[0])
        return before, replace(after, commit=self._subject.commit)

    def _public(self, statement: Statement, found: Found) -> Sequence[Statement]:
        """The statement, or its substitute; empty if neither may be public."""
        if self._names_private_columns(statement):
            return ()
        # What an earlier step wrote into a table is public already, however few rows hold it.
        made = {
            repr(use.value): basis
            for _, uses in found.judged
            for use, basis in uses
            if use.role is Role.OUTPUT
        }
        judged = [(use, basis or made.get(repr(use.value))) for use, basis in self._judge(statement)]
        private = [use for use, basis in judged if basis is None]
        if not private:
            found.judged.append((statement, judged))
            return [statement]
        self._private |= {repr(use.value): use for use in private}
        steps, instead = self._substitute(statement, private)
        substitutes = [(each, self._judge(each)) for each in steps]
        if not steps or any(basis is None for _, uses in substitutes for _, basis in uses):
            return ()
        found.judged += substitutes
        found.withheld.append(f"{_described(private)} {instead}")
        return steps

    def _substitute(self, statement: Statement, private: Sequence[Use]) -> tuple[Sequence[Statement], str]:
        if statement.kind == "cut":
            cut = dict(statement.claimed)
            # Open outer bins say the same without the minimum and the maximum, unless the labels repeat them.
            plain = all(not isinstance(each, str) or each in self._screen.written for each in cut["labels"])
            opened = statement.claimed.model_copy(update={"edges": (None, *cut["edges"][1:-1], None)})
            steps: Sequence[Statement] = [self._restated(statement, opened)] if plain else []
            return steps, "The outer bins are stated without their edges."
        if not statement.outputs:
            return [], ""
        terms = (
            statement.predicate.terms
            if isinstance(statement, Filter) and isinstance(statement.predicate, And)
            else ()
        )
        alone = ((term, statement.model_copy(update={"predicate": term})) for term in terms)
        public = [term for term, each in alone if not any(use in private for use in constants_of(each))]
        steps = with_witness(statement, *self._sides(statement), self._subject.parents, public)
        return steps, "The step is proven with a witness table instead."

    def _judge(self, statement: Statement) -> Judged:
        inputs = [self._tables(each).table for each in dict.fromkeys([*statement.inputs, *self._earlier])]
        return self._screen.judge(statement, inputs, [self._tables(each).table for each in statement.outputs])

    def _names_private_columns(self, statement: Statement) -> bool:
        """Whether an intermediate table has a column that is named after a private value."""
        if "values" in self._screen.policy.publish:
            return False
        tables = map(self._tables, statement.outputs)
        names = {name for each in tables if each.record.made_for_a_proof for name in each.table.names}
        names -= {*self._subject.table.names}
        private = {
            name
            for name in names
            if not self._screen.is_chosen(name) and self._screen.holds_private(name, names)
        }
        self._private_names |= private
        return bool(private)

    def _is_vetoed(self, statement: Statement) -> bool:
        if not self._private and not self._private_names:
            return False
        uses = (use for use in constants_of(statement) if use.role is not Role.PARAMETER)
        return any(repr(use.value) in self._private for use in uses) or not self._private_names.isdisjoint(
            strings_in(statement.document())
        )

    def _instead(self, outcome: str) -> list[str]:
        return [f"{_described([*self._private.values()])} {outcome}"] if self._private else []


def _described(private: Sequence[Use]) -> str:
    columns = [*dict.fromkeys(name for use in private for name in use.columns)]
    where = f" of {listed(map(quoted, columns))}" if columns else ""
    verb = "was" if len(private) == 1 else "were"
    return (
        f"{count_of(len(private), 'value')}{where} that you did not write as a literal {verb} kept private."
    )


def strings_in(document: object) -> set[str]:
    """All strings among the values of a JSON document."""
    if isinstance(document, (dict, list)):
        return set[str]().union(
            *map(strings_in, document.values() if isinstance(document, dict) else document)
        )
    return {document} if isinstance(document, str) else set()


def _sorted(model: Any, screen: Screen) -> Any:
    """A statement, or a part of one, with each unordered list sorted unless the user wrote all of it."""
    changed = {}
    for name in type(model).model_fields:
        held = getattr(model, name)
        if isinstance(held, BaseModel):
            new = _sorted(held, screen)
        elif not isinstance(held, tuple):
            continue
        elif (value := _UNORDERED.get(f"{type(model).__name__}.{name}")) is None:
            new = tuple(_sorted(each, screen) if isinstance(each, BaseModel) else each for each in held)
        elif all(isinstance(value(each), bool) for each in held) or (
            screen.written.closed and all(value(each) in screen.written for each in held)
        ):
            continue
        else:
            new = tuple(
                each
                for _, each in sorted(
                    zip((sort_key(value(it)) for it in held), held, strict=True), key=lambda pair: pair[0]
                )
            )
        if new != held:
            changed[name] = new
    return model.model_copy(update=changed) if changed else model


def proven_labels(
    table: Table, parents: Sequence[BoundTable], hints: Sequence[Claim], screen: Screen
) -> dict[str, bool]:
    """For each column that a statement would show to be named after a value, whether that value may be public.

    Nothing is committed for this. It finds the labels of keys that only an intermediate table has, such as years.
    """
    if not parents:
        return {}
    known = {each.dataset_id: each.table for each in parents}

    def trial(table: Table, name: str) -> BoundTable:
        made = uncommitted(table, f"{name} {len(known)}", parents[0])
        known[made.dataset_id] = table
        return made

    subject = replace(trial(table, "trial"), parents=tuple(parents), commit=trial)
    found, earlier = dict[str, bool](), list[Table]()
    for statement in path(subject, hints):
        earlier[:0] = (known[each] for each in statement.inputs)
        if named := getattr(statement, "cells", None) or getattr(statement.claimed, "flags", None):
            judged = screen.judge(statement, earlier, [])
            public = [use.value for use, basis in judged if basis is not None]
            found |= {each.into: each.value is None or each.value in public for each in named}
    return found
