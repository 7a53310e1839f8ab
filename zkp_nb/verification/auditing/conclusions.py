"""What a reader asks of an audit: what is proven, from which data, what is not, and who could have cheated.

These are summaries of the trace and of the findings. No verdict depends on them.
"""

from __future__ import annotations

import base64
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from typing import TYPE_CHECKING, Final, NamedTuple

from zkp_nb.circuits.freedom import Cause
from zkp_nb.circuits.models.roles import NOUNS
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, first_few, listed, name_of, quoted, rows_text
from zkp_nb.errors import ZkpError
from zkp_nb.srs import MAX_ROWS, grids_for, most_rows
from zkp_nb.verification.agreed_setup import accepts_setup
from zkp_nb.verification.auditing.signed_data import DatasetSignature
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.provenance import Table, Trace
from zkp_nb.verification.signers import TableSigner, table_signers
from zkp_nb.verification.trust import Trust, setup_trust

if TYPE_CHECKING:
    from zkp_nb.formats.methods.document import Method
    from zkp_nb.verification.auditing.findings import Audit

METHOD_SUBJECT: Final = "the method"
"""The subject of an `Unconfirmed` for a method that the reader has only from its sender."""

_NAMED: Final = 5
"""The maximum number of names in one sentence."""

_BYTES_PER_POWER: Final = 192
"""A power of tau in both groups, as a `.ptau` file stores them."""


class Outcome(NamedTuple):
    """A table with proven facts, or a final result.

    Attributes:
        origin: a sentence on the data and the models that it came from.
        caveat: a sentence on how its link to that data falls short of an exact proof; "" if it does not.
    """

    table: Table
    facts: tuple[ProvenanceEdge, ...]
    origin: str
    caveat: str


class Risk(NamedTuple):
    """A way to cheat that proofs alone do not exclude, and whether it is still possible."""

    topic: str
    is_open: bool
    sentence: str


def outcomes(trace: Trace) -> list[Outcome]:
    """The tables with proven facts, latest first, then the proven final tables that no fact mentions."""
    final, results = {table.id for table in trace.results if table.grade != "asserted"}, []
    final -= {table for fact in trace.order.facts if fact.proven for table in fact.inputs}
    for table in reversed(trace.tables):
        facts = tuple(fact for fact in table.facts if fact.proven and not fact.outputs)
        if facts or table.id in final:
            results.append(Outcome(table, facts, *origin_and_caveat(trace, table)))
    return sorted(results, key=lambda outcome: not outcome.facts)


def origin_and_caveat(trace: Trace, table: Table) -> tuple[str, str]:
    """The `origin` and the `caveat` of a table, as in `Outcome`."""
    size = f"A {NOUNS[table.model]}" if table.model else rows_text(table.record)
    if not table.steps:
        return f"{size}, as committed.", ""
    answer = trace.derivation(table.id)
    above = [other for other in answer.tables if other.id != table.id]
    sources = [
        f"{fence(other.name)} ({rows_text(other.record)})"
        for other in above
        if not other.steps and not other.model
    ]
    models = [_describe_model(trace, other) for other in above if other.model]
    origin = size + (f", from {_short_list(sources)}" if sources else "")
    origin += f", with {_short_list(models)}." if models else "."
    steps = [step for other in answer.tables for step in other.steps]
    if answer.exact:
        return origin, ""
    if not all(step.proven for step in steps):
        return origin, "That origin is not proven."
    if any(step.grows for step in steps):
        return origin, "It has further rows of unknown origin."
    if any(step.open_rows for step in steps):
        also = "" if answer.ok else ", and some columns are not proven"
        return origin, f"A step left the author a choice of rows or values{also}."
    unlinked = [quoted(column.name) for column in table.record.columns if column.name not in answer.unbroken]
    return (
        origin,
        f"The origin of {_short_list(unlinked)} is not proven." if unlinked else "A fact is in doubt.",
    )


def _describe_model(trace: Trace, model: Table) -> str:
    parents = [name_of(trace.names, parent) for parent in model.parents]
    training = (
        f" (proven to be trained on rows drawn from {_short_list(parents)})" if _is_trained(model) else ""
    )
    return f"the {NOUNS[model.model]} {fence(model.name)}{training}"


def _is_trained(model: Table) -> bool:
    return any(step.kind == "trained" and step.proven for step in model.steps)


