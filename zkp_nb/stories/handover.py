"""The second step: a custodian's tables, signed for an agreement, in one confidential file."""

from __future__ import annotations

import os
import sys
from collections.abc import Mapping, Sequence
from contextlib import closing
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final, Literal, overload

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError
from zkp_nb.formats.bundles import (
    FILES,
    METHOD,
    NOTICE,
    REVIEW,
    SETUP,
    bundle_path,
    open_bundle,
    write_bundle,
)
from zkp_nb.formats.handovers import HandoverStatement
from zkp_nb.formats.methods.document import Method
from zkp_nb.ledger.keys import required_signer
from zkp_nb.progress import Progress, with_progress_bar
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.handover_terms import terms_for
from zkp_nb.proving.project.signed_files import default_name
from zkp_nb.signing.data_files import enclosed_files, file_of, relative_path, restored_on_failure
from zkp_nb.signing.encryption import check_stays_encrypted, parse_recipients, write_encrypted
from zkp_nb.stories.custody.corrections import record_path
from zkp_nb.stories.custody.driver import HandoverOptions, hand_over
from zkp_nb.stories.custody.preview import HandoverPreview
from zkp_nb.stories.custody.questions import OnFindings, may_ask, print_findings
from zkp_nb.stories.custody.recipients import (
    earlier_recipients,
    plain_correction_warnings,
    remember_recipients,
)
from zkp_nb.stories.filing import filed_state
from zkp_nb.stories.register import unpublish_results
from zkp_nb.stories.setups import under_setup
from zkp_nb.table.files import data_file
from zkp_nb.util.connection import current_connection
from zkp_nb.util.git import keep_from_git
from zkp_nb.util.scratch import confidential_folder
from zkp_nb.util.text import printable

CONFIDENTIAL: Final = (
    "This file is CONFIDENTIAL. It holds the whole data files, with every column and sheet, and the secrets of their "
    "commitments. It is not encrypted. Send it only to the analyst, as securely as the data themselves."
)
_UNPUBLISHED: Final = "The earlier results are off the register's public pages. Readers keep their copies."


@dataclass(frozen=True)
class HandoverFile:
    """The outcome of `make_handover`. It can be passed wherever its path can.

    Attributes:
        path: the file for the analyst. Unless it is encrypted, it is as confidential as the data.
        statements: what was signed.
        files: the signed files, for `make_slips`. That of a frame is in the project's folder.
        notes: sentences on what was left out or assumed.
        recipients: the public keys that it is encrypted to. Without any, it is not encrypted.
        preview: the rows that the method reads, and the figures that will be published.
    """

    path: Path
    method: Method = field(repr=False)
    statements: tuple[HandoverStatement, ...] = field(repr=False)
    files: tuple[Path, ...]
    notes: tuple[str, ...] = field(repr=False)
    recipients: tuple[str, ...] = field(default=(), repr=False)
    preview: HandoverPreview | None = field(default=None, repr=False, compare=False)

    def __fspath__(self) -> str:
        return str(self.path)


@overload
def make_handover(
    tables: object,
    agreement: str | os.PathLike[str],
    *,
    organisation: str = "",
    period: str = "",
    outputs_only: bool = False,
    out: str | os.PathLike[str] | None = None,
    project: str | Path | None = None,
    to: str | Sequence[str] = (),
    correction: str | None = None,
    accept: str | Sequence[str] = (),
    person: str | Sequence[str] = (),
    leave_out: str | Sequence[str] = (),
    on_findings: OnFindings | None = None,
    ask: bool | None = None,
    dry_run: Literal[False] = False,
    progress: Progress | None = None,
) -> HandoverFile: ...


@overload
def make_handover(
    tables: object,
    agreement: str | os.PathLike[str],
    *,
    organisation: str = "",
    period: str = "",
    outputs_only: bool = False,
    out: str | os.PathLike[str] | None = None,
    project: str | Path | None = None,
    to: str | Sequence[str] = (),
    correction: str | None = None,
    accept: str | Sequence[str] = (),
    person: str | Sequence[str] = (),
    leave_out: str | Sequence[str] = (),
    on_findings: OnFindings | None = None,
    ask: bool | None = None,
    dry_run: Literal[True],
    progress: Progress | None = None,
) -> HandoverPreview: ...


