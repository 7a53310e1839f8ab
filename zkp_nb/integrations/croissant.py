"""Croissant metadata for a committed table, with its receipts and the steps that they prove."""

from __future__ import annotations

import hashlib
import json
import os
from pathlib import Path
from typing import Any, Final

from zkp_nb.errors import ReceiptError
from zkp_nb.integrations.evidence import AnyPath, Evidence, slug
from zkp_nb.integrations.extras import IntegrationError, needs
from zkp_nb.integrations.summary import line_of, type_of
from zkp_nb.util.files import save
from zkp_nb.verification.provenance.tables import Table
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
) -> Path:
    """Verifies receipts, writes Croissant metadata for a table, and saves the receipts in `receipts/` beside it.

    Args:
        sources: as in `save_receipts`.
        path: of the JSON-LD file.
        table: the name or id of the table, if the receipts lead to several.
        file: the table as a Parquet, CSV, TSV or JSON lines file, if it is published. It is checked against the
            commitment, and becomes a record set that Croissant's loaders can read.
        description, license, url, version, cite_as: Croissant's properties of these names.

    Raises:
        ReceiptError: a receipt does not verify, or `file` is another table.
        IntegrationError: mlcroissant is not installed, or refused the metadata.
    """
    with needs("croissant"):
        import mlcroissant as mlc

    evidence, target = Evidence.of(sources), Path(path)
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


def _published(mlc: Any, evidence: Evidence, table: Table, file: Path, folder: Path) -> tuple[Any, Any]:
    """The file object and the record set of a data file."""
    if file.suffix.lower() not in _FORMATS:
        raise ReceiptError(f"Croissant cannot describe {file}.", todo=f"Use one of {', '.join(_FORMATS)}.")
    data = mlc.FileObject(
        id="data",
        name=file.name,
        content_url=Path(os.path.relpath(file, folder)).as_posix(),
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
