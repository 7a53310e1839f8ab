"""The result of an audit."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, Literal, TypeAlias

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of
from zkp_nb.formats.handovers import Gap, HandoverStatement
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.left_out import narrowed, outputs_by_result
from zkp_nb.util.text import printable
from zkp_nb.verification.auditing.audit_json import audit_json
from zkp_nb.verification.auditing.conclusions import METHOD_SUBJECT, Risk, is_draft, outcomes
from zkp_nb.verification.auditing.endorsements import Endorsement
from zkp_nb.verification.auditing.policy import AuditPolicy
from zkp_nb.verification.auditing.signed_data import SignedData
from zkp_nb.verification.auditing.story_reservations import story_reservations
from zkp_nb.verification.auditing.verdicts import Conclusion, Medium, Verdict, Words, conclude, verdict_words
from zkp_nb.verification.handovers import coverage_sentence
from zkp_nb.verification.provenance import Trace
from zkp_nb.verification.reservations import Reservation, open_reservations, unaccepted
from zkp_nb.verification.standard.description import CUSTOM, StandardMethod
from zkp_nb.verification.standard.recognition import recognise

if TYPE_CHECKING:
    from zkp_nb.formats.history import History
    from zkp_nb.verification.edges import ProvenanceEdge
    from zkp_nb.verification.editions.changes import Changes
    from zkp_nb.verification.published import PublishedTable
    from zkp_nb.verification.shown_cells import ShownNotebook

Rule: TypeAlias = Literal[
    "receipt",
    "setup",
    "types",
    "legacy",
    "lineage",
    "log",
    "signer",
    "handover",
    "ledger",
    "witness",
    "timestamp",
    "source",
    "table",
    "model",
    "claim",
    "threshold",
    "query",
    "leakage",
    "keys",
    "split",
    "precision",
    "method",
    "output",
    "file",
    "accounted",
    "evaluations",
    "unchecked",
    "required",
]

Status: TypeAlias = Literal["confirmed", "unconfirmed", "failed"]

MARKS: Final[Mapping[Status, str]] = {"confirmed": "✓", "unconfirmed": "?", "failed": "✗"}

_LONGEST_STEP: Final = 400
_MOST_STEPS: Final = 12
_INDENT: Final = " " * 13
_CAVEATS: Final[Mapping[Status, str]] = {
    "confirmed": "",
    "unconfirmed": " (not confirmed)",
    "failed": " (the audit failed, so do not rely on it)",
}


@dataclass(frozen=True)
class Unconfirmed:
    """Something that no proof can settle, and that the reader has yet to confirm.

    Attributes:
        subject: completes "you have not confirmed ...".
        next_step: what the reader should do, in a sentence.
        command: how the command line takes the answer; "" if the sender has to act.
    """

    subject: str
    next_step: str
    command: str = ""

    def __str__(self) -> str:
        return self.next_step + (f" Then run `{self.command}`." if self.command else "")


_CHECK_THE_TRAIL: Final = Unconfirmed(
    "the trail",
    "This is a trail, which needs no method. Get the key or the web domain of its signer.",
    "zkp check FILE --signer KEY|DOMAIN",
)
_NO_METHOD: Final = Unconfirmed(
    METHOD_SUBJECT,
    "The sender could have chosen any steps and any data. Get the agreed method from whoever approved it.",
    "zkp audit RESULT --method METHOD",
)


@dataclass(frozen=True)
class Finding:
    """The outcome of one check.

    Attributes:
        rule: "unchecked" is no check: it names files that were not checked, and does not fail the audit.
        detail: what was found, in plain English.
        waived: the check failed, and passes only because the policy allows that.
        steps: the steps that it is about, the earliest first. A plan has a line of actions, then one with its query.
        table: for a check that a table has no test rows or meets an output rule, its id.
        unconfirmed: set if the check found nothing wrong, and lacks only the reader's confirmation.
        for_others: replaces `detail` in a report, if that is true only for whoever ran the audit.
        reservation: what it leaves to trust, if the reader can accept that by name. It stays once it is accepted.
        files: the table files that it is about.
        statements: for a required claim, those that meet it.
    """

    rule: Rule
    ok: bool
    detail: str
    waived: bool = False
    steps: tuple[str, ...] = ()
    table: str | None = None
    unconfirmed: Unconfirmed | None = None
    for_others: str = field(default="", repr=False)
    reservation: Reservation | None = field(default=None, repr=False)
    files: tuple[Path, ...] = field(default=(), repr=False, compare=False)
    statements: tuple[ProvenanceEdge, ...] = field(default=(), repr=False, compare=False)

    @property
    def status(self) -> Status:
        """The verdict of this check alone."""
        return "confirmed" if self.ok else "unconfirmed" if self.unconfirmed else "failed"

    def __str__(self) -> str:
        mark = "!" if self.waived else "?" if self.rule == "unchecked" else MARKS[self.status]
        return printable(
            f"{mark} {self.rule:<9}  {'Allowed by the policy: ' if self.waived else ''}{self.detail}"
        )


def with_accepted(findings: Sequence[Finding], allow: Collection[str]) -> tuple[Finding, ...]:
    """Returns the findings, of which those pass that lacked only a reservation which is accepted."""
    reservations = [finding.reservation for finding in findings if finding.reservation]
    remaining = {*unaccepted(reservations, allow)}
    settled = []
    for finding in findings:
        reservation = finding.reservation
        if reservation and finding.status == "unconfirmed" and reservation not in remaining:
            is_waived = reservation.is_among(allow)
            settled.append(replace(finding, ok=True, waived=is_waived, unconfirmed=None))
        else:
            settled.append(finding)
    return tuple(settled)


@dataclass(frozen=True)
class Standing:
    """What the ledger of an agreement says about a result.

    Attributes:
        verdict: in words; "" if the reader must first confirm the agreement.
        history: the ledger's signed statement, if there is one.
        is_online: the ledger signed that history during this check.
        page: the agreement's page in the register; "" until the reader has confirmed the agreement.
        why_offline: for a current result, why the ledger gave no answer during this check; otherwise "".
    """

    state: Literal["current", "corrected", "withdrawn", "superseded", "unlisted", "unknown"]
    verdict: str
    history: History | None = field(default=None, repr=False)
    is_online: bool = False
    page: str = ""
    why_offline: str = ""
    _site_note: str = ""

    def to_json(self) -> dict[str, object]:
        """Returns it as JSON values."""
        history = self.history.model_dump(mode="json") if self.history else None
        return {"state": self.state, "online": self.is_online, "page": self.page, "history": history}


@dataclass(frozen=True, eq=False, repr=False)
class Audit:
    """The result of `zkp.audit`. It is truthy if `ok` is.

    Attributes:
        findings: every check, passed or not.
        trace: the receipts with their verdicts, and the provenance of their tables.
        policy: what was demanded.
        endorsements: of each valid receipt's entry, by the receipt's name.
        table_endorsements: of each table's commitment, by the table's id.
        fixed: ids of the tables that the policy pins, and of the models that it dates.
        advice: what the author should run, if the proofs are under this user's own setup; otherwise "".
        fixed_seeds: the seeds of the policy that are shown to draw rows from a table that it pins.
        method_endorsements: the signatures and timestamps on its `method`.
        required_signers: the keys of which one must have signed a table, by the table's id.
        unaccounted: the open risks behind its metrics. They fail the audit only with `require.accounted`.
        earlier_models: ids of the models that the policy says were fixed before the sender saw the test labels.
        handovers: the accepted statement of each table's required custodian, by the table's id.
        custody_risks: of the method's sources that pass with a signature alone, or that no ledger records.
        standing: whether the result is current, if its agreement names a ledger.
        method_tables: the id of the table for each source and output of the method, by its name there.
        left_out: the shown results that the handovers leave out, each with its reason.
        changes: for an edition whose register was asked, what differs from the previous one.
        is_of_trail: the receipts came in a trail, whose seals and signatures only `check_result` checks.

    Examples:
        >>> receipt = pd.DataFrame({"age": [17, 40, 65]}).zkp.prove(zkp.sum("age"))
        >>> audit = zkp.audit(receipt)
        >>> audit.ok, audit.is_draft
        (True, True)
    """

    findings: tuple[Finding, ...]
    trace: Trace
    policy: AuditPolicy
    endorsements: Mapping[str, tuple[Endorsement, ...]] = field(default_factory=dict)
    table_endorsements: Mapping[str, tuple[Endorsement, ...]] = field(default_factory=dict)
    fixed: frozenset[str] = frozenset()
    advice: str = ""
    fixed_seeds: frozenset[int] = frozenset()
    method_endorsements: tuple[Endorsement, ...] = ()
    required_signers: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    unaccounted: tuple[Risk, ...] = ()
    earlier_models: frozenset[str] = frozenset()
    handovers: Mapping[str, HandoverStatement] = field(default_factory=dict)
    custody_risks: tuple[Risk, ...] = ()
    standing: Standing | None = None
    method_tables: Mapping[str, str] = field(default_factory=dict)
    left_out: Mapping[str, Gap] = field(default_factory=dict)
    changes: Changes | None = None
    is_of_trail: bool = False
    _article: Method | None = None
    _is_own_question: bool = False
    _signed: SignedData = field(default_factory=SignedData)

    def __bool__(self) -> bool:
        return self.ok

    @property
    def ok(self) -> bool:
        """Whether every check passed, no reservation is open, and a result remains."""
        return not self.failures and not self.reservations and not self.lacks_figures

    @cached_property
    def lacks_figures(self) -> bool:
        """Whether its method has no result, or the custodians have left out every one."""
        if self.method is None:
            return False
        # Imported on first use: building the classes of plans takes time.
        from zkp_nb.formats.methods.placeholders import is_empty_method

        return is_empty_method(self.method) or self.left_out.keys() >= outputs_by_result(self.method).keys()

    @property
    def status(self) -> Status:
        """The verdict: "confirmed", "failed", or "unconfirmed" if something is open or no result remains."""
        return "unconfirmed" if self.checks_status == "confirmed" and not self.ok else self.checks_status

    @property
    def checks_status(self) -> Status:
        """As `status`, for the findings alone. It serves those who show or store a result, and do not rely on it."""
        if any(finding.status == "failed" for finding in self.findings):
            return "failed"
        return "unconfirmed" if self.unconfirmed else "confirmed"

    @cached_property
    def reservations(self) -> tuple[Reservation, ...]:
        """What is left to trust, and the reader has not allowed. A failed audit has none."""
        if self.checks_status == "failed":
            return ()
        return open_reservations(self.found_reservations(), self.policy.allow.reservations)

    def found_reservations(self) -> list[Reservation]:
        """Returns all that is left to trust, whether or not the reader accepts it."""
        of_findings = [finding.reservation for finding in self.findings if finding.reservation]
        return [*of_findings, *story_reservations(self)]

    @property
    def verdict(self) -> Verdict:
        """As `status`, but "confirmed" only for figures that their author cannot have forged."""
        verdict = self._conclusion.verdict
        return "unconfirmed" if verdict == "confirmed" and self.reservations else verdict

    @cached_property
    def _conclusion(self) -> Conclusion:
        return conclude(self)

    @property
    def unconfirmed(self) -> tuple[Unconfirmed, ...]:
        """What the reader has yet to confirm. An audit that demands no computation can be `ok`, yet confirms none."""
        policy = self.policy
        queries = any(rule.query for rule in policy.tables.values())
        demands = not self.trace.published and (policy.claims or policy.splits or policy.rules_by_name)
        lacking = _CHECK_THE_TRAIL if self.is_of_trail else _NO_METHOD
        method = [] if policy.method or queries or demands else [lacking]
        missing = (finding.unconfirmed for finding in self.failures if finding.unconfirmed)
        return tuple(dict.fromkeys([*method, *missing]))

    @property
    def failures(self) -> tuple[Finding, ...]:
        """The checks that did not pass, including those that only lack a confirmation."""
        return tuple(each for each in self.findings if not each.ok)

    @property
    def method(self) -> Method | None:
        """The method that was demanded, if any."""
        return self.policy.method.file if self.policy.method else None

    @property
    def coverage(self) -> str:
        """A sentence on how many of the agreed results it covers; "" if none is left out."""
        if not (self.method and self.left_out):
            return ""
        return coverage_sentence(self.left_out, len(outputs_by_result(self.method)))

    @cached_property
    def prepared(self) -> Mapping[str, tuple[str, ...]]:
        """The outputs that rest on data which the author prepared in unproven steps, each with those sources."""
        method = self.method
        sources = (
            {name: tuple(method._prepared_sources([name])) for name in method._result_outputs}
            if method
            else {}
        )
        return {name: own for name, own in sources.items() if own}

    @cached_property
    def standard(self) -> StandardMethod | None:
        """The standard method that the results follow, with its settings. None for any other, or a failed audit."""
        return recognise(self.method) if self.method and self.status != "failed" else None

    @cached_property
    def _outputs(self) -> Mapping[str, PublishedTable]:
        """The method's outputs in its order and spelling, by name. A failed audit has none, nor has version 1."""
        if self.method is None or self.method.version == 1 or self.status == "failed":
            return {}
        from zkp_nb.verification.shown_values import shown_outputs

        outputs = shown_outputs(self.method, self.trace, self.method_tables)
        return {name: output.table for name, output in outputs.items()}

    @cached_property
    def _shown_tables(self) -> Mapping[str, PublishedTable]:
        """The published tables by id. Views read these, since `trace.published` has the prover's spelling."""
        return {table.id: table for table in self._outputs.values()} or self.trace.published

    @cached_property
    def _shown_names(self) -> Mapping[str, str]:
        """The name of each table, by id. A prover can add a version to the one in an output's record."""
        return {**self.trace.names, **{table.id: name for name, table in self._outputs.items()}}

    @cached_property
    def _shown(self) -> ShownNotebook | None:
        """The method's notebook with the published values. None if it has no notebook, or if the audit failed."""
        if self.method is None or self.method.notebook is None or self.status == "failed":
            return None
        from zkp_nb.verification.shown_cells import fill_notebook

        return fill_notebook(narrowed(self.method, self.left_out), self.trace, self.method_tables)

    @property
    def _mark(self) -> str:
        """The mark of each shown result that has proofs."""
        from zkp_nb.verification.shown_text import CONFIRMED, DRAFT, UNCONFIRMED

        if self.checks_status != "confirmed":
            return UNCONFIRMED
        return DRAFT if is_draft(self) else CONFIRMED

    @property
    def is_draft(self) -> bool:
        """Whether its author made the trusted setup, and so could have forged the proofs.

        That holds for an author's own publication without the public setup or that of a signer whom you gave, and
        for proofs under your own setup.
        """
        return is_draft(self)

    @property
    def policy_name(self) -> str:
        """The policy's name, or that of its file; "" if there is none."""
        return self.policy.name

    @property
    def summary(self) -> str:
        """The verdict in words."""
        return self._words().summary

    def _words(self, medium: Medium = "terminal", *, who_has: str = "") -> Words:
        return verdict_words(self._conclusion, medium, who_has=who_has)

    def headline(self, who_has: str = "you have") -> str:
        """The verdict, with any correction or accepted finding on its data."""
        return self._words(who_has=who_has).headline

    def verdict_lines(self) -> Iterator[str]:
        """Yields the summary, then the next steps unless the audit failed."""
        yield printable(self.summary)
        if self.status == "unconfirmed":
            yield from dict.fromkeys(printable(f"Next: {missing}") for missing in self.unconfirmed)
        yield from map(str, self.reservations)
        if self.advice and self.status != "failed":
            yield f"Next: {self.advice}"

    def _result_lines(self) -> Iterator[str]:
        """Yields each table with proven facts and each final result, with its origin, followed by its facts."""
        for outcome in outcomes(self.trace):
            if self._shown and not (outcome.facts or outcome.caveat):
                continue
            about = f"{fence(outcome.table.name)}: {outcome.origin} {outcome.caveat}".rstrip()
            yield printable(f"• {'result':<9}  {about}")
            yield from _bullet_lines([fact.sentence for fact in outcome.facts], "fact")

    def lines(self) -> Iterator[str]:
        """Yields the results, then each finding with its steps. One that passed leaves out steps quoted above it."""
        if self._shown:
            from zkp_nb.verification.shown_text import notebook_lines

            yield from notebook_lines(self._shown, self._mark)
        for table in () if self._shown else self._shown_tables.values():
            caveat = _CAVEATS[self.status]
            yield printable(f"• published  {fence(self._shown_names[table.id])}{caveat}:")
            yield from (_INDENT + line for line in table.lines())
        yield from self._result_lines()
        if self.method and self.status != "failed":
            headline, *settings = self.standard.lines() if self.standard else [CUSTOM]
            yield f"• {'method':<9}  {fence(self.method.name)}: {headline}"
            yield from (_INDENT + line for line in settings)
        shown = set[str]()
        routine = {*filter(_is_routine, self.findings)} if self._shown else set()
        if routine:
            checks = count_of(len(routine), "check")
            yield f"✓ {'results':<9}  {checks} of their steps passed. --json lists them."
        for finding in self.findings:
            if finding in routine:
                continue
            yield str(finding)
            steps = [step for step in finding.steps if not finding.ok or step not in shown]
            shown.update(steps[:_MOST_STEPS])
            yield from _bullet_lines(steps, "step")
        for risk in self.custody_risks + (() if self.policy.require.accounted else self.unaccounted):
            yield printable(f"! open risk  {risk.sentence}")

    def __str__(self) -> str:
        return "\n".join([*self.lines(), "", *self.verdict_lines()])

    __repr__ = __str__

    def to_json(self) -> dict[str, Any]:
        """Returns the audit as JSON values, as `zkp audit --json` prints it."""
        return audit_json(self)


def _is_routine(finding: Finding) -> bool:
    """Whether it is a passed check of a kind that each output has. Those of a notebook would bury its figures."""
    return finding.ok and not finding.waived and finding.rule in ("lineage", "method")


def _bullet_lines(sentences: Sequence[str], noun: str) -> Iterator[str]:
    for sentence in sentences[:_MOST_STEPS]:
        for at, line in enumerate(sentence.split("\n")):
            yield printable(f"{_INDENT}{' ' if at else '-'} {_elide_middle(line)}")
    if len(sentences) > _MOST_STEPS:
        yield f"{_INDENT}- … ({count_of(len(sentences) - _MOST_STEPS, f'more {noun}')} in the JSON output)"


def _elide_middle(step: str) -> str:
    """Shortens a step in the middle, because the end of a query has its filter."""
    omitted, half = len(step) - _LONGEST_STEP, _LONGEST_STEP // 2
    if omitted <= half:
        return step
    return f"{step[:half]} … ({omitted:,} more characters in the JSON output) … {step[-half:]}"
