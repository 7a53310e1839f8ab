"""Reading entries and related resources: datasets, proofs, receipts and verification keys."""

from __future__ import annotations

import base64
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Annotated, Final, Literal

from fastapi import APIRouter, Path, Query, Request
from fastapi.responses import Response
from pydantic import BaseModel, Field

from zkp_nb.formats.leaves import StoredEntry
from zkp_nb.formats.records import DatasetEntry, DatasetRecord, ProofEntry, UnreadableEntry
from zkp_nb.ledger.lineage import MAX_DATASETS
from zkp_nb.ledger.listing import Unreadable, listing
from zkp_nb.ledger.log import LoggedEntry, UnknownDataset
from zkp_nb.server.cache import Cache
from zkp_nb.server.http import (
    FRESH,
    Reader,
    answer,
    answer_for_ever,
    answer_json,
    node_of,
)
from zkp_nb.server.namespaces import Access, Namespace
from zkp_nb.server.problems import Problem, Responses, responses
from zkp_nb.verification.trust import Origin, setup_origin

router = APIRouter(prefix="/api/v1", tags=["entries"])

MAX_PAGE: Final = 1000
"""Most entries that one page looks at."""

Index = Annotated[int, Path(ge=0, le=2**53 - 1)]
Hex32 = Annotated[str, Path(pattern=r"^[0-9a-f]{64}$")]
Start = Annotated[int, Query(ge=0, le=2**53 - 1, description="Index of the first entry: the cursor.")]
Limit = Annotated[int, Query(ge=1, le=MAX_PAGE)]
DatasetIds = Annotated[
    list[Annotated[str, Field(pattern=r"^[0-9a-f]{64}$")]], Query(min_length=1, max_length=MAX_DATASETS)
]
EntryKind = Literal["dataset", "proof", "asserted", "delivery", "register"]
EntryRole = Literal["dataset", "inputs", "outputs", "witnesses"]


class EntryDocument(BaseModel):
    """An entry. `logged_at` and `submitter` are notes of the server; no proof covers them.

    `submitter_name` is the label of the submitter's key, or the `sub` of their token. Both are null if they are
    unknown, or if the request has no token.
    """

    index: int
    logged_at: str
    submitter: str | None = None
    submitter_name: str | None = None
    entry: StoredEntry


class PageDocument(BaseModel):
    """Entries in order. `next` is the cursor of the page that follows, null at the end of the log.

    `unreadable` holds the indices of entries that are left out because this server's version cannot parse them.
    """

    entries: list[EntryDocument]
    next: int | None
    unreadable: list[int]


class LineageDocument(BaseModel):
    """Entries in order, with `unreadable` as in a page. `complete` is false if distant ones are left out."""

    entries: list[EntryDocument]
    unreadable: list[int]
    complete: bool


class RecordList(BaseModel):
    """The records of those datasets that the log holds."""

    records: list[DatasetRecord]


class DatasetDocument(BaseModel):
    """A dataset and where the log holds it."""

    id: str
    index: int
    record: DatasetRecord


class LeafDocument(BaseModel):
    """Where the log holds a leaf."""

    index: int
    leaf_hash: str


class SetupDocument(BaseModel):
    """A set-up: its verification key, base64, and who made it as far as the owner of this node knows."""

    srs_id: str
    verification_key: str
    origin: Origin


_RECEIPT_TYPE: Final = "application/vnd.zkp.receipt+json"
_RECEIPT: Final[Responses] = {
    200: {"content": {_RECEIPT_TYPE: {"schema": {"type": "object"}}}, "description": "The receipt"}
}


@router.get("/entries", response_model=PageDocument, responses=responses(), operation_id="listEntries")
async def list_entries(
    request: Request, caller: Reader, start: Start = 0, limit: Limit = 100, kind: EntryKind | None = None
) -> Response:
    """Entries from a cursor on. With `kind`, a page may be short before the log ends: see `next`."""
    node = node_of(request)
    return answer_json(request, await node.work(_page, caller, start, limit, kind))


@router.get("/proofs", response_model=PageDocument, responses=responses(), operation_id="listProofs")
async def list_proofs(request: Request, caller: Reader, start: Start = 0, limit: Limit = 100) -> Response:
    """The proofs among the entries from a cursor on."""
    node = node_of(request)
    return answer_json(request, await node.work(_page, caller, start, limit, "proof"))


@router.get("/datasets", response_model=PageDocument, responses=responses(), operation_id="listDatasets")
async def list_datasets(request: Request, caller: Reader, start: Start = 0, limit: Limit = 100) -> Response:
    """The datasets among the entries from a cursor on."""
    node = node_of(request)
    return answer_json(request, await node.work(_page, caller, start, limit, "dataset"))


