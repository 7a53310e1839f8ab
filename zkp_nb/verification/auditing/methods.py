"""Checks that the receipts prove an approved method on its bound sources, and nothing else.

An output passes only if one step proves it, and that step's plan equals the instance of the method's template. No
equivalence of plans is attempted, so the check has no case that a prover could look for.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping
from functools import cached_property
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.wording import count_of, first_few, listed, name_of, quoted
from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.methods.document import Method, MethodSource
from zkp_nb.formats.methods.ids import is_mistyped
from zkp_nb.formats.methods.refinement import is_refinement
from zkp_nb.formats.methods.steps import condition_sentences, first_difference
from zkp_nb.formats.methods.template import Template, stated_categories
from zkp_nb.formats.plan.operators import Plan, Project, tables_of, with_renamed_tables
from zkp_nb.formats.plan.positions import top_sort
from zkp_nb.formats.published import PublishedValues
from zkp_nb.util.reasons import Reason
from zkp_nb.verification.auditing.arrangement import Arrangement
from zkp_nb.verification.auditing.endorsements import Endorsement, time_text
from zkp_nb.verification.auditing.findings import Finding, Unconfirmed
from zkp_nb.verification.auditing.output_rules import is_among
from zkp_nb.verification.auditing.policy import AuditPolicy, MethodRule
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.output_rules import plan_and_rule
from zkp_nb.verification.provenance import Table, Trace

_FIRST_VERSION: Final = 3
"""The lowest accepted version of `plan`. In earlier ones, a prover's choice could change what a constant means."""

_CONDITIONS_VERSION: Final = 4
"""The first that proves conditions as a method of version 2 prints them."""

_OTHER_STEPS: Final = (
    "Its code differs, or it was published without the method under another version of pandas or zkp-nb."
)
_RUN_AGAIN: Final = "Ask the sender to run `zkp run --method FILE`."
_PROVE_AGAIN: Final = "Ask for the file that `zkp prove` writes."
_NO_CUSTODIAN: Final = Unconfirmed(
    "the data", "Agree on a method that names the custodian who must sign the data."
)


def check_approval(rule: MethodRule, endorsements: Collection[Endorsement]) -> Iterator[Finding]:
    """Checks that the file is the method that the policy names, signed and dated as it demands."""
    method = rule.file
    called = f"The method {fence(method.name)}"
    if rule.id and not method.has_id(rule.id):
        own_id = "" if method.setup else f" has the id {method.id}, and"
        hint = (
            " Check the id for a typing error."
            if is_mistyped(rule.id, method.id, method.agreement_id)
            else ""
        )
        yield Finding("method", False, f"{called}{own_id} is not the one that {rule.id} names.{hint}")
    if method.version == 1:
        detail = (
            f"{called} has version 1, so its steps may differ from its script on other data than the dummy data. "
            "To compare them, run `zkp method check METHOD SCRIPT`. "
            "It also fixes no precision: the sender could choose a tolerance of up to 1e-5 of each number."
        )
        yield Finding("method", True, detail)
    signers = {endorsement.key for endorsement in endorsements if endorsement.kind == "signature"}
    for key in rule.signed_by:
        signer = fence("+".join(key.split("+")[:2]))
        yield Finding(
            "method", key in signers, f"{called} is {'' if key in signers else 'not '}signed by {signer}."
        )
    if deadline := rule.timestamped_before:
        is_dated = any(stamp.trusted and stamp.time and stamp.time < deadline for stamp in endorsements)
        detail = f"{called} has {'a' if is_dated else 'no'} trusted timestamp before {time_text(deadline)}."
        yield Finding("method", is_dated, detail)