def source_signers(audit: Audit, source: Table) -> list[TableSigner]:
    """Who signed a source. A key is required only if the rule for this very table names it."""
    files = [receipt.file for receipt in audit.trace.receipts if receipt.file]
    required = () if _has_senders_method(audit) else audit.required_signers.get(source.id, ())
    signers = table_signers(files, source.id, required)
    if audit.method and audit.method.author_vouches:
        return [signer._replace(is_author=True) for signer in signers]
    return signers


def author_vouches(audit: Audit) -> bool:
    """Whether a source of the method rests on the author's word, as no other party signed or pinned it."""
    if audit.method is None or audit.status == "failed":
        return False
    if audit.method.author_vouches:
        return not audit._signed.is_complete
    files = [receipt.file for receipt in audit.trace.receipts if receipt.file]
    for source in audit.trace.sources:
        signers = table_signers(files, source.id, audit.required_signers.get(source.id, ()))
        if source.id not in audit.policy.pinned_ids and not any(signer.is_custodian for signer in signers):
            return True
    return False


def is_publication(method: Method | None) -> bool:
    """Whether an author published it alone. Its readers are told of no custodian, handover or agreement."""
    return method is not None and method.author_vouches


def is_authors_draft(method: Method | None) -> bool:
    """Whether its author alone chose the data, the steps and a private setup, and so could forge its proofs."""
    return method is not None and method.author_vouches and not (method.setup and method.setup.is_public)


def is_draft(audit: Audit) -> bool:
    """Whether the reader cannot rule out that the author made the setup. A signer whom they know rules that out."""
    return bool(audit.advice) or (is_authors_draft(audit.method) and not audit._signed.setup_maker)


def marks_authors_word(audit: Audit) -> bool:
    """Whether each result must say that the author vouches for its data.

    Once a signer counts, only the results from prepared data can be unsigned, and those have a mark of their own.
    """
    return author_vouches(audit) and not audit._signed.signed_results


def _has_senders_method(audit: Audit) -> bool:
    """Whether the method, and so the custodians that it names, came only with the result."""
    return audit.method is not None and any(
        missing.subject == METHOD_SUBJECT for missing in audit.unconfirmed
    )


def trace_as_trusted(audit: Audit) -> Trace:
    """The trace for display. A ceremony that an agreement id or a policy confirms is not labelled as untrusted."""
    if is_draft(audit):  # Its id comes from the maker of its setup.
        return audit.trace
    if any(finding.rule == "setup" and (finding.waived or not finding.ok) for finding in audit.findings):
        return audit.trace
    receipts = (
        replace(receipt, verdict=replace(receipt.verdict, origin="ceremony"))
        if receipt.verdict.origin == "strangers"
        else receipt
        for receipt in audit.trace.receipts
    )
    return replace(audit.trace, receipts=tuple(receipts))


def _custodians(audit: Audit, source: Table) -> list[str]:
    if any(finding.rule == "handover" for finding in audit.failures):
        return []
    names = [signer.name for signer in source_signers(audit, source) if signer.is_custodian]
    names += (signature.signer for signature in signatures_on(audit, source) if signature.counts)
    return list(map(fence, names))


def signatures_on(audit: Audit, source: Table) -> list[DatasetSignature]:
    """The valid statements of signers on a source of an author's publication."""
    return [signature for signature in audit._signed.signatures if signature.statement.dataset == source.id]


def follows_method(audit: Audit) -> bool:
    """Whether a method was demanded, and no check of it failed."""
    checks = [finding.status != "failed" for finding in audit.findings if finding.rule == "method"]
    return bool(checks) and all(checks)


def proof_gaps(audit: Audit) -> list[str]:
    """What the receipts do not prove, the gravest first."""
    trace, gaps = audit.trace, []
    if invalid := [fence(receipt.name) for receipt in trace.receipts if not receipt.verdict.valid]:
        gaps.append(f"Anything in {_short_list(invalid)}, which did not verify.")
    edges = (*trace.order.changes, *trace.order.facts)
    gaps += (f"{edge.sentence} {edge.doubt}".strip() for edge in edges if not edge.proven)
    gaps += (edge.weakness for edge in edges if edge.proven and edge.weakness)
    if untrained := [fence(model.name) for model in trace.models if not _is_trained(model)]:
        gaps.append(f"How {_short_list(untrained)} {_was_or_were(untrained)} trained, and on which rows.")
    if assumed := {text for receipt in trace.receipts for text in receipt.verdict.assumptions}:
        gaps.append(f"{count_of(len(assumed), 'assumption')} about column types; `zkp verify` lists them.")
    if sources := [fence(table.name) for table in trace.sources]:
        voucher = "signer" if is_publication(audit.method) else "custodian"
        gaps.append(
            f"That the values of {_short_list(sources)} are true and complete: that is the {voucher}'s word."
            if all(_custodians(audit, table) for table in trace.sources)
            else f"Where {_short_list(sources)} came from, and whether the values are true."
        )
    return [*dict.fromkeys(gaps)]


