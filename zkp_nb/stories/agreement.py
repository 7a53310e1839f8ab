"""The first step: a method with its custodians and its trusted setup, in one file."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from tempfile import TemporaryDirectory

from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.bundles import METHOD, bundle_kind, bundle_path, write_bundle
from zkp_nb.formats.methods.document import SUFFIX, AnyMethod, Method, file_stem, output_name
from zkp_nb.formats.methods.questions import SUFFIX as QUESTION
from zkp_nb.formats.output_rules.rule import AnyOutputRule
from zkp_nb.frontends.python.script import ShownOptions
from zkp_nb.ledger.keys import required_signer
from zkp_nb.progress import Progress, with_progress_bar
from zkp_nb.proving.evaluation.plans import Tables
from zkp_nb.stories.example_page import check_has_example, write_example_page
from zkp_nb.stories.in_notebook.cell_script import notebook_title, write_cells
from zkp_nb.stories.keyword_advice import advising_keywords, with_keywords
from zkp_nb.stories.method_api import Arguments, Paths, parse_custodians, script_at
from zkp_nb.stories.methods.assembly.row_counts import with_agreed_row_counts
from zkp_nb.stories.methods.checks.sizing.setup import fits_narrow_setup, setup_size, source_capacity
from zkp_nb.stories.methods.making.scripts import make_method
from zkp_nb.stories.proposals import approved_ledger, with_approved_custodians
from zkp_nb.stories.register import file_agreement
from zkp_nb.stories.setups import write_setup
from zkp_nb.util.reason_kinds import warning_note
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.verification.auditing.policy import PUBLIC


@dataclass(frozen=True)
class Agreement:
    """The outcome of `agree`. It can be passed wherever its path can.

    Attributes:
        path: the file for the custodians. It holds no secret.
        id: for readers. It confirms both the method and its setup.
        rows: of the largest source that the setup has room for, as estimated from the dummy data.
        notes: what the check of the method against its script found, and warnings about the agreement.
    """

    path: Path
    id: str
    method: Method = field(repr=False)
    rows: int
    notes: tuple[str, ...] = field(repr=False)
    _notes_list_left_out: bool = field(default=False, repr=False)

    def __fspath__(self) -> str:
        return str(self.path)


@advising_keywords
@with_progress_bar
@sharing_work()
def agree(
    script: AnyMethod | None = None, arguments: Arguments = (), *, by: str, custodians: str | Sequence[str] = (),
    name: str | None = None, organisation: str = "", period: str = "", rule: AnyOutputRule | None = None,
    setup: str | os.PathLike[str] | None = None, rows: int | None = None, publish: Sequence[str] = (),
    variables: Sequence[str] = (), renames: Mapping[str, str] | None = None, check: bool = True,
    out: str | os.PathLike[str] | None = None, force: bool = False, progress: Progress | None = None,
    example: str | os.PathLike[str] | None = None, public: Paths = (), ledger: str | None = None,
    shown: bool = False, with_code: bool = False, with_rows: Sequence[str] = (), without: Sequence[str] = (),
    row_counts: bool = False,
) -> Agreement:  # fmt: skip
    """Approves a computation, and returns the agreement: its file for the custodians, and its id for readers.

    Unless the setup is public, you contribute to it, so that nobody can forge a result without you.

    Args:
        script, arguments: a Python file, a notebook or a SQL file, which is RUN on its dummy data. Or a method or an
            agreement that somebody proposes, of which nothing is run. By default, the cells that this notebook has run.
            Or the name of a standard method, with a dict of its settings, in which a list gives several labels.
        by: your public name as a contributor.
        custodians: the keys that may hand the sources over, each as `KEY` or `SOURCE=KEY`. Get them from the
            custodians themselves. A proposal that lists other keys is refused. Without any, a proposal's own
            keys are taken, with a warning.
        ledger: the address of a server, in which the agreement, its handovers and its results are then filed.
            You need a signing key, and a token in `$ZKP_NB_TOKEN`.
        name: the title.
        organisation, period: what every handover must state.
        setup: "public", or a ceremony or an agreement whose setup to use. By default a new one, unless a
            proposal's own is public, has your contribution, or is a ceremony that can take it.
        rows: of the largest source; by default 31,231. The setup is larger if a step of the script needs that.
        rule, publish, variables, renames, check: as in `zkp method make`.
        public: small text files that the script reads, such as code lists. They become part of the method.
        shown: confirm what the script displays, prints and plots. That is the default if it writes no table.
        with_code: show the code in the confirmed notebook.
        with_rows, without: the names of shown results to publish although they hold rows, and of those to leave out.
        row_counts: also prove how many rows each filter and join leaves, to within ten.
        out: the file; by default the script's name with `.agreement`.
        force: replace another agreement there.
        example: an HTML page to write, with a worked example. It holds dummy rows and the text of the script.
        progress: is called with a stage, the work done and its total. If it is left out, a bar is shown.

    Raises:
        ZkpError: the script has no method, a source has no custodian, or the setup cannot be used.

    Examples:
        >>> zkp.agree("total.py", by="Union", custodians=key, period="2027", out="next", check=False).id
        'agreed-...'
    """
    showing = ShownOptions.of(shown, with_code, with_rows, without)._replace(is_reviewed=True)
    if script is None:
        name = name or notebook_title()
        script = write_cells(file_stem(name), is_shown=showing.is_on or (False if variables else None))
        out = out or file_stem(name)
    path = script.file_stem if isinstance(script, Method) else os.fspath(script)
    if path.lower().endswith(QUESTION):  # It must never be run as a script.
        raise _question_refusal()
    is_bundle = not isinstance(script, Method) and bundle_kind(script) is not None
    target = bundle_path(out or output_name(path), "agreement")
    if target.exists() and not (force or (is_bundle and target.samefile(path))):
        raise MethodError(
            f"{target} exists already.",
            todo="Name another file with --out, or replace it with --force.",
        )
    notes: Sequence[str] = ()
    proposal = None
    dummies: Tables = {}
    if isinstance(script, Method) or is_bundle or path.endswith(SUFFIX):
        if arguments or name or rule or publish or variables or renames or public or showing.is_on:
            raise MethodError(
                "Only the organisation, the period, the setup and the ledger of a finished method can be changed.",
                todo="Leave out the other options, or give its script.",
            )
        if example:
            raise MethodError(
                "A finished method has no script and no dummy data for an example.",
                todo="Leave out --example, or give its script.",
            )
        proposal = Method.read(script)
        if proposal.about:
            raise _question_refusal()
        if proposal.version == 1:
            raise MethodError("A method of version 1 cannot name a setup.", todo="Give its script.")
        organisation = organisation or proposal.organisation
        period = period or proposal.period
    if not custodians:
        raise MethodError(
            "An agreement needs a custodian.",
            why="The keys in a proposal are its author's word, and may be the author's own."
            if proposal
            else "",
            todo="Ask each custodian for the key of their `zkp key create`, and give it with --custodian.",
        )
    signers = _custodian_keys(custodians)
    named_ledger = approved_ledger(ledger, proposal, organisation, period)
    if proposal:
        method = with_approved_custodians(proposal, signers)
    else:
        job = script_at(path, arguments, variables, public, showing)
        if example:
            check_has_example(job)
        method, notes, dummies = make_method(
            job, name, publish, renames, signers, check=check, progress=progress, rule=rule, rows=rows
        )
    if row_counts and not method.row_counts:
        method = with_agreed_row_counts(method)
    agreed = method.with_handover_terms(organisation, period, named=True)
    if dummies:
        size = setup_size(method, dummies, rows)
        notes = [*notes, *size.notes]
        if setup in (None, PUBLIC):  # A ceremony has the size that it has.
            rows = size.rows
    is_narrow = bool(dummies) and fits_narrow_setup(method, dummies, rows)
    with TemporaryDirectory() as scratch:
        written = write_setup(
            Path(scratch),
            setup or (Path(path) if is_bundle else None),
            by,
            rows,
            progress,
            is_narrow=is_narrow,
        )
        agreed = agreed.with_setup(written.description)
        if named_ledger:
            agreed = agreed.with_ledger(named_ledger)
        if proposal and agreed.id == proposal.id:
            agreed = proposal  # It keeps its signatures.
            notes = [
                "Nothing has changed, so this is the same agreement. For a new id, agree on its script again."
            ]
        else:
            agreed = agreed.with_new_nonce()
        if named_ledger:
            agreed = agreed.with_approval(required_signer())
        if example:
            write_example_page(example, agreed, job, dummies)
        write_bundle(target, "agreement", {METHOD: agreed.to_bytes(), written.file.name: written.file})
    if named_ledger:
        notes = [*notes, *file_agreement(agreed, target)]
    capacity = source_capacity(method, dummies, written.rows) if dummies else written.rows
    notes = (*notes, *_missing_terms_warning(agreed), *written.notes)
    notes = tuple(with_keywords(note, agree) for note in notes)
    return Agreement(target, agreed.agreement_id, agreed, capacity, notes, _notes_list_left_out=not proposal)


def _question_refusal() -> MethodError:
    return MethodError(
        "A question needs no agreement.", todo="The article's author answers it with `zkp publish`."
    )


def _custodian_keys(custodians: str | Sequence[str]) -> list[tuple[str, str]]:
    try:
        return parse_custodians(custodians)
    except ZkpError as error:
        raise type(error)(
            "A value of --custodian is empty, or is not a public key.",
            why=error.what,
            todo="Ask the custodian for the whole line that `zkp key create` printed.",
        ) from None


def _missing_terms_warning(method: Method) -> Iterator[str]:
    terms = {"organisation": method.organisation, "period": method.period}
    missing = [term for term, value in terms.items() if not value.strip()]
    if missing:
        options = " ".join(f"--{term} TEXT" for term in missing)
        yield warning_note(
            f"the agreement names no {' and no '.join(missing)}, so it accepts data for any "
            f"{' and '.join(missing)}. To prevent that, agree again with {options} --force."
        )
