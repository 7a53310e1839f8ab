"""The tables that a script read from files and wrote to files, and the receipts of all steps between them."""

from __future__ import annotations

import base64
import re
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from zkp_nb.circuits.exactness import hoist_order_proofs, unproven_columns
from zkp_nb.circuits.statement import Statement, parse
from zkp_nb.circuits.wording import count_of
from zkp_nb.errors import ZkpError
from zkp_nb.formats.receipt import SUFFIX
from zkp_nb.formats.records import AssertedEntry, ProofEntry
from zkp_nb.notebook import session
from zkp_nb.notebook.tracking.versions import State, Version
from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.util.reasons import as_reason
from zkp_nb.verification.openings import SUFFIX as OPENING
from zkp_nb.verification.provenance import trace
from zkp_nb.verification.table_files import check_file
from zkp_nb.verification.verdict import output_ids, read_receipt


@dataclass(frozen=True)
class Input:
    """A file that was read, and name and id of the committed table that the script got from it."""

    file: Path
    table: str
    id: str


@dataclass(frozen=True)
class Output:
    """A file that the script wrote, and what is proven about its table.

    Attributes:
        table: name of the committed table, and `id` its id; empty where it could not be followed.
        status: "proven" if every step that leads to it is proven.
        sentences: its derivation: the last step and, if there are several, a summary of all.
        reasons: why steps are only asserted, or why there is no receipt.
        receipts: files; the first one is of the last step.
        opening: the file with which a holder of the table can check it against the receipts; None if the file that
            was written does not hold that table, or if the receipt holds its values.
        remark: why there is no opening.
        exact: whether every step to it is proven and exact.
    """

    file: Path
    status: State
    table: str = ""
    id: str = ""
    sentences: tuple[str, ...] = ()
    reasons: tuple[str, ...] = ()
    receipts: tuple[Path, ...] = ()
    opening: Path | None = None
    remark: str = ""
    exact: bool = False


def saved(file: Path, found: Version | Receipt | str, made: Mapping[str, Version], place: Path) -> Output:
    """Saves the receipts of a table, and its opening.

    Args:
        file: where the table was written.
        found: its content, the receipt that publishes it, or why it was not followed.
        made: the contents that were followed, by the ids of their datasets.
        place: the path prefix of its receipts; the file itself if they are saved next to it.
    """
    if isinstance(found, Receipt):
        return saved_steps(file, output_ids(found.file.entry)[0], [found], place)
    if isinstance(found, str) or found.dataset is None or found.receipt is None:
        why = as_reason(found if isinstance(found, str) else found.trouble)
        return Output(file, "failed", reasons=(why.subject if why.code == "not-tracked" else str(why),))
    return saved_steps(file, found.dataset.id, _steps(found.dataset.id, found.receipt, made), place)


def unseen_output(file: Path) -> Output:
    """Returns the output for a table that was written in a way which tracking does not follow."""
    why = "Its frame was not seen. Give the path to to_parquet or to_csv of pandas, or to a writer of polars."
    return Output(file, "failed", reasons=(why,))


def published_receipt(file: Path) -> Receipt | None:
    """The receipt that the script itself saved with `df.zkp.publish`, after it last wrote the file."""
    place = Path(f"{file}{SUFFIX}")
    try:
        if place.stat().st_mtime_ns < file.stat().st_mtime_ns:
            return None
        receipt = Receipt.of(read_receipt(place))
        if not (receipt.published and receipt.file.published):
            return None
        key = base64.b64decode(receipt.file.verification_key or "")
        check_file(file, receipt.file.records()[receipt.published.id], receipt.file.published, key, "auto")
    except ZkpError, OSError:
        return None
    return receipt