@router.get(
    "/entries/{index}", response_model=EntryDocument, responses=responses(404), operation_id="getEntry"
)
async def get_entry(request: Request, caller: Reader, index: Index) -> Response:
    """One entry."""
    return await answer_for_ever(request, caller, partial(_entry, caller, index))


@router.get(
    "/proofs/{index}", response_model=EntryDocument, responses=responses(404), operation_id="getProof"
)
async def get_proof(request: Request, caller: Reader, index: Index) -> Response:
    """One entry, if it is a proof."""
    return await answer_for_ever(request, caller, partial(_proof, caller, index))


@router.get(
    "/leaves/{leaf_hash}", response_model=LeafDocument, responses=responses(404), operation_id="findLeaf"
)
async def find_leaf(request: Request, caller: Reader, leaf_hash: Hex32) -> Response:
    """Where the log holds the leaf with this hash (RFC 6962 section 2.1, hexadecimal)."""
    return await answer_for_ever(request, caller, partial(_leaf, caller.namespace, leaf_hash))


@router.get(
    "/datasets/{dataset_id}",
    response_model=DatasetDocument,
    responses=responses(404),
    operation_id="getDataset",
)
async def get_dataset(request: Request, caller: Reader, dataset_id: Hex32) -> Response:
    """The record of a dataset."""
    return await answer_for_ever(request, caller, partial(_dataset, caller.namespace, dataset_id))


@router.get(
    "/datasets/{dataset_id}/entries", response_model=PageDocument, responses=responses(404),
    operation_id="getDatasetHistory",
)  # fmt: skip
async def get_history(
    request: Request,
    caller: Reader,
    dataset_id: Hex32,
    role: Annotated[list[EntryRole] | None, Query()] = None,
    start: Start = 0,
    limit: Limit = 100,
) -> Response:
    """The entries that name a dataset, in any role or in those given."""
    node = node_of(request)
    return answer_json(request, await node.work(_history, caller, dataset_id, role or [], start, limit))


@router.get("/records", response_model=RecordList, responses=responses(), operation_id="listRecords")
async def list_records(request: Request, caller: Reader, dataset: DatasetIds) -> Response:
    """The records of several datasets."""
    return answer_json(request, await node_of(request).work(_records, caller.namespace, dataset))


@router.get("/lineage", response_model=LineageDocument, responses=responses(), operation_id="getLineage")
async def get_lineage(
    request: Request, caller: Reader, dataset: DatasetIds, descendants: bool = True
) -> Response:
    """The entries about these datasets, what they came from and, unless `descendants` is false, what came from them."""
    return answer_json(request, await node_of(request).work(_lineage, caller, dataset, descendants))


@router.get(
    "/receipts/{index}",
    responses=responses(404) | _RECEIPT,
    response_class=Response,
    operation_id="getReceipt",
)
async def get_receipt(request: Request, caller: Reader, index: Index) -> Response:
    """The receipt of an entry against the newest checkpoint: all that an offline verifier needs."""
    node = node_of(request)
    name = {"Content-Disposition": f'attachment; filename="entry-{index}.zkp"'}
    return answer(
        request, await node.work(_receipt, node.cache, caller.namespace, index), _RECEIPT_TYPE, FRESH, name
    )


@router.get("/srs/{srs_id}", response_model=SetupDocument, responses=responses(404), operation_id="getSetup")
async def get_setup(request: Request, caller: Reader, srs_id: Hex32) -> Response:
    """The verification key of a set-up, by its hash."""
    node = node_of(request)
    key = await node.work(caller.namespace.state.verification_key, srs_id)
    if key is None:
        raise Problem("not-found", "No verification key with this hash was sent here.")
    # A stranger may have sent the key, and the owner of this node may come to know its makers.
    origin = await node.work(setup_origin, key)
    document = SetupDocument(srs_id=srs_id, verification_key=base64.b64encode(key).decode(), origin=origin)
    return answer_json(request, document, FRESH)


def _document(logged: LoggedEntry) -> EntryDocument:
    return EntryDocument(index=logged.index, logged_at=logged.logged_at, entry=logged.entry)


def _entry(caller: Access, index: int) -> EntryDocument:
    _require(caller.namespace, index)
    return _with_submitters(caller, [_document(caller.namespace.ledger.entry(index))])[0]


def _with_submitters(caller: Access, documents: list[EntryDocument]) -> list[EntryDocument]:
    if caller.is_anonymous:
        return documents
    with caller.namespace.store.reading() as reader:
        indices = [document.index for document in documents]
        submitters, names = reader.submitters(indices), reader.submitter_names(indices)
    for each in documents:
        each.submitter = submitters.get(each.index)
        each.submitter_name = names.get(each.index)
    return documents