def risks(audit: Audit) -> list[Risk]:
    """Who could have cheated, and how. Those that are ruled out come last."""
    if not any(receipt.file for receipt in audit.trace.receipts):
        return []
    candidates = (
        *_setup_risks(audit), *_data_risks(audit), _method_risk(audit), *_precision_risks(audit),
        *_prepared_risks(audit), *_model_risks(audit),
        *_leakage_risks(audit), *_split_risks(audit), *audit.custody_risks, *_file_risks(audit), _sender_risk(audit),
        *_output_rule_risks(audit),
    )  # fmt: skip
    return sorted(dict.fromkeys(candidates), key=lambda risk: not risk.is_open)


def _trust_by_setup(trace: Trace) -> dict[str, Trust | None]:
    """Who made each setup, by id; None where no receipt shows it."""
    trusts: dict[str, Trust | None] = {}
    for file in (receipt.file for receipt in trace.receipts if receipt.file):
        for setup in file.setups:
            if trusts.setdefault(setup, None) is None and file.verification_key:
                with suppress(ZkpError):  # reported as a finding on the setup
                    trusts[setup] = setup_trust(base64.b64decode(file.verification_key))
    return trusts


def _setup_risks(audit: Audit) -> Iterator[Risk]:
    named, agreed = audit.policy.trust, audit.policy.method
    for setup, trust in _trust_by_setup(audit.trace).items():
        if trust and trust.origin == "ptau":
            yield Risk(
                "Setup", False, "It is public: forging a proof takes all who took part in its ceremony."
            )
            continue
        contributions = trust.contributions if trust else ()
        makers = [fence(contribution.name) for contribution in contributions]
        if trust and trust.origin == "dev":
            sentence = "It is a development setup: its maker could forge every proof."
        elif len(makers) > 1:
            sentence = (
                f"The proofs rely on the setup's contributors, who call themselves {_short_list(makers)}: "
                "only all of them together could forge one."
            )
        else:
            alias = f" as {makers[0]}" if makers else ""
            sentence = f"The proofs rely on whoever made the setup{alias}: only they could forge one."
        # The list of known contributions is that of one machine, which may be the author's.
        if setup in named.setups or any(it.id in named.contributions for it in contributions):
            yield Risk(
                "Setup", False, f"{sentence} The policy trusts {'one of them' if makers[1:] else 'it'}."
            )
        elif audit._signed.setup_maker:
            yield Risk("Setup", False, audit._signed.setup_sentence)
        elif audit.method and audit.method._has_signatures:
            sentence = (
                "Unless you know its signer, the author may have made it, and so could forge every proof."
            )
            yield Risk("Setup", True, sentence)
        elif is_authors_draft(audit.method):
            yield Risk("Setup", True, "The author made it, and so could forge every proof.")
        elif agreed and agreed.confirms_setup and trust and accepts_setup(agreed.file, trust):
            yield Risk("Setup", False, f"{sentence} Whoever supplied the agreement id vouches for it.")
        elif agreed and agreed.file.setup and trust and accepts_setup(agreed.file, trust):
            yield Risk("Setup", True, f"{sentence} If you trust them, get the agreement id from them.")
        else:
            yield Risk("Setup", True, sentence)


def _data_risks(audit: Audit) -> Iterator[Risk]:
    pinned, signed, chosen, own, custodians = [], [], [], [], []
    for table in audit.trace.sources:
        if table.id in audit.policy.pinned_ids:
            pinned.append(fence(table.name))
        elif names := _custodians(audit, table):
            signed.append(fence(table.name))
            custodians += names
        elif is_publication(audit.method):
            own.append(fence(table.name))
        elif any(signer.is_required and signer.is_author for signer in source_signers(audit, table)):
            sentence = (
                f"The author could have made up or edited {fence(table.name)}: "
                "the author's own key signed it, so the author is also the custodian."
            )
            yield Risk("Data", True, sentence)
        else:
            chosen.append(fence(table.name))
    if own:
        yield Risk("Data", True, f"The author could have made up or edited {_short_list(own)}.")
    if chosen:
        sentence = (
            f"The author could have made up or edited {_short_list(chosen)}: "
            "no policy pins the id, and no required custodian has signed."
        )
        yield Risk("Data", True, sentence)
    elif pinned:
        sentence = (
            f"The policy pins {_short_list(pinned)}, so only whoever supplied the id could choose the data."
        )
        yield Risk("Data", False, sentence)
    if signed:
        sentence = (
            f"{_short_list([*dict.fromkeys(custodians)])} signed {_short_list(signed)}. "
            "The author could only choose among tables so signed."
        )
        yield Risk("Data", False, sentence)