class MethodCheck:
    """One method, against the receipts of an audit.

    Args:
        table_called: the table that a name of the policy means. It raises `ZkpError` if there is none, or several.
        is_result_file: the receipts came in one, so no script has laid out their tables.

    Attributes:
        passed: ids of the outputs that are what the method gives.
    """

    def __init__(
        self,
        method: Method,
        policy: AuditPolicy,
        trace: Trace,
        table_called: Callable[[str], Table],
        *,
        is_result_file: bool = False,
    ) -> None:
        self._method, self._policy, self._trace, self._table_called = method, policy, trace, table_called
        self._is_result_file = is_result_file
        self._with_open_ties: list[str] = []
        self.passed: set[str] = set()

    def findings(self, required: Collection[ProvenanceEdge]) -> Iterator[Finding]:
        """Those of the sources, of the outputs, and of everything else but the claims that the policy requires."""
        method, tables = self._method, dict[str, Table]()
        for name in (*method.sources, *method.outputs):
            try:
                tables[name] = self._table_called(name)
            except ZkpError as error:
                role = "source" if name in method.sources else "output"
                yield Finding("method", False, f"The method has the {role} {fence(name)}. {error.what}")
        sources = {name: table for name, table in tables.items() if name in method.sources}
        for name, table in sources.items():
            yield from self._check_source(name, method.sources[name], table)
        for name in (name for name in method.outputs if name in tables):
            finding = self._check_output(name, tables[name], sources)
            if finding.ok:
                self.passed.add(tables[name].id)
            yield finding
        if self._with_open_ties:
            detail = (
                f"NOT checked: the order of tied rows in {listed(first_few(self._with_open_ties, 6))}, "
                "which the sender could choose. Do not rely on the position of a row."
            )
            yield Finding("unchecked", True, detail)
        yield from self._check_no_extra_statements({table.id for table in tables.values()}, required)

    def _check_source(self, name: str, source: MethodSource, table: Table) -> Iterator[Finding]:
        """Checks a source's reading and columns, and that the policy binds it. Its table rule checks the rest."""
        rule, allowed = self._policy.tables.get(name), self._policy.allow.unbound_sources
        if not (table.id in self._policy.pinned_ids or (rule and rule.signed_by)):
            advice = f" In a policy, give signed_by or id under [tables.{quoted(name)}], or set allow.unbound_sources."
            detail = (
                f"Nothing ties the source {fence(name)} to a custodian, so the sender could have made it up."
            )
            missing = None if allowed else _NO_CUSTODIAN
            yield Finding(
                "method", allowed, detail + ("" if allowed else advice), waived=allowed, unconfirmed=missing
            )
        if source.dataset not in ("", table.id):
            yield Finding(
                "method", False, f"The source {fence(name)} is not the dataset that the method names."
            )
        if not source.accepts_reading(table.record.reading):
            detail = (
                f"The source {fence(name)} was not read from its file as the method says, so it may have other values. "
                "The custodian must run `zkp handover FILE --method METHOD`."
            )
            yield Finding("method", False, detail)
        kinds = {column.name: column.type["kind"] for column in table.record.columns}
        names = [*kinds][:-1] if table.record.is_padded else [*kinds]
        if difference := source.header_difference(names):
            yield Finding("method", False, f"The source {fence(name)} {difference}, unlike the agreed one.")
        for column, family in source.unmet_columns(kinds):
            detail = f"The source {fence(name)} has no column {quoted(column)} of the type {family}."
            yield Finding("method", False, detail)

    def _check_output(self, output: str, table: Table, sources: Mapping[str, Table]) -> Finding:
        def failure(reason: str, *steps: str, aside: str = "") -> Finding:
            return Finding(
                "method",
                False,
                Reason(f"{fence(table.name)} is not shown to follow the method. {reason}", aside=aside),
                steps=steps,
            )

        if not table.steps or not table.steps[-1].proven:
            return failure("No step proves how it was computed.")
        edge, statement = table.steps[-1], table.steps[-1].statement
        derived = {other.id for other in self._trace.tables if other.steps} - {
            source.id for source in sources.values()
        }
        is_whole = len(table.steps) == 1 and derived.isdisjoint(edge.inputs)
        if not is_whole or type(statement) is not PlanStatement or statement.version < _FIRST_VERSION:
            return failure(f"It was proven step by step, and not as one computation. {_RUN_AGAIN}")

        names = {source.id: name for name, source in sources.items()}
        scanned = zip(tables_of(statement.plan), statement.inputs, strict=True)
        plan, _ = plan_and_rule(statement, self._trace.records)
        actual = with_renamed_tables(plan, {own: names.get(dataset, own) for own, dataset in scanned})
        columns = [column.name for column in table.record.columns]
        template = self._method.outputs[output]
        try:
            agreed = template.instance(stated_categories(actual), columns)
        except MethodError:
            return failure(
                "Its categories are not proven to be those in the data.", *_diff_lines(template.plan, actual)
            )
        if actual != agreed and not self._is_refinement(statement, actual, agreed, sources):
            return failure(_OTHER_STEPS, *_diff_lines(agreed, actual), aside="The first step that differs:")
        if self._method.version > 1 and not statement.strict:
            return failure(f"Its proof let the sender choose the precision of its numbers. {_RUN_AGAIN}")
        if strangers := [
            name_of(self._trace.names, dataset) for dataset in statement.inputs if dataset not in names
        ]:
            return failure(f"It reads {listed(strangers)}, which is not a source of the method.")
        if statement.renamed:
            expected = listed(quoted(column.name) for column in agreed.columns)
            return failure(f"Its columns are called {listed(map(quoted, columns))}, and not {expected}.")
        if (sort := top_sort(actual)) and statement.ordered_by < len(sort.keys):
            return failure("The order of its rows is not proven.")
        if self._method.version > 1:
            copies = self._published_copies.get(table.id, [])
            arrangement = Arrangement(
                self._method, output, agreed, statement, self._trace.records, copies, self._is_result_file
            )
            if fault := arrangement.fault():
                return failure(f"{fault} {_PROVE_AGAIN if self._is_result_file else _RUN_AGAIN}")
            if arrangement.has_open_ties:
                self._with_open_ties.append(fence(output))
        if edge.weakness and self._method.version > 1:
            return failure(edge.weakness)
        if edge.weakness and not self._policy.allow.weak:
            return failure(f"{edge.weakness} To accept that, set allow.weak.")
        origin = listed(map(fence, template.sources))
        detail = f"{fence(table.name)} is what the method {fence(self._method.name)} gives on {origin}."
        if statement.strict and statement.floats and (bounds := statement.floats.notes()):
            detail += f" The method's bounds apply: {'; '.join(bounds)}."
        # The sender chose these, and each is a further statement about the data.
        added = (
            condition_sentences(Template(plan=actual))
            if actual != agreed and isinstance(actual, Project)
            else []
        )
        detail += " Its proof also discloses that these conditions hold:" if added else ""
        return Finding(
            "method",
            True,
            f"{detail} {edge.weakness}".strip(),
            waived=bool(edge.weakness),
            steps=tuple(added),
        )

    @cached_property
    def _published_copies(self) -> dict[str, list[PublishedValues]]:
        copies: dict[str, list[PublishedValues]] = {}
        for file in (receipt.file for receipt in self._trace.receipts):
            for table, values in file.values_by_table().items() if file else ():
                copies.setdefault(table, []).append(values)
        return copies

    def _is_refinement(
        self, statement: PlanStatement, actual: Plan, agreed: Plan, sources: Mapping[str, Table]
    ) -> bool:
        """Whether the method has version 1, and the proof only has further conditions or tie-breaks."""
        if (
            self._method.version > 1
            or statement.version < _CONDITIONS_VERSION
            or not isinstance(actual, Project)
        ):
            return False
        schemas = {name: [it.name for it in table.record.data_columns] for name, table in sources.items()}
        try:
            is_bound = {*tables_of(actual), *tables_of(agreed)} <= schemas.keys()
            return is_bound and is_refinement(actual, agreed, schemas)
        except ZkpError:
            return False

    def _check_no_extra_statements(
        self, named: Collection[str], required: Collection[ProvenanceEdge]
    ) -> Iterator[Finding]:
        trace = self._trace
        others = [fence(table.name) for table in trace.tables if table.id not in named]
        if others:
            yield Finding("method", False, f"The method does not have {listed(first_few(others, 6))}.")
        own = [*required, *(step for table in trace.tables for step in table.steps)]
        edges = (*trace.order.changes, *trace.order.facts)
        # A claim about floats comes with a step that makes a copy for it.
        further = [
            edge
            for edge in edges
            if not is_among(edge, own)
            and not any(edge.outputs and {*edge.outputs} <= {*claim.inputs} - {*named} for claim in required)
        ]
        if further:
            yield Finding(
                "method",
                False,
                f"The receipts make {count_of(len(further), 'statement')} beyond the method. "
                "Leave those receipts out, or require their claims in the policy.",
                steps=tuple(edge.sentence for edge in further),
            )
        if not others and not further and len(self.passed) == len(self._method.outputs):
            which = "of the agreement" if self._method.setup else f"with the id {self._method.id}"
            if self._method.author_vouches:
                which = "of the author"
            yield Finding("method", True, f"The receipts state nothing beyond the method {which}.")


def _diff_lines(agreed: Plan, actual: Plan) -> tuple[str, ...]:
    ours, theirs = first_difference(agreed, actual)
    if not ours:
        return ("They differ only in how the plans are written.",)
    return (
        Reason(f"agreed: {ours}", code="differing-step", subject=ours),
        Reason(f"actual: {theirs}", code="differing-step", subject=theirs),
    )
