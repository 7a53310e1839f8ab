"""The rules of an audit. Each yields findings; one that the policy does not use yields none.

Start reading at `audit`, which lists the checks.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from functools import cached_property, partial
from os import PathLike
from pathlib import Path
from typing import Final

from zkp_nb.circuits.freedom import Bound, Cause
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, first_few, listed, name_of, rows_text
from zkp_nb.errors import ReceiptError, ZkpError
from zkp_nb.formats.bundles import bundle_kind
from zkp_nb.formats.embedded import embedded_stretches, is_html
from zkp_nb.formats.methods.document import AnyMethod
from zkp_nb.formats.methods.left_out import narrowed
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.verification.auditing.claims import check_claim
from zkp_nb.verification.auditing.conclusions import Risk, is_authors_draft, setup_advice, shuffle_seeds
from zkp_nb.verification.auditing.custody import check_custody
from zkp_nb.verification.auditing.endorsements import Endorsement, Endorsements, cosign_times, time_text
from zkp_nb.verification.auditing.evaluations import check_evaluations
from zkp_nb.verification.auditing.files import FileCheck
from zkp_nb.verification.auditing.findings import Audit, Finding, Rule, Unconfirmed, with_accepted
from zkp_nb.verification.auditing.flow_graph import FlowGraph
from zkp_nb.verification.auditing.independence import ALWAYS_CHECKED, Independence
from zkp_nb.verification.auditing.models import (
    check_predictions,
    check_training,
    metric_facts,
    model_findings,
    used_model_kinds,
)
from zkp_nb.verification.auditing.policy import (
    AnyPolicy,
    AuditPolicy,
    ClaimRule,
    ErrorLimits,
    ModelRule,
    TableRule,
    TrailRule,
)
from zkp_nb.verification.auditing.precision import check_precision, strings_in_fact, worst_bounds
from zkp_nb.verification.auditing.reports import check_report
from zkp_nb.verification.auditing.setups import check_setup, with_draft
from zkp_nb.verification.auditing.tables import check_query, check_unchanged, steps_of
from zkp_nb.verification.auditing.versions import (
    TrailNames,
    resolve_version,
    short_names,
    split_version,
    trail_names,
    version_notes,
)
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.entries import legacy_steps
from zkp_nb.verification.handovers import signer_name
from zkp_nb.verification.provenance import Table, Trace, trace
from zkp_nb.verification.provenance.words import why_unproven
from zkp_nb.verification.reservations import ASSERTED, ASSUMED_TYPES, Allow
from zkp_nb.verification.verdict import AnyReceipt, Verifier

_NO_LISTS: Final = (str, bytes, ReceiptFile, Mapping)

_SHOWN: Final = 4
"""The maximum number of names that a finding lists."""

_PROVEN_TYPES: Final = Unconfirmed("the column types", "Ask the sender to prove the claims again.")
_PROVEN_STEPS: Final = Unconfirmed("the asserted steps", "Ask the sender for a proof of every step.")

SIGNERS_NOT_CHECKED: Final = Finding(
    "signer",
    False,
    "You require signed datasets, whose signatures count only in the result file. Give that to `zkp check`.",
)
TRAIL_NOT_CHECKED: Final = Finding(
    "required",
    False,
    "Your policy has a section [trail], which only a trail or a delivered folder can meet. Give that to `zkp check`.",
)
SEAL_NOT_CHECKED: Final = Finding(
    "signer",
    False,
    "A signer may have made the trusted setup, and so could have forged these receipts without the author.",
    unconfirmed=Unconfirmed(
        "that the author made the proofs", "Check the .result file, which the author has signed."
    ),
)
"""Receipts alone lack the author's seal. `check_result` removes both findings for a result file."""


