"""Grades proven steps. Every view of a receipt, a trace or a log takes its grade from `Chain`.

A step is *exact* if its inputs determine its result, within bounds that are small beside each value. Otherwise it is
*weak*. The row order of a result may be open, which makes weak only the later steps that read it. Facts about a table
are always exact. docs/specification/exactness.md has the definition.

Everything here reads statements that were verified.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from typing import Any, TypeVar

from zkp_nb.circuits.freedom import Cause, Freedom
from zkp_nb.circuits.statement import Records, Statement, parse
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.unique_keys import UniqueKeys
from zkp_nb.circuits.wording import listed, name_of, names_of, quoted
from zkp_nb.formats.records import ProofEntry

Document = Mapping[str, Any]
T = TypeVar("T")


def parts_of(document: Document) -> Sequence[Document]:
    """The claims of a conjunction or of a statement about partitions; of any other statement, itself."""
    if document["kind"] == "partitioned":
        return [each["claim"] for each in document["parameters"]["claims"]]
    return document["parameters"]["claims"] if document["kind"] == "all" else [document]


def weakness_text(freedoms: Iterable[Freedom]) -> str:
    """Why a step with these freedoms is weak; "" if it has none."""
    return " ".join(freedom.sentence for freedom in freedoms)


def has_unasserted_freedom(freedoms: Iterable[Freedom]) -> bool:
    """Whether they are more than that some columns are only asserted."""
    return any(freedom.cause is not Cause.ASSERTED for freedom in freedoms)


def picks_rows(freedoms: Iterable[Freedom]) -> bool:
    """Whether nothing says which rows a step has. Any other weak derivation, such as a split, says more."""
    return any(freedom.cause is Cause.ROWS for freedom in freedoms)


def hoist_order_proofs(
    steps: Iterable[T], statement_of: Callable[[T], Statement | None], records: Records
) -> list[T]:
    """The steps, with one that proves a row order moved before the first step that has the same tables.

    Such a step may be logged long after a cheaper statement that left the order open. It takes that one's place, so
    lineage and bounds follow from the step that determines the order. It may also read a row of constants.
    """

    def proves_order(step: T) -> bool:
        statement = statement_of(step)
        return statement is not None and statement.order_sources(records) is not None

    places, placed = dict[object, int](), defaultdict[int, list[T]](list)
    for place, step in enumerate(steps):
        statement, first = statement_of(step), place
        if statement is not None and statement.derived_ids:
            inputs = frozenset(table for table in statement.inputs if records[table].n_rows != 1)
            first = places.setdefault((statement.derived_ids, inputs), place)
        if first < place and proves_order(step) and not proves_order(placed[first][0]):
            placed[first].insert(0, step)
        else:
            placed[place].append(step)
    return [step for group in placed.values() for step in group]


class Chain:
    """Follows steps from the sources on, and knows of which tables the prover chose the order.

    Args:
        facts: what is proven of the tables; only sort keys and unique keys matter.
        records, names: of the tables, by id.
    """

    def __init__(self, facts: Iterable[Statement], records: Records, names: Mapping[str, str]) -> None:
        self._records, self._names = records, names
        self._unique, facts = UniqueKeys(), [fact for fact in facts if not fact.outputs]
        for fact in facts:
            self._unique.add(fact)
        self._sorted = _sorted_tables(facts, self._unique, records)
        self._is_exact: dict[str, bool] = {}
        """For each table that a step made, whether that step is exact."""
        self._open: dict[str, str] = {}
        """For each table in unproven order, the first table that was in this order."""
        self._coarse: dict[str, tuple[Freedom, ...]] = {}
        """For each copy of floats that was made for a fact, what a step that derives a table from it inherits."""

    @property
    def open(self) -> set[str]:
        """The tables in unproven order."""
        return {*self._open}

    def freedoms(self, step: Statement, unordered: Collection[str] = ()) -> tuple[Freedom, ...]:
        """What a step would leave to the prover after those that were added; nothing if it is exact.

        Args:
            unordered: inputs whose order is open according to the step's entry.
        """
        freedoms = [*self._row_freedoms(step, unordered)] if step.derived_ids else []
        if step.derived_ids and not self._is_rounded_copy(step):
            freedoms += self._bound_freedoms(step)
        if step.unproven:
            columns = f"{listed(map(quoted, step.unproven))} of {self._names_text(step.outputs)}"
            freedoms.append(Freedom(Cause.ASSERTED, f"The values of {columns} are only asserted."))
        return tuple(freedoms)

    def add(self, step: Statement, unordered: Collection[str] = ()) -> tuple[Freedom, ...]:
        """Takes the next step, and gives its `freedoms`. Of the steps that make a table, the first exact one counts."""
        freedoms = self.freedoms(step, unordered)
        self.add_examined(step, freedoms)
        return freedoms

    def add_examined(self, step: Statement, freedoms: Sequence[Freedom]) -> None:
        """Takes the next step, given its present `freedoms`."""
        self._unique.add(step)
        for table in step.derived_ids:
            if table not in self._is_exact or not (self._is_exact[table] or freedoms):
                self._is_exact[table] = not freedoms
                self._open.pop(table, None)
                if first := self._order_origin(step, table):
                    self._open[table] = first
                self._coarse[table] = tuple(self._bound_freedoms(step)) if self._is_rounded_copy(step) else ()

    def _row_freedoms(self, step: Statement, declared: Collection[str]) -> Iterator[Freedom]:
        output, source = self._names_text(step.outputs), self._names_text(step.inputs)
        if step.row_order is None:
            yield Freedom(Cause.ROWS, f"It is not known whether {source} determines {output}.")
        is_untied = self._unique.rules_out_ties(step)
        for freedom in step.freedoms(self._records, self._names):
            if not (is_untied and freedom.cause is Cause.TIES):
                yield freedom
        for table in step.inputs:
            yield from self._coarse.get(table, ())
        if unordered := self._unordered_inputs(step, declared):
            yield Freedom(
                Cause.SPLIT if step.samples_rows else Cause.ORDER,
                f"{output} depends on the row order of {self._names_text(unordered)}, which is not proven: "
                "the prover could pick it.",
            )

    def _bound_freedoms(self, step: Statement) -> Iterator[Freedom]:
        loose: dict[str, list[str]] = {}
        for name, bound in step.bounds(self._records).items():
            if not bound.is_tight:
                loose.setdefault(str(bound), []).append(quoted(name))
        for bound_text, columns in loose.items():
            yield Freedom(
                Cause.TOLERANCE,
                f"The values of {listed(columns)} of {self._names_text(step.outputs)} are proven only to within "
                f"{bound_text}, which may not be small beside each of them.",
            )

    def _is_rounded_copy(self, step: Statement) -> bool:
        """Whether it only rounds floats for a fact, whose sentence names the unit and which a policy must accept."""
        if step.kind != "plan" or not (copy := self._records[step.outputs[0]]).made_for_a_proof:
            return False
        from zkp_nb.circuits.plans.fixed_point import SUFFIX, coarsest_rounding_unit

        # By its name, no policy can take it for the table itself.
        return (
            copy.name.endswith(SUFFIX)
            and coarsest_rounding_unit(step, self._records[step.inputs[0]]) is not None
        )

    def _unordered_inputs(self, step: Statement, declared: Collection[str]) -> list[str]:
        """The inputs whose order the step depends on, and the prover chose."""
        firsts = {table: self._open.get(table, table if table in declared else None) for table in step.inputs}
        if not any(firsts.values()):
            return []
        if step.row_order is RowOrder.ALIGNED and len({*firsts.values()}) == 1:
            return []  # All are in the same order, whichever it is.
        read = step.order_sensitive_inputs(self._records)
        return [table for table, first in firsts.items() if first and table in read]

    def _order_origin(self, step: Statement, output: str) -> str | None:
        """The first table that was in the unproven order of an output; None if its order is determined."""
        if self._row_count(output) <= 1 or output in self._sorted:
            return None
        sources = step.order_sources(self._records)
        if sources is None:
            return output
        firsts = [self._open[table] for table in sources if table in self._open]
        keeps_rows = step.row_order in (RowOrder.KEPT, RowOrder.READ, RowOrder.ALIGNED)
        return (firsts[0] if keeps_rows else output) if firsts else None

    def _row_count(self, table: str) -> int:
        return self._records[table].n_rows

    def _names_text(self, tables: Sequence[str]) -> str:
        return listed(name_of(self._names, table) for table in tables)


def _sorted_tables(facts: Iterable[Statement], unique: UniqueKeys, records: Records) -> set[str]:
    """The tables that are sorted by columns in which no two different rows agree."""

    def is_total(table: str, keys: set[str]) -> bool:
        columns = records[table].columns
        # `unique` says nothing of rows with a null.
        present = keys - {column.name for column in columns if column.nullable}
        is_unique = any(key <= present for key in unique.of(table))
        return is_unique or keys >= {column.name for column in columns}

    sorts = ((fact.inputs[0], {*fact.sort_key}) for fact in facts if fact.sort_key)
    return {table for table, keys in sorts if is_total(table, keys)}


def _chain_and_freedoms(
    entries: Iterable[object], records: Records, names: Mapping[str, str]
) -> tuple[Chain, list[tuple[Freedom, ...]]]:
    proofs = [entry for entry in entries if isinstance(entry, ProofEntry)]
    parts = [(part, entry.unordered) for entry in proofs for part in parse(entry.statement).parts]
    parts = hoist_order_proofs(parts, lambda pair: pair[0], records)
    chain = Chain((part for part, _ in parts), records, names)
    return chain, [chain.add(part, declared) for part, declared in parts if part.outputs]


def weaknesses(entries: Iterable[object], records: Records) -> tuple[str, ...]:
    """Why the proven steps of a receipt are weak, one text per step; empty if all are exact.

    Args:
        entries: the first step first.
        records: of every table that they name, by id.
    """
    proofs = [entry for entry in entries if isinstance(entry, ProofEntry)]
    if not any(entry.statement["outputs"] for entry in proofs):
        return ()
    return tuple(
        weakness_text(freedoms)
        for freedoms in _chain_and_freedoms(proofs, records, names_of(records))[1]
        if freedoms
    )


def unordered_tables(entries: Iterable[object], records: Records) -> set[str]:
    """Ids of the tables whose row order the proven steps leave to the prover. Arguments as for `weaknesses`."""
    return _chain_and_freedoms(entries, records, {})[0].open


def unproven_columns(entries: Iterable[object]) -> tuple[str, ...]:
    """The output columns that the proven steps only assert."""
    parts = (part for each in entries if isinstance(each, ProofEntry) for part in parts_of(each.statement))
    return tuple(name for each in parts if each["kind"] == "plan" for name in parse(each).unproven)
