"""The model of a proving job.

A job waits until its tables are uploaded, is queued, runs on a worker, and ends as succeeded, failed or
cancelled. In every case the tables and the request with its seeds are then deleted; only public results
remain: commitments or proofs. The upload of a `setup` job is public too, and is kept for later jobs.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from io import BufferedReader
from typing import Annotated, Any, Final, Literal, TypeAlias

from pydantic import ConfigDict, Field, JsonValue, SecretStr, field_serializer, field_validator

from zkp_nb.formats.parsing import FailFastModel
from zkp_nb.formats.records import DatasetRecord

State = Literal["waiting", "queued", "running", "succeeded", "failed", "cancelled"]

OVER: Final[frozenset[State]] = frozenset({"succeeded", "failed", "cancelled"})
"""States that a job does not leave."""

MAX_ATTEMPTS: Final = 3
"""How often a job is begun before it is given up: one that kills its worker would do so for ever."""

UNLIMITED: Final = 2**62
"""Bytes of memory that nobody has: for whoever does not count them."""

Hex32 = Annotated[str, Field(pattern=r"^[0-9a-f]{64}$")]


class _Strict(FailFastModel):
    model_config = ConfigDict(extra="forbid", frozen=True, strict=True)


class FileUpload(_Strict):
    """A file that will be uploaded.

    Attributes:
        length: in bytes.
        sha256: hexadecimal.
    """

    length: Annotated[int, Field(ge=1, le=2**53 - 1)]
    sha256: Hex32


class Upload(FileUpload):
    """A table that will be uploaded as an Arrow IPC stream (`zkp_nb.proving.wire`).

    Attributes:
        seed: opens the table's commitments, 32 bytes, hexadecimal; kept as long as the job, never shown.
    """

    seed: Annotated[SecretStr, Field(min_length=64, max_length=64)]

    @field_validator("seed")
    @classmethod
    def _hexadecimal(cls, seed: SecretStr) -> SecretStr:
        if not re.fullmatch(r"[0-9a-f]{64}", seed.get_secret_value()):
            raise ValueError("a seed is 64 lower-case hexadecimal digits")
        return seed

    @field_serializer("seed", when_used="json")
    def _kept(self, seed: SecretStr) -> str:
        return seed.get_secret_value()


class ColumnSchema(_Strict):
    """A column of a table that has no record yet."""

    name: str
    type: dict[str, JsonValue]
    nullable: bool


class CommitRequest(_Strict):
    """Commit a table: every part of every column.

    Attributes:
        srs_id: the setup to commit under; by default the server's own.
    """

    task: Literal["commit"]
    # Left out when empty, because released nodes of the same cluster refuse a field that they do not know.
    srs_id: Hex32 | None = Field(default=None, exclude_if=lambda srs_id: srs_id is None)
    n_rows: Annotated[int, Field(ge=0, le=2**32)]
    depth: Annotated[int, Field(ge=4, le=16_384)]
    columns: Annotated[tuple[ColumnSchema, ...], Field(min_length=1, max_length=10_000)]
    uploads: Annotated[tuple[Upload, ...], Field(min_length=1, max_length=1)]


class ProveRequest(_Strict):
    """Prove a statement about committed tables.

    Attributes:
        context: id of the ledger that the proofs are bound to.
        statement: the statement's document.
        records: of every dataset that the statement names.
        uploads: their tables, in the same order.
    """

    task: Literal["prove"]
    context: Annotated[str, Field(min_length=1, max_length=400)]
    statement: dict[str, JsonValue]
    records: Annotated[tuple[DatasetRecord, ...], Field(min_length=1, max_length=100)]
    uploads: Annotated[tuple[Upload, ...], Field(min_length=1, max_length=100)]


class OpenRequest(_Strict):
    """Open the commitments of a table to whoever has it.

    Attributes:
        record: of the committed table.
    """

    task: Literal["open"]
    record: DatasetRecord
    uploads: Annotated[tuple[Upload, ...], Field(min_length=1, max_length=1)]


class SetupRequest(_Strict):
    """Check the bases of an agreement's trusted setup, and keep them for later jobs."""

    task: Literal["setup"]
    uploads: Annotated[tuple[FileUpload, ...], Field(min_length=1, max_length=1)]


TableRequest: TypeAlias = CommitRequest | ProveRequest | OpenRequest
AnyRequest: TypeAlias = TableRequest | SetupRequest
JobRequest = Annotated[AnyRequest, Field(discriminator="task")]
"""What a job is to do."""


@dataclass(frozen=True)
class Part:
    """How far the upload of one table is, in bytes."""

    length: int
    offset: int


@dataclass(frozen=True)
class Job:
    """A job, as its owner may see it.

    Attributes:
        id, owner, task: names.
        state: see the module.
        done, total: steps of the work.
        parts: uploads.
        ahead: queued jobs that were submitted earlier.
        error: (problem slug, sentence) where it failed.
        result: commitments or proofs where it succeeded.
        created, updated: RFC 3339 times.
    """

    id: str
    owner: str
    task: str
    state: State
    done: int
    total: int
    parts: tuple[Part, ...]
    ahead: int
    error: tuple[str, str] | None
    result: Mapping[str, Any] | None
    created: str
    updated: str


@dataclass(frozen=True)
class JobEvent:
    """Something that happened to a job: its number within the job, from 1; "state"; details."""

    number: int
    name: str
    data: Mapping[str, Any]


@dataclass(frozen=True)
class Claimed:
    """A job in the hands of a worker.

    Attributes:
        id: of the job.
        request: what is to be done.
        open: gives the stream of the upload with this number, which may be another one than was announced. Reading it
            raises `UploadLost` where it is no longer there, and `LedgerError` where the storage is away.
        memory: bytes that it may take.
        parent: the span in which it was submitted, as `zkp_nb.server.spans.parent` gave it.
    """

    id: str
    request: AnyRequest
    open: Callable[[int], BufferedReader] = field(repr=False)
    memory: int = 0
    parent: str = ""


@dataclass(frozen=True)
class SentSetup:
    """The kept upload of a `setup` job that succeeded.

    Attributes:
        job, owner: the job's id and owner.
        sha256: of the upload.
        rows: of the largest table that the bases hold.
        ended: when the job ended, as an RFC 3339 time.
    """

    job: str
    owner: str
    sha256: str
    srs_id: str
    rows: int
    ended: str


def node_of_worker(worker: str) -> str:
    """The node of a worker, which is named "node/..."."""
    return worker.partition("/")[0]
