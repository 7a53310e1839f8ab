"""Serves the pages of a request for a signature and of its reply in JupyterLab; see `extension/src/signing.ts`."""

from __future__ import annotations

import base64
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

from zkp_nb.errors import ZkpError
from zkp_nb.ledger.keys import own_signer
from zkp_nb.signing.adopting import adopt_signatures
from zkp_nb.signing.author import default_author
from zkp_nb.signing.file_pages import card, page_progress, paragraphs, run_action, send
from zkp_nb.signing.inspecting import LASTING, InspectedRequest, InspectedTable, inspect_request
from zkp_nb.signing.records import usual_domain
from zkp_nb.signing.signing import sign_request
from zkp_nb.table.readers.flags import file_with_flags
from zkp_nb.util.scratch import confidential_folder
from zkp_nb.views import markup
from zkp_nb.views.markup import Element, element, prose
from zkp_nb.views.parties import heading


class _RequestPage:
    """Holds the request as it was shown, so that a file which is replaced meanwhile is not signed."""

    def __init__(self) -> None:
        self._inspected: InspectedRequest | None = None
        self._stamp: tuple[int, int] | None = None
        self._own_file = bytearray()

    def inspect(self, name: str) -> None:
        self._inspected, self._stamp = None, _stamp_of(Path(name))
        inspected = self._inspected = inspect_request(Path(name).absolute())
        first, *others = inspected._introduction()
        signer = own_signer()
        tables = [
            {
                "name": table.name,
                "card": _table_card(table),
                "comparison": element("p", prose(table._not_compared())),
            }
            for table in inspected.tables.values()
        ]
        send(
            request={
                "card": card(heading("request", first), paragraphs(others, inspected.path.parent)),
                "tables": tables,
                "notice": LASTING,
                "domain": usual_domain(str(signer.key)) if signer else "",
                "newName": None if signer else default_author(),
            }
        )

    def save(self, table: str) -> None:
        inspected = self._shown()
        folder = inspected.path.parent
        send(
            saved=element("div", paragraphs(inspected.tables[table]._save_both(folder), folder)), table=table
        )

    def receive(self, offset: int, content: str) -> None:
        """Takes a part of the signer's own file, in base64. One message to a kernel holds only a few megabytes."""
        self._own_file[offset:] = base64.b64decode(content)

    def compare(self, table: str, name: str, size: int, flags: str) -> None:
        """Compares a table with the file that was received."""
        inspected = self._shown().tables[table]
        content, self._own_file = self._own_file, bytearray()
        if len(content) != size:
            raise ZkpError(f"{name} did not arrive whole.", todo="Choose it again.")
        send(progress=["Comparing", 0, 0])
        with confidential_folder() as scratch:
            path = scratch / Path(name).name
            path.write_bytes(content)
            comparison = inspected.compare(file_with_flags(path, flags))
        verdict, *details = comparison.lines()
        said = element("div", element("p", element("strong", prose(verdict))), markup.bullets(details))
        send(comparison=said, table=table, matches=comparison.matches)

    def sign(self, statement: str, tables: Sequence[str], domain: str, name: str) -> None:
        inspected = self._shown()
        if not tables:
            raise ZkpError("No table is chosen.", todo="Tick those that you vouch for.")
        name = name.strip() or default_author()
        reply = sign_request(
            inspected, statement, tables=tables, domain=domain, name=name, progress=page_progress()
        )
        send(outcome=card(element("h3", "It is signed"), paragraphs(reply.lines(), inspected.path.parent)))

    def _shown(self) -> InspectedRequest:
        if self._inspected is None:
            raise ZkpError("This page is out of date.", todo="Close the request, and open it again.")
        path = self._inspected.path
        if _stamp_of(path) not in (self._stamp, None):
            self.inspect(str(path))
            raise ZkpError(
                f"{path.name} was replaced, and this page now shows the new request.", todo="Check it again."
            )
        return self._inspected


def _stamp_of(path: Path) -> tuple[int, int] | None:
    """Returns what changes when a file is replaced; None if it is gone."""
    with suppress(OSError):
        status = path.stat()
        return status.st_mtime_ns, status.st_size
    return None


def _table_card(table: InspectedTable) -> Element:
    sentences = [element("p", prose(sentence)) for sentence in table.sentences()]
    warnings = [element("p", prose(warning), class_="zkp-warning") for warning in table.warnings()]
    grids = []
    for grid in table._grids():
        cells = markup.table(grid.caption, grid.heads, grid.rows)
        grids.append(
            element("div", cells, class_="zkp-scroll", tabindex="0", role="group", aria_label=grid.caption)
        )
    return card(sentences, warnings, grids)


def _check_reply(name: str) -> None:
    checked = adopt_signatures(name, dry_run=True, progress=page_progress())
    title = heading("reply", "The signer's setup and commitments match your data.")
    send(reply=card(title, paragraphs(checked.lines(), Path.cwd())))


def _adopt_reply(name: str) -> None:
    adopted = adopt_signatures(name, progress=page_progress())
    send(
        outcome=card(
            element("h3", "The signature is in your project"), paragraphs(adopted.lines(), Path.cwd())
        )
    )


_REQUEST_PAGE: Final = _RequestPage()
_ACTIONS: Final[dict[str, Callable[..., None]]] = {
    "inspect": _REQUEST_PAGE.inspect,
    "save": _REQUEST_PAGE.save,
    "receive": _REQUEST_PAGE.receive,
    "compare": _REQUEST_PAGE.compare,
    "sign": _REQUEST_PAGE.sign,
    "check": _check_reply,
    "adopt": _adopt_reply,
}


def respond(action: str, options: str) -> None:
    """Does one of the pages' actions with options in JSON, and sends the outcome to the page."""
    run_action(_ACTIONS[action], options)
