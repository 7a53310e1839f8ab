"""A signer's statement on an author's table, and their site's list (docs/specification/signed-datasets.md)."""

from __future__ import annotations

import base64
import json
import re
from typing import Annotated, Any, Final, Literal, TypeAlias

from pydantic import AfterValidator, Field, ValidationError

from zkp_nb.formats.canonical import canonical_json
from zkp_nb.formats.documents import Document, Frozen, check_time, first_error_text, sha256_hex, utc_now
from zkp_nb.formats.handovers import Label, Reason
from zkp_nb.formats.note import NoteError, Signer, VerifierKey, decode_base64
from zkp_nb.util.encoding import decode_text

LIST_PATH: Final = ".well-known/zkp-signers.json"
MAX_LIST_BYTES: Final = 1024 * 1024
MAX_SIGNERS: Final = 16
"""Of one table."""

_LABEL: Final = "[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?"
_DOMAIN: Final = re.compile(rf"(localhost|{_LABEL}(\.{_LABEL})+)(:[1-9][0-9]{{0,4}})?")
_MAX_DOMAIN: Final = 260


def parse_domain(text: str) -> str:
    """Returns a web domain as it is stored and shown: in lower case and in ASCII, so that it imitates no other.

    Raises:
        NoteError: it is no domain. A path is refused, since whoever can write below one does not speak for the domain.
    """
    domain = text.strip().lower().removeprefix("https://").removesuffix("/")
    if text.isascii() and len(domain) <= _MAX_DOMAIN and _DOMAIN.fullmatch(domain):
        return domain
    raise NoteError(
        "That is no web domain.",
        todo="Give one such as example.org, without a path. Write other alphabets in the form xn--.",
    )


def parse_signer(text: str) -> str:
    """Returns the key or the domain by which a reader knows a signer. Raises `NoteError` if it is neither."""
    if is_key(text):
        return str(VerifierKey.parse(text.strip(), "signer"))
    try:
        return parse_domain(text)
    except NoteError:
        raise NoteError(
            "A signer is given by their public key or their web domain.",
            why="Anyone can make a key with any name.",
            todo="Give the whole key, which has the form name+id+key, or a domain such as example.org.",
        ) from None


def is_key(signer: str) -> bool:
    """Whether a signer is given by their key, and not by their domain."""
    return "+" in signer


def _check_key(text: str) -> str:
    if str(VerifierKey.parse(text, "signer")) != text:
        raise NoteError("A key is not written in its usual form.")
    return text


def _check_domain(text: str) -> str:
    if text and parse_domain(text) != text:
        raise NoteError("A domain is not written in its usual form.")
    return text


Key: TypeAlias = Annotated[str, Field(max_length=300), AfterValidator(_check_key)]
_DatasetId: TypeAlias = Annotated[str, Field(pattern="^[0-9a-f]{64}$")]
_Time: TypeAlias = Annotated[str, AfterValidator(check_time)]


class SignerStatement(Document):
    """A signer's word that they have inspected a table. It holds for all that one author publishes from it.

    Attributes:
        dataset: the table's id, which also fixes its trusted setup.
        author: the only key whose publications may show it.
        organisation, period: what the table covers; "" if that is not stated.
        date: when it was signed by the signer's clock, RFC 3339 UTC.
        contribution: the id of the signer's contribution, if they made the setup; "" under the public setup.
        text: what the signer did, in their own words.
        domain: where the signer says that their key is listed, or "".
        comparison: of the table with a file of the signer's: "matched", "differed" or "none". It is "" in a statement
            from before this was recorded.
        key, signature: the signer's vkey, and Ed25519 in base64.
    """

    dataset: _DatasetId
    author: Key
    organisation: Label
    period: Label
    date: _Time
    contribution: Annotated[str, Field(pattern="^([0-9a-f]{64})?$")]
    text: Annotated[Reason, Field(min_length=1)]
    domain: Annotated[str, AfterValidator(_check_domain)]
    comparison: Literal["", "matched", "differed", "none"] = Field(
        default="", exclude_if=lambda outcome: not outcome
    )
    key: Key
    signature: Annotated[str, Field(max_length=100)]

    @classmethod
    def sign(cls, signer: Signer, **fields: Any) -> SignerStatement:
        """Signs it now, given its other fields."""
        unsigned = cls(date=utc_now(), key=str(signer.key), signature="", **fields)
        signature = base64.b64encode(signer.private.sign(unsigned._message())).decode()
        return unsigned.model_copy(update={"signature": signature})

    @property
    def key_name(self) -> str:
        """The name that the key's owner chose. It proves nothing."""
        return self.key.partition("+")[0]

    def is_signed(self) -> bool:
        """Whether its key signed it."""
        try:
            signature = decode_base64(self.signature, "a signature")
        except NoteError:
            return False
        return VerifierKey.parse(self.key, "signer").verify(self._message(), signature)

    def _message(self) -> bytes:
        # Its first line sets it apart from a handover, and it is too short for the checkpoint of a log.
        content = canonical_json(self.model_dump(mode="json", exclude={"signature"}))
        return f"zkp-nb/signed-dataset/v1\n{sha256_hex(content)}\n".encode()


class WithdrawnSignature(Frozen):
    """Takes back all that a key has said of a dataset."""

    key: Key
    dataset: _DatasetId
    date: _Time
    reason: Reason


class SignerList(Frozen):
    """The file at `LIST_PATH` of a domain. It needs no signature, since it is fetched over HTTPS.

    Attributes:
        keys: those that sign tables for the domain.
    """

    kind: Literal["signers"] = "signers"
    version: Literal[1] = 1
    keys: tuple[Key, ...] = ()
    withdrawn: tuple[WithdrawnSignature, ...] = ()

    @classmethod
    def parse(cls, content: bytes) -> SignerList:
        """Reads the file. Raises `NoteError` if it is no such list."""
        why = f"It is larger than {MAX_LIST_BYTES:,} bytes."
        if len(content) <= MAX_LIST_BYTES:
            try:
                text = decode_text(content)
                json.loads(text, object_pairs_hook=_refuse_repeated_keys)
                return cls.model_validate_json(text)
            except ValidationError as error:
                why = first_error_text(error)
            except UnicodeDecodeError:
                why = "It is not saved as UTF-8."
            except ValueError, RecursionError:
                why = "It is not JSON, or it repeats a field."
        raise NoteError("The list of signers is damaged.", why=why)

    def to_bytes(self) -> bytes:
        """The file."""
        return f"{self.model_dump_json(indent=2)}\n".encode()

    def withdrawal_of(self, statement: SignerStatement) -> WithdrawnSignature | None:
        """The entry that takes a statement back, if there is one."""
        for entry in self.withdrawn:
            if (entry.key, entry.dataset) == (statement.key, statement.dataset):
                return entry
        return None


def _refuse_repeated_keys(pairs: list[tuple[str, object]]) -> None:
    """A second field `withdrawn`, as after a careless merge, would hide the first."""
    if len(dict(pairs)) < len(pairs):
        raise ValueError
