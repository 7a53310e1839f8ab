"""`zkp.handover`, in the session's project."""

from __future__ import annotations

from collections.abc import Sequence
from os import PathLike

from zkp_nb.formats.methods.document import AnyMethod, Method
from zkp_nb.notebook import session
from zkp_nb.stories.custody.handover import Handover
from zkp_nb.stories.custody.questions import OnFindings, may_ask, print_findings
from zkp_nb.table.files import data_file


def handover(
    path: str | PathLike[str],
    *,
    name: str | None = None,
    method: AnyMethod | None = None,
    organisation: str = "",
    period: str = "",
    any_method: bool = False,
    correction: str | None = None,
    accept: str | Sequence[str] = (),
    person: str | Sequence[str] = (),
    leave_out: str | Sequence[str] = (),
    on_findings: OnFindings | None = None,
    ask: bool | None = None,
    quiet: bool = False,
) -> Handover:
    """Commits and signs the table in a file, and returns the two files that an analyst needs beside it.

    Args:
        path: the file, or a `DataFile` with options for reading it.
        name: the table's public name; by default the file's.
        method: a method that has the table as a source. The file is read as it says, and its conditions are checked.
        organisation, period: what you state that the table covers; by default what the method requires.
        any_method: do not limit the handover to `method`.
        correction: the public reason why this table replaces one that you signed for the same terms.
        accept: the findings on the file to sign it in spite of, as a refusal names them. Readers are told of each.
        person, leave_out, on_findings, ask: for the review of the method's results, as in `make_handover`.
        quiet: show no progress bar.

    Raises:
        LedgerError: you have no signing key.
        TableError, MethodError: the file cannot be read, or does not fit the method.

    Examples:
        >>> pd.DataFrame({"id": [7, 8], "pay": [3100, 2900]}).to_csv("payroll.csv", index=False)
        >>> zkp.handover("payroll.csv").receipt.name
        'payroll.signed.zkp'
    """
    from zkp_nb.stories.custody.driver import HandoverOptions, hand_over  # It imports pandas.

    agreed = None if method is None else Method.read(method)
    options = HandoverOptions(
        organisation,
        period,
        any_method,
        correction,
        accept,
        person=person,
        leave_out=leave_out,
        show_review=print_findings if may_ask(ask) else None,
        on_findings=on_findings,
    )
    with session.watched(quiet) as progress:
        return hand_over(
            session.project(), [(data_file(path), name)], agreed, options, progress
        ).of_single_file(with_review=True)