@sharing_work()
def audit(
    receipts: AnyReceipt | Iterable[AnyReceipt] | Mapping[str, AnyReceipt],
    policy: AnyPolicy | None = None,
    *,
    method: AnyMethod | None = None,
    verifier: Verifier = "auto",
    allow: Allow = (),
) -> Audit:
    """Returns whether you should believe a set of receipts. It works offline and without the data.

    The audit passes only if every receipt verifies under a setup that you trust or own, no column type is assumed,
    and every step is proven exactly. Table files beside the receipts must hold the proven tables.
    A policy can demand more, or allow less.

    Args:
        receipts: as in `zkp_nb.trace`.
        policy: the path of a TOML file, or a dict of the same shape.
        method: the path of a method file. Each of its outputs must be exactly that computation on its sources, and
            the receipts may state nothing else. No code is run.
        verifier, allow: as in `zkp_nb.verify`.

    Raises:
        PolicyError: the policy is unreadable or invalid.
        MethodError: so is the method.
        ReceiptError: there are no receipts.

    Examples:
        >>> loans = pd.DataFrame({"age": [17, 40, 63]})
        >>> receipt = loans.zkp.prove(zkp.mean("age"))
        >>> claim = {"tables": ["loans"], "columns": ["age"], "results": {"mean": {"min": 18}}}
        >>> zkp.audit(receipt, {"claims": [claim]}).ok
        True
    """
    # Receipts are believed only if none of these checks fails. `_Auditor.audit` runs them in this order, and goes
    # on after a failure. The policy's `[allow]` can waive some.
    #
    # 1. receipts: each passes `verify`, and no log shows two histories.
    # 2. setup: the reader trusts each setup.
    # 3. types: no column type is assumed.
    # 4. legacy: no receipt needs legacy code, if the policy forbids it.
    # 5. lineage: every step and column is proven, and every step is exact.
    # 6. endorsements: each receipt has the log, signers, witnesses and date that the policy demands.
    # 7. sources: every table goes back to the policy's trusted sources, if it lists any.
    # 8. tables: each table of the policy has its id, rows, origin, query, signer and date.
    # 9. custody: the custodians' statements have the method's terms, and do not contradict each other.
    # 10. splits: each split of the policy is drawn as it demands.
    # 11. claims: each claim of the policy is proven.
    # 12. method: it has the demanded approvals, each output follows it, and the receipts state nothing else.
    # 13. output rule: the published tables meet the rule of the policy or the method.
    # 14. files: the table files and reports hold what is proven.
    # 15. models: each model of the policy has its id, signer, date and training data, and made the predictions.
    # 16. independence: no label leaks into a metric, and no label or key is rewritten.
    # 17. precision: approximate values are within the policy's error limits.
    # 18. open risks: no metric has one, if the policy forbids them.
    # 19. evaluations: the receipts leave out no more of the log's evaluations than the policy allows.
    #
    # 2 to 7 are skipped if no receipt verifies. Later checks rely on what earlier ones approved, so keep the order.
    read = (AuditPolicy() if policy is None else AuditPolicy.read(policy)).with_method(method).allowing(allow)
    if isinstance(receipts, Iterator):
        receipts = [*receipts]
    given = (
        [*receipts] if isinstance(receipts, Iterable) and not isinstance(receipts, _NO_LISTS) else [receipts]
    )
    paths = [Path(path) for path in given if isinstance(path, (str, PathLike))]
    if any(bundle_kind(path) == "result" for path in paths):  # Its files would go unchecked.
        raise ReceiptError(
            "A result file is checked as a whole.", todo="Use `zkp check`, or `zkp.check_result`."
        )
    provenance = trace(receipts, verifier=verifier, allow=read.allow.reservations)
    if not provenance.receipts:
        raise ReceiptError("There are no receipts to audit.")
    is_of_trail = any(is_html(path) and embedded_stretches(path, 1) for path in paths)
    return replace(_Auditor(provenance, read, verifier).audit(paths), is_of_trail=is_of_trail)


def audit_unpacked_result(folder: Path, policy: AuditPolicy, verifier: Verifier) -> Audit:
    """As `audit`, for the files of a result. These must be exactly as `zkp prove` writes them."""
    provenance = trace(folder, verifier=verifier, allow=policy.allow.reservations)
    return _Auditor(provenance, policy, verifier, folder).audit([folder])


def audit_trail(
    path: Path, policy: AuditPolicy, verifier: Verifier, frames: Collection[str], files: Mapping[str, str]
) -> Audit:
    """As `audit`, for the receipts in a trail. There, a name in the policy means a frame if it can.

    Args:
        frames: their ids.
        files: the id of each delivered frame, by the name of its file.
    """
    provenance = trace(path, verifier=verifier, allow=policy.allow.reservations, _naming=short_names)
    if not provenance.receipts:
        raise ReceiptError("There are no receipts to audit.")
    names = trail_names(provenance, frames, files)
    return _Auditor(provenance, policy, verifier, names=names).audit([path])


