"""What runs in the page: the package's own verifier in Python, with its curve arithmetic in WebAssembly.

The page has neither data libraries nor OpenSSL. A verifier needs neither: the data libraries are never
loaded, and another library checks signatures.
"""

from __future__ import annotations

import gc
import json
import os
import sys
from collections.abc import Callable, Iterable
from functools import partial
from tempfile import mkdtemp
from types import ModuleType
from typing import TYPE_CHECKING, Any, Protocol

from zkp_nb.errors import LedgerError
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.views.page.signatures import is_signed

if TYPE_CHECKING:
    from zkp_nb.verification.loading.parquet_values import Decoder
    from zkp_nb.verification.provenance import Trace

_last_trace: Trace | None = None


class Buffer(Protocol):
    """A JavaScript `Uint8Array`."""

    def to_bytes(self) -> bytes:
        """Returns its content."""


def preload() -> None:
    """Sets up the interpreter, before the libraries are imported."""
    gc.set_threshold(1_000_000)  # Nearly all objects of a check stay alive until its end.
    os.environ["PYDANTIC_DISABLE_PLUGINS"] = "__all__"  # Looking for them reads each library's metadata.


def signatures_by(ecdsa: Any) -> None:
    """Has the library `ecdsa` check Ed25519 signatures under the names that `zkp_nb.ledger` knows."""

    class Ed25519PublicKey:
        def __init__(self, key: bytes) -> None:
            self._key = key

        @classmethod
        def from_public_bytes(cls, data: bytes) -> Ed25519PublicKey:
            return cls(data)

        def verify(self, signature: bytes, data: bytes) -> None:
            if not is_signed(ecdsa, self._key, signature, data):
                raise ecdsa.BadSignatureError

    base = "cryptography"
    _module(base)
    _module(f"{base}.exceptions", InvalidSignature=ecdsa.BadSignatureError)
    _module(f"{base}.hazmat")
    _module(f"{base}.hazmat.primitives", hashes=None, serialization=None)
    _module(f"{base}.hazmat.primitives.kdf")
    _module(f"{base}.hazmat.primitives.kdf.hkdf", HKDF=None)
    _module(f"{base}.hazmat.primitives.asymmetric")
    _module(
        f"{base}.hazmat.primitives.asymmetric.ed25519",
        Ed25519PublicKey=Ed25519PublicKey,
        Ed25519PrivateKey=None,
    )


def curves_by(operations: Any) -> None:
    """Has the operations of arithmetic.js do the verifier's curve arithmetic."""
    from zkp_nb.verification.verifiers.reference.group import Bn254
    from zkp_nb.views.page.arithmetic import CompiledArithmetic

    Bn254.arithmetic = CompiledArithmetic(operations)


def parquet_by(decoder: Decoder) -> None:
    """Has the function of parquet.js decode the pages of Parquet files."""
    from zkp_nb.verification import small_parquet

    small_parquet.decoder = decoder


def _module(name: str, **content: object) -> None:
    module = ModuleType(name)
    module.__path__ = []
    vars(module).update(content)
    sys.modules[name] = module


def _trust_only(contribution: str) -> None:
    """Has the reader trust whoever made this contribution to a setup, by its id in hex, and nobody else.

    Raises:
        SetupError: it is no id.
    """
    from zkp_nb.verification import trust

    os.environ["ZKP_NB_DATA"] = mkdtemp()  # where the list of those whom a reader trusts is
    if contribution:
        trust.trust_contribution(contribution, f"the maker of contribution {contribution[:8]}")


def _download(ask_register: Callable[[str], tuple[int, Buffer]], _: str, path: str) -> tuple[int, bytes]:
    """Asks the page's own server, whatever address the agreement names. The signature shows who answered."""
    status, body = ask_register(path)
    if not status:
        raise LedgerError("The ledger cannot be reached.")
    return status, body.to_bytes()


@sharing_work()
def check(
    received: Iterable[tuple[str, Buffer]],
    own: Iterable[tuple[str, Buffer]],
    entered: str,
    ask_register: Callable[[str], tuple[int, Buffer]] | None = None,
) -> str:
    """Returns what page.js draws, as JSON, for the files of both steps and the JSON of the text fields."""
    from zkp_nb.views.markup import element
    from zkp_nb.views.page.checking import Confirmations, check_files

    global _last_trace
    _last_trace = None
    fields = json.loads(entered)
    _trust_only(fields.pop("contribution", ""))
    confirmations = Confirmations({name: data.to_bytes() for name, data in own}, **fields)
    content, audit = check_files(
        {name: data.to_bytes() for name, data in received},
        confirmations,
        partial(_download, ask_register) if ask_register else None,
    )
    _last_trace = None if audit is None else audit.trace
    has_proofs = audit is not None and len(audit.trace.receipts) > 0
    lacks_signer = audit is not None and bool(audit._signed.unknown_signers)
    return json.dumps(
        {"verdict": element("div", content), "hasProofs": has_proofs, "lacksSigner": lacks_signer}
    )


@sharing_work()
def proofs() -> str:
    """Returns the receipts of the last check and their graph, as JSON. A verdict does not wait for these."""
    from zkp_nb.verification.provenance.words import remarks, result_origins
    from zkp_nb.views.graphview import graph_json
    from zkp_nb.views.receiptview import verdict_view
    from zkp_nb.views.traceview import trace_graph

    trace = _last_trace
    assert trace is not None
    views = [
        (receipt.name, verdict_view(receipt.verdict, receipt.file, "in this page"))
        for receipt in trace.receipts
    ]
    answer: dict[str, object] = {"receipts": views}
    if len(views) > 1:
        origins = [origin.sentence for origin in result_origins(trace)]
        answer |= {"origins": [*origins, *remarks(trace)], "graph": graph_json(trace_graph(trace))}
    return json.dumps(answer)