@with_progress_bar
def make_handover(
    tables: object,
    agreement: str | os.PathLike[str],
    *,
    organisation: str = "",
    period: str = "",
    outputs_only: bool = False,
    out: str | os.PathLike[str] | None = None,
    project: str | Path | None = None,
    to: str | Sequence[str] = (),
    correction: str | None = None,
    accept: str | Sequence[str] = (),
    person: str | Sequence[str] = (),
    leave_out: str | Sequence[str] = (),
    on_findings: OnFindings | None = None,
    ask: bool | None = None,
    dry_run: bool = False,
    progress: Progress | None = None,
) -> HandoverFile | HandoverPreview:
    """Signs your tables for an agreement, and returns the CONFIDENTIAL file for the analyst, which holds the data.

    Args:
        tables: a file, a `DataFile` or a pandas or polars frame; a list of files; or a dict by the names of sources.
        agreement: the file of `agree`. Its setup is installed, and used for this call alone.
        organisation, period: what you state that the tables cover; by default what the agreement requires.
        outputs_only: pad the tables, so that their row counts stay private.
        out: the file; by default the first table's name with `.handover`.
        project: the folder of your project, which logs the commitments.
        to: the analyst's `encryption_key`, or several keys. Only their owners can then open the file.
            A correction goes by default to the keys of the handover that it replaces.
        correction: the public reason why these tables replace ones that you handed over for the same terms.
            A register then serves the earlier results only to readers with a token.
        accept: the findings to sign in spite of. Those on the files are named by a refusal, and readers are told of
            them. Those on the results have names such as "extreme:cell_4"; a kind alone covers all results.
        person: the column that identifies a person, or "each-row", or "none" if the data are not about people.
            Write "SOURCE=COLUMN" for one source. By default it is inferred, and the preview says how.
        leave_out: the shown results not to publish, such as "cell_4". One that lists single people is left out
            unless you accept it. Readers see each gap.
        on_findings: "publish", "leave-out" or "stop": the answer for all other findings, so that nobody is asked.
        ask: whether to ask about the other findings; by default only in a notebook. Otherwise they stop it.
        dry_run: run every check, sign nothing, and return a preview of the figures that would be published.
        progress: is called with a stage, the work done and its total. If it is left out, a bar is shown.

    Raises:
        ZkpError: your key is not the custodian's, or the tables do not fit the method or its setup,
            or they differ from those that you handed over before and are no correction.
            If the data are at fault, the error's `report()` lists every bad cell.

    Examples:
        >>> payroll = pd.DataFrame({"sex": ["F", "M"] * 20, "pay": range(3000, 3400, 10)})
        >>> zkp.make_handover(payroll, "total.agreement", organisation="Acme Ltd").path.name
        'payroll.handover'
    """
    options = HandoverOptions(
        organisation,
        period,
        correction=correction,
        accept=accept,
        dry_run=dry_run,
        person=person,
        leave_out=leave_out,
        show_review=print_findings if may_ask(ask) else None,
        on_findings=on_findings,
    )
    outcome = write_handover(
        tables, agreement, options, progress, outputs_only=outputs_only, out=out, project=project, to=to
    )
    preview = outcome.preview if isinstance(outcome, HandoverFile) else outcome
    # Unlike the other notes, these must reach a program that prints none.
    # `warnings.warn` would stop it under `-W error`.
    for doubt in preview._doubts if preview else ():
        print(printable(f"Warning: {doubt}"), file=sys.stderr)
    return outcome


