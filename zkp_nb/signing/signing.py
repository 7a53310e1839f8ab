"""Signs the tables of a request, and writes the reply.

An author who made a setup can open a commitment to other values, so a signature under it would be worthless. The
signer therefore takes the author's datasets only under the public setup or their own. Otherwise they commit the tables
themselves, under a setup that they made.
"""

from __future__ import annotations

import base64
import binascii
import os
from collections.abc import Container, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final, NamedTuple

from zkp_nb import srs
from zkp_nb.circuits.naming import fence
from zkp_nb.errors import MethodError, SetupError, ZkpError
from zkp_nb.formats.bundles import BASES, NOTICE, REPLY, bundle_path
from zkp_nb.formats.handovers import check_label, check_reason
from zkp_nb.formats.signed_datasets import SignerStatement, parse_domain
from zkp_nb.ledger.keys import own_signer, required_signer
from zkp_nb.progress import Progress, report_stage, stage, with_progress_bar
from zkp_nb.proving import ceremony
from zkp_nb.proving.project.kept_datasets import KeptDataset
from zkp_nb.proving.setup_headers import held_lanes, key_of_bases
from zkp_nb.proving.setup_size import bases_with_room
from zkp_nb.signing.author import ensure_key
from zkp_nb.signing.committing import commit_tables, offline_project
from zkp_nb.signing.encryption import parse_recipients
from zkp_nb.signing.inspecting import InspectedRequest, InspectedTable, open_request
from zkp_nb.signing.messages import (
    CONTRIBUTOR,
    Reply,
    Request,
    SignedTable,
    damaged,
    setup_mark,
    write_message,
)
from zkp_nb.signing.plain_records import record_fault
from zkp_nb.signing.records import OwnDataset, OwnSignature, own_setups_folder, own_signatures, usual_domain
from zkp_nb.util.files import write_private
from zkp_nb.util.scratch import confidential_folder
from zkp_nb.util.text import printable
from zkp_nb.verification.trust import YOU, setup_trust

_CONFIDENTIAL: Final = (
    "This file is CONFIDENTIAL. It holds no data, but its seeds would confirm a guess of them. "
    "Send it only to the author who asked for it."
)
_MAX_GROWTH: Final = 64
"""How many times the rows of its largest table a request's setup may hold. A large setup takes long to make."""


@dataclass(frozen=True, repr=False)
class SignedReply:
    """The outcome of `sign_request`. It can be passed wherever its path can.

    Attributes:
        path: the file for the author, encrypted to them.
        statements: what was signed, by the name of each table.
    """

    path: Path
    statements: Mapping[str, SignerStatement]

    def __fspath__(self) -> str:
        return str(self.path)

    def __repr__(self) -> str:
        return "\n".join(map(printable, self.lines()))

    def lines(self) -> Iterator[str]:
        """Yields what was signed, and what to do next."""
        for name, statement in self.statements.items():
            yield f"Signed {fence(name)}, as the dataset {statement.dataset[:12]}."
        yield f"Wrote {self.path}. It is confidential, and encrypted to the author. Send it back to them."
        if statement.domain:
            yield (
                f"Readers will ask {statement.domain} for your key. "
                "`zkp key site FOLDER` writes the file that your site must serve."
            )
        else:
            yield f"Readers confirm your signature with your public key: {statement.key}"


class _Committed(NamedTuple):
    """The datasets to sign, by name. `bases` is the file of their setup, unless the author has that."""

    datasets: Mapping[str, KeptDataset]
    contribution: str
    bases: Path | None = None