def _prepared_risks(audit: Audit) -> Iterator[Risk]:
    sources = audit.method.sources.items() if audit.method else ()
    signed = {signature.source for signature in audit._signed.signatures if signature.counts}
    if prepared := [fence(name) for name, source in sources if source.prepared and name not in signed]:
        sentence = (
            f"The author could have put any values into {_short_list(prepared)}, even if the files are true."
        )
        yield Risk("Prepared data", True, sentence)


def _method_risk(audit: Audit) -> Risk:
    if audit.method is None:
        sentence = "No method was agreed: the author could have chosen the steps, such as a filter, to suit the result."
        return Risk("Method", True, sentence)
    name = fence(audit.method.name)
    if not follows_method(audit):
        return Risk("Method", True, f"The receipts do not pass the checks of the method {name}.")
    if _has_senders_method(audit):
        return Risk(
            "Method", True, f"The author could have written {name} to suit the result: it is not confirmed."
        )
    if audit.method.about and audit._is_own_question:
        return Risk("Method", False, f"The steps of {name} are yours, and the author could not change them.")
    if audit.method.about:
        sentence = (
            f"The steps of {name} are the asker's. The asker may be the author, who chooses what to answer."
        )
        return Risk("Method", True, sentence)
    if audit.method.author_vouches:
        return Risk(
            "Method", True, f"The author wrote {name} with the data at hand, and could suit it to them."
        )
    return Risk("Method", False, f"The author could not add, drop or change a step of {name}.")


def _precision_risks(audit: Audit) -> Iterator[Risk]:
    if audit.method and audit.method.version == 1:
        sentence = (
            "A method of version 1 fixes no precision: the author could move a number within its tolerance."
        )
        yield Risk("Precision", True, sentence)


def _file_risks(audit: Audit) -> Iterator[Risk]:
    if audit.trace.published and any(finding.rule == "unchecked" for finding in audit.findings):
        yield Risk(
            "Files", True, "Some files are not fully checked, and could hold other or suppressed values."
        )


def _output_rule_risks(audit: Audit) -> Iterator[Risk]:
    has_rule = any(finding.rule == "output" and finding.ok for finding in audit.findings)
    if has_rule and not (audit.method and audit.method.rule):
        sentence = (
            "The output rule is not part of a method, so a suppressed cell may follow from a total, "
            "another table or the row count of a source."
        )
        yield Risk("Disclosure", True, sentence)


def _model_risks(audit: Audit) -> Iterator[Risk]:
    # `_data_risks` names every source that is not pinned.
    yield from (risk for risk in audit.unaccounted if risk.topic != "Data")
    models = audit.trace.models
    if chosen := [fence(model.name) for model in models if model.id not in audit.earlier_models]:
        sentence = (
            f"The author could have chosen {_short_list(chosen)} by the test results, among many candidates."
        )
        yield Risk("Selection", True, sentence)
    elif models:
        fixed = _short_list([fence(model.name) for model in models])
        yield Risk(
            "Selection",
            False,
            f"The policy says that it fixed {fixed} before the author saw the test labels.",
        )
    for finding in audit.findings:
        if finding.rule == "evaluations":
            yield Risk("Evaluations", finding.waived or not finding.ok, finding.detail)


