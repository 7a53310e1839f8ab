"""A provenance section for a Hugging Face dataset card, or any other Markdown file."""

from __future__ import annotations

import os
import re
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import ReceiptError
from zkp_nb.integrations.evidence import AnyPath, Evidence
from zkp_nb.integrations.summary import status_of
from zkp_nb.util.files import save
from zkp_nb.util.text import printable
from zkp_nb.verification.provenance.tables import Table
from zkp_nb.verification.reservations import Allow
from zkp_nb.verification.verdict import shape_of

_START: Final = "<!-- zkp-nb: start -->"
_END: Final = "<!-- zkp-nb: end -->"
_SECTION: Final = re.compile(rf"^{_START}\r?$.*?^{_END}(?=\r?$)", re.M | re.S)
_CODE_OR_MARKUP: Final = re.compile(r"(?<!`)(`+)(?!`).+?(?<!`)\1(?!`)|([\\`*_\[\]<>&~|$#])")


def write_dataset_card(*sources: object, path: AnyPath = "README.md", allow: Allow = ()) -> Path:
    """Verifies receipts, adds a section about them to a dataset card, and saves them in `receipts/` beside it.

    A section from an earlier call is replaced. The rest of the card, including its metadata, stays as it is.

    Args:
        sources: as in `save_receipts`.
        allow: as in `zkp_nb.verify`. With an open reservation, nothing is exported.
        path: the card. It is created if it does not exist.

    Raises:
        ReceiptError: a receipt does not verify, or a file cannot be read or written.
    """
    evidence, card = Evidence.of(sources, allow=allow), Path(path)
    try:
        text = card.read_bytes().decode() if os.path.lexists(card) else ""
    except OSError, UnicodeDecodeError:
        raise ReceiptError(f"{card} cannot be read as UTF-8 text.", todo="Name a Markdown file.") from None
    if not len(_SECTION.findall(text)) == len(re.findall(rf"^{_START}\r?$", text, re.M)) <= 1:
        raise ReceiptError(f"The markers of the section in {card} are damaged.", todo="Remove the section.")
    ours = f"{_START}\n{section(evidence, evidence.trace.tables, 'receipts')}{_END}"
    ours = ours.replace("\n", "\r\n") if "\r\n" in text else ours
    updated, found = _SECTION.subn(lambda _: ours, text)
    if not found:
        updated = f"{text}\n\n{ours}\n" if text else f"{ours}\n"
    evidence.save(card.parent / "receipts")
    return save(card, "", updated.encode(), "The card")


def section(evidence: Evidence, tables: Sequence[Table], folder: str) -> str:
    """Markdown about these tables, for receipts in a folder beside it."""
    lines = [
        "## Verifiable provenance",
        "",
        f"The receipts in [`{folder}`]({folder}) hold zero-knowledge proofs of the statements marked *proven*.",
        f"This text is only a summary. To check them without the data, run `zkp audit {folder}` of zkp_nb.",
    ]
    if evidence.caveats:
        lines += ["", "**Limits**", "", *(f"- {escaped(each)}" for each in evidence.caveats)]
    for table in tables:
        lines += [
            "",
            f"### {escaped(fence(table.name))}",
            "",
            f"{shape_of(table.record)}; id `{table.id}`.",
            "",
        ]
        if not table.steps:
            lines.append("- A source: nothing is proven about where it came from.")
        lines += (f"- *{status_of(it)}:* {escaped(it.sentence)}" for it in (*table.steps, *table.facts))
    return "\n".join(lines) + "\n"


def escaped(text: str) -> str:
    """Text that renders as written, with its code spans as code."""
    return _CODE_OR_MARKUP.sub(lambda found: f"\\{found[2]}" if found[2] else found[0], printable(text))