def saved_steps(file: Path, table: str, steps: list[Receipt], place: Path) -> Output:
    """As `saved`, given the id of the table and the receipts of its steps, the last one first."""
    if place == file and not file.exists():
        why = "It is no longer there, or on another machine. --out names a folder for receipts."
        return Output(file, "failed", reasons=(why,))
    dataset = Dataset(steps[0].file.records()[table], steps[0])
    try:
        paths = _save(steps, place)
        answer = trace(paths).derivation(table)
    except (ZkpError, OSError) as error:
        return Output(file, "failed", reasons=(str(error),))
    opening, remark = _opening(file, dataset, steps[0])
    how, entries = steps[0].sentence, [each.file.entry for each in steps]
    sentences = (answer.sentence,) if how in answer.sentence else (*how.split("\n"), answer.sentence)
    if steps[0].published:
        sentences = (f"Published: {count_of(dataset.n_rows, 'row')}.", answer.sentence)
    notes = [
        note for each in steps if unproven_columns(each.file.entries) for note in each.disclosed.withheld
    ]
    return Output(
        file,
        "proven" if answer else "committed" if steps[0].status == "committed" else "asserted",
        dataset.name,
        table,
        sentences,
        tuple(dict.fromkeys([*(each.reason for each in entries if isinstance(each, AssertedEntry)), *notes])),
        paths,
        opening,
        remark,
        answer.exact,
    )


def _steps(table: str, last: Receipt, made: Mapping[str, Version]) -> list[Receipt]:
    """The receipts by which a table came from what was read, the last step first, then the others in their order."""
    first = _origin(table, last) or last
    found, waiting = {first.index: first}, [first]
    while waiting:
        for each in _starts(waiting.pop()):
            receipt = _origin(each, made[each].receipt if each in made else None)
            if receipt is not None and receipt.index not in found:
                found[receipt.index] = receipt
                waiting.append(receipt)
    return [first, *(found[index] for index in sorted(found) if index != first.index)]


def _starts(receipt: Receipt) -> list[str]:
    """Ids of the tables that a receipt starts from: the inputs of all its steps that none of them makes."""
    entries = receipt.file.entries
    inner = {each for entry in entries for each in output_ids(entry)}
    return [each for entry in entries for each in entry.named().get("inputs", ()) if each not in inner]


def _origin(table: str, tracked: Receipt | None) -> Receipt | None:
    """The receipt that says most about how a table was made; None for a source.

    The ledger is asked too: the script may have proven a step itself, also of a table that no variable held.
    """
    if tracked is not None and tracked.status == "committed":
        return None
    project = session.project()
    indices = (each.index for each in project.ledger.find(table, ("outputs",)))
    logged = (project.receipt(index) for index in indices if tracked is None or index != tracked.index)
    known = [each for each in (tracked, *logged) if each and table in output_ids(each.file.entry)]
    records = {name: record for receipt in known for name, record in receipt.file.records().items()}
    known = hoist_order_proofs(known, _statement, records)
    return min(known, key=lambda each: (not each.exact, each.status != "proven"), default=None)


def _statement(receipt: Receipt) -> Statement | None:
    return parse(entry.statement) if isinstance(entry := receipt.file.entry, ProofEntry) else None


def _save(steps: list[Receipt], place: Path) -> tuple[Path, ...]:
    """Writes `train.parquet.zkp`, and `train.parquet.1.zkp` and so on for the steps before."""
    place.parent.mkdir(parents=True, exist_ok=True)
    earlier = re.compile(re.escape(place.name) + r"\.\d+" + re.escape(SUFFIX))
    for each in place.parent.iterdir():
        if earlier.fullmatch(each.name):  # left by an earlier run with more steps
            each.unlink()
    last, *before = steps
    numbered = [each.save(f"{place}.{number}{SUFFIX}") for number, each in enumerate(before, 1)]
    return (last.save(f"{place}{SUFFIX}"), *numbered)


def _opening(file: Path, dataset: Dataset, receipt: Receipt) -> tuple[Path | None, str]:
    """Saves the table's opening if the file really holds that table; otherwise returns the reason."""
    place = Path(f"{file}{OPENING}")
    place.unlink(missing_ok=True)
    if receipt.published:
        return None, ""
    try:
        opening = session.project().opening(dataset)
        check_file(
            file, dataset.record, opening, base64.b64decode(receipt.file.verification_key or ""), "auto"
        )
    except ZkpError as error:
        return None, str(error)
    return opening.save(place), ""
