"""Reads receipts, verifies them together and links them."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from os import PathLike
from pathlib import Path
from typing import TypeAlias, cast

from zkp_nb.circuits.wording import names_of
from zkp_nb.errors import ReceiptError
from zkp_nb.formats.bundles import bundle_kind, open_bundle
from zkp_nb.formats.damaged_files import damage_of
from zkp_nb.formats.embedded import embedded_receipts, embedded_stretches, is_html
from zkp_nb.formats.receipt import MAX_RECEIPT_BYTES, SUFFIX, ReceiptFile
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.formats.trails import DATA_SUFFIX, TRAIL_FILE, TrailManifest
from zkp_nb.util.files import beginning, is_apple_double
from zkp_nb.verification.edges import order_edges, read_edges
from zkp_nb.verification.provenance.tables import Checked, Trace
from zkp_nb.verification.reservations import Allow
from zkp_nb.verification.verdict import AnyReceipt, Verdict, Verifier, read_receipt, verify_together

Naming: TypeAlias = Callable[[Mapping[str, DatasetRecord]], Mapping[str, str]]
"""Returns the name of each table for sentences, by its id."""


def trace(
    receipts: AnyReceipt | Iterable[AnyReceipt] | Mapping[str, AnyReceipt],
    *,
    verifier: Verifier = "auto",
    ledger_keys: Collection[str] = (),
    allow: Allow = (),
    _naming: Naming = names_of,
) -> Trace:
    """Verifies receipts, offline and without the data, and returns the provenance of their tables.

    Args:
        receipts: one or several receipt objects, paths of receipts, folders or HTML reports; or a mapping from
            display names to receipts.
        verifier, ledger_keys, allow: as in `zkp_nb.verify`.

    Raises:
        ReceiptError: a folder contains no receipts.

    Examples:
        >>> loans = pd.DataFrame({"age": [17, 40, 65]})
        >>> adults = loans[loans.age >= 18]
        >>> path = adults.zkp.prove(zkp.filter("age >= 18"), parents=loans).save("adults.zkp")
        >>> zkp.trace("adults.zkp").came_from("adults", "loans").ok
        True
    """
    if isinstance(receipts, Mapping):
        given = dict(receipts)
    else:
        one = isinstance(receipts, (str, bytes, ReceiptFile)) or not isinstance(receipts, Iterable)
        given = dict(_name_receipts(cast(Iterable[AnyReceipt], [receipts] if one else receipts)))
    verdicts = verify_together(given.values(), verifier=verifier, ledger_keys=ledger_keys, allow=allow)
    return link_receipts(given, verdicts, _naming)


def link_receipts(
    given: Mapping[str, AnyReceipt], verdicts: Iterable[Verdict], naming: Naming = names_of
) -> Trace:
    """Returns the provenance that some receipts establish, given them by name and the verdict on each."""
    checked = tuple(
        Checked(name, verdict, read_receipt(receipt) if verdict.valid else None)
        for (name, receipt), verdict in zip(given.items(), verdicts, strict=True)
    )
    files = [(each.name, each.file) for each in checked if each.file]
    records: dict[str, DatasetRecord] = {}
    for _, file in files:
        spoken_of = file.spoken_of
        records |= {table: record for table, record in file.records().items() if table in spoken_of}
    names = naming(records)
    return Trace(checked, records, names, order_edges(read_edges(files, names), records, names))


def _name_receipts(receipts: Iterable[AnyReceipt]) -> Iterator[tuple[str, AnyReceipt]]:
    """Each receipt with its name. Files are read once, so the report describes the bytes that were verified."""
    for number, receipt in enumerate(receipts, 1):
        if not isinstance(receipt, (str, PathLike)):
            yield f"receipt {number}", receipt
            continue
        yield from receipts_at(Path(receipt)).items()


def receipts_at(path: Path) -> dict[str, bytes | Path]:
    """The receipts in a file, a folder, a result or an HTML report, by name. An unreadable file stays a path.

    Raises:
        ReceiptError: a folder or a report holds none, or a report cannot be read.
    """
    receipts: dict[str, bytes | Path] = {}
    if bundle_kind(path):
        with open_bundle(path, "result") as bundle:
            names = [name for name in bundle.names if name.endswith(SUFFIX)]
            if not names:
                raise ReceiptError(f"There are no receipts in {path}.")
            return {f"{path}#{name}": bundle.read(name, MAX_RECEIPT_BYTES) for name in names}
    if is_html(path):
        try:
            embedded = embedded_receipts(path)
        except ReceiptError:
            _refuse_damaged(path)
            raise
        seen: set[bytes] = set()
        for number, (given, data) in enumerate(embedded, 1):
            if data in seen:  # Verifying thousands of copies would take minutes.
                continue
            seen.add(data)
            name = given
            while f"{path}#{name}" in receipts:
                name = f"{number}-{name}"
            receipts[f"{path}#{name}"] = data
        return receipts
    for file in receipt_files(path):
        try:
            receipts[str(file)] = beginning(file, MAX_RECEIPT_BYTES, "The receipt")
        except ReceiptError:
            receipts[str(file)] = file  # the verdict says why
    return receipts


def receipt_files(path: Path) -> list[Path]:
    """The file itself, or all receipts in a folder and below it, except in Jupyter's checkpoints.

    Raises:
        ReceiptError: a folder holds none.
    """
    if not path.is_dir():
        return [path]
    matches = (file for file in path.rglob(f"*{SUFFIX}") if file.is_file() and not is_apple_double(file))
    # Jupyter keeps stale copies there.
    files = sorted(file for file in matches if ".ipynb_checkpoints" not in file.relative_to(path).parts)
    if not files:
        _refuse_delivery(path)
        raise ReceiptError(f"There are no receipts in {path}.", todo=f"Their names end with {SUFFIX}.")
    return files


def _refuse_damaged(path: Path) -> None:
    if damage := damage_of(path):
        raise ReceiptError(damage.cause, todo=damage.rewrite)


def _refuse_delivery(folder: Path) -> None:
    """Raises `ReceiptError` if a folder without receipts is a delivery, or what is left of one."""
    trail = folder / TRAIL_FILE
    if not trail.is_file():
        if any(file.with_suffix(".opening").exists() for file in folder.glob(f"*{DATA_SUFFIX}")):
            raise ReceiptError(
                f"The delivery in {folder} lacks `{TRAIL_FILE}`.",
                why="Mail filters often remove HTML files.",
                todo="Ask for that file, or for the folder as a ZIP file.",
            )
        if inner := next(folder.glob(f"*/{TRAIL_FILE}"), None):
            raise ReceiptError(
                f"There are no receipts in {folder}.", todo=f"Check the folder {inner.parent}."
            )
        return
    _refuse_damaged(trail)
    manifests = embedded_stretches(trail, 1)
    if not manifests:
        raise ReceiptError(
            f"`{TRAIL_FILE}` in {folder} is damaged, or is no trail.",
            why="It has no manifest. A browser or an editor may have saved it again.",
            todo="Ask for the file as zkp-nb wrote it.",
        )
    if not TrailManifest.parse(manifests[0], TRAIL_FILE).files:
        raise ReceiptError(f"{folder} holds the trail of one frame.", todo=f"Check the file {trail} itself.")
    raise ReceiptError(
        f"{folder} is a delivery.", todo="Check it with `zkp check FOLDER --signer KEY|DOMAIN`."
    )
