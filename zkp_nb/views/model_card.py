"""The card of an evaluated model: its metrics, and what is and is not proven about them."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from fractions import Fraction
from functools import cached_property

from zkp_nb.circuits.groups.rates import GroupRates
from zkp_nb.circuits.models.roles import NOUNS, models_in
from zkp_nb.circuits.models.training import Trained
from zkp_nb.circuits.statement import Statement
from zkp_nb.circuits.wording import count_of, listed, name_of, names_of
from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.util.text import printable
from zkp_nb.verification.auditing.accounting import model_card_risks
from zkp_nb.verification.edges import order_edges, read_edges
from zkp_nb.verification.provenance import Trace
from zkp_nb.verification.results import Result, Results
from zkp_nb.verification.results.tables import pivot_results
from zkp_nb.views.cards import card, head, quiet, warnings
from zkp_nb.views.figures import figure, number_text
from zkp_nb.views.markup import Content, element, folded, prose, table
from zkp_nb.views.summary import summarize
from zkp_nb.views.words import SHAPES, grade_of, grade_words, limits, origin_words, privacy_notes


@dataclass(frozen=True, repr=False)
class ModelCard:
    """The receipts of an evaluation, to be shown; see `Evaluation`."""

    model: Dataset | None
    dataset: Dataset
    metrics: Receipt
    overlap: Receipt | None
    receipts: tuple[Receipt, ...]

    def __repr__(self) -> str:
        results = self.metrics.results
        shown = ("accuracy",) if "accuracy" in results else ("rmse", "mae", "r2")
        numbers = ", ".join(f"{metric} {number_text(results[metric], metric)}" for metric in shown)
        lines = [f"{self._headline()}: {numbers}. [{grade_words(self._grade())}]", *self._warnings()]
        return "\n".join(map(printable, [*lines, *(f"{label}: {text}" for label, text in self._facts())]))

    def _repr_html_(self) -> str:
        parts = self.metrics.results.statements[-1].parts
        rates = [part for part in parts if isinstance(part, GroupRates)]
        records = self.metrics.results.records
        summary = summarize([part for part in parts if part not in rates], records, names_of(records))
        steps = [(f"{SHAPES[grade_of(it)]} {it.index:,}", prose(it.sentence)) for it in self.receipts]
        return card(
            head(self._grade(), self.metrics.origin, prose(self._headline())),
            warnings(self._warnings()),
            summary.body,
            element("div", map(self._by_group, rates[::2], rates[1::2]), class_="zkp-figures"),
            table("What the receipts show", (), ((label, prose(text)) for label, text in self._facts())),
            warnings(privacy_notes(self.metrics.disclosed)),
            quiet([f"Setup {origin_words(self.metrics.origin)}."]),
            folded(
                count_of(len(steps), "receipt"),
                table("Ids for a policy", (), ((it.name, it.id) for it in (self.model, self.dataset) if it)),
                table("Receipts", ("Entry", "What it says"), steps),
            ),
        )

    def _headline(self) -> str:
        return f"{self._name(self.dataset.id)}, on {count_of(self.dataset.n_rows, 'test row')}"

    def _grade(self) -> str:
        if self.metrics.notes.unproven:
            return "asserted"
        return "weak" if any(receipt.weaknesses for receipt in self.receipts) else "proven"

    def _warnings(self) -> list[str]:
        weak = dict.fromkeys(text for receipt in self.receipts for text in receipt.weaknesses)
        return [*self.metrics.notes.unproven, *limits([*weak], ()), *self._risks]

    @cached_property
    def _risks(self) -> list[str]:
        if self.model is None:  # The card already says that nothing ties the predictions to the data.
            return []
        # The ledger verified these receipts when it logged them.
        files = [(str(receipt.index), receipt.file) for receipt in self.receipts]
        records = {
            table: record
            for _, file in files
            for table, record in file.records().items()
            if table in file.spoken_of
        }
        names = names_of(records)
        trace = Trace((), records, names, order_edges(read_edges(files, names), records, names))
        return [f"Open risk ({risk.topic.lower()}): {risk.sentence}" for risk in model_card_risks(trace)]

    def _name(self, table: str) -> str:
        records = {record.id: record for receipt in self.receipts for record in receipt.datasets}
        return name_of(names_of(records), table)

    def _steps(self) -> Iterator[tuple[Statement, Receipt]]:
        for receipt in self.receipts:
            parts = (part for statement in receipt.results.statements for part in statement.parts)
            yield from ((part, receipt) for part in parts if part.outputs)

    def _facts(self) -> list[tuple[str, str]]:
        steps = [*self._steps()]
        models = {
            table: model.kind
            for step, receipt in steps
            if self.dataset.id in step.outputs
            for table, model in models_in(step, receipt.results.records).items()
        }
        named = [entry.named() for receipt in self.receipts for entry in receipt.file.entries]
        made = {table for roles in named for table in roles.get("outputs", ())}
        read = dict.fromkeys(table for roles in named for table in roles.get("inputs", ()))
        sources = [self._name(table) for table in read if table not in made and table not in models]
        used = " and ".join(f"{self._name(table)}, a hidden {NOUNS[kind]}" for table, kind in models.items())
        return [
            ("Predictions", f"Those of {used}." if models else "Not shown to be those of a hidden model."),
            ("Training", self._training(steps, "trees" in models.values())),
            (
                "Overlap",
                self.overlap.sentence if self.overlap else "Not checked: no training table is given.",
            ),
            ("Sources", f"{listed(sources or [self._name(self.dataset.id)])}, as committed."),
        ]

    def _training(self, steps: list[tuple[Statement, Receipt]], is_trees: bool) -> str:
        for step, _ in steps:
            if self.model and isinstance(step, Trained) and self.model.id in step.outputs:
                bound, tables = step.bound_text(), listed(map(self._name, step.inputs))
                return f"Its gradient is {bound} on rows drawn from {tables}."
        reason = "The training of trees is not proven." if is_trees else "Not proven."
        reason = (self.model and self.model.omitted) or reason
        return f"{reason} Unless the model was fixed before its owner knew the test labels, it can have memorized them."

    def _by_group(self, selected: GroupRates, labelled: GroupRates) -> Content:
        """The selection rate and the error rates of each group, from its rates with and without the label."""
        (column,), positive = selected.by, dict(selected.predicate)["value"]
        record = self.dataset.record
        keys = self.metrics.results.select("rows")
        groups = dict.fromkeys(it.group for it in keys if [name for name, _ in it.group] == [column])
        found = []
        for group, whole in zip(groups, selected.groups, strict=True):
            own = [it for it in labelled.groups if it.key[0] == whole.key[0] and it.key[1] is not None]
            rates = {
                "selection_rate": [whole],
                "true_positive_rate": [it for it in own if it.key[1] == positive],
                "false_positive_rate": [it for it in own if it.key[1] != positive],
            }
            found.append(Result("count", whole.rows, record.name, group=group, condition=f"class {positive}"))
            for metric, counted in rates.items():
                rows = sum(it.rows for it in counted)
                rate = float(Fraction(sum(it.count for it in counted), rows)) if rows else None
                found.append(Result(metric, rate, record.name, group=group, condition=f"class {positive}"))
        return map(figure, pivot_results(Results(found)))
