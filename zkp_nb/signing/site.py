"""Writes the file by which a signer's web domain lists their key, and withdraws signatures."""

from __future__ import annotations

import os
import re
from pathlib import Path
from typing import Final

from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.bundles import bundle_kind, open_bundle
from zkp_nb.formats.documents import utc_now
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.signed_datasets import (
    LIST_PATH,
    MAX_LIST_BYTES,
    SignerList,
    SignerStatement,
    WithdrawnSignature,
)
from zkp_nb.ledger.keys import required_signer
from zkp_nb.signing.reasons import parse_reason
from zkp_nb.signing.records import own_signatures, signatures_on_same_values
from zkp_nb.util.files import beginning, save
from zkp_nb.verification.editions.following import fetch_story
from zkp_nb.verification.register.downloads import fetch_method
from zkp_nb.verification.register.fetching import fetch_file
from zkp_nb.verification.register.links import is_link, parse_link
from zkp_nb.verification.trails.chain import read_chain

_ID_START: Final = re.compile("[0-9a-f]{12,64}")


def write_signer_list(
    folder: str | os.PathLike[str], *, withdraw: str | os.PathLike[str] | None = None, reason: str = ""
) -> Path:
    """Lists your key in the folder of your web site, and returns the path of that file.

    Readers who give your domain then accept your signatures. The file keeps the keys and withdrawals that it has.

    Args:
        folder: the root of the site. The file is `.well-known/zkp-signers.json` below it.
        withdraw: a signature to take back: the id of its dataset or its first 12 digits, a frame's trail, or a story
            that shows it, as its result file or its link.
            That also takes back your other signatures on the same values, and it is final.
        reason: why you take it back. Every reader sees it.

    Raises:
        ZkpError: you have no key, the file is damaged, or your key has not signed that dataset.

    Examples:
        >>> key = zkp.create_key("editor@example.org")
        >>> zkp.write_signer_list(".").name
        'zkp-signers.json'
    """
    key = str(required_signer().key)
    if not Path(folder).is_dir():
        raise MethodError(
            f"There is no folder {os.fspath(folder)}.", todo="Name the root folder of your site."
        )
    if reason and withdraw is None:
        raise MethodError("A reason is only for a withdrawal.", todo="Name the dataset with --withdraw.")
    path = Path(folder, LIST_PATH)
    listing = _read(path)
    withdrawn = list(listing.withdrawn)
    known = {entry.dataset for entry in withdrawn if entry.key == key}
    datasets = set() if withdraw is None else _signed_datasets(withdraw, key)
    taken_back = signatures_on_same_values(key, datasets)
    datasets |= {signature.statement.dataset for signature in taken_back}
    for dataset in sorted(datasets - known):
        withdrawn.append(
            WithdrawnSignature(key=key, dataset=dataset, date=utc_now(), reason=parse_reason(reason))
        )
    content = SignerList(
        keys=tuple(dict.fromkeys([*listing.keys, key])), withdrawn=tuple(withdrawn)
    ).to_bytes()
    if len(content) > MAX_LIST_BYTES:
        raise MethodError(
            f"{path} would be too large for readers.", todo="Remove a key, and its withdrawals."
        )
    try:
        path.parent.mkdir(exist_ok=True)
    except OSError as error:
        raise MethodError(f"The folder {path.parent} cannot be made.", why=f"{error.strerror}.") from None
    save(path, "", content, "The list of signers")
    for signature in taken_back:
        signature.model_copy(update={"is_withdrawn": True}).save()
    return path


def _read(path: Path) -> SignerList:
    if not path.exists():
        return SignerList()
    try:
        return SignerList.parse(beginning(path, MAX_LIST_BYTES, "The list of signers"))
    except ZkpError as error:
        raise MethodError(
            f"{path} cannot be read, and was not changed.",
            why=error.why or error.what,
            todo="Restore it from your site. A new file would undo its withdrawals.",
        ) from None


def _signed_datasets(name: str | os.PathLike[str], key: str) -> set[str]:
    """A mistyped id must not pass, since the signer would believe that the signature is withdrawn."""
    text = os.fspath(name).strip().lower()
    if _ID_START.fullmatch(text):
        signed = {signature.statement.dataset for signature in own_signatures(key)}
        datasets = {dataset for dataset in signed if dataset.startswith(text)}
    else:
        statements = _statements_at(name)
        datasets = {
            statement.dataset for statement in statements if statement.key == key and statement.is_signed()
        }
    if not datasets:
        raise MethodError(
            f"{os.fspath(name)} names no dataset that your key is known to have signed.",
            todo="Give the id that `zkp sign` printed, or a trail or a story with the signature, as its file or link.",
        )
    return datasets


def _statements_at(name: str | os.PathLike[str]) -> list[SignerStatement]:
    """Returns the statements that a trail or a story encloses."""
    if os.path.exists(name) and (chain := read_chain(Path(name))):
        return chain.statements
    story = _story_at(name)
    sources = story.sources.values() if story else ()
    return [statement for source in sources for statement in source.signatures]


def _story_at(name: str | os.PathLike[str]) -> Method | None:
    """Returns the method of a result file, or that of the newest edition at a link."""
    if is_link(name):
        link = parse_link(os.fspath(name))
        is_newest = link.position is None
        reference = (
            fetch_story(link.address, link.reference, fetch_file).newest if is_newest else link.reference
        )
        return fetch_method(link.address, reference, fetch_file)
    if bundle_kind(name) == "result":
        with open_bundle(name, "result") as bundle:
            return Method.in_bundle(bundle)
    return None
