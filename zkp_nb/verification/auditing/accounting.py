"""Accounts for the features, labels, groups and rows behind each metric. What is left over is an open risk."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cache

from zkp_nb.circuits.models.training import Trained
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed, name_of, quoted
from zkp_nb.formats.plan.expression_text import identifier
from zkp_nb.verification.auditing.conclusions import Risk
from zkp_nb.verification.auditing.flow_graph import Derivation, FlowGraph
from zkp_nb.verification.auditing.formulas import UNKNOWN, Formulas, Term
from zkp_nb.verification.auditing.independence import ALWAYS_CHECKED, Independence, labels_and_predictions
from zkp_nb.verification.auditing.models import metric_facts, used_model_kinds
from zkp_nb.verification.auditing.policy import Allowed, AuditPolicy, ModelRule, SplitRule
from zkp_nb.verification.auditing.splits import check_split
from zkp_nb.verification.auditing.standard_forms import (
    OUTPUTS,
    Feature,
    label_and_class,
    output_classes,
    split_preprocessing,
)
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.flow.draws import Part
from zkp_nb.verification.provenance import Trace


@dataclass(frozen=True)
class Agreement:
    """What the reader has fixed. Tables and models are given by id.

    Attributes:
        tables: those that are pinned or signed, and those that a query or the method computes from them.
        splits: the source and the test table of each split whose rows are fixed.
        formulas: as in `allow.formulas`.
        renamed: the name of a column, with that of the source's column that it may copy.
        earlier: the models that were fixed before the sender saw the test labels.
        has_policy: the reader can name more, so risks say how.
    """

    tables: Collection[str]
    splits: Collection[tuple[str, str]]
    formulas: Collection[str] = ()
    renamed: Collection[tuple[str, str]] = ()
    models: Mapping[str, ModelRule] = field(default_factory=dict)
    earlier: Collection[str] = ()
    has_policy: bool = True


class Accounting:
    """Finds what an agreement leaves to the sender."""

    def __init__(self, graph: FlowGraph, agreed: Agreement) -> None:
        self._graph, self._agreed, self._models = graph, agreed, used_model_kinds(graph.trace)
        sources = [table.id for table in graph.trace.sources if table.id in agreed.tables]
        self._terms = cache(lambda root: Formulas(graph, root, self._models, sources))

    def risks(self, metrics: Mapping[str, Sequence[ProvenanceEdge]]) -> tuple[Risk, ...]:
        """The open risks of some tables, given the facts about each."""
        return tuple(
            dict.fromkeys(risk for table in metrics for risk in self._table_risks(table, metrics[table]))
        )

    def _table_risks(self, table: str, facts: Sequence[ProvenanceEdge]) -> Iterator[Risk]:
        models = [model for model in self._graph.ancestors(table) if model in self._models]
        for model in models:
            if model not in self._agreed.earlier and not self._training_steps(model):
                yield self._risk(
                    "Model",
                    f"The training of {self._name(model)} is not proven, so it can have memorized the test labels.",
                    "If you noted its id before the author saw them, set fixed_before_test under [models].",
                )
        views = ((terms, terms.views.view(table)) for terms in self._terms_per_root(table))
        terms, view = next(((terms, view) for terms, view in views if view), (None, None))
        if terms is None or view is None:
            yield self._risk(
                "Rows",
                f"The author could have picked the rows of {self._name(table)}: they are neither a whole source nor "
                "a split of one, so its columns are not accounted for either.",
                "Name each filter or join by a query under [tables].",
            )
            return
        yield from self._unpinned_root_risks(terms)
        if not self._are_rows_agreed(terms, view.part):
            yield self._risk(
                "Rows",
                f"The author chose which rows of {self._name(terms.views.root)} are tested.",
                "Fix seed and test_size under [[splits]].",
            )
        # A fact about floats rounds them, and a claim's `rounding` limits that.
        columns = {
            name: term.args[0] if term.kind == "ROUNDED" else term
            for name, term in terms.of_table(table).items()
        }
        roles = [
            role for fact in facts for role in labels_and_predictions(fact.kind, dict(fact.statement or ()))
        ]
        labels = {name for names, predictions in roles if predictions for name in names}
        read = json.dumps([fact.statement.document()["parameters"] for fact in facts if fact.statement])
        predictions = []
        for name, term in columns.items():
            if facts and json.dumps(name) not in read:
                continue
            outputs = [part for part in term.walk(OUTPUTS) if part.kind in OUTPUTS]
            predictions += [term] if outputs else []
            is_usual = len({output.model for output in outputs}) == 1 and output_classes(term) is not None
            is_copy = term.kind == "COLUMN" and (
                term.name == name or (name, term.name) in self._agreed.renamed
            )
            if not (is_usual or is_copy):
                topic = "Predictions" if outputs else "Labels" if name in labels else "Columns"
                yield from self._formula_risks(
                    topic, f"the column {quoted(name)}", [term], f"{identifier(name)} = "
                )
            yield from self._statistic_risks(terms, [term], view.part)
        for model in models:
            yield from self._model_risks(
                model, terms, view.part, predictions, [columns[name] for name in labels]
            )

    def _model_risks(
        self, model: str, terms: Formulas, test: Part, predictions: Sequence[Term], labels: Sequence[Term]
    ) -> Iterator[Risk]:
        name, named = self._name(model), self._agreed.models.get(model, ModelRule()).features
        outputs = (part for term in predictions for part in term.walk() if part.kind in OUTPUTS)
        calls = [*dict.fromkeys(output.args for output in outputs if output.model == model)]
        for inputs in calls:
            features = [split_preprocessing(term, {}) for term in inputs]
            yield from self._feature_risks(model, features)
            texts = _feature_names(features)
            is_open = model in self._agreed.earlier and not self._training_steps(model)
            if texts != [*named] and (named or is_open):
                yield self._risk(
                    "Features",
                    f"{name} is given {_short_list(texts)}, which is not the policy's list of its features.",
                    "List them in order as features under [models].",
                )
        classes = [
            names
            for term in predictions
            if (names := output_classes(term)) and any(part.model == model for part in term.walk(OUTPUTS))
        ]
        for step in self._training_steps(model) if model not in self._agreed.tables else ():
            yield from self._training_risks(step, (terms, test), calls, labels, classes)

    def _training_risks(
        self,
        step: Derivation,
        tested: tuple[Formulas, Part],
        calls: Sequence[Sequence[Term]],
        labels: Sequence[Term],
        classes: Sequence[Sequence[str]],
    ) -> Iterator[Risk]:
        assert isinstance(step.edge.statement, Trained)
        objective, (model,) = step.edge.statement.objective, step.edge.outputs
        name = self._name(model)
        for terms in (tested[0], *self._terms_per_root(model)):
            rows, trained_on = terms.of_plan(objective.rows, objective.rows, step)
            test = tested[1] if terms is tested[0] else None
            if rows and self._are_rows_agreed(terms, rows, test):
                break
        else:
            yield self._risk(
                "Training",
                f"The author could have picked the training rows of {name} to suit the test labels: "
                "they are neither a whole source nor all rows that are not tested.",
                "Name their table by an id or a query under [tables].",
            )
            return
        yield from self._unpinned_root_risks(terms)
        if test and not rows.is_disjoint(test):
            yield self._risk("Training", f"{name} was trained on test rows.")
        statistics = (
            terms.of_plan(objective.statistics, objective.rows, step)[1] if objective.statistics else {}
        )
        columns = [*trained_on.values()]
        features = [split_preprocessing(term, {}) for term in columns[: objective.features]]
        yield from self._feature_risks(model, features)
        yield from self._statistic_risks(terms, [*columns, *statistics.values()], test)
        is_complete = all(len(inputs) == len(features) for inputs in calls)
        pairs = (pair for inputs in calls for pair in zip(features, inputs, strict=False))
        if not is_complete or not all(
            feature.matches(split_preprocessing(term, statistics)) for feature, term in pairs
        ):
            yield self._risk("Features", f"{name} is tested on other features than it was trained on.")
        targets = [*map(label_and_class, columns[objective.features :])]
        known = {form.sql for label in labels for form in (label, label_and_class(label)[0]) if form.sql}
        others = [
            label for label, _ in targets if label.sql not in known and (labels or label.kind != "COLUMN")
        ]
        if test is None:  # In another source, the label can have another name.
            aliases = {old for new, old in self._agreed.renamed if any(new == own.name for own in labels)}
            others = [label for label in others if label.kind != "COLUMN" or label.name not in aliases]
        yield from self._formula_risks("Training", f"the target of {name}", others, "target = ")
        flagged = [(flag,) if flag else ("1", "TRUE") for _, flag in targets]
        if any(own not in flag for names in classes for own, flag in zip(names, flagged, strict=False)):
            yield self._risk(
                "Predictions", f"The scores of {name} stand for other classes than in its training."
            )

    def _feature_risks(self, model: str, features: Iterable[Feature]) -> Iterator[Risk]:
        named = self._agreed.models.get(model, ModelRule()).features
        bases = (feature.base for feature in features)
        computed = [
            base for base in bases if base.kind != "COLUMN" and not (base.sql and base.sql.text in named)
        ]
        return self._formula_risks("Features", f"features of {self._name(model)}", computed)

    def _formula_risks(
        self, topic: str, subject: str, terms: Sequence[Term], prefix: str = ""
    ) -> Iterator[Risk]:
        texts = dict.fromkeys(prefix + term.sql.text for term in terms if term.sql)
        if unnamed := [text for text in texts if text not in self._agreed.formulas]:
            sentence = f"The author chose the formula for {subject}: {_short_list(unnamed)}."
            yield self._risk(topic, sentence, "To accept it, add it to allow.formulas.")
        if not all(term.sql for term in terms):
            sentence = (
                f"The author could have chosen {subject}: the steps do not lead to the same row of a source."
            )
            yield self._risk(topic, sentence, "Name the step by a query under [tables].")

    def _statistic_risks(
        self, terms: Formulas, formulas: Iterable[Term], test: Part | None
    ) -> Iterator[Risk]:
        parts = {term.rows for formula in formulas for term in formula.walk() if term.rows}
        if not all(self._are_rows_agreed(terms, rows, test) for rows in parts):
            yield self._risk(
                "Features", "The author picked the rows that a scaler or another statistic is computed from."
            )

    def _are_rows_agreed(self, terms: Formulas, rows: Part, test: Part | None = None) -> bool:
        """Whether rows are the whole root, a split that is fixed, or all that are not in `test`."""
        root = terms.views.root
        missing = self._graph.trace.records[root].n_rows - len(rows)
        splits = (table for source, table in self._agreed.splits if source in terms.views.roots)
        views = map(terms.views.view, splits)
        is_rest = test is not None and rows.is_disjoint(test) and missing == len(test)
        return not missing or is_rest or any(view and view.part == rows for view in views)

    def _terms_per_root(self, table: str) -> list[Formulas]:
        """The tables that the accounting can start from: the agreed ones first, and then other sources."""
        agreed = self._agreed.tables
        tables = [root for root in self._graph.ancestors(table) if root not in self._models]
        sources = [root for root in tables if self._graph.is_source(root) and root not in agreed]
        return [*map(self._terms, [*(root for root in tables if root in agreed), *sources])]

    def _unpinned_root_risks(self, terms: Formulas) -> Iterator[Risk]:
        if terms.views.root not in self._agreed.tables:
            sentence = f"The author could have made up {self._name(terms.views.root)}."
            yield self._risk("Data", sentence, "Give its id under [tables].")

    def _training_steps(self, model: str) -> list[Derivation]:
        return [
            step
            for step in self._graph.derivations(model)
            if step.edge.kind == "trained" and step.edge.proven
        ]

    def _risk(self, topic: str, sentence: str, remedy: str = "") -> Risk:
        return Risk(topic, True, f"{sentence} {remedy}".strip() if self._agreed.has_policy else sentence)

    def _name(self, table: str) -> str:
        return name_of(self._graph.trace.names, table)


def _feature_names(features: Sequence[Feature]) -> list[str]:
    """As a policy lists them. The flags of one encoded column count once."""
    return [
        base.name if base.kind == "COLUMN" else base.sql.text if base.sql else ""
        for (base, steps), previous in zip(
            features, [UNKNOWN, *(feature.base for feature in features)], strict=False
        )
        if "=" not in steps or base is not previous
    ]


def _short_list(formulas: Sequence[str]) -> str:
    return listed(first_few([*map(fence, formulas)], 12))


def model_card_risks(trace: Trace) -> list[Risk]:
    """The risks that remain for a reader who pins the sources and the seed. A card states unproven training itself."""
    graph = FlowGraph(trace)
    metrics, sources = metric_facts(graph, ()), [table.id for table in trace.sources]
    tables = {table.id: table for table in trace.tables}
    splits = [
        (source, test)
        for source in sources
        for test in metrics
        if next(
            check_split(
                SplitRule(source=source, test=test), graph, tables.__getitem__, AuditPolicy(), sources
            )
        ).ok
    ]
    checker = Independence(graph, Allowed(), (), ())
    facts = (fact for fact in trace.order.facts if fact.proven and fact.kind in ALWAYS_CHECKED)
    leaks = [Risk("Leakage", True, sentence) for fact in facts for sentence in checker.faults(fact)]
    # `evaluate` gives these names to values that have none.
    renamed = [
        (name, own) for name in ("label", "group") for source in sources for own in graph.columns(source)
    ]
    risks = Accounting(graph, Agreement(sources, splits, renamed=renamed, has_policy=False)).risks(metrics)
    return [*dict.fromkeys([*leaks, *(risk for risk in risks if risk.topic != "Model")])]
