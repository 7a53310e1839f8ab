"""`zkp.report`: from frames or receipts to an audit report."""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from html import escape
from os import PathLike
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

from zkp_nb.circuits.statement import Statement, parse
from zkp_nb.errors import ReceiptError, ZkpError
from zkp_nb.formats.embedded import is_html
from zkp_nb.formats.plan.operators import Join, operators_of
from zkp_nb.formats.receipt import SUFFIX, ReceiptFile
from zkp_nb.formats.records import ProofEntry
from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.verification.auditing import Audit, audit
from zkp_nb.verification.auditing.policy import AuditPolicy
from zkp_nb.verification.auditing.versions import split_version
from zkp_nb.verification.disclosure.constants import constants_of
from zkp_nb.verification.result_check import check_result, needs_result_check
from zkp_nb.verification.verdict import output_ids
from zkp_nb.views.cards import card, quiet
from zkp_nb.views.frontpage import audit_answer, overview
from zkp_nb.views.governance import check_notes
from zkp_nb.views.report import write_report

if TYPE_CHECKING:
    from zkp_nb.formats.methods.document import AnyMethod
    from zkp_nb.ledger import Ledger, LoggedEntry
    from zkp_nb.ledger.remote import RemoteLedger
    from zkp_nb.proving.project import Project
    from zkp_nb.verification.auditing.policy import AnyPolicy

_SUPPORTING_FACTS: Final = frozenset({"sorted", "unique", "not-null", "column-types", "disjoint-keys"})
"""They make later steps exact or show a test set to be held out, and disclose no value."""


@dataclass(frozen=True, repr=False)
class Report:
    """A report that was written, and the audit that it describes. It can be used as a path."""

    path: Path
    audit: Audit = field(compare=False)

    def __fspath__(self) -> str:
        return str(self.path)

    def __repr__(self) -> str:
        return f"Wrote {self.path}. {' '.join(self.audit.verdict_lines())}"

    def show(self, height: int = 720) -> None:
        """Shows the whole report in a notebook, in a frame of that many pixels. An untrusted notebook hides it."""
        from IPython.display import display_html

        # Without this base, the links between its sections would load the notebook into the frame.
        page = self.path.read_text("utf-8").replace("<head>", '<head><base href="about:srcdoc">', 1)
        source = escape(page).replace("\n", "&#10;")
        frame = f'<iframe title="Audit report" sandbox width="100%" height="{height:d}" srcdoc="{source}"></iframe>'
        display_html(frame, raw=True)  # type: ignore[no-untyped-call]

    def _repr_html_(self) -> str:
        trace = self.audit.trace
        written = quiet([f"Wrote {self.path}: {overview(trace)}."])
        return card(audit_answer(self.audit), written)


