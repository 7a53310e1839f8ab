"""`zkp.request_signature` and `zkp.adopt`, in the session's project."""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TypeAlias

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import MethodError
from zkp_nb.notebook import frame_proofs, session, state
from zkp_nb.progress import Progress, with_progress_bar
from zkp_nb.receipt import Dataset
from zkp_nb.signing.frame_requests import FrameToSign, write_frame_request
from zkp_nb.signing.requesting import SignatureRequest
from zkp_nb.signing.setups import SetupChoice
from zkp_nb.signing.signed_tables import adopt_file
from zkp_nb.util.shared_work import sharing_work

_Path: TypeAlias = str | os.PathLike[str]


@with_progress_bar
@sharing_work()
def request_signature(
    path: _Path | object = None,
    *,
    to: str | Sequence[str] = (),
    tables: str | Sequence[str] = (),
    by: str | None = None,
    organisation: str = "",
    period: str = "",
    setup: SetupChoice | None = None,
    public: str | Sequence[str] = (),
    accept_warnings: bool = False,
    out: _Path | None = None,
    project: _Path | None = None,
    progress: Progress | None = None,
    **frames: object,
) -> SignatureRequest:
    """Returns a CONFIDENTIAL file with the data of frames or a notebook, for a signer. Nothing is published.

    Args:
        path: a frame; or the path of a saved notebook, which is RUN.
        to: the signer's `encryption_key`, or several keys. Only their owners can then open the file.
        tables: the names of the tables to send; by default all that are read from files. For a frame, its public name.
        organisation, period: what the signer is asked to state that the tables cover.
        setup: "public" keeps the datasets' ids, and may be a download. With "draft", the signer makes the setup.
        accept_warnings: send a notebook's files even if they have columns that it never loads.
        out: the file; by default the name of the notebook or the frame with `.request`.
        by, public, project, progress: as in `publish_notebook`.
        frames: in place of `path`, several frames by their public names. They take one signing and one reply, and
            the file is `sources.request` by default.

    Raises:
        ZkpError: no result can be proven, or a table is unknown.

    Examples:
        >>> zkp.request_signature("pay.ipynb").tables
        ('staff',)
        >>> loans = pd.DataFrame({"age": [17, 40, 65]})
        >>> zkp.request_signature(loans).path.name
        'loans.request'
    """
    if frames or not isinstance(path, str | os.PathLike):
        if public:
            raise MethodError("A frame has no public files.", todo="Leave out public=.")
        with session.lock:
            return write_frame_request(
                _frames_to_sign(path, [tables] if isinstance(tables, str) else tables, frames),
                to=to,
                by=by,
                organisation=organisation,
                period=period,
                setup=setup,
                out=Path(out) if out else None,
                project=Path(project) if project else None,
                progress=progress,
            )
    from zkp_nb.stories.publication.request import read_request  # It imports the compiler.

    options = {
        "ask_signer": True,
        "to": to,
        "table": tables,
        "by": by,
        "organisation": organisation,
        "period": period,
        "setup": setup,
        "public": public,
        "yes": accept_warnings,
        "out": out,
        "project": project,
    }
    request = read_request(options)
    with session.lock:
        return request.write_for_signer(request.prepare(Path(path), progress, can_ask=False), progress)


def _frames_to_sign(frame: object, names: Sequence[str], named: Mapping[str, object]) -> list[FrameToSign]:
    example = "zkp.request_signature(flights=flights, weather=weather)"
    for name, value in named.items():
        if value is None or isinstance(value, str | int | os.PathLike):
            raise MethodError(f"{fence(name)} is neither an option nor a frame.", todo=f"Write {example}.")
    if (frame is None) != bool(named) or (named and names):
        raise MethodError("Give one frame or notebook, or several frames by name.", todo=f"Write {example}.")
    if len(names) > 1:
        raise MethodError("A frame is one table.", todo='Give it one name, as in tables="staff".')
    given: list[tuple[str | None, object]] = [*named.items()] if named else [(next(iter(names), None), frame)]
    return [
        FrameToSign(own, name, state.variable_of(own), frame_proofs.source_note(own)) for name, own in given
    ]


def adopt(path: _Path, *, custodian: str | None = None) -> Dataset:
    """Adopts a table that a custodian handed over, and returns its dataset. Later receipts carry their signature.

    Args:
        path: the table's file, with the two files of `handover` beside it. If several of its sheets are signed,
            all are adopted, and the first is returned.
        custodian: the public key that must have signed it.

    Raises:
        ReceiptError: the file is not the signed table, or that key did not sign it.
        SetupError: the custodian used another trusted setup.

    Examples:
        >>> pd.DataFrame({"id": [7, 8], "pay": [3100, 2900]}).to_csv("payroll.csv", index=False)
        >>> signed = zkp.handover("payroll.csv")
        >>> zkp.adopt("payroll.csv").id == signed.dataset.id
        True
    """
    with session.lock:
        return adopt_file(session.project(), path, custodian)[0][0]