class _Auditor:
    def __init__(
        self,
        trace: Trace,
        policy: AuditPolicy,
        verifier: Verifier,
        result_folder: Path | None = None,
        names: TrailNames | None = None,
    ) -> None:
        self._names = names or TrailNames({}, {})
        self._result_folder = result_folder
        self._trace, self._policy, self._verifier = trace, policy, verifier
        self._files = {each.name: each.file for each in trace.receipts if each.file}
        self._graph = FlowGraph(trace)
        self._pinned = policy.pinned_ids
        self._approved: set[str] = set()
        """The tables that are the result of a query in the policy."""
        self._advice = ""
        self._fixed: set[str] = set()
        """The tables and models that the policy gives by id, or dates."""
        self._of_agreed_method: set[str] = set()
        self._method_tables: dict[str, str] = {}
        self._fixed_splits: set[tuple[str, str]] = set()
        self._model_rules: dict[str, ModelRule] = {}
        self._fixed_seeds: set[int] = set()
        self._required_signers: dict[str, tuple[str, ...]] = {}
        self._endorsements = Endorsements(policy)
        agreed = policy.method
        self._of_method = self._endorsements.of_method(agreed.file, agreed.signed_by) if agreed else ()
        self._of_receipt = {
            name: self._endorsements.of_entry(file, file.inclusion.index)
            for name, file in self._files.items()
        }
        self._of_table = self._endorsements.of_tables(self._files.values())

    def audit(self, paths: Sequence[Path]) -> Audit:
        """Runs the checks that the function `audit` lists."""
        findings = [*self._check_receipts()]  # 1. receipts
        if self._files:
            findings += self._check_setups()  # 2. setup
            findings += self._check_no_assumed_types()  # 3. types
            findings += self._check_no_legacy()  # 4. legacy
            findings += self._check_lineage()  # 5. lineage
            findings += self._check_endorsements()  # 6. endorsements
            findings += self._check_sources_trusted()  # 7. sources

        # 8. tables
        with_id = [name for name, rule in self._policy.rules_by_name.items() if rule.id]
        findings += version_notes(self._policy.table_names, [*with_id, *self._names.frames], self._trace)
        for name, table in self._policy.tables.items():
            findings += self._check_table(name, table)

        # 9. custody
        custody = check_custody(self._policy, self._files.values(), self._find_table)
        findings += custody.findings
        if self._policy.trust.dataset_signers:
            findings.append(SIGNERS_NOT_CHECKED)
        if self._policy.trail != TrailRule():
            findings.append(TRAIL_NOT_CHECKED)
        agreed = self._policy.method
        if agreed and agreed.file._has_signatures and is_authors_draft(agreed.file):
            findings.append(SEAL_NOT_CHECKED)
        demanded = self._policy
        if demanded.method and custody.left_out:
            # From here on, an output that is left out is as foreign to the method as any other table.
            covered = demanded.method.model_copy(
                update={"file": narrowed(demanded.method.file, custody.left_out)}
            )
            self._policy = demanded.model_copy(update={"method": covered})

        # 10. splits
        findings += self._check_splits()

        # 11. claims, whose findings are reported after those of 17
        on_claims: list[Finding] = []
        required: list[ProvenanceEdge] = []
        for claim in self._policy.claims:
            checks, matched = check_claim(
                claim, self._trace, self._find_table, self._error_bounds, self._policy
            )
            checks = [replace(check, statements=tuple(matched)) for check in checks]
            on_claims += checks if matched else self._check_split_claim(claim) or checks
            required += matched

        # 12. method
        findings += self._check_method(required)

        # 13. output rule
        findings += self._check_output_rule()

        # 14. files
        findings += self._check_files(paths)
        method = self._policy.method.file if self._policy.method else None
        findings += (
            check_report(path, self._trace, method, self._method_tables) for path in paths if is_html(path)
        )

        # 15. models
        findings += self._check_models(required)

        # 16. independence
        findings += self._check_independence(required)

        # 17. precision
        findings += self._check_precision(required)
        findings += on_claims

        # 18. open risks
        earlier = (
            frozenset(model for model, named in self._model_rules.items() if named.fixed_before_test)
            & self._fixed
        )
        unaccounted = self._open_risks(required, earlier)
        if self._policy.require.accounted:
            refused = [Finding("accounted", False, risk.sentence) for risk in unaccounted]
            findings += refused or [Finding("accounted", True, "No metric has an open risk.")]

        # 19. evaluations
        if self._policy.evaluations:
            findings.append(check_evaluations(self._policy.evaluations, self._policy, self._files.values()))

        settled = with_accepted(findings, demanded.allow.reservations)
        return Audit(
            settled, self._trace, demanded, self._of_receipt, self._of_table,
            frozenset(self._fixed), self._advice, frozenset(self._fixed_seeds), self._of_method,
            required_signers=self._required_signers, unaccounted=unaccounted, earlier_models=earlier,
            handovers=custody.handovers, custody_risks=custody.risks, method_tables=self._method_tables,
            left_out=custody.left_out,
        )  # fmt: skip

    def _open_risks(self, required: Collection[ProvenanceEdge], earlier: Collection[str]) -> tuple[Risk, ...]:
        graph, models = self._graph, used_model_kinds(self._trace).keys()
        if not (metrics := metric_facts(graph, required)):
            return ()
        # Imported on first use: building the classes of plans takes time.
        from zkp_nb.verification.auditing.accounting import Accounting, Agreement

        signed = {
            table
            for table, keys in self._required_signers.items()
            if graph.is_source(table) and _is_signed(self._of_table.get(table, ()), keys)
        }
        tables = (self._pinned | signed) - models
        named = self._approved | {
            table for output in self._of_agreed_method for table in graph.ancestors(output)
        }
        for table in self._trace.tables:  # parents first
            inputs = {parent for step in graph.derivations(table.id) for parent in step.edge.inputs}
            if table.id in named and inputs and inputs <= tables | models:
                tables.add(table.id)
        renamed = (pair for rule in self._policy.splits for pair in rule.unchanged_columns.items())
        agreed = Agreement(
            tables, self._fixed_splits, self._policy.allow.formulas, {*renamed}, self._model_rules, earlier
        )
        return Accounting(graph, agreed).risks(metrics)

    def _check_method(self, required: Collection[ProvenanceEdge]) -> Iterator[Finding]:
        if rule := self._policy.method:
            # Imported on first use: building the classes of plans takes time.
            from zkp_nb.verification.auditing.methods import MethodCheck, check_approval

            check = MethodCheck(
                rule.file,
                self._policy,
                self._trace,
                self._find_table,
                is_result_file=bool(self._result_folder),
            )
            yield from (*check_approval(rule, self._of_method), *check.findings(required))
            self._approved |= check.passed
            self._of_agreed_method = check.passed

    def _check_output_rule(self) -> Iterator[Finding]:
        if self._policy.output_rule or self._policy.method or self._trace.published:
            # Imported on first use: building the classes of plans takes time.
            from zkp_nb.verification.auditing.output_rules import check_output_rule

            yield from check_output_rule(self._policy, self._trace, self._find_table)

    def _check_files(self, paths: Sequence[Path]) -> Iterator[Finding]:
        rule = self._policy.method
        agreed = self._method_tables
        for name in (*rule.file.sources, *rule.file.outputs) if rule else ():
            with suppress(ZkpError):  # reported as a finding on the method
                agreed[name] = self._find_table(name).id
        allowed = self._policy.allow.unchecked_files
        if self._policy.output_rule and not rule:  # A file without a receipt could hold the suppressed cells.
            agreed = {split_version(table.record.name)[0]: table.id for table in self._trace.tables}
        is_strict = rule or self._policy.output_rule
        method = rule.file if rule else None
        return FileCheck(
            self._trace, agreed if is_strict else None, allowed, self._verifier, method, self._result_folder
        ).findings(paths)

    def _check_splits(self) -> Iterator[Finding]:
        if self._policy.splits or self._graph.has_plans:
            # Imported on first use: building the classes of plans takes time.
            from zkp_nb.verification.auditing.splits import check_split, seed_notes

            yield from seed_notes(self._graph, self._policy)
            for rule in self._policy.splits:
                drawn, *others = check_split(rule, self._graph, self._find_table, self._policy, self._pinned)
                if drawn.ok and rule.seed is not None and self._find_table(rule.source).id in self._pinned:
                    self._fixed_seeds.add(rule.seed)
                is_placed = rule.seed is not None or (
                    rule.test_start is not None and not shuffle_seeds(self._trace)
                )
                if drawn.ok and not drawn.waived and rule.test_size and is_placed:
                    self._fixed_splits.add((self._find_table(rule.source).id, self._find_table(rule.test).id))
                yield from (drawn, *others)

    def _check_split_claim(self, rule: ClaimRule) -> list[Finding]:
        """A claim of kind `split` is also met by plans that each draw one part."""
        is_narrowed = rule.parameters or rule.columns or rule.condition or rule.results
        if rule.kind != "split" or is_narrowed or not self._graph.has_plans:
            return []
        from zkp_nb.verification.auditing.splits import check_split_claim

        with suppress(ZkpError):  # reported as a finding on the claim
            tables = [self._find_table(name).id for name in rule.tables]
            subject = self._policy.tables.get(rule.tables[0])
            parents = [
                self._find_table(name).id for name in rule.tables[1:] if subject and name in subject.sources
            ]
            if finding := check_split_claim(self._graph, tables, parents, self._policy):
                return [finding]
        return []

    def _check_independence(self, required: Iterable[ProvenanceEdge]) -> Iterable[Finding]:
        checker = Independence(self._graph, self._policy.allow, self._pinned, self._approved)
        facts = [fact for fact in self._trace.order.facts if fact.proven and fact.kind in ALWAYS_CHECKED]
        return dict.fromkeys(finding for fact in (*facts, *required) for finding in checker.check(fact))

    def _check_precision(self, required: Iterable[ProvenanceEdge]) -> Iterator[Finding]:
        """The bounds of the columns of claims, and of the tables with a limit. `_check_origin` states the others."""
        graph, limits = self._graph, defaultdict[str, list[ErrorLimits]](list)
        for name, rule in self._policy.tables.items():
            with suppress(ZkpError):  # reported as a finding on the table
                limits[self._find_table(name).id].append(rule)
        require, tables = self._policy.require, (*limits, *(table.id for table in self._trace.results))
        whole = (table for table in tables if any(it.has_error_limit for it in (require, *limits[table])))
        columns = defaultdict(set, {table: {*graph.columns(table)} for table in whole})
        for edge in required:
            for table in edge.outputs or edge.inputs:
                columns[table] |= {*graph.columns(table)} if edge.outputs else strings_in_fact(edge)
        for table in (it.id for it in self._trace.tables if it.id in columns):
            bounds = {
                name: bound for name, bound in self._error_bounds(table).items() if name in columns[table]
            }
            yield from check_precision(table, bounds, [require, *limits[table]], self._trace)

    def _error_bounds(self, table: str) -> Mapping[str, Bound]:
        rules = self._policy.tables
        lists = [rule.sources for rule in rules.values() if rule.sources]
        first = {name for names in lists for name in names if name not in rules or not rules[name].sources}
        starts = []
        for names in dict.fromkeys([*lists, tuple(sorted(first))] if first else lists):
            with suppress(ZkpError):  # reported as a finding on the table
                starts.append([self._find_table(name).id for name in names])
        return worst_bounds(table, starts, self._trace)

    def _check_receipts(self) -> Iterator[Finding]:
        for receipt in self._trace.receipts:
            if not receipt.verdict.valid:
                yield Finding("receipt", False, f"{receipt.name}: {receipt.verdict.failure}")
        if valid := len(self._files):
            yield Finding(
                "receipt", True, f"{count_of(valid, 'receipt')} {_pluralize(valid, 'verifies', 'verify')}."
            )

    def _check_setups(self) -> Iterator[Finding]:
        keys: dict[str, str | None] = {}
        for file in self._files.values():
            for setup in file.setups:
                keys[setup] = keys.get(setup) or file.verification_key
        for setup, key in keys.items():
            finding = check_setup(setup, key, self._policy.trust, self._verifier, self._policy.method)
            entries = (
                entry for file in self._files.values() if setup in file.setups for entry in file.entries
            )
            finding = with_draft(finding, setup, key, self._verifier, self._policy.method, entries)
            if "draft" in self._policy.allow.reservations and not finding.ok:
                finding = replace(finding, ok=True, waived=True, unconfirmed=None)
            elif finding.reservation and finding.reservation.is_own and finding.unconfirmed:
                self._advice = setup_advice(self._trace)
            yield finding

    def _check_no_assumed_types(self) -> Iterator[Finding]:
        assuming = [each for each in self._trace.receipts if each.verdict.assumptions]
        for receipt in assuming:
            first, *others = receipt.verdict.assumptions
            more = f" It has {count_of(len(others), 'more assumption')}." if others else ""
            detail = f"{receipt.name} assumes, and does not prove: {first}{more}"
            yield Finding("types", False, detail, unconfirmed=_PROVEN_TYPES, reservation=ASSUMED_TYPES)
        if not assuming:
            yield Finding("types", True, "No column type is assumed.")

    def _check_no_legacy(self) -> Iterator[Finding]:
        if not self._policy.require.no_legacy:
            return
        needs = {name: [*legacy_steps(file)] for name, file in self._files.items()}
        for name in filter(needs.get, needs):
            reasons = listed(dict.fromkeys(reason for _, reason in needs[name]))
            yield Finding(
                "legacy",
                False,
                f"{name} needs legacy code: it {reasons}. Ask the sender to prove these steps again "
                "with the current zkp-nb in a new project, or remove require.no_legacy.",
                steps=tuple(dict.fromkeys(step.sentence(self._trace.names) for step, _ in needs[name])),
            )
        if not any(needs.values()):
            yield Finding("legacy", True, "No receipt needs legacy code.")

    def _check_lineage(self) -> Iterator[Finding]:
        results = self._trace.results
        findings = [self._check_origin("lineage", each.id) for each in results]
        yield from findings
        # A statement that is on no table's derivation can still be asserted, or in doubt.
        edges = [*self._trace.order.changes, *self._trace.order.facts]
        on_the_way = {id(step) for table in self._trace.tables for step in table.steps}
        others = [each for each in edges if not each.proven and id(each) not in on_the_way]
        for edge in others:
            if edge.doubt:
                yield Finding("lineage", False, f"{edge.sentence} {edge.doubt}")
            else:
                yield self._asserted_finding(edge.sentence)
        # Also where the column is dropped later: a claim may be about the table that has it.
        incomplete = [each for each in edges if each.proven and each.unproven]
        reported = {
            table.id
            for table, finding in zip(results, findings, strict=True)
            if not finding.ok or finding.waived
        }
        for edge in incomplete:
            if reported.isdisjoint(edge.outputs):
                yield self._asserted_finding(edge.weakness)
        if (
            others
            or incomplete
            or not all(each.ok for each in findings)
            or len(self._files) < len(self._trace.receipts)
        ):
            return
        if trouble := why_unproven(self._trace, allow_asserted=self._policy.allow.asserted):
            yield Finding("lineage", False, trouble)
        elif not findings:
            yield Finding("lineage", True, "No step is asserted. No receipt says where a table came from.")

    def _asserted_finding(self, detail: str, steps: tuple[str, ...] = ()) -> Finding:
        """A reservation, unless a method demands a proof of every step."""
        if self._policy.method:
            is_allowed = self._policy.allow.asserted
            return Finding("lineage", is_allowed, detail, waived=is_allowed, steps=steps)
        return Finding("lineage", False, detail, steps=steps, unconfirmed=_PROVEN_STEPS, reservation=ASSERTED)

    def _check_origin(self, rule: Rule, table: str, *sources: str) -> Finding:
        came_from = partial(self._trace.derivation, table, *sources, models=self._accepted_models)
        strict, allow = came_from(), self._policy.allow
        is_exact = strict.ok and strict.exact
        described = () if is_exact and self._policy.method else steps_of(strict)
        steps = tuple(dict.fromkeys(step.description for step in described))
        if is_exact:
            return Finding(rule, True, strict.sentence, steps=steps)
        # The rule "table" is the policy's demand for a derivation, which an asserted step fails.
        lenient = came_from(allow_asserted=allow.asserted or rule == "lineage")
        # Appended rows and unproven columns count as asserted, which `lenient` has judged.
        proven = (step for step in steps_of(lenient) if step.proven and not step.grows)
        freedoms = [it for step in proven for it in step.freedoms if it.cause is not Cause.ASSERTED]
        allowed = lenient.ok and allow.accepts(freedoms)
        if allowed and not strict.ok and rule == "lineage":
            return self._asserted_finding(strict.sentence, steps)
        only_splits = lenient.ok and not allowed and all(it.cause is Cause.SPLIT for it in freedoms)
        hint = " To accept that, set allow.chosen_splits." if only_splits else ""
        if sources and not self._accepted_models.issuperset(lenient.models):
            hint = " To accept a model, name it under [models]."
        return Finding(rule, allowed, strict.sentence + hint, waived=allowed, steps=steps)

    @cached_property
    def _accepted_models(self) -> set[str]:
        """The models that `from` need not list: those of the policy, and those trained on tables that it pins."""
        trace, accepted = self._trace, set[str]()
        for name in self._policy.models:
            with suppress(ZkpError):  # reported as a finding on the model
                accepted.add(self._find_table(name).id)
        pinned = [table.id for table in trace.tables if table.id in self._pinned]
        trained = (model.id for model in trace.models if model.steps and pinned)
        for model in trained:
            answer = trace.derivation(model, *pinned)
            causes = {freedom.cause for step in steps_of(answer) for freedom in step.freedoms}
            if answer.exact or (answer.ok and causes == {Cause.SLACK}):
                accepted.add(model)
        return accepted

    def _check_endorsements(self) -> Iterator[Finding]:
        trust, require, quorum = self._policy.trust, self._policy.require, self._policy.quorum
        if trust.logs:
            yield self._check_every_receipt(
                "log", "in a log that the policy trusts", lambda _, file: file.ledger_key in trust.logs
            )
        if trust.signers:
            yield self._check_every_receipt(
                "signer",
                f"signed by {_signers_text(trust.signers)}",
                lambda seen, _: _is_signed(seen, trust.signers),
                _other_signers_hint(
                    [each for found in self._of_receipt.values() for each in found], trust.signers
                ),
            )
        if quorum:
            wanted = f"cosigned by {quorum} of the policy's witnesses"
            yield self._check_every_receipt(
                "witness", wanted, lambda seen, _: len(cosign_times(seen)) >= quorum
            )
        if require.timestamp:
            yield self._check_every_receipt(
                "timestamp",
                "timestamped by an authority that the policy trusts",
                lambda seen, _: any(each.kind == "timestamp" and each.trusted for each in seen),
            )
        if deadline := require.logged_before:
            yield self._check_every_receipt(
                "timestamp",
                f"shown to be logged before {time_text(deadline)}",
                lambda seen, _: (self._endorsements.earliest_trusted_time(seen) or deadline) < deadline,
            )

    def _check_every_receipt(
        self,
        rule: Rule,
        quality: str,
        predicate: Callable[[Sequence[Endorsement], ReceiptFile], bool],
        hint: str = "",
    ) -> Finding:
        lacking = [name for name, file in self._files.items() if not predicate(self._of_receipt[name], file)]
        if not lacking:
            return Finding(rule, True, f"Every receipt is {quality}.")
        return Finding(
            rule,
            False,
            f"{_short_list(lacking)} {_pluralize(len(lacking), 'is', 'are')} not {quality}.{hint}",
        )

    def _check_sources_trusted(self) -> Iterator[Finding]:
        if not (known := self._policy.trust.sources):
            return
        # This includes sources behind a trusted table: anyone can make up a parent for one, and prove claims about it.
        known = (*known, *(rule.id for rule in self._policy.models.values() if rule.id))
        unknown = [each.id for each in self._trace.tables if not each.steps and each.id not in known]
        for source in unknown:
            name = name_of(self._trace.names, source)
            yield Finding(
                "source", False, f"{name} is not a source that the policy trusts: its id is {source}."
            )
        if not unknown:
            yield Finding("source", True, "Every table goes back to sources that the policy trusts.")

    def _find_table(self, name: str) -> Table:
        """The table of a name in the policy: the one with the id that the policy gives, else a version so named."""
        rule = self._policy.rules_by_name.get(name)
        if rule is None or rule.id is None:
            if name in self._names.frames:
                return self._trace.table(self._names.frames[name])
            return self._trace.table(resolve_version(name, self._trace, self._policy.table_names))
        table = next((each for each in self._trace.tables if each.id == rule.id), None)
        if table is None:
            others = [
                other.id
                for other in self._trace.tables
                if other.record.name == resolve_version(name, self._trace)
            ]
            raise ZkpError(
                f"No valid receipt mentions the table with the id that the policy gives for {fence(name)}.",
                why=f"A table of that name has the id {others[0]}." if others else "",
            )
        return table

    def _find_source(self, name: str) -> Table:
        """As `_find_table`, for a name in `from`. A frame may be a later version of its source."""
        has_id = self._policy.rules_by_name.get(name, TableRule()).id
        if name in self._names.frames and name in self._names.sources and not has_id:
            return self._trace.table(self._names.sources[name])
        return self._find_table(name)

    def _check_table(self, name: str, rule: TableRule) -> Iterator[Finding]:
        try:
            table, sources = self._find_table(name), [self._find_source(each).id for each in rule.sources]
        except ZkpError as error:
            yield Finding("table", False, str(error))
            return
        called = fence(name)
        pinned = "the id that the policy gives, and " if rule.id else ""
        missed = f", fewer than {rule.min_rows:,}" if table.rows < (rule.min_rows or 0) else ""
        if rule.max_rows is not None and table.rows > rule.max_rows:
            missed = f", more than {rule.max_rows:,}"
        if table.record.is_padded and (missed or rule.min_rows):
            missed = ". It is padded, so the row count that the policy requires is not shown"
        yield Finding("table", not missed, f"{called} has {pinned}{rows_text(table.record)}{missed}.")
        if sources:
            yield self._check_origin("table", table.id, *sources)
            yield from check_unchanged(rule, table.id, sources[0], self._graph)
        if rule.query:
            named = dict(zip(rule.sources, sources, strict=True))
            finding = check_query(rule.query, table.id, named, self._trace)
            if finding.ok:
                self._approved.add(table.id)
            yield finding
        yield from self._check_signed_and_dated(called, table, rule)

    def _check_models(self, required: Sequence[ProvenanceEdge]) -> Iterator[Finding]:
        policy, trace = self._policy, self._trace
        used, named, fixed = used_model_kinds(trace), list[str](), self._fixed
        fixed.update(self._pinned)
        for name, rule in policy.models.items():
            try:
                model, sources = (
                    self._find_table(name),
                    [self._find_table(table).id for table in rule.trained_on],
                )
            except ZkpError as error:
                yield Finding("model", False, str(error))
                continue
            if model.id not in used:
                yield Finding("model", False, f"{fence(name)} is not a model: no proven step uses it as one.")
                continue
            named.append(model.id)
            self._model_rules[model.id] = rule
            endorsed = [*self._check_signed_and_dated(fence(name), model, rule)]
            if rule.committed_before and all(finding.ok for finding in endorsed):
                fixed.add(model.id)
            if rule.id:
                yield Finding("model", True, f"{fence(name)} has the id that the policy gives.")
            yield from endorsed
            if sources:
                yield check_training(rule, model.id, sources, trace, policy.allow)
        yield from model_findings(trace, named if policy.models else None, fixed)
        if policy.models:
            facts = [edge for edge in required or trace.order.facts if edge.proven and not edge.outputs]
            metrics = [fact for fact in facts if required or fact.kind in ALWAYS_CHECKED]
            yield from dict.fromkeys(check_predictions(metrics, named, self._graph))

    def _check_signed_and_dated(
        self, name: str, table: Table, rule: TableRule | ModelRule
    ) -> Iterator[Finding]:
        seen = self._of_table.get(table.id, ())
        if rule.signed_by:
            self._required_signers[table.id] = rule.signed_by
            signers = [key for key in rule.signed_by if _is_signed(seen, [key])]
            ok = bool(signers)
            named = _short_list([*map(signer_name, signers)]) if ok else _signers_text(rule.signed_by)
            detail = f"The commitment of {name} is {'' if ok else 'not '}signed by {named}."
            yield Finding("signer", ok, detail + ("" if ok else _other_signers_hint(seen, rule.signed_by)))
        if rule.committed_before:
            yield self._check_deadline(name, seen, rule.committed_before)

    def _check_deadline(self, name: str, seen: Collection[Endorsement], deadline: datetime) -> Finding:
        time = self._endorsements.earliest_trusted_time(seen)
        if time is None:
            return Finding("timestamp", False, f"No trusted timestamp or cosignature dates {name}.")
        if time < deadline:
            detail = f"{name} was committed by {time_text(time)}, which is before {time_text(deadline)}."
        else:
            detail = f"{name} was first seen at {time_text(time)}, which is not before {time_text(deadline)}."
        return Finding("timestamp", time < deadline, detail)


def _is_signed(endorsements: Iterable[Endorsement], signers: Collection[str]) -> bool:
    return any(each.kind == "signature" and each.key in signers for each in endorsements)


def _other_signers_hint(seen: Iterable[Endorsement], signers: Collection[str]) -> str:
    keys = dict.fromkeys(each.key for each in seen if each.kind == "signature" and each.key not in signers)
    return f" Other keys have signed: {_short_list([*map(signer_name, keys)])}." if keys else ""


def _signers_text(signers: Sequence[str]) -> str:
    return (
        listed(map(signer_name, signers), "or") if len(signers) <= _SHOWN else "a key that the policy trusts"
    )


def _short_list(names: Sequence[str]) -> str:
    return listed(first_few(names, _SHOWN))


def _pluralize(count: int, one: str, many: str) -> str:
    return one if count == 1 else many
