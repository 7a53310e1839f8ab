"""Finds the history that came with a result. Nothing here verifies it."""

from __future__ import annotations

import json
from contextlib import suppress
from pathlib import Path

from zkp_nb.formats.bundles import HISTORY, AnyBundle, bundle_kind, open_bundle
from zkp_nb.formats.embedded import embedded_history, is_html
from zkp_nb.formats.history import MAX_HISTORY_BYTES, History
from zkp_nb.formats.parsing import check_weight
from zkp_nb.formats.register import RegisterError
from zkp_nb.util.encoding import decode_text
from zkp_nb.util.files import beginning


def carried_history(source: AnyBundle) -> bytes | None:
    """The history in a result file or a report, if it has one."""
    if isinstance(source, bytes) or bundle_kind(source) == "result":
        with open_bundle(source, "result") as bundle:
            return bundle.read(HISTORY, MAX_HISTORY_BYTES) if HISTORY in bundle.names else None
    return embedded_history(source) if is_html(source) else None


def read_history(path: Path) -> History:
    """The history in a result, in a report, in the output of `zkp check --json`, or in a file of its own."""
    if bundle_kind(path) or is_html(path):
        data = carried_history(path)
        if data is None:
            raise RegisterError(
                f"{path} holds no history.", todo="Give a result whose agreement names a ledger."
            )
        return History.parse(data)
    data = beginning(path, MAX_HISTORY_BYTES, "The history")
    with suppress(ValueError, TypeError, KeyError, RecursionError):
        data = check_weight(decode_text(data).encode())
        data = json.dumps(json.loads(data)["ledger"]["history"]).encode()
    return History.parse(data)