def _proof(caller: Access, index: int) -> EntryDocument:
    document = _entry(caller, index)
    if not isinstance(document.entry, ProofEntry):
        raise Problem("not-found", f"Entry {index:,} is not a proof.")
    return document


def _require(namespace: Namespace, index: int) -> int:
    """The size of the log, which has this entry."""
    size = namespace.ledger.size
    if index >= size:
        raise Problem("not-found", f"The log has {size:,} entries, from 0; there is no entry {index:,}.")
    return size


def _page(caller: Access, start: int, limit: int, kind: EntryKind | None) -> PageDocument:
    namespace = caller.namespace
    looked_at = listing(namespace.ledger, start, limit if kind is None else MAX_PAGE, _document)
    wanted = [each for each in looked_at if isinstance(each, Unreadable) or kind in (None, each.entry.kind)]
    return _cut(caller, wanted, limit, lambda: _after(namespace, start, len(looked_at)))


def _after(namespace: Namespace, start: int, looked_at: int) -> int | None:
    end = start + looked_at
    return end if looked_at and end < namespace.ledger.size else None


def _history(caller: Access, dataset: str, roles: list[EntryRole], start: int, limit: int) -> PageDocument:
    namespace = caller.namespace
    _dataset(namespace, dataset)
    with namespace.store.reading() as reader:
        indices = [index for index in reader.naming(dataset, roles) if index >= start]
    found = [
        each for index in indices[: limit + 1] for each in listing(namespace.ledger, index, 1, _document)
    ]
    return _cut(caller, found, limit, lambda: None)


def _cut(
    caller: Access,
    found: list[EntryDocument | Unreadable],
    limit: int,
    otherwise: Callable[[], int | None],
) -> PageDocument:
    following = found[limit].index if len(found) > limit else otherwise()
    return PageDocument(
        entries=_with_submitters(caller, [each for each in found[:limit] if isinstance(each, EntryDocument)]),
        next=following,
        unreadable=[each.index for each in found[:limit] if isinstance(each, Unreadable)],
    )


def _leaf(namespace: Namespace, digest: str) -> LeafDocument:
    with namespace.store.reading() as reader:
        index = reader.index_of(bytes.fromhex(digest))
    if index is None:
        raise Problem("not-found", "The log holds no leaf with this hash.")
    return LeafDocument(index=index, leaf_hash=digest)


def _dataset(namespace: Namespace, dataset: str) -> DatasetDocument:
    with namespace.store.reading() as reader:
        indices = reader.naming(dataset, ("dataset",))
    if not indices:
        raise Problem("not-found", "The log holds no dataset with this id.")
    return DatasetDocument(id=dataset, index=indices[0], record=namespace.ledger.dataset(dataset))


def _records(namespace: Namespace, datasets: list[str]) -> RecordList:
    records = []
    for dataset in dict.fromkeys(datasets):
        with suppress(UnknownDataset, UnreadableEntry):  # asking for it alone gives the reason
            records.append(namespace.ledger.dataset(dataset))
    return RecordList(records=records)


def _lineage(caller: Access, datasets: list[str], with_descendants: bool) -> LineageDocument:
    found = caller.namespace.ledger.lineage(datasets, with_descendants=with_descendants)
    entries = _with_submitters(caller, [_document(each) for each in found.entries])
    return LineageDocument(entries=entries, unreadable=found.unreadable, complete=found.complete)


def _receipt(cache: Cache, namespace: Namespace, index: int) -> bytes:
    kept_as = f"{namespace.name} receipt {index} of {_require(namespace, index)}"
    known = cache.get(kept_as)
    if known is not None:
        return known
    entry = namespace.ledger.entry(index).entry
    if entry.kind == "register":
        raise Problem("not-found", f"Entry {index:,} belongs to the register, and has no receipt.")
    if entry.kind == "delivery":
        raise Problem("not-found", f"Entry {index:,} records a delivery, and has no receipt.")
    if isinstance(entry, DatasetEntry):
        srs_ids = {entry.record.srs_id}
    else:
        srs_ids = {namespace.ledger.dataset(each).srs_id for ids in entry.named().values() for each in ids}
    key = namespace.state.verification_key(srs_ids.pop()) if len(srs_ids) == 1 else None
    receipt = namespace.ledger.receipt(index, verification_key=key).to_bytes()
    if key is not None:  # else it may come
        cache.put(kept_as, receipt)
    return receipt