def report(
    about: object = None,
    path: str | PathLike[str] | None = None,
    *,
    policy: AnyPolicy | None = None,
    method: AnyMethod | None = None,
    title: str | None = None,
    notes: Mapping[str, str] | None = None,
    history: bool = False,
) -> Report:
    """Audits receipts, and writes the result as one HTML file that holds them. A failed audit is written too.

    Args:
        about: a frame, a receipt, the path of a result, a receipt, a folder or a report, or a list of these.
            A frame stands for its facts and the steps that led to it. By default, the last version of each table
            of this notebook, or of this process. Other notebooks' tables appear only as their ancestors.
        path: by default "report.html". It may also be the only argument.
        policy: as in `zkp_nb.audit`.
        method: as in `zkp_nb.check_result`. The report names it, and lists its steps.
        title: the heading of the report. By default it names the subject, the organisation and the period.
        notes: your own statements for the data-governance section, by point of Article 10: {"2b": "Collected by ..."}.
        history: without `about`, also report the earlier versions of tables, such as those of a cell that was edited.

    Raises:
        ReceiptError: there are no receipts, a frame was never committed, or the file cannot be written.
        PolicyError: the policy is unreadable or invalid.
        MethodError: so is the method.

    Examples:
        >>> loans = pd.DataFrame({"age": [17, 40, 65]})
        >>> receipt = loans.zkp.prove(zkp.mean("age"))
        >>> written = zkp.report(loans, "loans.html", title="Loans")
        >>> written.path.name, [each.rule for each in written.audit.failures]
        ('loans.html', [])
    """
    check_notes(notes or {})
    if path is None and isinstance(about, str | PathLike) and is_html(about):
        about, path = None, about
    receipts: dict[str, Any] = {}
    paths: list[Path] = []
    # A policy may require claims about the ancestors of a frame.
    all_facts = policy is not None and bool(AuditPolicy.read(policy).claims)
    for each in about if isinstance(about, list | tuple) else [about]:
        if isinstance(each, str | PathLike):
            paths.append(Path(each))
        elif isinstance(each, bytes | ReceiptFile):
            receipts[f"receipt-{len(receipts) + 1}{SUFFIX}"] = each
        else:
            found = (
                [each]
                if isinstance(each, Receipt)
                else _session_receipts(each, history=history, all_facts=all_facts)
            )
            receipts |= {f"{it.ledger_id}/entry-{it.index}{SUFFIX}": it for it in found}
    # The audit needs the paths themselves, to check the tables that lie beside the receipts.
    if not receipts and needs_result_check(paths, method):
        done = check_result(paths, method, policy)
    else:
        done = audit([*paths, *receipts.values()] if paths else receipts, policy, method=method)
    return Report(write_report(done, path or "report.html", title=title, notes=notes), done)


def _session_receipts(frame: object | None, *, history: bool, all_facts: bool) -> list[Receipt]:
    """As `lineage_receipts`, with the values that this session published."""
    from zkp_nb.notebook import session

    return [
        replace(receipt, file=receipt.file.with_values(original.file.published))
        if (original := session.published.get((receipt.ledger_id, receipt.index)))
        else receipt
        for receipt in lineage_receipts(frame, history=history, all_facts=all_facts)
    ]


def lineage_receipts(
    frame: object | None, *, history: bool = False, result: Receipt | None = None, all_facts: bool = False
) -> list[Receipt]:
    """Returns the receipts of a frame's facts and derivation, oldest first; for None, those of this notebook's tables.

    Facts about its ancestors may be meant for other readers, so only supporting ones are included.
    It waits for tracking to finish.

    Args:
        history: for None, include the earlier versions that no last version came from.
        result: the only fact about the frame that is wanted.
        all_facts: include every fact about its ancestors.

    Raises:
        ReceiptError: the frame, or every frame, was never committed.
    """
    from zkp_nb.notebook import session

    if tracker := session.current_tracker():
        tracker.wait(needed=() if frame is None else tracker.behind(frame))
    with session.lock:
        if frame is None and not (session.log_size() and _own_tables(session.project())):
            raise ReceiptError(
                "Nothing is committed yet in this notebook or script.",
                todo="Prove something first, or name a frame or a folder of receipts.",
            )
        project = session.project()
        if frame is None:
            waiting = _own_tables(project)
            if not history:
                # A published table need not be its variable's, since its floats may have been rewritten.
                published = {
                    split_version(table.name)[0]: table.id
                    for receipt in session.published.values()
                    if receipt.ledger_id == project.ledger_id and (table := receipt.published)
                }
                waiting = [*dict.fromkeys([*_last_versions(project, waiting), *published.values()])]
        elif dataset := frame if isinstance(frame, Dataset) else project.dataset(frame):
            waiting = [dataset.id]
        else:
            raise ReceiptError("The frame is not committed, so it has no receipts.", todo="Prove it first.")
        indices = needed_entries(
            project.ledger, waiting, result, is_whole_project=frame is None, all_facts=all_facts
        )
        return without_steps([project.receipt(index) for index in sorted(indices)])


def _own_tables(project: Project) -> list[str]:
    """Returns the ids of this notebook's tables, the newest first. Those of others may be for other readers."""
    from zkp_nb.notebook import session
    from zkp_nb.notebook.own_frames import notebook_now

    tracker = session.current_tracker()
    notebook = notebook_now(project, tracker.versions() if tracker else ())
    loaded = project.workspace.tables
    own = {*loaded, *project._streams, *notebook.of_this_run, *(notebook.frames or ())}
    # A large table may no longer be loaded, but its variables are remembered.
    return [
        table for table in project.newest_ids(project.ledger.size) if table in own or loaded.variables(table)
    ]


