"""The evidence as plain values: sentences, JSON and named numbers."""

from __future__ import annotations

import math
import re
from collections import Counter
from collections.abc import Iterator
from typing import Any, Final

from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.records import ColumnRecord, sha256_hex
from zkp_nb.integrations.evidence import Evidence
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.provenance.tables import Table
from zkp_nb.verification.reservations import Allow
from zkp_nb.verification.results.readers import results_of
from zkp_nb.verification.results.result import Result, json_value

_MAX_KEY: Final = 200


def status_of(edge: ProvenanceEdge) -> str:
    """One of proven (and exact), weak, asserted, and doubtful: it may be false despite its proof."""
    if edge.proven:
        return "proven" if edge.exact else "weak"
    return "asserted" if edge.status == "asserted" else "doubtful"


def line_of(edge: ProvenanceEdge) -> str:
    """Its sentence, with its status."""
    return f"{edge.sentence} [{status_of(edge)}]"


def type_of(column: ColumnRecord) -> ColumnType:
    """The committed type."""
    return ColumnType.from_json(column.type)


def table_document(table: Table) -> dict[str, Any]:
    """What the receipts say about one table."""

    def written(edge: ProvenanceEdge) -> dict[str, str]:
        return {"kind": edge.kind, "status": status_of(edge), "sentence": edge.sentence}

    return {
        "id": table.id,
        "name": table.name,
        **({"rows": None, "max_rows": table.rows} if table.record.is_padded else {"rows": table.rows}),
        "setup": table.record.srs_id,
        "parents": [*table.parents],
        "steps": [*map(written, table.steps)],
        "facts": [*map(written, table.facts)],
    }


def metrics(*sources: object, allow: Allow = ()) -> dict[str, float]:
    """Verifies receipts and returns their proven numbers, under keys such as `test.accuracy.label.guess`.

    Keys consist of ASCII letters, digits and `_-.`, which experiment trackers accept. A name that these cannot tell
    from others, such as one in another alphabet, ends in a hash of itself. For exact and non-numeric values, use
    `receipt.results`.

    Args:
        sources: as in `save_receipts`. Nothing is sent, so a frame also brings the results about its ancestors.
        allow: as in `zkp_nb.verify`. With an open reservation, nothing is exported.
    """
    return metrics_of(Evidence.of(sources, all_facts=True, allow=allow))


def metrics_of(evidence: Evidence) -> dict[str, float]:
    """See `metrics`. Results whose keys would be equal are numbered."""
    found: dict[str, float] = {}
    uses = Counter[str]()
    names = {column.name for record in evidence.trace.records.values() for column in record.columns}
    spellings = Counter(map(_in_ascii, names))

    def part_of_key(word: str) -> str:
        spelling = _in_ascii(word)
        is_shared = word in names and spelling != word and spellings[spelling] > 1
        return spelling if word.isascii() and not is_shared else f"{spelling.rstrip('_')}_{_hash(word)}"

    for result in dict.fromkeys(_results(evidence)):
        if result.number is None or not math.isfinite(number := _float(result)):
            continue
        words = [result.table, result.metric, *result.columns, _spelt(result.condition)]
        words += (f"{dimension}_{json_value(key)}" for dimension, key in result.group)
        key = ".".join(part_of_key(word) for word in words if word)
        if len(key) > _MAX_KEY:
            key = f"{key[:_MAX_KEY]}_{_hash(key)}"
        uses[key] += 1
        found[key if uses[key] == 1 else f"{key}..{uses[key]}"] = number
    return found


def _in_ascii(word: str) -> str:
    return re.sub(r"[^A-Za-z0-9_-]+", "_", word)


def _hash(word: str) -> str:
    return sha256_hex(word.encode())[:10]


def _results(evidence: Evidence) -> Iterator[Result]:
    trace = evidence.trace
    for fact in trace.order.facts:
        if fact.proven and fact.statement is not None:
            yield from results_of(fact.statement, trace.records, trace.names)


def _float(result: Result) -> float:
    try:
        return float(result.number or 0)
    except OverflowError:
        return math.inf


def _spelt(condition: str) -> str:
    """Comparisons in letters, so that `age < 18` and `age > 18` get different keys."""
    words = {"<=": "le", ">=": "ge", "==": "eq", "!=": "ne", "<": "lt", ">": "gt"}
    return re.sub("|".join(words), lambda found: words[found[0]], condition)
