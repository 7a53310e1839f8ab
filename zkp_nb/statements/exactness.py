"""Exact and weak statements.

A proven step is *exact* if it accounts for every row and value of its outputs. It is *weak* if the prover could
choose which rows or values end up there: "every row of `b` is a row of `a`" is true of any selection.

Three choices do not make a step weak, because the operations themselves leave them open: the order of the output,
ties (in a sort, a rank or an as-of join; also the numbers that `codes` assigns), and which part of a split a row is
in.
But a step that goes by row position, such as "the first 5 rows", is weak after a step that leaves the order open.

Facts about a table are always exact. Everything here reads statement documents that were verified.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from enum import Enum, auto
from typing import Any, Final

from zkp_nb.ledger.records import ProofEntry
from zkp_nb.statements.statement import Records, parse
from zkp_nb.statements.wording import listed, name_of, names_of, quoted

Document = Mapping[str, Any]


class Order(Enum):
    """What a kind of step does with the order of rows."""

    KEPT = auto()
    """The order of the output follows from that of the inputs."""
    OPEN = auto()
    """The output may be in any order."""
    READ = auto()
    """The order is kept, and the values or rows of the output depend on it."""


_KINDS: Final = {
    Order.KEPT: """append asof-join cast choice clip codes concat cut derive fill-nulls flagged key-flagged
        labelled-concat magnitude melt one-hot parsed place-lag quotient rank replace root scaled time-floor
        time-part with-totals""",
    Order.OPEN: """drop-duplicates drop-nulls filter folds group-table inner-join left-join many-to-many-join
        outer-join pivot plan right-join rows-of rows-without same-rows sample semi-join split stratified-split
        unstack""",
    Order.READ: "extreme-in-groups fill-along in-groups running-extreme running-sum shift side-by-side slice",
}

ORDER_OF: Final = {kind: order for order, kinds in _KINDS.items() for kind in kinds.split()}
"""Every kind of statement that has outputs. One that is missing here counts as weak."""


def parts_of(document: Document) -> Sequence[Document]:
    """The claims of a conjunction or of a statement about partitions; of any other statement, itself."""
    if document["kind"] == "partitioned":
        return [each["claim"] for each in document["parameters"]["claims"]]
    return document["parameters"]["claims"] if document["kind"] == "all" else [document]


def weaknesses(entries: Iterable[object], records: Records) -> tuple[str, ...]:
    """Why the proven steps of a receipt are weak, one sentence per step; empty if all are exact.

    Args:
        entries: the first step first.
        records: of every table that they name, by id.
    """
    proven = [part for each in entries if isinstance(each, ProofEntry) for part in parts_of(each.statement)]
    steps = [each for each in proven if each["outputs"]]
    if not steps:
        return ()
    chain = Chain(proven, records, names_of(records))
    return tuple(filter(None, map(chain.add, steps)))


def _made(step: Document) -> list[str]:
    return [each for each in step["outputs"] if each not in step["inputs"]]


class Chain:
    """Follows steps from the sources on, and knows of which tables the prover chose the order.

    Args:
        facts: everything that is proven of the tables; only `sorted` matters.
        records, names: of the tables, by id.
    """

    def __init__(self, facts: Iterable[Document], records: Records, names: Mapping[str, str]) -> None:
        self._records, self._names = records, names
        self._sorted = {each["inputs"][0] for each in facts if each["kind"] == "sorted"}
        self._made: set[str] = set()
        self._open: dict[str, str] = {}
        """For each table in unproven order, the first table that was in this order."""

    @property
    def open(self) -> set[str]:
        """The tables in unproven order."""
        return {*self._open}

    def weakness(self, step: Document) -> str:
        """Why a step would be weak after those that were added; "" if it is exact."""
        unproven = parse(step).unproven if step["kind"] == "plan" else ()
        asserted = f"{listed(map(quoted, unproven))} of {self._called(step['outputs'])}" if unproven else ""
        columns = asserted and f"The values of {asserted} are only asserted."
        return f"{self.row_weakness(step)} {columns}".strip()

    def row_weakness(self, step: Document) -> str:
        """The same, apart from the columns that it leaves unproven."""
        return next(self._reasons(step), "") if _made(step) else ""

    def add(self, step: Document) -> str:
        """Takes the next step, and gives its `weakness`. Of several steps that make one table, the first counts."""
        why = self.weakness(step)
        for each in _made(step):
            if each not in self._made and each not in self._sorted and (first := self._opened(step, each)):
                self._open[each] = first
            self._made.add(each)
        return why

    def _reasons(self, step: Document) -> Iterator[str]:
        kind, parameters = step["kind"], step["parameters"]
        output, source = self._called(step["outputs"]), self._called(step["inputs"])
        if kind not in ORDER_OF:
            yield f"It is not known whether {source} determines {output}."
        if kind == "rows-of" and self._rows(step["outputs"]) < self._rows(step["inputs"]):
            yield f"Which rows of {source} are in {output} is not proven: the prover could pick them."
        if kind == "append" or parameters.get("empty"):
            yield f"{output} may have rows that did not come from {source}."
        if kind == "drop-duplicates":
            columns = self._records[step["outputs"][0]].columns
            if parameters["key"] is None:
                yield f"That {output} has no duplicates is not proven."
            elif parameters["subset"] is not None and len(parameters["subset"]) < len(columns):
                yield f"Which row of {source} was kept for each key is not proven: the prover could pick it."
        if kind == "plan" and self._goes_by_any_order(step):
            yield f"{output} limits or numbers rows that have no order: the prover could pick which come first."
        if unordered := self._unordered(step):
            yield (
                f"{output} depends on the row order of {self._called(unordered)}, which is not proven: "
                "the prover could pick it."
            )

    def _unordered(self, step: Document) -> list[str]:
        """The inputs whose order the step depends on, and the prover chose."""
        kind, inputs = step["kind"], step["inputs"]
        unordered = [each for each in inputs if each in self._open]
        if kind == "plan" and unordered:
            return [each for each in unordered if each in self._positions(step)[0]]
        if kind == "sample":
            # Any order is fair if it was fixed before the seed; that of an intermediate table cannot have been.
            return [each for each in unordered if self._records[each].made_for_a_proof]
        if kind == "side-by-side" and len({self._open.get(each) for each in inputs}) == 1:
            return []  # All are in the same order, whichever it is.
        return unordered if ORDER_OF.get(kind) is Order.READ else []

    def _opened(self, step: Document, output: str) -> str | None:
        """The first table that was in the unproven order of an output; None if its order is determined."""
        kind, inputs = step["kind"], step["inputs"]
        if self._rows([output]) == 1:
            return None
        if kind == "plan" and (order := self._positions(step)[1]) is not None:
            return output if any(each in self._open for each in order) else None
        if ORDER_OF.get(kind, Order.OPEN) is Order.OPEN or step["parameters"].get("ordered") is False:
            return output
        if kind in ("concat", "labelled-concat"):
            return output if any(each in self._open for each in inputs) else None
        return self._open.get(inputs[0])

    def _positions(self, step: Document) -> tuple[list[str], list[str] | None]:
        """The inputs of a plan on whose order its content depends, and its order; None if that is open anyway."""
        # Imported here: building the classes of plans takes time, and most receipts have none.
        from zkp_nb.plan.operators import tables_of
        from zkp_nb.plan.positions import has_total_order, position_dependence, sorts_by_values

        plan = dict(parse(step))["plan"]
        ids = dict(zip(tables_of(plan), step["inputs"], strict=True))
        schemas = {name: [it.name for it in self._records[each].columns] for name, each in ids.items()}
        content, order = ([ids[name] for name in each] for each in position_dependence(plan, schemas))
        keys = step["parameters"]["ordered_by"]
        if keys and sorts_by_values(plan, schemas):
            return content, []  # as after a `sorted` fact: only ties are left open
        return content, order if has_total_order(plan, schemas, keys) else None

    def _goes_by_any_order(self, step: Document) -> bool:
        from zkp_nb.plan.operators import tables_of
        from zkp_nb.plan.positions import goes_by_any_order

        plan = dict(parse(step))["plan"]
        tables = zip(tables_of(plan), step["inputs"], strict=True)
        return goes_by_any_order(
            plan, {name: [it.name for it in self._records[at].columns] for name, at in tables}
        )

    def _rows(self, tables: Sequence[str]) -> int:
        return self._records[tables[0]].n_rows

    def _called(self, tables: Sequence[str]) -> str:
        return listed(name_of(self._names, each) for each in tables)


def unordered(entries: Iterable[object], records: Records) -> set[str]:
    """Ids of the tables whose row order the proven steps leave to the prover. Arguments as for `weaknesses`."""
    proven = [part for each in entries if isinstance(each, ProofEntry) for part in parts_of(each.statement)]
    chain = Chain(proven, records, {})
    for step in proven:
        chain.add(step)
    return chain.open


def unproven_columns(entries: Iterable[object]) -> tuple[str, ...]:
    """The output columns that the proven steps only assert."""
    parts = (part for each in entries if isinstance(each, ProofEntry) for part in parts_of(each.statement))
    return tuple(name for each in parts if each["kind"] == "plan" for name in parse(each).unproven)
