"""Checks that the steps before a fact did not make it true by construction.

A model's metric says nothing if the predictions or the rows were chosen by the label, and a claim about keys says
nothing if the keys were rewritten.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from itertools import combinations
from typing import Any, Final, NamedTuple

from zkp_nb.circuits.expressions.formula import BinaryComparison, Reference, columns_of
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.util.reasons import Reason, as_reason
from zkp_nb.verification.auditing.findings import Finding, Rule
from zkp_nb.verification.auditing.flow_graph import Derivation, FlowGraph, copy_sources, operands
from zkp_nb.verification.auditing.policy import Allowed
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.flow.model import Aspect, ColumnFlow, Node

ALWAYS_CHECKED: Final = ("auc", "confusion", "prediction-errors", "disjoint-keys")
"""Other kinds also describe cleaned data, so they are checked only where a policy requires them."""

_KEY_FIELDS: Final = {
    "disjoint-keys": ("on", "other_on"),
    "in-key": ("columns", "key"),
    "unique": ("columns",),
    "functional-dependency": ("columns",),
    "folds": ("key",),
}
"""The field that names the key of each input."""


_NUMERIC: Final = ("prediction-errors", "regression")
"""Metrics of a numeric label, which a fact about floats has to round."""


class _Fault(NamedTuple):
    """Why a fact may hold by construction, the key of `[allow]` that accepts that, and the steps to blame."""

    sentence: str
    exception: str
    steps: Sequence[ProvenanceEdge]


class Independence:
    """Checks facts against the steps before them.

    Args:
        pinned: ids of the tables that the policy gives by id.
        approved: ids of the tables that are the result of a query in the policy.
    """

    def __init__(
        self, graph: FlowGraph, allow: Allowed, pinned: Collection[str], approved: Collection[str]
    ) -> None:
        self._graph, self._allow = graph, allow
        self._pinned, self._approved, self._known = pinned, approved, {*pinned, *approved}

    def check(self, fact: ProvenanceEdge) -> Iterator[Finding]:
        """Yields the findings on a proven statement. A kind without labels or keys has none."""
        fields = dict(fact.statement or ())
        if fact.kind in _KEY_FIELDS:
            keys = [
                [Node(table, name) for name in fields[field] or ()]
                for table, field in zip(fact.inputs, _KEY_FIELDS[fact.kind], strict=True)
            ]
            yield from self._findings("keys", self._key_faults(fact.kind, keys))
        for labels, predictions in labels_and_predictions(fact.kind, fields):
            label_nodes = [Node(fact.inputs[0], name) for name in labels]
            predicted = [Node(fact.inputs[0], name) for name in predictions]
            faults = [
                fault for label in label_nodes for fault in self._label_faults(fact.kind, label, predicted)
            ]
            yield from self._findings("leakage", faults)
            if not faults and predicted:
                names, called = listed(map(quoted, predictions)), listed(map(self._name_of, label_nodes))
                detail = f"No step makes {names} or the choice of rows depend on the label {called}."
                yield Finding("leakage", True, detail)

    def faults(self, fact: ProvenanceEdge) -> list[str]:
        """The sentences of the findings that fail, for a reader without a policy."""
        return [as_reason(finding.detail).cause for finding in self.check(fact) if not finding.ok]

    def _findings(self, rule: Rule, faults: Iterable[_Fault]) -> Iterator[Finding]:
        for sentence, exception, steps in faults:
            allowed = getattr(self._allow, exception)
            hint = "" if allowed else f"To accept that, set allow.{exception}."
            quotes = tuple(dict.fromkeys(step.description for step in steps))
            yield Finding(rule, allowed, Reason(sentence, hint), waived=allowed, steps=quotes)

    def _label_faults(self, kind: str, label: Node, predictions: Sequence[Node]) -> Iterator[_Fault]:
        graph, called = self._graph, f"label {self._name_of(label)}"
        origin = graph.reach([label], operands)
        follow = graph.skip_disjoint_parts(label, operands, graph.dependencies, row_wise=True)
        if graph.has_plans:
            # Imported on first use: building the classes of plans takes time.
            from zkp_nb.verification.auditing.splits import (
                follow_without_source_order,
                follow_without_training_rows,
            )

            follow = follow_without_training_rows(graph, label, follow)
            if self._allow.chosen_splits or self._allow.weak:
                follow = follow_without_source_order(follow)
        rows = Node(label.table, aspect=Aspect.ROWS)
        for node in (*predictions, rows):
            reached = graph.reach([node], follow)
            subject = "The choice of rows" if node is rows else f"The prediction {quoted(node.column)}"
            if shared := next((it for it in reached if it in origin), None):
                sentence = f"{subject} depends on the {called}: both go back to {self._name_of(shared)}."
                yield _Fault(
                    sentence,
                    "label_dependence",
                    self._steps_on_path(shared, origin) + self._steps_on_path(shared, reached),
                )
            elif steps := self._asserted_steps(reached):
                yield _Fault(
                    f"{subject} is only asserted, so it may depend on the {called}.", "asserted", steps
                )
            elif node is not rows:
                selecting = graph.reach([label], graph.dependencies)
                if shared := next((it for it in graph.reach([node], copy_sources) if it in selecting), None):
                    sentence = f"The {called} depends on the prediction {quoted(node.column)}."
                    yield _Fault(sentence, "label_dependence", self._steps_on_path(shared, selecting))
        if steps := self._asserted_steps(origin):
            yield _Fault(f"The {called} is only asserted.", "asserted", steps)
        elif predictions and (fault := self._first_rewrite_fault(label, "label", may_round=kind in _NUMERIC)):
            yield fault
        if steps := [
            step.edge for node, step in self._derivations_of(origin) if self._repeats_rows(node, step)
        ]:
            yield _Fault(f"Rows may be counted more than once with the {called}.", "repeated_rows", steps)

    def _key_faults(self, kind: str, keys: Sequence[Sequence[Node]]) -> Iterator[_Fault]:
        for key in (key for side in keys for key in side):
            if steps := self._asserted_steps(self._trace_copies(key)):
                yield _Fault(f"The key {self._name_of(key)} is only asserted.", "asserted", steps)
            elif fault := self._first_rewrite_fault(key, "key", must_copy=kind == "disjoint-keys"):
                yield fault
        for one, other in zip(*keys, strict=True) if kind == "disjoint-keys" else ():
            own, others = self._trace_copies(one), self._trace_copies(other)
            tables = {node.table for node in own} & {node.table for node in others}
            if one.column == other.column and (
                mixed := [it for it in own if it.table in tables and it not in others]
            ):
                table = name_of(self._graph.trace.names, mixed[0].table)
                sentence = f"The keys {self._name_of(one)} and {self._name_of(other)} are different columns of {table}."
                yield _Fault(
                    sentence,
                    "rewritten_keys",
                    [step.edge for _, step in self._derivations_of([*own, *others])],
                )

    def _first_rewrite_fault(
        self, column: Node, role: str, *, must_copy: bool = False, may_round: bool = False
    ) -> _Fault | None:
        """Applies `_column_rewrite_fault` to a column, and to the inputs from which an approved query computes it."""
        steps = self._derivations_of(
            node for node in self._trace_operands([column]) if node.table in self._approved
        )
        inputs = sorted({it for node, step in steps for it in operands(node, step)})
        faults = (
            self._column_rewrite_fault(node, role, must_copy=must_copy, may_round=may_round)
            for node in (column, *inputs)
        )
        return next(filter(None, faults), None)

    def _column_rewrite_fault(
        self, column: Node, role: str, *, must_copy: bool = False, may_round: bool = False
    ) -> _Fault | None:
        """Why a label or a key is not the column that its name suggests.

        One that is computed under a new name is accepted unless `must_copy`: the reader knows that no source has it.
        """
        graph, exception = self._graph, f"rewritten_{role}s"

        def alters_values(flow: ColumnFlow) -> bool:
            return not flow.copies or (flow.rounded and not may_round) or (flow.padded and role == "key")

        copied = self._trace_copies(column)
        steps = [(node, step) for node, step in self._derivations_of(copied) if node.table not in self._known]
        changing = [step.edge for node, step in steps if alters_values(step.flow.columns[node.column])]
        starts = [it for it in graph.ancestors(column.table, self._known) if self._is_source_or_agreed(it)]
        namesakes = [Node(table, column.column) for table in starts if column.column in graph.columns(table)]
        # The sender can add a source of its own that has the name too.
        namesakes = [node for node in namesakes if node.table in self._known] or namesakes
        subject = f"The {role} {self._name_of(column)}"
        if namesakes and (
            changing or any(self._is_source_or_agreed(it.table) and it not in namesakes for it in copied)
        ):
            sentence = f"{subject} is not an unchanged copy of {listed(map(self._name_of, namesakes), 'or')}."
            return _Fault(sentence, exception, changing or [step.edge for _, step in steps])
        if changing and must_copy:
            return _Fault(f"{subject} is computed, not copied from a source.", exception, changing)
        if role == "label" and not any(
            self._is_source_or_agreed(origin.table) for origin in graph.reach([column], operands)
        ):
            return _Fault(f"{subject} is computed from no column of a source.", exception, changing)
        return None

    def _repeats_rows(self, node: Node, step: Derivation) -> bool:
        """Whether a step visibly puts a value of an input into several rows of a column."""
        graph, flow = self._graph, step.flow.columns[node.column]
        records, tables = graph.trace.records, {it.table for it in operands(node, step)}
        if node.table in self._known or not tables:
            return False
        if records[node.table].n_rows > sum(
            records[table].n_rows for table in tables if not records[table].is_padded
        ):
            return True
        for one, other in combinations(flow.copies, 2):
            follow = graph.skip_disjoint_parts(one, operands, operands, row_wise=False)
            if graph.reach([one], operands).keys() & graph.reach([other], follow).keys():
                return True
        return False

    def _is_source_or_agreed(self, table: str) -> bool:
        return table in self._known or self._graph.is_source(table)

    def _trace_operands(self, columns: Iterable[Node]) -> Mapping[Node, Node | None]:
        return self._graph.reach(
            columns, lambda node, step: () if node.table in self._pinned else operands(node, step)
        )

    def _trace_copies(self, column: Node) -> Mapping[Node, Node | None]:
        return self._graph.reach(
            [column], lambda node, step: () if node.table in self._known else copy_sources(node, step)
        )

    def _derivations_of(self, nodes: Iterable[Node]) -> list[tuple[Node, Derivation]]:
        """The steps that make each node, the earliest first."""
        return [(node, step) for node in nodes for step in self._graph.derivations(node.table)][::-1]

    def _asserted_steps(self, nodes: Iterable[Node]) -> list[ProvenanceEdge]:
        return [
            edge
            for node, (edge, flow) in self._derivations_of(nodes)
            if (flow.columns[node.column].asserted if node.column else flow.asserted)
        ]

    def _steps_on_path(self, end: Node, reached: Mapping[Node, Node | None]) -> list[ProvenanceEdge]:
        """The steps on the path by which a search reached a node, the earliest first."""
        edges, node = [], end
        while (later := reached[node]) is not None:
            steps = self._graph.derivations(later.table)
            edges += [step.edge for step in steps if node in self._graph.dependencies(later, step)][:1]
            node = later
        return edges

    def _name_of(self, node: Node) -> str:
        return f"{quoted(node.column)} of {name_of(self._graph.trace.names, node.table)}"


def labels_and_predictions(kind: str, fields: Mapping[str, Any]) -> list[tuple[Sequence[str], Sequence[str]]]:
    """The labels of a metric, and its predictions."""
    match kind, fields.get("predicate"):
        case "confusion" | "prediction-errors", _:
            return [(fields["columns"][:1], fields["columns"][1:])]
        case "auc", _:
            return [([*dict.fromkeys(columns_of(fields["outcome"]))], [fields["score"]])]
        case "regression", _:
            return [([fields["target"]], fields["on"])]
        case "share" | "group-rates", BinaryComparison(
            sign="==" | "!=", left=Reference() as a, right=Reference() as b
        ):
            # An accuracy or an error rate, of which either column may be the label.
            return [([a.name], [b.name]), ([b.name], [a.name])]
        case "group-rates", _:
            return [([*dict.fromkeys(columns_of(fields["predicate"]))], [])]
    return []
