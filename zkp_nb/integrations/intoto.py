"""An in-toto attestation that carries receipts, in a signed DSSE envelope."""

from __future__ import annotations

import base64
import json
from collections.abc import Sequence
from pathlib import Path
from typing import Any, Final

from zkp_nb.errors import ReceiptError
from zkp_nb.formats.note import VerifierKey
from zkp_nb.formats.parsing import check_weight
from zkp_nb.integrations.evidence import AnyPath, Evidence
from zkp_nb.integrations.extras import needs
from zkp_nb.integrations.summary import table_document
from zkp_nb.ledger.keys import required_signer
from zkp_nb.util.files import beginning, save
from zkp_nb.verification.reservations import Allow

STATEMENT_TYPE: Final = "https://in-toto.io/Statement/v1"
PAYLOAD_TYPE: Final = "application/vnd.in-toto+json"
PREDICATE_TYPE: Final = "urn:zkp-nb:attestation:v1"

_MAX_BYTES: Final = 2**28


def write_attestation(
    *sources: object,
    path: AnyPath,
    table: str | None = None,
    file: AnyPath | None = None,
    sign: bool = True,
    allow: Allow = (),
) -> Path:
    """Verifies receipts, and writes an in-toto attestation about a table that contains them.

    Args:
        sources: as in `save_receipts`.
        allow: as in `zkp_nb.verify`. With an open reservation, nothing is exported.
        path: by convention, its name ends in `.intoto.jsonl`.
        table: the name or id of the table, if the receipts lead to several.
        file: the table's data file. It is checked against the commitment, and its SHA-256 becomes a second subject.
            That digest lets anyone test a guess of the whole file.
        sign: sign a DSSE envelope with the user's key (`zkp key create`). Otherwise write the bare statement, for
            another tool to sign.

    Raises:
        ReceiptError: a receipt does not verify, or `file` is another table.
        LedgerError: there is no signing key.
    """
    evidence = Evidence.of(sources, allow=allow)
    subject = evidence.subject(table)
    # A dataset id is the SHA-256 of the dataset's record.
    subjects = [{"name": subject.name, "digest": {"sha256": subject.id}}]
    if file is not None:
        subjects.append(
            {"name": Path(file).name, "digest": {"sha256": evidence.digest_of(subject, Path(file))}}
        )
    document: dict[str, Any] = {
        "_type": STATEMENT_TYPE,
        "subject": subjects,
        "predicateType": PREDICATE_TYPE,
        "predicate": {
            "tables": [*map(table_document, evidence.trace.tables)],
            "caveats": [*evidence.caveats],
            "receipts": [
                {"name": name, "content": base64.b64encode(receipt.to_bytes()).decode()}
                for name, receipt in evidence.files.items()
            ],
        },
    }
    if sign:
        with needs("in-toto"):
            from securesystemslib.dsse import Envelope
            from securesystemslib.signer import CryptoSigner

        signer = required_signer()
        envelope = Envelope(json.dumps(document).encode(), PAYLOAD_TYPE, {})
        envelope.sign(CryptoSigner(signer.private, _public(signer.key)))
        document = envelope.to_dict()
    return save(path, ".jsonl", json.dumps(document).encode() + b"\n", "The attestation")


def read_attestation(path: AnyPath, *, signers: Sequence[str]) -> list[bytes]:
    """Checks the signature of an attestation, and returns its receipts for `zkp.audit` or `zkp.trace` to verify.

    Args:
        signers: public keys, as `zkp key show` prints them. One of them must have signed.

    Raises:
        ReceiptError: the file is no such attestation, or none of these keys signed it.
    """
    with needs("in-toto"):
        from securesystemslib.dsse import Envelope
        from securesystemslib.exceptions import VerificationError

    keys = [_public(VerifierKey.parse(each)) for each in ([signers] if isinstance(signers, str) else signers)]
    if not keys:
        raise ReceiptError(
            "No signer is named.", todo="Ask the maker of the attestation for their public key."
        )
    try:
        envelope = Envelope.from_dict(
            json.loads(check_weight(beginning(path, _MAX_BYTES, "The attestation")))
        )
        envelope.verify(keys, 1)
        statement = json.loads(envelope.payload)
        types = envelope.payload_type, statement["_type"], statement["predicateType"]
        if types == (PAYLOAD_TYPE, STATEMENT_TYPE, PREDICATE_TYPE):
            return [
                base64.b64decode(it["content"], validate=True) for it in statement["predicate"]["receipts"]
            ]
    except VerificationError:
        raise ReceiptError(f"None of the given keys signed {path}.") from None
    except ValueError, LookupError, TypeError, AttributeError, RecursionError:
        pass
    raise ReceiptError(f"{path} is not a signed attestation with receipts.")


def _public(key: VerifierKey) -> Any:
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
    from securesystemslib.signer import SSlibKey

    return SSlibKey.from_crypto(Ed25519PublicKey.from_public_bytes(key.public))