def write_handover(
    tables: object,
    agreement: str | os.PathLike[str],
    options: HandoverOptions,
    progress: Progress | None,
    *,
    outputs_only: bool,
    out: str | os.PathLike[str] | None,
    project: str | Path | None,
    to: str | Sequence[str],
) -> HandoverFile | HandoverPreview:
    """See `make_handover`."""
    recipients = parse_recipients(to)
    with open_bundle(agreement, "agreement") as bundle, confidential_folder() as scratch:
        method = Method.in_bundle(bundle)
        target = bundle_path(out, "handover") if out else None
        own_sources = _own_sources(method)
        named = _named_tables(tables, own_sources)
        terms = terms_for(method, options.organisation, options.period, any_method=False)
        records = {name: record_path(name, terms) for name in own_sources}
        replaced = [records[name] for name, _ in named if name] or [*records.values()]
        if options.correction and not recipients:
            recipients = parse_recipients(earlier_recipients(replaced))
        setup = bundle.extract(SETUP, scratch)
        filed = filed_state(method)
        with (
            under_setup(setup, method, progress, bundle.name),
            closing(_open_signing_project(project, may_upload=not (method.ledger or recipients))) as opened,
            restored_on_failure(opened.folder / "frames" / method.id, scratch / "frames") as frames,
        ):
            opened.policy = replace(opened.policy, outputs_only=outputs_only or opened.policy.outputs_only)
            folder = scratch / "unsigned" if options.dry_run else frames
            files = [data_file(file_of(table, name, folder)) for name, table in named]
            contents = [*map(enclosed_files, files)]
            target = target or bundle_path(default_name(files[0]), "handover")
            check_stays_encrypted(target, recipients)
            is_plain_correction = options.correction and not recipients
            warnings = [*plain_correction_warnings(replaced)] if is_plain_correction else []
            sources = [(file, name) for file, (name, _) in zip(files, named, strict=True)]
            outcome = hand_over(
                opened,
                sources,
                method,
                options,
                progress,
                own_sources=own_sources,
                filed=filed,
                encloses_files=True,
            )
        assert outcome.preview
        preview = replace(outcome.preview, notes=(*warnings, *outcome.preview.notes))
        if options.dry_run:
            return preview
        remember_recipients([records[name] for name in preview.rows], [*map(str, recipients)])
        members: dict[str, Path | bytes] = {
            NOTICE: f"{CONFIDENTIAL}\n".encode(),
            METHOD: method.to_bytes(),
            setup.name: setup,
        }
        if (review := _analysts_review(preview)) is not None:
            members[REVIEW] = "\n".join(review).encode()
        statements: list[HandoverStatement] = []
        for number, (handovers, content) in enumerate(zip(outcome.signed, contents, strict=True)):
            for signed in handovers:
                assert signed.statement
                statements.append(signed.statement)
                content.update({path.name: path for path in (signed.receipt, signed.opening)})
            members.update({f"{FILES}/{number}/{place}": path for place, path in content.items()})
        plain = scratch / target.name if recipients else target
        keep_from_git(plain)
        write_bundle(
            plain,
            "handover",
            members,
            [f"{number}/{relative_path(file)}" for number, file in enumerate(files)],
        )
        if recipients:
            write_encrypted(plain, target, recipients)
    # The earlier figures may be what had to go, and beside the new ones they show what changed.
    if filed and filed.last_result and options.correction and unpublish_results(method):
        preview = replace(preview, notes=(_UNPUBLISHED, *preview.notes))
    return HandoverFile(
        target,
        method,
        tuple(statements),
        tuple(map(Path, files)),
        preview.notes,
        tuple(map(str, recipients)),
        preview,
    )


def _analysts_review(preview: HandoverPreview) -> list[str] | None:
    """The warnings for whoever proves the result; None unless every figure was reviewed."""
    warnings = preview._decision.analysts_warnings()
    return None if warnings is None else [*warnings, *preview._doubts]


def _open_signing_project(folder: str | Path | None, *, may_upload: bool) -> Project:
    """A remote prover sees the rows, which a custodian who files or encrypts a handover does not expect."""
    connection = current_connection()
    if connection.server and connection.prover == "remote" and not may_upload:
        return Project.connect(connection.server, connection.token or None, folder=folder)
    return Project.open(folder)


def _own_sources(method: Method) -> list[str]:
    key = str(required_signer().key)
    if not (own := [name for name, source in method.sources.items() if key in source.signed_by]):
        raise MethodError(
            "The agreement does not name your key as a custodian's.",
            todo=f"Ask for one that is made with --custodian {key}",
        )
    return own


def _named_tables(tables: object, sources: Sequence[str]) -> list[tuple[str | None, object]]:
    """Each table with its source. That of a file may be left to its name and columns."""
    if isinstance(tables, Mapping):
        if tables and tables.keys() <= {*sources}:
            return [*tables.items()]
    else:
        given = [*tables] if isinstance(tables, list | tuple) else [tables]
        if len(given) == len(sources) == 1:
            return [(sources[0], given[0])]
        if 0 < len(given) <= len(sources) and all(isinstance(table, str | os.PathLike) for table in given):
            return [(None, file) for file in given]
    raise MethodError(
        f"The tables do not match your sources, {listed(map(fence, sources))}.",
        todo="Give at most one file for each, or in Python a dict with those names.",
    )