def _outputs(logged: LoggedEntry) -> Sequence[str]:
    entry = logged.entry
    return () if entry.kind == "register" or entry.kind == "delivery" else output_ids(entry)


def needed_entries(
    ledger: Ledger | RemoteLedger,
    subjects: Sequence[str],
    result: Receipt | None = None,
    *,
    is_whole_project: bool = False,
    all_facts: bool = False,
    accepts: Callable[[LoggedEntry], bool] = lambda logged: True,
    other_step: Callable[[str], Sequence[str] | None] = lambda table: None,
) -> set[int]:
    """Returns the indices of the entries behind some tables, among those that it `accepts`. See `lineage_receipts`.

    Args:
        other_step: gives the inputs of a step that takes the place of the logged steps to a table, if there is one.
    """
    indices, seen, waiting = set[int](), {*subjects}, [*subjects]
    while waiting:
        table = waiting.pop()
        entries = [*filter(accepts, ledger.find(table, ("inputs", "outputs")))]
        other_inputs = other_step(table)
        own = [logged for logged in entries if table in _outputs(logged) and other_inputs is None]
        # A fact about floats is stated about a rounded copy.
        children = {child for logged in entries for child in _outputs(logged)} - {table}
        copies = [child for child in children if ledger.dataset(child).made_for_a_proof]
        about_copies = (fact for copy in copies for fact in ledger.find(copy, ("inputs",)))
        for logged in (*entries, *filter(accepts, about_copies)):
            is_wanted = logged.index == result.index if result else all_facts or table in subjects
            if not _outputs(logged) and (is_wanted or _is_supporting(logged.entry)):
                own.append(logged)
        # A table that no other receipt mentions is represented by its commitment.
        is_alone = not entries if is_whole_project else not own and not indices
        if is_alone and other_inputs is None and not ledger.dataset(table).made_for_a_proof:
            own = ledger.find(table, ("dataset",))[:1]
        indices |= {logged.index for logged in own}
        inputs = {parent for logged in own for parent in logged.entry.named().get("inputs", ())}
        inputs.update(other_inputs or ())
        waiting += inputs - seen
        seen |= inputs
    return indices


def _is_supporting(entry: object) -> bool:
    return isinstance(entry, ProofEntry) and all(
        fact.kind in _SUPPORTING_FACTS or _is_disjointness(fact) for fact in parse(entry.statement).parts
    )


def _is_disjointness(fact: Statement) -> bool:
    """`disjoint` is stated as an anti-join where no key tells the tables apart."""
    operators = operators_of(dict(fact)["plan"]) if fact.is_plan and not constants_of(fact) else ()
    return any(isinstance(operator, Join) and operator.how == "anti" for operator in operators)


def _last_versions(project: Project, newest_first: Sequence[str]) -> list[str]:
    """Of the tables that share a name, the one that the variable of that name holds, or else the newest."""
    versions: dict[str, list[str]] = {}
    for table in newest_first:
        record = project.ledger.dataset(table)
        if not record.made_for_a_proof:
            versions.setdefault(split_version(record.name)[0], []).append(table)
    shell = sys.modules["IPython"].get_ipython() if "IPython" in sys.modules else None
    for name, tables in versions.items():
        # Undoing an edit brings back an earlier version, which is not committed again.
        if shell and len(tables) > 1 and name in shell.user_ns:
            with suppress(ZkpError):  # the variable holds no table
                if (current := project.dataset(shell.user_ns[name])) and current.id in tables:
                    tables.insert(0, current.id)
    return [tables[0] for tables in versions.values()]


def without_steps(receipts: list[Receipt]) -> list[Receipt]:
    """Leaves out the receipts that a later one holds as its steps."""
    held = {step.inclusion.index for each in receipts for step in each.file.steps}
    return [each for each in receipts if each.index not in held]
