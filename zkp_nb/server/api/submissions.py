"""Appending to the log: one entry, or a batch that shares a request, a commit and a signature."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Annotated, Final, TypeVar

from fastapi import APIRouter, Request
from fastapi.responses import Response
from pydantic import BaseModel, ConfigDict, Field, ValidationError

from zkp_nb.errors import LedgerError, SetupError
from zkp_nb.formats.deliveries import DELIVERY_FORMAT
from zkp_nb.formats.merkle import leaf_hash
from zkp_nb.formats.note import NoteError, decode_base64
from zkp_nb.formats.parsing import FailFastModel
from zkp_nb.formats.records import DatasetEntry, ProofEntry, first_error_text
from zkp_nb.ledger.log import MAX_BATCH, ClientEntry, UnknownDataset
from zkp_nb.server.http import (
    IdempotencyKey,
    Submitter,
    base64_texts,
    json_body,
    node_of,
    once,
    read_body,
)
from zkp_nb.server.namespaces import Access, Namespace
from zkp_nb.server.node import Node
from zkp_nb.server.problems import Problem, Responses, responses
from zkp_nb.srs import srs_id_of

router = APIRouter(prefix="/api/v1", tags=["entries"])

MAX_VERIFICATION_KEY: Final = 65_536
"""Longest verification key that is kept, in bytes."""


Submitted = Annotated[ClientEntry, Field(discriminator="kind")]


class _Body(FailFastModel):
    model_config = ConfigDict(extra="forbid")

    verification_key: str | None = None

    def submitted(self) -> Sequence[ClientEntry]:
        """Its entries."""
        raise NotImplementedError


class Submission(_Body):
    """An entry, and for a proof the setup's verification key (base64), unless the server was given it before."""

    entry: Submitted

    def submitted(self) -> Sequence[ClientEntry]:
        """Its entry."""
        return [self.entry]


class Batch(_Body):
    """Entries in order; one may name datasets that precede it. `verification_key` is as in a single submission.

    With `known_size`, the size of the last checkpoint that the client saw, the answer includes `evidence`.
    """

    entries: Annotated[list[Submitted], Field(min_length=1, max_length=MAX_BATCH)]
    known_size: Annotated[int, Field(ge=0, le=2**53 - 1, strict=True)] | None = None

    def submitted(self) -> Sequence[ClientEntry]:
        """Its entries."""
        return self.entries


class Accepted(BaseModel):
    """The entry's place. `new` tells whether this request appended it."""

    index: int
    leaf_hash: str
    new: bool


class Evidence(BaseModel):
    """A signed checkpoint, its consistency proof from `known_size`, and an inclusion proof of each entry (base64)."""

    checkpoint: str
    consistency: list[str]
    inclusions: list[list[str]]


class BatchAccepted(BaseModel):
    """The place of each entry, in the order of the request."""

    entries: list[Accepted]
    evidence: Evidence | None


Body = TypeVar("Body", bound=_Body)


def _answers(model: type[BaseModel]) -> Responses:
    return responses(400, 408, 413, 415) | {200: {"model": model, "description": "It was logged before"}}


@router.post(
    "/entries", status_code=201, response_model=Accepted, openapi_extra=json_body(Submission),
    operation_id="submitEntry", responses=_answers(Accepted),
)  # fmt: skip
async def submit(request: Request, caller: Submitter, idempotency_key: IdempotencyKey = None) -> Response:
    """Log a dataset record, a proof, an asserted change or a delivery.

    A proof is verified first; what does not verify is not logged. The answer is durable. The same entry has
    one index, however often it is sent.
    """
    node = node_of(request)
    body = await read_body(request, node.settings.server.max_body_bytes, ["application/json"])
    submission, key = _parse(Submission, body)

    async def append() -> tuple[int, Accepted, str]:
        (accepted,) = await _append(node, caller, [submission.entry], key)
        return 201 if accepted.new else 200, accepted, f"/api/v1/entries/{accepted.index}"

    return await once(request, caller, idempotency_key, body, append)