@with_progress_bar
def sign_request(
    request: str | os.PathLike[str] | InspectedRequest,
    statement: str,
    *,
    tables: Sequence[str] = (),
    domain: str | None = None,
    organisation: str | None = None,
    period: str | None = None,
    out: str | os.PathLike[str] | None = None,
    name: str | None = None,
    progress: Progress | None = None,
) -> SignedReply:
    """Signs the tables in an author's request, and returns the confidential reply for them.

    Every story that this author publishes from those tables will show your signature and your statement.
    Readers also learn whether you compared each table with a file of your own. For that, pass what
    `inspect_request` has returned, after calling `compare` on its tables.

    Args:
        request: the file, or what `inspect_request` has returned for it.
        statement: what you did, in one public sentence.
        tables: the names of those to sign; by default all.
        domain: the web domain that lists your key; by default the one that you gave last.
        organisation, period: what you state that the tables cover; by default what the request says.
        out: the reply; by default the request's name with `.signed`.
        name: your public name, if you have no key yet. The key is made only once nothing stops the signature.
        progress: is called with a stage, the work done and its total. If it is left out, a bar is shown.

    Raises:
        ZkpError: you have no key, the request is damaged, or a dataset in it does not hold the values that it shows.

    Examples:
        >>> request = zkp.inspect_request("pay.request")
        >>> request.tables["staff"].compare("staff.csv").matches
        True
        >>> zkp.sign_request(request, "Compared with the payroll export of 3 May").path.name
        'pay.signed'
    """
    inspected = (
        request if isinstance(request, InspectedRequest) else open_request(request, inspects_files=False)
    )
    asked = inspected._request
    signer = own_signer() if name else required_signer()
    key = str(signer.key) if signer else ""
    if key == asked.author:
        raise MethodError(
            "You wrote this request yourself, and an author's own signature adds nothing.",
            todo="Send it to someone independent, such as an editor or an auditor.",
        )
    if domain is None:
        domain = usual_domain(key)
    fields = {
        "author": asked.author,
        "text": parse_statement(statement),
        "organisation": check_label((asked.organisation if organisation is None else organisation).strip()),
        "period": check_label((asked.period if period is None else period).strip()),
        "domain": domain.strip() and parse_domain(domain),
    }
    chosen = inspected._chosen(tables)
    target = bundle_path(out or inspected.path.with_suffix(".signed"), "signed")
    try:
        recipients = parse_recipients(asked.reply_to)
    except ZkpError:
        raise damaged(str(inspected.path), "The key for the reply is invalid.") from None

    withdrawn = {signature.statement.dataset for signature in own_signatures(key) if signature.is_withdrawn}
    committed = _offered_datasets(inspected, chosen, progress) or _commit(asked, chosen, withdrawn, progress)
    _check_not_withdrawn(committed.datasets, withdrawn)
    if signer is None:
        ensure_key(name or "")
        signer = required_signer()
    signed = []
    for table_name, dataset in committed.datasets.items():
        record = dataset.record
        comparison = inspected.tables[table_name]._comparison
        signature = SignerStatement.sign(
            signer, dataset=record.id, contribution=committed.contribution, comparison=comparison, **fields
        )
        OwnSignature(statement=signature, digest=inspected.tables[table_name]._requested.digest).save()
        signed.append(
            SignedTable(name=table_name, statement=signature, record=record, seed=dataset.seed.hex())
        )
    reply = Reply(request=asked.id, tables=tuple(signed))
    members: dict[str, Path | bytes] = {
        NOTICE: f"{_CONFIDENTIAL}\n".encode(),
        REPLY: reply.model_dump_json().encode(),
    }
    if committed.bases:
        members[BASES] = committed.bases
    write_message(target, "signed", members, recipients)
    return SignedReply(target, {table.name: table.statement for table in signed})


def parse_statement(text: str) -> str:
    """The signer's sentence on what they did. Raises `ZkpError` if it cannot be used."""
    sentence = " ".join(text.split())
    advice = "Say what you did, such as: Compared with the payroll system's export of 3 May."
    if not sentence:
        raise MethodError("The statement is empty.", todo=advice)
    try:
        return check_reason(sentence)
    except ZkpError as error:
        raise MethodError("The statement cannot be used.", todo=error.todo) from None


def _check_not_withdrawn(datasets: Mapping[str, KeptDataset], withdrawn: Container[str]) -> None:
    for name, dataset in datasets.items():
        if dataset.record.id in withdrawn:
            raise MethodError(
                f"Nothing was signed, because you have withdrawn your signature on the dataset of {fence(name)}.",
                why="A new one would never count.",
                todo="Ask for a request with corrected data, or from a new project folder.",
            )


