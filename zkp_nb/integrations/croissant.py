"""Croissant metadata for a committed table, with its receipts and the steps that they prove."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping, Sequence
from datetime import date, datetime
from pathlib import Path
from typing import Any, Final

from zkp_nb.errors import ReceiptError
from zkp_nb.integrations.evidence import AnyPath, Evidence, slug
from zkp_nb.integrations.extras import IntegrationError, needs
from zkp_nb.integrations.summary import line_of, type_of
from zkp_nb.util.files import path_from, save
from zkp_nb.verification.provenance.tables import Table
from zkp_nb.verification.reservations import Allow
from zkp_nb.verification.verdict import shape_of

_FORMATS: Final = {
    ".parquet": "application/x-parquet",
    ".csv": "text/csv",
    ".tsv": "text/tab-separated-values",
    ".jsonl": "application/jsonlines",
}

_TYPES: Final = {
    "bool": "BOOL",
    "int": "INTEGER",
    "decimal": "FLOAT",
    "float64": "FLOAT",
    "date": "DATE",
    "timestamp": "DATETIME",
}

_OF_CREATORS: Final = frozenset({"name", "email", "url"})


def write_croissant(
    *sources: object,
    path: AnyPath = "croissant.json",
    table: str | None = None,
    file: AnyPath | None = None,
    description: str | None = None,
    license: str | None = None,
    url: str | None = None,
    version: str | None = None,
    cite_as: str | None = None,
    creator: str | Mapping[str, str] | Sequence[str | Mapping[str, str]] = (),
    date_published: str | date | None = None,
    allow: Allow = (),
) -> Path:
    """Verifies receipts, writes Croissant metadata for a table, and saves the receipts in `receipts/` beside it.

    Args:
        sources: as in `save_receipts`.
        allow: as in `zkp_nb.verify`. With an open reservation, nothing is exported.
        path: of the JSON-LD file.
        table: the name or id of the table, if the receipts lead to several.
        file: the table as a Parquet, CSV, TSV or JSON lines file, if it is published. It is checked against the
            commitment, and becomes a record set that Croissant's loaders can read.
        description, license, url, version, cite_as: Croissant's properties of these names.
        creator: one or a list. A string names an organisation. A person is
            `{"@type": "Person", "name": ..., "email": ..., "url": ...}`, with an optional address and page.
        date_published: a date, or one in ISO 8601. Croissant requires it and `creator` for a published dataset.

    Raises:
        ReceiptError: a receipt does not verify, or `file` is another table.
        IntegrationError: mlcroissant is not installed, or the metadata is not valid.
    """
    with needs("croissant"):
        import mlcroissant as mlc

    creators = [creator] if isinstance(creator, (str, Mapping)) else creator
    published = None if date_published is None else _moment(date_published)
    evidence, target = Evidence.of(sources, allow=allow), Path(path)
    subject = evidence.subject(table)
    above = evidence.trace.above(subject.id)
    lineage = [each for each in evidence.trace.tables if each.id in above]
    files = [
        mlc.FileObject(
            id=f"receipts/{name}",
            name=name,
            description="A zkp-nb receipt. `zkp verify` checks it without the data.",
            content_url=f"receipts/{name}",
            encoding_formats=["application/json"],
            sha256=hashlib.sha256(receipt.to_bytes()).hexdigest(),
        )
        for name, receipt in evidence.files.items()
    ]
    record_sets = []
    if file is not None:
        data, records = _published(mlc, evidence, subject, Path(file), target.parent)
        files.insert(0, data)
        record_sets.append(records)
    try:
        metadata = mlc.Metadata(
            name=slug(subject.name),
            description=description
            or " ".join([f"{shape_of(subject.record)}.", *map(line_of, subject.facts)]),
            license=[license] if license else None,
            url=url,
            version=version,
            cite_as=cite_as,
            creators=[_creator(mlc, one) for one in creators] or None,
            date_published=published,
            distribution=files,
            record_sets=record_sets,
            data_preprocessing_protocol=[
                *dict.fromkeys(line_of(it) for each in lineage for it in each.steps)
            ],
            data_limitations=[*evidence.caveats],
        )
    except mlc.ValidationError as error:
        raise IntegrationError(
            "The metadata is not valid Croissant.", why=" ".join(str(error).split())
        ) from None
    document = metadata.to_json() | {"identifier": f"urn:zkp-nb:dataset:{subject.id}"}
    evidence.save(target.parent / "receipts")
    return save(target, ".json", json.dumps(document, indent=2).encode() + b"\n", "The metadata")


def _creator(mlc: Any, creator: str | Mapping[str, str]) -> Any:
    properties = {"name": creator} if isinstance(creator, str) else {**creator}
    kind = properties.pop("@type", "Organization")
    if kind not in ("Organization", "Person") or not properties.get("name") or {*properties} - _OF_CREATORS:
        raise IntegrationError(
            "A creator is not valid.",
            todo='Give a name, or a mapping with "name" and any of "email", "url" and "@type" (Person, Organization).',
        )
    return getattr(mlc, kind)(**properties)


def _moment(published: str | date) -> datetime:
    try:
        return datetime.fromisoformat(str(published))
    except ValueError:
        raise IntegrationError(
            f"The date of publication {published!r} is not a date.", todo="Write it as 2026-03-31."
        ) from None


def _published(mlc: Any, evidence: Evidence, table: Table, file: Path, folder: Path) -> tuple[Any, Any]:
    """The file object and the record set of a data file."""
    if file.suffix.lower() not in _FORMATS:
        raise ReceiptError(f"Croissant cannot describe {file}.", todo=f"Use one of {', '.join(_FORMATS)}.")
    data = mlc.FileObject(
        id="data",
        name=file.name,
        content_url=Path(path_from(folder, file)).as_posix(),
        encoding_formats=[_FORMATS[file.suffix.lower()]],
        sha256=evidence.digest_of(table, file),
    )
    names = [slug(each.name) for each in table.record.columns]
    fields = [
        mlc.Field(
            id=f"records/{name if names.count(name) == 1 else f'{name}.{place}'}",
            name=column.name,
            description=f"Committed as {type_of(column).describe()}.",
            data_types=[getattr(mlc.DataType, _TYPES.get(type_of(column).kind, "TEXT"))],
            source=mlc.Source(file_object="data", extract=mlc.Extract(column=column.name)),
        )
        for place, (name, column) in enumerate(zip(names, table.record.columns, strict=True))
    ]
    return data, mlc.RecordSet(id="records", name="records", fields=fields)