@router.post(
    "/batches", status_code=201, response_model=BatchAccepted, openapi_extra=json_body(Batch),
    operation_id="submitBatch", responses=_answers(BatchAccepted),
)  # fmt: skip
async def submit_batch(
    request: Request, caller: Submitter, idempotency_key: IdempotencyKey = None
) -> Response:
    """Log several entries in one commit: all of them, or none if one is refused."""
    node = node_of(request)
    body = await read_body(request, node.settings.server.max_body_bytes, ["application/json"])
    batch, key = await node.work(_parse, Batch, body)

    async def append() -> tuple[int, BatchAccepted, str]:
        accepted, evidence = await _append(node, caller, batch.entries, key), None
        if batch.known_size is not None:
            evidence = await node.work(_evidence, caller.namespace, accepted, batch.known_size)
        status = 201 if any(each.new for each in accepted) else 200
        location = f"/api/v1/entries/{accepted[-1].index}"
        return status, BatchAccepted(entries=accepted, evidence=evidence), location

    return await once(request, caller, idempotency_key, body, append)


def _parse(model: type[Body], body: bytes) -> tuple[Body, bytes | None]:
    try:
        parsed = model.model_validate_json(body)
        for entry in parsed.submitted():
            entry.leaf()
        text = parsed.verification_key
        key = None if text is None else decode_base64(text, "the verification key")
    except ValidationError as error:
        if error.errors(include_input=False, include_url=False)[0]["type"] == "json_invalid":
            raise Problem("malformed", "The body is not JSON.") from None
        raise Problem("invalid", first_error_text(error)) from None
    except NoteError as error:
        raise Problem("setup-rejected", str(error)) from None
    except LedgerError as error:
        raise Problem("invalid", str(error)) from None
    if key is not None and len(key) > MAX_VERIFICATION_KEY:
        raise Problem("setup-rejected", f"A verification key has at most {MAX_VERIFICATION_KEY:,} bytes.")
    return parsed, key


async def _append(
    node: Node, caller: Access, entries: Sequence[ClientEntry], key: bytes | None
) -> list[Accepted]:
    namespace = caller.namespace
    if node.watch.newest_format < DELIVERY_FORMAT and any(entry.kind == "delivery" for entry in entries):
        raise Problem("invalid", "A delivery can be logged once every node of the cluster is upgraded.")
    async with node.turn:
        if key is not None or not all(isinstance(each, DatasetEntry) for each in entries):
            await node.work(_verify, node, namespace, entries, key)
        if not namespace.knows_name(caller.subject, caller.name):
            await node.work(namespace.note_name, caller.subject, caller.name)
        with node.metrics.signing.time():
            places = await namespace.sequencer.append(entries, caller.subject)
    new = [entry for entry, placed in zip(entries, places, strict=True) if placed.new]
    for entry in new:
        node.metrics.entries.labels(entry.kind).inc()
    if namespace is node.namespaces.home:
        node.metrics.log_size.set(namespace.sequencer.size)
    # A key that belongs to nothing in the log is not kept.
    if key is not None and any(_uses(each, key) for each in new):
        await node.work(namespace.state.put_verification_key, key)
    return [
        Accepted(index=placed.index, leaf_hash=leaf_hash(entry.leaf()).hex(), new=placed.new)
        for entry, placed in zip(entries, places, strict=True)
    ]


def _uses(entry: ClientEntry, key: bytes) -> bool:
    """Whether this is the key of an entry's setup. For a proof, its verification shows that."""
    if isinstance(entry, DatasetEntry):
        return entry.record.srs_id == srs_id_of(key)
    return isinstance(entry, ProofEntry)


def _verify(node: Node, namespace: Namespace, entries: Sequence[ClientEntry], key: bytes | None) -> None:
    records = any(isinstance(each, DatasetEntry) for each in entries)
    if key is not None and records and not any(_uses(each, key) for each in entries):
        raise SetupError("The verification key is not that of the setup which the record names.")
    try:
        namespace.ledger.verify_all(entries, verifier=partial(node.check_proof, namespace, key))
    except UnknownDataset as error:
        raise Problem("dataset-unknown", error.what) from None


def _evidence(namespace: Namespace, accepted: Sequence[Accepted], known_size: int) -> Evidence:
    note, consistency, inclusions = namespace.ledger.evidence([each.index for each in accepted], known_size)
    return Evidence(
        checkpoint=note.decode(),
        consistency=base64_texts(consistency),
        inclusions=list(map(base64_texts, inclusions)),
    )