def _offered_datasets(
    inspected: InspectedRequest, tables: Sequence[InspectedTable], progress: Progress | None
) -> _Committed | None:
    """The author's datasets, once they are shown to hold these values; None unless the signer can trust their setup."""
    request = inspected._request
    if not request.verification_key:
        return None
    report_stage(progress, "Checking the commitments")
    try:
        key = base64.b64decode(request.verification_key, validate=True)
        trust = setup_trust(key)
    except binascii.Error, ValueError, ZkpError:
        raise damaged(str(inspected.path), "Its trusted setup is invalid.") from None
    is_own = len(trust.contributions) == 1 and trust.known == (YOU,)
    if not (trust.origin == "ptau" or is_own):
        return None
    datasets = {}
    for table in tables:
        assert table._requested.dataset
        record, opening = table._requested.dataset.record, table._requested.dataset.opening
        try:
            fault = record_fault(record, table._read.cells, srs.srs_id_of(key), is_padded=request.is_padded)
            if not fault:
                opening.check(table._read.cells, record, key)
        except ZkpError as error:
            fault = f"is not a commitment to the values in the request. {error}"
        if fault:
            raise MethodError(
                f"Nothing was signed, because the dataset of {fence(table.name)} {fault.rstrip('.')}.",
                todo="Ask the author for a new request.",
            )
        datasets[table.name] = KeptDataset(record, bytes.fromhex(opening.seed))
    return _Committed(datasets, "" if trust.origin == "ptau" else trust.contributions[0].id)


def _commit(
    request: Request, tables: Sequence[InspectedTable], withdrawn: Container[str], progress: Progress | None
) -> _Committed:
    """Commits the tables under the signer's setup. One that they have committed for this author before keeps its id."""
    largest = max(table._read.cells.n_rows for table in tables)
    rows = max(min(request.rows, _MAX_GROWTH * largest), largest, srs.MAX_SMALL_ROWS)
    with confidential_folder() as scratch:
        bases = _own_bases(rows, scratch, progress)
        srs_id = ceremony.install(bases, stage(progress, "set-up"))
        purposes = {table.name: _purpose(request, table, srs_id) for table in tables}
        kept = {}
        for name, purpose in purposes.items():
            earlier = OwnDataset.find(purpose)
            if earlier and earlier.record.id not in withdrawn:
                kept[name] = KeptDataset(earlier.record, bytes.fromhex(earlier.seed))
        with (
            srs.using(srs_id, held_lanes(bases)),
            offline_project(scratch / "project", is_padded=request.is_padded) as project,
        ):
            datasets = commit_tables(project, {table.name: table._read for table in tables}, kept, progress)
    for name, dataset in datasets.items():
        OwnDataset(record=dataset.record, seed=dataset.seed.hex()).save(purposes[name])
    (contribution,) = setup_trust(key_of_bases(bases)).contributions
    is_known = setup_mark(request.id, srs_id) in request.known_setups
    return _Committed(datasets, contribution.id, None if is_known else bases)


def _purpose(request: Request, table: InspectedTable, srs_id: str) -> str:
    """Returns all that decides the record of a table, and the author who learns its seed."""
    library = table._read.reading.library
    assert library
    return repr(
        (request.author, table.name, table._requested.digest, library.label, request.is_padded, srs_id)
    )


def _own_bases(rows: int, scratch: Path, progress: Progress | None) -> Path:
    """A signer uses a setup again, so that a story can join tables that they signed at different times."""
    for file in bases_with_room(own_setups_folder(), rows):
        if setup_trust(key_of_bases(file)).known == (YOU,):
            return file
    made = scratch / BASES
    ceremony.write_new_bases(made, CONTRIBUTOR, rows, stage(progress, "contribute"), _installs=True)
    file = own_setups_folder() / f"{srs.srs_id_of(key_of_bases(made))}.bases"
    try:
        write_private(file, made.read_bytes())
    except OSError as error:
        raise SetupError(
            f"The trusted setup cannot be kept in {file.parent}.",
            why=f"{error.strerror}.",
            todo="Free some disk space, or set ZKP_NB_DATA to a folder that you can write to.",
        ) from None
    return file
