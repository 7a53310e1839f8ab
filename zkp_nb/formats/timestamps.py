"""RFC 3161 timestamps: reading and verifying the responses of a timestamp authority (TSA)."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from itertools import islice
from typing import TYPE_CHECKING, Final

from zkp_nb.errors import LedgerError

if TYPE_CHECKING:
    from cryptography.x509 import Certificate

_SEQUENCE: Final = 0x30
_FIRST_TAGGED: Final = 0xA0


@dataclass(frozen=True)
class Timestamp:
    """What a response says.

    Attributes:
        authority: the common name in the signer's certificate.
        time: the latest time that it allows, given its accuracy.
        trusted: it is for the message, and its certificate chain ends in a trusted root.
    """

    authority: str
    time: datetime
    trusted: bool


def read_timestamp(response: bytes, message: bytes, roots: Sequence[Certificate] = ()) -> Timestamp:
    """Reads a response, and verifies it if any roots are given.

    Raises:
        LedgerError: it is malformed, or a refusal.
    """
    from cryptography import x509
    from rfc3161_client import PKIStatus, VerificationError, VerifierBuilder, decode_timestamp_response

    try:
        decoded = decode_timestamp_response(with_sorted_certificates(response))
        if decoded.status != PKIStatus.GRANTED:
            raise LedgerError("The timestamp was not granted.", why=" ".join(decoded.status_string)[:200])
        info, signed = decoded.tst_info, decoded.signed_data
        signers = {(each.issuer, each.serial_number) for each in signed.signer_infos}
        names = [
            str(name.value)
            for certificate in map(x509.load_der_x509_certificate, signed.certificates)
            if (certificate.issuer, certificate.serial_number) in signers
            for name in certificate.subject.get_attributes_for_oid(x509.NameOID.COMMON_NAME)
        ]
        time = info.gen_time.replace(tzinfo=info.gen_time.tzinfo or UTC)
        if (accuracy := info.accuracy) is not None:
            time += timedelta(0, accuracy.seconds or 0, accuracy.micros or 0, accuracy.millis or 0)
        try:
            trusted = bool(roots) and VerifierBuilder(roots=[*roots]).build().verify_message(decoded, message)
        except VerificationError:
            trusted = False
    except ValueError, TypeError, LookupError, OverflowError, x509.InvalidVersion, x509.DuplicateExtension:
        raise LedgerError("The timestamp is not a valid RFC 3161 response.") from None
    return Timestamp(min(names, default="an unnamed authority"), time, trusted)


def with_sorted_certificates(response: bytes) -> bytes:
    """The response with its certificates in the order of DER, which our parser demands and CMS does not.

    Many authorities send the leaf first. The signature does not cover this set, and sorting changes no length.
    """
    start, end = 0, len(response)
    # TimeStampResp, its token, the token's content, SignedData, and its certificates
    for tag, place in (
        (_SEQUENCE, 0),
        (_SEQUENCE, 1),
        (_FIRST_TAGGED, 1),
        (_SEQUENCE, 0),
        (_FIRST_TAGGED, 3),
    ):
        elements = [*islice(_der_element_spans(response, start, end), place, place + 1)]
        if not elements or response[elements[0][0]] != tag:
            return response
        _, start, end = elements[0]
    certificates = sorted(
        response[header:stop] for header, _, stop in _der_element_spans(response, start, end)
    )
    return response[:start] + b"".join(certificates) + response[end:]


def _der_element_spans(encoded: bytes, start: int, end: int) -> Iterator[tuple[int, int, int]]:
    """Where the header and the content of each ASN.1 element in a range begin, and where it ends."""
    while start < end:
        length, content = encoded[start + 1], start + 2
        if length >= 0x80:
            content += length - 0x80
            length = int.from_bytes(encoded[start + 2 : content])
        if content + length > end:
            raise ValueError("an element is longer than its container")
        yield start, content, content + length
        start = content + length