def _leakage_risks(audit: Audit) -> Iterator[Risk]:
    """Whether a model whose training is proven saw the test rows. Its inputs do not tell: a plan may filter them."""
    apart = {found.table: found.detail for found in audit.findings if found.rule == "split" and found.ok}
    # Other rows can still hold test labels, which an earlier step joined to them.
    leaks = any(found.rule == "leakage" and (found.waived or not found.ok) for found in audit.findings)
    for model in filter(_is_trained, audit.trace.models):
        name = name_of(audit.trace.names, model.id)
        freedoms = (freedom for step in model.steps for freedom in step.freedoms)
        loose = [freedom.sentence for freedom in freedoms if freedom.cause is Cause.SLACK]
        yield from (Risk("Training", True, sentence) for sentence in loose)
        if model.id in apart and not leaks and not loose:
            if audit.unaccounted:  # The labels may have reached the model in one of those ways.
                continue
            yield Risk("Leakage", False, f"{name} was not trained on the test rows: {apart[model.id]}")
        else:
            yield Risk("Leakage", True, f"No check shows that {name} was trained without the test rows.")


def _split_risks(audit: Audit) -> Iterator[Risk]:
    trace = audit.trace
    steps = [step for step in trace.order.changes if step.proven]
    picked = [
        name_of(trace.names, table)
        for step in steps
        if any(freedom.cause in (Cause.SPLIT, Cause.ROWS) for freedom in step.freedoms)
        for table in step.outputs
    ]
    if picked:
        yield Risk("Rows", True, f"The author could have picked the rows of {_short_list(picked)}.")
    used = shuffle_seeds(trace)
    if chosen := sorted(used.difference(rule.seed for rule in audit.policy.splits)):
        which = f"{'seed' if len(chosen) == 1 else 'seeds'} {_short_list([*map(str, chosen)])}"
        yield Risk(
            "Seed", True, f"The author chose the {which}, and could have tried others for a better result."
        )
    elif used - audit.fixed_seeds:
        sentence = (
            "The author could have ordered the rows to suit the seed: no check ties it to a pinned table."
        )
        yield Risk("Seed", True, sentence)
    elif shuffle_seeds(audit.trace, skipping=True):
        yield Risk(
            "Seed", True, "The author chose the draws before a shuffle, which is like choosing its seed."
        )
    elif used:
        yield Risk("Seed", False, "The policy gives the seed of each shuffle.")


def shuffle_seeds(trace: Trace, *, skipping: bool = False) -> set[int]:
    """The seeds of all shuffles, or of those that skip outputs of their generator."""
    if not any(step.statement and step.statement.is_plan for step in trace.order.changes):
        return set()
    # Imported on first use: building the classes of plans takes time.
    from zkp_nb.circuits.plans.statement import PlanStatement
    from zkp_nb.formats.plan.shuffles import shuffles_of

    statements = (edge.statement for edge in trace.order.changes)
    plans = (statement.plan for statement in statements if isinstance(statement, PlanStatement))
    shuffles = (shuffle for plan in plans for shuffle in shuffles_of(plan) if shuffle.is_seeded)
    return {shuffle.seed for shuffle in shuffles if shuffle.skip or not skipping}


def _sender_risk(audit: Audit) -> Risk:
    signatures = [[it for it in found if it.kind == "signature"] for found in audit.endorsements.values()]
    trusted = [[it for it in found if it.trusted] for found in signatures]
    if all(trusted):
        signers = [*dict.fromkeys(fence(it.name) for found in trusted for it in found)]
        return Risk(
            "Sender", False, f"The receipts are signed by {_short_list(signers)}, whom the policy trusts."
        )
    if audit.method and audit.method.setup and audit.checks_status == "confirmed":
        fixed = "the agreement fixes the steps, the custodians and the setup"
        if is_publication(audit.method):
            fixed = "the id fixes the steps, the author's key and the setup"
        return Risk("Sender", False, f"The sender need not be known: {fixed}.")
    if not any(signatures):
        return Risk("Sender", True, "Anyone could have made these receipts: none is signed.")
    which = "some are not signed with" if any(trusted) else "none is signed with"
    return Risk("Sender", True, f"Anyone could have made these receipts: {which} a key that a policy trusts.")


def setup_advice(trace: Trace) -> str:
    """How an author replaces a development setup, with the smallest download that holds the tables."""
    rows = max(part.n_rows for record in trace.records.values() for part in record.partitions or [record])
    lanes, depths = grids_for(min(max(rows, 1), MAX_ROWS))
    megabytes = lanes * max(depths) * _BYTES_PER_POWER / 1e6
    return (
        f"To convince others, run `zkp setup public --rows {most_rows(lanes, depths)}` "
        f"(a download of {megabytes:,.0f} MB), then restart and run your notebook or script again."
    )


def _short_list(names: list[str]) -> str:
    return listed(first_few(names, _NAMED))


def _was_or_were(names: list[str]) -> str:
    return "was" if len(names) == 1 else "were"
