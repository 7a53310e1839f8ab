"""Verifies a receipt file and describes it for the Jupyter extension.

All displayed text comes from here, so that a notebook's card and the page of a `.zkp` file agree with `zkp verify`. For
a refused receipt, only the reason is shown.
"""

from __future__ import annotations

import time
from collections.abc import Collection, Iterable
from contextlib import suppress
from itertools import islice
from typing import Any, Final

from zkp_nb.circuits.wording import quoted
from zkp_nb.errors import ZkpError
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.receipt import Receipt
from zkp_nb.util.text import printable
from zkp_nb.util.version import package_version
from zkp_nb.verification.results import Results
from zkp_nb.verification.results.result import json_value
from zkp_nb.verification.verdict import Verdict, verify
from zkp_nb.views.cards import MAX_COLUMNS, card_origin, caveats, next_steps, receipt_facts
from zkp_nb.views.published import receipt_summary
from zkp_nb.views.words import (
    OWN_SETUP,
    SHAPES,
    SIGNERS_SETUP,
    badge_words,
    grade_of_verdict,
    limits,
    privacy_notes,
    seconds,
    type_words,
)

MAX_RESULTS: Final = 200
"""Results that are listed; a histogram may have more."""

View = dict[str, Any]


def receipt_view(data: bytes, where: str, ledger_keys: Collection[str] = ()) -> View:
    """Verifies a receipt and returns its description.

    Args:
        data: the bytes of an untrusted `.zkp` file.
        where: where the check runs, for the `checked_by` line.
        ledger_keys: as for `zkp_nb.verify`.

    Returns:
        JSON: `ok`, whether it is valid; `status`, one of "proven", "asserted", "committed", "refused"; `exact`;
        `grade`, which is "weak" where it is proven and not exact, "unchecked" where its format is too new,
        else the status; its `shape` and `label`; `tone`, the style of `badge_words`; `sentence`, or why
        it is refused; `summary`, a `summary.Summary`; `publishes`, whether that has published values;
        `checked_by`; `checks` as rows of name, result, detail; `warnings`, `trust` and any `next` steps,
        sentences; `if_signers`, which replaces three of these if the kernel knows that a signer made the setup;
        and, unless it is refused, `facts`, `results` and `disclosed` as rows, and `datasets` with name, rows, id,
        columns, and how many `more` columns there are.
    """
    began = time.perf_counter()
    verdict = verify(data, ledger_keys=ledger_keys)
    spent = time.perf_counter() - began
    file = ReceiptFile.parse(data) if verdict.valid else None
    return verdict_view(verdict, file, f"{where}, offline, in {seconds(spent)}", is_in_jupyter=True)


def verdict_view(
    verdict: Verdict, file: ReceiptFile | None, where: str, *, is_in_jupyter: bool = False
) -> View:
    """As `receipt_view`, for a receipt that was verified. `file` is None if it was refused."""
    status = verdict.status if verdict.valid and verdict.status else "refused"
    grade = grade_of_verdict(verdict)
    origin = card_origin(file, verdict.origin) if file and is_in_jupyter else verdict.origin
    label, tone = badge_words(grade, origin)
    sentence = verdict.sentence if verdict.valid else printable(verdict.failure)
    own_key = _own_key() if is_in_jupyter else ""
    view: View = {
        "ok": verdict.valid,
        "status": status,
        "exact": verdict.exact,
        "grade": grade,
        "shape": SHAPES[grade],
        "label": label,
        "tone": tone,
        "sentence": sentence,
        "summary": receipt_summary(verdict.results, sentence, verdict.published, file, own_key)._asdict(),
        "publishes": bool(verdict.published_tables),
        "checked_by": f"zkp-nb {package_version()} {where}",
        "checks": _rows(
            (each.name, "✓ holds" if each.ok else "✗ fails", each.detail) for each in verdict.checks
        ),
        "warnings": [],
        "trust": [],
    }
    if file is None:
        return view
    receipt = Receipt.of(file)
    view["warnings"] = [
        *map(printable, limits(verdict.weaknesses, verdict.assumptions) + privacy_notes(receipt.disclosed))
    ]
    view["disclosed"] = _rows(receipt.disclosed.rows())
    view["trust"] = _trust_lines(verdict, file, origin)
    if is_in_jupyter and origin == "strangers":
        view["if_signers"] = {
            "label": badge_words(grade, SIGNERS_SETUP)[0],
            "tone": grade,
            "trust": _trust_lines(verdict, file, SIGNERS_SETUP),
        }
    # The receipt of an unknown log is somebody else's, so its reader has nothing to prove or to send.
    if is_in_jupyter and (verdict.log_known or origin == OWN_SETUP):
        view["next"] = next_steps(file, origin)
    view["facts"] = _rows(receipt_facts(receipt))
    view["results"] = _results(verdict.results)
    view["datasets"] = [_dataset(record) for record in file.shown_records()]
    return view


def _trust_lines(verdict: Verdict, file: ReceiptFile, origin: str) -> list[str]:
    lines = [*map(printable, caveats(file.entry, origin))]
    if not verdict.log_known:
        lines.append("The key of the log is not known to you: ask its owner whether it is theirs.")
    return lines


def _own_key() -> str:
    """The user's public key; empty if they have none that can be read."""
    from zkp_nb.ledger.keys import own_signer  # The verifier page has no ledger.

    with suppress(ZkpError):
        if signer := own_signer():
            return str(signer.key)
    return ""


def _rows(rows: Iterable[Iterable[str]]) -> list[list[str]]:
    """Rows of a table, with escapes for control characters."""
    return [[*map(printable, row)] for row in rows]


def _results(results: Results) -> list[list[str]]:
    rows = _rows((each.name, str(json_value(each.value))) for each in islice(results, MAX_RESULTS))
    more = len(results) - MAX_RESULTS
    return rows if more <= 0 else [*rows, ["…", f"and {more:,} more"]]


def _dataset(record: DatasetRecord) -> dict[str, Any]:
    shown = record.columns[:MAX_COLUMNS]
    return {
        "name": quoted(record.name),  # it appears inside a sentence
        "rows": "at most " * record.is_padded + f"{record.n_rows:,}",
        "id": record.id,
        "columns": _rows((column.name, type_words(column.type, column.nullable)) for column in shown),
        "more": len(record.columns) - len(shown),
    }
