"""The request for a signature and its reply, as files (docs/specification/signed-datasets.md)."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from operator import not_
from pathlib import Path
from typing import Annotated, Final, Self, TypeAlias, TypeVar

from pydantic import Field, ValidationError, model_validator
from pyrage import x25519

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import ZkpError
from zkp_nb.formats.bundles import MAX_READ_BYTES, Bundle, BundleError, Kind, write_bundle
from zkp_nb.formats.datasets import MAX_NAME, DatasetRecord
from zkp_nb.formats.documents import Frozen, first_error_text, is_printable, sha256_hex
from zkp_nb.formats.handovers import Label
from zkp_nb.formats.signed_datasets import Key, SignerStatement
from zkp_nb.signing.encryption import open_encrypted, write_encrypted
from zkp_nb.srs import MAX_ROWS
from zkp_nb.table.recorded.stored import StoredReading
from zkp_nb.util.git import keep_from_git
from zkp_nb.util.scratch import confidential_folder
from zkp_nb.verification.openings import Opening

MAX_TABLES: Final = 64
MAX_KNOWN_SETUPS: Final = 64
CONTRIBUTOR: Final = "the signer"
"""The name in a signer's setup. Their statement ties it to their key."""

_RequestId: TypeAlias = Annotated[str, Field(pattern="^[0-9a-f]{32}$")]
_Hex32: TypeAlias = Annotated[str, Field(pattern="^[0-9a-f]{64}$", repr=False)]
_Mark: TypeAlias = Annotated[str, Field(pattern="^[0-9a-f]{64}$")]
_Name: TypeAlias = Annotated[str, Field(min_length=1, max_length=MAX_NAME)]
_Message = TypeVar("_Message", bound=Frozen)


MAX_QUERY: Final = 2_000
"""Characters of a query that a signer is shown."""


class OfferedDataset(Frozen):
    """A dataset that the author has committed already. A signer takes it only under a setup that they can trust."""

    record: DatasetRecord
    opening: Opening


class RequestedTable(Frozen):
    """A table to sign. Its file is the entry of the archive's `tables` at the same position.

    Attributes:
        digest: of the values that the author read, so that a signer who reads others learns of it.
        is_prepared: the author's notebook made its file.
        query: the SQL of which it is the unchanged result, if it is. The author's database is the source then.
    """

    name: _Name
    reading: StoredReading
    digest: _Hex32
    is_prepared: bool = False
    query: Annotated[str, Field(max_length=MAX_QUERY)] = Field(default="", exclude_if=lambda query: not query)
    dataset: OfferedDataset | None = None


class Request(Frozen):
    """What an author asks a signer to sign. Nothing in it is trusted.

    Attributes:
        id: random digits, which the reply repeats.
        title: of the story that it is for.
        author: the key that will publish.
        organisation, period: what the author says that the tables cover.
        reply_to: the author's encryption key.
        rows: the size of setup that the author needs, if the signer makes one.
        is_padded: the row counts of the tables stay private.
        verification_key: in base64, of the setup of the offered datasets; "" if there are none.
        known_setups: the `setup_mark` of each signer's setup that the author has, so that a reply can leave it out.
    """

    id: _RequestId
    title: _Name
    author: Key
    organisation: Label = ""
    period: Label = ""
    reply_to: Annotated[str, Field(max_length=100)]
    rows: Annotated[int, Field(ge=1, le=MAX_ROWS)]
    is_padded: bool = False
    verification_key: str = Field(default="", repr=False)
    known_setups: tuple[_Mark, ...] = Field(default=(), max_length=MAX_KNOWN_SETUPS, exclude_if=not_)
    tables: Annotated[tuple[RequestedTable, ...], Field(min_length=1, max_length=MAX_TABLES)]

    @model_validator(mode="after")
    def _check(self) -> Self:
        names = [table.name for table in self.tables]
        if len(set(names)) < len(names) or not all(map(is_printable, (self.title, *names))):
            raise ValueError("a name is repeated or unprintable")
        if any(bool(table.dataset) != bool(self.verification_key) for table in self.tables):
            raise ValueError("all tables or none must have a dataset")
        # Our own reader has options that name other tables and files.
        if not all(table.reading.library for table in self.tables):
            raise ValueError("each table must name a library's reader")
        return self


def setup_mark(request_id: str, srs_id: str) -> str:
    """Returns how a request names a setup. Only someone who knows that setup can recognise it."""
    return sha256_hex(f"{request_id} {srs_id}".encode())


class SignedTable(Frozen):
    """A signed dataset, by its name in the request, with the seed that opens it."""

    name: _Name
    statement: SignerStatement
    record: DatasetRecord
    seed: _Hex32


class Reply(Frozen):
    """What a signer sends back. The archive also holds the bases of their setup, if the author lacks them."""

    request: _RequestId
    tables: Annotated[tuple[SignedTable, ...], Field(min_length=1, max_length=MAX_TABLES)]


def check_self_contained(table: RequestedTable) -> None:
    """Raises `BundleError` for a table whose files can name others, on the signer's machine or elsewhere."""
    assert table.reading.library
    if table.reading.library.reader.endswith("_delta"):
        raise BundleError(
            f"The table {fence(table.name)} cannot be sent to a signer in its format.",
            why="Its log can name files outside the request.",
            todo="The author saves it as Parquet, and reads that file in the notebook.",
        )


def write_message(
    target: Path,
    kind: Kind,
    members: Mapping[str, Path | bytes],
    recipients: list[x25519.Recipient],
    tables: Sequence[str] = (),
) -> None:
    """Writes a request or a reply, encrypted if there are recipients."""
    keep_from_git(target)
    if not recipients:
        write_bundle(target, kind, members, tables)
        return
    with confidential_folder() as scratch:
        write_bundle(scratch / target.name, kind, members, tables)
        write_encrypted(scratch / target.name, target, recipients)


@contextmanager
def open_message(
    path: str | os.PathLike[str], kind: Kind, member: str, model: type[_Message], scratch: Path
) -> Iterator[tuple[Bundle, _Message]]:
    """Yields an archive with its document. Raises `BundleError` if it is damaged, or is for another key."""
    with open_encrypted(path, kind, scratch) as bundle:
        try:
            message = model.model_validate_json(bundle.read(member, MAX_READ_BYTES))
        except BundleError:
            raise
        except ValidationError as error:
            raise damaged(bundle.name, first_error_text(error)) from None
        except ZkpError as error:
            raise damaged(bundle.name, error.what) from None
        yield bundle, message


def damaged(name: str, why: str) -> BundleError:
    """The error for a request or a reply that cannot be what our program wrote."""
    return BundleError(
        f"{name} is damaged, so nothing was changed.", why=why, todo="Ask its sender for it again."
    )
